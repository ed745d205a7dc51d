/**
 * A hybrid logical clock (Kulkarni et al., "Logical Physical Clocks", 2014) packed into one number:
 * microseconds since 1970, with `now = max(last + 1, wall)`. Timestamps are strictly increasing and
 * exceed every timestamp merged into the clock. They order versions and snapshots, but never decide
 * whether a commit is valid.
 */
import type { Clock } from './clock.ts'
import { timestamp, type Timestamp } from './ids.ts'

/**
 * Tolerance in microseconds above the highest logged timestamp. While the log is ahead of the wall
 * clock, each node counts up from the log by one microsecond per event, so one node can be ahead of
 * another by the number of events since their last message.
 */
const COUNTED_AHEAD_MICROS = 10_000

export class HybridClock {
  private last = 0
  /** The highest timestamp merged from the log. */
  private logged = 0
  private readonly clock: Pick<Clock, 'wallMicros'>

  constructor(clock: Pick<Clock, 'wallMicros'>) {
    this.clock = clock
  }

  /** Returns a timestamp above all earlier ones, including merged ones. */
  now(): Timestamp {
    return this.reserve(1)
  }

  /** Reserves `count` consecutive timestamps above all earlier ones, and returns the first. */
  reserve(count: number): Timestamp {
    const first = Math.max(this.last + 1, this.clock.wallMicros())
    this.last = first + count - 1
    return timestamp(first)
  }

  /**
   * Returns the highest timestamp issued or merged, or the wall clock if that is higher. Does not
   * advance the clock.
   */
  peek(): Timestamp {
    return timestamp(Math.max(this.last, this.clock.wallMicros()))
  }

  /** Like `peek`, and guarantees that every later `now` or `reserve` exceeds the result. */
  pin(): Timestamp {
    const reading = this.peek()
    this.last = reading
    return reading
  }

  /**
   * Makes later timestamps exceed `reading`. For timestamps from the log, votes and decisions,
   * which are always accepted.
   */
  merge(reading: Timestamp): void {
    if (reading > this.logged) this.logged = reading
    if (reading > this.last) this.last = reading
  }

  /**
   * Merges a timestamp from a peer or client unless it is too far ahead: one wrong clock must not
   * drag the others forward. Returns whether it was merged.
   */
  mergeNear(reading: Timestamp, maxAheadMicros: number): boolean {
    if (!this.isNear(reading, maxAheadMicros)) return false
    if (reading > this.last) this.last = reading
    return true
  }

  /**
   * Whether a timestamp has been reached already, is at most `maxAheadMicros` ahead of the wall
   * clock, or is only slightly ahead of the log. No tolerance is added to timestamps merged by
   * `mergeNear`; otherwise many small steps could advance the clock without limit.
   */
  isNear(reading: Timestamp, maxAheadMicros: number): boolean {
    return (
      reading <= this.last ||
      reading <= this.clock.wallMicros() + maxAheadMicros ||
      reading <= this.logged + COUNTED_AHEAD_MICROS
    )
  }
}
