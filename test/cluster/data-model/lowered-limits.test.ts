/** A lower size limit refuses new data, and leaves stored data readable and removable. */
import assert from 'node:assert/strict'
import type { Client } from '../../../src/client/api/client.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { changeSettings } from '../../../src/server/services/admin/settings.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

const TEXT = 'v'.repeat(500)
const PREFIX = `{p}${'k'.repeat(100)}`
const long = (name: string): string => `${PREFIX}:${name}`
const removalFrom = (key: string) => ({ op: 'remove', key, elements: ['a'] }) as const

describe('data that exceeds lowered limits', () => {
  let cluster: RigCluster
  let sdk: RigSdk
  let kv: Client

  const run = <Result>(promise: Promise<Result>) => cluster.waitFor(promise)

  async function setLimits(keyBytes: number, valueBytes: number): Promise<void> {
    const settings = Object.entries({ keyBytes, valueBytes }).map(([name, value]) => ({
      name,
      value,
    }))
    await run(changeSettings(cluster.node(1).node, new wire.ChangeSettingsRequest({ settings })))
    await cluster.time.pass(1_500)
  }

  async function keysOf(rows: AsyncIterable<{ readonly key: string }>): Promise<string[]> {
    const keys: string[] = []
    for await (const { key } of rows) keys.push(key)
    return keys
  }

  before(async () => {
    cluster = await RigCluster.started({ nodes: 3, seed: 61, settings: { initialShards: 2 } })
    sdk = new RigSdk(cluster)
    kv = await sdk.connect('ada')
  })

  beforeEach(async () => {
    await setLimits(4096, 1 << 20)
    await run(kv.put(long('document'), { text: TEXT }))
    await run(kv.put(long('list'), [TEXT, 'a', 'b', `${TEXT}!`]))
    await run(kv.put(long('text'), TEXT))
    await setLimits(16, 64)
  })

  afterEach(() => cluster.assertHealthy())

  it('can be read in every way', async () => {
    const key = long('text')
    assert.equal(await run(kv.getString(key)), TEXT)
    assert.equal((await run(kv.getMany([key])))[0]?.value, TEXT)
    assert.equal(await run(kv.listLength(long('list'))), 4)
    assert.equal(await run(kv.listWait(long('list'))), true)
    assert.equal(await run(kv.transact((tx) => tx.getString(key))), TEXT)
    const all = ['document', 'list', 'text'].map(long)
    assert.deepEqual(await run(keysOf(kv.scan({ prefix: PREFIX, order: 'ring' }))), all)
    assert.deepEqual(await run(keysOf(kv.scan({ partitionOf: key, start: key }))), [key])
    const { timestamp } = (await run(kv.get(key)))!
    assert.equal((await run(kv.history(key))).versions[0]?.value, TEXT)
    const watch = kv.watch({ key, from: timestamp - 1 })
    assert.equal((await run(watch.next())).value?.type, 'put')
    await run(watch.return())
  })

  it('can be shrunk and deleted by single writes', async () => {
    const list = long('list')
    assert.equal(await run(kv.listPop(list)), TEXT)
    assert.deepEqual((await run(kv.listRemove(list, [`${TEXT}!`]))).value, ['a', 'b'])
    await run(kv.delete(list))
    assert.equal(await run(kv.get(list)), undefined)
    await run(kv.deleteRange({ partitionOf: list, prefix: long('d') }))
    await run(kv.deletePrefix(long('t')))
    assert.deepEqual(await run(keysOf(kv.scan({ prefix: PREFIX, order: 'ring' }))), [])
  })

  it('can be compared, scanned and deleted by transactions', async () => {
    const key = long('document')
    await run(kv.transactOnce({ then: [removalFrom(long('list'))] }))
    assert.equal(await run(kv.listLength(long('list'))), 3)
    const compare = [{ key, is: '=', value: { text: TEXT } }] as const
    assert((await run(kv.transactOnce({ compare, then: [{ op: 'delete', key }] }))).succeeded)
    await run(
      kv.transact(async (tx) => {
        await tx.get(long('text'), { forUpdate: true })
        for (const row of await tx.scan({ prefix: PREFIX })) tx.delete(row.key)
        for (const other of ['a', 'b', 'c', 'd']) tx.put(other, 1n)
      }),
    )
    assert.deepEqual(await run(keysOf(kv.scan({ prefix: PREFIX, order: 'ring' }))), [])
  })

  it('is refused as new data', async () => {
    const key = long('new')
    const writes: [string, () => Promise<unknown>][] = [
      ['KEY_INVALID', () => kv.put(key, 'v')],
      ['KEY_INVALID', () => kv.increment(key, 1n)],
      ['KEY_INVALID', () => kv.listAppend(key, ['v'])],
      ['KEY_INVALID', () => kv.listPrepend(key, ['v'])],
      // A removal would create an empty list.
      ['KEY_INVALID', () => kv.listRemove(key, ['v'])],
      ['KEY_INVALID', () => kv.transactOnce({ then: [long('list'), key].map(removalFrom) })],
      ['KEY_INVALID', () => kv.transact((tx) => tx.listRemove(key, ['v']))],
      ['KEY_INVALID', () => kv.mergePatch(key, { a: 1 })],
      ['KEY_INVALID', () => kv.transactOnce({ then: [{ op: 'put', key, value: 'v' }] })],
      ['KEY_INVALID', () => kv.transact((tx) => tx.put(key, 'v'))],
      ['VALUE_TOO_LARGE', () => kv.put('short', TEXT)],
      ['VALUE_TOO_LARGE', () => kv.put('short', { text: TEXT })],
      ['VALUE_TOO_LARGE', () => kv.listAppend('short', [TEXT])],
    ]
    for (const [code, write] of writes)
      assert.equal((await sdk.errorOf(write())).code, code, String(write))
  })
})
