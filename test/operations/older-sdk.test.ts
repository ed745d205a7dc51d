/** The SDK of the previous release, against nodes of this one. */
import assert from 'node:assert/strict'
import type * as Sdk from '../../src/client/index.ts'
import { olderBuild } from '../e2e/harness/older-build.ts'
import { Cluster } from '../e2e/harness/real-cluster.ts'

const ACCOUNTS = ['account:1', 'account:2', 'account:3', 'account:4']

describe('the SDK of the previous release', function () {
  this.timeout(240_000)
  const cleanups: (() => unknown)[] = []
  let kv: Sdk.RingKvClient

  before(async function () {
    const older = olderBuild()
    if (older === undefined) this.skip()
    const cluster = await Cluster.start({ nodes: 1, shards: 2 })
    cleanups.unshift(() => cluster.destroy())
    const sdk = (await import(older.sdk)) as typeof Sdk
    kv = await sdk.RingKv.connect(cluster.endpoints, { timeoutMs: 60_000 })
    cleanups.unshift(() => kv.close())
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

  // That SDK fails unless the responses of the next two tests confirm their options.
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
