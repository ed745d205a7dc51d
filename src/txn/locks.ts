/**
 * The lock table of one shard: the keys and ranges that prepared transactions have locked. It is
 * replicated state, rebuilt from the prepare records at startup and after a snapshot is installed.
 * Only prepared transactions take locks.
 *
 * - A write takes an *exclusive* lock: no other transaction may read or write the key.
 * - A read takes a *shared* lock: other transactions may read the key but not write it.
 * - A scan takes a shared *range* lock: other transactions may not write a key inside the range.
 *
 * The leader keeps a second table of projected locks, for prepares that it has proposed but not yet
 * applied. The locks in one table never conflict, because apply accepts a prepare only if no lock
 * blocks it.
 */
import { HighChurnMap } from '../base/high-churn-map.ts'
import { LazyMap, LazySet } from '../base/lazy-map.ts'
import { assert } from '../base/assert.ts'
import {
  operationKey,
  type Key,
  type KeyRef,
  type KeyspaceId,
  type OperationId,
  type Timestamp,
  type Token,
} from '../base/ids.ts'
import { OperationMap } from '../base/operation-map.ts'
import { appended } from '../base/short-list.ts'

/** A transaction that holds a lock. */
export interface LockHolder {
  readonly id: OperationId
  /** Start of the transaction's first attempt, for wait-die. */
  readonly age: Timestamp
  /** The prepare timestamp. Snapshot reads below it need not wait. */
  readonly prepareTimestamp: Timestamp
}

export interface LockPoint extends KeyRef {
  readonly token: Token
}

/** The keys [start, end) of one partition. An empty `end` means the end of the partition. */
export interface LockRange {
  readonly keyspace: KeyspaceId
  readonly token: Token
  readonly start: Key
  readonly end: Key
}

/** All locks of one transaction in one shard. */
export interface Footprint {
  readonly writes: readonly LockPoint[]
  readonly reads: readonly KeyRef[]
  readonly ranges: readonly LockRange[]
}

/**
 * The lock that blocks a command: its holder and the contended key. Among several holders it is the
 * oldest, because under wait-die a prepare older than that one may wait for all of them. This
 * choice is also deterministic.
 */
export interface LockBlock extends KeyRef {
  readonly holder: LockHolder
}

interface KeyLock {
  readonly point: LockPoint | undefined
  exclusive: LockHolder | undefined
  shared: LockHolder[]
}

interface RangeLock extends LockRange {
  readonly holder: LockHolder
}

interface Held<Holder> {
  readonly holder: Holder
  readonly footprint: Footprint
}

/** Shared and never mutated: `appended` replaces it. */
const NO_HOLDERS: LockHolder[] = []

export class LockTable<Holder extends LockHolder = LockHolder> {
  private readonly keys = new LazyMap<KeyspaceId, HighChurnMap<Key, KeyLock>>()
  private readonly ranges: RangeLock[] = []
  private readonly held = new OperationMap<Held<Holder>>()
  /** The holders that a search for a blocking lock has met. This is local, not replicated. */
  private readonly blocking = new LazySet<LockHolder>()

  /** True while there are no locks, so that callers may skip every check. */
  get isEmpty(): boolean {
    return this.held.size === 0
  }

  /** Number of transactions that hold locks. */
  get size(): number {
    return this.held.size
  }

  /** Every holder with its locks, in no particular order. */
  entries(): Iterable<Held<Holder>> {
    return this.held.values()
  }

  isHolder(id: OperationId): boolean {
    return this.held.has(id)
  }

  /** The transaction with this id, if it holds locks. */
  holderOf(id: OperationId): Holder | undefined {
    return this.held.get(id)?.holder
  }

  /** Whether a lock of the holder has been in the way of a request to this replica. */
  hasBlocked(holder: Holder): boolean {
    return this.blocking.has(holder)
  }

  /** While this is false, `writeBlocker` needs no token. */
  get hasRanges(): boolean {
    return this.ranges.length > 0
  }

  /**
   * Takes all locks of a transaction. No other lock may block them, and the id must not hold locks
   * yet.
   */
  acquire(holder: Holder, footprint: Footprint): void {
    const { id } = holder
    assert(!this.held.has(id), () => `transaction ${operationKey(id)} already holds locks`)
    this.held.set(id, { holder, footprint })
    for (const point of footprint.writes) {
      const lock = this.lockOf(point, point)
      assert(
        (lock.exclusive ?? holder) === holder && lock.shared.every((other) => other === holder),
        () => `transaction ${operationKey(id)} locks a key that another transaction holds`,
      )
      lock.exclusive = holder
    }
    for (const read of footprint.reads) {
      const lock = this.lockOf(read, undefined)
      lock.shared = appended(lock.shared, holder)
    }
    for (const range of footprint.ranges) this.ranges.push({ ...range, holder })
  }

