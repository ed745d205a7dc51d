/**
 * The physical half of MVCC garbage collection: deletes the rows of collected versions. Whether a
 * version is collected depends only on the replicated GC point. Each replica deletes the row on its
 * own schedule, which affects nothing but disk space.
 *
 * A sweep reads the garbage lists that the GC point has reached (garbage-lists.ts) and checks the
 * heads in them. The shard's next write batch deletes the rows. The deletes are therefore ordered
 * after all earlier writes, and are atomic with a `meta` row that contains the GC point that
 * allowed them. Without that GC point, a replay of the log from there could lack a merge base that
 * the other replicas had.
 *
 * A head is deleted only if it is still the listed version when the batch is built. The cache
 * decides this for the heads that it holds, and the row that the sweep read for the others. A head
 * that was written and evicted during the sweep is listed again for the next one.
 */
import { LazyMap, LazySet } from '../../base/lazy-map.ts'
import { assert } from '../../base/assert.ts'
import {
  timestamp,
  type Key,
  type KeyspaceId,
  type Segment,
  type ShardId,
  type Timestamp,
} from '../../base/ids.ts'
import type { NeedsValue, Row } from '../../storage/engine.ts'
import type { WriteBatch } from '../../storage/write-batch.ts'
import { rangeContains, type Descriptor } from '../descriptor.ts'
import { elementCount } from '../../versions/indexes/overflow-rows.ts'
import { isOutline, storedBytes, type AnyVersion } from '../../versions/outline.ts'
import { deleteFieldRows, fieldRowsOf, type HeadRows } from './field-rows.ts'
import type { HeadCache } from './head-cache.ts'
import type { HeadEntry } from './head-entry.ts'
import {
  decodeGarbageList,
  dueOfHead,
  ListWriter,
  type HistoryKind,
  type ListedRow,
} from './garbage-lists.ts'
import {
  decodeGarbageKey,
  decodeHeadKey,
  garbageBounds,
  garbageKey,
  headKey,
  historyKey,
  largeKeyFor,
  type KeyBounds,
} from '../rows/keys.ts'
import type { IndexWriter } from '../rows/index-writer.ts'
import { hasOutline, pointerBy, type LargeRule } from '../rows/large-rows.ts'
import { decodeHeadOrOutline, withoutValue } from '../rows/outlines.ts'

/** The earliest due time is unknown until a sweep has read the lists. */
const UNKNOWN = timestamp(0)
const NONE = timestamp(Number.MAX_SAFE_INTEGER)
/** Once a sweep deletes this many rows of field indexes, it leaves further heads to the next. */
const FIELD_ROWS_MAX = 20_000

/** The part of the shard's state that garbage collection uses. */
interface Shard {
  readonly segment: Segment
  readonly shard: ShardId
  readonly incarnation: string
  readonly descriptor: Descriptor
  readonly heads: HeadCache
  readonly large: LargeRule | undefined
  readonly gcPoints: ReadonlyMap<KeyspaceId, Timestamp>
  /** Number of garbage lists that this replica has written. */
  garbageLists: number
  listedSince: Timestamp
  collectedBytes: number
  readonly newestTimestamp: Timestamp
  gcPoint(keyspace: KeyspaceId): Timestamp
  isCollected(keyspace: KeyspaceId, head: AnyVersion): boolean
  meanRowBytes(keyspace: KeyspaceId): number
}

interface ListedHead {
  readonly row: ListedRow
  /** The engine key of its row. */
  readonly key: Buffer
  readonly due: Timestamp
  /**
   * True if the head was not cached when the sweep checked, so that the engine had its newest
   * state, and the sweep had room for it.
   */
  requested: boolean
  /** The head as read from the engine; undefined if there was no row. */
  found: HeadOutline | undefined
}

/** A head without the bytes of its value, because a sweep may cover thousands of large values. */
interface HeadOutline {
  readonly version: AnyVersion | undefined
  readonly timestamp: Timestamp | undefined
  readonly valueBytes: number
  readonly fieldRows: readonly HeadRows[]
}

