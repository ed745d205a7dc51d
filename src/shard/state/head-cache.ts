/**
 * The newest version of each key, in memory (docs/design/03-storage.md "Applying and
 * durability"). It is both a cache of the engine and the overlay of what the engine does not have
 * yet. A head that apply changed is *dirty* until the engine has written it. A dirty entry is never
 * evicted. So the engine is right about every key that has no entry. That a key is absent is cached
 * like any other state of it.
 *
 * Superseded versions travel the same way: they hang on their key's entry until the engine has
 * their history rows. Until a batch is made, most writes are only notes in a journal (journal.ts).
 *
 * One `HeadCacheBudget` bounds the caches of all shards of a node, in bytes as estimated. Eviction
 * is second chance (Corbató's clock): a hand walks each cache in the order of insertion and drops
 * what was not used since its last visits. Evaluation must not depend on what is cached, only on
 * what it says: replicas evict differently.
 */
import { RareMap } from '../../base/rare-map.ts'
import { assert } from '../../base/assert.ts'
import type { Key, KeyspaceId } from '../../base/ids.ts'
import { packsAsUsual } from '../../versions/packed-version.ts'
import type { Version } from '../../versions/version.ts'
import { HISTORY_ROW_BYTES } from '../rows/history-rows.ts'
import type { HeadCacheBudget } from './head-cache-budget.ts'
import {
  FROM_ENGINE,
  HeadEntry,
  HISTORY_BYTES,
  isWritten,
  UNSEALED,
  type DirtyHistory,
  type HeadPlace,
} from './head-entry.ts'
import { Journal } from './journal.ts'

/** Estimated bytes of an entry and its map slot, besides key and versions. */
const ENTRY_BYTES = 232

/** Each use gives an entry a chance. With two, a key in steady use outlives keys read once. */
const CHANCES_MAX = 2

const NONE: readonly DirtyHistory[] = []

export class HeadCache {
  readonly budget: HeadCacheBudget
  /** About how many bytes of values the next `seal` hands out. */
  unsealedBytes = 0
  private readonly incarnation: string
  private closed = false
  private readonly keyspaces = new RareMap<KeyspaceId, Map<Key, HeadEntry>>()
  /** The entries of the keyspace that was last asked for: mostly the next one is of it, too. */
  private recent:
    { readonly keyspace: KeyspaceId; readonly entries: Map<Key, HeadEntry> } | undefined
  /**
   * Entries whose newest state is in no sealed batch; only they have superseded versions that are
   * in none.
   */
  private unsealedHeads: HeadEntry[] = []
  /** About how many rows the superseded versions make that are in no sealed batch. */
  private unsealedPast = 0
  /** Entries whose state the engine may lack, each once. */
  private dirtyEntries: HeadEntry[] = []
  /** Made when it is needed: most shards sleep. */
  private journal: Journal | undefined
  private pinnedEntries: HeadEntry[] = []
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

  /** Apply's change counter: hand it to `fill` as it was when the fetch began. */
  get changeCounter(): number {
    return this.changes
  }

  /** About how many rows the next `seal` makes. */
  get unsealedRows(): number {
    return this.unsealedHeads.length + this.unsealedPast
  }

  get(keyspace: KeyspaceId, key: Key): HeadEntry | undefined {
    const entry = this.peek(keyspace, key)
    if (entry !== undefined && entry.chances < CHANCES_MAX) entry.chances++
    return entry
  }

  /** Whether the cache, and not the engine, says what the key's head is. */
  has(keyspace: KeyspaceId, key: Key): boolean {
    return this.peek(keyspace, key) !== undefined
  }

  /** As `get`, without marking the entry as used. */
  peek(keyspace: KeyspaceId, key: Key): HeadEntry | undefined {
    return this.entriesOf(keyspace)?.get(key)
  }

  private entriesOf(keyspace: KeyspaceId): Map<Key, HeadEntry> | undefined {
    if (this.recent?.keyspace === keyspace) return this.recent.entries
    const entries = this.keyspaces.get(keyspace)
    if (entries !== undefined) this.recent = { keyspace, entries }
    return entries
  }

  /**
   * Whether a key that has no entry may have changed since the counter stood at `since`: its entry
   * may have been evicted.
   */
  mayHaveChanged(since: number): boolean {
    return this.evictedChange > since
  }

