/** A node whose two peers are paused must respond to every kind of call before its deadline. */
import assert from 'node:assert/strict'
import { KV_SERVICE } from '../../../src/net/grpc/services.ts'
import {
  assertUnavailable,
  callEveryMethod,
  CHECKS,
  type CutOffNode,
} from '../../e2e/workloads/without-quorum.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import { RigGrpc } from '../rig/rig-grpc.ts'

// The first deadline passes before the node misses its peers, and the second one after that.
for (const timeoutMs of [300, 5_000]) {
  describe(`deadlines of ${timeoutMs} ms at a node that cannot reach its peers`, () => {
    let cluster: RigCluster
    let node: CutOffNode

    beforeEach(async () => {
      // Every gateway must forward some requests.
      cluster = await RigCluster.started({
        nodes: 3,
        spreadLeaders: true,
        settings: { initialShards: 8 },
      })
      const client = new RigGrpc(cluster.node(1), timeoutMs)
      const keys = [...keysOfShards(cluster).values()].map((key) => Buffer.from(key))
      for (const key of keys)
        await cluster.waitFor(client.call(KV_SERVICE.Put, { key, value: { int: 1n } }))
      for (const other of [2, 3]) cluster.node(other).time.pause()
      node = { client, keys, nowMicros: cluster.node(1).time.wallMicros() }
    })
    afterEach(() => cluster.assertHealthy())

    it('rejects every unary call with a code, and reports an unknown outcome with its id', async () => {
      assert((await cluster.waitFor(callEveryMethod(node))) > 0, 'no write had reached a log')
    })

    it('ends a watch with a code in the trailers', () =>
      cluster.waitFor(assertUnavailable(node.client.readStream(KV_SERVICE.Watch, {}))))

    for (const [title, check] of Object.entries(CHECKS))
      it(title, () => cluster.waitFor(check(node)))
  })
}