/** A list that an engine read may not have seen yet. */
interface RecentList {
  readonly sequence: number
  readonly keyspace: KeyspaceId
  readonly due: Timestamp
}

/** One pass over the due garbage lists of a keyspace. */
export class Sweep {
  readonly keyspace: KeyspaceId
  /** No list of the keyspace was due before this time when the sweep began. */
  readonly from: Timestamp
  /** The engine key range of the lists to read. */
  readonly bounds: KeyBounds
  /** The key in `bounds` from which lists were not due yet when the sweep began. */
  readonly undueFrom: Buffer
  /** Keys of the history rows and garbage lists to delete. */
  readonly deletes: Buffer[] = []
  readonly heads: ListedHead[] = []
  /** Heads that were requested from the engine and have not arrived yet. */
  awaited: ListedHead[] = []
  /** Keys whose heads were staged after the sweep requested its heads. */
  rewritten: Set<Key> | undefined
  /** Number of history rows that it deletes. */
  historyRows = 0
  /** The latest due time among its lists. */
  due = UNKNOWN
  /** Number of rows of field indexes that it deletes. */
  fieldRows = 0
  private keyBytes = 0

  constructor(state: Shard, keyspace: KeyspaceId, from: Timestamp) {
    const { segment, shard } = state
    this.keyspace = keyspace
    this.from = from
    this.bounds = garbageBounds(segment, shard, keyspace, from)
    this.undueFrom = garbageKey(segment, shard, keyspace, timestamp(state.gcPoint(keyspace) + 1), 0)
  }

  /** Total key bytes of the rows that may be deleted. */
  get bytes(): number {
    return this.keyBytes
  }

  /** Number of rows that may be deleted. */
  get rows(): number {
    return this.deletes.length + this.heads.length
  }

  delete(key: Buffer): void {
    this.deletes.push(key)
    this.keyBytes += key.length
  }

  /** The rows that a head has in field indexes. A head that is read as an outline has none. */
  fieldRowsOf(index: IndexWriter | undefined, key: Key, head: AnyVersion): readonly HeadRows[] {
    if (isOutline(head)) return []
    const found = fieldRowsOf(index, { keyspace: this.keyspace, key }, head)
    for (const { rows } of found) this.fieldRows += elementCount(rows)
    return found
  }

  addHead(row: ListedRow, key: Buffer, due: Timestamp): void {
    this.heads.push({ row, key, due, requested: false, found: undefined })
    this.keyBytes += key.length
  }
}

export class Garbage {
  private readonly state: Shard
  /**
   * For each keyspace, a lower bound on the due time of its lists. The keyspace that was swept last
   * comes last.
   */
  private readonly oldest = new LazyMap<KeyspaceId, Timestamp>()
  /**
   * The GC points with which the state was loaded. `collectedBytes` lacks what they had passed, so
   * the sweeps of those lists add an estimate.
   */
  private readonly loadedPoints = new LazyMap<KeyspaceId, Timestamp>()
  private listedBytes = 0
  private writer = new ListWriter()
  private recent: RecentList[] = []
  /** Number of the last batch that the engine has written. */
  private writtenUpTo = 0
  /**
   * The sweep in progress. It stays set until the engine has deleted its rows or it is abandoned.
   */
  private sweep: Sweep | undefined
  /**
   * Number of the batch that deletes the swept rows: 0 = the sweep is still reading, Infinity = the
   * next batch.
   */
  private sweptBy = 0
  /** Right-hand shards that are still copying lists. No list may be deleted until they finish. */
  private readonly copyingChildren = new LazySet<ShardId>()

  constructor(state: Shard) {
    this.state = state
    for (const keyspace of state.gcPoints.keys()) this.oldest.set(keyspace, UNKNOWN)
    for (const [keyspace, point] of state.gcPoints)
      if (point > 0) this.loadedPoints.set(keyspace, point)
  }

  get isEmpty(): boolean {
    return this.oldest.size === 0
  }

  /** Whether a GC point has, or may have, reached a garbage list. */
  get isDue(): boolean {
    for (const [keyspace, from] of this.oldest) {
      if (from <= this.state.gcPoint(keyspace)) return true
    }
    return false
  }

