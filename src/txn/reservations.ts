/**
 * A leader's reservations: advisory locks that exist only in memory. They order contending
 * transactions, and have no part in safety, which rests on validation at commit.
 *
 * A request acquires its keys one at a time. Each key has one queue, oldest transaction first.
 * When a request that shares its key has its turn, so have all others of that mode in the queue.
 *
 * - An **ordered** request follows the global key order and its owner holds no later key, so it may
 *   wait for anybody.
 * - Any other request follows **wait-die**: it waits only at the head of a queue, and only for
 *   younger owners that have no ordered request left to make.
 *
 * No cycle can form. A chain of ordered waits moves through ever later keys. Once a chain reaches
 * another kind of wait, all that follow are of that kind too, and the owners get strictly younger.
 *
 * A request normally waits briefly, and its client repeats it to show that it is alive. Thousands
 * of such repeats would leave no time for the holder, so a request far back in a queue is
 * **parked**: it waits until its deadline, or until a holder of that key has lost its lease.
 *
 * There are no callbacks. The leader collects finished requests with `takeResult`.
 */
import { partitionPoint } from '../base/binary-search.ts'

/**
 * Holders of `read` share a key with each other, as do holders of `write`. `update` is exclusive.
 */
export type ReservationMode = 'read' | 'write' | 'update'

export interface Claim {
  /** Identifies the key across keyspaces. The table treats a range as one more key. */
  readonly name: string
  readonly mode: ReservationMode
}

export interface ReservationRequest {
  /** `operationKey` of the transaction. */
  readonly owner: string
  /** Start of the transaction's first attempt. */
  readonly age: number
  /** Sorted by name. */
  readonly claims: readonly Claim[]
  readonly isOrdered: boolean
  /** The owner has no ordered request to make after this one. */
  readonly isLast: boolean
  /** The memory that the request occupies while it waits. */
  readonly bytes: number
  /** Monotonic time at which the request stops waiting, in milliseconds. */
  readonly untilMs: number
  /** The time up to which it may be parked. Absent = it is never parked or passed over. */
  readonly deadlineMs?: number
}

export interface ReservationResult<Request> {
  readonly request: Request
  /** Except after `released`, the owner keeps the keys that it has acquired. */
  readonly verdict: 'granted' | 'died' | 'timed-out' | 'queue-full' | 'released'
  /** It has waited beyond its `untilMs`. */
  readonly wasParked: boolean
}

export interface ReservationOptions {
  /** How long an owner keeps its keys without a request or renewal, in milliseconds. */
  readonly leaseMs: number
  /** Limits on the requests that wait, and on the bytes of those and of all reserved keys. */
  readonly waitersMax: number
  readonly bytesMax: number
  readonly nowMs: () => number
}

/** Estimated memory of one reserved key besides its name, in bytes. */
const HOLD_BYTES = 200
/** A request is parked if this many are ahead of it at the end of its normal wait. */
const PARKED_FROM = 128
/** The share of `waitersMax` from which no queue grows that long. The rest is for other keys. */
const PARKED_SHARE = 0.5
/** The weight of the latest handover in a key's average. */
const HANDOVER_WEIGHT = 0.25
/** In an overloaded queue, a request needs time for this many handovers to get its turn. */
const HANDOVERS_NEEDED = 2

interface Owner<Request> {
  readonly id: string
  readonly age: number
  readonly held: KeyState<Request>[]
  readonly waiters: Set<ReservationWaiter<Request>>
  /** It has no ordered request left, so a wait-die request may wait for it. */
  isComplete: boolean
  /** When its first set of keys was complete or, until then, when it acquired its first key. */
  sinceMs: number
  wasGranted: boolean
  leaseEndMs: number
}

interface ReservationWaiter<Request> {
  readonly request: Request
  readonly owner: Owner<Request>
  /** Index of the claim that it acquires next. */
  next: number
  /** The key in whose queue it waits. */
  key: KeyState<Request> | undefined
  isParked: boolean
}

interface KeyState<Request> {
  readonly name: string
  readonly holders: Set<Owner<Request>>
  /** The mode of all holders. */
  mode: ReservationMode
  /** Oldest first. Only the head can be a wait-die request. */
  readonly queue: ReservationWaiter<Request>[]
  /** When the queue last advanced, and the average time between that and the time before. */
  advancedMs: number | undefined
  handoverMs: number
}

