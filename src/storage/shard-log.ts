/**
 * One shard's log as the Raft core reads it: all calls are synchronous, and all its contents are
 * durable. The terms and disk locations of all live entries are in memory (`EntryIndex`), as are
 * the newest entries (`CachedTail`). Older entries are fetched from disk into a window on demand:
 * `entries` returns `fetching`, and the owner is notified when to retry.
 *
 * Only `RaftLog` modifies a `ShardLog`, and only once the frame with the change is durable.
 */
import { assert } from '../base/assert.ts'
import type { ReplicaId, ShardId } from '../base/ids.ts'
import type { LogStorage } from '../raft/log-storage.ts'
import {
  type ConfState,
  type Entry,
  type HardState,
  NO_MEMBERS,
  NONE,
  type Snapshot,
} from '../raft/messages.ts'
import { EntryIndex } from './entry-index.ts'
import type { FetchWindows } from './fetch-windows.ts'
import type { LogReader } from './log-reader.ts'
import { CachedTail, type TailCache } from './tail-cache.ts'
import type { LogPosition, SnapshotMark } from './wal-records.ts'

/** Limit for the entry data of one fetch. One entry is always fetched. */
const FETCH_BYTES_MAX = 1024 * 1024

export const EMPTY_HARD_STATE: HardState = { term: 0, vote: NONE, commit: 0 }

/** Callbacks from the log to the node that owns it. */
export interface LogOwner {
  /** Supplies the result of `ShardLog.snapshot`. */
  readonly snapshotOf: (shard: ShardId) => Snapshot | 'fetching'
  /** Called once the entries for which `ShardLog.entries` returned `fetching` are in memory. */
  readonly entriesFetched: (shard: ShardId) => void
}

/** The parts that all shard logs of a node share. */
export interface ShardLogContext {
  readonly cache: TailCache
  readonly windows: FetchWindows
  readonly reader: LogReader
  owner: LogOwner
  readonly onFatal: (error: unknown) => void
}

export class ShardLog implements LogStorage {
  readonly shard: ShardId
  readonly replica: ReplicaId
  private readonly context: ShardLogContext
  private readonly index: EntryIndex
  private readonly tail: CachedTail
  private start: LogPosition
  private state: HardState = EMPTY_HARD_STATE
  private mark: SnapshotMark | undefined
  private members = NO_MEMBERS
  /** Entries fetched from disk, in order. */
  private window: readonly Entry[] = []
  private fetching: Promise<void> | undefined
  /**
   * Incremented whenever entries are removed from the end of the log, to invalidate a fetch in
   * flight that may include them.
   */
  private truncations = 0

  constructor(context: ShardLogContext, shard: ShardId, replica: ReplicaId, start: LogPosition) {
    this.context = context
    this.shard = shard
    this.replica = replica
    this.start = start
    this.index = new EntryIndex(start.index)
    this.tail = new CachedTail(context.cache)
  }

  // Methods for the Raft core.

  initialState(): { readonly hardState: HardState; readonly confState: ConfState } {
    return { hardState: this.state, confState: this.members }
  }

  firstIndex(): number {
    return this.start.index + 1
  }

  lastIndex(): number {
    return this.index.last
  }

  term(index: number): number | 'compacted' | 'unavailable' {
    if (index === this.start.index) return this.start.term
    if (index < this.start.index) return 'compacted'
    return index > this.index.last ? 'unavailable' : this.index.termAt(index)
  }

  entries(
    low: number,
    high: number,
    maxBytes: number,
  ): readonly Entry[] | 'compacted' | 'unavailable' | 'fetching' {
    if (low <= this.start.index) return 'compacted'
    if (high > this.index.last + 1) return 'unavailable'
    const result: Entry[] = []
    let bytes = 0
    for (let at = low; at < high; at++) {
      bytes += this.index.dataBytesAt(at)
      if (bytes > maxBytes && at > low) break
      const entry = this.tail.get(at) ?? this.fetchedEntry(at)
      if (entry === undefined) {
        if (at > low) break
        this.fetch(low, high, maxBytes)
        return 'fetching'
      }
      result.push(entry)
    }
    return result
  }

  snapshot(): Snapshot | 'fetching' {
    return this.context.owner.snapshotOf(this.shard)
  }

  // Methods for the server.

  /**
   * Sets the core's initial membership, which is stored in the engine and not in the log. Call it
   * before the core is created.
   */
  setConfState(members: ConfState): void {
    this.members = members
  }

  hardState(): HardState {
    return this.state
  }

  /**
   * The newest snapshot mark, unless it has been cleared. If it is newer than the engine's `meta`
   * row, the snapshot installation must be completed.
   */
  snapshotMark(): SnapshotMark | undefined {
    return this.mark
  }

