/**
 * The queue for calls that carry one request: unary gRPC and HTTP. Unlike the SDK, their
 * clients do not hold back, and receiving such a call costs about as much as executing it.
 *
 * Writes and reads each start in order of arrival, as the node's scheduler has room for them. The
 * others wait here and not in socket buffers, where their delay could not be measured.
 * The queue absorbs a burst. Once it is both long and slow, each new call displaces the oldest,
 * which is refused before any work is done for it. The faster calls arrive, the shorter the wait.
 */
import type { Clock, Scheduler, Timer } from '../../../base/clock.ts'
import { LIMITS, type Limit } from '../../../flow/limits.ts'
import type { Pool } from '../../flow/memory/pool.ts'
import { REQUEST_COST } from '../../flow/scheduling/work-costs.ts'
import type { WorkScheduler } from '../../flow/scheduling/work-scheduler.ts'
import type { AdmissionClass } from './admission-class.ts'

export interface WaitingCall {
  readonly admissionClass: AdmissionClass
  /** How long its client waits for the response, in milliseconds. */
  readonly timeoutMs: number
  /** Reads the call's message, and then executes it under `CallQueue.run`. Must not throw. */
  start(waitedMs: number): void
  /** Responds with the error of the limit `calls`. Must not throw. */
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
  readonly work: Pick<WorkScheduler, 'hasRoom' | 'charge' | 'wait' | 'writeArrived'>
}

/** This many commands share one Raft round, so running more calls only adds latency. */
const CONCURRENCY_MAX = 1024
/** Even refusals take time, and a Raft heartbeat needs several turns within an election timeout. */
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
/** Estimated memory of a call's stream and library objects, in bytes. */
const CALL_BYTES = 8192
/** How often a queue is checked while no call finishes, in milliseconds. */
const RECHECK_MS = 20

interface Queued {
  readonly call: WaitingCall
  readonly sinceMs: number
}

/** The waiting calls of one class. */
interface Lane {
  readonly admissionClass: AdmissionClass
  readonly queue: Queued[]
  /** Whether it waits for the scheduler. */
  isWaiting: boolean
}

/** The running calls that started in one interval. */
interface Generation {
  readonly number: number
  running: number
}

export class CallQueue {
  private readonly options: CallQueueOptions
  private readonly pool: Pool
  private readonly limit: Limit
  /** The limit on running calls. */
  private readonly callsMax: number
  private readonly writes: Lane = { admissionClass: 'write', queue: [], isWaiting: false }
  private readonly reads: Lane = { admissionClass: 'read', queue: [], isWaiting: false }
  /** Calls that were displaced from the queue, and are refused in the next turns. */
  private readonly excess: WaitingCall[] = []
  private running = 0
  private current: Generation = { number: 0, running: 0 }
  private previous: Generation | undefined
  private isTurnScheduled = false
  private recheck: Timer | undefined

  constructor(options: CallQueueOptions, pool: Pool, limit: Limit) {
    this.limit = limit
    this.pool = pool
    this.options = options
    this.callsMax = Math.max(CONCURRENCY_MAX, Math.floor(pool.bytesMax / CALL_BYTES))
  }

  /** The number of calls that have not started yet. */
  get waiting(): number {
    return this.writes.queue.length + this.reads.queue.length + this.excess.length
  }

  /** Starts or refuses the call, now or later. */
  submit(call: WaitingCall): void {
    const { queue, admissionClass } = call.admissionClass === 'write' ? this.writes : this.reads
    const nowMs = this.options.clock.monotonicMs()
    if (admissionClass === 'write') this.options.work.writeArrived()
    if (queue.length === 0 && this.hasSlot(nowMs) && this.options.work.hasRoom(admissionClass)) {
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
    this.limit.waits++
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
      if (this.waiting > 0) this.scheduleTurn()
    }
  }

  private advance(nowMs: number): void {
    const { idleMs } = this.options.load
    const number = Math.floor((nowMs - idleMs) / BUSY_GENERATION_MS + idleMs / IDLE_GENERATION_MS)
    if (number === this.current.number) return
    this.previous = number === this.current.number + 1 ? this.current : undefined
    this.current = { number, running: 0 }
  }

  private hasSlot(nowMs: number): boolean {
    this.advance(nowMs)
    const recent = this.current.running + (this.previous?.running ?? 0)
    return recent < CONCURRENCY_MAX && this.running < this.callsMax
  }

  private start(call: WaitingCall, waitedMs: number): void {
    this.options.work.charge(call.admissionClass, REQUEST_COST)
    call.start(waitedMs)
  }

  private refuse(call: WaitingCall): void {
    this.options.load.recordRefusal()
    this.limit.refusals++
    call.refuse()
  }

  private scheduleTurn(): void {
    if (this.isTurnScheduled) return
    this.isTurnScheduled = true
    this.options.scheduler.endOfTurn(this.endTurn)
  }

  private readonly endTurn = (): void => {
    this.isTurnScheduled = false
    for (const call of this.excess.splice(0, REFUSALS_PER_TURN)) this.refuse(this.dequeued(call))
    if (this.excess.length > 0) this.scheduleTurn()
    for (const lane of [this.writes, this.reads]) if (!lane.isWaiting) this.startWaiting(lane)
  }

  private startWaiting(lane: Lane): void {
    const { queue, admissionClass } = lane
    const { clock, work } = this.options
    const nowMs = clock.monotonicMs()
    let taken = 0
    let refused = 0
    for (const { call, sinceMs } of queue) {
      if (isTooLate(call, nowMs - sinceMs)) {
        if (refused++ === REFUSALS_PER_TURN) break
        this.refuse(this.dequeued(call))
      } else if (this.hasSlot(nowMs) && work.hasRoom(admissionClass))
        this.start(this.dequeued(call), nowMs - sinceMs)
      else break
      taken++
    }
    queue.splice(0, taken)
    if (queue.length === 0) return
    if (refused > REFUSALS_PER_TURN) this.scheduleTurn()
    else if (this.hasSlot(nowMs)) this.awaitScheduler(lane)
    else this.recheckLater()
  }

  private awaitScheduler(lane: Lane): void {
    lane.isWaiting = true
    this.options.work.wait(lane.admissionClass, this, () => {
      lane.isWaiting = false
      this.startWaiting(lane)
    })
  }

  private recheckLater(): void {
    this.recheck ??= this.options.scheduler.after(RECHECK_MS, () => {
      this.recheck = undefined
      this.scheduleTurn()
    })
  }

  private dequeued(call: WaitingCall): WaitingCall {
    this.pool.release(CALL_BYTES)
    return call
  }
}

function isTooLate({ timeoutMs }: WaitingCall, waitedMs: number): boolean {
  return waitedMs > timeoutMs * LIMITS.calls.waitShare!
}
