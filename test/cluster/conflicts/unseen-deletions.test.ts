/** Writes whose writer has not seen a deletion or an expiry. */
import assert from 'node:assert/strict'
import type { Client } from '../../../src/client/api/client.ts'
import { describeConflict } from '../../../src/client/wire/conflicts.ts'
import { isConflict } from '../../../src/client/wire/errors.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

const TTL_MS = 1_000
const OLD = { owner: 'first', role: 'member' }
const NEW = { owner: 'second', role: 'member' }
const EDITED = { ...OLD, role: 'admin' }

let cluster: RigCluster
let sdk: RigSdk
let kv: Client
let serial = 0
const run = <Result>(promise: Promise<Result>): Promise<Result> => cluster.waitFor(promise)

async function start(): Promise<void> {
  cluster = await RigCluster.started({ nodes: 1, seed: 12 })
  sdk = new RigSdk(cluster)
  kv = await sdk.connect('ada')
}

/** A new key, and one of another shard. */
function newKeys(): [string, string] {
  const tags = [...keysOfShards(cluster, `account:${++serial}`).values()]
  return [`{${tags[0]}}`, `{${tags[1]}}`]
}

function outcomeOf(write: Promise<{ outcome: string }>): Promise<string> {
  return run(
    write.then(
      ({ outcome }) => outcome,
      (error: unknown) => (isConflict(error) ? error.details.conflicts[0]!.reason : String(error)),
    ),
  )
}

type Step = (key: string, other: string) => Promise<unknown>

const ENDINGS: Record<string, Step> = {
  'a delete': (key) => run(kv.delete(key)),
  'an expiry': () => cluster.time.pass(TTL_MS),
  'the delete of a range': (key) => run(kv.deleteRange({ partitionOf: key, prefix: key })),
}

const CREATIONS: Record<string, Step> = {
  'a put': (key) => run(kv.put(key, NEW)),
  'a put with ifAbsent': (key) => run(kv.put(key, NEW, { ifAbsent: true })),
  'a patch': (key) => run(kv.mergePatch(key, NEW)),
  'a cross-shard transaction': (key, other) =>
    run(
      kv.transact((tx) => {
        tx.put(key, NEW)
        tx.put(other, 1n)
      }),
    ),
}

