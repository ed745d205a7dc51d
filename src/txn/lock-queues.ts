/**
 * A leader's lock wait queues, one per contended key, with wait-die deadlock prevention. They exist
 * only in memory; if they are lost, the waiting commands are resent.
 *
 * - Each queue is FIFO, and a command is in at most one queue at a time. A new command joins an
 *   existing queue even if no lock blocks it, because a stream of readers could otherwise starve a
 *   writer.
 * - **Wait-die** prevents deadlocks between prepares on different shards: a prepare may wait only
 *   for *younger* transactions. It dies (`RETRY`) if the holder or any prepare ahead of it is
 *   older. This is checked when it joins and again whenever the queue's holder changes. Each
 *   prepare in a queue is therefore older than all prepares ahead of it.
 * - A single-entry command holds no locks while it waits, so it never dies and never causes a
 *   prepare to die.
 * - A last step (last-step.ts) holds locks on other shards, so it dies like a prepare. It takes
 *   none here, so nobody waits for it: it causes no death, and proceeds like a single-entry
 *   command.
 *
 * No cycle can persist. Every blocked prepare waits for a younger transaction, as its last check
 * showed. That transaction must be blocked too, because its completion would have advanced the
 * queue and triggered a new check. The transactions along a chain of waits therefore get strictly
 * younger, and the chain cannot close.
 *
 * When a holder finishes, its queues advance: the commands at the front proceed, up to and
 * including the first prepare, which becomes the holder that the rest of the queue waits for. Each
 * command that proceeds is checked against the locks again and may return to its old position.
 *
 * There are no callbacks. The owner collects commands with `takeReady`, `takeDead` and `expire`.
 */
import { LazyMap } from '../base/lazy-map.ts'
import { assert } from '../base/assert.ts'
import { keyspaceId, type Key, type KeyspaceId, type Timestamp } from '../base/ids.ts'

/** Limits on all queues of one shard together. Beyond them, a new command gets `OVERLOADED`. */
export interface WaitLimits {
  readonly waitersMax: number
  readonly bytesMax: number
}

/** The transaction that a queue waits for. It holds the key's lock or is about to take it. */
export interface WaitHolder {
  /** `operationKey` of the transaction. */
  readonly id: string
  readonly age: Timestamp
}

/**
 * `waiting` means that the command is queued, and that `takeReady`, `takeDead`, `expire` or `drain`
 * will return it. With the other verdicts it is not queued.
 */
export type WaitVerdict = 'waiting' | 'dies' | 'overloaded'

const NO_KEYSPACE = keyspaceId(-1)

/** A command and its position in a queue. A command that waits again reuses its `LockWaiter`. */
export class LockWaiter<Command> {
  readonly command: Command
  /** `operationKey` of the command. */
  readonly id: string
  /**
   * Start of the transaction's first attempt; undefined for a single-entry command, which never
   * dies.
   */
  readonly age: Timestamp | undefined
  /** Whether it will hold locks once it proceeds. That needs an age. */
  readonly takesLocks: boolean
  readonly bytes: number
  readonly deadlineMs: number
  /** @internal Keyspace of its current or last queue; −1 = it has never been queued. */
  keyspace: KeyspaceId = NO_KEYSPACE
  /** @internal */
  key = '' as Key
  /** @internal Arrival sequence number. A command that returns to its queue keeps it. */
  arrival = 0
  /** @internal Whether it is currently queued. */
  isQueued = false
  /** @internal */
  ahead: LockWaiter<Command> | undefined = undefined
  /** @internal */
  behind: LockWaiter<Command> | undefined = undefined

  constructor(
    command: Command,
    id: string,
    age: Timestamp | undefined,
    bytes: number,
    deadlineMs: number,
    takesLocks = age !== undefined,
  ) {
    this.takesLocks = takesLocks
    this.command = command
    this.id = id
    this.age = age
    this.bytes = bytes
    this.deadlineMs = deadlineMs
  }
}

interface KeyQueue<Command> {
  readonly keyspace: KeyspaceId
  readonly key: Key
  holder: WaitHolder
  head: LockWaiter<Command> | undefined
  tail: LockWaiter<Command> | undefined
  /** The last prepare in the queue, which is also the oldest. */
  lastPrepare: LockWaiter<Command> | undefined
}

