/** Waiting for an element of a list: who is woken, what it costs, and what a lost waiter takes. */
import assert from 'node:assert/strict'
import type { Client } from '../../../../src/client/api/client.ts'
import type { Scalar } from '../../../../src/client/wire/values.ts'
import { RigCluster } from '../../../cluster/rig/rig-cluster.ts'
import { RigSdk } from '../../../cluster/rig/rig-sdk.ts'
import { splitShard } from '../../../cluster/rig/split-shard.ts'

const key = Buffer.from('jobs')
const FOREVER = { waitMs: Infinity }

describe('waiting for an element of a list', () => {
  let cluster: RigCluster
  let sdk: RigSdk
  let kv: Client

  const run = <Result>(promise: Promise<Result>, withinMs?: number): Promise<Result> =>
    cluster.waitFor(promise, withinMs)
  const shard = () => cluster.node(1).shardOf('jobs')
  const count = (kind: 'list_pop' | 'list_wait'): number =>
    cluster.running.reduce(
      (sum, { node }) => sum + node.stats.meters.requests.kinds[kind].succeeded,
      0,
    )

  async function start(settings = {}): Promise<void> {
    // Every gateway must forward some requests.
    cluster = await RigCluster.started({ nodes: 3, spreadLeaders: true, seed: 39, settings })
    sdk = new RigSdk(cluster)
    kv = await sdk.connect('ada')
  }

  beforeEach(() => start())
  afterEach(() => cluster.assertHealthy())

  it('ends at once if there is an element, and after waitMs if none arrives', async () => {
    const sinceMs = cluster.time.nowMs
    assert.equal(
      await run(kv.listPop('jobs', { waitMs: 35_000, timeoutMs: 500 }), 40_000),
      undefined,
    )
    assert.equal(Math.round((cluster.time.nowMs - sinceMs) / 1000), 35)
    assert.deepEqual([count('list_pop'), count('list_wait')], [2, 2])
    assert.equal(await run(kv.listWait('jobs', { waitMs: 0 })), false)
    await run(kv.listAppend('jobs', ['a']))
    for (const node of [1, 2, 3]) {
      const response = await run(cluster.client(node).ask({ listWait: { key, waitMs: 1 } }))
      assert.equal(response.listWait!.ready, true)
    }
  })

  it('wakes one of many waiters per element, in order, with one pop each', async () => {
    const taken: [number, Scalar | undefined][] = []
    for (let waiter = 0; waiter < 50; waiter++) {
      void kv.listPop('jobs', FOREVER).then((element) => taken.push([waiter, element]))
      await cluster.time.pass(20)
    }
    await cluster.time.pass(500)
    const { replica } = cluster.leader(shard())
    const [pops, index] = [count('list_pop'), replica.machine.appliedIndex]
    await cluster.time.pass(5_000)
    assert.equal(replica.machine.appliedIndex, index, 'idle waiters wrote to the log')
    for (const elements of [['a'], ['b', 'c'], ['d']]) {
      await run(kv.listAppend('jobs', elements))
      await cluster.time.pass(1_000)
    }
    assert.deepEqual(taken, [...['a', 'b', 'c', 'd'].entries()])
    assert.equal(count('list_pop') - pops, 4)
  })

  it('misses no element that arrives between its first read and the start of its watch', async () => {
    const leader = cluster.leader(shard()).node.id
    const gateway = (leader % 3) + 1
    let reads = 0
    cluster.network.tap = ({ from, request }) =>
      from === gateway && request?.read !== undefined && ++reads === 2 ? 'hold' : 'pass'
    const waiting = cluster.client(gateway).ask({ listWait: { key } })
    await cluster.time.until(() => reads === 2, 'the request that starts the watch')
    await run(kv.listAppend('jobs', ['a']))
    cluster.network.release()
    assert.equal((await run(waiting, 1_000)).listWait!.ready, true)
  })

  it('takes no element for a client that has closed or aborted', async () => {
    const closed = await sdk.connect('closed')
    const abort = new AbortController()
    const calls = [
      closed.listPop('jobs', FOREVER),
      kv.listPop('jobs', { ...FOREVER, signal: abort.signal }),
    ]
    const ended = Promise.allSettled(calls)
    await cluster.time.pass(500)
    await closed.close()
    abort.abort()
    assert.deepEqual(
      (await run(ended)).map(({ status }) => status),
      ['rejected', 'rejected'],
    )
    await run(kv.listAppend('jobs', ['a']))
    await cluster.time.pass(2_000)
    assert.deepEqual(await run(kv.getList('jobs')), ['a'])
  })

  it('takes an element at the end of its wait, although another waiter was woken for it', async () => {
    const silent = cluster.client(cluster.leader(shard()).node.id)
    void silent.ask({ listWait: { key } })
    await cluster.time.pass(500)
    const waiting = kv.listPop('jobs', { waitMs: 200 })
    await cluster.time.pass(100)
    await run(kv.listAppend('jobs', ['a']))
    assert.equal(await run(waiting), 'a')
  })

  async function abortWait(name: string): Promise<void> {
    const abort = new AbortController()
    const reason = new Error('gave up')
    const waiting = kv.listPop(name, { ...FOREVER, signal: abort.signal })
    const ended = assert.rejects(waiting, (error) => error === reason)
    await cluster.time.pass(50)
    abort.abort(reason)
    await run(ended)
  }

  it('uses no wake-up for the earlier waits that its client has aborted', async () => {
    for (let i = 0; i < 20; i++) await abortWait('jobs')
    const live = kv.listPop('jobs', FOREVER)
    await cluster.time.pass(100)
    await run(kv.listAppend('jobs', ['a']))
    assert.equal(await run(live), 'a')
    assert.equal(count('list_wait'), 1)
  })

  it('continues no aborted wait that is longer, for another list, or over', async () => {
    await abortWait('jobs')
    assert.equal(await run(kv.listWait('jobs', { waitMs: 100 }), 1_000), false)
    await run(kv.listAppend('other', ['a']))
    assert.equal(await run(kv.listWait('other'), 1_000), true)
    await run(kv.listAppend('jobs', ['a']))
    await cluster.time.pass(500)
    await run(kv.listPop('jobs'))
    assert.equal(await run(kv.listWait('jobs', { waitMs: 31_000 }), 40_000), false)
  })

  it('reaches a live waiter behind many that are woken but never pop', async () => {
    const silent = cluster.client(cluster.leader(shard()).node.id)
    for (let i = 0; i < 100; i++) void silent.ask({ listWait: { key } })
    const live = kv.listPop('jobs', FOREVER)
    await cluster.time.pass(500)
    await run(kv.listAppend('jobs', ['a']))
    assert.equal(await run(live, 3_000), 'a')
  })

  it('stops waking waiters when the element that nobody took has expired', async () => {
    const silent = cluster.client(1)
    for (let i = 0; i < 10; i++) void silent.ask({ listWait: { key } })
    await cluster.time.pass(500)
    await run(kv.put('jobs', ['a'], { ttlMs: 100 }))
    await cluster.time.pass(3_000)
    assert.equal(count('list_wait'), 1)
  })

  it('continues across a crash of the leader, a graceful shutdown and a split', async () => {
    const faults = [
      async () => {
        const { id } = cluster.leader(shard()).node
        cluster.crash(id)
        await cluster.time.pass(3_000)
        await cluster.start(id)
      },
      async () => {
        const { node } = cluster.leader(shard())
        await run(node.shutDown())
        await cluster.start(node.id)
      },
      () => splitShard(cluster, shard()),
    ]
    for (const fault of faults) {
      const waiting = kv.listPop('jobs', FOREVER)
      await cluster.time.pass(500)
      await fault()
      await cluster.ready()
      await run(kv.listAppend('jobs', ['a']))
      assert.equal(await run(waiting, 2_000), 'a')
    }
  })

  it('rejects waiters beyond its share of memory, and still serves other requests', async () => {
    await start({ requestsMax: '1MiB' })
    const client = cluster.client(1)
    const codes = new Set<string>()
    const waits = Array.from({ length: 200 }, async () => {
      const { error } = await client.exchange({ listWait: { key, waitMs: 1_000 } })
      codes.add(error?.name ?? 'OK')
    })
    await run(client.put('other', 'served'))
    await run(Promise.all(waits))
    assert.deepEqual(codes, new Set(['OVERLOADED', 'OK']))
    const { error } = await run(client.exchange({ listWait: { key, waitMs: 1 } }))
    assert.equal(error, null)
  })
})
