/**
 * A leader's lease expires before another replica can lead, even if the leader is partitioned,
 * misses the election, and has a clock as slow as the drift margin allows.
 */
import assert from 'node:assert/strict'
import { RigCluster } from '../rig/rig-cluster.ts'

const ELECTION_MS = 1_000
/** Uses nearly all of the configured drift margin of 5% (50 ms per second). */
const SLOW_RATE = 0.96

describe('the lease of a partitioned leader', () => {
  for (const seed of [1, 2, 3, 4, 5, 6]) {
    it(`has expired by the time another leader serves (seed ${seed})`, async () => {
      const cluster = await RigCluster.started({
        nodes: 3,
        seed,
        settings: { initialShards: 1, raftElection: ELECTION_MS, raftLeaseDrift: 50 },
      })
      const [shard] = cluster.shards
      assert.ok(shard !== undefined)
      const { network, time } = cluster
      const { node: old, replica } = cluster.leader(shard)
      old.time.rate = SLOW_RATE
      const reader = cluster.client(old.id)
      for (let passed = 0; passed < ELECTION_MS + 130 * seed; passed += 50) {
        // Requests keep the shard from hibernating.
        assert.equal(await cluster.waitFor(reader.get('key')), undefined)
        await time.pass(50)
      }
      assert.ok(replica.raft.hasLease(old.time.monotonicMs(), -Infinity))

      network.isolate(old.id)
      const isolatedMs = time.nowMs
      const elected = () =>
        cluster.running.some(
          ({ id, node }) => id !== old.id && node.store.replica(shard)?.serving === true,
        )
      while (!elected()) {
        await time.pass(1)
        assert.ok(time.nowMs < isolatedMs + 60_000, 'no new leader was elected')
      }
      assert.ok(!replica.raft.hasLease(old.time.monotonicMs(), -Infinity))
      cluster.assertHealthy()
    })
  }
})

describe('the lease of a leader that transfers leadership', () => {
  it('is not renewed by late responses after the successor has written', async () => {
    const cluster = await RigCluster.started({
      nodes: 3,
      settings: { initialShards: 1, raftElection: ELECTION_MS },
    })
    const { network, time } = cluster
    const [shard] = cluster.shards
    assert.ok(shard !== undefined)
    const { node: old, replica } = cluster.leader(shard)
    const reader = cluster.client(old.id)
    await cluster.waitFor(reader.put('key', 'old'))

    // It can send, but not receive.
    network.tap = ({ to }) => (to === old.id ? 'hold' : 'pass')
    const successor = () =>
      cluster.running.find(
        ({ id, node }) => id !== old.id && node.store.replica(shard)?.serving === true,
      )
    let heldBefore = 0
    while (successor() === undefined) {
      const asked = cluster.running.some(
        ({ node }) => (node.store.replica(shard)?.raft.term ?? 0) > replica.raft.term,
      )
      if (!asked) heldBefore = network.heldPackets.length
      await time.pass(1)
    }
    await cluster.waitFor(cluster.client(successor()!.id).put('key', 'new'))

    const late = new Set(network.heldPackets.slice(0, heldBefore))
    network.release((packet) => late.has(packet))
    await time.pass(2)
    assert.ok(replica.raft.isLeader, 'it does not know of its successor')
    assert.equal(replica.raft.hasLease(old.time.monotonicMs(), -Infinity), false)
    network.tap = () => 'pass'
    network.release()
    assert.equal(await cluster.waitFor(reader.get('key')), 'new')
    cluster.assertHealthy()
  })
})
