import assert from 'node:assert/strict'
import { replicaOn } from '../../../src/shard/descriptor.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { splitShard } from '../rig/split-shard.ts'

describe('a node that applies a split after the right-hand shard has moved away', () => {
  it('destroys the replica that the split creates', async () => {
    const cluster = await RigCluster.started({ nodes: 4, settings: { initialShards: 1 } })
    const shard = cluster.shards[0]!
    const leader = cluster.leader(shard).node
    const hosts = cluster.running.filter(({ node }) => node.store.replica(shard) !== undefined)
    const lagging = hosts.find((one) => one !== leader)!
    const spare = cluster.running.find((one) => !hosts.includes(one))!
    cluster.network.tap = ({ to, envelopes }) => {
      const kept = envelopes.filter((it) => to !== lagging.id || it.shard !== shard)
      ;(envelopes as unknown[]).splice(0, envelopes.length, ...kept)
      return 'pass'
    }
    const child = await splitShard(cluster, shard)
    const { store, cluster: map } = lagging.node
    const place = () => replicaOn(map.view.shards.byShard(child)!, lagging.id)
    await cluster.time.pass(2_000)
    const reply = await cluster.waitFor(
      leader.node.membership.placement.propose({
        kind: 'operator-add',
        at: leader.node.clock.now(),
        shard: child,
        request: { kind: 'replace', add: spare.id, remove: place()!.replica },
        reason: 'asked',
        timeoutMs: 60_000,
      }),
    )
    assert.equal(reply.kind, 'operator', JSON.stringify(reply))
    await cluster.time.until(() => place() === undefined, 'the move', 60_000)
    await cluster.time.pass(5_000)
    assert.equal(store.replica(child), undefined)

    cluster.network.tap = () => 'pass'
    await cluster.time.until(() => store.replica(child) !== undefined, 'its creation')
    await cluster.time.until(() => store.replica(child) === undefined, 'its destruction')
    cluster.assertHealthy()
  })
})
