/** `DeleteRange` in a cluster: batched, applied exactly once, and limited in size. */
import assert from 'node:assert/strict'
import { RingKvError } from '../../../../src/base/errors.ts'
import type { Client } from '../../../../src/client/api/client.ts'
import { wire } from '../../../../src/net/wire/protobuf.ts'
import { createKeyspace } from '../../../../src/server/services/admin/keyspaces.ts'
import type { RigClient } from '../../../cluster/rig/rig-client.ts'
import { RigCluster } from '../../../cluster/rig/rig-cluster.ts'
import { RigSdk } from '../../../cluster/rig/rig-sdk.ts'

const KEYSPACE = 'ordered'
const keyspace = KEYSPACE

describe('a range delete', () => {
  let cluster: RigCluster
  let kv: Client
  let raw: RigClient

  const waitFor = <Result>(promise: Promise<Result>): Promise<Result> => cluster.waitFor(promise)

  beforeEach(async () => {
    cluster = await RigCluster.started({ nodes: 3, seed: 31, settings: { initialShards: 2 } })
    const partition = { kind: wire.PartitionRule.Kind.KIND_ALL }
    const request = new wire.CreateKeyspaceRequest({ name: KEYSPACE, partition })
    await waitFor(createKeyspace(cluster.node(1).node, request))
    kv = await new RigSdk(cluster).connect('ada')
    raw = cluster.client(2)
  })

  afterEach(() => cluster.assertHealthy())

  async function fill(prefix: string, count: number): Promise<void> {
    const entries = Array.from({ length: count }, (_, i) => ({ key: `${prefix}${i}`, value: 'v' }))
    await waitFor(kv.batchPut(entries, { keyspace }))
  }

  async function countOf(prefix: string): Promise<number> {
    const counting = async (): Promise<number> => {
      const keys = new Set<string>()
      for await (const { key } of kv.scan({ keyspace, prefix, keysOnly: true })) keys.add(key)
      return keys.size
    }
    return waitFor(counting())
  }

  const askRaw = (header: wire.WriteHeader.$Properties, prefix: string) => {
    const bytes = { partitionOf: Buffer.from('any'), prefix: Buffer.from(prefix) }
    return raw.ask({ deleteRange: { header, keyspace, ...bytes } })
  }

  it('removes the range and leaves adjacent keys', async () => {
    await fill('a:', 3)
    await fill('b:', 5)
    const result = await waitFor(kv.deleteRange({ keyspace, partitionOf: 'b', prefix: 'b:' }))
    assert.equal(result.deleted, 5)
    assert.deepEqual([await countOf('a:'), await countOf('b:')], [3, 0])
    const none = await waitFor(kv.deleteRange({ keyspace, partitionOf: 'b', prefix: 'b:' }))
    assert.equal(none.deleted, 0)
  })

  it('removes a long range in batches', async () => {
    await fill('long:', 2_300)
    await fill('other', 1)
    const result = await waitFor(
      kv.deleteRange({ keyspace, partitionOf: 'x', start: 'long:', end: 'long;' }),
    )
    assert.equal(result.deleted, 2_300)
    assert.deepEqual([await countOf('long:'), await countOf('other')], [0, 1])
    for (const shard of cluster.shards) await cluster.assertEqualReplicas(shard)
  })

  it('is rejected if the range is too long for one call, also on a retry', async () => {
    await fill('long:', 1_100)
    const header = raw.header()
    for (const resent of [false, true]) {
      await assert.rejects(waitFor(askRaw({ ...header, resent }, 'long:')), (error: unknown) => {
        assert(error instanceof RingKvError)
        assert.equal(error.code, 'TXN_TOO_LARGE')
        assert.match(error.message, /at most 1024/)
        return true
      })
    }
    assert.equal(await countOf('long:'), 1_100)
  })

  it('is applied once, even if retried after new writes to the range', async () => {
    await fill('b:', 4)
    const header = raw.header()
    const first = await waitFor(askRaw(header, 'b:'))
    assert.deepEqual([first.rangeDeleted!.deleted, first.rangeDeleted!.counted], [4, true])
    await fill('b:', 1_100)
    const again = await waitFor(askRaw({ ...header, resent: true }, 'b:'))
    assert.equal(again.rangeDeleted!.counted ?? false, false)
    assert.equal(again.rangeDeleted!.timestamp, first.rangeDeleted!.timestamp)
    assert.equal(await countOf('b:'), 1_100)
  })
})
