/** Relative and absolute expiry on every write path. */
import assert from 'node:assert/strict'
import type { Client } from '../../../src/client/api/client.ts'
import type { Operation } from '../../../src/client/api/writes/operations.ts'
import type { wire } from '../../../src/net/wire/protobuf.ts'
import type { RigClient } from '../rig/rig-client.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

const ttlMs = 60_000
const TTL_MICROS = ttlMs * 1000

let cluster: RigCluster
let sdk: RigSdk
let kv: Client
let raw: RigClient
/** One key of each shard. */
let keys: string[]

const run = <Result>(promise: Promise<Result>): Promise<Result> => cluster.waitFor(promise)
const codeOf = async (call: Promise<unknown>): Promise<string> => (await sdk.errorOf(call)).code

async function start(): Promise<void> {
  cluster = await RigCluster.started({ nodes: 3, seed: 4 })
  sdk = new RigSdk(cluster)
  kv = await sdk.connect('ada')
  raw = cluster.client(1)
  keys = [...keysOfShards(cluster).values()]
}

/** Microseconds from the timestamp of the key's newest version to its expiry. */
async function lifetimeOf(key: string): Promise<number> {
  const { expiry, timestamp } = (await run(kv.history(key))).versions[0]!
  return expiry - timestamp
}

/** Puts the key `raw` without the SDK's checks, and returns the error code, if any. */
async function rawPut(fields: wire.PutRequest.$Properties): Promise<string | undefined> {
  const put = { header: raw.header(), key: Buffer.from('raw'), value: { int: 1n }, ...fields }
  return (await run(raw.exchange({ put }))).error?.name ?? undefined
}

describe('the expiry of a put', () => {
  before(start)
  afterEach(() => cluster.assertHealthy())

  it('counts a TTL from the timestamp of a put, batch or single-shard transaction', async () => {
    await run(kv.put('plain', 1n, { ttlMs }))
    await run(kv.put('lock', 1n, { ttlMs, ifAbsent: true }))
    await run(kv.batchPut([{ key: 'batch', value: 1n, ttlMs }]))
    await run(kv.transactOnce({ then: [{ op: 'put', key: 'once', value: 1n, ttlMs }] }))
    await run(kv.put('merged', 1n))
    const { context } = (await run(kv.get('merged')))!
    await run(kv.increment('merged', 1n))
    await run(kv.put('merged', 5n, { context, ttlMs, merge: { '': 'counter' } }))
    assert.equal(await rawPut({ ttlMicros: TTL_MICROS }), undefined)
    for (const key of ['plain', 'lock', 'batch', 'once', 'merged', 'raw']) {
      assert.equal(await lifetimeOf(key), TTL_MICROS, key)
    }
  })

  it('counts a TTL from the commit timestamp of a cross-shard transaction', async () => {
    await run(
      kv.transact(async (tx) => {
        for (const key of keys) tx.put(key, 1n, { ttlMs })
        await tx.get('other')
      }),
    )
    for (const key of keys) assert.equal(await lifetimeOf(key), TTL_MICROS)
  })

  it('commits edits of its own put, even if the TTL is shorter than the commit', async () => {
    const then = keys.flatMap((key): Operation[] => [
      { op: 'put', key, value: 1n, ttlMs: 0.001 },
      { op: 'increment', key, by: 1n },
      { op: 'get', key },
    ])
    const { results, timestamp } = await run(kv.transactOnce({ then }))
    const read = results![2]!
    assert.equal('entry' in read && read.entry?.expiry, timestamp + 1)
    for (const key of keys) assert.equal(await lifetimeOf(key), 1)
  })

  it('does not move an absolute expiry at a cross-shard commit', async () => {
    const expiry = new Date('2200-01-01T00:00:00Z')
    const then = keys.flatMap((key): Operation[] => [
      { op: 'put', key, value: 1n, ttlMs },
      { op: 'put', key, value: 1n, expiry },
      { op: 'increment', key, by: 1n },
    ])
    await run(kv.transactOnce({ then }))
    for (const key of keys) assert.equal((await run(kv.get(key)))?.expiry, expiry.getTime() * 1000)
  })

  it('ends the longest TTL at the greatest timestamp', async () => {
    await rawPut({ ttlMicros: Number.MAX_SAFE_INTEGER })
    assert.equal((await run(kv.get('raw')))?.expiry, Number.MAX_SAFE_INTEGER)
  })

  it('rejects seconds, milliseconds and invalid dates, and changes nothing', async () => {
    await run(kv.put('raw', 'kept'))
    for (const expiry of [1.8e9, 1.8e12, new Date(NaN), new Date(1.8e9), new Date(1.8e15)]) {
      assert.equal(await codeOf(kv.put('raw', 1n, { expiry })), 'INVALID_ARGUMENT')
    }
    for (const fields of [{ expiry: 1.8e9 }, { expiry: 1.8e12 }, { keepExpiry: true }]) {
      assert.equal(await rawPut(fields), 'INVALID_ARGUMENT')
    }
    assert.equal(await run(kv.getString('raw')), 'kept')
  })

  it('expires the value at once for other past times', async () => {
    for (const expiry of [1, 1e15, new Date(0)]) {
      await run(kv.put('past', 1n, { expiry }))
      assert.equal(await run(kv.get('past')), undefined)
    }
  })
})
