/** The largest replication factor that a setting, a topology file or an administrator may choose. */
export const REPLICATION_FACTOR_MAX = 7
