/** A cluster starts with one shard for each replica set, and splits when nodes join. */
import assert from 'node:assert/strict'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { Rebalancing } from '../../../src/server/services/admin/rebalancing.ts'
import { changeSettings } from '../../../src/server/services/admin/settings.ts'
import { listTasks } from '../../../src/server/services/admin/tasks.ts'
import { RigCluster } from '../rig/rig-cluster.ts'

const settings = { initialShards: 'default' }

describe('a cluster with the default number of shards', () => {
  let cluster: RigCluster

  afterEach(() => cluster.assertHealthy())

  async function join(port: number): Promise<void> {
    const node = cluster.addJoiningNode(`127.0.0.1:${port}`, ['127.0.0.1:7401'])
    await cluster.time.waitFor(node.start(), 'the joining node')
    await cluster.time.pass(3_000)
  }

  /** The number of replicas on each node. */
  function counts(): string {
    const { view } = cluster.running[0]!.node.cluster
    const held = [...view.shards.descriptors()].flatMap(({ replicas }) => replicas)
    return view
      .nodes()
      .map(({ id }) => held.filter(({ node }) => node === id).length)
      .join(' ')
  }

  it('counts the failure domains of its members', async () => {
    cluster = await RigCluster.started({ nodes: 5, settings, labels: (id) => `host=h${id % 3}` })
    assert.equal(counts(), '1 1 2 1 1')
  })

  it('splits once for three nodes that join within seconds', async () => {
    cluster = await RigCluster.started({ nodes: 3, settings })
    assert.equal(counts(), '1 1 1')
    for (const port of [7404, 7405, 7406]) await join(port)
    await cluster.time.until(() => counts() === '1 1 1 1 1 1', 'a replica on each node', 90_000)
  })

  it('executes the splits and moves of a plan, across a change of the placement leader', async () => {
    cluster = await RigCluster.started({ nodes: 3, settings })
    const { node } = cluster.node(1)
    const off = new wire.ChangeSettingsRequest({ settings: [{ name: 'balance', value: 0 }] })
    await cluster.waitFor(changeSettings(node, off))
    await join(7404)
    const ask = (id: number, apply = '') => {
      const request = new wire.RebalanceRequest({ apply, by: 'ada' })
      return cluster.waitFor(new Rebalancing(cluster.node(id).node).handle(request))
    }
    const { plan, splits, moves } = (await ask(1)).planned!
    assert.deepEqual(
      splits,
      [1, 2, 3].map((quarter) => ({ shard: 1, token: quarter * 2 ** 30 })),
    )
    assert.deepEqual(
      moves!.map(({ to }) => to),
      [4, 4, 4],
    )
    await cluster.time.pass(15_000)
    assert.equal(counts(), '1 1 1 0')

    await ask(2, plan!)
    await cluster.time.until(() => cluster.shards.length > 1, 'the first split')
    const { id } = cluster.running.find((each) => each.node.store.placement?.serving)!
    cluster.crash(id)
    await cluster.time.pass(3_000)
    await cluster.start(id)
    await cluster.time.pass(45_000)
    const tasks = await cluster.waitFor(listTasks(cluster.node(4).node))
    assert.deepEqual([tasks.map(({ state }) => state), counts()], [['done'], '3 3 3 3'])
    const { shards } = cluster.node(4).node.cluster.view
    for (const { token, from } of moves!) {
      assert.ok(shards.byToken(token as never)!.replicas.every((place) => place.node !== from))
    }
    assert.match((await ask(1)).planned!.nothing!, /already balanced/)
  })
})
