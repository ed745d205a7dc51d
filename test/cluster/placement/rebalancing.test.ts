/** `kvctl rebalance` executes exactly the plan that it showed, or nothing. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { nodeId } from '../../../src/base/ids.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { moveReplica } from '../../../src/server/services/admin/moves.ts'
import { Rebalancing } from '../../../src/server/services/admin/rebalancing.ts'
import { changeSettings } from '../../../src/server/services/admin/settings.ts'
import { listTasks } from '../../../src/server/services/admin/tasks.ts'
import { replicaOn } from '../../../src/shard/descriptor.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import { callAdmin } from '../rig/rig-admin.ts'

const LARGE = 'x'.repeat(900_000)

describe('a rebalancing plan', () => {
  let cluster: RigCluster

  /** Three nodes have all shards, a fourth is empty, and automatic balancing is off. */
  beforeEach(async () => {
    cluster = await RigCluster.started({ nodes: 3, settings: { initialShards: 8 }, seed: 3 })
    await cluster.time.pass(2_000)
    const settings = [{ name: 'balance', value: 0 }]
    const request = new wire.ChangeSettingsRequest({ settings })
    await cluster.waitFor(changeSettings(cluster.node(1).node, request))
    await join('127.0.0.1:7404')
  })

  afterEach(() => cluster.assertHealthy())

  async function join(address: string): Promise<void> {
    const node = cluster.addJoiningNode(address, ['127.0.0.1:7401'])
    await cluster.time.waitFor(node.start(), 'the joining node')
    await cluster.time.pass(5_000)
  }

  const ask = (through: Rebalancing, apply = '') =>
    cluster.waitFor(through.handle(new wire.RebalanceRequest({ apply, by: 'ada' })))
  const at = (id: number) => new Rebalancing(cluster.node(id).node)
  const tasks = () => cluster.waitFor(listTasks(cluster.node(1).node))
  const heldBy = (id: number): number => {
    const { shards } = cluster.node(1).node.cluster.view
    return [...shards.descriptors()].filter((one) => replicaOn(one, nodeId(id))).length
  }

  it('names the replication factor if scatterWidth is below what it allows', async () => {
    const request = new wire.ChangeSettingsRequest({
      settings: [{ name: 'scatterWidth', value: 1 }],
    })
    await cluster.waitFor(changeSettings(cluster.node(1).node, request))
    const { planned } = await ask(at(1))
    assert.match(planned!.warnings!.join(), /with 3 replicas of each shard, .* at least 2 peers/)
  })

  it('is executed exactly, through any node, and only once', async () => {
    const { planned } = await ask(at(1))
    const { plan = '', moves = [] } = planned ?? {}
    assert.equal(moves?.length, 6)
    assert.ok(moves.every(({ to }) => to === 4))
    assert.deepEqual(await tasks(), [])
    const begun = await ask(at(2), plan!)
    const again = await ask(at(3), plan!)
    assert.deepEqual(
      [again.planned?.task?.id, again.planned?.existed],
      [begun.planned?.task?.id, true],
    )
    await cluster.time.pass(1_000)
    assert.equal((await ask(at(3), plan!)).planned?.existed, true)
    while ((await tasks())[0]?.state === 'running') await cluster.time.pass(1_000)
    assert.equal(heldBy(4), 6)
    assert.deepEqual(
      (await tasks()).map(({ state }) => state),
      ['done'],
    )
    assert.match((await ask(at(2), plan!)).planned?.nothing ?? '', /has already been applied/)
    assert.match((await ask(at(2))).planned?.nothing ?? '', /already balanced/)
    assert.equal((await tasks()).length, 1)
  })

  /** Asserts that the task ends within a factor of two of its estimate. Returns its seconds. */
  async function timed(begin: () => Promise<wire.PlannedTask.$Properties>): Promise<number> {
    const startMs = cluster.time.nowMs
    const estimate = (await begin()).seconds!
    while ((await tasks()).some(({ state }) => state === 'running')) await cluster.time.pass(100)
    const seconds = (cluster.time.nowMs - startMs) / 1000
    assert.ok(seconds <= 2 * estimate && estimate <= 2 * seconds, `${seconds} s, not ${estimate}`)
    return seconds
  }

  const applied = async () => (await ask(at(1), (await ask(at(1))).planned!.plan!)).planned!

  it('takes seconds if it has no data to move, as it estimates', async () => {
    assert.ok((await timed(applied)) < 4)
    assert.equal(heldBy(4), 6)
  })

  it('leaves a node ready whose new replicas have not heard from their leaders yet', async () => {
    cluster.network.tap = ({ to, envelopes }) =>
      to === 4 && envelopes.length > 0 ? 'drop' : 'pass'
    await applied()
    const { node } = cluster.node(4)
    await cluster.time.until(() => node.store.count > 0, 'a replica is created')
    assert.equal(node.notReadyBecause, undefined)
  })

  it('estimates the time at the rate to which load has slowed the senders', async () => {
    const client = cluster.client(1)
    for (const key of keysOfShards(cluster).values()) {
      for (let n = 0; n < 8; n++) await cluster.waitFor(client.put(`{${key}}${n}`, LARGE))
    }
    for (const { node } of cluster.running) {
      sinon.stub(node.load, 'level').get(() => 'strained')
    }
    await cluster.time.pass(20_000)
    assert.ok((await timed(applied)) > 4)
  })

  it('says that its target is unavailable while that is dead, and then continues', async () => {
    cluster.network.tap = ({ to }) => (to === 4 ? 'drop' : 'pass')
    await applied()
    await cluster.time.pass(500)
    cluster.crash(4)
    cluster.network.tap = () => 'pass'
    const waits = async () => (await tasks())[0]!.waiting!.map((it) => `${it.code} ${it.detail}`)
    await cluster.time.pass(3_000)
    assert.deepEqual(new Set(await waits()), new Set(['NODE_DOWN 4', 'THROTTLED ']))
    await cluster.time.pass(10_000)
    assert.deepEqual(new Set(await waits()), new Set(['NODE_DOWN 4']))
    await cluster.start(4)
    await cluster.time.until(() => heldBy(4) === 6, 'the moves are done', 30_000)
  })

  it('warns while an earlier plan is running', async () => {
    const { task, warnings } = await applied()
    assert.deepEqual(warnings, [])
    const [warning] = (await ask(at(2))).planned!.warnings!
    assert.match(warning!, new RegExp(`^task ${task!.id} is still applying an earlier plan`))
  })

  it('can be a single move, which a repeat finds although its target has died', async () => {
    const [first, second] = cluster.shards
    const move = (shard: number) =>
      cluster.waitFor(
        moveReplica(cluster.node(1).node, new wire.MoveReplicaRequest({ shard, from: 2, to: 4 })),
      )
    cluster.network.tap = ({ to }) => (to === 4 ? 'drop' : 'pass')
    const begun = await move(first!)
    cluster.crash(4)
    await cluster.time.pass(10_000)
    const again = await move(first!)
    assert.deepEqual([again.task!.id, again.existed], [begun.task!.id, true])
    await assert.rejects(move(second!), { code: 'CONFLICT', message: /it is not responding$/ })
  })

  for (const silentMs of [2_500, 15_000]) {
    it(`has only moves that finish when a node has been dead for ${silentMs} ms`, async () => {
      cluster.crash(3)
      await cluster.time.pass(silentMs)
      const { plan, moves, warnings } = (await ask(at(1))).planned!
      assert.deepEqual([...new Set(moves!.map(({ from }) => from))], [3])
      assert.match(warnings!.join(), /^node 3 is not responding/)
      await ask(at(1), plan!)
      await cluster.time.pass(30_000)
      assert.equal((await tasks())[0]?.state, 'done')
    })
  }

  it('does not call replicas balanced when the empty node is dead', async () => {
    cluster.crash(4)
    await cluster.time.pass(15_000)
    assert.equal((await ask(at(1))).planned?.nothing, 'no replicas can be moved now')
  })

  const dryRun = (name: Parameters<typeof callAdmin>[2], request: object) => {
    const node = cluster.node(1)
    return cluster.waitFor(
      callAdmin<wire.PlannedTask>(node, node.time, name, { ...request, plan: true }),
    )
  }

  for (const dead of [3, 4]) {
    it(`of a drain, move or higher factor has no duration if it needs dead node ${dead}`, async () => {
      assert.ok((await dryRun('DrainNode', { node: 2 })).seconds > 0)
      cluster.crash(dead)
      await cluster.time.pass(15_000)
      const plans = [
        await dryRun('DrainNode', { node: 2 }),
        await dryRun('SetReplicas', { replicas: 4 }),
      ]
      if (dead === 3) {
        plans.push(await dryRun('MoveReplica', { shard: 1, from: 2, to: 4 }))
        assert.ok((await dryRun('DrainNode', { node: 3 })).seconds > 0)
        await assert.rejects(dryRun('TransferLeader', { shard: 1, to: 3 }), /not responding/)
      }
      for (const { seconds, warnings } of plans) {
        assert.equal(seconds, 0)
        assert.match(warnings.join(), new RegExp(`^node ${dead} is not responding, so shard`))
      }
    })
  }

  it('does nothing when the cluster has changed, and shows the difference', async () => {
    const gateway = at(1)
    const { planned } = await ask(gateway)
    const plan = planned!.plan!
    await join('127.0.0.1:7405')
    const rejected = await ask(gateway, plan)
    assert.equal(rejected.changed, true)
    assert.notEqual(rejected.planned?.plan, plan)
    assert.ok(rejected.added?.some(({ to }) => to === 5))
    assert.ok(rejected.gone?.every(({ to }) => to === 4))
    // A node that did not produce the plan cannot show a difference, but also does nothing.
    const elsewhere = await ask(at(2), plan)
    assert.deepEqual([elsewhere.changed, elsewhere.gone], [true, []])
    assert.deepEqual(await tasks(), [])
    assert.equal((await ask(at(2), rejected.planned!.plan!)).planned?.task?.state, 'running')
  })
})