  /** Releases all locks of a transaction and returns them; undefined if it held none. */
  release(id: OperationId): Footprint | undefined {
    const held = this.held.get(id)
    if (held === undefined) return undefined
    this.held.delete(id)
    const { holder, footprint } = held
    this.blocking.delete(holder)
    for (const point of footprint.writes) this.releaseKey(point, holder)
    for (const read of footprint.reads) this.releaseKey(read, holder)
    for (let i = this.ranges.length - 1; i >= 0; i--) {
      if (this.ranges[i]!.holder === holder) this.ranges.splice(i, 1)
    }
    return footprint
  }

  /**
   * The lock that blocks a *read* of this key: an exclusive lock with a prepare timestamp at or
   * below `upTo`.
   */
  readBlocker(keyspace: KeyspaceId, key: Key, upTo: number): LockBlock | undefined {
    const holder = this.keys.get(keyspace)?.get(key)?.exclusive
    return holder !== undefined && holder.prepareTimestamp <= upTo
      ? { holder: this.met(holder), keyspace, key }
      : undefined
  }

  /**
   * The lock that blocks a *write* of this key: any lock on the key or on a range that contains it.
   */
  writeBlocker(keyspace: KeyspaceId, key: Key, token: Token | undefined): LockBlock | undefined {
    const lock = this.keys.get(keyspace)?.get(key)
    let holder = lock?.exclusive && this.met(lock.exclusive)
    for (const sharer of lock?.shared ?? NO_HOLDERS) holder = older(holder, this.met(sharer))
    for (const range of this.ranges) {
      if (range.keyspace === keyspace && range.token === token && insideRange(range, key)) {
        holder = older(holder, this.met(range.holder))
      }
    }
    return holder && { holder, keyspace, key }
  }

  /**
   * The lock that blocks a *scan* of [start, end) in one partition: an exclusive lock on a key
   * inside it.
   */
  rangeBlocker(range: LockRange, upTo: number): LockBlock | undefined {
    return this.exclusiveInside(
      range.keyspace,
      (point) => point.token === range.token && insideRange(range, point.key),
      upTo,
    )
  }

  /**
   * The lock that blocks a scan of the keys that `inside` accepts: an exclusive lock on such a key.
   */
  exclusiveInside(
    keyspace: KeyspaceId,
    inside: (point: LockPoint) => boolean,
    upTo: number,
  ): LockBlock | undefined {
    let oldest: LockBlock | undefined
    for (const { point, exclusive } of this.keys.get(keyspace)?.values() ?? []) {
      if (exclusive === undefined || exclusive.prepareTimestamp > upTo || point === undefined)
        continue
      if (!inside(point)) continue
      this.met(exclusive)
      const { key } = point
      const isOlder = oldest === undefined || older(oldest.holder, exclusive) === exclusive
      // Among one holder's keys choose the smallest, so that the locking order does not matter.
      if (oldest?.holder === exclusive ? key < oldest.key : isOlder) {
        oldest = { holder: exclusive, keyspace, key }
      }
    }
    return oldest
  }

  private met(holder: LockHolder): LockHolder {
    this.blocking.add(holder)
    return holder
  }

  private lockOf({ keyspace, key }: KeyRef, point: LockPoint | undefined): KeyLock {
    let locks = this.keys.get(keyspace)
    if (locks === undefined) this.keys.set(keyspace, (locks = new HighChurnMap<Key, KeyLock>()))
    let lock = locks.get(key)
    if (lock === undefined)
      locks.set(key, (lock = { point, exclusive: undefined, shared: NO_HOLDERS }))
    return lock
  }

  private releaseKey({ keyspace, key }: KeyRef, holder: LockHolder): void {
    const locks = this.keys.get(keyspace)
    const lock = locks?.get(key)
    if (locks === undefined || lock === undefined) return
    if (lock.exclusive === holder) lock.exclusive = undefined
    const at = lock.shared.indexOf(holder)
    if (at >= 0) lock.shared.splice(at, 1)
    if (lock.exclusive !== undefined || lock.shared.length > 0) return
    locks.delete(key)
    // Keep the last map even if it is empty, because it will soon be needed again.
    if (locks.size === 0 && this.keys.size > 1) this.keys.delete(keyspace)
  }
}

/** The holder that started first. Ids break ties. */
function older(a: LockHolder | undefined, b: LockHolder): LockHolder {
  if (a === undefined || a === b || b.age < a.age) return b
  if (a.age < b.age) return a
  return operationKey(a.id) < operationKey(b.id) ? a : b
}

/** Whether the range contains `key`, which must belong to the range's partition. */
export function insideRange(range: Pick<LockRange, 'start' | 'end'>, key: Key): boolean {
  return key >= range.start && (range.end === '' || key < range.end)
}

export function overlaps(one: LockRange, other: LockRange): boolean {
  if (one.keyspace !== other.keyspace || one.token !== other.token) return false
  return insideRange(one, other.start) || insideRange(other, one.start)
}
