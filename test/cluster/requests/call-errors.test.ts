/** The errors of SDK calls: their stacks, and timestamps in the wrong unit. */
import assert from 'node:assert/strict'
import type { Client } from '../../../src/client/api/client.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

describe('the error of a call', () => {
  let cluster: RigCluster
  let sdk: RigSdk
  let kv: Client

  before(async () => {
    cluster = await RigCluster.started({ nodes: 1, seed: 65 })
    sdk = new RigSdk(cluster)
    kv = await sdk.connect('ada')
    await cluster.waitFor(kv.put('name', 'Ada'))
  })
  afterEach(() => cluster.assertHealthy())

  it('says that a key is taken, if all rejected writes have ifAbsent', async () => {
    const { context } = await cluster.waitFor(kv.put('other', 'old'))
    await cluster.waitFor(kv.put('other', 'new'))
    const create = (key: string) => ({ op: 'put', key, value: 1, ifAbsent: true }) as const
    const stale = { op: 'put', key: 'other', value: 1, context } as const
    const taken = 'key "name" already has a value, but the write requires it to be absent'
    const cases: [() => Promise<unknown>, string][] = [
      [() => kv.put('name', 1, { ifAbsent: true }), taken],
      [() => kv.transact((tx) => tx.put('name', 1, { ifAbsent: true })), taken],
      [() => kv.transactOnce({ then: ['free', 'name'].map(create) }), taken],
      [
        () => kv.transactOnce({ then: ['name', 'other'].map(create) }),
        'keys "name", "other" already have values, but the writes require them to be absent',
      ],
      [
        () => kv.transactOnce({ then: [create('name'), stale] }),
        'the writes of keys "name", "other" conflict with what is stored',
      ],
    ]
    for (const [call, message] of cases)
      await assert.rejects(cluster.waitFor(call()), { code: 'CONFLICT', message })
  })

  it('asks for an integer, and no document, as the amount of an increment', async () => {
    const calls: ((by: number) => unknown)[] = [
      (by) => kv.increment('n', by),
      (by) => kv.transact((tx) => tx.increment('n', by)),
      (by) => kv.transactOnce({ then: [{ op: 'increment', key: 'n', by }] }),
      (by) => kv.offlineSession().increment('n', by),
    ]
    const amounts = [
      [0.5, '0.5: count in a smaller unit, such as cents'],
      [2 ** 53, '9007199254740992'],
      [NaN, 'NaN'],
      ['1', '"1"'],
    ] as const
    for (const call of calls) {
      for (const [by, shown] of amounts)
        await assert.rejects(cluster.waitFor(Promise.try(call, by as number)), {
          code: 'INVALID_ARGUMENT',
          message: `the amount of an increment must be a bigint or a safe integer, not ${shown}`,
        })
    }
  })

  it('has the function that awaits the call in its stack', async () => {
    const missing = { keyspace: 'missing' }
    const closed = await sdk.connect('bob')
    await closed.close()
    async function signUp(call: () => Promise<unknown>): Promise<void> {
      await call()
    }
    const calls: (() => Promise<unknown>)[] = [
      () => kv.put('name', 'Bob', { ifAbsent: true }),
      () => kv.increment('name'),
      () => kv.get('name', missing),
      () => kv.getMany(['name'], missing),
      () => kv.history('name', missing),
      () => kv.listPop('name'),
      () => kv.scanPage(missing),
      () => kv.scan(missing).next(),
      () => kv.watch(missing).next(),
      () => kv.deleteRange({ ...missing, partitionOf: 'name' }),
      () => kv.deletePrefix('name', missing),
      () => kv.update('name', () => 1n, missing),
      () => kv.transactOnce({ then: [{ op: 'increment', key: 'name', by: 1 }] }),
      () => kv.transact((tx) => tx.increment('name')),
      () => kv.transact((tx) => void tx.get('name', missing)),
      () => kv.transact((tx) => signUp(() => tx.get('name', missing))),
      () => closed.get('name'),
    ]
    const without: string[] = []
    for (const call of calls) {
      const { stack } = await sdk.errorOf(signUp(call))
      if (!/^RingKvError: .*at async signUp/s.test(stack!)) without.push(String(call))
    }
    assert.deepEqual(without, [])
  })

  it('says that a timestamp is in seconds or milliseconds', async () => {
    for (const at of [1_700_000_000, 1_700_000_000_000]) {
      const calls: Promise<unknown>[] = [
        kv.get('name', { at }),
        kv.get('name', { at: new Date(at / 1000) }),
        kv.get('name', { consistency: 'stale', floor: at }),
        kv.read('name', { at }),
        kv.getMany(['name'], { at }),
        kv.listLength('name', { at }),
        kv.scan({ at }).next(),
        kv.scanPage({ at }),
        kv.history('name', { at }),
        kv.conflicts('name', { at }),
        kv.watch({ from: at }).next(),
        kv.transactOnce({ compare: [{ key: 'name', is: '>', timestamp: at }], then: [] }),
      ]
      const expected = { code: 'INVALID_ARGUMENT', message: /seconds or milliseconds/ }
      await cluster.waitFor(Promise.all(calls.map((call) => assert.rejects(call, expected))))
    }
  })

  it('does not reject a watch from the first microsecond', async () => {
    const events = kv.watch({ key: 'name', from: 1 })
    assert.equal((await cluster.waitFor(events.next())).value?.type, 'put')
    await cluster.waitFor(events.return())
  })
})
