/** Reads wait for memory, and stop when nobody waits for them. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { DEFAULT_KEYSPACE, type Key } from '../../../src/base/ids.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import type { ReadCall } from '../../../src/server/common/calls/calls.ts'
import { OrderedMerge } from '../../../src/server/gateway/read/ordered-merge.ts'
import { KeyIndex } from '../../../src/server/store/indexes/key-index.ts'
import { ScanCache } from '../../../src/server/store/scan-cache/scan-cache.ts'
import type { Node } from '../../../src/server/node/node.ts'
import { Ticket } from '../../../src/server/services/intake/ticket.ts'
import { readInSnapshot, rowsIn } from '../../../src/server/store/replica/read/scan-page.ts'
import { isHeadKey } from '../../../src/shard/rows/keys.ts'
import { testIntake } from '../../server/services/intake/support.ts'
import { keysFrom, OrderedData } from '../rig/ordered-data.ts'

const KEYS = 3000
const LATENCY_MS = 20

/** Sends a request through an intake, as a unary call would. */
function ask(node: Node, request: wire.Request.$Properties, peer = 'test') {
  const { clock, scheduler } = node.environment
  const intake = testIntake({ clock, scheduler, pools: node.pools })
  let settle!: (response: wire.Response.$Properties) => void
  const response = new Promise<wire.Response.$Properties>((resolve) => (settle = resolve))
  const from = {
    client: '',
    actor: '',
    peer,
    connected: true,
    respond: (_id: number, given: wire.Response.$Properties): void => {
      assert(ticket instanceof Ticket)
      ticket.release()
      settle(ticket.checked(given))
    },
    requestFailed: () => assert.fail('the request threw'),
  }
  const ticket = intake.admit(from, 0)
  assert(ticket instanceof Ticket)
  const encoded = wire.Request.encode({ id: 1, timeoutMs: 30_000, ...request }).finish()
  ticket.submit(node.requests.gateway, wire.Request.decode(encoded))
  return { from, response }
}

/** Fills a pool with what a client that keeps reading holds. Returns a function that empties it. */
function fill(pool: Node['pools']['reads' | 'responses']): () => void {
  let progress = 0
  const holder = {
    peer: 'other',
    evict: () => assert.fail('a client that reads was evicted'),
    get progress() {
      return progress++
    },
  }
  pool.hold(holder, pool.limit)
  return () => pool.hold(holder, 0)
}

/** Records for how many rows each trip of a scan asks the engine. */
function recordTrips({ cluster }: OrderedData): number[] {
  const trips: number[] = []
  for (const { directory } of cluster.running) {
    const open = directory.engine.snapshot.bind(directory.engine)
    sinon.stub(directory.engine, 'snapshot').callsFake(() => {
      const snapshot = open()
      return {
        get: (key) => snapshot.get(key),
        close: () => snapshot.close(),
        multiGet: (keys) => {
          trips.push(keys.length)
          return snapshot.multiGet(keys)
        },
        iterate: async (range) => {
          const [rows, size] = [await snapshot.iterate(range), range.rowsPerTrip ?? 1]
          if (isHeadKey(range.gte)) for (let at = 0; at < rows.length; at += size) trips.push(size)
          return rows
        },
      }
    })
  }
  return trips
}

