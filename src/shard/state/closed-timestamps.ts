/**
 * One replica's view of the closed timestamps that enable follower reads. Each is a leader's
 * promise that nothing more will be written at or below timestamp X, and that everything up to X is
 * present once entry i has been applied.
 *
 * Under load, a follower nearly always receives the next promise before it has applied the entry of
 * the previous one. It therefore keeps up to three: the one in force, the one whose entry it
 * awaits, and the newest. The awaited one is never replaced; otherwise none would ever take effect
 * on a follower that always lags slightly.
 *
 * A promise never expires, because every later leader assigns timestamps above the read-timestamp
 * bound under which it was made.
 */
import { timestamp, type Timestamp } from '../../base/ids.ts'
import type { ClosedTimestamp } from './meta-row.ts'

export class ClosedTimestamps {
  private inForce: ClosedTimestamp
  private awaited: ClosedTimestamp | undefined
  private newest: ClosedTimestamp | undefined

  constructor(inForce: ClosedTimestamp) {
    this.inForce = inForce
  }

  /** Records that a leader has closed timestamp `at` as of entry `index`. */
  add(at: Timestamp, index: number, appliedIndex: number): void {
    const last = this.newest ?? this.awaited ?? this.inForce
    if (at <= last.timestamp) return
    this.newest = { timestamp: at, index }
    this.promote(appliedIndex)
  }

  /** The closed timestamp in force once everything up to `appliedIndex` is applied. */
  at(appliedIndex: number): ClosedTimestamp {
    if (this.newest !== undefined || this.awaited !== undefined) this.promote(appliedIndex)
    return this.inForce
  }

  private promote(appliedIndex: number): void {
    if (this.newest !== undefined && this.newest.index <= appliedIndex) {
      this.inForce = this.newest
      this.newest = this.awaited = undefined
      return
    }
    if (this.awaited !== undefined && this.awaited.index <= appliedIndex) {
      this.inForce = this.awaited
      this.awaited = undefined
    }
    if (this.awaited === undefined) {
      this.awaited = this.newest
      this.newest = undefined
    }
  }
}

/** The initial value, before any leader has closed a timestamp. */
export const NOTHING_CLOSED: ClosedTimestamp = { timestamp: timestamp(0), index: 0 }
