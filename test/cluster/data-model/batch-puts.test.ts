/** Several puts of one key in one `BatchPut`, as a client of any language sends them. */
import assert from 'node:assert/strict'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'

describe('a batch with several puts of one key', () => {
  it('stores the last one, under both names of its keyspace, while leaders change', async () => {
    const cluster = await RigCluster.started({ nodes: 3, seed: 11 })
    const [shard, key] = [...keysOfShards(cluster)][0]!
    const client = cluster.client(cluster.leader(shard).node.id === 1 ? 2 : 1)
    // The first requests of a batch go to a crashed leader.
    cluster.crash(cluster.leader(shard).node.id)
    const values = Array.from({ length: 20 }, (_, i) => `v${i}`)
    const puts = values.map((string, i) => ({
      header: client.header(),
      keyspace: i % 2 === 0 ? '' : 'default',
      key: Buffer.from(key),
      value: { string },
    }))
    const response = await cluster.waitFor(client.ask({ batchPut: { puts }, timeoutMs: 20_000 }))
    const timestamps = response.batchPut!.results!.map(({ written }) => written!.timestamp!)
    assert.deepEqual(
      [...timestamps].sort((a, b) => a - b),
      timestamps,
    )
    const read = await cluster.waitFor(client.ask({ get: { key: Buffer.from(key) } }))
    assert.equal(read.get!.row!.value!.string, 'v19')
    cluster.assertHealthy()
  })

  it('sends no put after one with an unknown outcome', async () => {
    const cluster = await RigCluster.started({ nodes: 3, seed: 12 })
    const [shard, key] = [...keysOfShards(cluster)][0]!
    const { node } = cluster.leader(shard)
    const client = cluster.client(node.id)
    cluster.network.tap = ({ from, to }) => (from === node.id || to === node.id ? 'drop' : 'pass')
    const puts = ['first', 'second', 'third'].map((string) => ({
      header: client.header(),
      key: Buffer.from(key),
      value: { string },
    }))
    const response = await cluster.waitFor(client.ask({ batchPut: { puts }, timeoutMs: 2_000 }))
    const codes = response.batchPut!.results!.map(({ error }) => error?.name)
    assert.deepEqual(codes, ['OUTCOME_UNKNOWN', 'DEADLINE', 'DEADLINE'])
    cluster.assertHealthy()
  })

  it('reports a resent put that it holds back as unknown, since the first copy was applied', async () => {
    const cluster = await RigCluster.started({ nodes: 3, seed: 12 })
    const [shard, key] = [...keysOfShards(cluster)][0]!
    const { node } = cluster.leader(shard)
    const client = cluster.client(node.id)
    const headers = [client.header(), client.header()]
    const send = (resent: boolean) => {
      const put = { key: Buffer.from(key), value: { string: 'value' } }
      const puts = headers.map((header) => ({ ...put, header: { ...header, resent } }))
      return cluster.waitFor(client.ask({ batchPut: { puts }, timeoutMs: 500 }))
    }
    await send(false)
    cluster.network.isolate(node.id)
    const errors = (await send(true)).batchPut!.results!.map(({ error }) => error)
    assert.deepEqual(
      errors.map((error) => [error?.name, error?.id?.sequence]),
      headers.map(({ id }) => ['OUTCOME_UNKNOWN', id!.sequence]),
    )
    cluster.assertHealthy()
  })
})
