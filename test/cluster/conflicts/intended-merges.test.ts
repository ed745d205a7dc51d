/** Puts of integers, unseen expiries and the order of rules, on each path of a write. */
import assert from 'node:assert/strict'
import type { Client } from '../../../src/client/api/client.ts'
import { describeConflict, isConflict, type PutOptions } from '../../../src/client/index.ts'
import { servedWithRulesOf } from '../rig/releases.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

const ttlMs = 3_600_000
const AS_COUNTER = { '': 'counter' } as const
const BY_POSITION = { '': 'position' } as const

type Value = bigint | string | number[] | Record<string, unknown>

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

      it(`keeps an expiry that no result has shown through all later saves, ${path}`, async () => {
        const key = keys[0]!
        const expiry = 1_800_000_000_000_000
        const afterMerge = async (theirs: Value) => {
          const context = await stale(key, { a: 0 }, theirs, [{}, { expiry }])
          return run(kv.put(key, { a: 0, b: 1 }, { context }))
        }
        const afterConflict = async (context: Uint8Array) => {
          const error = await run(
            kv.put(key, { a: 2 }, { context }).catch((thrown: unknown) => thrown),
          )
          assert(isConflict(error))
          return error.details.conflicts[0]!.newestContext
        }
        const afterPatch = async () => {
          await run(kv.put(key, { a: 0 }, { expiry }))
          return (await run(kv.mergePatch(key, { b: 1 }))).stored!.context
        }
        const origins: Record<string, () => Promise<Uint8Array>> = {
          merge: async () => (await afterMerge({ a: 1 })).stored!.context,
          'merge that stored what it sent': async () => (await afterMerge({ a: 0 })).context!,
          'save after a patch': async () =>
            (await run(kv.put(key, { a: 5 }, { context: await afterPatch() }))).context!,
          'patch and a missed write': async () => {
            const context = await afterPatch()
            await run(kv.mergePatch(key, { c: 1 }))
            return context
          },
          'transaction across shards': async () => {
            const then = [
              { op: 'put', key, value: { a: 5 }, context: await afterPatch() },
              { op: 'increment', key: keys[1]!, by: 1 },
            ] as const
            const [result] = (await run(kv.transactOnce({ then }, { contexts: true }))).results!
            assert(result?.kind === 'written')
            return result.context!
          },
          conflict: async () =>
            afterConflict(await stale(key, { a: 0 }, { a: 1 }, [{}, { expiry }])),
          'conflict after a patch': async () => {
            const context = await afterPatch()
            await run(kv.mergePatch(key, { a: 1 }))
            return afterConflict(context)
          },
        }
        for (const [origin, contextOf] of Object.entries(origins)) {
          const context = await contextOf()
          assert.equal(await run(put(key, { a: 9 }, { context })), expiry, origin)
          assert.equal((await entryOf(key)).expiry, expiry, origin)
        }
        const own = { context: await afterPatch(), expiry: expiry + 1000 }
        assert.equal(await run(put(key, { a: 9 }, own)), own.expiry)

        const shown = [
          async () => (await run(kv.put(key, { a: 0 }, { ttlMs }))).context!,
          async () => (await afterPatch(), (await entryOf(key)).context),
          async () => afterConflict(await stale(key, { a: 0 }, { a: 1 }, [{ expiry }, { expiry }])),
        ]
        for (const contextOf of shown)
          assert.equal(await run(put(key, { a: 9 }, { context: await contextOf() })), 0)
      })

      it(`that wins under lww removes only an expiry that it has read, ${path}`, async () => {
        const key = keys[0]!
        const expiry = 1_800_000_000_000_000
        const wins = (context) => run(put(key, 'mine', { context, onConflict: 'lww' }))
        for (const [read, expected] of [
          [{}, expiry],
          [{ expiry: expiry + 1 }, expiry],
          [{ expiry }, 0],
        ] as const) {
          assert.equal(await wins(await stale(key, 'base', 'theirs', [read, { expiry }])), expected)
          assert.equal((await entryOf(key)).expiry, expected)
        }
        const first = await stale(key, 'base', 'theirs', [{}, { expiry }])
        const { context } = await run(kv.put(key, 'saved', { context: first, onConflict: 'lww' }))
        await run(kv.put(key, 'again', { expiry }))
        assert.equal(await wins(context), expiry)
      })

      for (const onConflict of ['auto', 'lww'] as const) {
        it(`changes no expiry by repeating that of its base under ${onConflict}, ${path}`, async () => {
          const key = keys[0]!
          const expiry = 1_800_000_000_000_000
          const [shorter, longer, own] = [expiry - 1000, expiry + 1000, expiry + 5]
          for (const stored of [0, shorter, expiry, longer]) {
            for (const given of [expiry, own]) {
              const expected = given === expiry ? stored : own
              const context = await stale(key, { a: 0 }, { a: 1 }, [{ expiry }, { expiry: stored }])
              const options = { context, onConflict, expiry: given }
              assert.equal(await run(put(key, { a: 0, b: 1 }, options)), expected)
              const entry = await entryOf(key)
              const value = { a: onConflict === 'auto' ? 1 : 0, b: 1 }
              assert.deepEqual([entry.value, entry.expiry], [value, expected])
            }
          }
        })

        it(`keeps a renewed value if it repeats a passed expiry under ${onConflict}, ${path}`, async () => {
          const key = keys[0]!
          for (const renewal of [{}, { ttlMs }]) {
            await run(kv.put(key, { a: 0 }, { ttlMs: 5_000 }))
            const { context, expiry } = await entryOf(key)
            await run(kv.put(key, { a: 0, paid: true }, renewal))
            const renewed = (await entryOf(key)).expiry
            await cluster.time.pass(6_000)
            assert.equal(await run(put(key, { a: 1 }, { context, expiry, onConflict })), renewed)
            const entry = await entryOf(key)
            const value = onConflict === 'auto' ? { a: 1, paid: true } : { a: 1 }
            assert.deepEqual([entry.value, entry.expiry], [value, renewed])
          }
        })
      }

      it(`merges a list by position, and never counts two changes once, ${path}`, async () => {
        await run(kv.defineCollection('stock', { prefix: 'stock:', merge: BY_POSITION }))
        for (const [key, rules] of [
          [keys[0]!, { merge: BY_POSITION }],
          ['stock:shirt', {}],
        ] as const) {
          const options = { context: await stale(key, [8, 8, 8], [7, 8, 8]), ...rules }
          await assert.rejects(run(put(key, [7, 8, 8], options)), { code: 'CONFLICT' })
          // Without the rule, this would be an appended element.
          await assert.rejects(run(put(key, [8, 8, 8, 1], options)), { code: 'CONFLICT' })
          await run(put(key, [8, 7, 8], options))
          assert.deepEqual((await entryOf(key)).value, [7n, 7n, 8n])
        }
      })

      it(`merges arrays by position under the rule of its write, ${path}`, async () => {
        const key = keys[0]!
        const merge = { '/hours': 'position' } as const
        const context = await stale(key, { hours: [0, 0, 0] }, { hours: [8, 8, 0] })
        for (const hours of [
          [0, 6, 0],
          [0, 0, 6, 0],
        ])
          await assert.rejects(run(put(key, { hours }, { context, merge })), { code: 'CONFLICT' })
        await run(put(key, { hours: [0, 0, 6] }, { context, merge }))
        assert.deepEqual((await entryOf(key)).value, { hours: [8, 8, 6] })
      })
    }

    it('explains an expired side as expired, and a deleted one as deleted', async () => {
      const explained = async (key: string, context: Uint8Array, options: PutOptions = {}) => {
        const error = await run(
          kv.put(key, { a: 2 }, { ...options, context }).catch((thrown: unknown) => thrown),
        )
        const [logged] = (await run(kv.conflicts(key))).conflicts
        assert(isConflict(error))
        const conflict = error.details.conflicts[0]!
        assert.deepEqual([logged!.theirs, logged!.mine], [conflict.theirs, conflict.mine])
        return describeConflict(conflict)
      }
      const context = await stale('ended', { a: 0 }, { a: 1 }, [{}, { ttlMs: 1_000 }])
      const late = await explained('ended', context, { expiry: 1 })
      assert.match(late, /mine {4}\(expired\) at 1970-/)
      await cluster.time.pass(2_000)
      const expired = await explained('ended', context)
      assert.match(expired, /theirs {2}\(expired\) at 20.*, written .* by "ada"/)
      assert.doesNotMatch(late + expired, /deleted/)
      const before = await stale('removed', { a: 0 }, { a: 1 }, [{}, { ttlMs }])
      await run(kv.delete('removed'))
      assert.match(await explained('removed', before), /theirs {2}\(deleted\)/)
    })

    it("merges offline patches of other days under a collection's rule position", async () => {
      const merge = { '/hours': 'position', '/notes': 'position', '/notes/*': 'lww' } as const
      await run(kv.defineCollection('sheets', { prefix: 'sheet:', merge }))
      await run(kv.put('sheet:1', { hours: [0, 0, 0], notes: ['', ''] }))
      const session = kv.offlineSession({ wallMicros: () => cluster.time.nowMs * 1000 })
      await run(session.fetch(kv, ['sheet:1']))
      const set = (path: string, value: unknown) => [{ op: 'replace', path, value }] as const
      session.patch('sheet:1', [...set('/hours/2', 6), ...set('/notes/0', 'early')])
      await cluster.time.pass(2_000)
      await run(kv.put('sheet:1', { hours: [8, 8, 0], notes: ['later', 'early'] }))
      await cluster.time.pass(2_000)
      session.patch('sheet:1', set('/notes/1', 'later'))
      await run(session.commit(kv))
      const stored = { hours: [8, 8, 6], notes: ['later', 'later'] }
      assert.deepEqual((await entryOf('sheet:1')).value, stored)
    })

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

    it('leaves a paid account without a TTL if a job writes its old row back', async () => {
      await run(kv.put('account:ada', { plan: 'trial' }, { ttlMs }))
      const rows = await run(Array.fromAsync(kv.scan({ prefix: 'account:' })))
      await run(kv.put('account:ada', { plan: 'paid' }))
      await run(kv.batchPut(rows.map((row) => ({ ...row, value: { plan: 'trial', seen: true } }))))
      const { value, expiry } = await entryOf('account:ada')
      assert.deepEqual([value, expiry], [{ plan: 'paid', seen: true }, 0])
    })

    it('keeps a TTL from its own transaction in place of a repeated expiry', async () => {
      const key = keys[0]!
      await run(kv.put(key, { a: 0 }, { ttlMs: 2 * ttlMs }))
      const { context, expiry: read } = await entryOf(key)
      const then = [
        { op: 'put', key, value: { a: 1 }, ttlMs },
        { op: 'put', key, value: { a: 0, b: 1 }, context, expiry: read },
        { op: 'increment', key: keys[1]!, by: 1 },
      ] as const
      await run(kv.transactOnce({ then }))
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

  it('of an equal string is a conflict if it may repeat the expiry of a collected base', async () => {
    await start()
    const administer = (command) => run(cluster.node(1).node.membership.placement.propose(command))
    await administer({ kind: 'set-settings', changes: { transactionLifetimeMs: 1_000 } })
    await administer({ kind: 'alter-keyspace', name: 'default', id: 0, retentionMs: 10_000 })
    await run(kv.put('plan', 'trial', { ttlMs }))
    const { context, expiry } = await entryOf('plan')
    await run(kv.put('plan', 'paid'))
    await cluster.time.pass(30_000)
    const late = kv.put('plan', 'paid', { context, expiry })
    const [conflict] = await new RigSdk(cluster).conflictsOf(late)
    assert.equal(conflict!.reason, 'BASE_GONE')
    assert.equal((await run(kv.put('plan', 'paid', { context, ttlMs: 9_000 }))).outcome, 'MERGED')
    await run(kv.put('plan', 'last', { context, expiry, onConflict: 'lww' }))
    assert.equal((await entryOf('plan')).expiry, expiry)
  })

  it('commits the expiry that its transaction has read back at cluster version 16', async () => {
    await start(16)
    const expiry = 1_800_000_000_000_000
    for (const onConflict of ['auto', 'lww'] as const) {
      const context = await stale('account', { a: 0 }, { a: 1 }, [{ expiry }])
      const put = PATHS['read back in a transaction']!
      const read = await run(put('account', { a: 0, b: 1 }, { context, expiry, onConflict }))
      assert.deepEqual([read, (await entryOf('account')).expiry], [0, 0])
    }
  })

  it("of a list does not get its collection's rule position at cluster version 16", async () => {
    await start(16)
    await run(kv.defineCollection('stock', { prefix: 'stock:', merge: BY_POSITION }))
    const context = await stale('stock:shirt', [10, 5], [9, 5])
    await assert.rejects(run(kv.put('stock:shirt', [9, 5], { context })), { code: 'CONFLICT' })
  })

  it('replaces an unseen expiry under lww in entries of cluster version 15', async () => {
    await start(15)
    const session = kv.offlineSession({ wallMicros: () => cluster.time.nowMs * 1000 })
    await run(session.fetch(kv, ['offline']))
    const context = await stale('online', 'base', 'theirs', [{}, { ttlMs }])
    await run(kv.put('online', 'mine', { context, onConflict: 'lww' }))
    await run(kv.put('offline', 'theirs', { ttlMs }))
    await cluster.time.pass(2_000)
    session.put('offline', 'mine')
    await run(session.commit(kv, { onConflict: 'lww' }))
    for (const key of ['online', 'offline']) assert.equal((await entryOf(key)).expiry, 0)
  })

  it('follows the older rules in entries of cluster version 14', async () => {
    await start(14)
    const context = await stale('price', 10n, 11n, [{}, { ttlMs }])
    await run(kv.put('price', 12n, { context }))
    const { value, expiry } = await entryOf('price')
    assert.deepEqual([value, expiry], [13n, 0])
  })
})
