/** Editing any value: contexts of writes and of missing keys, `update`, and call options. */
import assert from 'node:assert/strict'
import type { Client } from '../../../src/client/api/client.ts'
import { clockOf, json, OfflineSession, type WriteResult } from '../../../src/client/index.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { addRole, addUser } from '../../../src/server/services/admin/users.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

describe('the edit loop', () => {
  let cluster: RigCluster
  let sdk: RigSdk
  let kv: Client
  let bob: Client

  const run = <Result>(promise: Promise<Result>) => cluster.waitFor(promise)
  const valueOf = async (key: string) => (await run(kv.get<unknown>(key)))?.value

  before(async () => {
    cluster = await RigCluster.started({ nodes: 3, seed: 52 })
    sdk = new RigSdk(cluster)
    kv = await sdk.connect('ada')
    bob = await sdk.connect('bob')
  })
  afterEach(() => cluster.assertHealthy())

  it('returns from each write the context that a read would', async () => {
    const { context } = await run(kv.put('own', ['a']))
    for (const write of [
      () => kv.listAppend('own', ['b']),
      () => kv.put('own', ['c', 'a'], { context: context! }),
      () => kv.put('own', 1n),
      () => kv.increment('own'),
      () => kv.put('own', {}),
      () => kv.mergePatch('own', { a: 1 }),
    ]) {
      const result = await run<WriteResult<unknown>>(write())
      assert.deepEqual((result.stored ?? result).context, (await run(kv.get('own')))!.context)
    }
    const deleted = await run(kv.delete('own'))
    assert.equal(
      (await run(kv.put('own', 'again', { context: deleted.context! }))).outcome,
      'APPLIED',
    )
  })

  it('lets an integer be saved twice without being counted twice', async () => {
    let { context } = await run(kv.put('price', 1999n))
    for (let saves = 0; saves < 2; saves++)
      ({ context } = await run(kv.put('price', 999n, { context: context! })))
    assert.equal(await valueOf('price'), 999n)
  })

  it('returns no clock of a value that the writer has not seen', async () => {
    const patched = await run(kv.mergePatch('unseen', { a: 1 }, { omitValue: true }))
    assert.deepEqual([clockOf(patched.context!).counters, patched.stored], [{}, undefined])
  })

  it('returns contexts from a transaction on request, for the last write of each key', async () => {
    const keys = [...keysOfShards(cluster, 'last').values()]
    const then = [keys[0]!, ...keys].map((key) => ({ op: 'put', key, value: 'a' }) as const)
    const { results } = await run(kv.transactOnce({ then }, { contexts: true }))
    const [overwritten, ...last] = results!.map((result) => (result as WriteResult).context!)
    assert.deepEqual(clockOf(overwritten!).counters, {})
    assert.deepEqual(
      last,
      (await run(kv.getMany(keys))).map((entry) => entry!.context),
    )
  })

  const MISSING: Record<string, (key: string) => Promise<unknown>> = {
    'never written': () => Promise.resolve(),
    deleted: async (key) => [await run(kv.put(key, { old: 1 })), await run(kv.delete(key))],
    expired: async (key) => {
      await run(kv.put(key, { old: 1 }, { ttlMs: 50 }))
      await cluster.time.pass(100)
    },
  }
  for (const [state, prepare] of Object.entries(MISSING)) {
    it(`merges two creations of an object or list under a key that is ${state}`, async () => {
      for (const [theirs, mine, merged] of [
        [{ items: [{ id: 1 }] }, { items: [{ id: 2 }] }, { items: [{ id: 2 }, { id: 1 }] }],
        [['a'], ['b'], ['b', 'a']],
      ] as const) {
        const key = `${state} ${JSON.stringify(theirs)}`
        await prepare(key)
        const { value, context } = await run(kv.read(key))
        assert.deepEqual([value, await run(kv.get(key))], [undefined, undefined])
        assert.equal((await run(bob.put(key, theirs, { context }))).outcome, 'APPLIED')
        assert.equal((await run(kv.put(key, mine, { context }))).outcome, 'MERGED')
        assert.deepEqual(await valueOf(key), merged)
      }
    })

    it(`merges two offline creations under a key that is ${state}`, async () => {
      const key = `offline ${state}`
      await prepare(key)
      const wallMicros = () => cluster.node(1).node.clock.peek()
      const sessions = ['ada', 'bob'].map((actor) => new OfflineSession({ actor, wallMicros }))
      for (const session of sessions) {
        await run(session.fetch(kv, [key]))
        session.put(key, { [session.actor]: 1 })
      }
      await run(sessions[0]!.commit(kv))
      await run(OfflineSession.import(sessions[1]!.export()).commit(bob))
      assert.deepEqual(await valueOf(key), { ada: 1, bob: 1 })
    })
  }

  it('merges an offline put onto a key that was not fetched for an object, but not a list', async () => {
    const wallMicros = () => cluster.node(1).node.clock.peek()
    const putOffline = (key: string, value: object) => {
      const session = new OfflineSession({ actor: 'ada', wallMicros })
      session.put(key, value)
      return session.commit(kv)
    }
    await run(bob.put('unfetched list', ['a']))
    const [conflict] = await sdk.conflictsOf(putOffline('unfetched list', ['a', 'b']))
    assert.deepEqual([conflict!.reason, await valueOf('unfetched list')], ['INCOMPATIBLE', ['a']])
    await run(bob.put('unfetched object', { bob: 1 }))
    await run(putOffline('unfetched object', { ada: 1 }))
    assert.deepEqual(await valueOf('unfetched object'), { ada: 1, bob: 1 })
  })

  it('rejects a second creation of another type, and the context of another missing key', async () => {
    for (const [theirs, mine] of [
      ['a', 'b'],
      [1n, 1n],
      [json(1), json(2)],
    ] as const) {
      const key = `second ${typeof theirs}`
      const { context } = await run(kv.read(key))
      await run(bob.put(key, theirs, { context }))
      assert.equal(
        (await sdk.conflictsOf(kv.put(key, mine, { context })))[0]!.reason,
        'INCOMPATIBLE',
      )
      assert.equal(
        (await sdk.conflictsOf(kv.put('another', mine, { context })))[0]!.reason,
        'UNKNOWN_CONTEXT',
      )
    }
  })

  it('applies every concurrent update once, and keeps the expiry unless it is given one', async () => {
    const double = (client: Client) => client.update<bigint>('doubled', (n = 1n) => 2n * n)
    await run(kv.update('doubled', () => 1n, { ttlMs: 600_000 }))
    const { expiry } = (await run(kv.get('doubled')))!
    const results = await run(Promise.all([kv, bob, kv, bob, kv, bob].map(double)))
    assert.deepEqual(new Set(results), new Set([2n, 4n, 8n, 16n, 32n, 64n]))
    const entry = (await run(kv.get('doubled')))!
    assert.deepEqual([entry.value, entry.expiry, expiry > 0], [64n, expiry, true])
  })

  it('starts an update again if the key is created meanwhile, and writes nothing if it fails', async () => {
    const seen: unknown[] = []
    await run(
      kv.update<object>('raced', async (value) => {
        if (seen.push(value) === 1) await bob.put('raced', { bob: 1 })
        return { ...value, ada: 1 }
      }),
    )
    assert.deepEqual(seen, [undefined, { bob: 1 }])
    await assert.rejects(run(kv.update('raced', () => assert.fail('no stock'))), /no stock/)
    await assert.rejects(run(kv.update('raced', () => undefined)), { code: 'INVALID_ARGUMENT' })
    assert.deepEqual(await valueOf('raced'), { ada: 1, bob: 1 })
  })

  it('records the actor of a single call as the author', async () => {
    const writes: ((options: { actor: string }) => Promise<unknown>)[] = [
      (options) => kv.increment('by', 1, options),
      (options) => kv.delete('by', options),
      (options) => kv.mergePatch('by', {}, options),
      (options) => kv.put('by', ['a'], options),
      (options) => kv.listAppend('by', ['b'], options),
      (options) => kv.listPop('by', options),
      (options) => kv.batchPut([{ key: 'by', value: 'a' }], options),
      (options) => kv.update('by', () => 'b', options),
      (options) => kv.transactOnce({ then: [{ op: 'put', key: 'by', value: 'c' }] }, options),
      (options) => kv.deleteRange({ partitionOf: 'by', ...options }),
    ]
    for (const [i, write] of writes.entries()) await run(write({ actor: `user ${i}` }))
    await run(kv.put('by', 'd'))
    const authors = (await run(kv.history('by', { limit: 20 }))).versions.map(
      ({ author }) => author,
    )
    assert.deepEqual(authors.reverse(), [...writes.map((_, i) => `user ${i}`), 'ada'])
    assert.equal(
      (await sdk.errorOf(kv.put('by', 'e', { actor: 'x'.repeat(65) }))).code,
      'INVALID_ARGUMENT',
    )
  })

  it('starts the TTL of an increment only when it creates the value', async () => {
    const first = await run(kv.increment('window', 1, { ttlMs: 1_000 }))
    await cluster.time.pass(500)
    assert.equal((await run(kv.increment('window', 1, { ttlMs: 1_000 }))).value, 2n)
    assert.equal((await run(kv.get('window')))!.expiry, first.timestamp + 1_000_000)
    await cluster.time.pass(600)
    const keys = ['window', ...keysOfShards(cluster, 'window').values()]
    const then = keys.map((key) => ({ op: 'increment', key, by: 1, ttlMs: 1_000 }) as const)
    const { timestamp } = await run(kv.transactOnce({ then: [...then, ...then] }))
    for (const entry of await run(kv.getMany(keys))) {
      assert.deepEqual([entry!.value, entry!.expiry], [2n, timestamp + 1_000_000])
    }
    assert.equal(
      (await sdk.errorOf(kv.increment('window', 1, { ttlMs: -1 }))).code,
      'INVALID_ARGUMENT',
    )
  })

  it('accepts the context of a deleted key after its tombstone is collected', async () => {
    const { placement } = cluster.node(1).node.membership
    await run(
      placement.propose({ kind: 'set-settings', changes: { transactionLifetimeMs: 1_000 } }),
    )
    const unchanged = { name: 'default', id: 0, policy: undefined, quotaBytes: undefined }
    await run(placement.propose({ kind: 'alter-keyspace', ...unchanged, retentionMs: 1_000 }))
    await MISSING['deleted']!('collected')
    const { context, timestamp } = await run(kv.read('collected'))
    await cluster.time.pass(20_000)
    assert.deepEqual([timestamp > 0, (await run(kv.read('collected'))).timestamp], [true, 0])
    await run(bob.put('collected', { bob: 1 }, { context }))
    assert.deepEqual((await run(kv.put('collected', { ada: 1 }, { context }))).value, {
      ada: 1,
      bob: 1,
    })
  })
})

