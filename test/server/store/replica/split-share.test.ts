import assert from 'node:assert/strict'
import { keyOfText, keyspaceId, segment } from '../../../../src/base/ids.ts'
import { shareAbove } from '../../../../src/server/store/replica/split-share.ts'
import { headKey } from '../../../../src/shard/rows/keys.ts'
import { openRocksEngine } from '../../../../src/storage/rocks-engine.ts'
import { WriteBatch } from '../../../../src/storage/write-batch.ts'
import { TemporaryDirectory } from '../../../storage/temporary-directory.ts'

const directories = new TemporaryDirectory()
after(() => directories.removeAll())

describe('the share of large values that a split moves to the right-hand shard', () => {
  const extent = { segment: segment(1), range: { start: 0, end: 100 } }
  const use = { keyspace: keyspaceId(1), keys: 100, bytes: 100 * 5000, historyBytes: 0 }

  for (const [where, tokenOf, share] of [
    ['all over the range', (i: number) => i, 0.3],
    ['on one token below', () => 5, 0],
    ['on one token above', () => 80, 1],
  ] as const) {
    it(`is ${share} if they are located ${where}`, async () => {
      const engine = await openRocksEngine({ path: directories.make(), createIfMissing: true })
      const batch = new WriteBatch()
      for (let i = 0; i < 100; i++) {
        batch.put(
          headKey(extent.segment, use.keyspace, tokenOf(i), keyOfText(`k${i}`)),
          Buffer.alloc(5000),
        )
      }
      await engine.write(batch)
      await engine.flush()
      // The engine's size estimates include this value but none of the others.
      const newest = headKey(extent.segment, use.keyspace, tokenOf(99), keyOfText('k99'))
      await engine.write(new WriteBatch().put(newest, Buffer.alloc(200_000)))
      assert.equal(await shareAbove(engine, extent, use, 70).finally(() => engine.close()), share)
    })
  }
})
