/**
 * How busy the event loop is. Its lag is the delay of the node's own ticks: a monitoring timer
 * would wake idle nodes.
 */
import type { Clock } from '../../../base/clock.ts'

/** The idle share is measured in intervals of this many milliseconds, to precede an election. */
const INTERVAL_MS = 500

/** The delays of some ticks, in milliseconds. */
export class Lag {
  maxMs = 0
  /** The second longest. A single late tick is usually a garbage collection. */
  repeatedMs = 0
  private sumMs = 0
  private ticks = 0

  get meanMs(): number {
    return this.sumMs / (this.ticks || 1)
  }

  record(lateMs: number): void {
    this.repeatedMs = Math.max(this.repeatedMs, Math.min(this.maxMs, lateMs))
    this.maxMs = Math.max(this.maxMs, lateMs)
    this.sumMs += lateMs
    this.ticks++
  }

  add(other: Lag): void {
    const lesserMaxMs = Math.min(this.maxMs, other.maxMs)
    this.repeatedMs = Math.max(this.repeatedMs, other.repeatedMs, lesserMaxMs)
    this.maxMs = Math.max(this.maxMs, other.maxMs)
    this.sumMs += other.sumMs
    this.ticks += other.ticks
  }
}

export class EventLoop {
  /** The total time for which the loop has waited for events, in milliseconds. */
  readonly idleMs: () => number
  /** The share of the last interval for which it waited. */
  idleShare = 1
  /** When the present interval began. */
  intervalStartMs = 0
  private readonly clock: Pick<Clock, 'monotonicMs'>
  private readonly listeners: ((lateMs: number) => void)[] = []
  private idleAtStartMs = 0
  private lag = new Lag()

  constructor(clock: Pick<Clock, 'monotonicMs'>, idleMs: () => number) {
    this.clock = clock
    this.idleMs = idleMs
  }

  /** Calls `listener` at every tick, with its lag in milliseconds. */
  onTick(listener: (lateMs: number) => void): void {
    this.listeners.push(listener)
  }

  recordTick(lateMs: number): void {
    this.lag.record(lateMs)
    for (const listener of this.listeners) listener(lateMs)
    const nowMs = this.clock.monotonicMs()
    const elapsedMs = nowMs - this.intervalStartMs
    if (elapsedMs < INTERVAL_MS) return
    const idleMs = this.idleMs()
    this.idleShare = (idleMs - this.idleAtStartMs) / elapsedMs
    this.intervalStartMs = nowMs
    this.idleAtStartMs = idleMs
  }

  /** The lag since the last call. */
  takeLag(): Lag {
    const { lag } = this
    this.lag = new Lag()
    return lag
  }
}
