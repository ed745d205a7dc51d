/**
 * The ticks of a node: elections, heartbeats and silence are counted in them. To wake an idle
 * process costs many times what its ticks do, so while all is calm one wake counts several.
 *
 * Nobody can tell the difference: whatever comes from outside first lets the ticks be counted that
 * were due before it (`catchUp`), and what must be watched closely ends the long wait (`hurry`). As
 * with a timer that runs at every tick, time in which the process stood still counts little.
 */
import type { Clock, Scheduler, Timer } from '../../base/clock.ts'

export interface TickerOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly scheduler: Pick<Scheduler, 'after'>
  readonly tickMs: number
  /** So many ticks may be counted at once from now on: more than 1 while all is calm. */
  readonly atOnce: () => number
  /** By how much the event loop was late, milliseconds. */
  readonly late: (lateMs: number) => void
}

export class Ticker {
  private readonly options: TickerOptions
  /** All ticks up to here are counted. */
  private countedMs = 0
  /** Ticks that the timer stands for; 0 while they are being counted, and when it is stopped. */
  private awaited = 0
  private timer: Timer | undefined
  private isStopped = false
  private tick: (count: number) => void = () => undefined

  constructor(options: TickerOptions) {
    this.options = options
  }

  /** @param tick hears how many ticks have passed */
  start(tick: (count: number) => void): void {
    this.isStopped = false
    this.tick = tick
    this.countedMs = this.options.clock.monotonicMs()
    this.wait(1)
  }

  stop(): void {
    this.isStopped = true
    this.awaited = 0
    this.timer?.cancel()
    this.timer = undefined
  }

  /** Something has come from outside: what was due before it is counted first. */
  catchUp(): void {
    const { awaited } = this
    if (awaited <= 1) return
    const due = this.due()
    if (due >= awaited) this.count(awaited, this.options.clock.monotonicMs())
    else if (due > 0) this.count(due, this.countedMs + due * this.options.tickMs)
  }

  /** It is calm no more: the next tick comes at its time. */
  hurry(): void {
    if (this.awaited <= 1) return
    this.timer?.cancel()
    this.wait(Math.min(this.due() + 1, this.awaited))
  }

  /** More ticks may be counted at once than when the wait began. */
  relax(): void {
    if (this.awaited === 0) return
    this.timer?.cancel()
    this.wait(this.options.atOnce())
  }

  /** Ticks that have passed and are not counted. */
  private due(): number {
    const { clock, tickMs } = this.options
    return Math.floor((clock.monotonicMs() - this.countedMs) / tickMs)
  }

  private count(ticks: number, upToMs: number): void {
    this.timer?.cancel()
    this.timer = undefined
    this.awaited = 0
    this.countedMs = upToMs
    this.tick(ticks)
    if (!this.isStopped) this.wait(this.options.atOnce())
  }

  private wait(ticks: number): void {
    const { clock, scheduler, tickMs, late } = this.options
    const dueMs = this.countedMs + ticks * tickMs
    this.awaited = ticks
    this.timer = scheduler.after(Math.ceil(dueMs - clock.monotonicMs()), () => {
      const nowMs = clock.monotonicMs()
      late(Math.max(0, nowMs - dueMs))
      this.count(ticks, nowMs)
    })
  }
}
