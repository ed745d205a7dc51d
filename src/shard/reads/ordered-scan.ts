/**
 * A node's part of a scan in key order: one page from all the replicas that it serves the scan
 * from. One iterator reads the key index, which all of them share, and the heads of its candidates
 * come from the scan cache or the head cache, or are fetched by key.
 *
 * The page states the key up to which it is complete. It ends when it is full or has used up its
 * work budget, so it may have no rows. Queries use the same loop (query-page.ts).
 */
import type { Key, Position } from '../../base/ids.ts'
import { insideRange } from '../../txn/locks.ts'
import type { TokenRange } from '../descriptor.ts'
import type { OrderedRead, ReadRow } from '../messages/request.ts'
import { indexBounds, INDEX_ROWS_PER_TRIP } from '../rows/index-rows.ts'
import type { KeyBounds } from '../rows/keys.ts'
import type { ShardState } from '../state/shard-state.ts'
import { firstOverlapping, intersectRanges } from '../token-ranges.ts'
import { isListedSince } from './change-lists.ts'
import { freezeHeads } from './dirty-heads.ts'
import type { IndexCache, ListIndex } from './index-listing.ts'
import {
  GROWTH,
  overlay,
  PageRows,
  SLACK_BYTES,
  sourceOf,
  withCachedHead,
  type Candidate,
  type EngineReads,
  type HeadSource,
  type ListedRow,
  type ScanHead,
} from './page-rows.ts'
import type { ReadLocked, ReadTooOld } from './reads.ts'

/** Work budget of a page, in index rows beyond those that a full page is expected to take. */
const INDEX_ROWS = 10_000
/** Index rows that a read takes beyond the expected number. */
const SLACK_ROWS = 16
/** The same for the first read, if every row is a candidate. */
const DENSE_SLACK_ROWS = 4
/** The most rows of the first read, if any share of them may be candidates. */
const PROBE_ROWS = 32
/** Maximum bytes of one read of the index, which matters for long keys. */
const INDEX_BYTES = 4 * SLACK_BYTES
/**
 * Up to this many candidates of a scan take their heads from the head cache, all in one event-loop
 * turn. More are fetched from the engine, which divides the work.
 */
const CACHED_HEADS_MAX = 256

/** One replica's state as of the turn in which the engine snapshot is taken. */
export interface FrozenShard {
  /** The requested tokens that the replica owns. */
  readonly ranges: readonly TokenRange[]
  readonly source: HeadSource
  readonly heads: readonly ScanHead[]
}

export interface OrderedPage {
  readonly rows: readonly ReadRow[]
  /** For a query: the position of each row. */
  readonly positions?: readonly Key[]
  /** For a count: the number of further rows between the two that it has. */
  readonly omitted?: number
  /** The last key or position that the page covers; undefined = all that were requested. */
  readonly completeTo: Key | undefined
}

/** Why the replica cannot serve the read yet, or at all. */
export function orderedObstacle(
  state: ShardState,
  read: OrderedRead,
): ReadLocked | ReadTooOld | undefined {
  const gcPoint = state.gcPoint(read.keyspace)
  if (read.at < gcPoint) return { kind: 'too-old', gcPoint }
  if (read.currentAt !== undefined) {
    const isUnchanged = state.lastChangeBy(read.currentAt) <= read.at
    return isUnchanged ? undefined : { kind: 'too-old', gcPoint: read.currentAt }
  }
  if (read.query !== undefined && read.mayWalk !== true && lacksChanges(state, read))
    return { kind: 'too-old', gcPoint: state.storedUpTo }
  const inScan = (position: Position): boolean => isInside(read, read.ranges, position)
  const lock = state.prepared.locks.exclusiveInside(read.keyspace, inScan, read.at)
  return lock && { kind: 'locked', holder: lock.holder, key: lock.key }
}

/** Keys that changed since T have lost their old index rows. Only the change index names them. */
export function lacksChanges(state: ShardState, { at }: OrderedRead): boolean {
  return state.storedUpTo > at && !isListedSince(state, at)
}

function isInside(read: OrderedRead, ranges: readonly TokenRange[], place: Position): boolean {
  const { token, key } = place
  return insideRange(read, key) && ranges.some(({ start, end }) => token >= start && token < end)
}

/** Take the engine snapshot in the same event-loop turn. */
export function freezeShard(state: ShardState, read: OrderedRead): FrozenShard {
  const ranges = intersectRanges(read.ranges, state.descriptor.range)
  const source = sourceOf(state, read.keyspace)
  const inScan = (position: Position): boolean => isInside(read, ranges, position)
  const limit = read.query === undefined ? read.limit : undefined
  return { ranges, source, heads: freezeHeads(state, source, read, inScan, limit) }
}

/** Finds the frozen shard that a token belongs to. */
export class Owners {
  private readonly ranges: readonly (TokenRange & { readonly source: HeadSource })[]

  constructor(shards: readonly FrozenShard[]) {
    this.ranges = shards
      .flatMap(({ ranges, source }) => ranges.map(({ start, end }) => ({ start, end, source })))
      .sort((a, b) => a.start - b.start)
  }

  sourceOf(token: number): HeadSource | undefined {
    const owner = this.ranges[firstOverlapping(this.ranges, token)]
    return owner !== undefined && owner.start <= token ? owner.source : undefined
  }

  /** An index row's segment is ignored, because a key's rows may be divided between two reads. */
  candidate({ token, key }: Position, position?: Key): Candidate | undefined {
    const source = this.sourceOf(token)
    return source && { token, key, source, position }
  }

