/**
 * Deletes orphaned rows: those of snapshots that were never installed and of replicas that were
 * removed. A snapshot's rows are always written to a fresh segment. A segment that no replica
 * references is therefore garbage as a whole, and one seek per segment is enough to find it.
 */
import { segment, shardId, type Segment, type ShardId } from '../../../base/ids.ts'
import {
  SEGMENT_BYTES,
  SEGMENT_OFFSET,
  shardTableBounds,
  TABLE,
  tableBounds,
  type KeyBounds,
} from '../../../shard/rows/keys.ts'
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

/**
 * Deletes the garbage lists of all shards but those in `needed`. A parent's
 * lists outlive its other rows until its right-hand shards have copied them, and a crash can come
 * before their deletion.
 */
export async function sweepGarbageLists(
  engine: Engine,
  needed: readonly { readonly segment: Segment; readonly shard: ShardId }[],
): Promise<void> {
  const kept = new Set(needed.map(({ segment, shard }) => `${segment}/${shard}`))
  const ranges: KeyBounds[] = []
  for (let rest = tableBounds('garbage'); ;) {
    const [row] = await engine.iterate({ ...rest, limit: 1 })
    if (row === undefined) break
    const found = segment(row.key.readUInt32BE(SEGMENT_OFFSET))
    const shard = shardId(row.key.readUInt32BE(SEGMENT_OFFSET + SEGMENT_BYTES))
    const lists = shardTableBounds('garbage', found, shard)
    if (!kept.has(`${found}/${shard}`)) ranges.push(lists)
    rest = { gte: lists.lt, lt: rest.lt }
  }
  if (ranges.length > 0) await deleteRanges(engine, ranges)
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
