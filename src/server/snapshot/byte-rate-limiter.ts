/**
 * A byte rate limiter without burst capacity. It paces bulk transfers so that they leave disk and
 * network bandwidth for foreground work.
 */
import type { Clock, Scheduler } from '../../base/clock.ts'

export class ByteRateLimiter {
  private readonly clock: Clock
  private readonly scheduler: Scheduler
  private readonly bytesPerSecond: number
  /** Monotonic time at which the next bytes may be released, in milliseconds. */
  private nextFreeMs = 0

  /** @param bytesPerSecond 0 = unlimited */
  constructor(clock: Clock, scheduler: Scheduler, bytesPerSecond: number) {
    this.clock = clock
    this.scheduler = scheduler
    this.bytesPerSecond = bytesPerSecond
  }

  /**
   * Resolves when these bytes may be sent, which is when the time for all earlier bytes has
   * elapsed.
   */
  async take(bytes: number): Promise<void> {
    if (this.bytesPerSecond === 0) return
    const now = this.clock.monotonicMs()
    const startMs = Math.max(now, this.nextFreeMs)
    this.nextFreeMs = startMs + (bytes / this.bytesPerSecond) * 1000
    if (startMs === now) return
    await new Promise<void>((resolve) => void this.scheduler.after(startMs - now, resolve))
  }
}