export class LockQueues<Command> {
  private readonly limits: WaitLimits
  private readonly queues = new LazyMap<KeyspaceId, Map<Key, KeyQueue<Command>>>()
  private readonly queuesByHolder = new LazyMap<string, Set<KeyQueue<Command>>>()
  private ready: LockWaiter<Command>[] = []
  private dead: LockWaiter<Command>[] = []
  private arrivals = 0
  private count = 0
  private byteCount = 0
  /** Lower bound on the deadlines of all queued commands. */
  private deadlineMs = Infinity

  constructor(limits: WaitLimits) {
    this.limits = limits
  }

  /** Number of queued commands. */
  get size(): number {
    return this.count
  }

  get bytes(): number {
    return this.byteCount
  }

  /**
   * The holder that a new command must wait for at this key even if no lock blocks it; undefined if
   * the key has no queue.
   */
  queueHolder(keyspace: KeyspaceId, key: Key): WaitHolder | undefined {
    return this.queues.get(keyspace)?.get(key)?.holder
  }

  /**
   * Adds a command to the queue of the key at which `holder` blocked it: at the end, or at its old
   * position if it was last in this queue. If the queue was waiting for a different holder, all its
   * prepares are checked again.
   */
  wait(
    waiter: LockWaiter<Command>,
    keyspace: KeyspaceId,
    key: Key,
    holder: WaitHolder,
  ): WaitVerdict {
    assert(!waiter.isQueued, () => `command ${waiter.id} is already queued`)
    // The command took no locks, so other queues must stop waiting for it.
    this.release(waiter.id, this.queues.get(keyspace)?.get(key))
    const queue = this.queueOf(keyspace, key, holder)
    const returns = waiter.keyspace === keyspace && waiter.key === key
    if (!returns && this.isFull(waiter)) return this.rejectWaiter(queue, 'overloaded')
    if (!returns) waiter.arrival = ++this.arrivals
    const before = returns ? predecessorOf(queue, waiter) : queue.tail
    const older = returns ? lastPrepareFrom(before) : queue.lastPrepare
    if (mustDie(waiter, queue.holder, older)) return this.rejectWaiter(queue, 'dies')
    waiter.keyspace = keyspace
    waiter.key = key
    this.insert(queue, waiter, before)
    if (waiter !== queue.tail) this.recheckWaitDie(queue)
    return 'waiting'
  }

  /**
   * Advances the queues that waited for a transaction that no longer holds locks. Either it has
   * committed or aborted, or its prepare proceeded but took no locks because it was rejected,
   * deduplicated or abandoned.
   */
  release(holderId: string, except?: KeyQueue<Command>): void {
    const queues = this.queuesByHolder.get(holderId)
    if (queues === undefined) return
    const sizeBefore = this.ready.length
    let moved = 0
    for (const queue of queues) {
      if (queue === except) continue
      moved++
      this.advance(queue)
    }
    if (moved > 1) {
      const added = this.ready.splice(sizeBefore)
      this.ready.push(...added.sort((a, b) => a.arrival - b.arrival))
    }
  }

  /**
   * Returns the commands that may proceed, in order. Each must be checked against the locks like a
   * new command.
   */
  takeReady(): readonly LockWaiter<Command>[] {
    if (this.ready.length === 0) return NO_WAITERS
    const { ready } = this
    this.ready = []
    return ready
  }

  /**
   * Returns the queued prepares that wait-die has killed. They get `RETRY`, which is only a hint
   * because nothing was logged.
   */
  takeDead(): readonly LockWaiter<Command>[] {
    if (this.dead.length === 0) return NO_WAITERS
    const { dead } = this
    this.dead = []
    return dead
  }

  /** Removes and returns the commands whose deadline has passed, in arrival order. */
  expire(nowMs: number): readonly LockWaiter<Command>[] {
    if (nowMs < this.deadlineMs) return NO_WAITERS
    const late: LockWaiter<Command>[] = []
    this.deadlineMs = Infinity
    for (const waiter of this.allWaiters()) {
      if (waiter.deadlineMs <= nowMs) late.push(waiter)
      else if (waiter.deadlineMs < this.deadlineMs) this.deadlineMs = waiter.deadlineMs
    }
    for (const waiter of late) this.leave(waiter)
    return late.sort((a, b) => a.arrival - b.arrival)
  }

