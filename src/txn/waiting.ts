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
import { LazyMap } from '../base/rare-map.ts'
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

const NOWHERE = keyspaceId(-1)

/** A command and its position in a queue. A command that waits again reuses its `Waiter`. */
export class Waiter<Command> {
  readonly command: Command
  /** `operationKey` of the command. */
  readonly id: string
  /**
   * Start of the transaction's first attempt; undefined for a single-entry command, which never
   * dies.
   */
  readonly age: Timestamp | undefined
  readonly bytes: number
  readonly deadlineMs: number
  /** @internal Keyspace of its current or last queue; −1 = it has never been queued. */
  keyspace: KeyspaceId = NOWHERE
  /** @internal */
  key = '' as Key
  /** @internal Arrival sequence number. A command that returns to its queue keeps it. */
  arrival = 0
  /** @internal Whether it is currently queued. */
  standing = false
  /** @internal */
  ahead: Waiter<Command> | undefined = undefined
  /** @internal */
  behind: Waiter<Command> | undefined = undefined

  constructor(
    command: Command,
    id: string,
    age: Timestamp | undefined,
    bytes: number,
    deadlineMs: number,
  ) {
    this.command = command
    this.id = id
    this.age = age
    this.bytes = bytes
    this.deadlineMs = deadlineMs
  }
}

interface Line<Command> {
  readonly keyspace: KeyspaceId
  readonly key: Key
  holder: WaitHolder
  head: Waiter<Command> | undefined
  tail: Waiter<Command> | undefined
  /** The last prepare in the queue, which is also the oldest. */
  lastPrepare: Waiter<Command> | undefined
}

export class WaitQueues<Command> {
  private readonly limits: WaitLimits
  private readonly lines = new LazyMap<KeyspaceId, Map<Key, Line<Command>>>()
  private readonly linesOf = new LazyMap<string, Set<Line<Command>>>()
  private ready: Waiter<Command>[] = []
  private dead: Waiter<Command>[] = []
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

  /** When `expire` may have something to do; `Infinity` = never. */
  get wakeAtMs(): number {
    return this.deadlineMs
  }

  /**
   * The holder that a new command must wait for at this key even if no lock blocks it; undefined if
   * the key has no queue.
   */
  lineHolder(keyspace: KeyspaceId, key: Key): WaitHolder | undefined {
    return this.lines.get(keyspace)?.get(key)?.holder
  }

  /**
   * Adds a command to the queue of the key at which `holder` blocked it: at the end, or at its old
   * position if it was last in this queue. If the queue was waiting for a different holder, all its
   * prepares are checked again.
   */
  wait(waiter: Waiter<Command>, keyspace: KeyspaceId, key: Key, holder: WaitHolder): WaitVerdict {
    assert(!waiter.standing, () => `command ${waiter.id} is already queued`)
    // The command took no locks, so other queues must stop waiting for it.
    this.release(waiter.id, this.lines.get(keyspace)?.get(key))
    const line = this.lineOf(keyspace, key, holder)
    const returns = waiter.keyspace === keyspace && waiter.key === key
    if (!returns && this.isFull(waiter)) return this.turnAway(line, 'overloaded')
    if (!returns) waiter.arrival = ++this.arrivals
    const before = returns ? placeOf(line, waiter) : line.tail
    const older = returns ? lastPrepareFrom(before) : line.lastPrepare
    if (mustDie(waiter, line.holder, older)) return this.turnAway(line, 'dies')
    waiter.keyspace = keyspace
    waiter.key = key
    this.insert(line, waiter, before)
    if (waiter !== line.tail) this.lookAgain(line)
    return 'waiting'
  }