export class ReservationTable<Request extends ReservationRequest> {
  private readonly options: ReservationOptions
  private readonly keys = new Map<string, KeyState<Request>>()
  private readonly owners = new Map<string, Owner<Request>>()
  /** Keys whose queue may be able to advance. */
  private readonly changed = new Set<KeyState<Request>>()
  private readonly results: ReservationResult<Request>[] = []
  private waiterCount = 0
  private bytes = 0

  constructor(options: ReservationOptions) {
    this.options = options
  }

  get isEmpty(): boolean {
    return this.owners.size === 0
  }

  /** The names of all reserved keys. */
  names(): Iterable<string> {
    return this.keys.keys()
  }

  /** Whether the owner holds or awaits a key. */
  isActive(owner: string): boolean {
    return this.owners.has(owner)
  }

  isHolder(owner: string): boolean {
    return (this.owners.get(owner)?.held.length ?? 0) > 0
  }

  /** Whether the key is reserved for update, and another request waits for it. */
  isContended(name: string): boolean {
    const key = this.keys.get(name)
    return key?.mode === 'update' && key.queue.length > 0
  }

  /** The age of the oldest other holder whose mode conflicts with the claim; undefined = none. */
  blockerAge(owner: string, { name, mode }: Claim): number | undefined {
    const key = this.keys.get(name)
    if (key === undefined || isShared(key, mode)) return undefined
    let oldest: number | undefined
    for (const { id, age } of key.holders) if (id !== owner) oldest = Math.min(oldest ?? age, age)
    return oldest
  }

  /** Whether the key has a holder whose request has been granted in all its shards. */
  hasGrantedHolder(name: string): boolean {
    for (const { wasGranted } of this.keys.get(name)?.holders ?? []) if (wasGranted) return true
    return false
  }

  /** Whether the key has a holder that is older than this active owner, and is not waiting. */
  hasOlderRunningHolder(id: string, name: string): boolean {
    const owner = this.owners.get(id)!
    const holders = [...(this.keys.get(name)?.holders ?? [])]
    return holders.some((holder) => holder.waiters.size === 0 && isOlder(holder, owner))
  }

  /**
   * Starts to acquire the request's keys, and renews its owner's lease. Returns the name of the key
   * that it waits for, if any. After `full`, there is no result to take.
   */
  request(request: Request): { readonly waitsFor: string | undefined } | 'full' {
    const { waitersMax, bytesMax } = this.options
    if (this.waiterCount >= waitersMax || this.bytes + request.bytes > bytesMax) return 'full'
    const owner = this.ownerOf(request)
    const waiter: ReservationWaiter<Request> = {
      request,
      owner,
      next: 0,
      key: undefined,
      isParked: false,
    }
    owner.waiters.add(waiter)
    this.waiterCount++
    this.bytes += request.bytes
    if (request.isOrdered) {
      owner.isComplete = false
      for (const key of owner.held) this.changed.add(key)
    }
    this.extendLease(owner)
    this.acquire(waiter)
    this.advanceQueues()
    return { waitsFor: waiter.key?.name }
  }

  /** Extends the owner's lease. Returns whether it holds any key. */
  renew(id: string): boolean {
    const owner = this.owners.get(id)
    if (owner !== undefined) this.extendLease(owner)
    return this.isHolder(id)
  }

  /** Ends the owner's reservations and its waiting requests. */
  release(id: string): void {
    const owner = this.owners.get(id)
    if (owner === undefined) return
    this.drop(owner, 'released')
    this.advanceQueues()
  }

  /**
   * Ends the waits, leases and reservations that have lasted too long. Returns the number of owners
   * that lost keys.
   */
  expire(holdMsMax: number): number {
    const nowMs = this.options.nowMs()
    let expired = 0
    for (const key of this.keys.values()) park(key, nowMs)
    for (const owner of [...this.owners.values()]) {
      for (const waiter of owner.waiters) {
        const { untilMs, deadlineMs } = waiter.request
        if ((waiter.isParked ? deadlineMs! : untilMs) <= nowMs) this.finish(waiter, 'timed-out')
      }
      const hasLapsed = owner.waiters.size === 0 && owner.leaseEndMs <= nowMs
      const isHolder = owner.held.length > 0
      if (!hasLapsed && !(isHolder && owner.sinceMs + holdMsMax <= nowMs)) continue
      if (isHolder) expired++
      for (const key of owner.held) this.endParking(key, nowMs)
      this.drop(owner, 'timed-out')
    }
    this.advanceQueues()
    return expired
  }

