/** Puts of integers, unseen expiries and the order of rules, on each path of a write. */
import assert from 'node:assert/strict'
import type { Client } from '../../../src/client/api/client.ts'
import type { PutOptions } from '../../../src/client/index.ts'
import { servedWithRulesOf } from '../rig/releases.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

const ttlMs = 3_600_000
const AS_COUNTER = { '': 'counter' } as const

type Value = bigint | string | Record<string, number>

describe('a merged put', () => {
  let cluster: RigCluster
  let kv: Client
  let keys: string[]

  const run = <Result>(promise: Promise<Result>) => cluster.waitFor(promise)
  const entryOf = async (key: string) => (await run(kv.get<unknown>(key)))!

  async function start(version?: number): Promise<void> {
    const release = version === undefined ? {} : { release: servedWithRulesOf(version) }
    cluster = await RigCluster.started({ nodes: 3, seed: 15, ...release })
    kv = await new RigSdk(cluster).connect('ada')
    keys = [...keysOfShards(cluster).values()]
  }

  /** Returns the context of `base`, after overwriting it. */
  async function stale(
    key: string,
    base: Value,
    theirs: Value,
    [first, second]: PutOptions[] = [],
  ) {
    const { context } = await run(kv.put(key, base, first))
    await run(kv.put(key, theirs, second))
    return context!
  }

  /** Each puts a value, and returns the expiry that it then reads. */
  const PATHS: Record<string, (key: string, value: Value, options: PutOptions) => Promise<number>> =
    {
      alone: async (key, value, options) => {
        await kv.put(key, value, options)
        return (await kv.get(key))!.expiry
      },
      'read back in a transaction': (key, value, options) =>
        kv.transact(async (tx) => {
          tx.put(key, value, options)
          return (await tx.get(key))!.expiry
        }),
      'in a transaction across shards': async (key, value, options) => {
        const { results } = await kv.transactOnce({
          then: [
            { op: 'put', key, value, ...options },
            { op: 'get', key },
            { op: 'increment', key: keys[1]!, by: 1 },
          ],
        })
        const read = results![1]!
        assert(read.kind === 'read')
        return read.entry!.expiry
      },
    }

  describe('at the newest cluster version', () => {
    before(() => start())
    afterEach(() => cluster.assertHealthy())

    for (const [path, put] of Object.entries(PATHS)) {
      it(`of an integer adds up only under the rule counter, ${path}`, async () => {
        const key = keys[0]!
        const context = await stale(key, 10n, 11n)
        for (const value of [11n, 12n]) {
          await assert.rejects(run(put(key, value, { context })), { code: 'CONFLICT' })
        }
        await run(put(key, 12n, { context, merge: AS_COUNTER }))
        assert.equal((await entryOf(key)).value, 13n)
      })

      it(`keeps only an expiry that it has not seen, unless it has its own, ${path}`, async () => {
        const key = keys[0]!
        const expiry = 1_800_000_000_000_000
        const later = expiry + 1000
        for (const [read, stored, given, expected] of [
          [{}, { expiry }, {}, expiry],
          [{ expiry }, { expiry: later }, {}, later],
          [{ expiry }, { expiry }, {}, 0],
          [{ expiry }, {}, {}, 0],
          [{}, { expiry: later }, { expiry }, expiry],
        ] as const) {
          const context = await stale(key, { a: 0, b: 0 }, { a: 1, b: 0 }, [read, stored])
          assert.equal(await run(put(key, { a: 0, b: 1 }, { context, ...given })), expected)
          const entry = await entryOf(key)
          assert.deepEqual([entry.value, entry.expiry], [{ a: 1, b: 1 }, expected])
        }
      })
    }

    it('keeps a TTL from its own transaction, which counts from the commit', async () => {
      const key = keys[0]!
      const { context } = await run(kv.put(key, { a: 0 }))
      await run(
        kv.transactOnce({
          then: [
            { op: 'put', key, value: { a: 1 }, ttlMs },
            { op: 'put', key, value: { a: 0, b: 1 }, context: context! },
            { op: 'increment', key: keys[1]!, by: 1 },
          ],
        }),
      )
      const { expiry, timestamp } = await entryOf(key)
      assert.equal(expiry - timestamp, ttlMs * 1000)
    })

    it('is no increment if it repeats an expiry that has passed', async () => {
      const context = await stale('late', 10n, 11n, [{ ttlMs: 1000 }, { ttlMs }])
      const { expiry } = (await run(kv.history('late'))).versions[1]!
      await cluster.time.pass(1000)
      await assert.rejects(run(kv.put('late', 12n, { context, expiry })), { code: 'CONFLICT' })
    })

    it('refuses other rules for an integer, and any for a string', async () => {
      for (const [value, merge] of [
        [1n, { '': 'max' }],
        [1n, { '/n': 'counter' }],
        ['one', AS_COUNTER],
      ] as const) {
        await assert.rejects(run(kv.put('bad', value, { merge })), { code: 'INVALID_ARGUMENT' })
      }
    })

    it("does not hide a collection's rule behind its own wildcard", async () => {
      await run(kv.defineCollection('polls', { prefix: 'poll:', merge: { '/votes': 'counter' } }))
      const context = await stale('poll:1', { votes: 0, at: 0 }, { votes: 1, at: 1 })
      await run(kv.put('poll:1', { votes: 1, at: 2 }, { context, merge: { '/*': 'lww' } }))
      assert.deepEqual((await entryOf('poll:1')).value, { votes: 2, at: 2 })
    })
  })

  it('follows the older rules in entries of cluster version 14', async () => {
    await start(14)
    const context = await stale('price', 10n, 11n, [{}, { ttlMs }])
    await run(kv.put('price', 12n, { context }))
    const { value, expiry } = await entryOf('price')
    assert.deepEqual([value, expiry], [13n, 0])
  })
})
