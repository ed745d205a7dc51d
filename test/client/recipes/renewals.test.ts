/** Leases outlast a backlog of their own client's writes. */
import assert from 'node:assert/strict'
import type { Key } from '../../../src/base/ids.ts'
import { SeededRandom } from '../../../src/base/random.ts'
import type { Client } from '../../../src/client/api/client.ts'
import { Lock, WorkQueue, type Job } from '../../../src/client/index.ts'
import { RigCluster } from '../../cluster/rig/rig-cluster.ts'
import { ClientFactory } from '../../sim/world.ts'

const LEASE_MS = 3_000
const LARGE = 'x'.repeat(270_000)

describe('a lease', () => {
  let cluster: RigCluster
  let factory: ClientFactory
  let kv: Client
  let rival: Client

  const run = <Result>(promise: Promise<Result>) => cluster.waitFor(promise, 120_000)

  beforeEach(async () => {
    cluster = await RigCluster.started({ nodes: 1, seed: 5, settings: { initialShards: 1 } })
    factory = new ClientFactory(cluster, new SeededRandom(3), { namesConnections: true })
    kv = (await run(factory.create())).client
    rival = (await run(factory.create())).client
  })

  afterEach(() => cluster.assertHealthy())

  /** The large rows wait on the node, and the small ones also in the client. */
  async function bulkWrite(large: number, small: number): Promise<void> {
    const startMs = cluster.time.nowMs
    cluster.node(1).diskLatencyMs = (operation) => (operation === 'write' ? 100 : 0.2)
    const rows = Array.from({ length: large + small }, (_, i) => ({
      key: `row:${i}`,
      value: i < large ? LARGE : 'v',
    }))
    await kv.batchPut(rows, { timeoutMs: 120_000 })
    assert(cluster.time.nowMs - startMs > 1.5 * LEASE_MS, 'the backlog was too short')
  }

  for (const [where, small] of [
    ['on the node', 0],
    ['in the client', 1_200],
  ] as const) {
    it(`of a lock is renewed beside a backlog ${where}`, async () => {
      const held = await run(new Lock(kv, 'lock', { ttlMs: LEASE_MS }).acquire())
      await run(bulkWrite(48, small))
      assert.equal(held.signal.reason, undefined)
      assert.equal(await run(new Lock(rival, 'lock').tryAcquire()), undefined)
    })
  }

  it('of a job is extended beside a backlog', async () => {
    const options = { visibilityTimeoutMs: LEASE_MS }
    const queue = new WorkQueue(kv, 'jobs', options)
    await run(queue.enqueue('import'))
    const stop = new AbortController()
    const errors: unknown[] = []
    const handler = () => bulkWrite(80, 1_200).finally(() => stop.abort())
    const working = queue.process(handler, { signal: stop.signal, onError: (e) => errors.push(e) })
    await cluster.time.pass(500)
    const stolen = new WorkQueue(rival, 'jobs', options).receive({ waitMs: 3 * LEASE_MS })
    assert.equal(await run(stolen), undefined)
    await run(working)
    assert.deepEqual(errors, [])
  })

  /** Asserts that `end` needs only a fraction of the time of a backlog that began before it. */
  async function endsBesideBacklog(end: () => Promise<unknown>): Promise<void> {
    const backlog = bulkWrite(48, 1_200)
    await cluster.time.pass(50)
    const startMs = cluster.time.nowMs
    await run(end())
    assert(cluster.time.nowMs - startMs < LEASE_MS, `it took ${cluster.time.nowMs - startMs} ms`)
    await run(backlog)
  }

  it('of a lock is released beside a backlog', async () => {
    const held = await run(new Lock(kv, 'lock', { ttlMs: 10 * LEASE_MS }).acquire())
    await endsBesideBacklog(() => held.release())
    assert.notEqual(await run(new Lock(rival, 'lock').tryAcquire()), undefined)
  })

  for (const [how, end, dead, waiting] of [
    ['acknowledged', (job: Job) => job.ack(), 0, 0],
    ['failed', (job: Job) => job.fail('broken', { retry: false }), 1, 0],
    ['replaced', (job: Job) => job.replace('again'), 0, 1],
  ] as const) {
    it(`of a job is ${how} beside a backlog`, async () => {
      const queue = new WorkQueue(kv, 'jobs', { visibilityTimeoutMs: LEASE_MS })
      await run(queue.enqueue('import', { id: 'nightly' }))
      const job = (await run(queue.receive({ waitMs: 1_000 })))!
      await endsBesideBacklog(() => end(job))
      const count = await run(queue.count())
      assert.deepEqual([count.active, count.dead, count.waiting], [0, dead, waiting])
    })
  }

  it('ends with a write that the later reads of its client must see', () => {
    const { dispatcher } = kv.core
    const sibling = dispatcher.sibling(new Uint8Array(16).fill(7))
    sibling.ownWrites.add({ request: {}, key: 'lock' as Key, keys: undefined }, 2 ** 52)
    assert.equal(dispatcher.newestWriteTimestamp, 2 ** 52)
  })

  it('needs another session only beside other requests, and that ends with the client', async () => {
    const sessions = factory.sessionCount
    await run(new Lock(kv, 'lock', { ttlMs: LEASE_MS }).acquire())
    await cluster.time.pass(2 * LEASE_MS)
    assert.equal(factory.sessionCount, sessions)
    await run(bulkWrite(48, 0))
    assert.equal(factory.sessionCount, sessions + 1)
    await run(kv.close())
    await cluster.time.pass(500)
    assert.equal(factory.sessionCount, sessions - 1)
  })
})