describe('the reads of scans', () => {
  let data: OrderedData
  const gateway = () => data.cluster.node(1).node
  const rowsRead = () => data.cluster.running.map(({ node }) => node.stats.meters.scanRowsRead)

  before(async () => {
    // Every gateway must forward some requests.
    data = await OrderedData.started({
      spreadLeaders: true,
      seed: 3,
      settings: { initialShards: 6 },
    })
    await data.put(keysFrom('k', KEYS))
    await data.cluster.time.pass(5_000)
    for (const node of data.cluster.running) node.engineLatencyMs = () => LATENCY_MS
  })

  // The tests need each scan to wait for the slow engine.
  beforeEach(() => sinon.stub(ScanCache.prototype, 'open'))

  afterEach(async () => {
    sinon.restore()
    await data.cluster.time.pass(2_000)
    for (const { node } of data.cluster.running)
      assert.deepEqual([node.pools.reads.usedBytes, node.pools.responses.usedBytes], [0, 0])
    data.cluster.assertHealthy()
  })

  function scan(options: wire.ScanRequest.$Properties, timeoutMs = 100_000) {
    return ask(gateway(), { timeoutMs, scan: { keyOrder: true, limit: 10_000, ...options } })
  }

  it('stop on every node at the deadline', async () => {
    const before = rowsRead()
    const { error } = await data.run(scan({}, 5 * LATENCY_MS).response)
    assert.equal(error?.name, 'DEADLINE')
    await data.cluster.time.pass(2 * LATENCY_MS)
    const atDeadline = rowsRead()
    assert(atDeadline.every((rows, node) => rows > before[node]!))
    await data.cluster.time.pass(2_000)
    assert.deepEqual(rowsRead(), atDeadline)
  })

  it('stop when the caller is gone', async () => {
    const { from, response } = scan({})
    await data.cluster.time.pass(3 * LATENCY_MS)
    from.connected = false
    assert.equal((await data.run(response)).error?.name, 'DEADLINE')
    const [whenGone] = rowsRead()
    await data.cluster.time.pass(2_000)
    assert.equal(rowsRead()[0], whenGone)
  })

  it('stop within a page, after the trip to the engine during which the caller left', async () => {
    const { environment } = data.cluster.leader(data.cluster.shards[0]!).replica
    const call = { isAbandoned: false }
    let trips = 0
    function* page() {
      while (trips < 5) {
        call.isAbandoned = ++trips >= 2
        yield* rowsIn([{ gte: Buffer.of(0), lt: Buffer.of(0, 0) }])
      }
      return 'complete'
    }
    const result = await data.run(readInSnapshot(page(), call as ReadCall, 1000, environment))
    assert.deepEqual([result, trips], [undefined, 2])
  })

  for (const [order, options, isIndexed] of [
    ['ring order', { keyOrder: false }, true],
    ['key order', {}, true],
    ['key order without the index', {}, false],
  ] as const) {
    it(`of a burst in ${order} take turns, and all succeed`, async () => {
      if (!isIndexed) sinon.stub(KeyIndex.prototype, 'serves').returns(false)
      const routed = sinon.spy(gateway().requests.router, 'read')
      const prefix = Buffer.from('k0001')
      const burst = Array.from({ length: 12 }, () => scan({ ...options, prefix }).response)
      assert(routed.callCount <= 5 * 3, `${routed.callCount} reads`)
      for (const { scan: page } of await data.run(Promise.all(burst)))
        assert.equal(page?.rows?.length, 10)
    })
  }

  it('that read all keys for lack of the index run one at a time, or get OVERLOADED', async () => {
    sinon.stub(KeyIndex.prototype, 'serves').returns(false)
    const routed = sinon.spy(gateway().requests.router, 'read')
    const walks = () => routed.args.filter(([, read]) => 'mayWalk' in read && read.mayWalk).length
    const leaders = new Set(data.cluster.shards.map((shard) => data.cluster.leader(shard).node))
    const [first, gone, last] = [1, 2, 3].map(() => scan({ limit: 10 }))
    const impatient = scan({ limit: 10 }, 1.5 * LATENCY_MS)
    const { error } = await data.run(impatient.response)
    assert.equal(error?.name, 'OVERLOADED')
    assert.match(error.message!, /building its key index/)
    assert.equal(walks(), leaders.size, 'those of one scan')
    gone!.from.connected = false
    for (const { response } of [first!, last!])
      assert.equal((await data.run(response)).scan?.rows?.length, 10)
    assert.equal(gateway().requests.gateway.context.walks.size, 0)
  })

  it('that read all keys give up their turn after an exception in a callback', async () => {
    sinon.stub(KeyIndex.prototype, 'serves').returns(false)
    const failed = sinon.stub(Ticket.prototype, 'failed')
    const { router, gateway: handler } = gateway().requests
    const read = router.read.bind(router)
    const bug = sinon.stub().throws(new Error('a bug'))
    sinon.stub(router, 'read').callsFake((token, request, deadlineMs, done, options) => {
      const isWalk = 'mayWalk' in request && request.mayWalk
      read(token, request, deadlineMs, isWalk ? bug : done, options)
    })
    scan({ limit: 10 })
    await data.cluster.time.until(() => failed.called, 'the exception')
    assert.equal(handler.context.walks.size, 0)
    await data.cluster.time.pass(500)
    for (const ticket of new Set<Ticket>(failed.thisValues)) ticket.release()
  })

  it('that read all keys take turns by connection', async () => {
    sinon.stub(KeyIndex.prototype, 'serves').returns(false)
    const order: string[] = []
    const pages = ['a', 'a', 'a', 'a', 'b'].map(async (peer) => {
      const { response } = ask(gateway(), { scan: { keyOrder: true, limit: 10 } }, peer)
      assert.equal((await response).scan?.rows?.length, 10)
      order.push(peer)
    })
    await data.run(Promise.all(pages))
    assert.deepEqual(order, ['a', 'a', 'b', 'a', 'a'])
  })

  it('that read all keys do so once, even if the gateway has no room for the reply', async () => {
    sinon.stub(KeyIndex.prototype, 'serves').returns(false)
    const { response } = scan({})
    await data.cluster.time.until(() => gateway().requests.gateway.context.walks.size > 0, 'a walk')
    const empty = fill(gateway().pools.responses)
    const { scan: page } = await data.run(response).finally(empty)
    assert.equal(page?.rows?.length, KEYS)
  })

  it('learn that the index is missing without waiting for memory', async () => {
    sinon.stub(KeyIndex.prototype, 'serves').returns(false)
    const filled = data.cluster.running.map(({ node }) => fill(node.pools.reads))
    const { response } = scan({ limit: 10 })
    await data.cluster.time.pass(500)
    const { size } = gateway().requests.gateway.context.walks
    for (const empty of filled) empty()
    assert.deepEqual([size, (await data.run(response)).scan?.rows?.length], [1, 10])
  })

  it('of a query take their timestamp after the wait for memory', async () => {
    await data.run(data.kv.defineCollection('docs', { prefix: 'doc:', indexes: { byN: ['/n'] } }))
    const empty = fill(gateway().pools.responses)
    const { response } = ask(gateway(), { query: { collection: 'docs', index: 'byN' } })
    await data.cluster.time.pass(500)
    const { timestamp } = await data.run(data.kv.put('doc:1', { n: 1 }))
    empty()
    const { query } = await data.run(response)
    assert.equal(query?.rows?.length, 1)
    assert(query.readAt! >= timestamp)
    await data.run(data.kv.delete('doc:1'))
  })

  it('take many small heads from the engine at once', async () => {
    const trips = recordTrips(data)
    for (const keyOrder of [true, false]) {
      assert.equal((await data.run(scan({ keyOrder }).response)).scan?.rows?.length, KEYS)
      const { length } = trips.splice(0)
      assert(length > 0 && length <= KEYS / 75, `${length} trips`)
    }
  })

  it('that read all keys give up their turn after an exception', async () => {
    sinon.stub(KeyIndex.prototype, 'serves').returns(false)
    sinon.stub(OrderedMerge.prototype, 'add').callThrough().onFirstCall().throws(new Error('bug'))
    const failing = scan({ limit: 10 })
    const failed = sinon.stub(failing.from, 'requestFailed').callsFake((it) => it.release())
    const { scan: page } = await data.run(scan({ limit: 10 }, 1_000).response)
    assert.deepEqual([failed.callCount, page?.rows?.length], [1, 10])
  })

  for (const pool of ['responses', 'reads'] as const) {
    it(`get OVERLOADED rather than start too late, behind a full \`${pool}\` pool`, async () => {
      const filled = data.cluster.running.map(({ node }) => fill(node.pools[pool]))
      const responses = [true, false].map((keyOrder) => scan({ keyOrder }, 500).response)
      await data.cluster.time.pass(300)
      for (const empty of filled) empty()
      for (const { error } of await data.run(Promise.all(responses)))
        assert.equal(error?.name, 'OVERLOADED', error?.message ?? '')
    })

    it(`get OVERLOADED if their turn in \`${pool}\` never comes`, async () => {
      const filled = data.cluster.running.map(({ node }) => fill(node.pools[pool]))
      const { error } = await data.run(scan({}, 500).response)
      for (const empty of filled) empty()
      assert.equal(error?.name, 'OVERLOADED')
    })
  }

  it('get OVERLOADED if they have waited, and then miss their deadline', async () => {
    const empty = fill(gateway().pools.responses)
    const { response } = scan({}, 5 * LATENCY_MS)
    await data.cluster.time.pass(LATENCY_MS)
    empty()
    assert.equal((await data.run(response)).error?.name, 'OVERLOADED')
  })

  it('that wait for a slow shard do not keep out other scans for long', async () => {
    const routed = sinon.stub(gateway().requests.router, 'read')
    for (let i = 0; i < 5; i++) scan({})
    routed.restore()
    const { scan: page } = await data.run(scan({}, 10_000).response)
    assert.equal(page?.rows?.length, KEYS)
  })

  it('that are slow keep their memory for half their time while the node is overloaded', async () => {
    const { load, pools, requests } = gateway()
    sinon.stub(load, 'isOverloaded').get(() => true)
    sinon.stub(requests.router, 'read')
    scan({}, 12_000)
    const reserved = pools.responses.usedBytes
    await data.cluster.time.pass(5_000)
    assert(reserved > 0)
    assert.equal(pools.responses.usedBytes, reserved)
    await data.cluster.time.pass(2_000)
    assert.equal(pools.responses.usedBytes, 0)
  })

  it('take turns on a replica, from whichever gateway they come', async () => {
    const node = data.cluster.leader(data.cluster.shards[0]!).node
    const snapshots = sinon.spy(node.directory.engine, 'snapshot')
    const { start: token } = node.node.store.replica(data.cluster.shards[0]!)!.descriptor.range
    const read = {
      kind: 'scan',
      keyspace: DEFAULT_KEYSPACE,
      token: undefined,
      start: '' as Key,
      end: 'k0001' as Key,
      after: undefined,
      until: 2 ** 32,
      at: gateway().clock.now(),
      limit: 10_000,
      maxBytes: 1 << 20,
      keysOnly: false,
      anyReplica: false,
    } as const
    const replies = data.cluster.running.flatMap(({ node: { requests } }) =>
      Array.from(
        { length: 6 },
        () => new Promise((done) => requests.router.read(token, read, 1e9, done)),
      ),
    )
    await data.cluster.time.until(() => snapshots.called, 'the first read')
    await data.cluster.time.pass(LATENCY_MS / 2)
    assert(snapshots.callCount <= 5, `${snapshots.callCount} reads at once`)
    for (const reply of await data.run(Promise.all(replies))) assert(!(reply instanceof Error))
  })

  it('that read all keys take a turn between the rounds of a count', async () => {
    sinon.stub(KeyIndex.prototype, 'serves').returns(false)
    await data.put(keysFrom('m', 25_000))
    const counting = ask(gateway(), { count: { prefix: Buffer.from('m') } }).response
    const page = scan({ limit: 10 }).response
    assert.equal((await data.run(Promise.race([counting, page]))).scan?.rows?.length, 10)
    assert.equal((await data.run(counting)).count?.count, 25_000)
  })
})

