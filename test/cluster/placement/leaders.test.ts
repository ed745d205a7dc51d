/**
 * Leader announcements: every node learns the leaders of all groups, including those it has no
 * replica of.
 */
import assert from 'node:assert/strict'
import { RigCluster } from '../rig/rig-cluster.ts'
import type { RigNode } from '../rig/rig-node.ts'

/** Time allowed from a new leader serving until every node knows it. */
const ANNOUNCED_WITHIN_MS = 200

describe('leader announcements in a cluster', () => {
  for (const nodes of [4, 5, 7]) {
    describe(`of ${nodes} nodes, with three replicas each`, () => {
      let cluster: RigCluster

      beforeEach(async () => {
        // The affected node must lead some shards, and follow others.
        cluster = await RigCluster.started({
          nodes,
          spreadLeaders: true,
          settings: { initialShards: 8 },
        })
      })

      function knows({ node }: RigNode): boolean {
        return cluster.shards.every(
          (shard) => node.requests.router.leaderOf(shard)?.node === cluster.leader(shard).node.id,
        )
      }

      function isConverged(): boolean {
        const { running, shards } = cluster
        const isLed = shards.every((shard) =>
          running.some(({ node }) => node.store.replica(shard)?.serving === true),
        )
        return isLed && running.every((node) => knows(node))
      }

      it('reach every node', async () => {
        await cluster.time.until(isConverged, 'all nodes to know every leader', 1_000)
      })

      for (const how of ['dies', 'is cut off'] as const) {
        it(`reach every node immediately when a node ${how}`, async () => {
          await cluster.time.until(isConverged, 'all nodes to know every leader', 1_000)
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
            ANNOUNCED_WITHIN_MS,
          )
        })
      }

      it('make all nodes agree, while a partitioned node reports leaders as unknown', async () => {
        await cluster.time.until(isConverged, 'all nodes to know every leader', 1_000)
        const descriptors = (at: RigNode) => {
          const { shards } = at.node.cluster.view
          return cluster.shards.map((shard) => shards.byShard(shard)!)
        }
        const said = (at: RigNode) => descriptors(at).map((one) => at.node.stats.leadership(one))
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

      it('are retained when a stream breaks and the leader stays', async () => {
        await cluster.time.until(isConverged, 'all nodes to know every leader', 1_000)
        for (const { node } of cluster.all) {
          for (const { id } of cluster.all) if (id !== node.self) node.handlers.peerLost(id)
        }
        for (const one of cluster.all) assert(knows(one))
      })

      it('reach a restarted node', async () => {
        await cluster.time.until(isConverged, 'all nodes to know every leader', 1_000)
        cluster.crash(nodes)
        await cluster.time.pass(3_000)
        await cluster.start(nodes)
        await cluster.time.until(isConverged, 'all nodes to know every leader', 2_000)
        assert(knows(cluster.node(nodes)))
      })
    })
  }
})
