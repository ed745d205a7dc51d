import assert from 'node:assert/strict'
import { MovingCluster } from '../rig/moving-cluster.ts'
import { rigKvctl } from '../rig/rig-kvctl.ts'

describe('a plan that is applied while automatic balancing copies a replica', () => {
  let cluster: MovingCluster

  const copy = () =>
    cluster.running.find(
      ({ reason, step, action }) => reason === 'balance' && step === 1 && action.kind === 'replace',
    )
  const cancelled = () => cluster.placement.operators().filter(({ state }) => state === 'cancelled')
  const states = () => cluster.placement.tasks().map(({ state }) => state)

  /** Turns balancing off in the end, so that it cannot make up for the task. */
  async function applyDuringCopy(early: number[], late: number[]) {
    cluster = await MovingCluster.started({ nodes: 3 }, 8)
    for (const id of early) await cluster.join(id)
    await cluster.until('a copy', () => copy() !== undefined)
    const running = copy()!
    await cluster.set('balance', 0)
    for (const id of late) await cluster.join(id)
    const planned = JSON.parse(await rigKvctl(cluster, 'rebalance --now', 'json'))
    assert.equal(copy()?.id, running.id)
    return { running, planned }
  }

  function assertEven(): void {
    assert.deepEqual(states(), ['done'])
    const shards = cluster.layout.slice(1)
    const counts = cluster.rig.running.map(
      ({ id }) => shards.filter((on) => on.includes(id)).length,
    )
    assert(Math.min(...counts) > 0 && Math.max(...counts) - Math.min(...counts) <= 1, counts.join())
  }

  for (const [early, late] of [
    [[4], []],
    [[4, 5, 6], []],
    [[4], [5]],
    [[4, 5, 6], [7]],
  ]) {
    it(`adopts the copy, if nodes ${String(early)} joined before it and [${String(late)}] during it`, async () => {
      const { running, planned } = await applyDuringCopy(early!, late!)
      assert(planned.moves.some((move) => move.running && move.shard === running.shard))
      await cluster.tasksEnded()
      assert.deepEqual(cancelled(), [])
      assertEven()
    })
  }

  it('restarts the adopted copy after a pause and a change of the placement leader', async () => {
    const { running } = await applyDuringCopy([4, 5, 6], [7])
    await cluster.set('rebalancePaused', 1)
    await cluster.until('the pause', () => cancelled().some(({ id }) => id === running.id))
    await cluster.restartPlacementLeader(3_000)
    await cluster.set('rebalancePaused', 0)
    await cluster.tasksEnded()
    assertEven()
  })

  it('fails if the target of the adopted copy is removed', async () => {
    const { running } = await applyDuringCopy([4, 5, 6], [])
    const { action } = running
    assert(action.kind === 'replace')
    cluster.rig.crash(action.add)
    await cluster.rig.time.pass(7_000)
    await rigKvctl(cluster, `node remove ${action.add} --lost`)
    await cluster.tasksEnded()
    assert.deepEqual(states(), ['failed', 'done'])
  })

  it('yields its shard to the repair of another replica', async () => {
    const { running } = await applyDuringCopy([4, 5, 6], [])
    const { action, shard } = running
    assert(action.kind === 'replace')
    const { node } = cluster.placement.view.shards.byShard(shard)!.replicas.find((place) => {
      const leads = place.node === cluster.rig.leader(shard).node.id
      return place.role === 'voter' && !leads
    })!
    await cluster.set('rebalancePaused', 1)
    cluster.rig.crash(node)
    await cluster.rig.time.pass(7_000)
    await cluster.call('DrainNode', { node, remove: true, lost: true })
    await cluster.until('the repair', () => states()[1] === 'done')
    await cluster.set('rebalancePaused', 0)
    await cluster.tasksEnded()
    for (const nodes of cluster.layout.slice(1)) assert(nodes.length === 3 && !nodes.includes(node))
  })
})

describe('a plan while replicas are moving', () => {
  let cluster: MovingCluster

  const json = async (line: string) => JSON.parse(await rigKvctl(cluster, line, 'json'))

  it('is made by --now for a node that has joined since the running plan', async () => {
    cluster = await MovingCluster.started({ nodes: 3, settings: { initialShards: 4 } }, 8)
    await cluster.set('balance', 0)
    await cluster.join(4)
    const first = await json('rebalance --now')
    await cluster.join(5)
    assert.equal(cluster.placement.tasks()[0]!.state, 'running')
    assert.notEqual((await json('rebalance --now')).task, first.task)
    await cluster.tasksEnded()
    for (const id of [4, 5]) assert(cluster.layout.slice(1).flat().includes(id), `node ${id}`)
  })

  it('warns of a paused removal when --now --wait finds nothing else to move', async () => {
    cluster = await MovingCluster.started({ nodes: 4, settings: { initialShards: 4 } }, 8)
    await cluster.set('balance', 0)
    await cluster.set('rebalancePaused', 1)
    await rigKvctl(cluster, 'node remove 4')
    assert.match(await rigKvctl(cluster, 'rebalance --now --wait'), /task 1 has not finished/)
  })

  for (const left of [1, 0]) {
    it(`that only adopts them can be applied when ${left} of them remain`, async () => {
      cluster = await MovingCluster.started({ nodes: 3, settings: { initialShards: 8 } }, 16)
      await cluster.set('balance', 0)
      await cluster.join(4)
      await json('rebalance --now')
      const moved = () => cluster.placement.operators().filter(({ reason }) => reason === 'asked')
      await cluster.until('the last moves', () => moved().length === 6)
      const shown = await json('rebalance --plan')
      assert(shown.moves.length > 1 && shown.moves.every(({ running }) => running))
      await cluster.until('the end of a move', () => cluster.running.length === left)
      const applied = await json(`rebalance --apply ${shown.plan}`)
      if (left === 0) assert.equal(applied.nothing, 'replicas are already balanced')
      else {
        assert.deepEqual([applied.task, applied.plan, applied.moves.length], [2, shown.plan, 1])
        assert.equal((await json(`rebalance --apply ${shown.plan}`)).task, 2)
      }
      await cluster.tasksEnded()
      assert(cluster.placement.tasks().every(({ state }) => state === 'done'))
    })
  }
})
