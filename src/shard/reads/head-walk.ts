/**
 * Reads the heads of a query's tokens, in place of its index.
 *
 * An index lists all partitions of a node together, and no statistics say how many of the rows in
 * its range belong to one of them. A query of one partition therefore begins with the index, and
 * walks as many of the partition's heads as it has wasted index rows. Whichever ends first gives
 * the page, at a small multiple of the cost of the cheaper way.
 */
import { rangeAfter, reachedEnd, type Row, type ScanRange } from '../../storage/engine.ts'
import { insideRange } from '../../txn/locks.ts'
import type { OrderedRead } from '../messages/request.ts'
import { decodeHeadKey, keyspaceBounds, partitionBounds } from '../rows/keys.ts'
import { decodeHead } from '../rows/rows.ts'
import type { FrozenShard } from './ordered-scan.ts'
import type { EngineReads, EngineRequest, HeadSource, ScanHead } from './page-rows.ts'

/** Each read has twice the rows of the one before it, within these limits. */
const WALK_READ = { rowsMin: 32, rowsMax: 512, maxBytes: 1 << 20 }
/** A head that the index has led to makes up for this many of its rows. */
const ROWS_PER_HEAD = 2

/** Passes the stored heads of the read's keys to `visit`, a few at a time. */
export function* walkHeads(
  read: OrderedRead,
  shards: readonly FrozenShard[],
  visit: (heads: ScanHead[]) => EngineReads<void>,
): EngineReads<void> {
  const { keyspace, start, end } = read
  const { rowsMin, rowsMax, maxBytes } = WALK_READ
  const needsValue = (key: Buffer): boolean => insideRange(read, decodeHeadKey(key).key)
  for (const { ranges, source } of shards) {
    for (const tokens of ranges) {
      const bounds =
        tokens.end - tokens.start === 1
          ? partitionBounds(source.segment, keyspace, tokens.start, start, end)
          : keyspaceBounds('heads', source.segment, keyspace, tokens)
      let range: ScanRange = { ...bounds, limit: rowsMin, maxBytes, needsValue }
      for (;;) {
        const rows = (yield [range])[0]!
        yield* visit(rows.filter(({ key }) => needsValue(key)).map((row) => headOf(row, source)))
        if (reachedEnd(range, rows)) break
        range = { ...rangeAfter(range, rows.at(-1)!), limit: Math.min(2 * range.limit!, rowsMax) }
      }
    }
  }
}

function headOf(row: Row, source: HeadSource): ScanHead {
  const { token, key } = decodeHeadKey(row.key)
  return { token, key, source, head: decodeHead(row.value, source.incarnation), past: undefined }
}

/**
 * Returns undefined if the walk ends first.
 * @param isFinal whether a page spares later requests, each of which would begin the walk again
 */
export function* raceWithWalk<Page>(
  byIndex: EngineReads<Page>,
  walk: EngineReads<void>,
  isFinal: (page: Page) => boolean,
): EngineReads<Page | undefined> {
  let wasted = 0
  let walking: IteratorResult<EngineRequest, void> | undefined
  for (let step = byIndex.next(); ;) {
    if (step.done === true) {
      if (walking === undefined || isFinal(step.value)) return step.value
      while (walking.done !== true) walking = walk.next(yield walking.value)
      return undefined
    }
    const isOfRanges = 'length' in step.value
    while (isOfRanges && wasted > 0) {
      walking ??= walk.next()
      if (walking.done === true) return undefined
      const heads = yield walking.value
      wasted -= rowCount(heads)
      walking = walk.next(heads)
      if (walking.done === true) return undefined
    }
    const rows = yield step.value
    wasted += rowCount(rows) * (isOfRanges ? 1 : -ROWS_PER_HEAD)
    step = byIndex.next(rows)
  }
}

function rowCount(found: readonly Row[][]): number {
  return found.reduce((sum, rows) => sum + rows.length, 0)
}
