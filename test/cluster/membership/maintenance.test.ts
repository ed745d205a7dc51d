/** Maintenance windows suspend replica repair for nodes under planned work. */
import assert from 'node:assert/strict'
import { RingKvError } from '../../../src/base/errors.ts'
import { nodeId } from '../../../src/base/ids.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { listMaintenance, setMaintenance } from '../../../src/server/services/admin/maintenance.ts'
import { replicaOn } from '../../../src/shard/descriptor.ts'
import { RigCluster } from '../rig/rig-cluster.ts'

/** Time after which an unresponsive node counts as down. */
const DOWN_AFTER_MS = 15_000

describe('maintenance', () => {
  let cluster: RigCluster

  let held: number

  /** Node 6 is alone in its rack and has replicas. A shard that loses one still has a quorum. */
  beforeEach(async () => {
    cluster = await RigCluster.started({
      nodes: 5,
      settings: { initialShards: 4, replicas: 5, nodeDownAfter: '15s' },
      seed: 3,
    })
    const labels = { rack: '7' }
    const node = cluster.addJoiningNode('127.0.0.1:7406', ['127.0.0.1:7401'], { labels })
    await cluster.time.waitFor(node.start(), 'the joining node')
    await cluster.time.until(() => heldBy6() > 0, 'replicas on the joining node', 120_000)
    await cluster.time.pass(30_000)
    held = heldBy6()
  })

  afterEach(() => cluster.assertHealthy())

  const heldBy6 = (): number => {
    const { shards } = cluster.node(1).node.cluster.view
    return [...shards.descriptors()].filter((one) => replicaOn(one, nodeId(6))).length
  }

  function set(rack: string, forMs: number, plan = false) {
    const labels = rack === '' ? [] : [{ name: 'rack', value: rack }]
    const request = new wire.SetMaintenanceRequest({ labels, forMs, plan })
    return cluster.waitFor(setMaintenance(cluster.node(2).node, request))
  }

  const list = () => cluster.waitFor(listMaintenance(cluster.node(1).node))

  it('suspends repair until it expires, also under the next placement leader', async () => {
    assert.deepEqual(await set('7', 90_000, true), { nodes: [6] })
    assert.deepEqual(await list(), [])
    await set('7', 90_000)
    cluster.crash(6)
    const leader = cluster.running.find(({ node }) => node.store.placement?.serving === true)!
    cluster.crash(leader.id)
    await cluster.time.pass(10_000)
    await cluster.start(leader.id)
    await cluster.time.pass(DOWN_AFTER_MS + 20_000)
    assert.equal(heldBy6(), held)
    await cluster.time.until(() => heldBy6() === 0, 'repair after its end', 120_000)
  })

  it('can be ended early, and ending it twice is not an error', async () => {
    await set('7', 3_600_000)
    // This extends the window instead of adding a second one.
    await set('7', 7_200_000)
    assert.deepEqual(
      (await list()).map(({ nodes, labels }) => ({ nodes, labels })),
      [{ nodes: [6], labels: { rack: '7' } }],
    )
    cluster.crash(6)
    await cluster.time.pass(DOWN_AFTER_MS + 30_000)
    assert.equal(heldBy6(), held)
    assert.deepEqual(await set('8', 0), { nothing: true })
    assert.deepEqual(await set('', 0), { nodes: [6] })
    assert.deepEqual(await set('7', 0), { nothing: true })
    await cluster.time.until(() => heldBy6() === 0, 'repair', 120_000)
  })

  it('is rejected if it matches no node or every node', async () => {
    const rejections = [
      [set('8', 1_000), 'NOT_FOUND'],
      [set('', 1_000), 'INVALID_ARGUMENT'],
      [set('7', 30 * 86_400_000), 'INVALID_ARGUMENT'],
    ] as const
    for (const [rejection, code] of rejections) {
      await assert.rejects(
        rejection,
        (error) => error instanceof RingKvError && error.code === code,
      )
    }
    assert.deepEqual(await list(), [])
  })
})
