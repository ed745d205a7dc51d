/** Iterables, the objects of Temporal, and rows as puts, on a simulated node. */
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { Admin } from '../../../../src/client/api/admin/admin-api.ts'
import {
  Lock,
  orderedKey,
  RingKv,
  WorkQueue,
  type RingKvClient,
} from '../../../../src/client/index.ts'
import { microsOf, millisecondsOf } from '../../../../src/client/wire/times.ts'
import { RigCluster } from '../../../cluster/rig/rig-cluster.ts'
import { RigSdk } from '../../../cluster/rig/rig-sdk.ts'
import { holds } from '../../../properties.ts'
import { fakeAdmin } from '../../fake-admin.ts'
import { FakeCluster } from '../../fake-cluster.ts'

const INVALID = { code: 'INVALID_ARGUMENT' }
const ADD = [{ op: 'add', path: '/n', value: 1 }] as const

let cluster: RigCluster
let kv: RingKvClient
let count = 0

const run = <Result>(promise: Promise<Result>) => cluster.waitFor(promise)
const newKey = () => `key${++count}:`
/** Turns a synchronous error into a rejection. */
const attempt = (call: () => unknown) => Promise.try(call)

function onOneNode(): void {
  before(async () => {
    cluster = await RigCluster.started({ nodes: 1, settings: { initialShards: 2 } })
    kv = await new RigSdk(cluster).connect('ada')
  })
  afterEach(() => cluster.assertHealthy())
}

type Form = <Item>(items: readonly Item[]) => Iterable<Item> & object

const ITERATORS: Record<string, Form> = {
  generator: function* (items) {
    yield* items
  },
  'iterator helper': (items) => items.values().map((item) => item),
  'object around one iterator': (items) => {
    const iterator = items.values()
    return { [Symbol.iterator]: () => iterator }
  },
}

