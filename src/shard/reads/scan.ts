/**
 * MVCC range scans at a snapshot timestamp T. The plan freezes the dirty heads, and the caller
 * takes the engine snapshot in the same event-loop turn. Together they are the state at one applied
 * index, even for pages that are read after later entries have been applied.
 *
 * A scan across partitions passes every head of the shard, unless the key index shows that its
 * range has few keys. It then sorts those by token, and fetches their heads.
 *
 * A page ends when it is full or has used up its work budget. The budget does not shrink with the
 * row limit, so a small limit costs no extra pages behind rows that the scan does not return:
 * tombstones, expired rows, keys outside the range, and keys created after T.
 */
import { byPosition, type Position, type Segment, type Timestamp } from '../../base/ids.ts'
import { rangeAfter, reachedEnd, rowBytes, type Row } from '../../storage/engine.ts'
import { insideRange } from '../../txn/locks.ts'
import type { TokenRange } from '../descriptor.ts'
import type { Read, ReadReply } from '../messages/request.ts'
import { decodeIndexRow, indexBounds, INDEX_ROWS_PER_TRIP } from '../rows/index-rows.ts'
import {
  decodeHeadKey,
  headKey,
  keyspaceBounds,
  partitionBounds,
  type KeyBounds,
} from '../rows/keys.ts'
import { hasOutline } from '../rows/large-rows.ts'
import type { ShardState } from '../state/shard-state.ts'
import type { DenseRanges } from './dense-ranges.ts'
import { freezeHeads } from './dirty-heads.ts'
import {
  CONCURRENT_GETS,
  GROWTH,
  headsPerTrip,
  overlay,
  PageRows,
  SLACK_BYTES,
  sourceOf,
  type Candidate,
  type EngineReads,
  type HeadSource,
  type ScanHead,
} from './page-rows.ts'
import type { ReadElsewhere, ReadLocked, ReadTooOld } from './reads.ts'

export type ScanRead = Extract<Read, { kind: 'scan' }>
export type ScanPage = Extract<ReadReply, { kind: 'page' }>
export type ScanPlanResult =
  | { readonly kind: 'plan'; readonly plan: ScanPlan }
  | ReadLocked
  | ReadTooOld
  | ReadElsewhere

/** Engine rows that the first read of a page takes beyond the row limit. */
const SLACK_ROWS = 32
/** The same in one partition, where only deleted and expired keys are passed. */
const PARTITION_SLACK_ROWS = 2
/** Work budget of a page of one partition, in engine rows. */
const PARTITION_ROWS = 10_000
/** The same across partitions. It is lower because the gateway reads many shards for one page. */
const RING_ROWS = 1000
/** A range with fewer index rows than this is read through the index, however small the shard. */
const CANDIDATES_MIN = 64
/** Each page reads all index rows of the range again, so there may be only this many per row. */
const CANDIDATES_PER_ROW = 16
const CANDIDATES_MAX = 20_000
const CANDIDATE_BYTES_MAX = 2 << 20

/** @param at the snapshot timestamp; exclusive locks prepared at or below it block the scan */
export function planScan(
  state: ShardState,
  read: ScanRead,
  at: Timestamp,
  denseRanges: DenseRanges | undefined,
): ScanPlanResult {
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
  const source = sourceOf(state, read.keyspace)
  const frozen = freezeHeads(state, source, { ...read, at }, inScan)
  const plan = new ScanPlan(
    { ...read, at },
    wanted,
    source,
    frozen.sort(orderOf(read)),
    denseRanges,
  )
  return { kind: 'plan', plan }
}

/** Builds one page. */
class ScanPlan {
  private readonly read: ScanRead
  private readonly range: TokenRange
  private readonly source: HeadSource
  /** In scan order. */
  private readonly frozen: readonly ScanHead[]
  /** Undefined = the key index cannot be used. */
  private readonly denseRanges: DenseRanges | undefined
  private frozenMerged = 0
  private readonly found: PageRows

  constructor(
    read: ScanRead,
    range: TokenRange,
    source: HeadSource,
    frozen: readonly ScanHead[],
    denseRanges: DenseRanges | undefined,
  ) {
    this.read = read
    this.range = range
    this.source = source
    this.frozen = frozen
    this.denseRanges = denseRanges
    this.found = new PageRows(read, read.at)
  }