  /**
   * The key has no row any more, or will have none with the next batch: its entry need not stay,
   * unless it is in use.
   */
  drop(entry: HeadEntry): void {
    if (!entry.pinned && !entry.dirty) this.remove(entry)
  }

  /**
   * The key's newest version becomes `version`; the one before it, if it is to be kept, goes to
   * history.
   */
  write(entry: HeadEntry, version: Version, keepPrevious: boolean): void {
    const { incarnation } = this
    const { pages } = this.budget
    const { headBytes } = entry
    const supersedes = keepPrevious && entry.hasHead
    this.changes += 1
    entry.changed = this.changes
    if (supersedes) this.countSuperseded(entry)
    if (supersedes && pages.hasRoom && entry.isUsual && packsAsUsual(version, incarnation)) {
      entry.noteHead(version, (this.journal ??= new Journal(pages, incarnation)))
    } else entry.setHead(version, supersedes)
    this.grow(entry, entry.headBytes - headBytes)
    this.unsealedBytes += entry.valueBytes
    if (entry.sequence === UNSEALED) return
    entry.sequence = UNSEALED
    this.unsealedHeads.push(entry)
    if (entry.dirty) return
    entry.dirty = true
    this.dirtyEntries.push(entry)
  }

  /** The entry's head is about to go to history. */
  private countSuperseded(entry: HeadEntry): void {
    const bytes = HISTORY_BYTES + entry.headBytes
    this.grow(entry, bytes)
    if (entry.sequence !== UNSEALED) this.unsealedBytes += entry.valueBytes
    this.unsealedPast += rowsOf(bytes, !entry.hasUnsealedPast)
    entry.hasUnsealedPast = true
  }

  /** Afterwards no entry refers to the journal, and its pages are free. */
  private endJournal(): void {
    this.journal?.replay()
    this.journal = undefined
  }

  /**
   * The key's entry; without one, `version` is what the engine has, and nothing was applied since
   * it was read.
   */
  ensure(place: HeadPlace, version: Version): HeadEntry {
    const { keyspace, key } = place
    if (this.get(keyspace, key) === undefined) this.fill(place, version, this.changes, false)
    const entry = this.get(keyspace, key)
    assert(entry !== undefined, 'a head that was just put in is in the cache')
    return entry
  }

  /**
   * Puts a head that was read from the engine, unless apply has changed the key since the read
   * began.
   */
  fill(place: HeadPlace, version: Version | undefined, beganAt: number, pin: boolean): void {
    // The replica went while the read was under way.
    if (this.closed) return
    const { keyspace, key } = place
    const present = this.get(keyspace, key)
    if (present !== undefined) {
      if (pin) this.pin(present)
      return
    }
    // An entry that changed after the read began was evicted. It may have been this key's, so what
    // was read may be old.
    if (this.evictedChange > beganAt) return
    let entries = this.entriesOf(keyspace)
    if (entries === undefined) this.keyspaces.set(keyspace, (entries = new Map<Key, HeadEntry>()))
    const entry = new HeadEntry(place, this.incarnation)
    entries.set(key, entry)
    if (version !== undefined) entry.setHead(version, false)
    this.grow(entry, ENTRY_BYTES + key.length + entry.headBytes)
    if (pin) this.pin(entry)
  }

  private pin(entry: HeadEntry): void {
    if (entry.pinned) return
    entry.pinned = true
    this.pinnedEntries.push(entry)
  }

  /** What was pinned has been used. */
  unpin(): void {
    for (const entry of this.pinnedEntries) entry.pinned = false
    this.pinnedEntries = []
  }

  /**
   * Hands out what no sealed batch holds yet, each head once, and with it what it superseded,
   * oldest first; it belongs to engine batch `sequence` from now on.
   */
  seal(
    sequence: number,
    visit: (entry: HeadEntry, superseded: readonly DirtyHistory[]) => void,
  ): void {
    assert(sequence > this.cleaned, `batch ${sequence} is sealed after ${this.cleaned} was written`)
    this.endJournal()
    for (const entry of this.unsealedHeads) {
      entry.sequence = sequence
      entry.hasUnsealedPast = false
      const superseded = unsealedOf(entry)
      for (const row of superseded) row.sequence = sequence
      visit(entry, superseded)
    }
    this.unsealedHeads = []
    this.unsealedPast = this.unsealedBytes = 0
  }