describe('client: several things', () => {
  onOneNode()

  for (const [name, of] of Object.entries<Form>({ Set: (items) => new Set(items), ...ITERATORS })) {
    it(`may be any iterable (${name})`, async () => {
      const [a, b, list, doc] = [newKey(), newKey(), newKey(), newKey()]
      const values = async () => (await run(kv.getMany(of([b, a])))).map((row) => row?.value)
      await run(kv.batchPut(of([a, b].map((key, value) => ({ key, value })))))
      assert.deepEqual(await values(), [1n, 0n])
      for (const value of [7, 0]) {
        const compare = of([{ key: a, is: '=', value } as const])
        const then = of([{ op: 'increment', key: a, by: 10 } as const])
        const otherwise = of([{ op: 'append', key: list, elements: of(['c', 'x']) } as const])
        const { succeeded } = await run(kv.transactOnce({ compare, then, else: otherwise }))
        assert.equal(succeeded, value === 0)
      }
      assert.deepEqual(await values(), [1n, 10n])
      await run(kv.listAppend(list, of(['d'])))
      await run(kv.listPrepend(list, of(['a', 'b'])))
      assert.deepEqual((await run(kv.listRemove(list, of(['x'])))).value, ['a', 'b', 'c', 'd'])
      assert.deepEqual((await run(kv.patch(doc, of(ADD)))).value, { n: 1 })
      const docs = await run(kv.defineCollection(`c${count}`, { prefix: doc }))
      assert.deepEqual((await run(docs.patch('a', of(ADD), { ifExists: false }))).value, { n: 1 })
      assert.deepEqual(await run(kv.getMany(of([]))), [])
    })
  }

  for (const [name, of] of Object.entries(ITERATORS)) {
    it(`are the same in each run of a transaction's function (${name})`, async () => {
      const [a, list, doc] = [newKey(), newKey(), newKey()]
      const [keys, elements, patch] = [of([a]), of(['x']), of(ADD)]
      let runs = 0
      const read = kv.transact(
        async (tx) => {
          const rows = await tx.getMany(keys)
          if (++runs === 1) await kv.put(a, 'changed')
          tx.listAppend(list, elements)
          tx.patch(doc, patch)
          return rows.map((row) => row?.value)
        },
        { lock: of([list]) },
      )
      assert.deepEqual([await run(read), runs], [['changed'], 2])
      assert.deepEqual(await run(kv.getList(list)), ['x'])
      assert.deepEqual(await run(kv.getJson(doc)), { n: 1 })
      await assert.rejects(run(kv.transact((tx) => tx.getMany(keys))), /has consumed/)
    })

    it(`are refused if an earlier call has consumed them (${name})`, async () => {
      const key = newKey()
      const oneShot = {
        compare: of([{ key, exists: true }]),
        then: [{ op: 'put', key, value: 1 } as const],
      }
      assert.equal((await run(kv.transactOnce(oneShot))).succeeded, false)
      await assert.rejects(run(kv.transactOnce(oneShot)), { ...INVALID, message: /has consumed/ })
      assert.equal(await run(kv.get(key)), undefined)
    })
  }

  it('may be iterators in an offline session', async () => {
    const of = ITERATORS.generator!
    const [list, doc, other] = [newKey(), newKey(), newKey()]
    const session = kv.offlineSession()
    await run(session.fetch(kv, of([list, doc, other])))
    session.listAppend(list, of(['a', 'b']))
    session.patch(doc, of(ADD))
    session.increment(other)
    session.discard(of([other]))
    await run(session.redo(kv, of(session.pending)))
    await run(session.commit(kv, { keys: of([list, doc]) }))
    const rows = await run(kv.getMany([list, doc, other]))
    assert.deepEqual(
      rows.map((row) => row?.value),
      [['a', 'b'], { n: 1 }, undefined],
    )
    await assert.rejects(session.fetch(kv, list as never), INVALID)
  })

  it('are not sent in part if their generator throws', async () => {
    const fake = new FakeCluster(['a:1'])
    const client = await fake.client()
    const entries = (function* () {
      yield { key: 'a', value: 1 }
      throw new Error('no more')
    })()
    await assert.rejects(client.batchPut(entries), /no more/)
    await assert.rejects(client.batchPut(entries), INVALID)
    await fake.time.pass(100)
    assert.deepEqual(fake.arrivals, [])
  })

  it('are refused as a string, bytes or anything that is no synchronous iterable', async () => {
    const fake = new FakeCluster(['a:1'])
    const client = await fake.client()
    const calls: ((given: never) => Promise<unknown>)[] = [
      (given) => RingKv.connect(given),
      (given) => RingKv.connectAdmin(given),
      (given) => client.getMany(given),
      (given) => client.batchPut(given),
      (given) => client.listAppend('a', given),
      (given) => client.patch('a', given),
      (compare) => client.transactOnce({ compare, then: [] }),
      (then) => client.transactOnce({ then }),
      (given) => client.transactOnce({ then: [], else: given }),
      (lock) => client.transact(() => 1, { lock }),
      (given) => client.transact((tx) => tx.getMany(given)),
      (given) => client.transact((tx) => tx.listRemove('a', given)),
      (given) => client.transact((tx) => tx.patch('a', given)),
    ]
    const stream = ReadableStream.from(['a'])
    const bad = [
      'ab',
      '',
      Object('ab'),
      Buffer.from('ab'),
      7,
      { length: 0 },
      stream,
      Promise.resolve([]),
    ]
    for (const call of calls)
      for (const given of bad)
        await assert.rejects(call(given as never), { ...INVALID, message: /another iterable/ })
    await assert.rejects(client.transactOnce({ then: new Array(1) }), INVALID)
    await assert.rejects(client.getMany(new Array(1)), { code: 'KEY_INVALID' })
    await fake.time.pass(100)
    assert.deepEqual(fake.arrivals, [])
  })

  it('may be the addresses of a cluster', async () => {
    await assert.rejects(RingKv.connect(new Set(['no port']).values()), /"no port" is not a valid/)
    await using admin = await RingKv.connectAdmin(new Set(['127.0.0.1:1']))
    assert.ok(admin instanceof Admin)
  })
})

