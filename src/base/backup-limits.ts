/** The bounds of a backup's options, which `kvctl` and the topology file both enforce. */

export const BACKUP_WORKERS_MAX = 32
/** The lowest rate limit, in bytes per second. */
export const BACKUP_RATE_MIN = 1024
/** The shortest interval between change segments, in milliseconds. */
export const SEGMENT_EVERY_MS_MIN = 100
/** The shortest value of every other period, in milliseconds. */
export const BACKUP_PERIOD_MS_MIN = 1000
/** The longest time for which a protected timestamp may keep history, in milliseconds. */
export const PROTECTION_AGE_MS_MAX = 30 * 86_400_000