describe('a burst of reads whose rows are far larger than estimated', () => {
  const keys = keysFrom('b', 12)
  let data: OrderedData

  before(async () => {
    data = await OrderedData.started({ seed: 3, nodes: 1, settings: { initialShards: 1 } })
    await data.put(keysFrom('s', 1000))
    for (const key of keys) await data.put([key], 'x'.repeat(120_000))
    await data.cluster.time.pass(15_000)
    const node = data.cluster.node(1)
    node.node.limitCachesTo(1e-9)
    await data.cluster.time.pass(2_000)
    node.engineLatencyMs = () => LATENCY_MS
  })

  afterEach(() => sinon.restore())

  async function burst(body: wire.Request.$Properties): Promise<wire.Response.$Properties[]> {
    const { node } = data.cluster.node(1)
    const { pools } = node
    const asked = Array.from({ length: 48 }, () => ask(node, body).response)
    const responses = await data.run(Promise.all(asked))
    await data.cluster.time.pass(2_000)
    assert.deepEqual([pools.reads.usedBytes, pools.responses.usedBytes], [0, 0])
    return responses
  }

  it('of scans waits, and all succeed', async () => {
    const { responses: pool } = data.cluster.node(1).node.pools
    pool.limitTo(1 / 32)
    const responses = await burst({ scan: { keyOrder: true, limit: 5 } })
    pool.limitTo(1)
    for (const { scan, error } of responses) assert.equal(scan?.rows?.length, 5, error?.name ?? '')
  })

  it('of batch gets takes turns', async () => {
    const { node, directory } = data.cluster.node(1)
    const multiGet = directory.engine.multiGet.bind(directory.engine)
    let [loading, most] = [0, 0]
    sinon.stub(directory.engine, 'multiGet').callsFake(async (some) => {
      most = Math.max(most, (loading += some.length))
      const values = await multiGet(some)
      loading -= some.length
      return values
    })
    const responses = await burst({ batchGet: { keys: keys.map((key) => Buffer.from(key)) } })
    for (const { batchGet } of responses) assert.equal(batchGet?.rows?.length, keys.length)
    assert(most > keys.length && most * 120_000 <= node.pools.reads.bytesMax, `${most} values`)
  })
})

