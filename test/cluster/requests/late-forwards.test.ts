/** Forwarded writes on a connection whose window is full, to a leader that comes back. */
import assert from 'node:assert/strict'
import type { RigNode } from '../rig/rig-node.ts'
import { RigCluster } from '../rig/rig-cluster.ts'

type Fault = (cluster: RigCluster, gateway: RigNode, leader: RigNode) => () => void

const FAULTS: Readonly<Record<string, Fault>> = {
  'is paused': (_cluster, _gateway, { time }) => {
    time.pause()
    return () => time.resume()
  },
  'is cut off': ({ network }, gateway, leader) => {
    network.cut(gateway.id, leader.id)
    return () => network.heal()
  },
}

describe('writes that a gateway forwards', () => {
  for (const [condition, begin] of Object.entries(FAULTS)) {
    it(`are unknown if sent and withdrawn if unsent while the leader ${condition}`, async () => {
      const cluster = await RigCluster.started({ nodes: 3, settings: { initialShards: 1 } })
      const leader = cluster.leader(cluster.shards[0]!).node
      const gateway = cluster.running.find((node) => node !== leader)!
      const client = cluster.client(gateway.id)
      const put = async (name: string): Promise<unknown> => {
        const body = { header: client.header(), key: Buffer.from(name), value: { string: name } }
        const { error } = await cluster.waitFor(client.exchange({ put: body, timeoutMs: 100 }))
        return error?.name
      }
      await cluster.waitFor(client.put('connected', 'yes'))
      cluster.network.forwardWindowBytes = 1
      const end = begin(cluster, gateway, leader)
      assert.equal(await put('sent'), 'OUTCOME_UNKNOWN')
      assert.equal(await put('unsent'), 'DEADLINE')
      end()
      await cluster.waitFor(client.put('drained', 'yes'))
      assert.equal(await cluster.waitFor(client.get('sent')), 'sent')
      assert.equal(await cluster.waitFor(client.get('unsent')), undefined)
      cluster.assertHealthy()
    })
  }
})
