/** A new leader writes above the last read-timestamp bound, which is ahead of real time. */
import assert from 'node:assert/strict'
import { RigAdmin } from '../rig/rig-admin.ts'
import { RigCluster } from '../rig/rig-cluster.ts'

async function startWithSkew(skewMicros: number): Promise<RigCluster> {
  const cluster = await RigCluster.started({ nodes: 3, settings: { initialShards: 1 } })
  for (const { id, time } of cluster.all) time.wallOffsetMicros = (id - 2) * skewMicros
  await cluster.time.pass(5_000)
  return cluster
}

describe('the read-timestamp bound', () => {
  for (const skewMicros of [0, 200_000]) {
    it(`stays near real time over many leader changes, with a skew of ${skewMicros} µs`, async () => {
      const cluster = await startWithSkew(skewMicros)
      const shard = cluster.shards[0]!
      for (let change = 0; change < 30; change++) {
        const leader = cluster.leader(shard)
        const { raft } = leader.replica
        raft.transferLeader(raft.confState.voters.find((id) => id !== raft.id)!)
        leader.node.node.driver.touch(shard)
        await cluster.waitFor(cluster.client(3).put('key', 'value'))
        assert.notEqual(cluster.leader(shard).replica.raft, raft)
      }
      const { node, time } = cluster.node(3)
      const aheadMicros = node.clock.peek() - time.wallMicros()
      assert.ok(
        aheadMicros < 150_000,
        `timestamps are ${aheadMicros} µs ahead of the fastest clock`,
      )
    })
  }

  it('keeps its distance on a leader whose clock is behind', async () => {
    const cluster = await startWithSkew(200_000)
    const shard = cluster.shards[0]!
    await cluster.waitFor(new RigAdmin(cluster).call('TransferLeader', { shard, to: 1 }))
    await cluster.time.pass(500)
    await cluster.waitFor(cluster.client(3).put('key', 'value'))
    const { readBound, lastTimestamp } = cluster.leader(shard).replica.machine
    assert.ok(readBound - lastTimestamp > 90_000, `${readBound - lastTimestamp} µs`)
  })
})