  /** The engine has every batch up to `sequence`. */
  cleanUpTo(sequence: number): void {
    this.cleaned = Math.max(this.cleaned, sequence)
    const entries = this.dirtyEntries
    let kept = 0
    for (const entry of entries) {
      this.grow(entry, -entry.dropPastUpTo(this.cleaned))
      if (isWritten(entry, this.cleaned)) entry.dirty = false
      else entries[kept++] = entry
    }
    if (kept < entries.length) this.budget.settled()
    entries.length = kept
  }

  /** Entries whose state the engine may lack, in no particular order. */
  dirty(): IterableIterator<HeadEntry> {
    return this.dirtyEntries.values()
  }

  /** Drops about `bytes` of what was not touched lately. Dirty and pinned entries stay. */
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
    assert(!entry.dirty, 'a head leaves the cache only when the engine has it')
    this.evictedChange = Math.max(this.evictedChange, entry.changed)
    this.keyspaces.get(entry.keyspace)?.delete(entry.key)
    this.account(-entry.bytes)
  }

  /** Forgets all of a keyspace, also what the engine does not have yet: its rows go. */
  forgetKeyspace(keyspace: KeyspaceId): void {
    const entries = this.keyspaces.get(keyspace)
    // What is being read must not come back.
    this.changes += 1
    this.evictedChange = this.changes
    if (entries === undefined) return
    const isOther = (entry: HeadEntry): boolean => entry.keyspace !== keyspace
    this.unsealedHeads = this.unsealedHeads.filter(isOther)
    this.unsealedPast = countUnsealed(this.unsealedHeads)
    this.pinnedEntries = this.pinnedEntries.filter(isOther)
    this.dirtyEntries = this.dirtyEntries.filter(isOther)
    this.keyspaces.delete(keyspace)
    this.recent = undefined
    this.hands = []
    for (const entry of entries.values()) this.account(-entry.bytes)
  }

  /**
   * A cache with all entries of tokens from `from` on, which leave this one: the shard is split.
   * Both know the same of what the engine has.
   */
  splitOff(from: number): HeadCache {
    const other = new HeadCache(this.budget, this.incarnation)
    this.endJournal()
    // What is being read must not come back.
    this.changes += 1
    this.evictedChange = this.changes
    other.changes = this.changes
    other.evictedChange = this.evictedChange
    other.cleaned = this.cleaned
    const leaves = ({ token }: HeadEntry): boolean => token >= from
    for (const [keyspace, entries] of this.keyspaces) {
      const moved = new Map<Key, HeadEntry>()
      for (const entry of entries.values()) {
        if (!leaves(entry)) continue
        entries.delete(entry.key)
        moved.set(entry.key, entry)
        entry.pinned = false
        this.account(-entry.bytes)
        other.account(entry.bytes)
      }
      other.keyspaces.set(keyspace, moved)
    }
    this.pinnedEntries = this.pinnedEntries.filter((entry) => !leaves(entry))
    other.unsealedHeads = this.unsealedHeads.filter(leaves)
    this.unsealedHeads = this.unsealedHeads.filter((entry) => !leaves(entry))
    other.unsealedPast = countUnsealed(other.unsealedHeads)
    this.unsealedPast = countUnsealed(this.unsealedHeads)
    other.dirtyEntries = this.dirtyEntries.filter(leaves)
    this.dirtyEntries = this.dirtyEntries.filter((entry) => !leaves(entry))
    this.hands = []
    return other
  }

  /** Gives everything back: the replica goes. */
  close(): void {
    this.closed = true
    this.endJournal()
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

/** The superseded versions of an entry that no sealed batch holds: its last ones. */
function unsealedOf({ history }: HeadEntry): readonly DirtyHistory[] {
  if (history === undefined) return NONE
  let first = history.length
  while (first > 0 && history[first - 1]!.sequence === UNSEALED) first--
  return first === 0 ? history : history.slice(first)
}

function countUnsealed(entries: readonly HeadEntry[]): number {
  let count = 0
  for (const entry of entries) {
    unsealedOf(entry).forEach((past, i) => (count += rowsOf(past.bytes, i === 0)))
  }
  return count
}

/** The first superseded version of a key in a batch begins a row; the others fill rows. */
function rowsOf(bytes: number, isFirst: boolean): number {
  return isFirst ? 1 : Math.min(1, bytes / HISTORY_ROW_BYTES)
}
