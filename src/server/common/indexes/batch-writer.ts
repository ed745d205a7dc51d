/**
 * Writes an engine batch whose rows do not all fit in memory: the copies of the heads that it
 * replaces (shard/rows/former-heads.ts) and further index rows (shard/rows/index-batches.ts) go
 * into batches around it. A crash between them leaves only rows that no reader sees.
 */
import { assert } from '../../../base/assert.ts'
import { formerHeadsOf, type FormerHead } from '../../../shard/rows/former-heads.ts'
import { partsOf } from '../../../shard/rows/index-batches.ts'
import { INDEX_STATE_KEY, largeKeyFor } from '../../../shard/rows/keys.ts'
import { targetOf } from '../../../shard/rows/large-rows.ts'
import { versionOfHead } from '../../../shard/rows/rows.ts'
import type { Engine, EngineReader } from '../../../storage/engine.ts'
import { WriteBatch } from '../../../storage/write-batch.ts'
import { outlineOf } from '../../../versions/row-block.ts'

/** Bytes of former heads that are read at once. */
const SLICE_BYTES = 1 << 20

/** @param engine has the rows as they are stored */
export function writeBatch(engine: Engine, batch: WriteBatch): Promise<void> {
  if (formerHeadsOf(batch) !== undefined) return writeWithFormerHeads(engine, batch)
  const parts = partsOf(batch)
  return parts === undefined ? engine.write(batch) : writeInOrder(engine, parts)
}

async function writeWithFormerHeads(engine: Engine, batch: WriteBatch): Promise<void> {
  const { copied, indexed } = formerHeadsOf(batch)!
  const before = engine.snapshot()
  try {
    for (const heads of slicesOf(copied)) {
      const rows = await read(before, heads)
      const copies = new WriteBatch()
      heads.forEach(({ key, at }, i) => {
        const row = rows[i]
        assert(row !== undefined, () => `the engine lacks the superseded head at ${at}`)
        copies.put(largeKeyFor(key, at), row)
      })
      await engine.write(copies)
    }
    await writeInOrder(engine, partsOf(batch) ?? [batch])
    for (const heads of slicesOf(indexed)) {
      const rows = await read(before, heads)
      const deletes = new WriteBatch()
      // A collected head may have been deleted, together with its index rows.
      heads.forEach(({ deleteRows }, i) => rows[i] && deleteRows(rows[i], deletes))
      await engine.write(deletes)
    }
  } finally {
    await before.close()
  }
}

async function writeInOrder(engine: Engine, batches: Iterable<WriteBatch>): Promise<void> {
  for (const batch of batches) {
    // An empty write would not let the event loop turn.
    await (batch.size > 0 ? engine.write(batch) : engine.get(INDEX_STATE_KEY))
  }
}

function* slicesOf<Head extends FormerHead>(heads: readonly Head[]): Generator<Head[]> {
  for (let next = 0; next < heads.length;) {
    const from = next
    for (let bytes = 0; next < heads.length && bytes < SLICE_BYTES;) bytes += heads[next++]!.bytes
    yield heads.slice(from, next)
  }
}

/** The rows with the values of the heads; undefined for one that the engine does not have. */
async function read(
  engine: EngineReader,
  heads: readonly FormerHead[],
): Promise<(Buffer | undefined)[]> {
  const stored = await engine.multiGet(heads.map(({ key }) => key))
  return Promise.all(
    heads.map(async ({ key, at }, i) => {
      const target = stored[i] && targetOf(key, stored[i])
      const row = target ? await engine.get(target.key) : stored[i]
      return row && outlineOf(versionOfHead(row)).timestamp === at ? row : undefined
    }),
  )
}
