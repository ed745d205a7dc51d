import assert from 'node:assert/strict'
import { keyOfText, keyspaceId, segment, shardId, timestamp } from '../../../../src/base/ids.ts'
import type { KvReplica } from '../../../../src/server/store/replica/kv-replica.ts'
import { ShardSizes } from '../../../../src/server/store/maintenance/shard-sizes.ts'
import { wire } from '../../../../src/net/wire/protobuf.ts'
import { createKeyspace, dropKeyspace } from '../../../../src/server/services/admin/keyspaces.ts'
import { headKey, historyKey } from '../../../../src/shard/rows/keys.ts'
import { openRocksEngine } from '../../../../src/storage/rocks-engine.ts'
import { WriteBatch } from '../../../../src/storage/write-batch.ts'
import { RigCluster } from '../../../cluster/rig/rig-cluster.ts'
import { TemporaryDirectory } from '../../../storage/temporary-directory.ts'

const MIB = 2 ** 20
const iterate = () => Promise.resolve([])

describe('shard sizes', () => {
  let asked: number
  let keys: number
  let end: number
  let bytes: number
  let serving: Map<number, boolean>
  let sizes: ShardSizes

  beforeEach(() => {
    asked = 0
    end = 2 ** 32
    keys = 1
    bytes = MIB
    serving = new Map()
    sizes = new ShardSizes(
      {
        iterate,
        approximateSize: () => {
          asked++
          return Promise.resolve(bytes / 3)
        },
      },
      (shard) => (serving.has(shard) ? replica(shard) : undefined),
    )
  })

  /** A replica with one keyspace: three ranges of rows. */
  function replica(shard: number): KvReplica {
    const meta = {
      segment: 1,
      descriptor: { shard, range: { start: 0, end } },
      gcPoints: new Map([[1, 0]]),
    }
    return {
      shard: shardId(shard),
      serving: serving.get(shard),
      machine: {
        internals: { meta: () => meta },
        usage: () => [{ keyspace: 1, keys, bytes, historyBytes: 0 }],
        liveUsage: () => ({ usage: [{ keyspace: 1, keys, bytes, historyBytes: 0 }] }),
      },
    } as unknown as KvReplica
  }

  function enqueue(shard: number, leads = true): void {
    serving.set(shard, leads)
    sizes.enqueue(replica(shard))
  }

  const changed = (): number[] => sizes.takeChanged().map(({ shard }) => shard)

  it('need no engine call for an empty shard', async () => {
    keys = bytes = 0
    for (let shard = 1; shard <= 100; shard++) enqueue(shard)
    await sizes.measureNext()
    assert.equal(asked, 0)
    keys = 1
    bytes = MIB
    enqueue(1)
    await sizes.measureNext()
    assert.equal(sizes.bytesOf(shardId(1)), MIB)
    assert.deepEqual(changed(), [1])
  })

  it('include a split token for a large shard', async () => {
    // The bytes are distributed evenly between two tokens.
    const [from, to] = [2 ** 30, 2 ** 31]
    const tokenIn = (bound: Buffer): number => bound.readUInt32BE(bound.length - 4)
    const large = new ShardSizes(
      {
        iterate,
        approximateSize: (gte, lt) => {
          // The end of the ring is the first token of the next keyspace.
          const [low, high] = [tokenIn(gte), tokenIn(lt) || 2 ** 32]
          const share = (Math.min(high, to) - Math.max(low, from)) / (to - from)
          return Promise.resolve(Math.max(0, share) * 200 * MIB)
        },
      },
      replica,
    )
    serving.set(1, true)
    keys = 10_000
    large.enqueue(replica(1))
    await large.measureNext()
    const middle = (from + to) / 2
    assert.ok(
      Math.abs(large.splitTokenOf(shardId(1)) - middle) < 2 ** 22,
      `${large.splitTokenOf(shardId(1))}`,
    )
  })

  it('include large values that the engine omits, assuming an even distribution', async () => {
    const ofRows = new ShardSizes({ iterate, approximateSize: () => Promise.resolve(MIB) }, replica)
    bytes = 900 * MIB
    serving.set(1, true)
    ofRows.enqueue(replica(1))
    await ofRows.measureNext()
    assert.deepEqual(
      [ofRows.bytesOf(shardId(1)), ofRows.splitTokenOf(shardId(1))],
      [bytes, 2 ** 31],
    )
    end = 2 ** 31
    ofRows.enqueue(replica(1))
    await ofRows.measureNext()
    assert.equal(ofRows.splitTokenOf(shardId(1)), 2 ** 30, 'after a split that left it the counts')
  })

  it('are measured once per active shard, and reported once', async () => {
    enqueue(1)
    enqueue(1)
    await sizes.measureNext()
    assert.equal(sizes.bytesOf(shardId(1)), MIB)
    assert.deepEqual(changed(), [1])
    await sizes.measureNext()
    assert.deepEqual([asked, changed()], [3, []])
  })

  it('are not reported after a small change', async () => {
    enqueue(1)
    await sizes.measureNext()
    changed()
    bytes += 2 ** 15
    enqueue(1)
    await sizes.measureNext()
    assert.deepEqual(changed(), [])
    bytes *= 2
    enqueue(1)
    await sizes.measureNext()
    assert.deepEqual(changed(), [1])
  })

  it('are measured a few per round, until all shards are done', async () => {
    for (let shard = 1; shard <= 40; shard++) enqueue(shard)
    const rounds: number[] = []
    for (let round = 0; round < 4; round++) {
      await sizes.measureNext()
      rounds.push(changed().length)
    }
    assert.deepEqual(rounds, [16, 16, 8, 0])
  })

  it('are measured only on the leader, and dropped with the replica', async () => {
    enqueue(1)
    await sizes.measureNext()
    enqueue(2, false)
    await sizes.measureNext()
    assert.deepEqual(changed(), [1])
    sizes.enqueue(replica(1))
    serving.delete(1)
    await sizes.measureNext()
    assert.equal(sizes.bytesOf(shardId(1)), 0)
  })

  it('do not throw when the engine fails', async () => {
    const failing = new ShardSizes(
      { iterate, approximateSize: () => Promise.reject(new Error('closed')) },
      replica,
    )
    enqueue(1)
    failing.enqueue(replica(1))
    await failing.measureNext()
    assert.equal(failing.bytesOf(shardId(1)), 0)
  })
})

