/**
 * A write-back cache of the newest version (the *head*) of each key. A head that apply has changed
 * is *dirty* until the engine has written it, and a dirty entry is never evicted. The engine is
 * therefore up to date for every key that has no entry. The absence of a key is cached too.
 *
 * Superseded versions stay attached to their key's entry in the same way, until the engine has
 * written their history rows.
 *
 * A clean head may be an outline (versions/outline.ts), and so may the oldest superseded version of
 * a dirty one. Readers take its value from its large row. An outline whose value is not in such a
 * row, or whose row is being deleted, is *stranded*. That lasts until the end of the log entry if
 * it stays the head, and otherwise until its batch is written.
 *
 * One `HeadCacheBudget` bounds the estimated size of the caches of all shards on a node. Eviction
 * uses the CLOCK (second chance) algorithm: a hand walks each cache in insertion order and evicts
 * entries that were not used since its last visits. Replicas evict differently, so evaluation must
 * never depend on which keys are cached.
 */
import { LazyMap, LazySet } from '../../base/lazy-map.ts'
import { assert } from '../../base/assert.ts'
import { partitionPoint } from '../../base/binary-search.ts'
import type { Key, KeyspaceId } from '../../base/ids.ts'
import { isOutline, storedBytes, type AnyVersion, type Outline } from '../../versions/outline.ts'
import { packVersion, timestampOf, type PackedHead } from '../../versions/packed-version.ts'
import { CHUNK_BYTES } from '../../versions/types/list-chunks.ts'
import type { Version } from '../../versions/version.ts'
import type { PlannedDelta } from '../rows/delta-rows.ts'
import { HISTORY_ROW_BYTES } from '../rows/history-rows.ts'
import { type HeadPosition } from '../rows/keys.ts'
import { withoutValue } from '../rows/outlines.ts'
import type { HeadCacheBudget } from './head-cache-budget.ts'
import {
  FROM_ENGINE,
  HeadEntry,
  HISTORY_BYTES,
  isWritten,
  PENDING,
  precedes,
  type DirtyHistory,
  type StoredHead,
} from './head-entry.ts'

/** Estimated bytes of an entry and its map slot, excluding key and versions. */
const ENTRY_BYTES = 240

/**
 * Maximum reference count. Each use adds one, so with two a frequently used key outlives keys that
 * were read once.
 */
const CHANCES_MAX = 2

/** Estimated overhead, in bytes, of a superseded version of a long list. */
const LIST_VERSION_BYTES = 600
/** Bytes of a long list per byte of its array of chunks. */
const CHUNK_INDEX_RATIO = CHUNK_BYTES / 16

/** The clean entries that a split examines. It stops the event loop of every replica meanwhile. */
export const SPLIT_VISITS_MAX = 100_000

/** The dirty entries that one read sorts. Each takes a few microseconds. */
const SORTED_PER_READ = 64

const NONE: readonly DirtyHistory[] = []

export class HeadCache {
  readonly budget: HeadCacheBudget
  /** Approximate bytes of the values that the next `stage` will write. */
  pendingBytes = 0
  private readonly incarnation: string
  private closed = false
  private readonly keyspaces = new LazyMap<KeyspaceId, Map<Key, HeadEntry>>()
  /**
   * The entries of the most recently used keyspace, because consecutive lookups usually share one.
   */
  private recent:
    | { readonly keyspace: KeyspaceId; readonly entries: Map<Key, HeadEntry> }
    | undefined
  /**
   * Entries whose newest state is not yet in a write batch. Only these can have pending superseded
   * versions.
   */
  private pendingHeads: HeadEntry[] = []
  /** Approximate number of history rows that the pending superseded versions will take. */
  private pendingHistoryRows = 0
  /** Entries whose state the engine may lack, without duplicates. */
  private dirtyEntries: HeadEntry[] = []
  /** How many of the first of them are in the order of keyspace and key. */
  private sortedDirty = 0
  private pinnedEntries: HeadEntry[] = []
  /** The entries whose values the log entry has dropped since the last `unpin`. */
  private readonly outlined = new LazySet<HeadEntry>()
  /** The last batch with a stranded outline; undefined once the engine has written it. */
  private strandedIn: number | undefined = undefined
  private hands: IterableIterator<HeadEntry>[] = []
  private cleaned = FROM_ENGINE
  private changes = 0
  private evictedChange = 0
  private bytes = 0

