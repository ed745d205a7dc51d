/** The largest replication factor that a cluster can be given. */
export const REPLICATION_FACTOR_MAX = 7
