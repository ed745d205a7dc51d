/** A node under overload, whose event-loop turns are long. */
import assert from 'node:assert/strict'
import { RigCluster } from './rig/rig-cluster.ts'

const TURN_MS = 400

describe('a leader whose turns take most of an election timeout', () => {
  it('keeps its shards', async () => {
    const cluster = await RigCluster.started({
      nodes: 3,
      seed: 1,
      settings: { initialShards: 5, raftHibernateAfter: 0 },
    })
    const terms = () => cluster.shards.map((shard) => cluster.leader(shard).replica.raft.term)
    const before = terms()
    const { time } = cluster.leader(cluster.shards[0]!).node
    for (let turn = 0; turn < 50; turn++) {
      time.pause()
      await cluster.time.pass(TURN_MS)
      time.resume()
      await cluster.time.pass(1)
    }
    assert.deepEqual(terms(), before)
  })
})