describe('client: the objects of Temporal', () => {
  onOneNode()
  const instantOf = (micros: number) => new Temporal.Instant(BigInt(micros) * 1000n)
  const seconds = (length: number) => Temporal.Duration.from({ seconds: length })

  it('are rounded as Temporal rounds them', async () => {
    await holds(
      fc.property(fc.bigInt(-(10n ** 18n), 10n ** 18n), (nanos) => {
        const instant = new Temporal.Instant(nanos)
        const floor = instant.round({ smallestUnit: 'microsecond', roundingMode: 'floor' })
        const duration = new Temporal.Instant(0n).until(instant).round({ largestUnit: 'day' })
        const ceil = duration.round({ smallestUnit: 'millisecond', roundingMode: 'ceil' })
        assert.equal(millisecondsOf('ttlMs', duration), ceil.total('millisecond'))
        for (const time of [instant, instant.toZonedDateTimeISO('Asia/Kolkata')]) {
          assert.equal(BigInt(microsOf(time)) * 1000n, floor.epochNanoseconds)
          assert.equal(orderedKey(time), orderedKey(new Date(instant.epochMilliseconds)))
        }
      }),
    )
    assert.equal(millisecondsOf('ttlMs', Temporal.Duration.from('P1W')), 7 * 24 * 3600 * 1000)
    assert.throws(
      () => orderedKey(Temporal.Instant.from('+010000-01-01T00:00Z')),
      /years 0 to 9999/,
    )
  })

  it('address one version, an expiry and a due time', async () => {
    const key = newKey()
    const { timestamp } = await run(kv.put(key, 1))
    const later = timestamp + 60_000_001
    await run(kv.put(key, 2, { expiry: instantOf(later) }))
    const at = instantOf(timestamp)
    assert.equal((await run(kv.get(key)))!.expiry, later)
    assert.equal(await run(kv.getInt(key, { at })), 1n)
    assert.equal(await run(kv.getInt(key, { at: at.subtract({ nanoseconds: 1 }) })), undefined)
    assert.equal((await run(kv.scanPage({ prefix: key, at }))).rows[0]!.value, 1n)
    assert.equal((await run(kv.history(key, { at }))).versions.length, 1)
    const queue = new WorkQueue(kv, 'due')
    await run(queue.enqueue('job', { dueAt: instantOf(later) }))
    assert.equal((await run(queue.backlog())).firstDueAt!.getTime(), Math.floor(later / 1000))
  })

  it('give a TTL, a delay and a wait their length', async () => {
    const options = { ttlMs: seconds(90), timeoutMs: seconds(5) }
    for (const write of [
      (key: string) => kv.put(key, 1, options),
      (key: string) => kv.increment(key, 1, options),
      (key: string) => kv.update(key, () => 1, options),
      (key: string) => kv.transact((tx) => tx.put(key, 1, { ttlMs: seconds(90) })),
    ]) {
      const key = newKey()
      await run<unknown>(write(key))
      const { expiry, timestamp } = (await run(kv.get(key)))!
      assert.equal(expiry - timestamp, 90_000_000)
    }
    const queue = new WorkQueue(kv, 'delayed', { visibilityTimeoutMs: seconds(30) })
    await run(queue.enqueue('job', { id: 'a', delayMs: seconds(3), keepIdMs: seconds(9) }))
    assert.equal(await run(queue.receive({ waitMs: seconds(1) })), undefined)
    const job = await run(queue.receive({ waitMs: seconds(4) }))
    await run(job!.fail('again', { delayMs: seconds(60) }))
    assert.equal(await run(queue.receive({ waitMs: seconds(3) })), undefined)
  })

  it('select the same documents as a Date, with and without the type of a field', async () => {
    const indexes = { plain: ['/at'], typed: [{ path: '/at', type: 'time' }] } as const
    const events = await run(
      kv.defineCollection('events', { prefix: 'event:', indexes, wait: true }),
    )
    const start = Date.UTC(2026, 2, 1, 12)
    for (const ms of [-1, 0, 500, 1000])
      await run(events.put(`${ms}`, { at: new Date(start + ms) }))
    const instant = Temporal.Instant.fromEpochMilliseconds(start)
    for (const index of ['plain', 'typed'] as const) {
      for (const time of [instant, instant.toZonedDateTimeISO('Asia/Tokyo')]) {
        const counts = ['gt', 'gte', 'lt', 'lte'].map((it) => events.count(index, { [it]: time }))
        assert.deepEqual(await run(Promise.all(counts)), [2, 3, 1, 2])
        const equal = { equals: [time] }
        const live = events.watchQuery(index, equal)
        const pages = [await run(events.query(index, equal)), (await run(live.next())).value!]
        await run(live.return())
        for (const { rows } of pages) assert.equal(rows.map(({ id }) => id).join(), '0')
        assert.equal(await run(events.count(index, equal)), 1)
      }
    }
  })

  it('reach the Admin service as numbers', async () => {
    const requests: object[] = []
    const record = (request: object) => (requests.push(request), {})
    const admin = new Admin(
      fakeAdmin({ TakeHold: record, RenewHold: record, AlterKeyspace: record }),
    )
    const at = 1_800_000_000_000_001
    await admin.takeHold({ purpose: 'p', at: instantOf(at), lifeMs: seconds(1) })
    await admin.renewHold(1, seconds(2))
    await admin.alterKeyspace('a', { retentionMs: seconds(3) })
    await assert.rejects(admin.alterKeyspace('a', { retentionMs: seconds(0) }), INVALID)
    assert.deepEqual(requests, [
      { keyspace: '', purpose: 'p', readAt: at, lifeMs: 1000 },
      { id: 1, lifeMs: 2000 },
      { name: 'a', retentionMs: 3000 },
    ])
  })

  it('are refused as a duration if they have no fixed, positive length', async () => {
    const queue = new WorkQueue(kv, 'refused')
    const calls: ((given: never) => unknown)[] = [
      (connectTimeoutMs) => RingKv.connect(['127.0.0.1:1'], { connectTimeoutMs }),
      (timeoutMs) => kv.get('a', { timeoutMs }),
      (maxStalenessMs) => kv.get('a', { consistency: 'stale', maxStalenessMs }),
      (ttlMs) => kv.put('a', 1, { ttlMs }),
      (ttlMs) => kv.increment('a', 1, { ttlMs }),
      (ttlMs) => kv.offlineSession().put('a', 1, { ttlMs }),
      (waitMs) => kv.listPop('a', { waitMs }),
      (progressIntervalMs) => kv.watch({ progressIntervalMs }).next(),
      (ttlMs) => new Lock(kv, 'a', { ttlMs }),
      (waitMs) => new Lock(kv, 'a').tryAcquire({ waitMs }),
      (visibilityTimeoutMs) => new WorkQueue(kv, 'a', { visibilityTimeoutMs }),
      (delayMs) => queue.enqueue(1, { delayMs }),
      (keepIdMs) => queue.enqueue(1, { id: 'a', keepIdMs }),
    ]
    const month = Temporal.Duration.from('P1M')
    for (const call of calls)
      for (const given of [month, seconds(-2), instantOf(2000), new Date(2000), 2000n, '2000'])
        await assert.rejects(run(attempt(() => call(given as never))), {
          ...INVALID,
          message: /Ms\b/,
        })
  })
})

