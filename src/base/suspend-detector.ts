/**
 * Detects that the machine may have been suspended, which invalidates leader leases. The monotonic
 * clock stops during a suspend, while the wall clock is correct afterwards, so the offset between
 * the two changes. Setting the wall clock changes it too, and a node cannot tell the two apart.
 * Callers may therefore use a step only to become more conservative.
 *
 * Each getter reads both clocks, because no timer fires between a resume and the first request.
 */
import type { Clock } from './clock.ts'

/** Smaller changes of the offset are noise: the wall clock has a resolution of 1 ms. */
const TOLERANCE_MS = 5

export class SuspendDetector {
  private readonly clock: Clock
  /** Wall clock minus monotonic clock at the last step, milliseconds. */
  private offsetMs: number
  private stepAtMs = -Infinity
  private forwardMs = 0

  constructor(clock: Clock) {
    this.clock = clock
    this.offsetMs = clock.wallMicros() / 1000 - clock.monotonicMs()
  }

  /**
   * Monotonic time at which the last step was detected. The age of anything that started at or
   * before it is unknown. Backward steps count too, because one may hide a suspend.
   */
  get lastStepMs(): number {
    this.check()
    return this.stepAtMs
  }

  /** Sum of all forward steps, milliseconds: the time that the monotonic clock may have missed. */
  get missedMs(): number {
    this.check()
    return this.forwardMs
  }

  private check(): void {
    const wallMs = this.clock.wallMicros() / 1000
    const nowMs = this.clock.monotonicMs()
    const stepMs = wallMs - nowMs - this.offsetMs
    if (Math.abs(stepMs) <= TOLERANCE_MS) return
    this.offsetMs += stepMs
    this.stepAtMs = nowMs
    if (stepMs > 0) this.forwardMs += stepMs
  }
}
