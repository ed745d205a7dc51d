/**
 * The node's logical clock: election timeouts, heartbeat intervals and peer silence are all counted
 * in its ticks. Waking an idle process costs far more than a tick does, so an idle node coalesces
 * several ticks into one timer wakeup.
 *
 * Coalescing is not observable. Any external event first delivers the ticks that were due before it
 * (`catchUp`), and anything that needs exact timing cancels the long wait (`expedite`). As with a
 * plain interval timer, a pause of the process counts as only a few ticks.
 */
import type { Clock, Scheduler, Timer } from '../../../base/clock.ts'

export interface TickerOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly scheduler: Pick<Scheduler, 'after'>
  readonly tickMs: number
  /** How many ticks the next wakeup may cover; more than 1 only while the node is idle. */
  readonly ticksPerWakeup: () => number
  /** Called at each wakeup with the event loop lag, in milliseconds. */
  readonly onLag: (lateMs: number) => void
}

export class Ticker {
  private readonly options: TickerOptions
  /** Monotonic time up to which all ticks have been delivered. */
  private deliveredMs = 0
  /** Number of ticks that the timer covers; 0 during their delivery, and after `stop`. */
  private scheduledTicks = 0
  private timer: Timer | undefined
  private isStopped = false
  private tick: (ticks: number) => void = () => undefined

  constructor(options: TickerOptions) {
    this.options = options
  }

  /** @param tick called with the number of ticks that have passed */
  start(tick: (ticks: number) => void): void {
    this.isStopped = false
    this.tick = tick
    this.deliveredMs = this.options.clock.monotonicMs()
    this.wait(1)
  }

  stop(): void {
    this.isStopped = true
    this.scheduledTicks = 0
    this.timer?.cancel()
    this.timer = undefined
  }

  /** Delivers the ticks that are already due. Call before handling an external event. */
  catchUp(): void {
    const { scheduledTicks } = this
    if (scheduledTicks <= 1) return
    const due = this.due()
    if (due >= scheduledTicks) this.deliver(scheduledTicks, this.options.clock.monotonicMs())
    else if (due > 0) this.deliver(due, this.deliveredMs + due * this.options.tickMs)
  }

  /** Stops coalescing, because the node is no longer idle: the next tick is delivered on time. */
  expedite(): void {
    if (this.scheduledTicks <= 1) return
    this.timer?.cancel()
    this.wait(Math.min(this.due() + 1, this.scheduledTicks))
  }

  /** Restarts the timer, because more ticks may be coalesced now than when it was set. */
  extendWait(): void {
    if (this.scheduledTicks === 0) return
    this.timer?.cancel()
    this.wait(this.options.ticksPerWakeup())
  }

  /** Number of ticks that have passed but have not been delivered. */
  private due(): number {
    const { clock, tickMs } = this.options
    return Math.floor((clock.monotonicMs() - this.deliveredMs) / tickMs)
  }

  private deliver(ticks: number, upToMs: number): void {
    this.timer?.cancel()
    this.timer = undefined
    this.scheduledTicks = 0
    this.deliveredMs = upToMs
    this.tick(ticks)
    if (!this.isStopped) this.wait(this.options.ticksPerWakeup())
  }

  private wait(ticks: number): void {
    const { clock, scheduler, tickMs, onLag } = this.options
    const dueMs = this.deliveredMs + ticks * tickMs
    this.scheduledTicks = ticks
    this.timer = scheduler.after(Math.ceil(dueMs - clock.monotonicMs()), () => {
      const nowMs = clock.monotonicMs()
      onLag(Math.max(0, nowMs - dueMs))
      this.deliver(ticks, nowMs)
    })
  }
}
