/**
 * What every node knows of leaders, also of shards and of a placement that it has no replica of.
 */
import assert from 'node:assert/strict'
import { RigCluster } from './rig/rig-cluster.ts'
import type { RigNode } from './rig/rig-node.ts'

/** From when the new leader serves until every node has heard of it. */
const HEARD_WITHIN_MS = 200

describe('news of leaders in a cluster', () => {
  for (const nodes of [4, 5, 7]) {
    describe(`of ${nodes} nodes, with three replicas each`, () => {
      let cluster: RigCluster

      beforeEach(async () => {
        cluster = await RigCluster.started({ nodes, settings: { initialShards: 8 } })
      })

      function knows({ node }: RigNode): boolean {
        return cluster.shards.every(
          (shard) => node.requests.router.leaderOf(shard)?.node === cluster.leader(shard).node.id,
        )
      }

      function isSettled(): boolean {
        const { running, shards } = cluster
        const isLed = shards.every((shard) =>
          running.some(({ node }) => node.store.replica(shard)?.serving === true),
        )
        return isLed && running.every((node) => knows(node))
      }

      it('reaches every node', async () => {
        await cluster.time.until(isSettled, 'everybody to know every leader', 1_000)
      })

      for (const how of ['dies', 'is cut off'] as const) {
        it(`reaches every node at once when one ${how}`, async () => {
          await cluster.time.until(isSettled, 'everybody to know every leader', 1_000)
          const shard = cluster.shards[0]!
          const victim = cluster.leader(shard).node
          if (how === 'dies') cluster.crash(victim.id)
          else cluster.network.isolate(victim.id)
          const others = cluster.all.filter(({ id }) => id !== victim.id)
          const successor = () =>
            others.find(({ node }) => node.store.replica(shard)?.serving === true)
          await cluster.time.until(() => successor() !== undefined, 'a new leader', 3_000)
          const { id } = successor()!
          await cluster.time.until(
            () => others.every(({ node }) => node.requests.router.leaderOf(shard)?.node === id),
            'every other node to know it',
            HEARD_WITHIN_MS,
          )
        })
      }

      it('lets all nodes say the same, and a node that is cut off that it cannot tell', async () => {
        await cluster.time.until(isSettled, 'everybody to know every leader', 1_000)
        const descriptors = (at: RigNode) => {
          const { shards } = at.node.cluster.view
          return cluster.shards.map((shard) => shards.byShard(shard)!)
        }
        const said = (at: RigNode) => descriptors(at).map((one) => at.node.measures.leadership(one))
        const leaders = cluster.shards.map((shard) => ({
          kind: 'led',
          by: cluster.leader(shard).node.id,
        }))
        for (const node of cluster.all) assert.deepEqual(said(node), leaders)
        const lonely = cluster.node(nodes)
        cluster.network.isolate(lonely.id)
        await cluster.time.pass(2_500)
        for (const { kind } of said(lonely)) assert.equal(kind, 'unknown')
        for (const { kind } of said(cluster.node(1))) assert.equal(kind, 'led')
      })

      it('is not forgotten where a stream breaks and the leader goes on', async () => {
        await cluster.time.until(isSettled, 'everybody to know every leader', 1_000)
        for (const { node } of cluster.all) {
          for (const { id } of cluster.all) if (id !== node.self) node.handlers.peerLost(id)
        }
        for (const one of cluster.all) assert(knows(one))
      })

      it('reaches a node that comes back', async () => {
        await cluster.time.until(isSettled, 'everybody to know every leader', 1_000)
        cluster.crash(nodes)
        await cluster.time.pass(3_000)
        await cluster.start(nodes)
        await cluster.time.until(isSettled, 'everybody to know every leader', 2_000)
        assert(knows(cluster.node(nodes)))
      })
    })
  }
})
