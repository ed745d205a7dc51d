/**
 * Protected timestamps ("holds" in the API and on disk) are leases that stop MVCC garbage
 * collection at a timestamp. They serve readers that need history beyond the keyspace's retention:
 * long scans, backups, change feeds. While the lease is active, no GC point of its keyspace passes
 * the timestamp. The reader must renew it, and it ends at the latest `PROTECTION_MS_MAX` after its
 * creation.
 *
 * A timestamp can be protected only while it is within the retention period. A shard leader that
 * knows all records created up to some moment may therefore collect the history that was beyond
 * retention at that moment.
 */
import type { KeyspaceId, Timestamp } from '../../base/ids.ts'
import { describeValue } from '../../base/describe-value.ts'
import { isInteger } from '../../base/is-integer.ts'

export interface ProtectedTimestamp {
  readonly id: number
  /** 0 = all keyspaces. */
  readonly keyspace: KeyspaceId | 0
  /** Every version that is visible at this timestamp stays readable. */
  readonly readAt: Timestamp
  /** The reader's description of its purpose. */
  readonly purpose: string
  readonly takenAt: Timestamp
  readonly expiresAt: Timestamp
  /**
   * Set if the record belongs to a backup repository, which `purpose` names. Such a record moves
   * forward instead of being renewed, and expires when `readAt` reaches its maximum age.
   */
  readonly backup?: {
    /** The keyspaces that are not backed up. */
    readonly except: readonly KeyspaceId[]
    /** The newest restorable moment; 0 = none yet. */
    readonly backedUpTo: number
    readonly staleAfterMs: number
    /** Why the repository cannot restore what it should, according to its writer. */
    readonly problem?: string
  }
}

/** Whether the record applies to the keyspace. */
export function protects(record: ProtectedTimestamp, keyspace: KeyspaceId): boolean {
  if (record.backup !== undefined) return !record.backup.except.includes(keyspace)
  return record.keyspace === 0 || record.keyspace === keyspace
}

/**
 * The record of a backup outlives its expiry, so that the lapse is reported until it is released.
 */
export function isRemovable({ expiresAt, backup }: ProtectedTimestamp, at: number): boolean {
  return expiresAt <= at && backup === undefined
}

/** Maximum lease duration between renewals, and in total, in milliseconds. */
const TTL_MS_MAX = 3_600_000
export const PROTECTION_MS_MAX = 86_400_000
export const PROTECTED_TIMESTAMPS_MAX = 256
const PURPOSE = /^[\x20-\x7e]{1,128}$/

export function purposeProblem(purpose: unknown): string | undefined {
  return typeof purpose === 'string' && PURPOSE.test(purpose)
    ? undefined
    : 'the purpose of a protected timestamp must be 1 to 128 printable ASCII characters'
}

export function ttlProblem(ttlMs: unknown): string | undefined {
  return isInteger(ttlMs, 1, TTL_MS_MAX)
    ? undefined
    : `the lifetime of a protected timestamp must be 1 to ${TTL_MS_MAX} ms, not ${describeValue(ttlMs)}`
}