describe('the context of a write in a secure cluster', () => {
  it('needs the read permission, also in a retry, a batch and a transaction', async () => {
    const settings = { tlsCa: 'ca.crt', tlsCert: 'node.crt', tlsKey: 'node.key' }
    const cluster = await RigCluster.started({ nodes: 3, settings })
    await cluster.time.until(
      () => cluster.running.every(({ node }) => node.requests.access.isReady),
      'the first user',
    )
    const { node } = cluster.node(1)
    const rights = [
      { name: 'write', keyspace: 'default' },
      { name: 'read', keyspace: 'default', prefix: Buffer.from('both') },
    ]
    await cluster.waitFor(addRole(node, new wire.AddRoleRequest({ name: 'some', rights })))
    const user = { name: 'ada', roles: ['some'], password: 'correct horse' }
    await cluster.waitFor(addUser(node, new wire.AddUserRequest(user)))
    await cluster.time.pass(1_000)
    const ada = cluster.client(1)
    ada.identity = node.requests.access.identify({
      certificate: 'ada',
      untilMs: Infinity,
      token: '',
    })
    const ask = (body: Parameters<typeof ada.ask>[0]) => cluster.waitFor(ada.ask(body))
    for (const key of ['both', 'only written']) {
      const put = { key: Buffer.from(key), value: { string: 'a' } }
      const header = ada.header()
      const results = [
        await ask({ put: { ...put, header } }),
        await ask({ put: { ...put, header } }),
        (await ask({ batchPut: { puts: [{ ...put, header: ada.header() }] } })).batchPut!
          .results![0]!,
        (await ask({ transact: { header: ada.header(), then: [{ put }], returnContexts: true } }))
          .transact!.results![0]!,
      ]
      assert.deepEqual(
        results.map(({ written }) => written!.context!.length > 0),
        Array(4).fill(key === 'both'),
      )
    }
  })
})
