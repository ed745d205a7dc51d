/**
 * A restarted node has forgotten which leader's lease it supported, so it waits an election timeout
 * before it votes or campaigns. Otherwise a new leader could be elected while the old one still
 * serves lease reads.
 */
import assert from 'node:assert/strict'
import { RigCluster } from '../rig/rig-cluster.ts'

const ELECTION_MS = 3_000

describe('a node that restarts', () => {
  for (const seed of [1, 2, 3]) {
    it(`does not vote while the old leader may still hold its lease (seed ${seed})`, async () => {
      const cluster = await RigCluster.started({
        nodes: 3,
        seed,
        settings: { initialShards: 1, raftElection: ELECTION_MS },
      })
      const [shard] = cluster.shards
      assert.ok(shard !== undefined)
      const { network, time } = cluster
      const { node: old, replica } = cluster.leader(shard)
      const [silent, voter] = cluster.running.filter(({ id }) => id !== old.id)
      assert.ok(silent !== undefined && voter !== undefined)
      // One follower is cut off from the leader and wants to campaign; the other's lease promise
      // blocks it.
      network.cut(old.id, silent.id)
      network.cut(silent.id, old.id)
      const reader = cluster.client(old.id)
      for (let passed = 0; passed < 3 * ELECTION_MS; passed += 100) {
        // Requests keep the shard from hibernating.
        assert.equal(await cluster.waitFor(reader.get('key')), undefined)
        await time.pass(100)
      }
      assert.ok(replica.serving, 'the leader has a quorum')

      cluster.crash(voter.id)
      network.cut(old.id, voter.id)
      network.cut(voter.id, old.id)
      await cluster.start(voter.id)
      const elected = () =>
        cluster.running.some(
          ({ id, node }) => id !== old.id && node.store.replica(shard)?.serving === true,
        )
      while (!elected()) {
        await time.pass(1)
        const now = old.time.monotonicMs()
        const hasLease = replica.raft.hasLease(now, -Infinity)
        assert.ok(!elected() || !hasLease, 'a new leader serves while the old one has a lease')
        assert.ok(time.nowMs < 120_000, 'no new leader was elected')
      }
      cluster.assertHealthy()
    })
  }
})