  /** Bytes of data of the entries that the log holds. */
  liveBytes(): number {
    return this.index.bytes
  }

  /** Generation of the oldest file that holds one of its entries; `undefined` without entries. */
  oldestGeneration(): number | undefined {
    return this.index.size === 0 ? undefined : this.index.generationAt(this.start.index + 1)
  }

  /** Like `entries`, but waits for entries that must be fetched from disk. */
  async load(
    low: number,
    high: number,
    maxBytes: number,
  ): Promise<readonly Entry[] | 'compacted' | 'unavailable'> {
    for (;;) {
      const found = this.entries(low, high, maxBytes)
      if (found !== 'fetching') return found
      await this.fetching
    }
  }

  // Methods for `RaftLog`, which calls them in frame order. `generation` identifies the file, and
  // `offset` the position in it.

  /** Adds entries after the last one. The i-th begins at `frameOffset` + `offsets[i]`. */
  append(
    entries: readonly Entry[],
    generation: number,
    frameOffset: number,
    offsets: readonly number[],
  ): void {
    for (let position = 0; position < entries.length; position++) {
      const entry = entries[position]!
      assert(
        entry.index === this.index.last + 1,
        () => `entry ${entry.index} of shard ${this.shard} does not follow ${this.index.last}`,
      )
      this.index.push(entry.term, generation, frameOffset + offsets[position]!, entry.data.length)
      this.tail.push(entry)
    }
  }

  /** Adds an entry found during recovery. Its data is not kept in memory. */
  recover(entry: Entry, generation: number, offset: number): void {
    this.index.push(entry.term, generation, offset, entry.data.length)
  }

  setHardState(state: HardState): void {
    this.state = state
  }

  setMark(mark: SnapshotMark | undefined): void {
    this.mark = mark
  }

  /** Removes the entries after `lastKept`. */
  truncateTo(lastKept: number): void {
    if (lastKept >= this.index.last) return
    this.truncations++
    this.index.truncateTo(lastKept)
    this.tail.truncateTo(lastKept)
    this.dropWindow()
  }

  /** Moves the log's start to `position`. Later entries are kept. */
  startAfter(position: LogPosition): void {
    if (position.index >= this.index.last) {
      this.truncations++
      this.index.resetTo(position.index)
      this.tail.clear()
    } else {
      this.index.compactTo(position.index)
      this.tail.compactTo(position.index)
    }
    this.start = position
    const last = this.window[this.window.length - 1]
    if (last !== undefined && last.index <= position.index) this.dropWindow()
  }

  /**
   * Records the new locations of all entries after they have been rewritten. Skips entries that
   * were compacted in the meantime.
   */
  relocate(
    entries: readonly Entry[],
    generation: number,
    frameOffset: number,
    offsets: readonly number[],
  ): void {
    this.index.resetTo(this.start.index)
    for (const [position, entry] of entries.entries()) {
      if (entry.index <= this.start.index) continue
      this.index.push(entry.term, generation, frameOffset + offsets[position]!, entry.data.length)
    }
  }

  /** Discards all entries, because the replica has been removed from this node. */
  clear(): void {
    this.truncations++
    this.index.resetTo(this.start.index)
    this.tail.clear()
    this.dropWindow()
  }

  /** Discards the fetched entries. */
  dropWindow(): void {
    this.window = []
    this.context.windows.untrack(this)
  }

  private fetchedEntry(index: number): Entry | undefined {
    const first = this.window[0]
    return first === undefined || index < first.index ? undefined : this.window[index - first.index]
  }

  private fetch(low: number, high: number, maxBytes: number): void {
    if (this.fetching !== undefined) return
    const end = this.fetchEnd(low, high, Math.min(maxBytes, FETCH_BYTES_MAX))
    const { truncations, context } = this
    this.fetching = context.reader.read(this.shard, this.replica, this.index, low, end).then(
      (entries) => {
        this.fetching = undefined
        if (this.truncations === truncations) {
          this.window = entries
          context.windows.track(this, entries)
        }
        context.owner.entriesFetched(this.shard)
      },
      (error: unknown) => {
        this.fetching = undefined
        context.onFatal(error)
        throw error
      },
    )
    this.fetching.catch(() => undefined)
  }

  /**
   * The end (exclusive) of one fetch. It stays within `maxBytes` and stops before the first cached
   * entry.
   */
  private fetchEnd(low: number, high: number, maxBytes: number): number {
    let bytes = 0
    let end = low
    while (end < high && this.tail.get(end) === undefined) {
      bytes += this.index.dataBytesAt(end)
      if (bytes > maxBytes && end > low) break
      end++
    }
    return end
  }
}
