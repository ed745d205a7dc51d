/** Objects as JavaScript callers pass them, without a type checker. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import type { Client } from '../../../../src/client/api/client.ts'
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
  afterEach(() => sinon.restore())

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

  it('reject a cursor in a scan, except with the options of release 0.8', async () => {
    const warn = sinon.stub(process, 'emitWarning')
    const first = (options: object) => kv.scan({ prefix: '{c}', ...options }).next()
    await cluster.waitFor(kv.put('{c}:a', 'v'))
    for (const options of [{ order: 'key' }, { after: '{c}' }, { reverse: true }]) {
      const error = await sdk.errorOf(first({ ...options, cursor: 'AQ' }))
      assert.equal(error.code, 'INVALID_ARGUMENT')
      assert.match(error.message, /use scanPage/)
      assert.equal((await cluster.waitFor(first({ ...options, cursor: undefined }))).done, false)
    }
    assert.equal(warn.callCount, 0)
    for (const options of [{}, { reverse: false }, { reverse: true, partitionOf: '{c}' }])
      assert.equal((await cluster.waitFor(first({ ...options, cursor: 'AQ' }))).done, false)
    assert.match(String(warn.firstCall.args[0]), /"cursor" is not a key/)
  })

  it('warn once about an unknown option, and continue', async () => {
    const warn = sinon.stub(process, 'emitWarning')
    for (const value of ['one', 'two']) {
      await cluster.waitFor(kv.put('w', value, { timeout: 5, unset: undefined } as never))
    }
    assert.equal(await cluster.waitFor(kv.getString('w')), 'two')
    assert.equal(warn.callCount, 1)
    assert.match(String(warn.firstCall.args[0]), /"timeout" .* did you mean "timeoutMs"/)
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

  it('may share the options of a call with the steps of a transaction', async () => {
    const warn = sinon.stub(process, 'emitWarning')
    const options = { keyspace: 'default', timeoutMs: 5000, signal: new AbortController().signal }
    const run = kv.transact(async (tx) => {
      await tx.get('s', options)
      await tx.scan({ ...options, partitionOf: 's' })
      tx.put('s', 'v', options)
    })
    await cluster.waitFor(run)
    assert.equal(await cluster.waitFor(kv.getString('s')), 'v')
    assert.match(String(warn.firstCall.args[0]), /"timeoutMs" is not a key/)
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