  /**
   * Retains all lists until the right-hand shard `child` has copied its part. Abandons a sweep in
   * progress.
   */
  keepListsFor(child: ShardId): void {
    this.copyingChildren.add(child)
    if (this.sweptBy === 0 || this.sweptBy === Infinity) this.abandon()
  }

  /** Reports that the right-hand shard has copied its lists, or never will. */
  listsCopied(child: ShardId): void {
    this.copyingChildren.delete(child)
  }

  /** Whether a right-hand shard is still copying lists. */
  get isRetainedForSplit(): boolean {
    return this.copyingChildren.size > 0
  }

  /** Forgets the known due times, after lists were added that this replica did not write. */
  resetDueTimes(): void {
    for (const keyspace of this.state.gcPoints.keys()) this.oldest.set(keyspace, UNKNOWN)
  }

  /**
   * The keyspaces that may have garbage, each with the earliest time at which some may be due; 0 =
   * unknown until the next sweep.
   */
  dues(): Iterable<readonly [KeyspaceId, Timestamp]> {
    return this.oldest
  }

  /** The bytes that writes have added to the lists since the last call. */
  takeListedBytes(): number {
    const { listedBytes } = this
    this.listedBytes = 0
    return listedBytes
  }

  // ---- listing

  /**
   * Lists a new history row whose oldest version is `at` and whose last version was superseded at
   * `supersededAt`.
   */
  superseded(kind: HistoryKind, entry: HeadEntry, at: Timestamp, supersededAt: Timestamp): void {
    this.writer.history(kind, entry, at, supersededAt)
  }

  headWritten(entry: HeadEntry): void {
    this.writer.head(entry)
    if (this.sweep?.keyspace === entry.keyspace) this.sweep.rewritten?.add(entry.key)
  }

  /** Lists a new head, with timestamp `at`, that superseded no version. */
  created(entry: HeadEntry, at: Timestamp): void {
    this.writer.created(entry, at)
  }

  /** Reports that lists may be missing. No search for the changes so far relies on them. */
  listsLost(): void {
    this.state.listedSince = this.state.newestTimestamp
  }

  // ---- sweeping

  /**
   * Starts a sweep of a keyspace whose lists are due or unknown. The keyspaces take turns. Returns
   * undefined if there is nothing to do.
   */
  begin(): Sweep | undefined {
    if (this.sweep !== undefined || this.copyingChildren.size > 0) return undefined
    for (const [keyspace, from] of this.oldest) {
      if (from > this.state.gcPoint(keyspace)) continue
      this.oldest.delete(keyspace)
      this.oldest.set(keyspace, from)
      this.sweep = new Sweep(this.state, keyspace, from)
      this.sweptBy = 0
      return this.sweep
    }
    return undefined
  }

  /**
   * Processes the next list read from `sweep.bounds`, in order. Returns whether to continue with
   * the following one.
   * @throws MalformedBytes if the row is corrupt
   */
  take(sweep: Sweep, list: Row): boolean {
    if (this.sweep !== sweep) return false
    const { segment, descriptor } = this.state
    const { keyspace } = sweep
    const due = decodeGarbageKey(list.key)
    this.noneBefore(keyspace, due)
    if (due > this.state.gcPoint(keyspace)) return false
    for (const row of decodeGarbageList(list.value)) {
      if (!rangeContains(descriptor.range, row.token)) continue
      if (row.kind === 'created') continue
      if (row.kind === 'head') {
        sweep.addHead(row, headKey(segment, keyspace, row.token, row.key), due)
        continue
      }
      const key = historyKey(segment, keyspace, row.token, row.key, row.timestamp)
      sweep.delete(key)
      sweep.historyRows++
      if (row.kind === 'pointer') sweep.delete(largeKeyFor(key, row.timestamp))
    }
    sweep.delete(list.key)
    sweep.due = due
    return true
  }

  /** Reports that no lists follow those already processed. */
  takenAll(sweep: Sweep): void {
    if (this.sweep === sweep) this.noneBefore(sweep.keyspace, NONE)
  }

