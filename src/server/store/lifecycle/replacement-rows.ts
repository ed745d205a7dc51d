/**
 * Converts the rows of a lost shard's replica into those of its replacement shard
 * (shard/replacement-shard.ts). The last batch is the commit point: it changes everything that
 * startup reads. After a crash before it, the lost shard is intact, and the conversion starts over.
 */
import { assert } from '../../../base/assert.ts'
import type { ShardId, Timestamp } from '../../../base/ids.ts'
import type { Descriptor } from '../../../shard/descriptor.ts'
import { replacementMeta, ownRowsOf, versionsOutside } from '../../../shard/replacement-shard.ts'
import { metaKey, stagedMetaKey, underShard } from '../../../shard/rows/keys.ts'
import { decodeMeta, encodeMeta } from '../../../shard/state/meta-row.ts'
import { scanPages, type Engine } from '../../../storage/engine.ts'
import { WriteBatch } from '../../../storage/write-batch.ts'

const PAGE = { limit: 1000, maxBytes: 2 ** 20 }

/**
 * The engine must hold everything that the replica has applied, and nothing may write to the shard
 * any more. Returns the replacement's `meta` row, once it is durable.
 */
export async function convertToReplacement(
  engine: Engine,
  lost: ShardId,
  replacement: Descriptor,
  at: Timestamp,
): Promise<Buffer> {
  const stored = await engine.get(metaKey(lost))
  assert(stored !== undefined, () => `shard ${lost} has no rows on this node`)
  const before = decodeMeta(stored)
  // An earlier attempt may have copied rows that have since been deleted.
  const cleanup = new WriteBatch()
  for (const { gte, lt } of ownRowsOf(before, replacement.shard)) cleanup.deleteRange(gte, lt)
  await engine.write(cleanup)
  const owned = ownRowsOf(before, lost)
  for (const bounds of owned) {
    for await (const rows of scanPages(engine, { ...bounds, ...PAGE })) {
      const batch = new WriteBatch()
      for (const { key, value } of rows) batch.put(underShard(key, replacement.shard), value)
      await engine.write(batch)
    }
  }
  const meta = encodeMeta(replacementMeta(before, replacement, at))
  const last = new WriteBatch().delete(metaKey(lost)).delete(stagedMetaKey(lost))
  for (const { gte, lt } of [...owned, ...versionsOutside(before, replacement)])
    last.deleteRange(gte, lt)
  await engine.write(last.put(metaKey(replacement.shard), meta))
  await engine.flush()
  return meta
}
