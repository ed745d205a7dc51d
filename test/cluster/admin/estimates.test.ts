/** A split divides the usage counts by estimate, so deletions can take one half below zero. */
import assert from 'node:assert/strict'
import { RigAdmin } from '../rig/rig-admin.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { splitShard } from '../rig/split-shard.ts'

describe('a shard whose usage count is negative', () => {
  const keys = Array.from({ length: 60 }, (_, i) => `k${i}`)
  let cluster: RigCluster

  const counts = () =>
    cluster.shards.flatMap((shard) => cluster.leader(shard).replica.machine.liveUsage(0).usage)

  async function restart(): Promise<void> {
    for (const { id } of cluster.all) cluster.crash(id)
    for (const { id } of cluster.all) await cluster.start(id)
    await cluster.ready()
    await cluster.time.pass(5_000)
  }

  /** The right half gets all keys, but only a part of their count. */
  async function splitAndDelete(deleted: readonly string[]): Promise<void> {
    cluster = await RigCluster.started({ nodes: 4, settings: { initialShards: 1 } })
    const client = cluster.client(1)
    for (const key of keys) await cluster.waitFor(client.put(key, 'v'.repeat(100)))
    const { engine } = cluster.leader(cluster.shards[0]!).replica.environment
    const approximateSize = engine.approximateSize.bind(engine)
    engine.approximateSize = () => Promise.resolve(1)
    await splitShard(cluster, cluster.shards[0]!, 1)
    engine.approximateSize = approximateSize
    for (const key of deleted) {
      const request = { delete: { header: client.header(), key: Buffer.from(key) } }
      await cluster.waitFor(client.ask(request))
    }
    assert(counts().some(({ bytes }) => bytes < 0))
  }

  afterEach(() => cluster.assertHealthy())

  it('fails no listing and no plan once its history has passed, also after a restart', async () => {
    await splitAndDelete(keys)
    const admin = new RigAdmin(cluster)
    const settings = [{ name: 'transactionLifetimeMs', value: 2_000 }]
    await cluster.waitFor(admin.call('ChangeSettings', { settings }))
    await cluster.waitFor(admin.call('AlterKeyspace', { name: 'default', retentionMs: 2_000 }))
    while (counts().some(({ historyBytes }) => historyBytes > 0)) await cluster.time.pass(5_000)
    await restart()
    for (const node of cluster.all) {
      const through = new RigAdmin(cluster, node)
      const { problems } = await cluster.waitFor(through.call('Status'))
      assert(!problems.some(({ kind }) => kind === 'no-reports' || kind === 'reports-failed'))
      assert.equal((await cluster.waitFor(through.list('shards'))).length, 2)
      const [keyspace] = await cluster.waitFor(through.list('keyspaces'))
      assert.deepEqual([keyspace!.keys, keyspace!.bytes, keyspace!.usageUnknown], [0, 0, false])
      await cluster.waitFor(through.call('DrainNode', { node: 1, plan: true }))
      const { shards } = await cluster.waitFor(node.node.membership.placement.reports())
      assert(shards.every(({ approximateBytes }) => approximateBytes >= 0))
    }
  })

  it('keeps the total exact, and gives its reads no negative size', async () => {
    await splitAndDelete(keys.slice(10))
    await restart()
    const [keyspace] = await cluster.waitFor(new RigAdmin(cluster).list('keyspaces'))
    assert.equal(keyspace!.keys, 10)
    for (const shard of cluster.shards) {
      const { machine } = cluster.leader(shard).replica
      for (const use of machine.usage()) {
        assert(Math.min(use.keys, use.bytes, machine.meanRowBytes(use.keyspace)) >= 0)
      }
    }
  })
})