  /** Returns the keys of the head rows to read and pass to `fill`. */
  requestHeads(sweep: Sweep): Buffer[] {
    if (sweep.heads.length > 0) sweep.rewritten = new Set()
    for (const head of sweep.heads)
      head.requested = this.wholeHead(sweep.keyspace, head.row.key) === undefined
    sweep.awaited = sweep.heads.filter(({ requested }) => requested)
    return sweep.awaited.map(({ key }) => key)
  }

  /**
   * Supplies the next requested head rows, in order, as read with `neededBySweep`. Once the sweep
   * is full, none is awaited.
   * @throws MalformedBytes if a row is corrupt
   */
  fill(sweep: Sweep, values: readonly (Buffer | undefined)[], index?: IndexWriter): void {
    const { keyspace } = sweep
    sweep.awaited.splice(0, values.length).forEach((head, i) => {
      const value = values[i]
      if (value === undefined) return
      head.requested = sweep.fieldRows < FIELD_ROWS_MAX
      if (!head.requested) return
      const version = decodeHeadOrOutline(value, this.state.incarnation)
      const isCollected = this.state.isCollected(keyspace, version)
      head.found = {
        version: version.value === undefined ? version : withoutValue(version),
        timestamp: version.timestamp,
        valueBytes: storedBytes(version),
        fieldRows: isCollected ? sweep.fieldRowsOf(index, head.row.key, version) : [],
      }
    })
    if (sweep.fieldRows < FIELD_ROWS_MAX) return
    for (const head of sweep.awaited.splice(0)) head.requested = false
  }

  /** Schedules the sweep's deletes for the next batch. Returns whether there are any. */
  finish(sweep: Sweep): boolean {
    assert(sweep.awaited.length === 0, 'a sweep finished before its heads were read')
    if (this.sweep !== sweep) return false
    this.sweptBy = Infinity
    if (sweep.rows === 0) this.abandon()
    return sweep.rows > 0
  }

  /** Ends the sweep without deleting its rows. */
  abandon(): void {
    const { sweep } = this
    // The lists that it has taken remain in the engine.
    if (sweep !== undefined && sweep.rows > 0)
      this.oldest.set(sweep.keyspace, lesser(sweep.from, this.oldest.get(sweep.keyspace) ?? NONE))
    this.sweep = undefined
    this.forgetRecent()
  }

  /** Forgets a dropped keyspace, whose rows and lists are all deleted. Abandons a sweep of it. */
  forgetKeyspace(keyspace: KeyspaceId): void {
    if (this.sweep?.keyspace === keyspace) this.abandon()
    this.oldest.delete(keyspace)
    this.loadedPoints.delete(keyspace)
    this.recent = this.recent.filter((list) => list.keyspace !== keyspace)
  }

  // ---- the engine

  /**
   * Adds to write batch `sequence` the finished sweep's deletes and the lists of the garbage that
   * the batch creates.
   */
  stage(sequence: number, batch: WriteBatch, index?: IndexWriter): void {
    this.listedBytes += this.writer.bytes
    if (this.sweep !== undefined && this.sweptBy === Infinity) {
      this.stageSweep(this.sweep, batch, index)
      this.sweptBy = sequence
    }
    if (this.writer.isEmpty) return
    const { state } = this
    for (const { keyspace, due, bytes } of this.writer.lists()) {
      const serial = state.garbageLists++
      batch.put(garbageKey(state.segment, state.shard, keyspace, due, serial), bytes)
      this.recent.push({ sequence, keyspace, due })
      this.oldest.set(keyspace, lesser(this.oldest.get(keyspace) ?? NONE, due))
    }
    this.writer = new ListWriter()
  }

  /** Reports that the engine has written all batches up to `sequence`. */
  written(sequence: number): void {
    this.writtenUpTo = sequence
    if (this.sweptBy > 0 && this.sweptBy <= sequence) this.sweep = undefined
    this.forgetRecent()
  }

