/**
 * A node's part of a scan in key order: one page from all the replicas that it serves the scan
 * from. One iterator reads the key index, which all of them share, and the heads of its candidates
 * are fetched by key.
 *
 * The page states the key up to which it is complete. It ends when it is full or has used up its
 * work budget, so it may have no rows.
 */
import type { Key } from '../../base/ids.ts'
import { reachedEnd } from '../../storage/engine.ts'
import { insideRange } from '../../txn/locks.ts'
import type { TokenRange } from '../descriptor.ts'
import type { OrderedRead, ReadRow } from '../messages/request.ts'
import { decodeIndexRow, indexBounds, INDEX_ROWS_PER_TRIP } from '../rows/index-rows.ts'
import type { ShardState } from '../state/shard-state.ts'
import { firstOverlapping, intersectRanges } from '../token-ranges.ts'
import {
  freezeHeads,
  GROWTH,
  overlay,
  PageRows,
  SLACK_BYTES,
  sourceOf,
  type Candidate,
  type EngineReads,
  type HeadSource,
  type Position,
  type ScanHead,
} from './page-rows.ts'
import type { ReadLocked, ReadTooOld } from './reads.ts'

/** Work budget of a page, in index rows beyond those that a full page is expected to take. */
const INDEX_ROWS = 10_000
/** Index rows that the first read takes beyond the expected number. */
const SLACK_ROWS = 16
/** Maximum bytes of one read of the index, which matters for long keys. */
const INDEX_BYTES = 4 * SLACK_BYTES

/** One replica's state as of the turn in which the engine snapshot is taken. */
export interface FrozenShard {
  /** The requested tokens that the replica owns. */
  readonly ranges: readonly TokenRange[]
  readonly source: HeadSource
  readonly heads: readonly ScanHead[]
}

export interface OrderedPage {
  readonly rows: readonly ReadRow[]
  /** The last key that the page covers; undefined = it covers all that were requested. */
  readonly completeTo: Key | undefined
}

/** Why the replica cannot serve the read yet, or at all. */
export function orderedObstacle(
  state: ShardState,
  read: OrderedRead,
): ReadLocked | ReadTooOld | undefined {
  const gcPoint = state.gcPoint(read.keyspace)
  if (read.at < gcPoint) return { kind: 'too-old', gcPoint }
  const inScan = ({ key }: Position): boolean => insideRange(read, key)
  const lock = state.prepared.locks.exclusiveInside(read.keyspace, inScan, read.at)
  return lock && { kind: 'locked', holder: lock.holder, key: lock.key }
}

/** Take the engine snapshot in the same event-loop turn. */
export function freezeShard(state: ShardState, read: OrderedRead): FrozenShard {
  const ranges = intersectRanges(read.ranges, state.descriptor.range)
  const source = sourceOf(state, read.keyspace)
  const inScan = ({ token, key }: Position): boolean =>
    insideRange(read, key) && ranges.some(({ start, end }) => token >= start && token < end)
  return { ranges, source, heads: freezeHeads(state, source, read, inScan) }
}

/**
 * @param rowsPerCandidate the expected number of index rows for each that belongs to `shards`; the
 *   others belong to replicas that this node only follows
 */
export function* orderedPage(
  read: OrderedRead,
  shards: readonly FrozenShard[],
  rowsPerCandidate: number,
): EngineReads<OrderedPage> {
  const { keyspace, reverse } = read
  const order = reverse ? descending : ascending
  const owners = shards
    .flatMap(({ ranges, source }) => ranges.map(({ start, end }) => ({ start, end, source })))
    .sort((a, b) => a.start - b.start)
  const page = new PageRows(read, read.at)
  let frozen = shards.flatMap(({ heads }) => heads)
  let { start, end } = read
  let limit = Math.min(Math.ceil(read.limit * rowsPerCandidate) + SLACK_ROWS, INDEX_ROWS)
  for (let rowsLeft = limit + INDEX_ROWS; ;) {
    const range = {
      ...indexBounds(keyspace, start, end),
      reverse,
      limit,
      maxBytes: INDEX_BYTES,
      rowsPerTrip: INDEX_ROWS_PER_TRIP,
    }
    const stored = (yield [range])[0]!
    const rows = stored.map(decodeIndexRow)
    const last = reachedEnd(range, stored) ? undefined : rows.at(-1)!
    const candidates: Candidate[] = []
    // The row's segment is ignored, because a key's rows may be divided between two reads.
    for (const { token, key } of rows) {
      const owner = owners[firstOverlapping(owners, token)]
      if (owner !== undefined && owner.start <= token)
        candidates.push({ token, key, source: owner.source })
    }
    // Beyond `last`, the index may name keys that precede a dirty head.
    const isReached = (head: Position): boolean => last === undefined || order(head, last) <= 0
    const reached = frozen.filter(isReached)
    frozen = frozen.filter((head) => !isReached(head))
    const tookAll = yield* page.fetchAndTake(overlay(candidates, reached, order))
    if (!tookAll) return { rows: page.rows, completeTo: page.last!.key }
    rowsLeft -= limit
    if (last === undefined || page.isFull || rowsLeft <= 0)
      return { rows: page.rows, completeTo: last?.key }
    page.last = last
    if (reverse) end = last.key
    else start = `${last.key}\0` as Key
    limit = Math.min(limit * GROWTH, rowsLeft)
  }
}

function ascending(a: Position, b: Position): number {
  return a.key < b.key ? -1 : a.key > b.key ? 1 : 0
}

function descending(a: Position, b: Position): number {
  return ascending(b, a)
}
