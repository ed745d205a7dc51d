/** Permanent removal of placement group members, concurrent with other events. */
import assert from 'node:assert/strict'
import { nodeId } from '../../../src/base/ids.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { drainNode } from '../../../src/server/services/admin/node-tasks.ts'
import type { Settings } from '../../../src/config/load.ts'
import { RigCluster } from '../rig/rig-cluster.ts'

const DOWN_AFTER_MS = 15_000

describe('a node of the placement group', () => {
  let cluster: RigCluster

  /** Starts each node in its own zone. */
  async function begin(nodes: number, later: number, settings: Settings = {}): Promise<void> {
    const common = { initialShards: 4, nodeDownAfter: `${DOWN_AFTER_MS}ms`, ...settings }
    cluster = await RigCluster.started({ nodes, settings: common, seed: 31 })
    for (let id = nodes + 1; id <= nodes + later; id++) {
      const node = cluster.addJoiningNode(`127.0.0.1:${7400 + id}`, ['127.0.0.1:7401'])
      await cluster.time.waitFor(node.start(), 'a start')
    }
    const wanted = nodes + later >= 5 ? 5 : 3
    await until(() => members().length === wanted, `${wanted} placement members`)
  }

  afterEach(() => cluster.assertHealthy())

  const view = () => cluster.running[0]!.node.cluster.view
  const members = (): number[] => [...view().placementNodes].sort((a, b) => a - b)
  const until = (isSo: () => boolean, what: string) => cluster.time.until(isSo, what, 300_000)
  const leader = (): number | undefined =>
    cluster.running.find(({ node }) => node.store.placement?.serving === true)?.id

  async function remove(id: number, lost = false): Promise<void> {
    const by = cluster.running.find((node) => node.id !== id)!.node
    const request = new wire.DrainNodeRequest({ node: id, remove: true, lost, by: 'ada' })
    await cluster.waitFor(drainNode(by, request))
  }

  async function gone(...ids: readonly number[]): Promise<void> {
    const stays = cluster.running.find(({ id }) => !ids.includes(id))!.node
    const isGone = (id: number) => stays.cluster.view.node(nodeId(id))?.intent === 'removed'
    await until(() => ids.every(isGone), `the removal of ${ids.join(' and ')}`)
    for (const id of ids) {
      const node = cluster.node(id)
      await until(() => !node.isUp, `the end of node ${id}`)
      // It exited because it learned of its removal.
      node.failures.length = 0
    }
    await cluster.ready()
    assert.ok(!members().some((id) => ids.includes(id)))
  }

  it('is removed even if it leads and only two remain', async () => {
    await begin(2, 1)
    const first = leader()!
    await remove(first)
    await gone(first)
    assert.equal(members().length, 2)
  })

  it('is removed together with another one', async () => {
    await begin(5, 0)
    await remove(4)
    await remove(5)
    await gone(4, 5)
    assert.deepEqual(members(), [1, 2, 3])
  })

  it('is removed after it crashed as the leader', async () => {
    await begin(4, 0)
    const first = leader()!
    cluster.crash(first)
    await until(
      () => view().node(nodeId(first))?.liveness !== 'up',
      'another leader that detects its failure',
    )
    await remove(first, true)
    await gone(first)
    assert.equal(members().length, 3)
  })

  it('is removed as soon as an administrator declares it lost', async () => {
    await begin(4, 0)
    cluster.crash(4)
    const record = () => view().node(nodeId(4))!
    while (record().intent === 'member') {
      // Rejected until the others detect its failure.
      await remove(4, true).catch(() => cluster.time.pass(100))
    }
    while (record().intent !== 'removed') {
      assert.equal(record().liveness, 'down')
      await cluster.time.pass(100)
    }
    await gone(4)
  })

  it('is removed while a possible replacement is down', async () => {
    await begin(6, 0)
    const outside = [1, 2, 3, 4, 5, 6].find((id) => !members().includes(id))!
    cluster.crash(outside)
    await until(() => view().node(nodeId(outside))?.liveness === 'down', 'a node that is down')
    const leaves = members().at(-1)!
    await remove(leaves)
    await gone(leaves)
    assert.equal(members().length, 4)
  })
})