describe('a scan of heads that are far larger than the mean', () => {
  afterEach(() => sinon.restore())

  it('takes few from the engine at once', async () => {
    const data = await OrderedData.started({ seed: 3, nodes: 1, settings: { initialShards: 1 } })
    await data.put(keysFrom('s', 2000))
    await data.put(keysFrom('{p}', 150), 'x'.repeat(20_000))
    await data.cluster.time.pass(15_000)
    const trips = recordTrips(data)
    for (const range of [{ start: Buffer.from('t') }, { partitionOf: Buffer.from('{p}') }]) {
      const scan = { keyOrder: true, limit: 10_000, ...range }
      const { error } = await data.run(ask(data.cluster.node(1).node, { scan }).response)
      const most = Math.max(...trips.splice(0))
      assert(!error && most > 0 && most <= 64, `${most} heads`)
    }
  })
})

describe('a slow page', () => {
  afterEach(() => sinon.restore())

  it('ends early on an overloaded node, so that its error reaches the caller in time', async () => {
    const data = await OrderedData.started({ seed: 3, nodes: 1, settings: { initialShards: 1 } })
    const [{ time }, only] = [data.cluster, data.cluster.node(1)]
    only.engineLatencyMs = () => 60_000
    const seconds = async (timeoutMs = 10_000): Promise<number> => {
      const startMs = time.nowMs
      const { response } = ask(only.node, { timeoutMs, scan: { keyOrder: true } })
      assert.equal((await data.run(response)).error?.name, 'DEADLINE')
      return Math.round((time.nowMs - startMs) / 1000)
    }
    assert.equal(await seconds(), 10)
    sinon.stub(only.node.load, 'isOverloaded').get(() => true)
    assert.equal(await seconds(), 9)
    assert.equal(await seconds(30_000), 28)
  })
})

