/**
 * The keys that a catch-up search (changes.ts) has to visit, taken from the shard's garbage lists
 * (state/garbage-lists.ts). Every stored version above a timestamp belongs to a key in a list that
 * is due above that timestamp, so the search costs in proportion to the changes.
 *
 * Lists are in time order and the search is in key order. To bound memory, only the first
 * `KEYS_MAX` keys after the search position are held, and the lists are read again when those are
 * done. Between two pages, only the lists that were written in the meantime are read.
 */
import { byPosition, timestamp, type Key, type Position, type Timestamp } from '../../base/ids.ts'
import { decodeGarbageList, listsHeads } from '../state/garbage-lists.ts'

/** Limits of the keys that are held between two pages. */
const KEYS_MAX = 4096
const BYTES_MAX = 2 ** 20
/** Estimated bytes of a listed key, excluding the key itself. */
const ENTRY_BYTES = 128
/** A scan examines one head in about the time that it takes to decode this many list entries. */
const ENTRIES_PER_HEAD = 10

export interface ListedKey extends Position {
  /**
   * The key's history rows that may have versions above the start timestamp. A timestamp identifies
   * the only such row, which can then be read without a seek.
   */
  history: 'none' | Timestamp | 'unknown'
}

export class ListedKeys {
  /** The lists that are due at or below this timestamp have been added; 0 = none. */
  coveredUpTo = timestamp(0)
  /** The first key that did not fit; undefined = all keys are held. */
  horizon: Position | undefined
  /** Whether the search scans all heads instead. */
  isAbandoned = false
  /** Estimated size in memory. */
  bytes = 0
  private readonly byKey = new Map<Key, ListedKey>()
  private keys: ListedKey[] = []
  private isSorted = true

  /** Forgets the keys before `from`. If that leaves none before the horizon, starts over. */
  advanceTo(from: Position | undefined): void {
    if (from === undefined) return
    if (this.horizon !== undefined && byPosition(from, this.horizon) >= 0) this.clear()
    const first = this.keys.findIndex((listed) => byPosition(listed, from) >= 0)
    this.forget(this.keys.splice(0, first < 0 ? this.keys.length : first))
  }

  /**
   * Adds the wanted keys of a list that may have changed after `since`. Returns the number of
   * entries examined.
   * @throws MalformedBytes if the bytes are not a garbage list
   */
  addList(list: Buffer, since: Timestamp, isWanted: (place: Position) => boolean): number {
    if (listsHeads(list)) return 1
    const rows = decodeGarbageList(list)
    for (const row of rows) {
      if (!isWanted(row)) continue
      if (row.kind !== 'created') this.add(row, row.timestamp)
      else if (row.timestamp > since) this.add(row, 'none')
    }
    return rows.length
  }

  add(place: Position, history: ListedKey['history']): void {
    if (this.horizon !== undefined && byPosition(place, this.horizon) >= 0) return
    const { token, key } = place
    const known = this.byKey.get(key)
    if (known !== undefined) {
      if (known.history === 'none') known.history = history
      else if (history !== 'none' && history !== known.history) known.history = 'unknown'
      return
    }
    const listed = { token, key, history }
    this.byKey.set(key, listed)
    this.keys.push(listed)
    this.isSorted = false
    this.bytes += ENTRY_BYTES + key.length
    if (this.keys.length >= 2 * KEYS_MAX || this.bytes >= 2 * BYTES_MAX) this.inOrder()
  }

  /** The first keys in (token, key) order, as many as the limits allow. */
  inOrder(): readonly ListedKey[] {
    if (this.isSorted) return this.keys
    this.keys.sort(byPosition)
    this.isSorted = true
    while (this.keys.length > KEYS_MAX || this.bytes > BYTES_MAX) {
      const last = this.keys.pop()!
      this.horizon = last
      this.forget([last])
    }
    return this.keys
  }

  abandon(): void {
    this.clear()
    this.isAbandoned = true
  }

  private clear(): void {
    this.forget(this.keys.splice(0))
    this.horizon = undefined
    this.coveredUpTo = timestamp(0)
  }

  private forget(keys: readonly ListedKey[]): void {
    for (const { key } of keys) {
      this.byKey.delete(key)
      this.bytes -= ENTRY_BYTES + key.length
    }
  }
}

/**
 * The number of list entries above which scanning all heads is cheaper. E entries are read up to
 * E / `KEYS_MAX` times, whereas a scan reads each of the stored keys once.
 */
export function listEntriesMax(storedKeys: number): number {
  return KEYS_MAX + Math.sqrt(ENTRIES_PER_HEAD * KEYS_MAX * Math.max(storedKeys, 0))
}
