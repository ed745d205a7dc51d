/** Leases outlast a backlog of their own client's writes. */
import assert from 'node:assert/strict'
import { SeededRandom } from '../../../src/base/random.ts'
import type { Client } from '../../../src/client/api/client.ts'
import { Lock, WorkQueue } from '../../../src/client/index.ts'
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
    const results = await kv.batchPut(rows, { timeoutMs: 120_000 })
    assert(!results.some((result) => result instanceof Error))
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
