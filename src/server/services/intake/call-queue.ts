/**
 * The queue for calls that carry one request: unary gRPC and HTTP. Unlike the SDK, their
 * clients do not hold back, and receiving such a call costs about as much as executing it.
 *
 * Calls start in order of arrival, a limited number in each event-loop turn, so that Raft runs in
 * between. The others wait here and not in socket buffers, where their delay could not be measured.
 * The queue absorbs a burst. Once it is both long and slow, each new call displaces the oldest,
 * which is refused before any work is done for it. The faster calls arrive, the shorter the wait.
 */
import type { Clock, Scheduler, Timer } from '../../../base/clock.ts'
import { rejectionError, type RingKvError } from '../../../base/errors.ts'
import type { Pool } from '../../common/memory/pool.ts'

export interface WaitingCall {
  /** How long its client waits for the response, in milliseconds. */
  readonly timeoutMs: number
  /** Reads the call's message, and then executes it under `CallQueue.run`. Must not throw. */
  start(waitedMs: number): void
  /** Responds with `overloaded()`. Must not throw. */
  refuse(): void
}

/** The part of `NodeLoad` that the queue uses. */
export interface Load {
  readonly idleMs: number
  recordRefusal(): void
}

export interface CallQueueOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly scheduler: Scheduler
  readonly load: Load
}

/** This many commands share one Raft round, so running more calls only adds latency. */
const CONCURRENCY_MAX = 1024
/** A Raft heartbeat and its response take several turns, which must fit in an election timeout. */
const STARTS_PER_TURN = 64
const REFUSALS_PER_TURN = 128
/** Beyond this many postponed refusals, a turn takes more, or they would outlast their clients. */
const EXCESS_MAX = 8 * REFUSALS_PER_TURN
/** A shorter queue is no overload: clients with a fixed concurrency cause it. */
const LONG_QUEUE = CONCURRENCY_MAX
/**
 * A call counts against the limit for one to two generations. One that takes longer probably
 * waits for a lock or a leader, and must not keep out the calls for other shards or those of the
 * lock's holder. On a busy node it may just as well wait for the processor, so a generation is long
 * there, and short while the event loop is idle. Both are in milliseconds. Twice the short one must
 * stay well below `DELAY_MS_MAX`, or a queue behind such calls would look like overload.
 */
const BUSY_GENERATION_MS = 1000
const IDLE_GENERATION_MS = 50
/** A long queue stops growing once its oldest call has waited this many milliseconds. */
const DELAY_MS_MAX = 250
/** The share of its timeout for which a call may wait. The rest is for its execution. */
const TIMEOUT_SHARE = 0.5
/** Estimated memory of a call's stream and library objects, in bytes. */
const CALL_BYTES = 8192
/** How often a queue is checked while no call finishes, in milliseconds. */
const RECHECK_MS = 20
const RETRY_AFTER_MS = 250

export function overloaded(): RingKvError {
  const message = 'this node receives more requests than it can serve in time: retry with backoff'
  return rejectionError('OVERLOADED', message, { retryAfterMs: RETRY_AFTER_MS })
}

interface Queued {
  readonly call: WaitingCall
  readonly sinceMs: number
}

/** The running calls that started in one interval. */
interface Generation {
  readonly number: number
  running: number
}

export class CallQueue {
  private readonly options: CallQueueOptions
  private readonly pool: Pool
  /** The limit on running calls. */
  private readonly callsMax: number
  private readonly queue: Queued[] = []
  /** Calls that were displaced from the queue, and are refused in the next turns. */
  private readonly excess: WaitingCall[] = []
  private running = 0
  private current: Generation = { number: 0, running: 0 }
  private previous: Generation | undefined
  private startedInTurn = 0
  private isTurnScheduled = false
  private recheck: Timer | undefined

  constructor(options: CallQueueOptions, pool: Pool) {
    this.pool = pool
    this.options = options
    this.callsMax = Math.max(CONCURRENCY_MAX, Math.floor(pool.bytesMax / CALL_BYTES))
  }

