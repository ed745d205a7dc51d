/** Administrative tasks on nodes and shards, and their responses. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { RingKvError, type ErrorCode } from '../../../src/base/errors.ts'
import { nodeId, type ShardId } from '../../../src/base/ids.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { moveReplica, transferLeader } from '../../../src/server/services/admin/moves.ts'
import {
  checkRemoval,
  drainNode,
  undrainNode,
} from '../../../src/server/services/admin/node-tasks.ts'
import { changeSettings } from '../../../src/server/services/admin/settings.ts'
import { cancelTask, listEvents, listTasks } from '../../../src/server/services/admin/tasks.ts'
import { replicaOn, type Descriptor } from '../../../src/shard/descriptor.ts'
import { RigCluster } from '../rig/rig-cluster.ts'

describe('the tasks of a cluster', () => {
  let cluster: RigCluster
  let shard: ShardId

  beforeEach(async () => {
    cluster = await RigCluster.started({ nodes: 4, settings: { initialShards: 4 }, seed: 15 })
    await cluster.time.pass(3_000)
    shard = cluster.shards[0]!
  })

  afterEach(() => cluster.assertHealthy())

  const gateway = (id = 4) => cluster.node(id).node
  const waitFor = <Value>(promise: Promise<Value>): Promise<Value> => cluster.waitFor(promise)
  const drain = (node: number, more: object = {}, through = 4) =>
    waitFor(drainNode(gateway(through), new wire.DrainNodeRequest({ by: 'ada', node, ...more })))
  const move = (from: number, to: number, more: object = {}) => {
    const request = new wire.MoveReplicaRequest({ by: 'ada', shard, from, to, ...more })
    return waitFor(moveReplica(gateway(), request))
  }
  const undrain = (node: number) =>
    waitFor(undrainNode(gateway(), new wire.UndrainNodeRequest({ node })))
  const lead = (to: number, plan = false) => {
    return waitFor(transferLeader(gateway(), new wire.TransferLeaderRequest({ shard, to, plan })))
  }
  const cancel = (id: number) =>
    waitFor(cancelTask(gateway(), new wire.CancelTaskRequest({ id, by: 'bob' })))

  const onMap = (): Descriptor => gateway().cluster.view.shards.byShard(shard)!
  const holders = (): number[] => onMap().replicas.map(({ node }) => node)
  const free = (): number => [1, 2, 3, 4].find((id) => !holders().includes(id))!
  const intentOf = (id: number) => gateway().cluster.view.node(nodeId(id))?.intent

  async function rejected(promise: Promise<unknown>, code: ErrorCode, message: RegExp) {
    await assert.rejects(promise, (error) => {
      assert.ok(error instanceof RingKvError, String(error))
      assert.equal(error.code, code, error.message)
      assert.match(error.message, message)
      return true
    })
  }

  it('plan a drain, run it once, and end when the drain is undone', async () => {
    const planned = await drain(4, { plan: true })
    const held = [...gateway().cluster.view.shards.descriptors()].filter((descriptor) => {
      return replicaOn(descriptor, nodeId(4)) !== undefined
    })
    assert.deepEqual(
      planned.moves?.map((one) => [one.shard, one.from, one.to]),
      held.map((one) => [one.shard, 4, 0]),
    )
    const failures = [planned.failuresBefore, planned.failuresDuring, planned.failuresAfter]
    assert.deepEqual(failures, [1, 1, 1])
    assert.equal(planned.task, undefined)
    assert.deepEqual(await waitFor(listTasks(gateway())), [])

    const { task, existed } = await drain(4)
    assert.deepEqual([task?.state, task?.text, existed], ['running', 'drain node 4', false])
    // The response was lost, and the request is retried through another node.
    const again = await drain(4, {}, 1)
    assert.deepEqual([again.task?.id, again.existed], [task?.id, true])
    assert.equal(intentOf(4), 'draining')
    const [listed] = await waitFor(listTasks(gateway(2)))
    assert.equal(listed?.left, held.length)

    assert.deepEqual(await undrain(4), { task: task?.id })
    assert.equal(intentOf(4), 'member')
    assert.deepEqual(await undrain(4), { wasMember: true })
    const [ended] = await waitFor(listTasks(gateway()))
    assert.deepEqual([ended?.state, ended?.by], ['cancelled', 'ada'])
    const last = (await waitFor(listEvents(gateway()))).findLast(({ kind }) => kind === 'task')
    assert.deepEqual([last?.text, last?.state], ['drain node 4', 'cancelled'])
  })

  it('are rejected immediately if they cannot finish, naming the shard', async () => {
    await rejected(drain(9), 'NOT_FOUND', /there is no node 9/)
    await rejected(drain(4, { remove: true, lost: true }), 'CONFLICT', /node 4 is up/)
    await rejected(undrain(9), 'NOT_FOUND', /there is no node 9/)
    await rejected(move(1, 9), 'NOT_FOUND', /there is no node 9/)
    await rejected(cancel(7), 'NOT_FOUND', /there is no task 7/)
    await rejected(lead(free()), 'CONFLICT', /has no voting replica of shard \d/)
    const [first, second] = holders()
    await rejected(
      move(first!, second!, { plan: true }),
      'CONFLICT',
      /node \d already has a replica of shard \d/,
    )
    await rejected(move(first!, second!), 'CONFLICT', /node \d already has a replica of shard \d/)
    // With the fourth node draining, no node could take the replicas of a third one.
    await drain(4)
    await rejected(
      drain(3),
      'CONFLICT',
      /drained: no node is left to take the replicas of shards \d[^;]*: add a node first\. To exchange [^;]*"kvctl node replace"$/,
    )
    assert.equal(intentOf(3), 'member')
  })

  it('report which nodes can be removed', async () => {
    const check = async (...nodes: number[]) => {
      const request = new wire.CheckRemovalRequest({ nodes })
      return (await waitFor(checkRemoval(gateway(), request))).problems ?? []
    }
    assert.deepEqual(await check(4), [])
    const problems = await check(1, 2)
    assert.deepEqual(problems[0], { code: 'NO_QUORUM', shard: 0, domain: '' })
    assert.ok(problems.length > 1)
    await rejected(check(4, 9), 'NOT_FOUND', /there is no node 9/)
    await rejected(check(), 'INVALID_ARGUMENT', /specify at least one node/)
  })

  it('transfer the leadership of a shard to a node, which keeps it', async () => {
    const before = cluster.leader(shard).node.id
    const transferee = holders().find((id) => id !== before)!
    assert.deepEqual(await lead(transferee, true), { from: before })
    assert.equal(cluster.leader(shard).node.id, before)
    assert.deepEqual(await lead(transferee), { from: before })
    assert.equal(cluster.leader(shard).node.id, transferee)
    await cluster.time.pass(20_000)
    assert.equal(cluster.leader(shard).node.id, transferee)
    // A retry finds it already done.
    assert.deepEqual(await lead(transferee), { from: transferee })
  })

  /** Turns automatic balancing off. */
  async function unbalanced(): Promise<void> {
    const settings = [{ name: 'balance', value: 0 }]
    await waitFor(changeSettings(gateway(), new wire.ChangeSettingsRequest({ settings })))
  }

  async function ended(id: number | null | undefined): Promise<wire.TaskInfo.$Properties> {
    for (;;) {
      const task = (await waitFor(listTasks(gateway(1)))).find((each) => each.id === id)
      if (task?.state !== 'running') return task!
      await cluster.time.pass(500)
    }
  }

  it('move a replica once, however often it is requested', async () => {
    await unbalanced()
    const from = holders()[1]!
    const to = free()
    const planned = await move(from, to, { plan: true })
    assert.deepEqual(
      planned.moves?.map((one) => [one.shard, one.from, one.to]),
      [[shard, from, to]],
    )
    const { task } = await move(from, to)
    const again = await move(from, to)
    assert.deepEqual([again.task?.id, again.existed], [task?.id, true])
    assert.equal((await ended(task?.id)).state, 'done')
    assert.ok(holders().includes(to) && !holders().includes(from))
    const late = await move(from, to)
    assert.match(
      late.nothing ?? '',
      /node \d already has a replica of shard \d+, and node \d has none/,
    )
    assert.equal(late.task, undefined)
    const texts = (await waitFor(listEvents(gateway()))).map(({ text }) => text)
    assert.ok(texts.includes(`move shard ${shard} from node ${from} to node ${to}`))
  })

  it('leave the replica in place if they are canceled at any step', async () => {
    await unbalanced()
    for (const afterMs of [0, 50, 100, 150, 200, 300, 400, 500, 700, 1_100]) {
      const from = holders().find((id) => id !== cluster.leader(shard).node.id)!
      const to = free()
      const { task } = await move(from, to)
      await cluster.time.pass(afterMs)
      const { state } = await cancel(task!.id!)
      assert.equal((await cancel(task!.id!)).state, state)
      const isWhole = (): boolean => {
        const { replicas, settled: isFinished } = onMap()
        return isFinished && replicas.length === 3 && replicas.every(({ role }) => role === 'voter')
      }
      await cluster.time.pass(1_000)
      await cluster.time.until(isWhole, `three voters, cancelled after ${afterMs} ms`, 30_000)
      assert.ok(holders().includes(from) !== holders().includes(to))
      if (state === 'done') assert.ok(holders().includes(to))
    }
  })

  it("undo a drain that the gateway's map does not show yet", async () => {
    const before = gateway().cluster.view.node(nodeId(4))
    assert.equal((await ended((await drain(4)).task?.id)).state, 'done')
    const stale = sinon.stub(gateway().cluster.view, 'node').callThrough()
    stale.onFirstCall().returns(before)
    assert.deepEqual(await undrain(4), { task: 0 })
    stale.restore()
    assert.equal(intentOf(4), 'member')
  })

  it('let a drained node take replicas again, and drain it only once', async () => {
    const { task } = await drain(4)
    assert.equal((await ended(task?.id)).state, 'done')
    assert.match((await drain(4)).nothing ?? '', /is already drained/)
    assert.equal(intentOf(4), 'draining')
    assert.deepEqual(await undrain(4), { task: 0 })
    assert.equal(intentOf(4), 'member')
  })

  it('drain a node again through a gateway that has not seen its undrain', async () => {
    await ended((await drain(4)).task?.id)
    cluster.network.tap = ({ kind }) => (kind === 'map-update' ? 'hold' : 'pass')
    await waitFor(undrainNode(gateway(1), new wire.UndrainNodeRequest({ node: 4 })))
    assert.equal(intentOf(4), 'draining')
    assert.equal((await drain(4)).task?.text, 'drain node 4')
  })

  it('remove a node once it is empty, and keep reporting it as removed', async () => {
    await cluster.time.until(() => holders().length === 3, 'three replicas')
    const { task } = await drain(4, { remove: true }, 1)
    assert.equal((await ended(task?.id)).state, 'done')
    const { view } = gateway(1).cluster
    await cluster.time.until(() => view.node(nodeId(4))?.intent === 'removed', 'it is removed')
    assert.ok([...view.shards.descriptors()].every((one) => !replicaOn(one, nodeId(4))))
    // Its process exits on its own.
    await cluster.time.until(() => cluster.node(4).failures.length > 0, 'the node has ended')
    assert.match(String(cluster.node(4).failures.splice(0)), /node 4 has been removed/)
    for (const remove of [true, false]) {
      const again = await drain(4, { remove }, 1)
      assert.equal(again.nothing, 'node 4 has already been removed')
    }
    const request = new wire.UndrainNodeRequest({ node: 4 })
    await rejected(waitFor(undrainNode(gateway(1), request)), 'CONFLICT', /permanently removed/)
  })

  it('replace a lost node at once', async () => {
    cluster.crash(4)
    await cluster.time.pass(10_000)
    const { task } = await drain(4, { remove: true, lost: true }, 1)
    assert.equal((await ended(task?.id)).state, 'done')
    assert.ok(cluster.time.nowMs < 120_000, 'long before five minutes have passed')
    await cluster.time.pass(3_000)
    // Its last report, such as a full disk, no longer counts as a cluster problem.
    const { nodes } = await waitFor(gateway(1).membership.placement.reports())
    assert.deepEqual(nodes.map(({ node }) => node).sort(), [1, 2, 3])
  })

  it('report an unknown outcome for a leader transfer that may still finish', async () => {
    const before = cluster.leader(shard).node.id
    const transferee = holders().find((id) => id !== before)!
    const asker = [1, 2, 3, 4].find((id) => id !== before && id !== transferee)!
    let hasLed = false
    cluster.network.tap = ({ kind, to }) => {
      hasLed ||= cluster.node(transferee).node.requests.router.leaderOf(shard)?.node === transferee
      return kind === 'answer' && to === asker ? 'drop' : 'pass'
    }
    const request = new wire.TransferLeaderRequest({ shard, to: transferee })
    await rejected(waitFor(transferLeader(gateway(asker), request)), 'OUTCOME_UNKNOWN', /may still/)
    assert.ok(hasLed)
  })

  it('do not hang if the transferee is dead', async () => {
    const before = cluster.leader(shard).node.id
    const transferee = holders().find((id) => id !== before && id !== 4)!
    cluster.crash(transferee)
    await cluster.time.pass(2_000)
    await rejected(lead(transferee), 'NO_QUORUM', /node \d is unresponsive/)
    assert.equal(cluster.leader(shard).node.id, before)
  })
})
