/**
 * Deletes orphaned rows: those of snapshots that were never installed and of replicas that were
 * removed. A snapshot's rows are always written to a fresh segment. A segment that no replica
 * references is therefore garbage as a whole, and one seek per segment is enough to find it.
 */
import { segment, type Segment } from '../../../base/ids.ts'
import { SEGMENT_BYTES, SEGMENT_OFFSET, TABLE, type KeyBounds } from '../../../shard/rows/keys.ts'
import type { Engine } from '../../../storage/engine.ts'
import { WriteBatch } from '../../../storage/write-batch.ts'

/** Reports that these ranges, with about `bytes` of rows, have been deleted. */
export type RangesDeleted = (ranges: readonly KeyBounds[], bytes: number) => void

/** Deletes all rows of segments that are not in `live`. Returns the greatest segment found. */
export async function sweepSegments(
  engine: Engine,
  live: ReadonlySet<Segment>,
  deleted: RangesDeleted,
): Promise<number> {
  let greatest = 0
  const ranges: KeyBounds[] = []
  for (const table of Object.values(TABLE)) {
    if (table === TABLE.meta) continue
    let gte = bound(table, 0)
    const lt = Buffer.from([table + 1])
    for (;;) {
      const [row] = await engine.iterate({ gte, lt, limit: 1 })
      if (row === undefined) break
      const found = row.key.readUInt32BE(SEGMENT_OFFSET)
      greatest = Math.max(greatest, found)
      gte = bound(table, found + 1)
      if (!live.has(segment(found))) ranges.push({ gte: bound(table, found), lt: gte })
    }
  }
  if (ranges.length > 0) await deleteRanges(engine, ranges)
  // Their size is unknown: the engine's estimates omit large values.
  deleted(ranges, Infinity)
  return greatest
}

/** Deletes all rows of one segment, and returns their ranges. */
export async function discardSegment(engine: Engine, garbage: Segment): Promise<KeyBounds[]> {
  const ranges = Object.values(TABLE)
    .filter((table) => table !== TABLE.meta)
    .map((table) => ({ gte: bound(table, garbage), lt: bound(table, garbage + 1) }))
  await deleteRanges(engine, ranges)
  return ranges
}

function deleteRanges(engine: Engine, ranges: readonly KeyBounds[]): Promise<void> {
  const batch = new WriteBatch()
  for (const { gte, lt } of ranges) batch.deleteRange(gte, lt)
  return engine.write(batch)
}

function bound(table: number, from: number): Buffer {
  const key = Buffer.alloc(SEGMENT_OFFSET + SEGMENT_BYTES)
  key[0] = table
  key.writeUInt32BE(from, SEGMENT_OFFSET)
  return key
}