  private stageSweep(sweep: Sweep, batch: WriteBatch, index: IndexWriter | undefined): void {
    const { keyspace } = sweep
    assert(
      sweep.due <= this.state.gcPoint(keyspace),
      'swept garbage that the GC point has not reached',
    )
    for (const head of sweep.heads) this.stageHead(sweep, head, batch, index)
    for (const key of sweep.deletes) batch.delete(key)
    this.countDeleted(sweep, sweep.bytes + sweep.historyRows * this.state.meanRowBytes(keyspace))
  }

  private countDeleted({ keyspace, due }: Sweep, bytes: number): void {
    if (due <= (this.loadedPoints.get(keyspace) ?? 0)) this.state.collectedBytes += bytes
  }

  private stageHead(
    sweep: Sweep,
    head: ListedHead,
    batch: WriteBatch,
    index: IndexWriter | undefined,
  ): void {
    const { state, writer } = this
    const { keyspace, rewritten } = sweep
    const { row, due, requested } = head
    const entry = this.wholeHead(keyspace, row.key)
    if (entry !== undefined && sweep.fieldRows >= FIELD_ROWS_MAX) {
      writer.scheduleCheck(keyspace, row.token, row.key, row.timestamp, due)
      return
    }
    // A closed cache has dropped its entries, also those that the engine lacked.
    if (entry === undefined && (!requested || rewritten!.has(row.key) || state.heads.isClosed)) {
      writer.scheduleCheck(keyspace, row.token, row.key, row.timestamp, due)
      return
    }
    const present = entry ?? head.found
    const version = present?.version
    if (version?.timestamp !== row.timestamp) return
    if (state.isCollected(keyspace, version)) {
      batch.delete(head.key)
      this.countDeleted(sweep, present!.valueBytes)
      const place = { keyspace, key: row.key }
      if (index?.covers(keyspace) === true) index.table.delete(batch, state.segment, place)
      const fieldRows = entry ? sweep.fieldRowsOf(index, row.key, version) : head.found!.fieldRows
      deleteFieldRows(batch, state.segment, place, fieldRows)
      const pointer = pointerBy(state.large, present!)
      if (pointer !== undefined) batch.delete(largeKeyFor(head.key, pointer.at))
      const cached = state.heads.peek(keyspace, row.key)
      if (cached !== undefined) state.heads.drop(cached)
      return
    }
    const next = dueOfHead(version, due)
    assert(
      next !== undefined && next > due,
      () => `a head due at ${due} has the invalid next due time ${next}`,
    )
    writer.scheduleCheck(keyspace, row.token, row.key, row.timestamp, next)
  }

  /** A cached outline does not show its index rows. It is clean, so the engine has its version. */
  private wholeHead(keyspace: KeyspaceId, key: Key): HeadEntry | undefined {
    const entry = this.state.heads.peek(keyspace, key)
    return entry?.isOutline === true ? undefined : entry
  }

  /**
   * Records that a read found no list due before `due`. Recent lists that the read may have missed
   * still count.
   */
  private noneBefore(keyspace: KeyspaceId, due: Timestamp): void {
    // The keyspace was dropped while its lists were being read.
    if (!this.state.gcPoints.has(keyspace)) return
    let oldest = due
    for (const list of this.recent) {
      if (list.keyspace === keyspace) oldest = lesser(oldest, list.due)
    }
    if (oldest === NONE) this.oldest.delete(keyspace)
    else this.oldest.set(keyspace, oldest)
  }

  /**
   * Forgets the recent lists that the engine has written, because every future read will see them.
   */
  private forgetRecent(): void {
    if (this.sweep !== undefined || this.recent.length === 0) return
    this.recent = this.recent.filter(({ sequence }) => sequence > this.writtenUpTo)
  }
}

/** For the read of a sweep's heads: outlines suffice, except to find the rows of field indexes. */
export function neededBySweep(index: IndexWriter | undefined): NeedsValue {
  return (rowKey, stored) => {
    const { keyspace, key } = decodeHeadKey(rowKey)
    return !hasOutline(stored) || (index?.fields.of(keyspace, key).length ?? 0) > 0
  }
}

function lesser(a: Timestamp, b: Timestamp): Timestamp {
  return a < b ? a : b
}
