/**
 * The Raft core's read interface to its stable log (etcd/raft's `Storage`). All calls are
 * synchronous, so an implementation keeps all terms and the recent entries in memory. It returns
 * `fetching` for entries that it must first read from disk.
 */
import type { ConfState, Entry, HardState, Snapshot } from './messages.ts'

export interface LogStorage {
  /** The persisted state. The core's constructor reads it once. */
  initialState(): { readonly hardState: HardState; readonly confState: ConfState }
  /** 1 + the index of the last compacted entry, or of the snapshot that precedes the log. */
  firstIndex(): number
  /** `firstIndex() - 1` for an empty log. */
  lastIndex(): number
  /**
   * Term at `index`, which may be `firstIndex() - 1`. `compacted` below that, `unavailable` above
   * `lastIndex()`.
   */
  term(index: number): number | 'compacted' | 'unavailable'
  /**
   * Entries in [low, high), limited to `maxBytes` of data, but at least one entry if low < high.
   * `fetching` means that the entries are only on disk: the implementation has started to read them
   * and notifies the caller when to retry. Until then the core sends nothing to that follower.
   */
  entries(
    low: number,
    high: number,
    maxBytes: number,
  ): readonly Entry[] | 'compacted' | 'unavailable' | 'fetching'
  /** The newest snapshot that can be sent to a follower; `fetching` while there is none yet. */
  snapshot(): Snapshot | 'fetching'
}
