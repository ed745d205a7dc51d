/** Small writes overtake the large ones of other clients. */
import assert from 'node:assert/strict'
import type { RigClient } from '../rig/rig-client.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import type { RigNode } from '../rig/rig-node.ts'
import { splitShard } from '../rig/split-shard.ts'
import { shardId } from '../../../src/base/ids.ts'
import { TRANSACTION_TIMING } from '../../../src/txn/round.ts'

const LARGE = 'x'.repeat(500_000)

describe('a burst of large writes', () => {
  let cluster: RigCluster
  let leader: RigNode
  let other: RigClient

  beforeEach(async () => {
    cluster = await RigCluster.started({
      nodes: 3,
      seed: 7,
      settings: { initialShards: 1 },
    })
    leader = cluster.leader(cluster.shards[0]!).node
    other = Object.assign(cluster.client(leader.id), { peer: 'other' })
    await cluster.waitFor(other.put('first', 'v'))
  })

  afterEach(() => cluster.assertHealthy())

  const burst = (client: RigClient, count = 16): Promise<number[]> =>
    Promise.all(Array.from({ length: count }, (_, i) => client.put(`{t}${i}`, LARGE)))

  /** How many of the large writes have an earlier timestamp. */
  const behind = (timestamp: number, large: number[]): number =>
    large.filter((each) => each < timestamp).length

  it('is overtaken by another client, but not by its own, and keeps its order', async () => {
    const client = cluster.client(leader.id)
    const [large, own, small] = await cluster.waitFor(
      Promise.all([burst(client), client.put('own', 'v'), other.put('small', 'v')]),
    )
    assert.deepEqual([behind(small, large), behind(own, large)], [2, 16])
    assert.deepEqual(large, large.toSorted())
  })

  it('is not overtaken on one of its keys, also through another node', async () => {
    const client = cluster.client(cluster.nodes.find((node) => node !== leader)!.id)
    const [large, , small] = await cluster.waitFor(
      Promise.all([burst(client), client.put('{t}15', 'last'), client.put('small', 'v')]),
    )
    assert(behind(small, large) < 16)
    assert.equal(await cluster.waitFor(other.get('{t}15')), 'last')
  })

  it('is not overtaken by the deletion of a range', async () => {
    const client = cluster.client(leader.id)
    const large = burst(client)
    const deleteRange = {
      header: client.header(),
      prefix: Buffer.from('{t}'),
      partitionOf: Buffer.from('{t}'),
    }
    await cluster.waitFor(Promise.all([large, client.ask({ deleteRange })]))
    assert.equal(await cluster.waitFor(other.get('{t}15')), undefined)
  })

  it('is not overtaken by a resolve of one of its writes', async () => {
    const client = cluster.client(leader.id)
    const [header, key] = [client.header(), Buffer.from('last')]
    const [, { written }, { resolve }] = await cluster.waitFor(
      Promise.all([
        burst(client),
        client.ask({ put: { header, key, value: { string: LARGE } } }),
        client.ask({ resolve: { id: header.id, keys: [{ key }] } }),
      ]),
    )
    assert(written?.timestamp)
    assert.equal(resolve?.timestamp, written.timestamp)
  })

  for (const gateway of ['its leader', 'another node']) {
    it(`delays a transaction through ${gateway} beyond the vote timeout, but does not abort it`, async () => {
      await splitShard(cluster, cluster.shards[0]!)
      await cluster.time.pass(2_000)
      leader = cluster.leader(leader.shardOf('{t}')).node
      const elsewhere = ['a', 'b', 'c', 'd', 'e', 'f'].find(
        (key) => leader.shardOf(key) !== leader.shardOf('{t}'),
      )!
      for (const node of cluster.all)
        node.diskLatencyMs = (operation) => (operation === 'write' ? 200 : 0.2)
      const node = cluster.nodes.find((each) => (each === leader) === (gateway === 'its leader'))!
      const client = Object.assign(cluster.client(node.id), { peer: 'other' })
      const uploads = burst(cluster.client(leader.id), 12)
      const then = ['{t}', elsewhere].map((key) => ({
        put: { key: Buffer.from(key), value: { string: LARGE.slice(-50_000) } },
      }))
      const startMs = cluster.time.nowMs
      await cluster.waitFor(
        client.ask({ timeoutMs: 10_000, transact: { header: client.header(), then } }),
      )
      assert(cluster.time.nowMs - startMs > 2 * TRANSACTION_TIMING.voteTimeoutMs)
      await cluster.waitFor(uploads)
    })
  }

  it('is not held up by another shard that cannot commit', async () => {
    const stuck = { bytes: new Uint8Array(8 << 20) }
    leader.node.store.commitBacklog.add(shardId(99), stuck)
    assert.equal(new Set(await cluster.waitFor(burst(other))).size, 16)
  })

  it('is rejected once the disk is full, even if the log is stuck', async () => {
    const settings = { initialShards: 1, replicas: 1, diskReserve: 1 << 20 }
    cluster = await RigCluster.started({ nodes: 1, seed: 7, settings })
    leader = cluster.node(1)
    other = cluster.client(1)
    await cluster.waitFor(other.put('first', 'v'))
    leader.node.store.commitBacklog.add(cluster.shards[0]!, { bytes: new Uint8Array(8 << 20) })
    const rejected = assert.rejects(other.put('large', LARGE), { code: 'DISK_FULL' })
    await cluster.time.pass(100)
    leader.reportedFreeBytesMax = 1
    await cluster.waitFor(rejected)
  })

  it('completes on the next leader if it waits on one that is deposed', async () => {
    cluster.network.isolate(leader.id)
    const written = burst(other)
    await cluster.time.pass(1500)
    assert.equal(leader.node.store.commitBacklog.largeBytes, 0)
    cluster.network.heal()
    assert.equal(new Set(await cluster.waitFor(written)).size, 16)
  })
})