  constructor(budget: HeadCacheBudget, incarnation: string) {
    this.incarnation = incarnation
    this.budget = budget
    budget.join(this)
  }

  get usedBytes(): number {
    return this.bytes
  }

  /** Counts the changes made by apply. Pass its value from the start of a fetch to `fill`. */
  get changeCounter(): number {
    return this.changes
  }

  get isClosed(): boolean {
    return this.closed
  }

  /** Approximate number of rows that the next `stage` will write. */
  get pendingRows(): number {
    return this.pendingHeads.length + this.pendingHistoryRows
  }

  /** Whether some dirty history has a stranded outline. */
  get hasStranded(): boolean {
    return this.strandedIn !== undefined
  }

  /** Whether such history is not yet in a write batch. */
  get hasPendingStranded(): boolean {
    return this.strandedIn === PENDING
  }

  get(keyspace: KeyspaceId, key: Key): HeadEntry | undefined {
    const entry = this.peek(keyspace, key)
    if (entry !== undefined && entry.chances < CHANCES_MAX) entry.chances++
    return entry
  }

  /** Whether the key has an entry, which then takes precedence over the engine. */
  has(keyspace: KeyspaceId, key: Key): boolean {
    return this.peek(keyspace, key) !== undefined
  }

  /** Like `get`, but does not mark the entry as used. */
  peek(keyspace: KeyspaceId, key: Key): HeadEntry | undefined {
    return this.entriesOf(keyspace)?.get(key)
  }

  private entriesOf(keyspace: KeyspaceId): Map<Key, HeadEntry> | undefined {
    if (this.recent?.keyspace === keyspace) return this.recent.entries
    const entries = this.keyspaces.get(keyspace)
    if (entries !== undefined) this.recent = { keyspace, entries }
    return entries
  }

  /** As `entriesOf`, but creates the map if there is none. */
  private entriesFor(keyspace: KeyspaceId): Map<Key, HeadEntry> {
    let entries = this.entriesOf(keyspace)
    if (entries === undefined) this.keyspaces.set(keyspace, (entries = new Map<Key, HeadEntry>()))
    return entries
  }

  /**
   * Whether a key without an entry may have changed, and then been evicted, since the change
   * counter was `since`. A closed cache has no entries, but its changes may still be staged.
   */
  mayHaveChanged(since: number): boolean {
    return this.closed || this.evictedChange > since
  }

  /** Evicts the entry of a key whose row is being deleted, unless the entry is pinned or dirty. */
  drop(entry: HeadEntry): void {
    if (!entry.pinned && !entry.dirty) this.remove(entry)
  }

  /**
   * Makes `version` the key's head. If `keepPrevious` is set, the previous head moves to history.
   */
  write(entry: HeadEntry, version: Version, keepPrevious: boolean): void {
    const { headBytes } = entry
    const supersedes = keepPrevious && entry.hasHead
    this.changes += 1
    entry.changed = this.changes
    if (supersedes) this.countSuperseded(entry)
    else entry.isNew = true
    entry.setHead(version, supersedes)
    this.markPending(entry, headBytes)
  }

  /** Like `write`, for a previous head that is stored as a list delta. */
  writeOverDelta(entry: HeadEntry, version: Version, delta: PlannedDelta): void {
    const { row, chainBytes, unsharedBytes } = delta
    const { headBytes, valueBytes, sequence } = entry
    const bytes =
      LIST_VERSION_BYTES + Math.ceil(valueBytes / CHUNK_INDEX_RATIO) + row.length + unsharedBytes
    this.changes += 1
    entry.changed = this.changes
    entry.setHeadOverDelta({ ...version, chainBytes }, row, bytes)
    entry.hasPendingHistory = true
    this.grow(entry, bytes)
    this.pendingHistoryRows += 1
    // The new head replaces a pending one, which will not be written.
    if (sequence === PENDING) this.pendingBytes -= valueBytes
    // A version that retains more than the chunks at its ends must not wait long for its batch.
    this.pendingBytes += Math.max(row.length, unsharedBytes - 2 * CHUNK_BYTES)
    this.markPending(entry, headBytes)
  }

  /**
   * Makes an encoded version the key's head without knowing the previous one. Only for imports: the
   * key must have no version other than this one.
   */
  load(place: HeadPosition, packed: string, valueBytes: number): void {
    const entry = this.peek(place.keyspace, place.key) ?? this.insert(place)
    const { headBytes } = entry
    this.changes += 1
    entry.changed = this.changes
    entry.loadHead(packed, valueBytes)
    entry.isNew = true
    this.markPending(entry, headBytes)
  }