describe('client: a row as a put', () => {
  onOneNode()
  const rowsOf = async (prefix: string) => (await run(kv.scanPage({ prefix }))).rows

  it('goes to its exact key, with its context and expiry', async () => {
    const prefix = newKey()
    const binary = Buffer.concat([Buffer.from(prefix), Buffer.of(0xff)])
    await run(kv.put(binary, 'a', { ttlMs: 60_000 }))
    // Its text is that of the binary key.
    await run(kv.put(`${prefix}\\xff`, 'b'))
    const before = await rowsOf(prefix)
    const puts = before.map((row) => ({ ...row, value: `${row.value as string}!` }))
    await run(kv.batchPut(puts))
    const then = (await rowsOf(prefix)).map((row) => ({
      ...row,
      op: 'put' as const,
      value: `${row.value as string}?`,
    }))
    await run(kv.transactOnce({ then }))
    assert.deepEqual(
      (await rowsOf(prefix)).map(({ value, expiry }) => [value, expiry]),
      [
        ['b!?', 0],
        ['a!?', before[1]!.expiry],
      ],
    )
    const stale = await run(kv.batchPut(puts, { settled: true }))
    assert.deepEqual(
      stale.map((result) => 'code' in result && result.code),
      ['CONFLICT', 'CONFLICT'],
    )
  })

  it('may come from a collection, a get or a watch, and get a new TTL', async () => {
    const prefix = newKey()
    const docs = await run(kv.defineCollection('rows', { prefix }))
    const changes = docs.watch()
    await run(docs.put('a', { n: 0 }, { ttlMs: 60_000 }))
    const reads = [
      async () => (await changes.next()).value,
      async () => (await docs.list()).rows[0],
      async () => ({ key: docs.key('a'), ...(await docs.get('a')) }),
    ]
    for (const [index, read] of reads.entries()) {
      const row = await run<unknown>(read())
      await run(kv.batchPut([{ ...(row as { key: string }), value: { index }, ttlMs: 9_000 }]))
      const { value, expiry, timestamp } = (await run(docs.get('a')))!
      assert.deepEqual([value, expiry - timestamp], [{ index }, 9_000_000])
    }
    await run(changes.return())
  })

  it('is refused if it was read without its value, and has no new one', async () => {
    const prefix = `{${newKey()}}`
    await run(kv.batchPut(['full', ''].map((value) => ({ key: prefix + value, value }))))
    const options = { prefix, keysOnly: true }
    const keys = await run(Array.fromAsync(kv.scan(options)))
    const puts = keys.map((row) => ({ ...row, ttlMs: 60_000 }))
    const refusal = { ...INVALID, message: /keysOnly/ }
    await assert.rejects(run(kv.batchPut(puts)), refusal)
    await assert.rejects(run(kv.transactOnce({ then: [{ op: 'put', ...puts[1]! }] })), refusal)
    await run(kv.batchPut(await rowsOf(prefix)))
    const values = async () => (await rowsOf(prefix)).map(({ value }) => value)
    assert.deepEqual(await values(), ['', 'full'])
    await run(kv.batchPut(keys.map((row) => ({ ...row, value: 'new' }))))
    assert.deepEqual(await values(), ['new', 'new'])
  })

  it('is refused if its key was changed, like a timestamp without a row', async () => {
    const prefix = newKey()
    await run(kv.put(prefix, 1))
    const [row] = await rowsOf(prefix)
    for (const [bad, message] of [
      [{ ...row, key: `${prefix}2` }, /is not that of keyBytes/],
      [{ ...row, key: Buffer.from(`${prefix}2`) }, /is not that of keyBytes/],
      [{ ...row, keyBytes: prefix }, /keyBytes must be/],
      [{ ...row, ttl: 1 }, /"ttl" is not a key/],
      [{ key: prefix, value: 2, timestamp: row!.timestamp }, /"timestamp" is not a key/],
    ] as const) {
      const batch = kv.batchPut([{ key: `${prefix}1`, value: 1 }, bad as never])
      await assert.rejects(run(batch), { ...INVALID, message, details: { index: 1 } })
    }
    assert.deepEqual(await rowsOf(prefix), [row])
  })
})

describe('client: a lock that is held with await using', () => {
  onOneNode()

  it('is released when its block throws', async () => {
    const lock = new Lock(kv, newKey())
    const work = async () => {
      await using held = await lock.acquire()
      assert.equal(await lock.tryAcquire(), undefined)
      throw new Error(`failed with ${held.token}`)
    }
    await assert.rejects(run(work()), /failed with \d+/)
    await run((await run(lock.tryAcquire()))!.release())
  })
})
