import assert from 'node:assert/strict'
import { FatalError } from '../../../src/base/errors.ts'
import { nodeId } from '../../../src/base/ids.ts'
import { isVoting } from '../../../src/shard/descriptor.ts'
import { addressOf, COPY_RATE, MovingCluster } from '../rig/moving-cluster.ts'
import { rigKvctl } from '../rig/rig-kvctl.ts'

const labels = (id: number): string => `host=h${id}`

describe('replacing a node with a successor', () => {
  let cluster: MovingCluster

  afterEach(() => {
    for (const failure of cluster.rig.all.flatMap(({ failures }) => failures))
      assert(failure instanceof FatalError && failure.kind === 'node-removed', String(failure))
  })

  const replace = (node: number, by: number, plan = false) =>
    cluster.call('ReplaceNode', { node, address: addressOf(by), plan })
  const waits = async () =>
    (await cluster.call('ListTasks')).tasks.flatMap(({ waiting }) => waiting!.map((it) => it.code))

  /** Waits for the tasks and for balancing, and asserts that only these nodes were exchanged. */
  async function assertReplaced(before: number[][], successors: Record<number, number>) {
    await cluster.tasksEnded()
    await cluster.rig.time.pass(15_000)
    const after = before.map((ids) => ids.map((id) => successors[id] ?? id).sort((a, b) => a - b))
    assert.deepEqual(cluster.layout, after)
    const since = cluster.placement.tasks()[0]!.createdAt
    const done = cluster.placement
      .operators()
      .filter(({ state, createdAt }) => state === 'done' && createdAt > since)
    assert.equal(done.length, before.flat().filter((id) => id in successors).length)
    for (const id of Object.keys(successors))
      assert.equal(cluster.placement.view.node(nodeId(Number(id)))!.intent, 'removed')
  }

  it('keeps three voters and fails no write while the leader is replaced', async () => {
    cluster = await MovingCluster.started({ nodes: 3, labels }, 3)
    const { rig, layout } = cluster
    const old = rig.leader(rig.shards[0]!).node.id
    const plan = await replace(old, 4, true)
    assert.deepEqual([plan.shardsBefore, plan.shardsAfter, plan.moves.length], [1, 1, 2])
    assert(plan.bytes >= 3 * COPY_RATE && plan.seconds >= 3)
    assert.deepEqual(cluster.placement.tasks(), [])
    assert.equal((await replace(old, 4)).task!.kind, 'replace')
    assert.deepEqual(await waits(), ['NO_SUCCESSOR'])
    await cluster.join(4, labels(4))
    const client = rig.client((old % 3) + 1)
    for (let turn = 0; cluster.placement.tasks()[0]!.state === 'running'; turn++) {
      assert(turn < 500)
      await rig.waitFor(client.put('key', `${turn}`))
      const { placement, shards } = cluster.placement.view
      for (const { replicas } of [placement!, ...shards.descriptors()])
        assert(replicas.filter(({ role }) => isVoting(role)).length >= 3)
      assert.equal((await cluster.call('Status')).underReplicated, 0)
      await rig.time.pass(100)
    }
    await assertReplaced(layout, { [old]: 4 })
    assert.match((await replace(old, 4)).nothing, /already been replaced with node 4/)
  })

  for (const [nodes, initialShards] of [
    [1, 1],
    [4, 1],
    [4, 'default'],
    [5, 7],
  ] as const) {
    it(`changes nothing else on ${nodes} nodes with initialShards=${initialShards}`, async () => {
      cluster = await MovingCluster.started({ nodes, settings: { initialShards } })
      const { layout } = cluster
      await replace(1, nodes + 1)
      await cluster.join(nodes + 1)
      await assertReplaced(layout, { 1: nodes + 1 })
    })
  }

  it('does not enlarge the placement group while the nodes of a host join in turn', async () => {
    cluster = await MovingCluster.started({ nodes: 5, labels: (id) => labels(Math.min(id, 4)) })
    const { layout } = cluster
    await replace(4, 6)
    await replace(5, 7)
    await cluster.join(6, labels(6))
    await cluster.rig.time.pass(15_000)
    await cluster.join(7, labels(6))
    await assertReplaced(layout, { 4: 6, 5: 7 })
  })

  it('holds balancing until a wrong address is corrected, and survives a new leader', async () => {
    cluster = await MovingCluster.started({ nodes: 3 }, 4)
    const { layout } = cluster
    await replace(3, 9)
    await cluster.join(4)
    await cluster.rig.time.pass(15_000)
    await assert.rejects(cluster.call('Rebalance'), { code: 'CONFLICT' })
    await cluster.call('ReplaceNode', { node: 3, successor: 4 })
    await cluster.copying()
    const { existed, task } = await replace(3, 4)
    assert.deepEqual([existed, task!.id], [true, 1])
    await cluster.restartPlacementLeader(3_000)
    await assertReplaced(layout, { 3: 4 })
  })

  it('waits for a dead successor, but repairs elsewhere if the old node dies too', async () => {
    cluster = await MovingCluster.started(
      { nodes: 4, settings: { initialShards: 1, nodeDownAfter: '10s' } },
      4,
    )
    const { rig, layout } = cluster
    const old = layout[1]![0]!
    await replace(old, 5)
    await cluster.join(5)
    await cluster.copying()
    rig.crash(5)
    await rig.time.pass(20_000)
    assert.deepEqual([cluster.layout[1], await waits()], [layout[1], ['NODE_DOWN']])
    rig.crash(old)
    await cluster.tasksEnded()
    assert.deepEqual(
      cluster.layout[1],
      [1, 2, 3, 4].filter((id) => id !== old),
    )
  })

  it('waits for a successor on the wrong host, but repairs elsewhere if the old node dies', async () => {
    const settings = { initialShards: 1, nodeDownAfter: '10s' }
    cluster = await MovingCluster.started({ nodes: 4, labels, settings })
    const { rig, layout } = cluster
    const [old, staying] = layout[1] as [number, number]
    await replace(old, 5)
    await cluster.join(5, labels(staying))
    await rig.time.pass(3_000)
    assert.deepEqual([cluster.layout[1], await waits()], [layout[1], ['SHARED_DOMAIN']])
    rig.crash(old)
    const others = [1, 2, 3, 4].filter((id) => id !== old)
    await cluster.until('the repair', () => cluster.layout[1]!.join() === others.join())
  })

  it('repairs onto the old node while the successor is down, and continues when it returns', async () => {
    cluster = await MovingCluster.started(
      { nodes: 3, labels, settings: { nodeDownAfter: '10s' } },
      6,
    )
    const { rig, layout } = cluster
    await replace(3, 4)
    await cluster.join(4, labels(4))
    await cluster.until('the move of placement', () => cluster.layout[0]!.join() === '1,2,4')
    rig.crash(4)
    await cluster.until('the repair', () => cluster.layout.join() === layout.join())
    assert.deepEqual(await waits(), ['NODE_DOWN'])
    await rig.start(4)
    await cluster.tasksEnded()
    assert.deepEqual(cluster.layout.map(String), ['1,2,4', '1,2,4'])
  })

  it('continues with a successor that rejoins without its data, once its old id is down', async () => {
    cluster = await MovingCluster.started(
      { nodes: 3, labels, settings: { nodeDownAfter: '10s' } },
      6,
    )
    const { rig } = cluster
    await replace(3, 4)
    const successor = await cluster.join(4, labels(4))
    await cluster.copying()
    await cluster.until('the move of placement', () => cluster.layout[0]!.join() === '1,2,4')
    successor.crash()
    successor.wipe()
    await rig.waitFor(successor.start())
    assert.equal(successor.id, 5)
    await cluster.tasksEnded()
    await rig.time.pass(15_000)
    assert.equal(cluster.placement.tasks()[0]!.state, 'done')
    assert.deepEqual(cluster.layout.map(String), ['1,2,5', '1,2,5'])
    await rig.assertEqualReplicas(rig.shards[0]!)
  })

  it("gives a dead successor's place to the next one", async () => {
    cluster = await MovingCluster.started({ nodes: 3, labels }, 6)
    await replace(3, 4)
    await cluster.join(4, labels(4))
    await cluster.until('the move of placement', () => cluster.layout[0]!.join() === '1,2,4')
    for (const plan of [true, false])
      await assert.rejects(replace(3, 5, plan), { code: 'ALREADY_EXISTS' })
    cluster.rig.crash(4)
    await cluster.rig.time.pass(7_000)
    assert.match((await replace(3, 5)).warnings.join(), /"kvctl node remove 4 --lost"/)
    await cluster.join(5, labels(5))
    await cluster.call('DrainNode', { node: 4, remove: true, lost: true })
    await cluster.tasksEnded()
    assert.deepEqual(
      cluster.placement.tasks().map(({ state }) => state),
      ['failed', 'done', 'done'],
    )
    assert.deepEqual(cluster.layout.map(String), ['1,2,5', '1,2,5'])
  })

  it('removes a dead successor by giving its replicas back to the old node', async () => {
    cluster = await MovingCluster.started({ nodes: 3, labels }, 6)
    await replace(3, 4)
    await cluster.join(4, labels(4))
    await cluster.until('the move of placement', () => cluster.layout[0]!.join() === '1,2,4')
    cluster.rig.crash(4)
    await cluster.rig.time.pass(7_000)
    await cluster.call('DrainNode', { node: 4, remove: true, lost: true })
    await cluster.tasksEnded()
    assert.deepEqual(cluster.layout.map(String), ['1,2,3', '1,2,3'])
  })

  for (const order of ['at once', 'old node first', 'successor first']) {
    it(`removes a lost node together with its lost successor, ${order}`, async () => {
      cluster = await MovingCluster.started({ nodes: 4, settings: { initialShards: 1 } }, 6)
      const old = cluster.layout[1]![0]!
      await replace(old, 5)
      await cluster.join(5)
      await cluster.copying()
      for (const id of [old, 5]) cluster.rig.crash(id)
      await cluster.rig.time.pass(7_000)
      const line = `node remove ${old} 5 --lost`
      assert.doesNotMatch(await rigKvctl(cluster, `${line} --plan`), /takes replicas again/)
      const ids = order === 'successor first' ? [5, old] : [old, 5]
      if (order === 'at once') await rigKvctl(cluster, line)
      else {
        for (const node of ids) {
          const together = ids.filter((id) => id !== node)
          await cluster.call('DrainNode', { node, together, remove: true, lost: true })
        }
      }
      await cluster.tasksEnded()
      assert.deepEqual(
        cluster.placement.tasks().map(({ state }) => state),
        ['failed', 'done', 'done'],
      )
      for (const id of ids) assert.equal(cluster.placement.view.node(nodeId(id))!.intent, 'removed')
      assert.deepEqual(
        cluster.layout[1],
        [1, 2, 3, 4].filter((id) => id !== old),
      )
    })
  }

  it('warns that the nodes of a single host cannot all move to one other host', async () => {
    cluster = await MovingCluster.started({ nodes: 3, labels: () => labels(1) })
    assert.match((await replace(3, 4, true)).warnings.join(), /allowSharedDomains=1/)
  })

  it('restores the old node if the task is cancelled or the successor is removed', async () => {
    cluster = await MovingCluster.started({ nodes: 3, labels })
    const record = cluster.placement.view.node(nodeId(3))
    await replace(3, 4)
    await cluster.call('CancelTask', { id: 1 })
    assert.deepEqual(cluster.placement.view.node(nodeId(3)), record)
    await replace(3, 4)
    await cluster.join(4, labels(1))
    await cluster.rig.time.pass(3_000)
    assert((await waits()).includes('SHARED_DOMAIN'))
    await cluster.call('DrainNode', { node: 4, remove: true })
    await cluster.tasksEnded()
    assert.equal(cluster.placement.tasks()[1]!.state, 'failed')
    assert.deepEqual(cluster.placement.view.node(nodeId(3)), record)
  })

  it('rejects a request that cannot succeed, and starts no task', async () => {
    cluster = await MovingCluster.started({ nodes: 3, labels })
    await replace(2, 9)
    await cluster.join(4, labels(1))
    await cluster.rig.time.pass(2_000)
    for (const [request, code, message] of [
      [{}, 'INVALID_ARGUMENT', /either/],
      [{ successor: 4, address: addressOf(4) }, 'INVALID_ARGUMENT', /either/],
      [{ address: 'nowhere' }, 'INVALID_ARGUMENT', /host:port/],
      [{ successor: 3 }, 'INVALID_ARGUMENT', /itself/],
      [{ successor: 8 }, 'NOT_FOUND', /no node 8/],
      [{ node: 8, successor: 4 }, 'NOT_FOUND', /no node 8/],
      [{ successor: 1 }, 'CONFLICT', /already holds/],
      [{ successor: 2 }, 'CONFLICT', /itself being replaced/],
      [{ successor: 4 }, 'CONFLICT', /shares a host/],
      [{ address: addressOf(9) }, 'CONFLICT', /already replaces node 2/],
    ] as const) {
      await assert.rejects(cluster.call('ReplaceNode', { node: 3, ...request }), { code, message })
    }
    assert.equal(cluster.placement.tasks().length, 1)
  })
})
