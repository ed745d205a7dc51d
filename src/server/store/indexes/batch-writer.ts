/**
 * Writes an engine batch whose rows do not all fit in memory: its large
 * values (shard/rows/around-batch.ts) and further index rows (shard/rows/index-batches.ts) go
 * into batches around it. A crash between them leaves only rows that no reader sees.
 */
import { assert } from '../../../base/assert.ts'
import { workAround, type FormerHead } from '../../../shard/rows/around-batch.ts'
import { partsOf } from '../../../shard/rows/index-batches.ts'
import { INDEX_STATE_KEY, largeKeyFor } from '../../../shard/rows/keys.ts'
import { targetOf } from '../../../shard/rows/large-rows.ts'
import { versionOfHead } from '../../../shard/rows/rows.ts'
import type { Engine, EngineReader } from '../../../storage/engine.ts'
import { WriteBatch } from '../../../storage/write-batch.ts'
import { outlineOf } from '../../../versions/row-block.ts'

/** Bytes of values that are read or written at once. */
const SLICE_BYTES = 1 << 20

/** @param engine has the rows as they are stored */
export function writeBatch(engine: Engine, batch: WriteBatch): Promise<void> {
  if (workAround(batch) !== undefined) return writeWithValues(engine, batch)
  const parts = partsOf(batch)
  return parts === undefined ? engine.write(batch) : writeInOrder(engine, parts)
}

async function writeWithValues(engine: Engine, batch: WriteBatch): Promise<void> {
  const { ahead, copied, indexed } = workAround(batch)!
  const before = engine.snapshot()
  try {
    for (const rows of slicesOf(ahead)) {
      const puts = new WriteBatch()
      for (const { key, encode } of rows) puts.put(key, encode())
      await engine.write(puts)
    }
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

function* slicesOf<Head extends { readonly bytes: number }>(
  heads: readonly Head[],
): Generator<Head[]> {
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
