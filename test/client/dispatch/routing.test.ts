import assert from 'node:assert/strict'
import { keyOfText, keyspaceId } from '../../../src/base/ids.ts'
import { tokenOf } from '../../../src/model/token.ts'
import { Routes } from '../../../src/client/dispatch/routes.ts'
import { OLDEST_SERVED } from '../../../src/base/release.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import type { WireRoutes } from '../../../src/client/dispatch/session.ts'
import { FakeCluster, FakeNode, outcomeOf } from '../fake-cluster.ts'

const { KIND_FIRST, KIND_KEY } = wire.PartitionRule.Kind
const APPLIED = wire.WriteOutcome.WRITE_OUTCOME_APPLIED
const HALF = 2 ** 31
const ROUTES: WireRoutes = {
  full: true,
  clusterVersion: OLDEST_SERVED,
  nodes: [
    { id: 1, address: 'a:1' },
    { id: 2, address: 'b:1' },
  ],
  shards: [
    { shard: 1, start: 0, end: HALF, leader: 1 },
    { shard: 2, start: HALF, end: 2 ** 32, leader: 2 },
  ],
  keyspaces: [
    { id: 1, name: 'default', partition: { kind: KIND_KEY } },
    { id: 2, name: 'users', partition: { kind: KIND_FIRST, parts: 2, separator: ':' } },
  ],
}

function leaderOf(key: string): string {
  return tokenOf(keyspaceId(1), keyOfText(key), { kind: 'key' }) < HALF ? 'a:1' : 'b:1'
}

function keyLedBy(address: string): string {
  return Array.from({ length: 100 }, (_, i) => `key${i}`).find((key) => leaderOf(key) === address)!
}

