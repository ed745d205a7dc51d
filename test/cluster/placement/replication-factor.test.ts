/** Changes of the replication factor on a running cluster. */
import assert from 'node:assert/strict'
import { problemsOf } from '../../../src/doctor/status-problems.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { assertDistinctHosts, hostLabels } from '../../sim/failure-domains.ts'
import { CheckedLoad } from '../rig/checked-load.ts'
import { RigCluster, type RigOptions } from '../rig/rig-cluster.ts'
import { RigOperator } from '../rig/rig-operator.ts'
import { beginSplit } from '../rig/split-shard.ts'

describe('the replication factor', () => {
  let cluster: RigCluster
  let admin: RigOperator

  async function start(replicas: number, options: Partial<RigOptions> = {}): Promise<void> {
    const settings = { replicas, initialShards: 3, memory: '2GiB' }
    cluster = await RigCluster.started({ nodes: 5, settings, ...options })
    admin = new RigOperator(cluster)
    await cluster.time.pass(3_000)
  }

  afterEach(() => cluster.assertHealthy())

  const set = (replicas: number, more: object = {}) =>
    admin.call<wire.PlannedTask>(
      'SetReplicas',
      new wire.SetReplicasRequest({ replicas, lower: true, by: 'ada', ...more }),
    )
  const view = () => cluster.running[0]!.node.cluster.view
  const counts = () => [...view().shards.descriptors()].map(({ replicas }) => replicas.length)
  const taskOf = async ({ task }: wire.PlannedTask) => {
    const { tasks } = await admin.call<wire.ListTasksResponse>('ListTasks', {})
    return tasks.find(({ id }) => id === task?.id)!
  }

  async function finish(planned: wire.PlannedTask, replicas: number): Promise<void> {
    for (let seconds = 0; (await taskOf(planned)).state === 'running'; seconds++) {
      assert.ok(seconds < 90, `the task is still running: ${JSON.stringify(await taskOf(planned))}`)
      await cluster.time.pass(1_000)
      assertDistinctHosts(cluster)
    }
    assert.equal((await taskOf(planned)).state, 'done')
    assert.deepEqual(new Set(counts()), new Set([replicas]))
    assert.equal((await admin.status()).replicasWanted, replicas)
  }

  it('goes from 1 to 3 to 5 to 3 under load, through a split and the death of the placement leader', async () => {
    // Five hosts in three zones, so that the placement group has five members only with five
    // replicas.
    await start(1, { labels: (node) => `zone=z${node % 3},${hostLabels(node, 5)}` })
    await cluster.time.until(() => view().placementNodes.length === 3, 'three members', 30_000)
    const load = new CheckedLoad(cluster, 1, ['counters', 'keys'], 20)
    const plan = await set(3, { plan: true })
    assert.deepEqual([plan.task, plan.moves.length, counts()], [undefined, 6, [1, 1, 1]])
    assert.deepEqual([plan.failuresBefore, plan.failuresDuring, plan.failuresAfter], [0, 0, 1])
    await finish(await set(3), 3)

    await beginSplit(cluster, cluster.shards[0]!)
    const toFive = await set(5)
    assert.equal((await set(5)).task?.id, toFive.task?.id)
    await cluster.time.until(() => counts().some((count) => count > 3), 'a new replica')
    const leader = cluster.running.find(({ node }) => node.store.placement?.serving)!
    cluster.crash(leader.id)
    await cluster.time.pass(4_000)
    // Its configuration still names one replica.
    await cluster.start(leader.id)
    await cluster.time.pass(2_000)
    await finish(toFive, 5)
    assert.equal(view().placementNodes.length, 5)

    await finish(await set(3), 3)
    assert.equal(view().placementNodes.length, 3)
    await cluster.time.pass(10_000)
    await load.finish()
    for (const { replicas } of view().shards.descriptors()) {
      assert.equal(new Set(replicas.map(({ node }) => node % 3)).size, 3, 'one replica per zone')
    }
  })

  it('is changed back halfway by a new request or by cancelling, and survives a full restart', async () => {
    await start(3)
    const toFive = await set(5)
    await cluster.time.until(() => counts().includes(5), 'a fifth replica')
    const toOne = await set(1)
    const { state, note } = await taskOf(toFive)
    assert.deepEqual([state, note], ['cancelled', `superseded by task ${toOne.task?.id}`])
    await finish(toOne, 1)

    const toThree = await set(3)
    await cluster.time.until(() => counts().includes(2), 'a second replica')
    await admin.call('CancelTask', new wire.CancelTaskRequest({ id: toThree.task?.id ?? 0 }))
    for (const { id } of cluster.all) cluster.crash(id)
    for (const { id } of cluster.all) await cluster.start(id)
    await cluster.ready()
    await cluster.time.pass(20_000)
    const status = await admin.status()
    assert.deepEqual([status.replicasWanted, counts(), problemsOf(status)], [1, [1, 1, 1], []])
  })

  it('returns to the last factor that was reached when a superseding change is cancelled', async () => {
    await start(3)
    await set(1)
    const toFive = await set(5)
    await admin.call('CancelTask', new wire.CancelTaskRequest({ id: toFive.task?.id ?? 0 }))
    await cluster.time.pass(20_000)
    assert.deepEqual([(await admin.status()).replicasWanted, counts()], [3, [3, 3, 3]])
  })

  it('is not changed by a request that is invalid, unconfirmed or could not finish', async () => {
    await start(3, { labels: (node) => hostLabels(node, 3) })
    for (const replicas of [0, 8]) await assert.rejects(set(replicas), /must be from 1 to 7/)
    await assert.rejects(set(7), /7 replicas need 7 nodes, but 5 can hold replicas/)
    await assert.rejects(set(5), /can keep only 3 of 5 replicas apart/)
    await assert.rejects(set(1, { lower: false }), /deletes replicas: confirm/)
    const plan = await set(1, { lower: false, plan: true })
    assert.deepEqual([plan.moves.filter(({ removes }) => removes).length, plan.bytes], [6, 0])
    assert.match(plan.warnings.join(), /loses data/)
    assert.match((await set(3)).nothing, /already 3/)
    assert.deepEqual([(await admin.status()).replicasWanted, counts()], [3, [3, 3, 3]])
  })
})