  *page(): EngineReads<ScanPage> {
    const candidates = yield* this.candidates()
    if (candidates === undefined) return yield* this.walk()
    const tookAll = yield* this.found.fetchAndTake(overlay(candidates, this.frozen, byPosition))
    return this.endAt(tookAll ? undefined : this.found.last)
  }

  /** The keys in the key index that the scan covers; undefined if walking the heads is cheaper. */
  private *candidates(): EngineReads<Candidate[] | undefined> {
    const { read, source, denseRanges } = this
    const { keyspace, start, end } = read
    if (denseRanges === undefined || read.token !== undefined || start + end === '')
      return undefined
    const perPage = Math.min(Math.max(read.limit * CANDIDATES_PER_ROW, RING_ROWS), CANDIDATES_MAX)
    const limit = Math.min(Math.max(Math.floor(source.keys / 2), CANDIDATES_MIN), perPage)
    if (denseRanges.exceeds(read, limit)) return undefined
    const range = {
      ...indexBounds(keyspace, start, end),
      limit,
      maxBytes: CANDIDATE_BYTES_MAX,
      rowsPerTrip: INDEX_ROWS_PER_TRIP,
    }
    const rows = (yield [range])[0]!
    if (!reachedEnd(range, rows)) {
      denseRanges.add(read, limit)
      return undefined
    }
    return rows
      .map(decodeIndexRow)
      .filter((row) => row.segment === source.segment && covers(read, this.range, row))
      .map(({ token, key }) => ({ token, key, source }))
  }

  /**
   * The first read is sized for the row limit, and suffices if the keys are live. Further reads
   * grow geometrically. A long page first takes a sample, to learn the size of its heads.
   */
  private *walk(): EngineReads<ScanPage> {
    const { read, found } = this
    const budget = read.token === undefined ? RING_ROWS : PARTITION_ROWS
    let rowsLeft = Math.max(read.limit, budget) + SLACK_ROWS
    const perTrip = headsPerTrip(read, this.source)
    const slack = read.token === undefined ? SLACK_ROWS : PARTITION_SLACK_ROWS
    const areSmall = this.source.bytes * CONCURRENT_GETS < this.source.keys * SLACK_BYTES
    let range = {
      ...boundsOf(this.source.segment, read, this.range),
      reverse: read.reverse,
      limit: perTrip > CONCURRENT_GETS ? SLACK_ROWS : read.limit + slack,
      rowsPerTrip: areSmall ? CONCURRENT_GETS : SLACK_ROWS,
      maxBytes: read.maxBytes + SLACK_BYTES,
      // A scan across partitions also passes keys outside [start, end).
      needsValue: (key: Buffer, stored: Buffer) =>
        !(read.keysOnly && hasOutline(stored)) && covers(read, this.range, decodeHeadKey(key)),
    }
    for (;;) {
      const rows = (yield [range])[0]!
      const lastRow = reachedEnd(range, rows) ? undefined : rows.at(-1)
      const tookAll = yield* found.take(this.merge(rows, lastRow))
      if (!tookAll) return this.endAt(found.last)
      if (lastRow === undefined) return this.endAt(undefined)
      found.last = positionOf(lastRow)
      rowsLeft -= rows.length
      const maxBytes = rows.reduce((left, row) => left - rowBytes(row), range.maxBytes)
      if (found.isFull || rowsLeft <= 0 || maxBytes <= 0) return this.endAt(found.last)
      const limit = Math.min(Math.max(range.limit * GROWTH, read.limit), rowsLeft)
      const fitting = (rows.length * maxBytes) / (range.maxBytes - maxBytes)
      const rowsPerTrip = Math.max(SLACK_ROWS, Math.min(fitting >> 2, perTrip))
      range = { ...rangeAfter(range, lastRow), limit, maxBytes, rowsPerTrip }
    }
  }

  private endAt(next: Position | undefined): ScanPage {
    return { kind: 'page', rows: this.found.rows, readAt: this.read.at, next }
  }

  /**
   * Overlays the frozen heads on the engine's heads, up to and including `lastRow`. Without one,
   * the engine has no further rows, and all remaining frozen heads follow.
   */
  private merge(rows: readonly Row[], lastRow: Row | undefined): ScanHead[] {
    const { frozen, source } = this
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
      const head = this.found.decode(row, source)
      heads.push({ token, key, source, head, past: undefined })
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
  return reverse === true ? descending : byPosition
}

function descending(a: Position, b: Position): number {
  return byPosition(b, a)
}