  /** Forgets everything. Returns the requests whose result has not been taken. */
  clear(): Request[] {
    for (const owner of [...this.owners.values()]) this.drop(owner, 'released')
    this.keys.clear()
    this.changed.clear()
    return this.results.splice(0).map(({ request }) => request)
  }

  /** The next finished request, in the order in which they finished. */
  takeResult(): ReservationResult<Request> | undefined {
    return this.results.shift()
  }

  private ownerOf({ owner: id, age }: Request): Owner<Request> {
    let owner = this.owners.get(id)
    if (owner === undefined) {
      owner = {
        id,
        age,
        held: [],
        waiters: new Set(),
        isComplete: true,
        sinceMs: 0,
        wasGranted: false,
        leaseEndMs: 0,
      }
      this.owners.set(id, owner)
    }
    return owner
  }

  /**
   * The client of a lapsed holder may be gone, and each of its parked requests would hold the key
   * for a lease. Recent requests stay, or the repeats could make one holder lapse after the other.
   */
  private endParking({ queue }: KeyState<Request>, nowMs: number): void {
    const sinceMs = nowMs - this.options.leaseMs
    const old = queue.filter(({ isParked, request }) => isParked && request.untilMs <= sinceMs)
    for (const waiter of old) this.finish(waiter, 'timed-out')
  }

  private extendLease(owner: Owner<Request>): void {
    owner.leaseEndMs = this.options.nowMs() + this.options.leaseMs
  }

  /** Acquires keys until the request is granted or has joined a queue. */
  private acquire(waiter: ReservationWaiter<Request>): void {
    const { request, owner } = waiter
    for (; waiter.next < request.claims.length; waiter.next++) {
      const { name, mode } = request.claims[waiter.next]!
      const key = this.keyOf(name)
      if (key.holders.has(owner) && (key.mode === mode || key.mode === 'update')) continue
      const head = key.queue[0]
      if (!isFree(key, owner, mode) || (head !== undefined && isOlder(head.owner, owner))) {
        this.enqueue(key, waiter)
        return
      }
      this.hold(key, owner, mode)
    }
    if (request.isLast) {
      if (!owner.wasGranted) owner.sinceMs = this.options.nowMs()
      owner.isComplete = owner.wasGranted = true
    }
    this.extendLease(owner)
    this.finish(waiter, 'granted')
  }

  private keyOf(name: string): KeyState<Request> {
    let key = this.keys.get(name)
    if (key === undefined) {
      this.keys.set(
        name,
        (key = {
          name,
          holders: new Set(),
          mode: 'update',
          queue: [],
          advancedMs: undefined,
          handoverMs: 0,
        }),
      )
    }
    return key
  }

  private hold(key: KeyState<Request>, owner: Owner<Request>, mode: ReservationMode): void {
    if (key.queue.length > 0) this.changed.add(key)
    if (key.holders.has(owner)) {
      if (key.mode !== mode) key.mode = 'update'
      return
    }
    key.mode = mode
    key.holders.add(owner)
    if (owner.held.push(key) === 1) owner.sinceMs = this.options.nowMs()
    this.bytes += HOLD_BYTES + key.name.length
  }

  private enqueue(key: KeyState<Request>, waiter: ReservationWaiter<Request>): void {
    const { queue } = key
    const position = partitionPoint(queue.length, (i) => !isOlder(waiter.owner, queue[i]!.owner))
    if (position > 0 && !waiter.request.isOrdered) {
      this.finish(waiter, 'died')
      return
    }
    const isCrowded = this.waiterCount > this.options.waitersMax * PARKED_SHARE
    if (isCrowded && position >= PARKED_FROM && waiter.request.deadlineMs !== undefined) {
      this.finish(waiter, 'queue-full')
      return
    }
    if (position === 0 && queue[0]?.request.isOrdered === false) this.finish(queue[0], 'died')
    queue.splice(position, 0, waiter)
    waiter.key = key
    this.changed.add(key)
  }

