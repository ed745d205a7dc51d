/**
 * How busy the node is with its clients. Background work slows down with it, and an overloaded
 * node lengthens its timeouts.
 */
import type { Clock } from '../../../base/clock.ts'
import { totalOf, type Meters } from '../../../metrics/meters.ts'
import type { EventLoop } from './event-loop.ts'
import type { Second } from './node-signals.ts'

export type LoadLevel =
  /** Hardly any request has arrived for a second. */
  | 'idle'
  | 'serving'
  /** Serving, and in the last second the node's event loop lagged or its disk was slow. */
  | 'strained'
  /** The node refuses calls for lack of processor time, or lags behind a backlog. */
  | 'overloaded'

export interface NodeLoadOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly meters: Meters
  readonly loop: Pick<EventLoop, 'idleMs' | 'idleShare' | 'intervalStartMs'>
  /** How long the node stays overloaded, in milliseconds. */
  readonly holdMs: number
}

/** Operations per second up to which a node is idle. Placement and status polls cause a few. */
const IDLE_OPERATIONS_MAX = 16
/** A tick is late if it lags by more than this, in milliseconds. */
const LAG_MAX_MS = 20
/** The disk is slow if log writes take more than this multiple of their usual time. */
const SLOWNESS_MAX = 3
/** Fewer refusals in an interval of `EventLoop` may be those of a few calls with short timeouts. */
const REFUSALS_MIN = 32
/** With an event loop that is idle for more than this share, calls wait for something else. */
const IDLE_SHARE_MAX = 0.1
/** Large messages overload a node without any refusal: a tick is late with this backlog. */
const OVERLOAD_BACKLOG_BYTES = 8 << 20

export class NodeLoad {
  private readonly options: NodeLoadOptions
  private second = { operations: 0, wasServing: false, wasSlow: false }
  private interval = { startMs: 0, refusals: 0 }
  private overloadedUntilMs = -Infinity

  constructor(options: NodeLoadOptions) {
    this.options = options
  }

  get level(): LoadLevel {
    if (this.isOverloaded) return 'overloaded'
    if (this.second.wasServing) return this.second.wasSlow ? 'strained' : 'serving'
    return this.isServing(operationCount(this.options.meters)) ? 'serving' : 'idle'
  }

  /** Cheaper than `level`. */
  get isOverloaded(): boolean {
    return this.options.clock.monotonicMs() < this.overloadedUntilMs
  }

  /** The total time for which the event loop has waited for events, in milliseconds. */
  get idleMs(): number {
    return this.options.loop.idleMs()
  }

  /** @param bytes of the requests and responses that were in transit at a tick with this lag */
  recordBacklog(bytes: number, lateMs: number): void {
    if (lateMs <= LAG_MAX_MS || bytes <= OVERLOAD_BACKLOG_BYTES) return
    this.overloadedUntilMs = this.options.clock.monotonicMs() + this.options.holdMs
  }

  /** Records that a call was refused because it could not start in time. */
  recordRefusal(): void {
    const { intervalStartMs: startMs, idleShare } = this.options.loop
    if (startMs !== this.interval.startMs) this.interval = { startMs, refusals: 0 }
    if (++this.interval.refusals < REFUSALS_MIN || idleShare >= IDLE_SHARE_MAX) return
    this.overloadedUntilMs = this.options.clock.monotonicMs() + this.options.holdMs
  }

  everySecond({ lag, logSlowness }: Pick<Second, 'lag' | 'logSlowness'>): void {
    const operations = operationCount(this.options.meters)
    const wasSlow = lag.repeatedMs > LAG_MAX_MS || logSlowness > SLOWNESS_MAX
    this.second = { operations, wasServing: this.isServing(operations), wasSlow }
  }

  private isServing(operations: number): boolean {
    return operations - this.second.operations > IDLE_OPERATIONS_MAX
  }
}

/** The node's foreground work so far, as a gateway, a leader and a follower. */
function operationCount({ requests, cacheReads, logBatches }: Meters): number {
  let count = totalOf(cacheReads) + logBatches.sum
  for (const { succeeded } of Object.values(requests.kinds)) count += succeeded
  return count
}