  /** @param headBytes the size of the entry's head before it changed */
  private markPending(entry: HeadEntry, headBytes: number): void {
    this.grow(entry, entry.headBytes - headBytes)
    this.pendingBytes += entry.valueBytes
    if (entry.sequence === PENDING) return
    entry.sequence = PENDING
    this.pendingHeads.push(entry)
    if (entry.dirty) return
    entry.dirty = true
    this.dirtyEntries.push(entry)
  }

  /** Accounts for the entry's head moving to history. */
  private countSuperseded(entry: HeadEntry): void {
    const bytes = HISTORY_BYTES + entry.headBytes
    this.grow(entry, bytes)
    // An outline is smaller than its value, which the batch does not contain.
    if (entry.sequence !== PENDING && entry.headBytes >= entry.valueBytes)
      this.pendingBytes += entry.valueBytes
    this.pendingHistoryRows += rowsOf(bytes, !entry.hasPendingHistory)
    entry.hasPendingHistory = true
  }

  /**
   * Returns the key's entry, creating it from `version` if needed. `version` must be the engine's
   * head or its outline, with nothing applied since it was read.
   */
  ensure(place: HeadPosition, version: AnyVersion): HeadEntry {
    const { keyspace, key } = place
    const present = this.get(keyspace, key)
    // The new outline may have an excerpt.
    if (present === undefined || present.isOutline) {
      if (isOutline(version)) this.setOutline(present ?? this.insert(place), version)
      else {
        const packed = packVersion(version, this.incarnation)
        this.fill(place, { packed, valueBytes: storedBytes(version) }, this.changes, false)
      }
    }
    const entry = this.get(keyspace, key)
    assert(entry !== undefined, 'a head that was just inserted is missing from the cache')
    return entry
  }

  /** Replaces a clean head with its outline. */
  omitValue(entry: HeadEntry): void {
    assert(!entry.dirty, 'the engine may lack the value of a dirty head')
    this.setOutline(entry, withoutValue(entry.version!, entry.valueBytes))
  }

  /** Replaces the outline of a clean head with its whole version. */
  restoreValue(entry: HeadEntry, version: Version): void {
    const { headBytes } = entry
    entry.setHead(version, false)
    this.grow(entry, entry.headBytes - headBytes)
  }

  private setOutline(entry: HeadEntry, outline: Outline): void {
    const { headBytes } = entry
    entry.setOutline(outline)
    this.grow(entry, entry.headBytes - headBytes)
    this.pin(entry)
    this.outlined.add(entry)
  }

  /**
   * Inserts a head that was read from the engine, unless apply may have changed the key since the
   * read started. It may be the outline of a version that has a large row.
   */
  fill(place: HeadPosition, head: PackedHead | undefined, beganAt: number, pin: boolean): void {
    // The replica was closed while the read was in flight.
    if (this.closed) return
    const { keyspace, key } = place
    const present = this.get(keyspace, key)
    if (present !== undefined) {
      if (pin) this.pin(present)
      const isWhole = present.isOutline && head !== undefined && !isOutline(head.packed)
      if (isWhole && present.timestamp === timestampOf(head.packed)) this.setStored(present, head)
      return
    }
    // An entry that changed after the read started has been evicted. It may have been this key's,
    // so the result may be stale.
    if (this.evictedChange > beganAt) return
    const entry = this.insert(place)
    if (head !== undefined) this.setStored(entry, head)
    if (pin) this.pin(entry)
  }

  /** Inserts a head that the key is known to have now, unless the key has an entry. */
  adopt(head: StoredHead): void {
    if (this.has(head.keyspace, head.key)) return
    const entry = this.insert(head)
    this.setStored(entry, head)
    entry.wasSent = true
  }

  private setStored(entry: HeadEntry, { packed, valueBytes }: PackedHead): void {
    const { headBytes } = entry
    if (isOutline(packed)) entry.setOutline(packed)
    else entry.setPacked(packed, valueBytes)
    this.grow(entry, entry.headBytes - headBytes)
  }

  private insert(place: HeadPosition): HeadEntry {
    const { keyspace, key } = place
    const entry = new HeadEntry(place, this.incarnation)
    this.entriesFor(keyspace).set(key, entry)
    this.grow(entry, ENTRY_BYTES + key.length)
    return entry
  }

