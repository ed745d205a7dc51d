import assert from 'node:assert/strict'
import { progressText } from '../../../src/cli/kvctl/layouts/task.ts'
import { addressOf, COPY_RATE, MovingCluster } from '../rig/moving-cluster.ts'
import { rigKvctl } from '../rig/rig-kvctl.ts'

describe('where the data is', () => {
  let cluster: MovingCluster

  const json = async (line: string) => JSON.parse(await rigKvctl(cluster, line, 'json'))

  /** Compares the bytes of each node with the sum over the list of shards. */
  async function held(): Promise<number[]> {
    const { shards } = await cluster.call('ListShards')
    const nodes = await json('node list')
    for (const { id, bytes } of nodes) {
      const own = shards.filter(({ replicas }) => replicas!.some(({ node }) => node === id))
      assert.equal(
        bytes,
        own.reduce((sum, shard) => sum + shard.approximateBytes!, 0),
      )
    }
    return nodes.map(({ bytes }) => bytes)
  }

  it('shows in the list of nodes, and a plan predicts it', async () => {
    cluster = await MovingCluster.started({ nodes: 4 }, 8)
    await cluster.set('balance', 0)
    await cluster.join(5)
    await cluster.rig.time.pass(8_000)
    assert.match(await rigKvctl(cluster, 'status'), /rebalancing only on request \(balance=0\)/)
    assert.match(await rigKvctl(cluster, 'node list'), / 0 B │ +-100% │/)
    for (const line of [
      `node replace 1 --with 5`,
      'cluster replicas 4',
      'cluster replicas 2 --yes',
    ]) {
      const before = await held()
      const { data } = await json(line)
      assert.deepEqual(
        data.map((it) => it.bytesBefore),
        before.slice(-data.length),
        line,
      )
      await cluster.tasksEnded()
      await cluster.rig.time.pass(8_000)
      const after = (await held()).slice(-data.length)
      const sum = (all: number[]) => all.reduce((a, b) => a + b)
      const predicted = data.map((it) => it.bytesAfter)
      // A new leader measures its shard again.
      const isNear = (a: number, b: number) => Math.abs(a - b) <= b / 100
      assert(isNear(sum(predicted), sum(after)), line)
      // Which replicas a lower factor deletes is open.
      if (!line.includes('--yes'))
        assert(
          after.every((bytes, at) => isNear(predicted[at], bytes)),
          line,
        )
    }
    const { data } = await json(`node replace 2 --with ${addressOf(6)} --plan`)
    assert.deepEqual([data[0].bytesAfter, data.at(-1).bytesAfter], [0, data[0].bytesBefore])
  })

  it('a removal of several nodes copies no replica to any of them', async () => {
    cluster = await MovingCluster.started({ nodes: 6, settings: { initialShards: 6 } }, 2)
    const { data } = await json('node remove 4 5 6 --plan')
    // The slowest request of the group arrives much later than the first.
    await cluster.call('DrainNode', { node: 4, remove: true, together: [5, 6] })
    const intents = [4, 5, 6].map((id) => cluster.placement.view.node(id)!.intent)
    assert.deepEqual(intents, ['draining', 'draining', 'draining'])
    await cluster.rig.time.pass(2_000)
    const { tasks, nodes } = await json('node remove 4 5 6 5')
    assert.deepEqual(nodes, [4, 5, 6])
    assert(tasks.length >= 2)
    assert.deepEqual(
      data.map((it) => it.bytesAfter > 0),
      [true, true, true, false, false, false],
    )
    await cluster.tasksEnded()
    const targets = cluster.placement
      .operators()
      .flatMap(({ action, shard }) => (action.kind === 'replace' && shard > 0 ? action.add : []))
    assert.deepEqual([...new Set(targets)].sort(), [1, 2, 3])
  })

  it('a removal of several nodes starts for none if one has another task', async () => {
    cluster = await MovingCluster.started({ nodes: 6 }, 2)
    await cluster.set('rebalancePaused', 1)
    await json('node drain 5')
    await assert.rejects(json('node remove 4 5'), /"kvctl task cancel 1"/)
    assert.equal(cluster.placement.tasks().length, 1)
  })

  it('the progress line has the bytes, the rate, the time left and the obstacle', async () => {
    cluster = await MovingCluster.started({ nodes: 3 }, 20)
    await json(`node replace 3 --with ${addressOf(4)}`)
    await cluster.join(4)
    await cluster.copying()
    await cluster.rig.time.pass(8_000)
    const line = async () => progressText((await cluster.call('ListTasks')).tasks)
    const [, left, rate, seconds] = /: 1 replica and (\S+) KiB left, (\S+) KiB\/s, about (\d+)s$/
      .exec(await line())!
      .map(Number)
    assert(Math.abs((rate! * 1024) / COPY_RATE - 1) < 0.3 && Math.abs(left! / rate! - seconds!) < 2)
    cluster.rig.crash(4)
    await cluster.rig.time.pass(7_000)
    assert.match(await line(), /; shard 1: node 4 unavailable$/)
  })
})
