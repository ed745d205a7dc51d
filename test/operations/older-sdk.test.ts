/** The SDK of the previous release, against nodes of this one. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type * as Sdk from '../../src/client/index.ts'
import { RingKv } from '../../src/client/index.ts'
import { olderBuild } from '../e2e/harness/older-build.ts'
import { Cluster } from '../e2e/harness/real-cluster.ts'

const ACCOUNTS = ['account:1', 'account:2', 'account:3', 'account:4']

describe('the SDK of the previous release', function () {
  this.timeout(240_000)
  const cleanups: (() => unknown)[] = []
  let kv: Sdk.RingKvClient
  let sdk: typeof Sdk
  let cluster: Cluster
  /** A client of this release. */
  let office: Sdk.RingKvClient

  before(async function () {
    const older = olderBuild()
    if (older === undefined) this.skip()
    cluster = await Cluster.start({ nodes: 1, shards: 2 })
    cleanups.unshift(() => cluster.destroy())
    sdk = (await import(older.sdk)) as typeof Sdk
    kv = await sdk.RingKv.connect(cluster.endpoints, { timeoutMs: 60_000, actor: 'ada' })
    cleanups.unshift(() => kv.close())
    office = await RingKv.connect(cluster.endpoints, { timeoutMs: 60_000 })
    cleanups.unshift(() => office.close())
    const merge = { '/hours': 'position' } as const
    await office.defineCollection('sheets', { prefix: 'sheet:', merge })
  })
  after(async () => {
    for (const end of cleanups) await end()
  })

  it('merges a put with a concurrent edit', async () => {
    const { context } = await kv.put('list', ['base'])
    await kv.listAppend('list', ['last'])
    const { value } = await kv.put('list', ['first', 'base'], { context })
    assert.deepEqual(value, ['first', 'base', 'last'])
  })

  it('commits and redoes offline edits in a collection that has the rule position', async () => {
    const session = kv.offlineSession()
    await office.put('sheet:1', { hours: [0, 0, 0, 0] })
    await office.put('sheet:2', { title: 'a', hours: [1, 2, 3] })
    await session.fetch(kv, ['sheet:1', 'sheet:2'])
    session.patch('sheet:1', [{ op: 'replace', path: '/hours/3', value: 6 }])
    session.put('sheet:2', { title: 'mine', hours: [1, 2, 6] })
    await office.put('sheet:1', { hours: [8, 8, 0, 0] })
    await office.put('sheet:2', { title: 'theirs', hours: [8, 2, 3] })
    const error = await session.commit(kv).catch((thrown: unknown) => thrown)
    assert(sdk.isConflict(error), String(error))
    assert.match(sdk.describeConflict(error.details.conflicts[0]!), /\/title/)
    await session.redo(kv, error.details.conflicts)
    await session.commit(kv)
    assert.deepEqual(await kv.getJson('sheet:1'), { hours: [8, 8, 0, 6] })
    assert.deepEqual(await kv.getJson('sheet:2'), { title: 'mine', hours: [8, 2, 6] })
  })

  it('reads back a merge under that rule in a transaction', async () => {
    const { context } = await kv.put('sheet:3', { hours: [1, 2, 3] })
    await office.put('sheet:3', { hours: [8, 2, 3] })
    const read = await kv.transact((tx) => {
      tx.put('sheet:3', { hours: [1, 2, 6] }, { context: context! })
      return tx.getJson('sheet:3')
    })
    const merged = { hours: [8, 2, 6] }
    assert.deepEqual([read, await kv.getJson('sheet:3')], [merged, merged])
  })

  it('reads a context that hides an expiry, and keeps the expiry with it', async () => {
    await office.put('draft', { text: 'one' }, { ttlMs: 3_600_000 })
    const { context } = (await kv.mergePatch('draft', { text: 'two' })).stored!
    const entry = (await kv.get('draft'))!
    assert.deepEqual(sdk.clockOf(context), sdk.clockOf(entry.context))
    await kv.put(
      'draft',
      { text: '3' },
      { context: sdk.contextFromText(sdk.contextToText(context)) },
    )
    assert.equal((await kv.get('draft'))!.expiry, entry.expiry)
  })

  it('keeps the expiry of the stored value in an offline increment', async () => {
    await office.put('visits', 1n)
    const session = kv.offlineSession()
    await session.fetch(kv, ['visits'])
    session.increment('visits', 2n)
    await office.put('visits', 5n, { ttlMs: 3_600_000 })
    const { expiry } = (await office.get('visits'))!
    await session.commit(kv)
    const entry = (await office.get('visits'))!
    assert.deepEqual([entry.value, entry.expiry], [7n, expiry])
  })

  // A node refuses this backup unless the requests have `knows_receipts`.
  it('backs up a keyspace that has receipts with its kvctl', async () => {
    const session = kv.offlineSession()
    await session.fetch(kv, ['sold'])
    session.increment('sold', 1n)
    await session.commit(kv)
    using repository = mkdtempDisposableSync(join(tmpdir(), 'ringkv-older-sdk-'))
    const env = { ...process.env, RINGKV_ENDPOINTS: cluster.endpoints.join(',') }
    const kvctl = (...args: string[]) =>
      promisify(execFile)(process.execPath, [olderBuild()!.kvctl, ...args], { env })
    await kvctl('backup', 'create', repository.path)
    await kvctl('restore', repository.path, '--keyspace', 'default', '--into', 'copy')
    assert.equal(await office.getInt('sold', { keyspace: 'copy' }), 1n)
  })

  it('commits a transaction, and scans its keys in reverse order', async () => {
    await kv.transact(async (tx) => {
      for (const key of ACCOUNTS) tx.put(key, ((await tx.getInt(key)) ?? 0n) + 1n)
    })
    const keys: string[] = []
    for await (const { key } of kv.scan({ prefix: 'account:', reverse: true })) keys.push(key)
    assert.deepEqual(keys, ACCOUNTS.toReversed())
  })

  it('watches a partition with a progress interval', async () => {
    const { timestamp: from } = await kv.put('start', '')
    await kv.increment('{p}n')
    const watch = kv.watch({ partitionOf: '{p}', from, progressIntervalMs: 1_000 })
    for await (const event of watch) {
      if (event.type !== 'put') continue
      assert.deepEqual([event.key, event.value], ['{p}n', 1n])
      return
    }
    assert.fail('the watch has ended')
  })
})
