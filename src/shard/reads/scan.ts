/**
 * MVCC range scans at a snapshot timestamp T. The plan freezes the dirty heads, and the caller
 * takes the engine snapshot in the same event-loop turn. Together they are the state at one applied
 * index, even for pages that are read after later entries have been applied.
 *
 * A head at or below T is the result for its key. For a newer head, the version at T is looked up
 * in history: either in the frozen state, or with one short range read of the engine snapshot per
 * key.
 *
 * A page ends when it is full or has used up its work budget. The budget does not shrink with the
 * row limit, so a small limit costs no extra pages behind rows that the scan does not return:
 * tombstones, expired rows, keys outside the range, and keys created after T.
 */
import type { Key, Segment, Timestamp } from '../../base/ids.ts'
import { rangeAfter, reachedEnd, rowBytes, type Row, type ScanRange } from '../../storage/engine.ts'
import { insideRange } from '../../txn/locks.ts'
import { timestampOf, unpackVersion, type PackedVersion } from '../../versions/packed-version.ts'
import { valueBytes } from '../../versions/value-codec.ts'
import type { Version } from '../../versions/version.ts'
import type { TokenRange } from '../descriptor.ts'
import {
  decodeHeadKey,
  headKey,
  historyAtOrBelow,
  keyspaceBounds,
  partitionBounds,
  type KeyBounds,
} from '../rows/keys.ts'
import { readRowOf } from './read-rows.ts'
import { pastVersionAt, type ReadElsewhere, type ReadLocked, type ReadTooOld } from './reads.ts'
import type { Read, ReadReply, ReadRow } from '../messages/request.ts'
import { newestAtOrBelow, type HistoryVersion } from '../rows/history-rows.ts'
import { decodeHead } from '../rows/rows.ts'
import { versionAt, type ShardState } from '../state/shard-state.ts'

export type ScanRead = Extract<Read, { kind: 'scan' }>
export type ScanPage = Extract<ReadReply, { kind: 'page' }>
export type ScanPlanResult =
  { readonly kind: 'plan'; readonly plan: ScanPlan } | ReadLocked | ReadTooOld | ReadElsewhere

interface Position {
  readonly token: number
  readonly key: Key
}

/** A head and its position. */
interface ScanHead extends Position {
  readonly head: PackedVersion
  /**
   * If the head is newer than the scan: the version at the scan's timestamp, if the engine may lack
   * it.
   */
  readonly past: HistoryVersion | undefined
}

/** Estimated bytes of a row in a response, excluding key and value. */
const ROW_BYTES = 64
/** Engine rows that the first read of a page takes beyond the row limit. */
const SLACK_ROWS = 32
/** Engine bytes that a page may read beyond its byte limit, for the overhead of rows. */
const SLACK_BYTES = 1 << 18
/** Work budget of a page of one partition, in engine rows. */
const PARTITION_ROWS = 10_000
/** The same across partitions. It is lower because the gateway reads many shards for one page. */
const RING_ROWS = 1000
/** Work budget of a page, in history lookups. Each one opens an iterator. */
const LOOKUPS = 1000
/** Maximum lookups in flight. Each may return a value of any size, which is unknown beforehand. */
const CONCURRENT_LOOKUPS = 16
/** Factor by which each further read for the same page is larger than the previous one. */
const GROWTH = 4

/** @param at the snapshot timestamp; exclusive locks prepared at or below it block the scan */
export function planScan(state: ShardState, read: ScanRead, at: Timestamp): ScanPlanResult {
  const gcPoint = state.gcPoint(read.keyspace)
  if (at < gcPoint) return { kind: 'too-old', gcPoint }
  const { range } = state.descriptor
  if (read.token !== undefined && (read.token < range.start || read.token >= range.end)) {
    return { kind: 'stale-epoch' }
  }
  const wanted = wantedOf(range, read)
  const inScan = (each: Position): boolean => covers(read, wanted, each)
  const block = state.prepared.locks.exclusiveInside(read.keyspace, inScan, at)
  if (block !== undefined) return { kind: 'locked', holder: block.holder, key: block.key }
  const frozen: ScanHead[] = []
  for (const entry of state.heads.dirty()) {
    if (entry.keyspace !== read.keyspace || !inScan(entry)) continue
    const { token, key, packed: head } = entry
    if (head === undefined) continue
    frozen.push({ token, key, head, past: timestampOf(head) > at ? entry.pastAt(at) : undefined })
  }
  return { kind: 'plan', plan: new ScanPlan(state, read, at, gcPoint, frozen.sort(orderOf(read))) }
}

