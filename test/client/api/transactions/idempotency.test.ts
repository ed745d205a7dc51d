import assert from 'node:assert/strict'
import {
  WorkQueue,
  type RingKvClient,
  type Transaction,
  type TransactOptions,
} from '../../../../src/client/index.ts'
import { RigAdmin } from '../../../cluster/rig/rig-admin.ts'
import { RigCluster } from '../../../cluster/rig/rig-cluster.ts'
import { RigSdk } from '../../../cluster/rig/rig-sdk.ts'

const INVALID = { code: 'INVALID_ARGUMENT' }
const DAY_MICROS = 86_400_000_000

describe('a transaction with an idempotency key', () => {
  let cluster: RigCluster
  let sdk: RigSdk
  let kv: RingKvClient
  let other: RingKvClient
  let tests = 0
  let idempotencyKey: string
  let sold: string

  const run = <Result>(promise: Promise<Result>) => cluster.waitFor(promise)
  const call = <Result>(body: (tx: Transaction) => Result, options: TransactOptions = {}) =>
    run(kv.transact(body, { idempotencyKey, ...options }))
  const never = () => assert.fail('the function has run again')
  const sell = async (tx: Transaction) => (tx.increment(sold), tx.getInt(sold))
  const stored = async () => (await run(kv.getMany([sold, idempotencyKey]))).filter(Boolean).length

  before(async () => {
    const settings = { initialShards: 3 }
    cluster = await RigCluster.started({ nodes: 3, spreadLeaders: true, seed: 143, settings })
    sdk = new RigSdk(cluster)
    ;[kv, other] = [await sdk.connect('ada'), await sdk.connect('bob')]
  })
  beforeEach(() => {
    ;[idempotencyKey, sold] = [`request:${++tests}`, `sold:${tests}`]
  })
  afterEach(() => cluster.assertHealthy())

  it('gives a later call of any client its result and timestamp, and commits nothing', async () => {
    const results = [undefined, null, 0, '', { id: 7n, at: [new Date(5)], code: Uint8Array.of(1) }]
    for (const [at, result] of results.entries()) {
      const options = { idempotencyKey: `${idempotencyKey}:${at}` }
      const first = await run(
        kv.transactWithTimestamp((tx) => (tx.increment(sold), result), options),
      )
      assert.deepEqual(first.result, result)
      assert.deepEqual(await run(other.transactWithTimestamp(never, options)), first)
      const { versions } = await run(kv.history(options.idempotencyKey))
      assert.deepEqual(
        versions.map(({ timestamp }) => timestamp),
        [first.timestamp],
      )
    }
    assert.equal(await run(kv.getInt(sold)), BigInt(results.length))
  })

  it('lets the client of a repeated call read the effect at any consistency', async () => {
    const { timestamp } = await run(kv.transactWithTimestamp(sell, { idempotencyKey }))
    await run(other.transact(never, { idempotencyKey }))
    assert.equal(await run(other.getInt(sold, { consistency: 'stale' })), 1n)
    assert.equal(other.core.consistency({ consistency: 'stale' }).floor, timestamp)
  })

  const BODIES: Record<string, (tx: Transaction) => unknown> = {
    'reads nothing': (tx) => tx.increment(sold),
    'reads what it writes': sell,
    'reserves a key': async (tx) => (await tx.get(sold, { forUpdate: true }), sell(tx)),
    'would be refused the second time': (tx) => tx.put(sold, 1n, { ifAbsent: true }),
    'would throw the second time': async (tx) => assert.equal(await sell(tx), 1n),
  }
  for (const [name, body] of Object.entries(BODIES)) {
    it(`has one effect and one result for concurrent calls, if its function ${name}`, async () => {
      let runs = 0
      const calls = Array.from({ length: 20 }, (_, caller) =>
        (caller % 2 ? kv : other).transact(async (tx) => (runs++, await body(tx), caller), {
          idempotencyKey,
        }),
      )
      assert.equal(new Set(await run(Promise.all(calls))).size, 1)
      assert.equal(await run(kv.getInt(sold)), 1n)
      assert(runs > 1, 'the calls did not overlap')
    })
  }

  it('returns the result of a call that has committed while its own function threw', async () => {
    const late = async () => {
      await other.transact(() => 'first', { idempotencyKey })
      throw new Error('sold out')
    }
    assert.equal(await call(late), 'first')
  })

  it('settles an unknown outcome by another call, long after resolve could', async () => {
    const caller = new AbortController()
    const first = kv.transact(sell, { idempotencyKey, signal: caller.signal })
    const { core } = kv
    const invoke = core.invoke.bind(core)
    core.invoke = (invocation, ...rest) => {
      const sent = invoke(invocation, ...rest)
      if (invocation.request.commit) caller.abort()
      return sent
    }
    const error = await sdk.errorOf(first).finally(() => (core.invoke = invoke))
    assert.equal(error.code, 'OUTCOME_UNKNOWN')
    assert.match(error.message, /Call again with the same idempotency key$/)
    await cluster.time.pass(120_000)
    assert.equal(await call(never), 1n)
    assert.equal(await run(kv.getInt(sold)), 1n)
  })

  it('stores nothing if its function throws, or a step or a write fails', async () => {
    const failures: [(tx: Transaction) => unknown, object][] = [
      [() => assert.fail('declined'), { message: 'declined' }],
      [(tx) => void tx.get('unawaited'), INVALID],
      [(tx) => tx.mergePatch('missing', {}, { ifExists: true }), { code: 'NOT_FOUND' }],
      [() => ({ seats: new Set() }), { ...INVALID, message: /"\/seats" is an instance of Set/ }],
      [() => 'x'.repeat(1 << 20), { code: 'VALUE_TOO_LARGE' }],
    ]
    for (const [fail, error] of failures)
      await assert.rejects(
        call((tx) => (tx.increment(sold), fail(tx))),
        error,
      )
    assert.equal(await stored(), 0)
    assert.equal(await call(sell), 1n)
  })

  it('includes the steps that its function has not awaited', async () => {
    const queue = new WorkQueue(kv, 'receipts')
    for (let calls = 0; calls < 2; calls++) await call((tx) => void queue.enqueue('mail', { tx }))
    assert.equal((await run(queue.count())).waiting, 1)
  })

  it("refuses the function's own write of the key", async () => {
    const writes: ((tx: Transaction) => unknown)[] = [
      (tx) => tx.put(idempotencyKey, 'done'),
      (tx) => tx.delete(Buffer.from(idempotencyKey), { keyspace: 'default' }),
      (tx) => tx.increment(idempotencyKey),
      (tx) => tx.listAppend(idempotencyKey, [1]),
      (tx) => tx.mergePatch(idempotencyKey, {}),
    ]
    for (const write of writes) {
      const failing = call((tx) => (tx.increment(sold), write(tx)))
      await assert.rejects(failing, { ...INVALID, message: /writes its idempotency key/ })
    }
    assert.equal(await stored(), 0)
  })

  it('refuses a key that has another value, and leaves that', async () => {
    for (const value of ['paid', 1n, { result: 1 }, ['a'], Uint8Array.of(1)]) {
      await run(kv.put(idempotencyKey, value))
      await assert.rejects(call(never), { code: 'TYPE_MISMATCH', message: /idempotency key/ })
      assert.deepEqual((await run(kv.get(idempotencyKey)))!.value, value)
    }
  })

  it('keeps its result for a day, or as long as it is told', async () => {
    await call(sell)
    const { timestamp, expiry } = (await run(kv.get(idempotencyKey)))!
    assert.equal(expiry, timestamp + DAY_MICROS)
    await run(kv.delete(idempotencyKey))
    const brief = { idempotencyTtlMs: Temporal.Duration.from('PT5S') }
    assert.deepEqual([await call(sell, brief), await call(sell)], [2n, 2n])
    await cluster.time.pass(6000)
    assert.equal(await call(sell), 3n)
  })

  it('stores the result of a function that only reads, also of a report', async () => {
    const read = (tx: Transaction) => tx.getInt(sold)
    await run(kv.put(sold, 1n))
    assert.equal(await call(read, { consistency: 'snapshot' }), 1n)
    await run(kv.put(sold, 2n))
    assert.equal(await call(read, { consistency: 'snapshot' }), 1n)
    assert.equal(await call(read, { lock: [sold, idempotencyKey] }), 1n)
  })

  it('may name a key of another keyspace', async () => {
    await run(new RigAdmin(cluster).call('CreateKeyspace', { name: 'requests' }))
    const elsewhere = { idempotencyKey: { key: sold, keyspace: 'requests' } }
    assert.deepEqual([await call(sell, elsewhere), await call(never, elsewhere)], [1n, 1n])
  })

  it('is named, like a lock or a write, as the reason why a report is strict', async () => {
    const items = await run(kv.defineCollection('items', { prefix: 'item:' }))
    const reads = [
      (tx: Transaction) => tx.scan({ prefix: 'item:' }),
      (tx: Transaction) => items.list({ tx }),
    ]
    const report = { consistency: 'snapshot' } as const
    for (const read of reads) {
      const write = (tx: Transaction) => read(tx).then(() => tx.increment(sold))
      for (const [body, options, message] of [
        [read, { ...report, idempotencyKey }, /strict despite .* the option idempotencyKey$/],
        [read, { ...report, lock: [sold] }, /strict despite .* the option lock$/],
        [write, report, /strict despite .* its function writes/],
        [read, {}, /only reads, pass/],
      ] as const)
        await assert.rejects(run(kv.transact<unknown>(body, options)), { message })
    }
  })

  it('is required by idempotencyTtlMs', async () => {
    await assert.rejects(call(never, { idempotencyKey: undefined, idempotencyTtlMs: 5000 }), {
      ...INVALID,
      message: /needs an idempotencyKey/,
    })
  })

  it('checks its options before the function runs', async () => {
    for (const key of ['', null, 7, { key: undefined }])
      await assert.rejects(call(never, { idempotencyKey: key as never }), {
        code: 'KEY_INVALID',
        message: /the idempotency key/,
      })
    for (const ttl of [0, -1, NaN, Infinity, '1d', null])
      await assert.rejects(call(never, { idempotencyTtlMs: ttl as never }), {
        ...INVALID,
        message: /idempotencyTtlMs/,
      })
  })
})
