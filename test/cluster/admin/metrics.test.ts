import assert from 'node:assert/strict'
import type { ShardId } from '../../../src/base/ids.ts'
import { LATENCY_BOUNDS_MS } from '../../../src/metrics/history.ts'
import type { NodeMeasures } from '../../../src/metrics/measures.ts'
import { totalOf, type Meters } from '../../../src/metrics/meters.ts'
import { RigAdmin } from '../rig/rig-admin.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'

describe('metrics of a cluster', () => {
  let cluster: RigCluster
  let shard: ShardId
  let key: string
  let leader: number
  let follower: number

  const metersOf = (id: number): Meters => cluster.node(id).node.stats.meters
  const gaugesOf = async (id: number): Promise<NodeMeasures> =>
    (await cluster.waitFor(cluster.node(id).node.stats.measure())).node
  const sum = (count: (meters: Meters) => number): number =>
    cluster.running.reduce((total, { id }) => total + count(metersOf(id)), 0)

  beforeEach(async () => {
    cluster = await RigCluster.started({ nodes: 3 })
    await cluster.time.pass(2_000)
    ;[shard, key] = [...keysOfShards(cluster)][0]!
    leader = cluster.leader(shard).node.id
    follower = (leader % 3) + 1
  })

  afterEach(() => cluster.assertHealthy())

  it('count a request once on its gateway, and its stages and cache use on the leader', async () => {
    const client = cluster.client(follower)
    await cluster.waitFor(client.put(key, 'one'))
    await cluster.waitFor(client.get(key))
    await cluster.waitFor(client.exchange({ get: { key: Buffer.alloc(0) } }))
    await cluster.waitFor(client.exchange({}))
    const { kinds, errors, failures } = metersOf(follower).requests
    assert.deepEqual([kinds.put.succeeded, kinds.get.succeeded, errors, failures], [1, 1, 2, 0])
    assert.deepEqual([...kinds.get.errors], [['KEY_INVALID', 1]])
    assert.deepEqual([...kinds.unknown.errors], [['UNIMPLEMENTED', 1]])
    // One round trip to the leader, and one from there to a follower.
    assert.ok(kinds.put.latency.sum >= 4, `a put took ${kinds.put.latency.sum} ms`)
    const { requests, writeStages, cacheReads, logWrites, logBatches } = metersOf(leader)
    assert.equal(requests.kinds.put.succeeded, 0)
    for (const stage of Object.values(writeStages)) assert.equal(stage.count, 1)
    assert.ok(logWrites.sum > 0 && logBatches.sum > 0, 'log writes are measured')
    assert.deepEqual(cacheReads, { hit: 1, miss: 0 })
  })

  it('count a read of a key that is not cached as a miss', async () => {
    await cluster.waitFor(cluster.client(leader).get(key))
    assert.deepEqual(metersOf(leader).cacheReads, { hit: 0, miss: 1 })
  })

  it('count transactions by their number of shards', async () => {
    const keys = [...keysOfShards(cluster).values()]
    const client = cluster.client(follower)
    for (const count of [1, 2, 3, 4]) {
      const texts = Object.fromEntries(keys.slice(0, count).map((each) => [each, 'text']))
      await cluster.waitFor(client.putAll(texts))
    }
    assert.deepEqual(metersOf(follower).transactions, { 1: 1, 2: 1, '3-4': 2, '5-8': 0, '9+': 0 })
  })

  it('count a conflict once, although every replica evaluates it', async () => {
    const client = cluster.client(follower)
    await cluster.waitFor(client.put(key, 'one'))
    const put = { key: Buffer.from(key), value: { string: 'two' }, ifAbsent: true }
    await cluster.waitFor(client.exchange({ put: { ...put, header: client.header() } }))
    await cluster.assertEqualReplicas(shard)
    assert.equal(
      sum(({ rejectedConflicts }) => totalOf(rejectedConflicts)),
      1,
    )
    assert.equal(metersOf(leader).rejectedConflicts.EXISTS, 1)
  })

  it('show the use of each memory pool and the load level', async () => {
    await cluster.time.pass(3000)
    const idle = await gaugesOf(leader)
    assert.deepEqual([idle.loadLevel, idle.poolRatios['uploads']], [0, 0])
    const { pools, load } = cluster.node(leader).node
    pools.feeds.force(pools.feeds.bytesMax / 4)
    load.recordBacklog(2 ** 30, 1000)
    const busy = await gaugesOf(leader)
    assert.deepEqual([busy.loadLevel, busy.poolRatios['feeds']], [3, 0.25])
    pools.feeds.release(pools.feeds.bytesMax / 4)
  })

  it('show a dead node, the under-replicated shards and the elections on a survivor', async () => {
    const before = await gaugesOf(follower)
    assert.deepEqual([before.nodes.up, before.shardsUnderReplicated], [3, 0])
    assert.equal(Math.round(before.roundTripSeconds.median * 1000), 2)
    cluster.crash(leader)
    await cluster.time.pass(10_000)
    const { nodes, shardsUnderReplicated, shardsWithoutLeader, peersUnreachable } =
      await gaugesOf(follower)
    assert.deepEqual(nodes, { up: 2, suspect: 1, down: 0, draining: 0 })
    assert.deepEqual([shardsUnderReplicated, shardsWithoutLeader, peersUnreachable], [4, 0, 1])
    assert.ok(sum(({ elections }) => elections.timeout) > 0, 'an election after a timeout')
  })

  it('show the loss of a majority, which placement cannot record', async () => {
    for (const id of [1, 2, 3]) if (id !== follower) cluster.crash(id)
    await cluster.time.pass(10_000)
    await cluster.waitFor(
      cluster.client(follower).exchange({ timeoutMs: 500, get: { key: Buffer.from(key) } }),
    )
    const { nodes, shardsUnderReplicated, shardsWithoutLeader, leaders } = await gaugesOf(follower)
    assert.deepEqual([nodes.up, nodes.suspect, shardsUnderReplicated], [1, 2, 4])
    // A hibernating leader steps down only when a request wakes it.
    assert.equal(shardsWithoutLeader, 4 - leaders)
    assert.equal(metersOf(follower).requests.failures, 1)
  })

  it('show a clock offset, also one that the cluster tolerates, on that node only', async () => {
    cluster.node(follower).time.wallOffsetMicros = -100_000
    await cluster.time.pass(3_000)
    const offsets = [await gaugesOf(follower), await gaugesOf(leader)]
    assert.deepEqual(
      offsets.map(({ clockOffsetSeconds }) =>
        clockOffsetSeconds.toFixed(2).replace('-0.00', '0.00'),
      ),
      ['-0.10', '0.00'],
    )
  })

  it('show a drain as running, and as blocked once its only target is down', async () => {
    cluster = await RigCluster.started({ nodes: 4, settings: { nodeDownAfter: 10_000 } })
    const tasks = async (): Promise<unknown> => {
      const { id } = cluster.running.find(({ node }) => node.store.placement?.serving === true)!
      return (await gaugesOf(id)).tasks
    }
    await cluster.time.pass(2_000)
    cluster.node(4).diskLatencyMs = () => 1_000
    await cluster.waitFor(new RigAdmin(cluster).call('DrainNode', { node: 3 }))
    assert.deepEqual(await tasks(), { running: 1, blocked: 0 })
    cluster.crash(4)
    await cluster.time.pass(30_000)
    assert.deepEqual(await tasks(), { running: 0, blocked: 1 })
    assert.deepEqual((await gaugesOf(1)).nodes, { up: 2, suspect: 0, down: 1, draining: 1 })
  })

  it('show the lag of a watch whose client has stopped polling, and of no other', async () => {
    const client = cluster.client(follower)
    const watch = { watch: 1, key: Buffer.from(key) }
    const token = (await cluster.waitFor(client.ask({ watch }))).watch!.token!
    await cluster.time.pass(5_000)
    const stopped = await gaugesOf(follower)
    assert.deepEqual([stopped.watches, Math.round(stopped.watchLagSeconds)], [1, 5])
    const next = (await cluster.waitFor(client.ask({ watch: { ...watch, token } }))).watch!.token!
    void client.exchange({ watch: { ...watch, token: next } })
    assert.equal((await gaugesOf(follower)).watchLagSeconds, 0)
    assert.equal(metersOf(follower).requests.kinds.watch.succeeded, 1)
  })

  it('show a growing lag after the gateway has freed a watch that is not read', async () => {
    const client = cluster.client(follower)
    const watch = { watch: 1, key: Buffer.from(key) }
    await cluster.waitFor(client.ask({ watch }))
    await cluster.time.pass(45_000)
    const { watches, watchLagSeconds } = await gaugesOf(follower)
    assert.deepEqual([watches, Math.round(watchLagSeconds)], [0, 45])
    await cluster.waitFor(client.exchange({ watch: { ...watch, watch: 2, keyspace: 'unknown' } }))
    assert.deepEqual([...metersOf(follower).requests.kinds.watch.errors], [['KEYSPACE_UNKNOWN', 1]])
  })

  it('keep a history whose samples have the same timestamps on all nodes', async () => {
    cluster.node(leader).diskLatencyMs = () => 40
    await cluster.time.pass(10_000)
    const client = cluster.client(leader)
    for (let i = 0; i < 5; i++) await cluster.waitFor(client.put(key, `${i}`))
    await cluster.time.pass(21_000)
    const [samples, others] = [leader, follower].map((id) =>
      cluster.node(id).node.stats.history.samples(),
    )
    assert.deepEqual(
      samples!.slice(0, 3).map(({ at }) => at),
      others!.slice(0, 3).map(({ at }) => at),
    )
    const busy = samples!.filter(({ values }) => values.writes > 0)
    assert.deepEqual(
      busy.map(({ values, intervalMs }) => [values.writes, Math.round(intervalMs / 1000)]),
      [[5, 10]],
    )
    const { values, latencies } = busy[0]!
    assert.ok(values.logWriteMs / values.logWrites >= 40, 'the slow disk is visible')
    const fastest = LATENCY_BOUNDS_MS[latencies.logWrite.findIndex((count) => count > 0)]!
    assert.ok(fastest >= 40, `a log write took at most ${fastest} ms`)
  })
})