  /** The number of calls that have not started yet. */
  get waiting(): number {
    return this.queue.length + this.excess.length
  }

  /** Starts or refuses the call, now or later. */
  submit(call: WaitingCall): void {
    const { queue } = this
    const nowMs = this.options.clock.monotonicMs()
    if (queue.length === 0 && this.mayStart(nowMs)) {
      this.start(call, 0)
      return
    }
    const delayMs = nowMs - (queue[0]?.sinceMs ?? nowMs)
    if (isTooLate(call, delayMs) || !this.pool.take(CALL_BYTES)) {
      this.refuse(call)
      return
    }
    if (queue.length >= LONG_QUEUE && delayMs >= DELAY_MS_MAX) this.excess.push(queue.shift()!.call)
    if (this.excess.length > EXCESS_MAX) this.refuse(this.dequeued(this.excess.shift()!))
    queue.push({ call, sinceMs: nowMs })
    this.scheduleTurn()
  }

  /**
   * Counts a call as running, until the returned function is called once. This begins only when its
   * whole message has arrived, so that clients which stall cannot keep out the others.
   */
  run(): () => void {
    this.advance(this.options.clock.monotonicMs())
    const generation = this.current
    generation.running++
    this.running++
    return () => {
      generation.running--
      this.running--
      if (this.queue.length > 0) this.scheduleTurn()
    }
  }

  private advance(nowMs: number): void {
    const { idleMs } = this.options.load
    const number = Math.floor((nowMs - idleMs) / BUSY_GENERATION_MS + idleMs / IDLE_GENERATION_MS)
    if (number === this.current.number) return
    this.previous = number === this.current.number + 1 ? this.current : undefined
    this.current = { number, running: 0 }
  }

  private mayStart(nowMs: number): boolean {
    this.advance(nowMs)
    const recent = this.current.running + (this.previous?.running ?? 0)
    const hasRoom = recent < CONCURRENCY_MAX && this.running < this.callsMax
    return hasRoom && this.startedInTurn < STARTS_PER_TURN
  }

  private start(call: WaitingCall, waitedMs: number): void {
    this.startedInTurn++
    this.scheduleTurn()
    call.start(waitedMs)
  }

  private refuse(call: WaitingCall): void {
    this.options.load.recordRefusal()
    call.refuse()
  }

  private scheduleTurn(): void {
    if (this.isTurnScheduled) return
    this.isTurnScheduled = true
    this.options.scheduler.endOfTurn(this.endTurn)
  }

  private readonly endTurn = (): void => {
    this.isTurnScheduled = false
    this.startedInTurn = 0
    for (const call of this.excess.splice(0, REFUSALS_PER_TURN)) this.refuse(this.dequeued(call))
    if (this.excess.length > 0) this.scheduleTurn()
    if (this.queue.length === 0) return
    this.startWaiting()
    if (this.queue.length === 0 || this.startedInTurn > 0) return
    this.recheck ??= this.options.scheduler.after(RECHECK_MS, () => {
      this.recheck = undefined
      this.scheduleTurn()
    })
  }

  private startWaiting(): void {
    const nowMs = this.options.clock.monotonicMs()
    let taken = 0
    for (const { call, sinceMs } of this.queue) {
      if (isTooLate(call, nowMs - sinceMs)) this.refuse(this.dequeued(call))
      else if (this.mayStart(nowMs)) this.start(this.dequeued(call), nowMs - sinceMs)
      else break
      if (++taken === STARTS_PER_TURN + REFUSALS_PER_TURN) break
    }
    this.queue.splice(0, taken)
  }

  private dequeued(call: WaitingCall): WaitingCall {
    this.pool.release(CALL_BYTES)
    return call
  }
}

function isTooLate({ timeoutMs }: WaitingCall, waitedMs: number): boolean {
  return waitedMs > timeoutMs * TIMEOUT_SHARE
}