  /** Prevents the entry's eviction until `unpin`. */
  pin(entry: HeadEntry): void {
    if (entry.pinned) return
    entry.pinned = true
    this.pinnedEntries.push(entry)
  }

  /** Unpins all entries and evicts dropped values, once the entry that needed them is applied. */
  unpin(): void {
    for (const entry of this.pinnedEntries) entry.pinned = false
    this.pinnedEntries = []
    if (this.outlined.size === 0) return
    for (const entry of this.outlined) {
      if (!entry.dirty) this.remove(entry)
      else if (isStranded(entry)) this.strandedIn = PENDING
    }
    this.outlined.clear()
  }

  /**
   * Assigns all pending changes to write batch `sequence`. Visits each changed head once, with the
   * versions that it superseded, oldest first.
   */
  stage(
    sequence: number,
    visit: (entry: HeadEntry, superseded: readonly DirtyHistory[]) => void,
  ): void {
    assert(
      sequence > this.cleaned,
      `batch ${sequence} is staged after batch ${this.cleaned} was written`,
    )
    for (const entry of this.pendingHeads) {
      entry.sequence = sequence
      entry.hasPendingHistory = false
      const superseded = pendingHistoryOf(entry)
      for (const row of superseded) row.sequence = sequence
      visit(entry, superseded)
      entry.loadedAt = undefined
      entry.isNew = false
    }
    if (this.strandedIn === PENDING) this.strandedIn = sequence
    this.pendingHeads = []
    this.pendingHistoryRows = this.pendingBytes = 0
  }

  /** Reports that the engine has written all batches up to `sequence`. */
  cleanUpTo(sequence: number): void {
    this.cleaned = Math.max(this.cleaned, sequence)
    const { strandedIn = PENDING } = this
    if (strandedIn !== PENDING && strandedIn <= this.cleaned) this.strandedIn = undefined
    const entries = this.dirtyEntries
    const lastSorted = entries[this.sortedDirty - 1]
    let kept = 0
    for (const entry of entries) {
      this.grow(entry, -entry.dropPastUpTo(this.cleaned))
      if (isWritten(entry, this.cleaned)) entry.dirty = false
      else entries[kept++] = entry
      if (entry === lastSorted) this.sortedDirty = kept
    }
    if (kept < entries.length) this.budget.onEvictable()
    entries.length = kept
  }

  /** Entries whose state the engine may lack, in no particular order. */
  dirty(): IterableIterator<HeadEntry> {
    return this.dirtyEntries.values()
  }

  /**
   * The same entries, of which the first `sorted` are in the order of keyspace and key. Each call
   * sorts some more, so writes pay nothing for the order.
   */
  dirtyByKey(): { readonly entries: readonly HeadEntry[]; readonly sorted: number } {
    const entries = this.dirtyEntries
    const sorted = Math.min(entries.length, this.sortedDirty + SORTED_PER_READ)
    for (; this.sortedDirty < sorted; this.sortedDirty++) {
      const entry = entries.pop()!
      const { keyspace, key } = entry
      const at = partitionPoint(this.sortedDirty, (i) => precedes(entries[i]!, keyspace, key))
      entries.splice(at, 0, entry)
    }
    return { entries, sorted }
  }

  /** Evicts about `bytes` of entries that were not used recently. Dirty and pinned entries stay. */
  evict(bytes: number): void {
    const target = this.bytes - bytes
    for (let turn = 0; turn < CHANCES_MAX + 2 && this.bytes > target; turn++) {
      if (this.hands.length === 0)
        this.hands = [...this.keyspaces.values()].map((map) => map.values())
      while (this.bytes > target && this.hands.length > 0) this.moveHand(this.hands)
    }
  }

  private moveHand(hands: IterableIterator<HeadEntry>[]): void {
    const next = hands[hands.length - 1]!.next()
    if (next.done === true) {
      hands.pop()
      return
    }
    const entry = next.value
    if (entry.chances > 0) entry.chances--
    else if (!entry.pinned && !entry.dirty) this.remove(entry)
  }

  private remove(entry: HeadEntry): void {
    assert(!entry.dirty, 'a dirty head must not be evicted')
    this.evictedChange = Math.max(this.evictedChange, entry.changed)
    this.keyspaces.get(entry.keyspace)?.delete(entry.key)
    this.account(-entry.bytes)
  }