/**
 * A computation that needs engine rows. It yields ranges, and the caller resumes it with the rows
 * of each range, all from one engine snapshot.
 */
export type EngineReads<Result> = Generator<readonly ScanRange[], Result, readonly Row[][]>

/** Builds one page. */
export class ScanPlan {
  private readonly read: ScanRead
  private readonly at: Timestamp
  private readonly gcPoint: Timestamp
  private readonly segment: Segment
  private readonly incarnation: string
  private readonly range: TokenRange
  /** In scan order. */
  private readonly frozen: readonly ScanHead[]
  private frozenMerged = 0
  private readonly rows: ReadRow[] = []
  private bytes = 0
  /** The last position that the page covers. */
  private last: Position | undefined
  private lookupsLeft: number
  /** Bytes of history rows that the page may still read. */
  private lookupBytesLeft: number
  /** Minimum number of heads whose history lookups are issued together. */
  private lookAhead = 1

  constructor(
    state: ShardState,
    read: ScanRead,
    at: Timestamp,
    gcPoint: Timestamp,
    frozen: readonly ScanHead[],
  ) {
    this.read = read
    this.at = at
    this.gcPoint = gcPoint
    this.segment = state.segment
    this.incarnation = state.incarnation
    this.range = wantedOf(state.descriptor.range, read)
    this.frozen = frozen
    this.lookupsLeft = Math.max(read.limit, LOOKUPS)
    this.lookupBytesLeft = read.maxBytes + SLACK_BYTES
  }

  /**
   * The first read is sized for the row limit, and suffices if the keys are live. Further reads
   * grow geometrically.
   */
  *page(): EngineReads<ScanPage> {
    const { read } = this
    const budget = read.token === undefined ? RING_ROWS : PARTITION_ROWS
    let rowsLeft = Math.max(read.limit, budget) + SLACK_ROWS
    let range = {
      ...boundsOf(this.segment, read, this.range),
      reverse: read.reverse,
      limit: read.limit + SLACK_ROWS,
      maxBytes: read.maxBytes + SLACK_BYTES,
      // A scan across partitions also passes keys outside [start, end).
      needsValue: (key: Buffer) => covers(read, this.range, decodeHeadKey(key)),
    }
    for (;;) {
      const rows = (yield [range])[0]!
      const lastRow = reachedEnd(range, rows) ? undefined : rows.at(-1)
      const tookAll = yield* this.take(this.merge(rows, lastRow))
      if (!tookAll) return this.endAt(this.last)
      if (lastRow === undefined) return this.endAt(undefined)
      this.last = positionOf(lastRow)
      rowsLeft -= rows.length
      const maxBytes = rows.reduce((left, row) => left - rowBytes(row), range.maxBytes)
      if (this.isFull || rowsLeft <= 0 || maxBytes <= 0) return this.endAt(this.last)
      const limit = Math.min(range.limit * GROWTH, rowsLeft)
      range = { ...rangeAfter(range, lastRow), limit, maxBytes }
    }
  }

  private get isFull(): boolean {
    return this.rows.length >= this.read.limit || this.bytes >= this.read.maxBytes
  }

  private endAt(next: Position | undefined): ScanPage {
    return { kind: 'page', rows: this.rows, readAt: this.at, next }
  }

  /** Adds the live versions of `heads` to the page. Returns false if the page ends before them. */
  private *take(heads: readonly ScanHead[]): EngineReads<boolean> {
    // Results of the lookups that were issued ahead, last one first.
    let history: Row[][] = []
    for (const [index, head] of heads.entries()) {
      if (this.isFull) return false
      let version = this.versionOf(head)
      if (version === 'in-engine') {
        if (history.length === 0) {
          if (this.lookupsLeft === 0 || this.lookupBytesLeft <= 0) return false
          history = [...(yield this.nextLookups(heads, index))].reverse()
          for (const row of history.flat()) this.lookupBytesLeft -= rowBytes(row)
        }
        const [row] = history.pop()!
        version = pastVersionAt(newestAtOrBelow(row?.value, this.at, this.incarnation), this.at)
      }
      this.last = { token: head.token, key: head.key }
      if (version?.value === undefined) continue
      const bytes = this.read.keysOnly ? 0 : valueBytes(version.value)
      this.bytes += head.key.length + ROW_BYTES + bytes
      this.rows.push(this.row(head, version))
    }
    return true
  }

