import assert from 'node:assert/strict'
import { SnapshotTransfer } from '../../../../src/server/store/snapshot/transfer.ts'
import { metaKey, type KeyBounds } from '../../../../src/shard/rows/keys.ts'
import { replicaRanges } from '../../../../src/shard/snapshot.ts'
import { decodeMeta } from '../../../../src/shard/state/meta-row.ts'
import { WriteBatch } from '../../../../src/storage/write-batch.ts'
import { SHARD, TestReplica } from '../../../shard/replica.ts'
import { MemoryStore } from '../../../storage/memory/memory-engine.ts'

const CHUNKS = 6

describe('a snapshot transfer', () => {
  it('resumes at any chunk, without keeping buffers that would pin pool slabs', async () => {
    const engine = new MemoryStore().open()
    const meta = new TestReplica().engine.get(metaKey(SHARD))!
    const [{ gte }] = replicaRanges(decodeMeta(meta)) as [KeyBounds]
    const batch = new WriteBatch().put(metaKey(SHARD), meta)
    for (let i = 0; i < CHUNKS; i++) {
      batch.put(Buffer.concat([gte, Buffer.from([0x80, 0xf0 + i])]), Buffer.alloc(2 ** 20, i))
    }
    await engine.write(batch)
    const transfer = await SnapshotTransfer.of(engine.snapshot(), SHARD)
    const chunksFrom = async (first: number) => {
      const unpaced = (_: number, to: number) => Promise.resolve(to)
      const { chunks } = transfer.streamFrom(first, unpaced, () => Promise.resolve())
      const all: Buffer[] = []
      for await (const chunk of chunks) all.push(Buffer.from(chunk))
      return all
    }
    const all = await chunksFrom(0)
    assert.equal(all.length, CHUNKS)
    for (let first = 1; first < CHUNKS; first++) {
      assert(Buffer.concat(await chunksFrom(first)).equals(Buffer.concat(all.slice(first))))
    }
    const kept = [...transfer['starts'].values()].flatMap((start) => Object.values(start))
    assert(kept.length > 0 && !kept.some((field) => ArrayBuffer.isView(field)))
    await transfer.close()
  })
})
