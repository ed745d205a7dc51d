/** The scatter width of new and existing clusters, and moves of large shards. */
import assert from 'node:assert/strict'
import { nodeId } from '../../../src/base/ids.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { moveReplica } from '../../../src/server/services/admin/moves.ts'
import { drainNode } from '../../../src/server/services/admin/node-tasks.ts'
import { Rebalancing } from '../../../src/server/services/admin/rebalancing.ts'
import { changeSettings } from '../../../src/server/services/admin/settings.ts'
import { listTasks } from '../../../src/server/services/admin/tasks.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'

const labels = (node: number) => `host=h${node % 3}`
const viewOf = (cluster: RigCluster) => cluster.running.at(-1)!.node.cluster.view
const placementOf = (cluster: RigCluster) =>
  cluster.running.find(({ node }) => node.store.placement?.serving === true)!

function replicaSets(cluster: RigCluster): string[] {
  return [...viewOf(cluster).shards.descriptors()].map(({ replicas }) => {
    return replicas
      .map(({ node }) => node)
      .sort()
      .join()
  })
}

describe('the copysets of nodes on three hosts', () => {
  it('are disjoint in a new cluster, whose shards wait for its version', async () => {
    const cluster = await RigCluster.started({ nodes: 9, labels, settings: { initialShards: 18 } })
    assert.equal(new Set(replicaSets(cluster)).size, 3)
    cluster.assertHealthy()
  })

  it('form under a lower scatter width only through a plan, which survives a failover', async () => {
    const settings = { initialShards: 18 }
    const cluster = await RigCluster.started({ nodes: 6, labels, settings })
    const before = replicaSets(cluster)
    assert.ok(new Set(before).size > 2)
    const change = new wire.ChangeSettingsRequest({
      settings: [{ name: 'scatterWidth', value: 2 }],
    })
    await cluster.waitFor(changeSettings(cluster.node(6).node, change))
    await cluster.time.pass(35_000)
    assert.deepEqual(replicaSets(cluster), before)

    const rebalancing = new Rebalancing(cluster.node(6).node)
    const ask = (apply = '') =>
      cluster.waitFor(rebalancing.handle(new wire.RebalanceRequest({ apply, by: 'ada' })))
    const { planned } = await ask()
    assert.ok(planned.peersBefore > 2 && planned.peersAfter === 2)
    await ask(planned.plan)
    const keys = [...keysOfShards(cluster).values()]
    const stateOfTask = async () =>
      (await cluster.waitFor(listTasks(cluster.node(6).node)))[0].state
    let round = 0
    for (; (await stateOfTask()) === 'running'; round++) {
      assert.ok(round < 100)
      await cluster.waitFor(Promise.all(keys.map((key) => cluster.client(6).put(key, `${round}`))))
      if (round === 2) {
        const { id } = placementOf(cluster)
        cluster.crash(id)
        await cluster.start(id)
      }
      await cluster.time.pass(3_000)
    }
    assert.equal(await stateOfTask(), 'done')
    assert.equal(new Set(replicaSets(cluster)).size, 2)
    for (const key of keys) {
      assert.equal(await cluster.waitFor(cluster.client(1).get(key)), `${round - 1}`)
    }
    assert.match((await ask()).planned.nothing, /already balanced/)
    cluster.assertHealthy()
  })
})

describe('the move of a shard of 8 MiB', () => {
  const RESERVE = 2 ** 20
  let cluster: RigCluster
  let move

  beforeEach(async () => {
    const settings = { initialShards: 1, snapshotRate: 3 * 2 ** 17, diskReserve: RESERVE }
    cluster = await RigCluster.started({ nodes: 4, settings })
    for (let key = 0; key < 256; key++) {
      await cluster.waitFor(cluster.client(1).put(`key ${key}`, 'x'.repeat(2 ** 15)))
    }
    await cluster.time.pass(3_000)
    const [{ shard, replicas }] = viewOf(cluster).shards.descriptors()
    const leaving = replicas.find(({ node }) => node !== cluster.leader(shard).node.id)
    const to = [1, 2, 3, 4].map(nodeId).find((id) => replicas.every(({ node }) => node !== id))
    move = { shard, from: leaving.node, to, remove: leaving.replica }
  })

  afterEach(() => cluster.assertHealthy())

  const plan = () => {
    const request = new wire.MoveReplicaRequest({ ...move, plan: true })
    return cluster.waitFor(moveReplica(cluster.node(1).node, request))
  }

  it('outlives its timeout while the snapshot flows, and takes about as long as planned', async () => {
    const { seconds } = await plan()
    const { node } = placementOf(cluster)
    const startedMs = cluster.time.nowMs
    const { operator } = await cluster.waitFor(
      node.membership.placement.propose({
        kind: 'operator-add',
        at: node.clock.now(),
        shard: move.shard,
        reason: 'asked',
        request: { kind: 'replace', add: move.to, remove: move.remove },
        timeoutMs: 10_000,
      }),
    )
    const state = () => node.store.placement.machine.operator(operator.id).state
    await cluster.time.until(() => state() !== 'running', 'the end of the move', 120_000)
    assert.equal(state(), 'done')
    const took = (cluster.time.nowMs - startedMs) / 1000
    assert.ok(took > 20 && took < 1.5 * seconds && seconds < 1.5 * took, `${took} of ${seconds} s`)
  })

  it('is refused if it does not fit, and a drain warns that it must wait', async () => {
    cluster.node(move.to).leaveFree(2 * RESERVE)
    await cluster.time.pass(3_000)
    await assert.rejects(plan(), { code: 'CONFLICT', message: /needs about \d+ MiB, but node/ })
    const request = new wire.DrainNodeRequest({ node: move.from, plan: true })
    const { seconds, warnings } = await cluster.waitFor(drainNode(cluster.node(1).node, request))
    assert.equal(seconds, 0)
    assert.match(warnings.join(), /no node has enough free disk space, so shard 1 must wait/)
  })
})
