/**
 * A monotonic clock that also counts the time that the machine was suspended. A suspend advances
 * both the wall clock and the system's uptime beyond the monotonic clock; setting the wall clock
 * advances only the former. The uptime is slow to read, so it is read only after such a step.
 */
import type { Clock } from '../../base/clock.ts'

/**
 * The resolution of the uptime on some systems, in milliseconds. Shorter suspends accumulate until
 * they exceed it.
 */
const STEP_MS_MIN = 1_000

export class ElapsedClock implements Pick<Clock, 'monotonicMs'> {
  private readonly clock: Clock
  private readonly uptimeMs: () => number
  /** Each clock minus the monotonic clock, at the last step. */
  private wallOffsetMs: number
  private uptimeOffsetMs: number
  private suspendedMs = 0

  constructor(clock: Clock, uptimeMs: () => number) {
    this.clock = clock
    this.uptimeMs = uptimeMs
    this.wallOffsetMs = clock.wallMicros() / 1000 - clock.monotonicMs()
    this.uptimeOffsetMs = uptimeMs() - clock.monotonicMs()
  }

  monotonicMs(): number {
    const nowMs = this.clock.monotonicMs()
    const wallStepMs = this.clock.wallMicros() / 1000 - nowMs - this.wallOffsetMs
    if (Math.abs(wallStepMs) > STEP_MS_MIN) {
      const uptimeStepMs = this.uptimeMs() - nowMs - this.uptimeOffsetMs
      this.wallOffsetMs += wallStepMs
      this.uptimeOffsetMs += uptimeStepMs
      this.suspendedMs += Math.max(0, Math.min(wallStepMs, uptimeStepMs))
    }
    return nowMs + this.suspendedMs
  }
}