  /** Whether a queue waits for this transaction. */
  waitsFor(holderId: string): boolean {
    return this.queuesByHolder.has(holderId)
  }

  /** Ids of the commands that wait, or are about to be retried. */
  waitingIds(): ReadonlySet<string> {
    return new Set([...this.allWaiters(), ...this.ready].map(({ id }) => id))
  }

  /**
   * Removes a command from its queue, if it is in one, for example because its client has
   * disconnected.
   */
  cancel(waiter: LockWaiter<Command>): void {
    if (waiter.isQueued) this.leave(waiter)
  }

  /**
   * Empties all queues and returns their commands. Used when the replica loses leadership or the
   * shard is being split.
   */
  drain(): readonly LockWaiter<Command>[] {
    const all = [...this.allWaiters(), ...this.ready, ...this.dead]
    for (const waiter of all) if (waiter.isQueued) this.leave(waiter)
    this.ready = []
    this.dead = []
    this.deadlineMs = Infinity
    return all.sort((a, b) => a.arrival - b.arrival)
  }

  private *allWaiters(): IterableIterator<LockWaiter<Command>> {
    for (const queues of this.queues.values()) {
      for (const queue of queues.values()) {
        for (let waiter = queue.head; waiter !== undefined; waiter = waiter.behind) yield waiter
      }
    }
  }

  private isFull(waiter: LockWaiter<Command>): boolean {
    const { waitersMax, bytesMax } = this.limits
    return this.count >= waitersMax || this.byteCount + waiter.bytes > bytesMax
  }

  private rejectWaiter(queue: KeyQueue<Command>, verdict: WaitVerdict): WaitVerdict {
    if (queue.head === undefined) this.removeQueue(queue)
    return verdict
  }

  /** Returns the key's queue, creating it if needed, and makes it wait for `holder`. */
  private queueOf(keyspace: KeyspaceId, key: Key, holder: WaitHolder): KeyQueue<Command> {
    let queues = this.queues.get(keyspace)
    if (queues === undefined)
      this.queues.set(keyspace, (queues = new Map<Key, KeyQueue<Command>>()))
    let queue = queues.get(key)
    if (queue === undefined) {
      queue = { keyspace, key, holder, head: undefined, tail: undefined, lastPrepare: undefined }
      queues.set(key, queue)
      this.index(queue)
    } else if (queue.holder.id !== holder.id) {
      this.changeHolder(queue, holder)
      this.recheckWaitDie(queue)
    }
    return queue
  }

  private insert(
    queue: KeyQueue<Command>,
    waiter: LockWaiter<Command>,
    before: LockWaiter<Command> | undefined,
  ): void {
    const after = before === undefined ? queue.head : before.behind
    waiter.ahead = before
    waiter.behind = after
    waiter.isQueued = true
    if (before === undefined) queue.head = waiter
    else before.behind = waiter
    if (after === undefined) queue.tail = waiter
    else after.ahead = waiter
    const { lastPrepare } = queue
    if (waiter.takesLocks && (lastPrepare === undefined || lastPrepare.arrival < waiter.arrival)) {
      queue.lastPrepare = waiter
    }
    this.count++
    this.byteCount += waiter.bytes
    if (waiter.deadlineMs < this.deadlineMs) this.deadlineMs = waiter.deadlineMs
  }

  private unlink(queue: KeyQueue<Command>, waiter: LockWaiter<Command>): void {
    const { ahead, behind } = waiter
    if (ahead === undefined) queue.head = behind
    else ahead.behind = behind
    if (behind === undefined) queue.tail = ahead
    else behind.ahead = ahead
    if (queue.lastPrepare === waiter) queue.lastPrepare = lastPrepareFrom(ahead)
    waiter.ahead = undefined
    waiter.behind = undefined
    waiter.isQueued = false
    this.count--
    this.byteCount -= waiter.bytes
  }

