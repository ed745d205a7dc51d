import type { Clock } from './clock.ts'

/** The lowest limit for snapshots, in bytes per second. */
export const SNAPSHOT_RATE_MIN = 64 * 1024

/** Limits the rate of work that several callers share. It has no burst capacity. */
export class RateLimit {
  private readonly clock: Pick<Clock, 'monotonicMs'>
  private readonly sleep: (delayMs: number) => Promise<void>
  private perSecond: number
  /** Monotonic time at which all work so far is paid for, in milliseconds. */
  private paidMs: number

  /** @param perSecond bytes or rows; 0 = unlimited */
  constructor(clock: RateLimit['clock'], sleep: RateLimit['sleep'], perSecond: number) {
    this.clock = clock
    this.sleep = sleep
    this.perSecond = perSecond
    this.paidMs = clock.monotonicMs()
  }

  get rate(): number {
    return this.perSecond
  }

  /** Applies from the next `take` on. */
  changeRate(perSecond: number): void {
    this.perSecond = perSecond
  }

  /** The size of one step: `preferred`, or what the rate allows in `stepMs` if that is less. */
  stepOf(preferred: number, stepMs = 250): number {
    if (this.perSecond === 0) return preferred
    return Math.min(preferred, Math.ceil((this.perSecond * stepMs) / 1000))
  }

  /** Waits until this amount fits the rate. The time that its work took counts toward it. */
  async take(amount: number): Promise<void> {
    if (this.perSecond === 0) return
    const nowMs = this.clock.monotonicMs()
    this.paidMs = Math.max(this.paidMs + (amount / this.perSecond) * 1000, nowMs)
    if (this.paidMs > nowMs) await this.sleep(this.paidMs - nowMs)
  }
}
