/** A read-only cross-shard transaction leaves no record, so a resent copy is executed again. */
import assert from 'node:assert/strict'
import { wire } from '../../../src/net/wire/protobuf.ts'
import type { RigClient } from '../rig/rig-client.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import { splitShard } from '../rig/split-shard.ts'

const { RELATION_EQUAL: relation } = wire.Compare.Relation

describe('a read-only transaction over several shards that is marked as resent', () => {
  let cluster: RigCluster
  let client: RigClient
  let keys: Buffer[]

  before(async () => {
    cluster = await RigCluster.started({ nodes: 3, seed: 11 })
    client = cluster.client(2)
    keys = [...keysOfShards(cluster).values()].slice(0, 2).map((key) => Buffer.from(key))
    for (const key of keys) await cluster.waitFor(client.put(key.toString(), 'stored'))
  })

  afterEach(() => cluster.assertHealthy())

  const header = (): wire.WriteHeader.$Properties => ({ ...client.header(), resent: true })
  const gets = (): wire.Operation.$Properties[] => keys.map((key) => ({ get: { key } }))
  const allAre = (string: string): wire.Compare.$Properties[] =>
    keys.map((key) => ({ key, relation, value: { string } }))

  async function outcomeOf(body: wire.TransactRequest.$Properties): Promise<unknown[]> {
    const { transact } = await cluster.waitFor(
      client.ask({ transact: { ...body, header: header() } }),
    )
    return [transact!.succeeded, ...transact!.results!.map(({ row }) => row!.value!.string)]
  }

  it('returns its rows, from either branch', async () => {
    assert.deepEqual(await outcomeOf({ then: gets() }), [true, 'stored', 'stored'])
    const failing = { compare: allAre('other'), otherwise: gets() }
    assert.deepEqual(await outcomeOf(failing), [false, 'stored', 'stored'])
  })

  it('is evaluated when it has only conditions', async () => {
    assert.deepEqual(await outcomeOf({ compare: allAre('stored') }), [true])
    assert.deepEqual(await outcomeOf({ compare: allAre('other') }), [false])
  })

  it('is confirmed when it is a Commit without writes', async () => {
    const { rows, readAt } = (await cluster.waitFor(client.ask({ batchGet: { keys } }))).batchGet!
    const reads = rows!.map(({ key, timestamp }) => ({
      key: key!,
      timestamp: timestamp!,
      readAt: readAt!,
    }))
    const { transact } = await cluster.waitFor(client.ask({ commit: { header: header(), reads } }))
    assert.equal(transact!.succeeded, true)
  })

  it('is executed again if a split separates its keys while it is in flight', async () => {
    const shard = cluster.node(1).shardOf(keys[0]!.toString())
    const names = Array.from({ length: 200 }, (_, i) => `split-${i}`)
    const then = names
      .filter((name) => cluster.node(1).shardOf(name) === shard)
      .map((name) => ({ get: { key: Buffer.from(name) } }))
    const gateway = cluster.running.find((node) => node !== cluster.leader(shard).node)!
    const remote = cluster.client(gateway.id)
    cluster.network.tap = ({ request }) => (request?.log === true ? 'hold' : 'pass')
    const transact = { header: { ...remote.header(), resent: true }, then }
    const asking = remote.ask({ transact, timeoutMs: 60_000 })
    await cluster.time.until(() => cluster.network.heldPackets.length > 0, 'the request')
    await splitShard(cluster, shard)
    cluster.network.tap = () => 'pass'
    cluster.network.release()
    assert.equal((await cluster.waitFor(asking)).transact!.results!.length, then.length)
  })

  it('does not count as read-only if the branch that is not taken writes', async () => {
    const otherwise = [{ delete: { key: keys[0]! } }]
    const body = { compare: allAre('stored'), then: gets(), otherwise }
    await assert.rejects(outcomeOf(body), { code: 'RETRY' })
  })
})
