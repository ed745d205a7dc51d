import assert from 'node:assert/strict'
import RocksDB from 'rocksdb-native'
import sinon from 'sinon'
import { keyOfText, timestamp } from '../../../../src/base/ids.ts'
import { SnapshotTransfer } from '../../../../src/server/store/snapshot/transfer.ts'
import { largeKey, metaKey, TABLE, type KeyBounds } from '../../../../src/shard/rows/keys.ts'
import { replicaRanges } from '../../../../src/shard/snapshot.ts'
import { decodeMeta } from '../../../../src/shard/state/meta-row.ts'
import { openRocksEngine } from '../../../../src/storage/rocks-engine.ts'
import { WriteBatch } from '../../../../src/storage/write-batch.ts'
import {
  KEYSPACE,
  operationId,
  put,
  SHARD,
  TestReplica,
  TestShard,
  write,
} from '../../../shard/replica.ts'
import { MemoryStore } from '../../../storage/memory/memory-engine.ts'
import { TemporaryDirectory } from '../../../storage/temporary-directory.ts'

const CHUNKS = 6

const unpaced = (_: number, to: number): Promise<number> => Promise.resolve(to)

describe('a snapshot transfer', () => {
  const directories = new TemporaryDirectory()
  after(() => {
    sinon.restore()
    directories.removeAll()
  })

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

  it('loads few large rows at once, even after many of the smallest', async () => {
    const shard = new TestShard()
    shard.one(write(operationId(1), put('k', 'small')))
    const batch = new WriteBatch().put(metaKey(SHARD), shard.machine.metaBytes())
    const place = { token: 0, key: keyOfText('k') }
    for (let at = 1; at <= 200; at++) {
      const key = largeKey(shard.machine.segment, KEYSPACE, place, timestamp(at))
      batch.put(key, Buffer.alloc(2048))
    }
    const engine = await openRocksEngine({ path: directories.make(), createIfMissing: true })
    await engine.write(batch)
    const iterators = sinon.spy(RocksDB.prototype, 'iterator')
    const transfer = await SnapshotTransfer.of(engine.snapshot(), SHARD)
    let bytes = 0
    for await (const chunk of transfer.streamFrom(0, unpaced, () => Promise.resolve()).chunks)
      bytes += chunk.length
    await transfer.close()
    await engine.close()
    assert(bytes > 200 * 2048)
    const atOnce = iterators.args.flatMap(([options]) =>
      options.gte[0] === TABLE.large ? [options.capacity] : [],
    )
    assert.equal(Math.max(...atOnce), 32)
  })
})