  /** Removes all entries of a dropped keyspace, including dirty ones. */
  forgetKeyspace(keyspace: KeyspaceId): void {
    const entries = this.keyspaces.get(keyspace)
    // Invalidate in-flight reads, so that they cannot reinsert these keys.
    this.changes += 1
    this.evictedChange = this.changes
    if (entries === undefined) return
    const isOther = (entry: HeadEntry): boolean => entry.keyspace !== keyspace
    this.pendingHeads = this.pendingHeads.filter(isOther)
    this.pendingHistoryRows = countPendingHistoryRows(this.pendingHeads)
    this.pinnedEntries = this.pinnedEntries.filter(isOther)
    this.dirtyEntries = this.dirtyEntries.filter(isOther)
    this.sortedDirty = 0
    for (const entry of this.outlined) if (!isOther(entry)) this.outlined.delete(entry)
    this.keyspaces.delete(keyspace)
    this.recent = undefined
    this.hands = []
    for (const entry of entries.values()) this.account(-entry.bytes)
  }

  /**
   * Moves the entries with tokens at or above `from` to a new cache, for a split. Both caches agree
   * on which batches the engine has written. A large cache keeps most of the clean ones, which
   * nothing reads here any more, until it evicts them.
   */
  splitOff(from: number): HeadCache {
    assert(!this.hasStranded, 'a shard was split while its history lacks values')
    const other = new HeadCache(this.budget, this.incarnation)
    // Invalidate in-flight reads, so that they cannot reinsert the moved keys.
    this.changes += 1
    this.evictedChange = this.changes
    other.changes = this.changes
    other.evictedChange = this.evictedChange
    other.cleaned = this.cleaned
    const leaves = ({ token }: HeadEntry): boolean => token >= from
    const move = (entry: HeadEntry): void => {
      if (!leaves(entry) || this.entriesOf(entry.keyspace)?.delete(entry.key) !== true) return
      other.entriesFor(entry.keyspace).set(entry.key, entry)
      entry.pinned = false
      this.account(-entry.bytes)
      other.account(entry.bytes)
    }
    let visits = 0
    for (const entries of this.keyspaces.values()) {
      for (const entry of entries.values()) {
        if (++visits > SPLIT_VISITS_MAX) break
        move(entry)
      }
    }
    this.dirtyEntries.forEach(move)
    this.pinnedEntries.forEach(move)
    this.pinnedEntries = this.pinnedEntries.filter((entry) => !leaves(entry))
    other.pendingHeads = this.pendingHeads.filter(leaves)
    this.pendingHeads = this.pendingHeads.filter((entry) => !leaves(entry))
    other.pendingHistoryRows = countPendingHistoryRows(other.pendingHeads)
    this.pendingHistoryRows = countPendingHistoryRows(this.pendingHeads)
    other.dirtyEntries = this.dirtyEntries.filter(leaves)
    this.dirtyEntries = this.dirtyEntries.filter((entry) => !leaves(entry))
    this.sortedDirty = 0
    this.hands = []
    return other
  }

  /** Returns all memory to the budget when the replica is closed. */
  close(): void {
    this.closed = true
    this.keyspaces.clear()
    this.recent = undefined
    this.account(-this.bytes)
    this.budget.leave(this)
  }

  private grow(entry: HeadEntry, bytes: number): void {
    entry.bytes += bytes
    this.account(bytes)
  }

  private account(change: number): void {
    this.bytes += change
    this.budget.add(change)
  }
}

/** For a pending entry: whether its outline has no large row that outlasts the batch. */
function isStranded({ outline, replaced, history }: HeadEntry): boolean {
  return outline !== undefined && (replaced === undefined || history![0]!.delta !== undefined)
}

/**
 * The entry's superseded versions that are not yet in a write batch. They are always its newest
 * ones.
 */
function pendingHistoryOf({ history }: HeadEntry): readonly DirtyHistory[] {
  if (history === undefined) return NONE
  let first = history.length
  while (first > 0 && history[first - 1]!.sequence === PENDING) first--
  return first === 0 ? history : history.slice(first)
}

function countPendingHistoryRows(entries: readonly HeadEntry[]): number {
  let count = 0
  for (const entry of entries) {
    pendingHistoryOf(entry).forEach((past, i) => (count += rowsOf(past.bytes, i === 0)))
  }
  return count
}

/**
 * A key's first superseded version in a batch starts a row, and the others count as fractions of a
 * row.
 */
function rowsOf(bytes: number, isFirst: boolean): number {
  return isFirst ? 1 : Math.min(1, bytes / HISTORY_ROW_BYTES)
}