  private leave(waiter: LockWaiter<Command>): void {
    const queue = this.queues.get(waiter.keyspace)?.get(waiter.key)
    assert(queue !== undefined, () => `command ${waiter.id} is not queued`)
    this.unlink(queue, waiter)
    if (queue.head === undefined) this.removeQueue(queue)
  }

  /** Lets the commands at the front proceed, up to and including the first prepare. */
  private advance(queue: KeyQueue<Command>): void {
    for (let head = queue.head; head !== undefined; head = queue.head) {
      this.unlink(queue, head)
      this.ready.push(head)
      if (!head.takesLocks) continue
      if (queue.head !== undefined) this.changeHolder(queue, { id: head.id, age: head.age! })
      break
    }
    if (queue.head === undefined) this.removeQueue(queue)
  }

  /**
   * Applies wait-die to every prepare in the queue, after the holder changed or a command returned
   * to its old position.
   */
  private recheckWaitDie(queue: KeyQueue<Command>): void {
    let oldest: LockWaiter<Command> | undefined
    for (let waiter = queue.head; waiter !== undefined;) {
      const { behind } = waiter
      if (waiter.age !== undefined) {
        if (mustDie(waiter, queue.holder, oldest)) {
          this.unlink(queue, waiter)
          this.dead.push(waiter)
        } else if (waiter.takesLocks) {
          oldest = waiter
        }
      }
      waiter = behind
    }
  }

  /**
   * Duplicate prepares of the new holder proceed: a transaction must not wait for itself, and its
   * gateway still needs a response.
   */
  private changeHolder(queue: KeyQueue<Command>, holder: WaitHolder): void {
    this.unindex(queue)
    queue.holder = holder
    this.index(queue)
    for (let waiter = queue.head; waiter !== undefined;) {
      const { behind } = waiter
      if (waiter.id === holder.id) {
        this.unlink(queue, waiter)
        this.ready.push(waiter)
      }
      waiter = behind
    }
  }

  private index(queue: KeyQueue<Command>): void {
    const queues = this.queuesByHolder.get(queue.holder.id)
    if (queues === undefined) this.queuesByHolder.set(queue.holder.id, new Set([queue]))
    else queues.add(queue)
  }

  private unindex(queue: KeyQueue<Command>): void {
    const queues = this.queuesByHolder.get(queue.holder.id)
    queues?.delete(queue)
    if (queues?.size === 0) this.queuesByHolder.delete(queue.holder.id)
  }

  private removeQueue(queue: KeyQueue<Command>): void {
    this.unindex(queue)
    const queues = this.queues.get(queue.keyspace)
    queues?.delete(queue.key)
    if (queues?.size === 0) this.queues.delete(queue.keyspace)
  }
}

const NO_WAITERS: readonly never[] = []

/** The command that a returning command belongs behind; undefined = at the front. */
function predecessorOf<Command>(
  queue: KeyQueue<Command>,
  waiter: LockWaiter<Command>,
): LockWaiter<Command> | undefined {
  let before: LockWaiter<Command> | undefined
  let next = queue.head
  while (next !== undefined && next.arrival < waiter.arrival) {
    before = next
    next = next.behind
  }
  return before
}

/** The last prepare at or before `from` in its queue, which is the oldest of those. */
function lastPrepareFrom<Command>(
  from: LockWaiter<Command> | undefined,
): LockWaiter<Command> | undefined {
  let waiter = from
  while (waiter !== undefined && !waiter.takesLocks) waiter = waiter.ahead
  return waiter
}

/**
 * Whether a prepare would wait for an older transaction. `ahead` is the oldest prepare ahead of it
 * in the queue.
 */
function mustDie<Command>(
  waiter: LockWaiter<Command>,
  holder: WaitHolder,
  ahead: LockWaiter<Command> | undefined,
): boolean {
  const { age, id } = waiter
  if (age === undefined) return false
  if (isOlder(holder.age, holder.id, age, id)) return true
  return ahead?.age !== undefined && isOlder(ahead.age, ahead.id, age, id)
}

/** Ids break ties between equal ages, in the same way on every shard. */
function isOlder(ageA: Timestamp, idA: string, ageB: Timestamp, idB: string): boolean {
  return ageA < ageB || (ageA === ageB && idA < idB)
}