  /**
   * Advances the queues that waited for a transaction that no longer holds locks. Either it has
   * committed or aborted, or its prepare proceeded but took no locks because it was rejected,
   * deduplicated or abandoned.
   */
  release(holderId: string, except?: Line<Command>): void {
    const lines = this.linesOf.get(holderId)
    if (lines === undefined) return
    const sizeBefore = this.ready.length
    let moved = 0
    for (const line of lines) {
      if (line === except) continue
      moved++
      this.move(line)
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
  takeReady(): readonly Waiter<Command>[] {
    if (this.ready.length === 0) return NOBODY
    const { ready } = this
    this.ready = []
    return ready
  }

  /**
   * Returns the queued prepares that wait-die has killed. They get `RETRY`, which is only a hint
   * because nothing was logged.
   */
  takeDead(): readonly Waiter<Command>[] {
    if (this.dead.length === 0) return NOBODY
    const { dead } = this
    this.dead = []
    return dead
  }

  /** Removes and returns the commands whose deadline has passed, in arrival order. */
  expire(nowMs: number): readonly Waiter<Command>[] {
    if (nowMs < this.deadlineMs) return NOBODY
    const late: Waiter<Command>[] = []
    this.deadlineMs = Infinity
    for (const waiter of this.everyone()) {
      if (waiter.deadlineMs <= nowMs) late.push(waiter)
      else if (waiter.deadlineMs < this.deadlineMs) this.deadlineMs = waiter.deadlineMs
    }
    for (const waiter of late) this.leave(waiter)
    return late.sort((a, b) => a.arrival - b.arrival)
  }

  /** Ids of the commands that wait, or are about to be retried. */
  waitingIds(): ReadonlySet<string> {
    return new Set([...this.everyone(), ...this.ready].map(({ id }) => id))
  }

  /**
   * Removes a command from its queue, if it is in one, for example because its client has
   * disconnected.
   */
  cancel(waiter: Waiter<Command>): void {
    if (waiter.standing) this.leave(waiter)
  }

  /**
   * Empties all queues and returns their commands. Used when the replica loses leadership or the
   * shard is being split.
   */
  drain(): readonly Waiter<Command>[] {
    const all = [...this.everyone(), ...this.ready, ...this.dead]
    for (const waiter of all) if (waiter.standing) this.leave(waiter)
    this.ready = []
    this.dead = []
    this.deadlineMs = Infinity
    return all.sort((a, b) => a.arrival - b.arrival)
  }

  private *everyone(): IterableIterator<Waiter<Command>> {
    for (const lines of this.lines.values()) {
      for (const line of lines.values()) {
        for (let waiter = line.head; waiter !== undefined; waiter = waiter.behind) yield waiter
      }
    }
  }

  private isFull(waiter: Waiter<Command>): boolean {
    const { waitersMax, bytesMax } = this.limits
    return this.count >= waitersMax || this.byteCount + waiter.bytes > bytesMax
  }

  private turnAway(line: Line<Command>, verdict: WaitVerdict): WaitVerdict {
    if (line.head === undefined) this.dissolve(line)
    return verdict
  }

  /** Returns the key's queue, creating it if needed, and makes it wait for `holder`. */
  private lineOf(keyspace: KeyspaceId, key: Key, holder: WaitHolder): Line<Command> {
    let lines = this.lines.get(keyspace)
    if (lines === undefined) this.lines.set(keyspace, (lines = new Map<Key, Line<Command>>()))
    let line = lines.get(key)
    if (line === undefined) {
      line = { keyspace, key, holder, head: undefined, tail: undefined, lastPrepare: undefined }
      lines.set(key, line)
      this.index(line)
    } else if (line.holder.id !== holder.id) {
      this.changeHolder(line, holder)
      this.lookAgain(line)
    }
    return line
  }

  private insert(
    line: Line<Command>,
    waiter: Waiter<Command>,
    before: Waiter<Command> | undefined,
  ): void {
    const after = before === undefined ? line.head : before.behind
    waiter.ahead = before
    waiter.behind = after
    waiter.standing = true
    if (before === undefined) line.head = waiter
    else before.behind = waiter
    if (after === undefined) line.tail = waiter
    else after.ahead = waiter
    const { lastPrepare } = line
    if (
      waiter.age !== undefined &&
      (lastPrepare === undefined || lastPrepare.arrival < waiter.arrival)
    ) {
      line.lastPrepare = waiter
    }
    this.count++
    this.byteCount += waiter.bytes
    if (waiter.deadlineMs < this.deadlineMs) this.deadlineMs = waiter.deadlineMs
  }

  private unlink(line: Line<Command>, waiter: Waiter<Command>): void {
    const { ahead, behind } = waiter
    if (ahead === undefined) line.head = behind
    else ahead.behind = behind
    if (behind === undefined) line.tail = ahead
    else behind.ahead = ahead
    if (line.lastPrepare === waiter) line.lastPrepare = lastPrepareFrom(ahead)
    waiter.ahead = undefined
    waiter.behind = undefined
    waiter.standing = false
    this.count--
    this.byteCount -= waiter.bytes
  }

  private leave(waiter: Waiter<Command>): void {
    const line = this.lines.get(waiter.keyspace)?.get(waiter.key)
    assert(line !== undefined, () => `command ${waiter.id} is not queued`)
    this.unlink(line, waiter)
    if (line.head === undefined) this.dissolve(line)
  }

  /** Lets the commands at the front proceed, up to and including the first prepare. */
  private move(line: Line<Command>): void {
    for (let head = line.head; head !== undefined; head = line.head) {
      this.unlink(line, head)
      this.ready.push(head)
      if (head.age === undefined) continue
      if (line.head !== undefined) this.changeHolder(line, { id: head.id, age: head.age })
      break
    }
    if (line.head === undefined) this.dissolve(line)
  }

  /**
   * Applies wait-die to every prepare in the queue, after the holder changed or a command returned
   * to its old position.
   */
  private lookAgain(line: Line<Command>): void {
    let oldest: Waiter<Command> | undefined
    for (let waiter = line.head; waiter !== undefined;) {
      const { behind } = waiter
      if (waiter.age !== undefined) {
        if (mustDie(waiter, line.holder, oldest)) {
          this.unlink(line, waiter)
          this.dead.push(waiter)
        } else {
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
  private changeHolder(line: Line<Command>, holder: WaitHolder): void {
    this.unindex(line)
    line.holder = holder
    this.index(line)
    for (let waiter = line.head; waiter !== undefined;) {
      const { behind } = waiter
      if (waiter.id === holder.id) {
        this.unlink(line, waiter)
        this.ready.push(waiter)
      }
      waiter = behind
    }
  }

  private index(line: Line<Command>): void {
    const lines = this.linesOf.get(line.holder.id)
    if (lines === undefined) this.linesOf.set(line.holder.id, new Set([line]))
    else lines.add(line)
  }

  private unindex(line: Line<Command>): void {
    const lines = this.linesOf.get(line.holder.id)
    lines?.delete(line)
    if (lines?.size === 0) this.linesOf.delete(line.holder.id)
  }

  private dissolve(line: Line<Command>): void {
    this.unindex(line)
    const lines = this.lines.get(line.keyspace)
    lines?.delete(line.key)
    if (lines?.size === 0) this.lines.delete(line.keyspace)
  }
}

const NOBODY: readonly never[] = []

/** The command that a returning command belongs behind; undefined = at the front. */
function placeOf<Command>(
  line: Line<Command>,
  waiter: Waiter<Command>,
): Waiter<Command> | undefined {
  let before: Waiter<Command> | undefined
  let next = line.head
  while (next !== undefined && next.arrival < waiter.arrival) {
    before = next
    next = next.behind
  }
  return before
}

/** The last prepare at or before `from` in its queue, which is the oldest of those. */
function lastPrepareFrom<Command>(from: Waiter<Command> | undefined): Waiter<Command> | undefined {
  let waiter = from
  while (waiter !== undefined && waiter.age === undefined) waiter = waiter.ahead
  return waiter
}

/**
 * Whether a prepare would wait for an older transaction. `ahead` is the oldest prepare ahead of it
 * in the queue.
 */
function mustDie<Command>(
  waiter: Waiter<Command>,
  holder: WaitHolder,
  ahead: Waiter<Command> | undefined,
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