describe('client: routes', () => {
  it('takes them from eight nodes, and from another once all of these are gone', async () => {
    const nodes = Array.from({ length: 20 }, (_, i) => ({ id: i + 1, address: `n${i}:1` }))
    const cluster = new FakeCluster(nodes.map(({ address }) => address))
    const shards = nodes.map(({ id }) => {
      const [start, end] = [id - 1, id].map((at) => Math.floor((at * 2 ** 32) / nodes.length))
      return { shard: id, start: start!, end: end!, leader: id }
    })
    cluster.routes = { ...ROUTES, nodes, shards }
    cluster.behaviour = ({ reply }) => reply({ get: {} })
    const kv = await cluster.client()
    const gets = Array.from({ length: 200 }, (_, i) => kv.get(`key${i}`))
    await outcomeOf(cluster.time, Promise.all(gets), 100)
    const all = [...cluster.nodes.values()]
    const sources = (): FakeNode[] =>
      all.filter(({ sessions }) => sessions.some((each) => each.isOpen && each.wantsRoutes))
    assert.equal(all.filter(({ sessions }) => sessions.length > 0).length, 20)
    assert.equal(sources().length, 8)
    for (const node of sources()) node.crash()
    await cluster.time.pass(200)
    assert.equal(sources().length, 1)
    // The session that is chosen next may be to a node that accepts no new one.
    const others = all.filter(({ sessions }) => sessions.some((each) => each.isOpen))
    const survivor = others.at(-1)!
    sources()[0]!.crash()
    for (const node of others) if (node !== survivor && node !== others.at(-2)) node.crash()
    await cluster.time.pass(5_000)
    assert.ok(sources().length > 0)
    await kv.close()
  })

  for (const [title, calls, timeoutMs, lateMs, receiver] of [
    ["holds a backlog until its leader's session opens", 300, 5_000, 400, 'b:1'],
    ['sends a backlog elsewhere if that takes long', 300, 5_000, 1_000, 'a:1'],
    ['does not hold a backlog with little time', 300, 1_000, 400, 'a:1'],
    ['does not hold a few calls', 10, 5_000, 400, 'a:1'],
  ] as const) {
    it(`after an outage, ${title}`, async () => {
      const cluster = new FakeCluster(['a:1', 'b:1'])
      cluster.routes = ROUTES
      cluster.behaviour = ({ reply }) => reply({ get: {} })
      const kv = await cluster.client({ timeoutMs })
      const greetings: (() => void)[] = []
      cluster.delayProbe = (respond) => greetings.push(respond)
      for (const node of cluster.nodes.values()) {
        node.crash()
        node.up = true
        await cluster.time.pass(200)
      }
      const key = keyLedBy('b:1')
      const gets = Promise.all(Array.from({ length: calls }, () => kv.get(key)))
      await cluster.time.settle()
      greetings[0]!()
      await cluster.time.pass(lateMs)
      greetings[1]!()
      assert.equal((await outcomeOf(cluster.time, gets)).result!.length, calls)
      assert.deepEqual([...new Set(cluster.arrivals.map(({ address }) => address))], [receiver])
      await kv.close()
    })
  }

  it('finds the leader of a key by its token', () => {
    const routes = new Routes()
    routes.apply(ROUTES)
    for (let i = 0; i < 100; i++) {
      assert.equal(routes.addressOf('', keyOfText(`k${i}`)), leaderOf(`k${i}`))
    }
  })

  it('routes all keys of one partition to the same node', () => {
    const routes = new Routes()
    routes.apply(ROUTES)
    const places = ['name', 'mail', 'x'].map((part) =>
      routes.shardOf('users', keyOfText(`user:17:${part}`)),
    )
    assert.equal(new Set(places).size, 1)
  })

  it('follows changes of single shards, and a split', () => {
    const routes = new Routes()
    routes.apply(ROUTES)
    routes.apply({
      shards: [
        { shard: 2, start: HALF, end: HALF + 1000, leader: 2 },
        { shard: 3, start: HALF + 1000, end: 2 ** 32, leader: 1 },
      ],
    })
    for (let i = 0; i < 50; i++)
      assert.equal(routes.addressOf('default', keyOfText(`k${i}`)), 'a:1')
  })

  it('has no route for an unknown keyspace, for a leaderless shard, or before the first push', () => {
    const routes = new Routes()
    assert.equal(routes.addressOf('', keyOfText('k')), undefined)
    routes.apply(ROUTES)
    assert.equal(routes.addressOf('nowhere', keyOfText('k')), undefined)
    routes.apply({ shards: [1, 2].map((shard) => ({ ...ROUTES.shards![shard - 1]!, leader: 0 })) })
    assert.equal(routes.addressOf('', keyOfText('k')), undefined)
  })

  it('sends every request to the node of its leader', async () => {
    const cluster = new FakeCluster(['a:1', 'b:1'])
    cluster.routes = ROUTES
    cluster.behaviour = ({ reply }) => reply({ written: { outcome: APPLIED, timestamp: 1 } })
    const kv = await cluster.client()
    for (let i = 0; i < 30; i++) await outcomeOf(cluster.time, kv.put(`k${i}`, 'v'))
    cluster.arrivals.forEach(({ address }, i) => assert.equal(address, leaderOf(`k${i}`)))
    await kv.close()
  })

  it('sends pages and counts to a node that leads all shards, unless any replica may serve', async () => {
    const addressesOf = async (leaders: number[], consistency?: 'stale'): Promise<string[]> => {
      const cluster = new FakeCluster(['a:1', 'b:1'])
      const shards = ROUTES.shards!.map((shard, at) => ({ ...shard, leader: leaders[at]! }))
      cluster.routes = { ...ROUTES, shards }
      cluster.behaviour = ({ reply }) =>
        reply({ get: {}, scan: {}, query: {}, count: { count: 1 } })
      const kv = await cluster.client()
      await cluster.time.pass(100)
      const reads: (() => Promise<unknown>)[] = consistency
        ? [() => kv.scanPage({ consistency })]
        : [() => kv.scanPage({}), () => kv.query('c', 'i', {}), () => kv.count({ prefix: 'k' })]
      for (const read of reads) for (let i = 0; i < 4; i++) await outcomeOf(cluster.time, read())
      await kv.close()
      assert.equal(cluster.arrivals.length, 4 * reads.length)
      return [...new Set(cluster.arrivals.map(({ address }) => address))].sort()
    }
    assert.deepEqual(await addressesOf([1, 1]), ['a:1'])
    assert.deepEqual(await addressesOf([2, 2]), ['b:1'])
    assert.deepEqual(await addressesOf([1, 2]), ['a:1', 'b:1'])
    assert.deepEqual(await addressesOf([2, 0]), ['a:1', 'b:1'])
    assert.deepEqual(await addressesOf([2, 2], 'stale'), ['a:1', 'b:1'])
  })

  it('uses another node while the leader’s node is down, and returns to it afterwards', async () => {
    const cluster = new FakeCluster(['a:1', 'b:1'])
    cluster.routes = ROUTES
    cluster.behaviour = ({ reply }) => reply({ get: { row: {}, readAt: 1 } })
    const kv = await cluster.client()
    const key = keyLedBy('a:1')
    cluster.node('a:1').crash()
    await outcomeOf(cluster.time, kv.get(key))
    assert.equal(cluster.arrivals.at(-1)!.address, 'b:1')
    cluster.node('a:1').up = true
    await cluster.time.pass(3000)
    await outcomeOf(cluster.time, kv.get(key))
    assert.equal(cluster.arrivals.at(-1)!.address, 'a:1')
    await kv.close()
  })

  it('discovers nodes that are not seeds, and sends requests to them', async () => {
    const cluster = new FakeCluster(['a:1'])
    cluster.routes = ROUTES
    cluster.behaviour = ({ reply }) => reply({ get: { row: {}, readAt: 1 } })
    const kv = await cluster.client()
    cluster.nodes.set('b:1', new FakeNode('b:1'))
    const key = keyLedBy('b:1')
    await outcomeOf(cluster.time, kv.get(key), 10)
    await outcomeOf(cluster.time, kv.get(key), 10)
    assert.deepEqual(
      cluster.arrivals.map(({ address }) => address),
      ['a:1', 'b:1'],
    )
    await kv.close()
  })

  it('stops using an unresponsive node, and moves its requests to other nodes', async () => {
    const cluster = new FakeCluster(['a:1', 'b:1'])
    cluster.routes = ROUTES
    cluster.behaviour = ({ reply }) => reply({ get: { row: {}, readAt: 1 } })
    const kv = await cluster.client()
    const key = keyLedBy('a:1')
    cluster.node('a:1').silent = true
    const { error } = await outcomeOf(cluster.time, kv.get(key), 5000)
    assert.equal(error, undefined)
    assert.equal(cluster.arrivals.at(-1)!.address, 'b:1')
    await kv.close()
  })

  it('hedges the outstanding requests of an unresponsive node within a second', async () => {
    const cluster = new FakeCluster(['a:1', 'b:1'])
    cluster.routes = ROUTES
    const kv = await cluster.client()
    cluster.node('a:1').silent = true
    const call = kv.put(keyLedBy('a:1'), 'v')
    await cluster.time.pass(1_000)
    const [arrival] = cluster.arrivals
    assert.equal(arrival?.address, 'b:1')
    assert.equal(arrival.request.put?.header?.resent, true)
    arrival.reply({ written: { timestamp: 5 } })
    await call
    await kv.close()
  })

  it('ignores a leader hint with an older term', () => {
    const routes = new Routes()
    const led = (leader: number, leaderTerm: number, full = true) => ({
      full,
      nodes: [
        { id: 1, address: 'a:1' },
        { id: 2, address: 'b:1' },
      ],
      shards: [{ shard: 1, start: 0, end: 2 ** 32, leader, leaderTerm }],
      keyspaces: [{ id: 1, name: 'default' }],
    })
    routes.apply(led(1, 4))
    routes.apply(led(2, 5, false))
    assert.equal(routes.addressOf('', keyOfText('k')), 'b:1')
    for (const full of [true, false]) {
      routes.apply(led(1, 4, full))
      assert.equal(routes.addressOf('', keyOfText('k')), 'b:1')
    }
    routes.apply(led(0, 0))
    assert.equal(routes.addressOf('', keyOfText('k')), 'b:1')
    routes.apply(led(1, 6))
    assert.equal(routes.addressOf('', keyOfText('k')), 'a:1')
  })

  it('keeps a session whose node is alive, however long one request takes', async () => {
    const cluster = new FakeCluster(['a:1'])
    const kv = await cluster.client()
    const call = kv.get('k', { timeoutMs: 60_000 })
    await cluster.time.pass(30_000)
    assert.equal(cluster.arrivals.length, 1)
    cluster.arrivals[0]!.reply({
      get: { row: { timestamp: 4, value: { string: 'late' } }, readAt: 1 },
    })
    assert.equal((await call)?.value, 'late')
    await kv.close()
  })

  it('does not count time without outstanding requests as silence', async () => {
    const cluster = new FakeCluster(['a:1'])
    const kv = await cluster.client()
    await cluster.time.pass(60_000)
    const call = kv.get('k')
    await cluster.time.pass(500)
    cluster.arrivals[0]!.reply({ get: { row: {}, readAt: 1 } })
    await call
    assert.equal(cluster.arrivals.length, 1)
    await kv.close()
  })

  it('detects an unresponsive node even after its callers have given up', async () => {
    const cluster = new FakeCluster(['a:1', 'b:1'])
    cluster.routes = ROUTES
    const kv = await cluster.client()
    cluster.node('a:1').silent = true
    const { error } = await outcomeOf(
      cluster.time,
      kv.get(keyLedBy('a:1'), { timeoutMs: 100 }),
      500,
    )
    assert.match(String(error), /no response before the deadline/)
    const dials = cluster.node('a:1').sessions.length
    await cluster.time.pass(5_000)
    assert.equal(cluster.node('a:1').sessions.length, dials + 1)
    await kv.close()
  })

  it('runs no timer while no request is open', async () => {
    const cluster = new FakeCluster(['a:1'])
    cluster.behaviour = ({ reply }) => reply({ get: { row: {}, readAt: 1 } })
    const kv = await cluster.client()
    assert.equal(cluster.time.planned, 0)
    await outcomeOf(cluster.time, kv.get('k'))
    await cluster.time.pass(100)
    assert.equal(cluster.time.planned, 0)
    await kv.close()
  })

  it('parks requests until a node is reachable', async () => {
    const cluster = new FakeCluster(['a:1'])
    cluster.behaviour = ({ reply }) => reply({ get: { row: {}, readAt: 1 } })
    const kv = await cluster.client()
    cluster.node('a:1').crash()
    const call = kv.get('k')
    await cluster.time.pass(2000)
    assert.equal(cluster.arrivals.length, 0)
    cluster.node('a:1').up = true
    const { error } = await outcomeOf(cluster.time, call, 3000)
    assert.equal(error, undefined)
    await kv.close()
  })

  it('groups reads by leader and returns the results in request order', async () => {
    const cluster = new FakeCluster(['a:1', 'b:1'])
    cluster.routes = ROUTES
    cluster.behaviour = ({ request, reply }) => {
      const rows = request.batchGet!.keys!.map((key) => {
        const text = Buffer.from(key).toString()
        return text === 'k3' ? { key } : { key, timestamp: 1, value: { string: text } }
      })
      reply({ batchGet: { rows, readAt: 1 } })
    }
    const kv = await cluster.client()
    const keys = Array.from({ length: 20 }, (_, i) => `k${i}`)
    const { result } = await outcomeOf(cluster.time, kv.getMany(keys))
    assert.deepEqual(
      result!.map((entry) => entry?.value),
      keys.map((key) => (key === 'k3' ? undefined : key)),
    )
    assert.equal(cluster.arrivals.length, 2)
    await kv.close()
  })

  it('gives each put of a batch its own id and its own result', async () => {
    const cluster = new FakeCluster(['a:1'])
    cluster.behaviour = ({ request, reply, reject }) => {
      const key = Buffer.from(request.put!.key!).toString()
      if (key === 'bad') reject('TYPE_MISMATCH', 'no')
      else reply({ written: { outcome: APPLIED, timestamp: 3 } })
    }
    const kv = await cluster.client()
    const entries = ['a', 'bad', 'c'].map((key) => ({ key, value: 'v' }))
    const { result } = await outcomeOf(cluster.time, kv.batchPut(entries, { settled: true }))
    assert.deepEqual(
      result!.map((each) => ('code' in each ? each.code : each.outcome)),
      ['APPLIED', 'TYPE_MISMATCH', 'APPLIED'],
    )
    const ids = cluster.arrivals.map(({ request }) => request.put!.header!.id!.sequence)
    assert.equal(new Set(ids).size, 3)
    await kv.close()
  })
})