describe('every kind of read', () => {
  const key = Buffer.from('large')
  const READS: Record<string, wire.Request.$Properties> = {
    get: { get: { key } },
    'batch get': { batchGet: { keys: [key, Buffer.from('small')] } },
    history: { history: { key } },
  }
  let data: OrderedData

  before(async () => {
    data = await OrderedData.started({
      spreadLeaders: true,
      seed: 3,
      settings: { initialShards: 2 },
    })
    await data.put(['small'])
    await data.put(['large'], 'x'.repeat(100_000))
  })

  for (const [name, request] of Object.entries(READS)) {
    it(`${name} waits for memory, for half of its time and while its caller is there`, async () => {
      for (const { node } of data.cluster.running) {
        const empty = fill(node.pools.responses)
        const [patient, gone] = [ask(node, request), ask(node, request)]
        const hasty = await data.run(ask(node, { ...request, timeoutMs: 500 }).response)
        const small = await data.run(ask(node, { get: { key: Buffer.from('small') } }).response)
        gone.from.connected = false
        empty()
        const late = await data.run(Promise.all([patient.response, gone.response]))
        assert.deepEqual(
          [hasty, small, ...late].map(({ error }) => error?.name),
          ['OVERLOADED', undefined, undefined, 'DEADLINE'],
        )
        assert.equal(node.pools.responses.usedBytes, 0)
      }
    })
  }

  it('of the conflict log takes its turn on the replica', async () => {
    const filled = data.cluster.running.map(({ node }) => fill(node.pools.reads))
    const { response } = ask(data.cluster.node(1).node, { timeoutMs: 500, conflicts: { key } })
    await data.cluster.time.pass(300)
    for (const empty of filled) empty()
    assert.equal((await data.run(response)).error?.name, 'OVERLOADED')
  })
})