  /** The lookups for the heads from index `from` on, as far as they are likely to be needed. */
  private nextLookups(heads: readonly ScanHead[], from: number): ScanRange[] {
    const wanted = Math.max(this.read.limit - this.rows.length, this.lookAhead)
    const lookups = heads
      .slice(from, from + wanted)
      .filter(({ head, past }) => timestampOf(head) > this.at && past === undefined)
      .slice(0, Math.min(this.lookupsLeft, CONCURRENT_LOOKUPS))
    this.lookupsLeft -= lookups.length
    this.lookAhead = Math.min(this.lookAhead * GROWTH, LOOKUPS)
    return lookups.map((head) => this.lookup(head))
  }

  private row(head: ScanHead, version: Version): ReadRow {
    const row = readRowOf(this.read.keyspace, head.key, version, this.incarnation)
    return this.read.keysOnly ? { ...row, value: undefined } : row
  }

  private versionOf({ head, past }: ScanHead): Version | undefined | 'in-engine' {
    if (timestampOf(head) <= this.at) {
      return versionAt(unpackVersion(head, this.incarnation), this.at, this.gcPoint)
    }
    return past === undefined ? 'in-engine' : pastVersionAt(past, this.at)
  }

  private lookup({ token, key }: ScanHead): ScanRange {
    const bounds = historyAtOrBelow(this.segment, this.read.keyspace, token, key, this.at)
    return { ...bounds, limit: 1 }
  }

  /**
   * Overlays the frozen heads on the engine's heads, up to and including `lastRow`. Without one,
   * the engine has no further rows, and all remaining frozen heads follow.
   */
  private merge(rows: readonly Row[], lastRow: Row | undefined): ScanHead[] {
    const { frozen } = this
    const order = orderOf(this.read)
    const heads: ScanHead[] = []
    for (const row of rows) {
      const position = positionOf(row)
      let isReplaced = false
      while (this.frozenMerged < frozen.length) {
        const head = frozen[this.frozenMerged]!
        const distance = order(head, position)
        if (distance > 0) break
        isReplaced = distance === 0
        heads.push(head)
        this.frozenMerged += 1
      }
      if (isReplaced || !covers(this.read, this.range, position)) continue
      // Spreading `position` here would cost more than all other work per row.
      const { token, key } = position
      const head = decodeHead(row.value, this.incarnation)
      heads.push({ token, key, head, past: undefined })
    }
    return lastRow === undefined ? heads.concat(frozen.slice(this.frozenMerged)) : heads
  }
}

function wantedOf({ start, end }: TokenRange, { until = end }: ScanRead): TokenRange {
  return { start, end: until > start ? Math.min(end, until) : end }
}

function boundsOf(segment: Segment, read: ScanRead, range: TokenRange): KeyBounds {
  const { keyspace, token, start, end, after } = read
  const bounds =
    token === undefined
      ? keyspaceBounds('heads', segment, keyspace, range)
      : partitionBounds(segment, keyspace, token, start, end)
  if (after === undefined) return bounds
  const afterKey = headKey(segment, keyspace, after.token, after.key)
  if (read.reverse === true) {
    return { gte: bounds.gte, lt: Buffer.compare(afterKey, bounds.lt) < 0 ? afterKey : bounds.lt }
  }
  const nextKey = Buffer.concat([afterKey, Buffer.alloc(1)])
  return { gte: Buffer.compare(nextKey, bounds.gte) > 0 ? nextKey : bounds.gte, lt: bounds.lt }
}

function covers(read: ScanRead, range: TokenRange, position: Position): boolean {
  const { token, key } = position
  if (read.token === undefined ? token < range.start || token >= range.end : token !== read.token) {
    return false
  }
  if (read.after !== undefined && orderOf(read)(position, read.after) <= 0) return false
  return insideRange(read, key)
}

function positionOf(row: Row): Position {
  const { token, key } = decodeHeadKey(row.key)
  return { token, key }
}

/** Compares positions in the order in which the scan visits them. */
function orderOf({ reverse }: ScanRead): (a: Position, b: Position) => number {
  return reverse === true ? descending : ascending
}

function descending(a: Position, b: Position): number {
  return ascending(b, a)
}

function ascending(a: Position, b: Position): number {
  if (a.token !== b.token) return a.token - b.token
  if (a.key === b.key) return 0
  return a.key < b.key ? -1 : 1
}
