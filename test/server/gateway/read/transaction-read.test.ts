import assert from 'node:assert/strict'
import type { Client } from '../../../../src/client/api/client.ts'
import type { Transaction } from '../../../../src/client/index.ts'
import { keysOfShards, RigCluster } from '../../../cluster/rig/rig-cluster.ts'
import { RigSdk } from '../../../cluster/rig/rig-sdk.ts'

describe('the point reads of a transaction', () => {
  let cluster: RigCluster
  let kv: Client
  let keys: string[]
  /** The kinds of the client's requests. */
  const sent: string[] = []

  const run = <Result>(promise: Promise<Result>) => cluster.waitFor(promise)
  const entries = (): number =>
    cluster.shards.reduce(
      (sum, shard) => sum + cluster.leader(shard).replica.machine.appliedIndex,
      0,
    )
  const idle = async (): Promise<void> => {
    await cluster.time.pass(1000)
    sent.length = 0
  }
  const readAll = (from: RigCluster, names: readonly string[]) =>
    from.waitFor(
      from
        .client(1)
        .ask({ batchGet: { keys: names.map((key) => Buffer.from(key)), inTransaction: true } }),
    )

  before(async () => {
    // Each leader takes timestamps from its own clock.
    cluster = await RigCluster.started({
      nodes: 3,
      spreadLeaders: true,
      seed: 72,
      settings: { initialShards: 6 },
    })
    kv = await new RigSdk(cluster).connect('ada')
    keys = [...keysOfShards(cluster).values()]
    const { dispatcher } = kv.core
    const submit = dispatcher.submit.bind(dispatcher)
    dispatcher.submit = (call) => (sent.push(...Object.keys(call.request)), submit(call))
  })
  beforeEach(async () => {
    await run(kv.batchPut(keys.map((key) => ({ key, value: 1n }))))
    await idle()
  })
  afterEach(() => cluster.assertHealthy())

  it('need no Begin, share one request for each node, and log nothing', async () => {
    const before = entries()
    const nodes = new Set(cluster.shards.map((shard) => cluster.leader(shard).node))
    await run(kv.transact((tx) => Promise.all(keys.map((key) => tx.get(key)))))
    assert.deepEqual(sent, [...[...nodes].map(() => 'batchGet'), 'commit'])
    await run(
      kv.transact(async (tx) => {
        for (const key of [...keys, 'missing']) await tx.get(key)
      }),
    )
    assert.equal(entries(), before)
  })

  it('need no Begin beside or after a scan or a range of a list', async () => {
    await run(kv.transact(async (tx) => [await tx.scan({ prefix: '{p}' }), await tx.get('k')]))
    await run(
      kv.transact((tx) =>
        Promise.all([tx.listLength('list'), tx.scan({ prefix: '{p}' }), tx.get('k')]),
      ),
    )
    await run(kv.transact((tx) => tx.listLength('list')))
    assert.ok(!sent.includes('begin'))
  })

  it('raise only the bound that is below a change that they see, in one attempt', async () => {
    const [old, recent] = keys as [string, string]
    const bodies: ((tx: Transaction) => Promise<unknown>)[] = [
      (tx) => tx.getMany([old, recent]),
      async (tx) => [await tx.get(old), await tx.get(recent)],
      async (tx) => [await tx.get(recent), await tx.get(old)],
    ]
    for (const body of bodies) {
      await idle()
      await run(kv.increment(recent))
      const before = entries()
      await run(kv.transact(body))
      assert.deepEqual([entries() - before, sent.includes('reserve')], [1, false])
    }
  })

  it('return an interval that holds on every shard of a request', async () => {
    assert.ok(
      (await readAll(cluster, keys)).batchGet!.valid!.until! <=
        Math.min(...cluster.shards.map((shard) => cluster.leader(shard).replica.machine.readBound)),
    )
    const { timestamp } = await run(kv.put(keys[0]!, 2n))
    const { from, until } = (await readAll(cluster, keys)).batchGet!.valid!
    assert.ok(from === timestamp && until! >= timestamp)
  })

  it('see that a key has expired on an idle shard, in one attempt', async () => {
    await run(kv.put('brief', 1n, { ttlMs: 500 }))
    await idle()
    assert.equal(await run(kv.transact((tx) => tx.get('brief'))), undefined)
    assert.deepEqual(sent, ['batchGet', 'commit'])
  })

  it('give a read-only transaction a timestamp above earlier writes of other shards', async () => {
    const written = await run(kv.put(keys[0]!, 2n))
    const { timestamp } = await run(kv.transactWithTimestamp((tx) => tx.get(keys[1]!)))
    assert.ok(timestamp >= written.timestamp)
  })

  it('are confirmed for an error that the function throws after the timeout', async () => {
    const late = async (tx: Transaction): Promise<void> => {
      await tx.getMany(keys)
      await new Promise<void>((wake) => cluster.time.after(200, wake))
      throw new Error('declined')
    }
    await assert.rejects(run(kv.transact(late, { timeoutMs: 100 })), /declined/)
  })

  it('fail one by one if they share a request', async () => {
    const names = ['{p}a', `{p}${'x'.repeat(70_000)}`]
    const results = await run(
      kv.transact((tx) => Promise.allSettled(names.map((key) => tx.get(key)))),
    )
    assert.deepEqual(
      results.map(({ status }) => status),
      ['fulfilled', 'rejected'],
    )
  })
})
