/**
 * The client's estimate of cluster time: the clock readings that nodes send, extrapolated with the
 * client's monotonic clock. Operation ids expire by this time and never by the client's wall clock,
 * which may be wrong by years.
 *
 * Network delay only makes a reading late, so the estimate is the maximum over a sliding window of
 * a few seconds. Older readings are dropped as newer ones arrive, so that a slightly fast monotonic
 * clock, or a node that was ahead for a while, cannot keep the client ahead permanently. After a
 * long silence, the first new reading replaces all others.
 */
import type { Clock } from '../../base/clock.ts'

/** Window length in milliseconds. A reading is used for one to two windows. */
const WINDOW_MS = 5_000

export class ClusterClock {
  /**
   * Maximum offset of cluster time from the monotonic clock in the current window, in microseconds.
   */
  private ahead = -Infinity
  /** The same for the previous window. */
  private aheadBefore = -Infinity
  private windowSinceMs = 0
  private readonly clock: Pick<Clock, 'monotonicMs'>

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.clock = clock
  }

  /** Whether any node has reported the time yet. */
  get known(): boolean {
    return this.ahead > -Infinity
  }

  merge(reading: number): void {
    if (reading <= 0) return
    const nowMs = this.clock.monotonicMs()
    const ahead = reading - nowMs * 1000
    const ageMs = nowMs - this.windowSinceMs
    if (ageMs >= WINDOW_MS) {
      this.aheadBefore = ageMs < 2 * WINDOW_MS ? this.ahead : -Infinity
      this.ahead = ahead
      this.windowSinceMs = nowMs
    } else if (ahead > this.ahead) this.ahead = ahead
  }

  /** Cluster time in microseconds; 0 while unknown. */
  now(): number {
    if (!this.known) return 0
    return Math.floor(this.clock.monotonicMs() * 1000 + Math.max(this.ahead, this.aheadBefore))
  }
}
