/**
 * A node that loses contact with a majority, in either direction, notifies its clients so that they
 * can fail over.
 */
import assert from 'node:assert/strict'
import { nodeId } from '../../../src/base/ids.ts'
import type { SessionRequester } from '../../../src/net/session/request-handler.ts'
import { RigCluster } from '../rig/rig-cluster.ts'

const NODE = nodeId(1)
const OTHERS = [nodeId(2), nodeId(3)]
const SOON_MS = 1_000

describe('a node that is partitioned from the majority', () => {
  const WAYS = {
    'in both directions': ({ network }: RigCluster) => network.isolate(NODE),
    'and cannot receive': ({ network }: RigCluster) => {
      for (const other of OTHERS) network.cut(other, NODE)
    },
    'and cannot send': ({ network }: RigCluster) => {
      for (const other of OTHERS) network.cut(NODE, other)
    },
  }
  for (const [how, cut] of Object.entries(WAYS)) {
    it(`${how} notifies its clients within a second, and again when it reconnects`, async () => {
      // The affected node must lead some shards, and follow others.
      const cluster = await RigCluster.started({ nodes: 3, spreadLeaders: true })
      const { time } = cluster
      await time.pass(1_000)
      const reported = cluster.all.map(({ node }) => {
        const events: boolean[] = []
        const session = {
          wantsRoutes: false,
          notifyCutOff: (isCutOff: boolean) => events.push(isCutOff),
        }
        node.requests.gateway.opened(session as unknown as SessionRequester)
        return events
      })
      cut(cluster)
      await time.pass(SOON_MS)
      assert.deepEqual(reported, [[true], [], []])
      cluster.network.heal()
      await time.pass(SOON_MS)
      assert.deepEqual(reported, [[true, false], [], []])
    })
  }
})
