import assert from 'node:assert/strict'
import { nodeId, replicaId, shardId } from '../../src/base/ids.ts'
import { wire } from '../../src/net/wire/protobuf.ts'
import { RigCluster } from '../cluster/rig/rig-cluster.ts'
import { RigOperator } from '../cluster/rig/rig-operator.ts'
import { assertDistinctHosts, hostLabels } from './failure-domains.ts'
import { OnlyReplicaMoves } from './only-replica-moves.ts'

const shard = shardId(1)
/** Replica ids differ from node ids, so that a mix-up of the two fails. */
const replicaOn = (node: number) => replicaId(10 + node)

/**
 * Whether the last membership is explained.
 * @param history the nodes of the voters in successive config epochs
 * @param moves the source and target node of each replacement
 */
function explains(history: number[][], ...moves: [from: number, to: number][]): boolean {
  const known = new OnlyReplicaMoves()
  for (const [from, to] of moves) {
    const action = { kind: 'replace', add: nodeId(to), remove: replicaOn(from) } as const
    known.observeOperator({ shard, action })
  }
  const memberships = history.map((nodes, config) => ({
    shard,
    epoch: { config, range: 1 },
    replicas: nodes.map((node) => {
      return { node: nodeId(node), replica: replicaOn(node), role: 'voter' as const }
    }),
  }))
  for (const membership of memberships) known.observeMembership(membership)
  return known.explains(memberships.at(-1)!)
}

describe("the simulator's exemption for two voters on one host", () => {
  it('accepts the source and target of the move of an only voter', () => {
    assert.equal(explains([[1], [1], [1, 2]], [1, 2]), true)
    assert.equal(explains([[1], [1, 2], [1, 2]], [1, 2]), true)
  })

  it("holds while a cluster moves a shard's only replica within its host", async () => {
    const settings = { replicas: 1, initialShards: 1 }
    const labels = (node: number): string => hostLabels(node, 3)
    const cluster = await RigCluster.started({ nodes: 6, settings, labels })
    await cluster.time.pass(3_000)
    const moved = cluster.shards[0]!
    const from = cluster.leader(moved).node.id
    const to = ((from + 2) % 6) + 1
    const request = new wire.MoveReplicaRequest({ shard: moved, from, to })
    await new RigOperator(cluster).call('MoveReplica', request)
    const voterCounts = new Set<number>()
    const hasMoved = (): boolean => {
      assertDistinctHosts(cluster)
      const places = cluster.node(to).node.store.replica(moved)?.descriptor.replicas ?? []
      voterCounts.add(places.filter(({ role }) => role === 'voter').length)
      return places.length === 1
    }
    for (let ms = 0; !hasMoved(); ms++) {
      assert.ok(ms < 30_000, 'the move did not finish')
      await cluster.time.pass(1)
    }
    assert.ok(voterCounts.has(2), 'no check saw both voters')
    cluster.assertHealthy()
  })

  it('rejects a pair whose source was not the only voter, even if it was earlier', () => {
    const pair = [1, 3]
    assert.equal(explains([pair, [1, 2]], [1, 2], [3, 2]), false)
    assert.equal(explains([[1], pair, [1, 2]], [1, 2], [3, 2]), false)
    assert.equal(explains([[1, 2]], [1, 2]), false)
  })

  it('rejects a second voter that does not replace the first', () => {
    assert.equal(explains([[1], [1, 2]]), false)
    assert.equal(explains([[1], [1, 2]], [1, 3]), false)
    assert.equal(explains([[1], [1, 2]], [2, 1]), false)
    assert.equal(explains([[1], [1, 2, 3]], [1, 2]), false)
  })
})
