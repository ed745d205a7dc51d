/**
 * The hybrid logical clock (Kulkarni et al., "Logical Physical Clocks", 2014) as one number:
 * microseconds since 1970, `now = max(last + 1, wall)`. It never repeats and never falls, and it
 * follows every reading that is merged into it. Readings order versions and snapshots; they never
 * decide whether a commit is valid (docs/design/05-transactions.md "Timestamps").
 */
import type { Clock } from './clock.ts'
import { timestamp, type Timestamp } from './ids.ts'

/**
 * If the log is ahead of the wall clock, each node counts on from the log, one microsecond an
 * event. A reading of one node may then be ahead of another node's by the events since their last
 * message. This much is accepted.
 */
const COUNTED_AHEAD_MICROS = 10_000

export class HybridClock {
  private last = 0
  /** The greatest reading of the log. */
  private logged = 0
  private readonly clock: Pick<Clock, 'wallMicros'>

  constructor(clock: Pick<Clock, 'wallMicros'>) {
    this.clock = clock
  }

  /** A reading above all earlier ones, merged ones included. */
  now(): Timestamp {
    return this.reserve(1)
  }

  /** `count` consecutive readings; returns the first. All are above every earlier reading. */
  reserve(count: number): Timestamp {
    const first = Math.max(this.last + 1, this.clock.wallMicros())
    this.last = first + count - 1
    return timestamp(first)
  }

  /**
   * The newest reading handed out or merged, without making a new one; not below the wall clock.
   */
  peek(): Timestamp {
    return timestamp(Math.max(this.last, this.clock.wallMicros()))
  }

  /** As `peek`, and every later `now` or `reserve` is above the result. */
  pin(): Timestamp {
    const reading = this.peek()
    this.last = reading
    return reading
  }

  /**
   * Later readings will be above `reading`. For timestamps from the log, votes and decisions, which
   * are always accepted.
   */
  merge(reading: Timestamp): void {
    if (reading > this.logged) this.logged = reading
    if (reading > this.last) this.last = reading
  }

  /**
   * Merges a reading of a peer or a client unless it is too far ahead: one wrong clock must not
   * pull the others along. Returns whether it was merged.
   */
  mergeNear(reading: Timestamp, maxAheadMicros: number): boolean {
    if (!this.isNear(reading, maxAheadMicros)) return false
    if (reading > this.last) this.last = reading
    return true
  }

  /**
   * Whether a reading is at most `maxAheadMicros` beyond the wall clock, or little beyond the log.
   * Readings merged by `mergeNear` do not count: many small steps could then lead anywhere.
   */
  isNear(reading: Timestamp, maxAheadMicros: number): boolean {
    return (
      reading <= this.clock.wallMicros() + maxAheadMicros ||
      reading <= this.logged + COUNTED_AHEAD_MICROS
    )
  }
}
