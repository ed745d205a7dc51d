/** Objects as JavaScript callers pass them, without a type checker. */
import assert from 'node:assert/strict'
import { OfflineSession, type Client } from '../../../../src/client/api/client.ts'
import { connect, connectAdmin } from '../../../../src/client/api/connection/connect.ts'
import { changeSettings } from '../../../../src/server/services/admin/settings.ts'
import { wire } from '../../../../src/net/wire/protobuf.ts'
import { RigCluster } from '../../../cluster/rig/rig-cluster.ts'
import { RigSdk } from '../../../cluster/rig/rig-sdk.ts'

describe('client: arguments', () => {
  let cluster: RigCluster
  let sdk: RigSdk
  let kv: Client

  before(async () => {
    cluster = await RigCluster.started({ nodes: 3, seed: 1 })
    sdk = new RigSdk(cluster)
    kv = await sdk.connect('ada')
  })

  it('reject a context that went through JSON, instead of overwriting', async () => {
    await cluster.waitFor(kv.put('json', 'one'))
    const { context } = (await cluster.waitFor(kv.get('json')))!
    await cluster.waitFor(kv.put('json', 'two'))
    for (const bytes of [context, Buffer.from(context), null]) {
      const options = JSON.parse(JSON.stringify({ context: bytes })) as object
      for (const write of [
        () => kv.put('json', 'three', options),
        () => kv.delete('json', options),
        () => kv.transactOnce({ then: [{ op: 'put', key: 'json', value: 'three', ...options }] }),
        () => kv.transact((tx) => tx.put('json', 'three', options)),
      ]) {
        const error = await sdk.errorOf(write())
        assert.equal(error.code, 'INVALID_ARGUMENT')
        assert.match(error.message, /context must be the Uint8Array/)
      }
    }
    assert.equal((await cluster.waitFor(kv.get('json')))?.value, 'two')
  })

  it('reject list elements that are not an array, and an operation that went through JSON', async () => {
    const id = { client: '00'.repeat(16), sequence: 1, expiry: 1 }
    const operation = JSON.stringify({ id, keys: [{ keyspace: '', key: Uint8Array.of(1) }] })
    for (const [call, message] of [
      [() => kv.listAppend('list', 'x' as never), /must be an array/],
      [() => kv.transact((tx) => tx.listRemove('list', 7 as never)), /must be an array/],
      [() => kv.resolve(JSON.parse(operation) as never), /must be a Uint8Array/],
    ] as const) {
      const error = await sdk.errorOf(call())
      assert.equal(error.code, 'INVALID_ARGUMENT')
      assert.match(error.message, message)
    }
  })

  it('reject an unknown key in a transaction, name the likely one, and write nothing', async () => {
    const put = { op: 'put', key: 'k', value: 'v' }
    const cases: [object, RegExp][] = [
      [{ if: [{ key: 'k', exists: true }], then: [put] }, /"if" .* did you mean "compare"/],
      [{ then: [put], otherwise: [] }, /did you mean "else"/],
      [{ compare: [{ key: 'k', exist: true }], then: [put] }, /did you mean "exists"/],
      [{ compare: [{ key: 'k', exists: false, value: 'v' }], then: [put] }, /either exists/],
      [{ compare: [{ key: 'k', exists: 'false' }], then: [put] }, /either exists/],
      [{ then: [{ ...put, ttl: 5 }] }, /did you mean "ttlMs"/],
      [{ then: [put, { op: 'increment', key: 'n', value: 1 }] }, /did you mean "by"/],
      [{ then: [put, { op: 'set', key: 'n' }] }, /must be one of put, delete/],
    ]
    for (const [transaction, message] of cases) {
      const error = await sdk.errorOf(kv.transactOnce(transaction as never))
      assert.equal(error.code, 'INVALID_ARGUMENT')
      assert.match(error.message, message)
    }
    const interactive = kv.transact((tx) => tx.put('k', 'v', { ifabsent: true } as never))
    assert.match((await sdk.errorOf(interactive)).message, /did you mean "ifAbsent"/)
    assert.equal(await cluster.waitFor(kv.get('k')), undefined)
  })

  it('reject a range delete that an unknown key would leave without bounds', async () => {
    await cluster.waitFor(kv.put('{u}:a', 'v'))
    const error = await sdk.errorOf(kv.deleteRange({ partitionOf: '{u}', prefx: '{u}:b' } as never))
    assert.match(error.message, /did you mean "prefix"/)
    assert.equal(await cluster.waitFor(kv.getString('{u}:a')), 'v')
  })

  it('refer to deletePrefix for a range delete without a partition', async () => {
    const error = await sdk.errorOf(kv.deleteRange({ prefix: 'dp:' } as never))
    assert.equal(error.code, 'KEY_INVALID')
    assert.match(error.message, /needs partitionOf.*use deletePrefix/)
  })

  it('record the actor of a deletePrefix', async () => {
    await cluster.waitFor(kv.put('dp:a', 'v'))
    await cluster.waitFor(kv.deletePrefix('dp:', { actor: 'janitor' }))
    assert.equal((await cluster.waitFor(kv.history('dp:a'))).versions[0]!.author, 'janitor')
    const error = await sdk.errorOf(kv.deletePrefix('dp:', { actor: 'x'.repeat(65) }))
    assert.equal(error.code, 'INVALID_ARGUMENT')
  })

  it('reject unknown options, and anything else in their place, in every call', async () => {
    const key = '{o}:a'
    const docs = await cluster.waitFor(kv.defineCollection('docs', { prefix: '{o}:' }))
    const { context, timestamp } = await cluster.waitFor(kv.put(key, { n: 1 }))
    const session = kv.offlineSession()
    const calls: ((options: never) => unknown)[] = [
      (o) => kv.get(key, o),
      (o) => kv.read(key, o),
      (o) => kv.getJson(key, o),
      (o) => kv.getMany([key], o),
      (o) => kv.scan(o),
      (o) => kv.scanPage(o),
      (o) => kv.history(key, o),
      (o) => kv.conflicts(key, o),
      (o) => kv.watch(o),
      (o) => kv.put(key, 'v', o),
      (o) => kv.update(key, () => 'v', o),
      (o) => kv.mergePatch(key, { n: 2 }, o),
      (o) => kv.delete(key, o),
      (o) => kv.deleteRange(o),
      (o) => kv.deletePrefix('{o}', o),
      (o) => kv.increment('{o}:n', 1, o),
      (o) => kv.listAppend('{o}:l', ['x'], o),
      (o) => kv.batchPut([{ key, value: 'v' }], o),
      (o) => kv.batchPut([{ key, value: 'v' }, o]),
      (o) => kv.transactOnce({ then: [{ op: 'delete', key }] }, o),
      (o) => kv.transact((tx) => tx.delete(key), o),
      (o) => kv.transact((tx) => tx.delete(key, o)),
      (o) => kv.transact((tx) => tx.put(key, 'v', o)),
      (o) => kv.transact((tx) => tx.get(key, o)),
      (o) => kv.transact((tx) => tx.scan(o)),
      (o) => docs.get('a', o),
      (o) => docs.put('a', { n: 2 }, o),
      (o) => docs.patch('a', { n: 2 }, o),
      (o) => docs.delete('a', o),
      (o) => docs.list(o),
      (o) => kv.offlineSession(o),
      (o) => OfflineSession.import(session.export(), o),
      (o) => session.put(key, 'v', o),
      (o) => session.fetch(kv, [key], o),
      (o) => session.takeTheirs(kv, [key], o),
      (o) => session.redo(kv, [key], o),
      (o) => session.commit(kv, o),
      (o) => connect(['127.0.0.1:1'], o),
      (o) => connectAdmin(['127.0.0.1:1'], o),
      (o) => connectAdmin(['127.0.0.1:1'], { tls: o }),
    ]
    const instances = [context, new Date(0), new Map(), Promise.resolve({}), [], () => ({})]
    for (const call of calls) {
      const failure = (options: unknown) =>
        sdk.errorOf(Promise.resolve().then(() => call(options as never)))
      const { message: unknown } = await failure({ keySpace: 'x' })
      assert.match(unknown, /"keySpace" is not a key/, `${String(call)}: ${unknown}`)
      for (const options of [null, 600, true, 'other', '', ...instances]) {
        const { code, message } = await failure(options)
        assert.equal(code, 'INVALID_ARGUMENT', String(call))
        assert.match(message, /must be an object, not/, String(call))
      }
    }
    const { rows } = await cluster.waitFor(kv.scanPage({ prefix: '{o}' }))
    assert.deepEqual(
      rows.map((row) => [row.key, row.timestamp]),
      [[key, timestamp]],
    )
  })

  it('reject an option that the call would not follow', async () => {
    const cases: [() => unknown, RegExp][] = [
      [() => kv.put('w', 'v', { ttl: 5 } as never), /did you mean "ttlMs"/],
      [() => kv.put('w', 'v', { ifNotExists: true } as never), /did you mean "ifAbsent"/],
      [() => kv.put('w', 'v', { ifAbsent: 1 } as never), /true or false/],
      [() => kv.put('w', 'v', AbortSignal.abort() as never), /\{ signal \}/],
      [() => kv.deleteRange({ partitionOf: 'w', start: 'a', ned: 'b' } as never), /"end"/],
      [() => kv.scan({ cursor: 'AQ' } as never), /"cursor" is not a key/],
      [() => kv.scan({ limit: 1.5 }).next(), /must be an integer/],
      [() => kv.scan({ limit: '2' } as never).next(), /must be an integer/],
      [() => kv.transact(() => 0, { consistency: 'stale' } as never), /"strict" or "snapshot"/],
      [() => kv.transact((tx) => tx.increment('w', 1, { by: 5 } as never)), /as an argument/],
      [() => kv.transact((tx) => tx.put('w', 'v', { timeoutMs: 5 } as never)), /"timeoutMs"/],
      [() => kv.transact((tx) => tx.get('w', { timeoutMs: 5 } as never)), /"timeoutMs"/],
    ]
    for (const [call, message] of cases)
      assert.match((await sdk.errorOf(Promise.resolve().then(call))).message, message)
    assert.equal(await cluster.waitFor(kv.get('w', { unset: undefined } as never)), undefined)
  })

  it('treat a key of a compare that is undefined as absent', async () => {
    const { timestamp } = await cluster.waitFor(kv.put('c', 'v'))
    const unset = { key: 'c', is: '=', exists: undefined, value: undefined, timestamp: undefined }
    for (const subject of [{ value: 'v' }, { timestamp }]) {
      const compare = [{ ...unset, ...subject }]
      const then = [{ op: 'get', key: 'c' }]
      const { succeeded } = await cluster.waitFor(kv.transactOnce({ compare, then } as never))
      assert.equal(succeeded, true)
    }
  })

  it('name the limit of a TTL', async () => {
    const error = await sdk.errorOf(kv.put('t', 'v', { ttlMs: 90_000 * 86_400_000 }))
    assert.match(error.message, /must be above 0 and end by 2255-06-05/)
  })

  it("follow the cluster's limit on keys when it is raised", async () => {
    const key = 'k'.repeat(5000)
    assert.match((await sdk.errorOf(kv.put(key, 'v'))).message, /1 to 4096 bytes/)
    const settings = [{ name: 'keyBytes', value: 8192 }]
    await cluster.waitFor(
      changeSettings(cluster.node(1).node, new wire.ChangeSettingsRequest({ settings })),
    )
    await cluster.time.pass(2000)
    await cluster.waitFor(kv.put(key, 'v'))
    assert.equal(await cluster.waitFor(kv.getString(key)), 'v')
    await cluster.waitFor(kv.delete(key))
    assert.equal(await cluster.waitFor(kv.get(key)), undefined)
  })

  it('list the nodes with a session in connectedTo', () => {
    assert.ok(kv.connectedTo.length > 0)
    assert.deepEqual(kv.connectedTo, kv.dispatcher.openAddresses())
  })
})
