/** What `status` and `node list` report about nodes whose liveness is uncertain. */
import assert from 'node:assert/strict'
import type { wire } from '../../src/net/wire/protobuf.ts'
import { adminService } from '../../src/server/admin/admin-service.ts'
import { RigCluster } from './rig/rig-cluster.ts'

describe('the status of a cluster', () => {
  it('counts only responsive nodes if placement has no leader', async () => {
    const cluster = await RigCluster.started({ nodes: 3 })
    cluster.crash(1)
    cluster.crash(2)
    await cluster.time.pass(10_000)
    const { node, time } = cluster.node(3)
    const service = adminService(node, { clock: time, scheduler: time })
    const call = { request: {}, getDeadline: () => Infinity } as never
    const nodes = new Promise<wire.NodeInfo.$Properties[]>((resolve) => {
      const responded = (_: unknown, response: wire.ListNodesResponse.$Properties): void =>
        resolve(response.nodes ?? [])
      service.ListNodes(call, responded as never)
    })
    const states = (await cluster.waitFor(nodes)).map(({ id, liveness }) => [id, liveness])
    assert.deepEqual(states, [
      [1, 'unknown'],
      [2, 'unknown'],
      [3, 'up'],
    ])
    const status = new Promise<wire.StatusResponse.$Properties>((resolve) => {
      service.Status(call, ((_: unknown, response: never) => resolve(response)) as never)
    })
    assert.equal((await cluster.waitFor(status)).nodesUp, 1)
    cluster.assertHealthy()
  })

  it('does not report a node as up after two seconds of silence, through any node', async () => {
    const cluster = await RigCluster.started({ nodes: 3 })
    await cluster.time.pass(3_000)
    const upAs = async (id: number): Promise<number | null | undefined> => {
      const { node, time } = cluster.node(id)
      const service = adminService(node, { clock: time, scheduler: time })
      const call = { request: {}, getDeadline: () => Infinity } as never
      const status = new Promise<wire.StatusResponse.$Properties>((resolve) => {
        service.Status(call, ((_: unknown, response: never) => resolve(response)) as never)
      })
      return (await cluster.waitFor(status)).nodesUp
    }
    assert.deepEqual([await upAs(1), await upAs(2), await upAs(3)], [3, 3, 3])
    cluster.crash(3)
    await cluster.time.pass(2_200)
    assert.deepEqual([await upAs(1), await upAs(2)], [2, 2])
  })
})
