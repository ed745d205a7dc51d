import assert from 'node:assert/strict'
import { replicationText } from '../../../src/cli/deploy/moves.ts'
import { printStatus } from '../../../src/cli/kvctl/cluster/status-command.ts'
import { Output } from '../../../src/cli/kvctl/output/output.ts'
import { COPY_RATE, MovingCluster } from '../rig/moving-cluster.ts'
import { RigAdmin } from '../rig/rig-admin.ts'
import { RigOperator } from '../rig/rig-operator.ts'

describe('the control of rebalancing', () => {
  let cluster: MovingCluster

  afterEach(() => cluster.rig.assertHealthy())

  const pass = (ms: number) => cluster.rig.time.pass(ms)
  const task = async () => (await cluster.call('ListTasks')).tasks[0]!
  const heldBy = (id: number) => cluster.layout.slice(1).filter((ids) => ids.includes(id)).length
  const sent = () =>
    cluster.rig.running.reduce((sum, { node }) => sum + node.stats.meters.snapshotBytes.sent, 0)
  const planEnded = () => cluster.until('the end of the plan', () => !cluster.placement.balancePlan)

  /** Starts four nodes with one shard, and returns a move of a follower to the empty node. */
  async function oneShard(seconds: number) {
    const settings = { initialShards: 1, nodeDownAfter: '10s' }
    cluster = await MovingCluster.started({ nodes: 4, settings }, seconds)
    const { rig, layout } = cluster
    const from = layout[1]!.findLast((id) => id !== rig.leader(rig.shards[0]!).node.id)!
    return { shard: 1, from, to: [1, 2, 3, 4].find((id) => heldBy(id) === 0)! }
  }

  it('pauses automatic splits and running copies, shows that, and resumes them', async () => {
    cluster = await MovingCluster.started({ nodes: 3 }, 16)
    await cluster.set('rebalancePaused', 1)
    await cluster.join(4)
    await pass(15_000)
    assert.deepEqual(cluster.placement.operators(), [])
    assert.match((await cluster.call('Rebalance')).planned!.warnings!.join(), /paused/)
    await cluster.set('rebalancePaused', 0)
    await cluster.copying()
    const { operators } = await cluster.call('ListOperators')
    assert(operators.some((it) => it.reason === 'balance' && it.bytesCopied! > 0))
    assert.match(
      await cluster.rig.waitFor(replicationText(new RigAdmin(cluster.rig))),
      /shards are moving; [1-9].* of .* copied$/,
    )
    await cluster.set('rebalancePaused', 1)
    await pass(4_000)
    const before = sent()
    await pass(10_000)
    assert.deepEqual([sent(), heldBy(4), cluster.running], [before, 0, []])
    let status = ''
    printStatus(
      new Output('table', false, (text) => (status += String(text))),
      await cluster.call('Status'),
      [],
    )
    assert.match(status, /^rebalancing paused until/m)
    await new RigOperator(cluster.rig).advised('rebalance-paused', /--resume/)
    await cluster.set('rebalancePaused', 0)
    await planEnded()
    assert.deepEqual([1, 2, 3, 4].map(heldBy), [3, 3, 3, 3])
  })

  it('holds up a drain during a pause, but no repair', async () => {
    const { from, to } = await oneShard(5)
    await cluster.call('DrainNode', { node: from })
    await cluster.copying()
    await cluster.set('rebalancePaused', 1)
    await pass(10_000)
    assert.deepEqual([heldBy(to), (await task()).waiting![0]!.code], [0, 'PAUSED'])
    cluster.rig.crash(from)
    await cluster.tasksEnded()
    assert.deepEqual([heldBy(from), heldBy(to)], [0, 1])
  })

  it('reports the bytes and the time left within one copy, and follows a new rate', async () => {
    const { bytes } = await oneShard(40).then((move) => cluster.call('MoveReplica', move))
    const assertNear = (value: number, expected: number) =>
      assert(Math.abs(value / expected - 1) < 0.3, `${value} is far from ${expected}`)
    await pass(10_000)
    assertNear(bytes - (await task()).bytesLeft!, 10 * COPY_RATE)
    assertNear((await task()).secondsLeft!, 30)
    await cluster.set('snapshotRate', 2 * COPY_RATE)
    await pass(6_000)
    assertNear((await task()).secondsLeft!, 9)
    await cluster.set('snapshotRate', 0)
    const before = sent()
    await pass(5_000)
    assertNear(sent() - before, 5 * COPY_RATE)
    for (let left = Infinity; left > 0;) {
      await pass(250)
      const { bytesLeft } = await task()
      assert(bytesLeft! <= left)
      left = bytesLeft!
    }
    await assert.rejects(cluster.set('snapshotRate', 100), { code: 'INVALID_ARGUMENT' })
  })

  it('does not call a shard under-replicated when only the target of its move fails', async () => {
    const move = await oneShard(5)
    await cluster.call('MoveReplica', move)
    await cluster.copying()
    cluster.rig.crash(move.to)
    await pass(7_000)
    const { nodesUp, underReplicated } = await cluster.call('Status')
    assert.deepEqual([heldBy(move.to), nodesUp, underReplicated], [1, 3, 0])
  })

  it('continues an automatic plan under a new placement leader', async () => {
    cluster = await MovingCluster.started({ nodes: 3 })
    for (const id of [4, 5]) await cluster.join(id)
    await cluster.until('a split', () => cluster.rig.shards.length > 1)
    const plan = cluster.placement.balancePlan!
    await cluster.restartPlacementLeader(8_000)
    await pass(4_000)
    assert.deepEqual(cluster.placement.balancePlan, plan)
    await planEnded()
    const starts = [...cluster.placement.view.shards.descriptors()].map(({ range }) => range.start)
    assert.deepEqual(starts, [0, ...plan.splits])
    assert.deepEqual([1, 2, 3, 4, 5].map(heldBy), [3, 3, 3, 3, 3])
  })
})