describe('the size of a shard with history', () => {
  const directories = new TemporaryDirectory()
  after(() => directories.removeAll())

  /** Measures 1,000 keys of 3 kB, and 900 MiB of history that is spread over these tokens. */
  async function measured(tokenOf: (version: number) => number, keys = 1000) {
    const engine = await openRocksEngine({ path: directories.make(), createIfMissing: true })
    const [own, keyspace, key] = [segment(1), keyspaceId(1), keyOfText('key')]
    const batch = new WriteBatch()
    for (let i = 0; i < 1000; i++)
      batch.put(headKey(own, keyspace, i * 2 ** 22, key), Buffer.alloc(60))
    for (let i = 0; i < 10_000; i++)
      batch.put(historyKey(own, keyspace, tokenOf(i), key, timestamp(i + 1)), Buffer.alloc(30))
    await engine.write(batch)
    await engine.flush()
    const descriptor = { range: { start: 0, end: 2 ** 32 } }
    const usage = [{ keyspace, keys, bytes: keys * 3000, historyBytes: 900 * MIB }]
    const machine = {
      internals: { meta: () => ({ segment: own, descriptor, gcPoints: new Map([[1, 0]]) }) },
      usage: () => usage,
      liveUsage: () => ({ usage }),
    }
    const replica = { shard: shardId(1), serving: true, machine } as unknown as KvReplica
    const sizes = new ShardSizes(engine, () => replica)
    sizes.enqueue(replica)
    await sizes.measureNext()
    await engine.close()
    return {
      bytes: sizes.bytesOf(replica.shard),
      middle: sizes.splitTokenOf(replica.shard) / 2 ** 32,
    }
  }

  for (const keys of [1000, 0]) {
    it(`includes large versions, and splits at their median, with ${keys} live keys`, async () => {
      const { bytes, middle } = await measured((i) => Math.floor((i / 10_000) * 2 ** 30), keys)
      assert.equal(bytes, keys * 3000 + 900 * MIB)
      assert(Math.abs(middle - 1 / 8) < 0.01, `the split is at ${middle} of the ring`)
    })
  }

  it('has no split token if nearly all of it is the history of one key', async () => {
    assert.deepEqual(await measured(() => 2 ** 31), { bytes: 3_000_000 + 900 * MIB, middle: 0 })
  })
})

describe('node and shard reports', () => {
  it('show zero bytes for a shard that was emptied', async () => {
    const cluster = await RigCluster.started({ nodes: 3 })
    const [{ node }, client, name] = [cluster.node(1), cluster.client(1), 'files']
    const total = async (): Promise<number> => {
      await cluster.time.pass(60_000)
      const { shards } = await cluster.waitFor(node.membership.placement.reports())
      return shards.reduce((sum, { approximateBytes }) => sum + approximateBytes, 0)
    }
    await cluster.waitFor(createKeyspace(node, new wire.CreateKeyspaceRequest({ name })))
    const put = { keyspace: name, key: Buffer.from('k'), value: { string: 'x'.repeat(200_000) } }
    await cluster.waitFor(client.ask({ put: { ...put, header: client.header() } }))
    assert((await total()) >= 200_000, 'the value counts')
    await cluster.waitFor(dropKeyspace(node, new wire.DropKeyspaceRequest({ name })))
    assert.equal(await total(), 0)
  })

  it('are available at every node, whichever node leads placement', async () => {
    const cluster = await RigCluster.started({ nodes: 4, settings: { replicas: 3 } })
    const client = cluster.client(4)
    for (let i = 0; i < 100; i++) await cluster.waitFor(client.put(`key-${i}`, 'x'.repeat(5_000)))
    const leader = cluster.running.find(({ node }) => node.store.placement?.serving === true)!
    await cluster.time.pass(5_000)
    for (const crashed of [false, true]) {
      if (crashed) {
        cluster.crash(leader.id)
        await cluster.ready()
        await cluster.time.pass(20_000)
      }
      for (const { node } of cluster.running) {
        const { nodes, shards, notLeader } = await cluster.waitFor(
          node.membership.placement.reports(),
        )
        assert.equal(notLeader, false)
        assert.deepEqual(
          nodes.map((report) => report.node).sort(),
          cluster.running.map(({ id }) => id),
        )
        for (const { memoryBytes, diskTotalBytes } of nodes) {
          assert.equal(memoryBytes, 2 ** 30)
          assert(diskTotalBytes > 0)
        }
        const total = shards.reduce((sum, { approximateBytes }) => sum + approximateBytes, 0)
        assert(total > 300_000, `${total} bytes in ${shards.length} shards`)
      }
    }
    cluster.assertHealthy()
  })
})