  private finish(
    waiter: ReservationWaiter<Request>,
    verdict: ReservationResult<Request>['verdict'],
  ): void {
    const { key, owner, request } = waiter
    if (key !== undefined) {
      key.queue.splice(key.queue.indexOf(waiter), 1)
      this.changed.add(key)
      waiter.key = undefined
    }
    owner.waiters.delete(waiter)
    if (owner.waiters.size === 0 && owner.held.length === 0) this.owners.delete(owner.id)
    this.waiterCount--
    this.bytes -= request.bytes
    this.results.push({ request, verdict, wasParked: waiter.isParked })
  }

  private drop(owner: Owner<Request>, verdict: ReservationResult<Request>['verdict']): void {
    for (const waiter of owner.waiters) this.finish(waiter, verdict)
    for (const key of owner.held.splice(0)) {
      key.holders.delete(owner)
      this.bytes -= HOLD_BYTES + key.name.length
      this.changed.add(key)
    }
    this.owners.delete(owner.id)
  }

  /** The loop also visits the keys that are added while it runs. */
  private advanceQueues(): void {
    for (const key of this.changed) {
      this.advance(key)
      this.changed.delete(key)
      if (key.holders.size === 0 && key.queue.length === 0) this.keys.delete(key.name)
    }
  }

  private advance(key: KeyState<Request>): void {
    while (key.queue.length > 0) {
      const head = key.holders.size === 0 ? this.handOver(key) : key.queue[0]!
      const mode = modeOf(head)
      if (isFree(key, head.owner, mode)) {
        const sharing = mode === 'update' ? [] : key.queue.filter((each) => modeOf(each) === mode)
        this.admit(key, head)
        for (const waiter of sharing) {
          if (waiter.key === key && isFree(key, waiter.owner, mode)) this.admit(key, waiter)
        }
      } else if (head.request.isOrdered || mayWaitFor(key, head.owner)) return
      else this.finish(head, 'died')
    }
  }

  /**
   * Chooses the next holder of a free key: the oldest, unless the queue is too long for all to have
   * their turn. The oldest are then always about to time out, and would hold the key in vain.
   */
  private handOver(key: KeyState<Request>): ReservationWaiter<Request> {
    const { queue, advancedMs } = key
    const nowMs = this.options.nowMs()
    if (advancedMs !== undefined)
      key.handoverMs += (nowMs - advancedMs - key.handoverMs) * HANDOVER_WEIGHT
    key.advancedMs = nowMs
    const hasTime = ({ request }: ReservationWaiter<Request>, handovers: number): boolean =>
      (request.deadlineMs ?? Infinity) >= nowMs + handovers * key.handoverMs
    const [head, last] = [queue[0]!, queue.at(-1)!]
    if (!head.request.isOrdered || hasTime(last, queue.length)) return head
    return queue.find((waiter) => hasTime(waiter, HANDOVERS_NEEDED)) ?? head
  }

  private admit(key: KeyState<Request>, waiter: ReservationWaiter<Request>): void {
    key.queue.splice(key.queue.indexOf(waiter), 1)
    waiter.key = undefined
    this.hold(key, waiter.owner, modeOf(waiter))
    waiter.next++
    this.acquire(waiter)
  }
}

function park<Request extends ReservationRequest>(
  { queue }: KeyState<Request>,
  nowMs: number,
): void {
  for (let i = PARKED_FROM; i < queue.length; i++) {
    const waiter = queue[i]!
    const { untilMs, deadlineMs } = waiter.request
    if (untilMs <= nowMs && deadlineMs !== undefined) waiter.isParked = true
  }
}

function modeOf<Request extends ReservationRequest>(
  waiter: ReservationWaiter<Request>,
): ReservationMode {
  return waiter.request.claims[waiter.next]!.mode
}

function isShared<Request>(key: KeyState<Request>, mode: ReservationMode): boolean {
  return mode !== 'update' && key.mode === mode
}

/** Whether no other holder conflicts with `mode`. */
function isFree<Request>(
  key: KeyState<Request>,
  owner: Owner<Request>,
  mode: ReservationMode,
): boolean {
  return isShared(key, mode) || key.holders.size === (key.holders.has(owner) ? 1 : 0)
}

function mayWaitFor<Request>({ holders }: KeyState<Request>, owner: Owner<Request>): boolean {
  for (const holder of holders) {
    if (holder !== owner && !(holder.isComplete && isOlder(owner, holder))) return false
  }
  return true
}

/** Ids break ties between equal ages, in the same way on every shard. */
function isOlder<Request>(one: Owner<Request>, other: Owner<Request>): boolean {
  return one.age < other.age || (one.age === other.age && one.id < other.id)
}
