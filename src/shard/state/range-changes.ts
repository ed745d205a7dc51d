/**
 * When the key ranges that were recently queried last changed in one replica. This is neither
 * stored nor replicated: a range that is not tracked counts as changed by the newest version.
 */
import type { Key, KeyspaceId } from '../../base/ids.ts'
import { insideRange, type LockKey } from '../../txn/locks.ts'

/** Every write is compared with each range. */
const RANGES_MAX = 16

export interface KeyspaceKeys {
  readonly keyspace: KeyspaceId
  readonly start: Key
  /** Exclusive; empty = unbounded. */
  readonly end: Key
}

export class RangeChanges {
  private readonly ranges: (KeyspaceKeys & { changedAt: number })[] = []

  /** Commits do not arrive in the order of their timestamps. */
  written({ keyspace, key }: LockKey, at: number): void {
    for (const range of this.ranges) {
      if (range.keyspace === keyspace && insideRange(range, key))
        range.changedAt = Math.max(range.changedAt, at)
    }
  }

  /**
   * No version in the range is above the result. The range is tracked from now on.
   * @param newest no version in the replica is above it
   */
  lastIn({ keyspace, start, end }: KeyspaceKeys, newest: number): number {
    const { ranges } = this
    for (const range of ranges) {
      if (range.keyspace === keyspace && range.start === start && range.end === end)
        return range.changedAt
    }
    if (ranges.push({ keyspace, start, end, changedAt: newest }) > RANGES_MAX) ranges.shift()
    return newest
  }
}
