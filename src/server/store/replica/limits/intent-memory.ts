/**
 * Bounds the values of prepared transactions, which stay in memory until their commit or abort. All
 * replicas of a node charge theirs to the `intents` pool, and its leaders add an estimate for each
 * prepare in flight. A prepare that rewrites large values waits, oldest first, until it fits.
 *
 * - The largest transaction does not count, so one of any size can commit beside others.
 * - The oldest transaction that holds memory never waits, because only its end frees that memory.
 * - Waits on several nodes, or for locks, can still form a cycle. One of its transactions waits for
 *   an older one, so such a prepare is rejected once nothing has been freed for a while.
 */
import { partitionPoint } from '../../../../base/binary-search.ts'
import type { Clock, Scheduler, Timer } from '../../../../base/clock.ts'
import { operationKey, type OperationId, type Timestamp } from '../../../../base/ids.ts'
import type { Limit } from '../../../../flow/limits.ts'
import { TRANSACTION_TIMING } from '../../../../txn/round.ts'
import { refusedBy, type CallRejection } from '../../../common/calls/calls.ts'
import type { Pool } from '../../../flow/memory/pool.ts'

/** How long a prepare waits behind an older transaction while nothing is freed, in milliseconds. */
const STALLED_MS = 1_000
const CHECK_EVERY_MS = 100

/** A prepare command, or its record. */
export interface Prepare {
  readonly id: OperationId
  readonly age: Timestamp
}

export interface PrepareWaiter {
  /** The leader that it waits on. */
  readonly owner: object
  resume(): void
  reject(rejection: CallRejection): void
}

/** Memory that a transaction holds or wants. */
interface Claim {
  readonly id: string
  readonly age: Timestamp
  bytes: number
}

interface Waiting extends Claim {
  readonly waiter: PrepareWaiter
  readonly sinceMs: number
}

export class IntentMemory {
  private readonly pool: Pool
  private readonly limit: Limit
  private readonly scheduler: Scheduler
  private readonly clock: Pick<Clock, 'monotonicMs'>
  private readonly held = new Map<Prepare, number>()
  /** The sum of `held` for each transaction. */
  private readonly transactions = new Map<string, Claim>()
  /** Computed from `transactions` when a prepare does not simply fit. */
  private extremes: { readonly oldest: Claim; readonly largestBytes: number } | undefined
  /** Oldest first. */
  private readonly waiting: Waiting[] = []
  private freedMs = 0
  private timer: Timer | undefined
  private isWoken = false

  constructor(pool: Pool, limit: Limit, scheduler: Scheduler, clock: Pick<Clock, 'monotonicMs'>) {
    this.pool = pool
    this.limit = limit
    this.scheduler = scheduler
    this.clock = clock
  }

  get hasWaiters(): boolean {
    return this.waiting.length > 0
  }

  /** Counts the bytes until `release`, whether or not they fit. */
  hold(prepare: Prepare, bytes: number): void {
    if (this.held.has(prepare)) return
    this.held.set(prepare, bytes)
    this.change(prepare, bytes)
  }

  release(prepare: Prepare): void {
    const bytes = this.held.size === 0 ? undefined : this.held.get(prepare)
    if (bytes === undefined) return
    this.held.delete(prepare)
    this.change(prepare, -bytes)
  }

  /** Holds the bytes and returns true, or queues the waiter. A resumed waiter must ask again. */
  admits(prepare: Prepare, bytes: number, waiter: PrepareWaiter): boolean {
    const claim = { id: operationKey(prepare.id), age: prepare.age, bytes }
    if (this.mayPass(claim)) {
      this.hold(prepare, bytes)
      return true
    }
    const { waiting } = this
    const position = partitionPoint(waiting.length, (at) => !isOlder(claim, waiting[at]!))
    waiting.splice(position, 0, { ...claim, waiter, sinceMs: this.clock.monotonicMs() })
    this.limit.waits++
    this.startTimer()
    return false
  }

  /** Rejects the waiters of one leader. */
  rejectAll(owner: object, rejection: CallRejection): void {
    this.rejectIf(
      ({ waiter }) => waiter.owner === owner,
      () => rejection,
    )
  }

  private change({ id: operation, age }: Prepare, bytes: number): void {
    const id = operationKey(operation)
    const claim = this.transactions.get(id) ?? { id, age, bytes: 0 }
    claim.bytes += bytes
    this.pool.force(bytes)
    this.extremes = undefined
    if (claim.bytes > 0) this.transactions.set(id, claim)
    else {
      this.transactions.delete(id)
      this.freedMs = this.clock.monotonicMs()
    }
    if (this.waiting.length === 0 || this.isWoken) return
    // An entry is being applied now.
    this.isWoken = true
    this.scheduler.endOfTurn(() => {
      this.isWoken = false
      this.resume()
    })
  }

  private mayPass(claim: Claim): boolean {
    const { pool, transactions } = this
    const own = transactions.get(claim.id)
    const [first] = this.waiting
    if (own === undefined && first !== undefined && isOlder(first, claim)) return false
    if (transactions.size === 0 || pool.fits(claim.bytes)) return true
    const { oldest, largestBytes } = this.holders()
    const exempt = Math.max(largestBytes, (own?.bytes ?? 0) + claim.bytes)
    return own === oldest || pool.fits(claim.bytes - exempt)
  }

  /** Some transaction must hold memory. */
  private holders(): NonNullable<IntentMemory['extremes']> {
    if (this.extremes !== undefined) return this.extremes
    const claims = [...this.transactions.values()]
    const oldest = claims.reduce((a, b) => (isOlder(b, a) ? b : a))
    const largestBytes = claims.reduce((most, { bytes }) => Math.max(most, bytes), 0)
    return (this.extremes = { oldest, largestBytes })
  }

  private resume(): void {
    const { waiting } = this
    for (const each of [...waiting]) {
      // An earlier one may have ended this one's leader.
      const position = this.mayPass(each) ? waiting.indexOf(each) : -1
      if (position < 0) continue
      waiting.splice(position, 1)
      each.waiter.resume()
    }
  }

  private startTimer(): void {
    if (this.waiting.length === 0) return
    this.timer ??= this.scheduler.after(CHECK_EVERY_MS, () => {
      this.timer = undefined
      const nowMs = this.clock.monotonicMs()
      this.rejectIf(
        (each) => this.hasWaitedEnough(each, nowMs),
        () => refusedBy(this.limit),
      )
      // The limit of the pool changes too.
      this.resume()
      this.startTimer()
    })
  }

  private hasWaitedEnough(each: Waiting, nowMs: number): boolean {
    // Its coordinator has stopped waiting for the vote.
    if (nowMs - each.sinceMs >= TRANSACTION_TIMING.voteTimeoutMs) return true
    if (nowMs - Math.max(each.sinceMs, this.freedMs) < STALLED_MS) return false
    return this.transactions.size > 0 && isOlder(this.holders().oldest, each)
  }

  private rejectIf(test: (each: Waiting) => boolean, rejection: () => CallRejection): void {
    const ended: Waiting[] = []
    for (const each of this.waiting.splice(0)) (test(each) ? ended : this.waiting).push(each)
    for (const { waiter } of ended) waiter.reject(rejection())
  }
}

function isOlder(a: Claim, b: Claim): boolean {
  return a.age < b.age || (a.age === b.age && a.id < b.id)
}
