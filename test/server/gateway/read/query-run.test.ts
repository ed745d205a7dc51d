/** A query that waits costs no more than one that does not, so a backlog drains. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { SeededRandom } from '../../../../src/base/random.ts'
import { QueryTimestamps } from '../../../../src/server/gateway/read/query-timestamps.ts'
import { keysFrom, OrderedData } from '../../../cluster/rig/ordered-data.ts'

const KEYS = keysFrom('{docs}:', 600)
const NEWEST = { collection: 'docs', index: 'byN', reverse: true, limit: 5 }

describe('queries that must wait', () => {
  let data: OrderedData
  let writes = 0

  const write = (keys: readonly string[]) =>
    data.kv.transactOnce({ then: keys.map((key) => ({ op: 'put', key, value: { n: writes++ } })) })
  const ask = (timeoutMs = 10_000, collection = 'docs') =>
    data.cluster.client(1).exchange({ query: { ...NEWEST, collection }, timeoutMs })
  const burst = (length: number, timeoutMs?: number) =>
    Promise.all(Array.from({ length }, () => ask(timeoutMs)))

  beforeEach(async () => {
    data = await OrderedData.started({ settings: { initialShards: 1 } })
    for (const name of ['docs', 'others']) {
      const definition = { prefix: `{${name}}:`, indexes: { byN: ['/n'] } }
      await data.run(data.kv.defineCollection(name, definition))
    }
    await data.run(write(KEYS))
    await data.cluster.time.pass(3_000)
  })

  afterEach(() => {
    sinon.restore()
    data.cluster.assertHealthy()
  })

  /**
   * Makes each node serve its reads one after another, and take this long for an engine row. A row
   * of the scan cache stands for two of those, and costs a third as much as they do.
   */
  function slowEngines(rowMs: number): void {
    const { time, all } = data.cluster
    for (const node of all) {
      const { meters } = node.node.stats
      const rowsRead = () => meters.scanRowsRead + (2 / 3) * meters.scanCacheRows.hit
      let [rows, freeAtMs] = [rowsRead(), 0]
      const queued = (): number => {
        freeAtMs = Math.max(freeAtMs, time.nowMs) + (rowsRead() - rows) * rowMs
        rows = rowsRead()
        return freeAtMs - time.nowMs
      }
      const { diskLatencyMs } = node
      node.engineLatencyMs = (operation) => (['get', 'iterate'].includes(operation) ? queued() : 0)
      node.diskLatencyMs = (operation, path) =>
        operation === 'read' && path.endsWith('scan-cache')
          ? queued()
          : diskLatencyMs(operation, path)
    }
  }

  it('are back to normal within 15 s of a stall of 4 s, at half of the peak rate', async () => {
    const { time, all } = data.cluster
    const random = new SeededRandom(1)
    let latenciesMs: number[] = []
    let failures = 0
    const operation = async (): Promise<void> => {
      const startMs = time.nowMs
      const first = random.integer(0, KEYS.length - 2)
      const page = data.kv.query('docs', 'byN', { reverse: true, limit: 5 })
      await Promise.all([page, write(KEYS.slice(first, first + 2))]).catch(() => failures++)
      latenciesMs.push(time.nowMs - startMs)
    }
    slowEngines(0.4)

    const peakEndMs = time.nowMs + 2_000
    const loop = async (): Promise<void> => {
      while (time.nowMs < peakEndMs) await operation()
    }
    await data.run(Promise.all(Array.from({ length: 8 }, loop)))
    const rate = Math.round(latenciesMs.length / 2 / 2)

    const second = async (): Promise<boolean> => {
      latenciesMs = []
      for (let started = 0; started < rate; started++) {
        void operation()
        await time.pass(1_000 / rate)
      }
      return latenciesMs.length >= 0.9 * rate && Math.max(...latenciesMs) < 250
    }
    assert(await second())
    for (const node of all) node.time.pause()
    for (let stalled = 0; stalled < 4; stalled++) await second()
    for (const node of all) node.time.resume()
    for (let passed = 0; !(await second()); passed++) assert(passed < 15, 'the backlog stays')
    assert.equal(failures, 0)
  })

  it('get OVERLOADED after half of their timeout, and delay no other collection', async () => {
    const { cluster } = data
    for (const node of cluster.all) node.engineLatencyMs = () => 400
    const routed = sinon.spy(cluster.node(1).node.requests.router, 'read')
    const [first, late, other] = [burst(16), ask(400), ask(10_000, 'others')]
    const startMs = cluster.time.nowMs
    const { error } = await data.run(late)
    assert.equal(error?.name, 'OVERLOADED')
    assert.match(error.message!, /too many queries/)
    assert(cluster.time.nowMs - startMs < 210)
    assert.equal(routed.callCount, 17)
    for (const { query } of [...(await data.run(first)), await data.run(other)]) assert(query)
  })

  it('start after a second, if those ahead of them are stuck', async () => {
    const { cluster } = data
    for (const node of cluster.all) node.engineLatencyMs = () => 1_500
    const routed = sinon.spy(cluster.node(1).node.requests.router, 'read')
    const pages = burst(20)
    await cluster.time.pass(1_100)
    assert.equal(routed.callCount, 20)
    for (const { query } of await data.run(pages)) assert(query)
  })

  for (const [size, padding, hasRoom] of [
    ['small', 0, true],
    ['large', 300_000, false],
  ] as const) {
    it(`fill the leader's read memory only if the keyspace has large documents: ${size}`, async () => {
      const { cluster } = data
      const { node } = cluster.leader(cluster.shards[0]!)
      const pool = node.node.pools.reads
      for (const key of KEYS.slice(0, 40))
        await data.run(data.kv.put(key, { n: 0, text: 'x'.repeat(padding) }))
      // As under steady writes, each query reads at the current time.
      sinon.stub(QueryTimestamps.prototype, 'earlier').returns(undefined)
      pool.hold(pool, pool.bytesMax)
      const pages = Array.from({ length: 16 }, () => ask())
      await cluster.time.pass(50)
      const written = write(KEYS.slice(100, 200))
      await cluster.time.pass(3_000)
      node.engineLatencyMs = () => 20
      pool.release(pool)
      await cluster.time.pass(10)
      assert.equal(pool.hasRoom, hasRoom, `${pool.holders} pages hold ${pool.usedBytes} bytes`)
      assert.equal(pool.holders === pages.length, hasRoom)
      node.engineLatencyMs = () => 0
      await data.run(written)
      for (const { query } of await data.run(Promise.all(pages))) assert(query)
    })
  }

  it('are charged more once their changed documents turn out to be large', async () => {
    const { cluster } = data
    const { node } = cluster.leader(cluster.shards[0]!)
    const pool = node.node.pools.reads
    const changed = KEYS.slice(0, 8)
    for (const key of changed) await data.run(data.kv.put(key, { n: 0, text: 'x'.repeat(300_000) }))
    sinon.stub(QueryTimestamps.prototype, 'earlier').returns(undefined)
    pool.hold(pool, pool.bytesMax)
    const page = ask()
    await cluster.time.pass(50)
    await data.run(write(changed))
    await cluster.time.pass(3_000)
    const hold = sinon.spy(pool, 'hold')
    pool.release(pool)
    assert((await data.run(page)).query)
    const charges = hold.args.map(([, bytes]) => bytes).filter((bytes) => bytes > 0)
    assert(charges[0]! < 256 << 10 && Math.max(...charges) > 1 << 20, charges.join())
  })

  it('are not limited to a few per round trip on a slow link', async () => {
    const { cluster } = data
    const leader = cluster.leader(cluster.shards[0]!).node.id
    const gateway = cluster.client((leader % 3) + 1)
    cluster.network.latencyMs = () => 40
    await cluster.time.pass(10_000)
    const startMs = cluster.time.nowMs
    await data.run(Promise.all(Array.from({ length: 240 }, () => gateway.ask({ query: NEWEST }))))
    const roundTrips = (cluster.time.nowMs - startMs) / 80
    assert(roundTrips < 10, `${roundTrips} round trips`)
  })
})
