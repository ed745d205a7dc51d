/** The error of a read during an outage names its cause, and not a node that works. */
import assert from 'node:assert/strict'
import type { RingKvError } from '../../../src/base/errors.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

describe('a scan while a shard has lost its quorum', () => {
  for (const [nodes, fault, lost] of [
    [3, 'crash', 'followers'],
    [3, 'isolate', 'followers'],
    [5, 'crash', 'followers'],
    [5, 'crash', 'leader and a follower'],
  ] as const) {
    it(`blames none of the other nodes of ${nodes} (${fault} its ${lost})`, async () => {
      const cluster = await RigCluster.started({ nodes })
      const sdk = new RigSdk(cluster)
      const kv = await sdk.connect('ada')
      await cluster.waitFor(kv.put('a', 'value'))
      const { shard, replicas } = [...cluster.node(1).node.cluster.view.shards.descriptors()][0]!
      const leader = cluster.leader(shard).node.id
      const followers = replicas.map(({ node }) => node).filter((node) => node !== leader)
      const victims = lost === 'followers' ? followers : [leader, followers[0]!]
      for (const node of victims) {
        if (fault === 'crash') cluster.crash(node)
        else cluster.network.isolate(node)
      }
      const healthy = cluster.all.map(({ id }) => id).filter((id) => !victims.includes(id))
      const blame = new RegExp(
        `this node|node (\\S+:740)?[${healthy.join('')}] (did|does|has|is) not`,
      )
      for (const timeoutMs of [1000, 5000, 5000, 5000]) {
        const scans = ['', 'a', '', 'a', ''].map((prefix) =>
          assert.rejects(kv.scanPage({ prefix, limit: 101, timeoutMs }), (error: RingKvError) => {
            assert.match(error.code, /^(NO_QUORUM|DEADLINE)$/)
            assert.doesNotMatch(error.message, blame)
            return true
          }),
        )
        await cluster.waitFor(Promise.all(scans))
      }
    })
  }
})