describe('a write that has not seen', () => {
  before(start)
  afterEach(() => cluster.assertHealthy())

  for (const [ending, end] of Object.entries(ENDINGS)) {
    it(`${ending} conflicts, even if it changes nothing, and the newest context resolves that`, async () => {
      const [key, other] = newKeys()
      const { context } = await run(kv.put(key, OLD, { ttlMs: TTL_MS }))
      await end(key, other)
      for (const value of [OLD, EDITED]) {
        for (const onConflict of ['auto', 'text', 'abort'] as const) {
          const reason = onConflict === 'abort' ? 'POLICY_ABORT' : 'INCOMPATIBLE'
          assert.equal(await outcomeOf(kv.put(key, value, { context, onConflict })), reason)
        }
      }
      assert.equal(
        await outcomeOf(kv.delete(key, { context, onConflict: 'abort' })),
        'POLICY_ABORT',
      )
      const [conflict] = await sdk.conflictsOf(
        kv.transact((tx) => {
          tx.put(key, EDITED, { context })
          tx.put(other, 1n)
        }),
      )
      assert.deepEqual([conflict!.base!.value, conflict!.theirs!.value], [OLD, undefined])
      const shown = ending === 'an expiry' ? 'expired' : 'deleted'
      assert.match(
        describeConflict(conflict!),
        new RegExp(`theirs +\\(${shown}\\)[^]*create it again`),
      )
      assert.equal(await run(kv.get(key)), undefined)
      assert.equal(
        await outcomeOf(kv.put(key, NEW, { context: conflict!.newestContext })),
        'APPLIED',
      )
    })

    it(`${ending} does not merge into the key's next value, however that was created`, async () => {
      for (const create of Object.values(CREATIONS)) {
        const [key, other] = newKeys()
        const { context } = await run(kv.put(key, OLD, { ttlMs: TTL_MS }))
        await end(key, other)
        await create(key, other)
        const created = (await run(kv.get(key)))!
        await run(kv.mergePatch(key, { visits: 1 }))
        await run(kv.put(key, OLD))
        assert.equal(await outcomeOf(kv.delete(key, { context })), 'INCOMPATIBLE')
        const [conflict] = await sdk.conflictsOf(kv.put(key, EDITED, { context }))
        assert.match(describeConflict(conflict!), /deleted or expired, and the key was created/)
        assert.equal(
          (await run(kv.conflicts(key))).conflicts[0]!.recreatedAt,
          conflict!.recreatedAt,
        )
        const late = kv.put(key, { ...NEW, visits: 2 }, { context: created.context })
        assert.equal(await outcomeOf(late), 'MERGED')
      }
    })
  }

  it('an expiry conflicts only if its context was read before', async () => {
    const raw = cluster.client(1)
    const reads = [
      async (key: Buffer) => (await raw.ask({ get: { key } })).get!.row,
      async (key: Buffer) => (await raw.ask({ batchGet: { keys: [key] } })).batchGet!.rows![0],
      async (key: Buffer) => (await raw.ask({ history: { key } })).history!.rows![0],
      async (key: Buffer) => {
        const transact = {
          header: raw.header(),
          then: [{ get: { key } }, { delete: { key: Buffer.from('other') } }],
        }
        return (await raw.ask({ transact })).transact!.results![0]!.row
      },
    ]
    for (const read of reads) {
      const [key] = newKeys()
      await run(kv.put(key, OLD, { ttlMs: TTL_MS }))
      await cluster.time.pass(TTL_MS)
      const context = (await run(read(Buffer.from(key))))!.context!
      assert.equal(await outcomeOf(kv.put(key, NEW, { context, onConflict: 'abort' })), 'APPLIED')
    }
  })

  it('an expiry fails a condition on the timestamp, on one shard and across shards', async () => {
    for (const isAcross of [false, true]) {
      const [key, other] = newKeys()
      const swap = async (timestamp: number): Promise<boolean> => {
        const then = (isAcross ? [key, other] : [key]).map((each) => {
          return { op: 'put', key: each, value: NEW } as const
        })
        const compare = [{ key, is: '=', timestamp } as const]
        return (await run(kv.transactOnce({ compare, then }))).succeeded
      }
      const { timestamp } = await run(kv.put(key, OLD, { ttlMs: TTL_MS }))
      await cluster.time.pass(TTL_MS)
      assert.equal(await swap(timestamp), false)
      const { listRange } = await run(
        cluster.client(1).ask({ listLength: { key: Buffer.from(key) } }),
      )
      assert.equal(listRange!.timestamp, (await run(kv.read(key))).timestamp)
      assert.equal(await swap(listRange!.timestamp), true)
    }
  })

  it('a creation merges with it, if a transaction has read the missing document', async () => {
    const carts = await run(kv.defineCollection('carts', { prefix: 'cart:' }))
    for (const consistency of ['strict', 'snapshot'] as const) {
      const id = `${++serial}`
      const { context } = await run(kv.transact((tx) => carts.read(id, { tx }), { consistency }))
      await run(carts.put(id, { coupon: 'SPRING' }))
      await run(kv.transact((tx) => carts.put(id, { items: 1 }, { context, tx })))
      assert.deepEqual((await run(carts.get(id)))!.value, { coupon: 'SPRING', items: 1 })
    }
    const own = await run(
      kv.transact(async (tx) => {
        const { context } = await carts.read('own', { tx })
        for (const items of [1, 2]) await carts.put('own', { items }, { context, tx })
        return carts.read('own', { tx })
      }),
    )
    assert.deepEqual(own.value, { items: 2 })
    const later = kv.transact((tx) => carts.put('own', {}, { context: own.context, tx }))
    assert.match((await sdk.errorOf(later)).message, /the context is empty/)
  })
})