  /** The same with what the scan cache has or wants of its head. */
  listedCandidate(listed: ListedRow, position?: Key): Candidate | ScanHead | undefined {
    const { token, key, head } = listed
    const source = this.sourceOf(token)
    if (source?.segment !== listed.segment || !('fetched' in listed))
      return source && { token, key, source, position }
    if (head === undefined) return { token, key, source, position, listed }
    return { token, key, source, head, past: undefined, position, listed }
  }
}

/** The part of an index that a page reads. In the key index, the position of a row is its key. */
interface IndexPart {
  readonly list: ListIndex
  readonly start: string
  readonly end: string
  readonly boundsOf: (start: string, end: string) => KeyBounds
  /** The start of the positions that follow this one. */
  readonly after: (position: Key) => string
  /** @param hasMore whether more rows may follow these */
  readonly candidatesOf: (
    rows: readonly ListedRow[],
    hasMore: boolean,
  ) => Listed | EngineReads<Listed>
}

/** What one read of an index has found. */
export interface Listed {
  readonly candidates: readonly Candidate[]
  /** The position up to which they are complete; undefined = the end of the range. */
  readonly last: Key | undefined
}

export function orderedPage(
  read: OrderedRead,
  shards: readonly FrozenShard[],
  rowsPerCandidate: number,
  cache: IndexCache,
): EngineReads<OrderedPage> {
  const owners = new Owners(shards)
  const frozen = shards.flatMap(({ heads }) => heads)
  return cache.page((list) =>
    indexPage(read, frozen, rowsPerCandidate, new PageRows(read, read.at), {
      list,
      start: read.start,
      end: read.end,
      boundsOf: (start, end) => indexBounds(read.keyspace, start as Key, end as Key),
      after: (key) => `${key}\0`,
      candidatesOf: (rows, hasMore) => ({
        candidates: rows.map((row) => owners.listedCandidate(row)).filter((it) => it !== undefined),
        last: hasMore ? rows.at(-1)!.key : undefined,
      }),
    }),
  )
}

/**
 * @param unlisted the candidates that the index may lack, in any order
 * @param rowsPerCandidate the expected number of index rows for each that is a candidate; the
 *   others belong to replicas that this node only follows. If it is unknown, the reads start small,
 *   and the caller bounds their work.
 */
export function* indexPage(
  read: OrderedRead,
  unlisted: readonly Candidate[],
  rowsPerCandidate: number | 'unknown',
  page: PageRows,
  index: IndexPart,
): EngineReads<OrderedPage> {
  const { reverse } = read
  const order = orderOf(read)
  const endAt = (completeTo: Key | undefined): OrderedPage => {
    const { rows, positions } = page
    return read.query === undefined ? { rows, completeTo } : { rows, positions, completeTo }
  }
  let { start, end } = index
  const isProbe = rowsPerCandidate === 'unknown'
  const slack = rowsPerCandidate === 1 ? DENSE_SLACK_ROWS : SLACK_ROWS
  let limit = isProbe
    ? Math.min(read.limit + SLACK_ROWS, PROBE_ROWS)
    : Math.min(Math.ceil(read.limit * rowsPerCandidate) + slack, INDEX_ROWS)
  for (let rowsLeft = isProbe ? Infinity : limit + INDEX_ROWS, last: Key | undefined; ;) {
    const range = {
      ...index.boundsOf(start, end),
      reverse,
      limit,
      maxBytes: INDEX_BYTES,
      rowsPerTrip: INDEX_ROWS_PER_TRIP,
    }
    const { rows, hasMore } = yield* index.list(range)
    const found = index.candidatesOf(rows, hasMore)
    const { candidates, last: completeTo } = 'next' in found ? yield* found : found
    const passed = last
    last = completeTo
    // Beyond `last`, the index may have rows that precede an unlisted candidate.
    const isReached = ({ key, position = key }: Candidate): boolean =>
      last === undefined || (reverse ? position >= last : position <= last)
    const reached = unlisted.filter(isReached)
    unlisted = unlisted.filter((candidate) => !isReached(candidate))
    page.last = page.lastPosition = undefined
    let next = overlay(candidates, reached, order)
    if (read.query === undefined && next.length <= CACHED_HEADS_MAX)
      next = next.map((candidate) => withCachedHead(candidate, read.at))
    const rowsBefore = page.rows.length
    const tookAll = yield* page.fetchAndTake(next)
    if (!tookAll) return endAt(lastOf(page) ?? passed)
    rowsLeft -= limit
    if (last === undefined || page.isFull || rowsLeft <= 0) return endAt(last)
    if (reverse) end = last
    else start = index.after(last)
    // What the missing rows take at the yield of the last read; infinite if that had none.
    const expected = (limit * (read.limit - page.rows.length)) / (page.rows.length - rowsBefore)
    const wanted = isProbe ? 2 * limit : Math.min(GROWTH * limit, Math.ceil(expected) + SLACK_ROWS)
    limit = Math.min(wanted, rowsLeft, INDEX_ROWS)
  }
}

function lastOf({ last, lastPosition }: PageRows): Key | undefined {
  return lastPosition ?? last?.key
}

/** Compares candidates in the order of the read. */
export function orderOf({ reverse }: OrderedRead): (a: Candidate, b: Candidate) => number {
  return reverse ? descending : ascending
}

function ascending(a: Candidate, b: Candidate): number {
  const first = a.position ?? a.key
  const second = b.position ?? b.key
  return first < second ? -1 : first === second ? 0 : 1
}

function descending(a: Candidate, b: Candidate): number {
  return ascending(b, a)
}
