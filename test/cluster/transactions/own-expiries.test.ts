/** In a transaction, a put whose expiry has passed is a delete. */
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import type { Client } from '../../../src/client/api/client.ts'
import {
  RingKvError,
  type AnyValueInput,
  type Collection,
  type PutOptions,
  type Transaction,
} from '../../../src/client/index.ts'
import { runs } from '../../properties.ts'
import { OrderedData } from '../rig/ordered-data.ts'

interface Item {
  n: number
}

/** One of two documents in the partition of a run. */
interface Target {
  readonly tx: Transaction
  readonly partition: string
  readonly id: string
  readonly key: string
}

const VALUES: AnyValueInput[] = [{ n: 1 }, { n: 2 }, 5n, ['a', 'b']]

let data: OrderedData
let kv: Client
let items: Collection<Item>

const now = () => kv.core.dispatcher.clusterClock.now()
const valuesOf = (rows: readonly ({ value: unknown } | undefined)[]) => rows.map((it) => it?.value)

const STEPS = {
  get: async ({ tx, key }) => (await tx.get(key))?.value,
  getMany: async ({ tx, key }) => valuesOf(await tx.getMany([key], { forUpdate: true })),
  read: async ({ tx, id }) => (await items.read(id, { tx })).value,
  update: ({ tx, id }) => items.update(id, (item) => ({ n: (item?.n ?? 0) + 1 }), { tx }),
  create: ({ tx, key }) => tx.put(key, { n: 3 }, { ifAbsent: true }),
  increment: ({ tx, key }) => tx.increment(key),
  append: ({ tx, key }) => tx.listAppend(key, ['c']),
  length: ({ tx, key }) => tx.listLength(key),
  range: ({ tx, key }) => tx.listRange(key, { end: 1 }),
  pop: ({ tx, key }) => tx.listPop(key),
  mergePatch: ({ tx, key }) => tx.mergePatch(key, { m: 1 }),
  patch: ({ tx, id }) => items.patch(id, { n: 4 }, { tx }),
  scan: async ({ tx, partition }) => valuesOf(await tx.scan({ prefix: `item:{${partition}}` })),
  list: async ({ tx, partition }) => valuesOf((await items.list({ tx, partition, limit: 1 })).rows),
  query: async ({ tx, partition }) => valuesOf((await items.query('byN', { tx, partition })).rows),
  count: ({ tx, partition }) => items.count({ tx, partition }),
  countByIndex: ({ tx, partition }) => items.count('byN', { tx, partition, equals: [1] }),
} satisfies Record<string, (target: Target) => unknown>

const aValue = fc.constantFrom(...VALUES)
const aDocument = fc.constantFrom(0, 1)
const aStep = fc.record({
  document: aDocument,
  name: fc.constantFrom(...(Object.keys(STEPS) as (keyof typeof STEPS)[])),
})
const aRemoval = fc.record({
  document: aDocument,
  value: aValue,
  agoMicros: fc.constantFrom(0, 1, 60e6, 1e15),
  context: fc.constantFrom('none', 'none', 'current', 'outdated'),
})
const aCase = fc.record({
  stored: fc.array(fc.option(aValue, { nil: undefined }), { minLength: 2, maxLength: 2 }),
  steps: fc.array(fc.oneof(aRemoval, { arbitrary: aStep, weight: 2 }), { minLength: 2 }),
})
type Case = typeof aCase extends fc.Arbitrary<infer Drawn> ? Drawn : never

let partitions = 0

/** Returns what the transaction saw or its error, and what is stored afterwards. */
async function outcomeOf({ stored, steps }: Case, removal: 'put' | 'delete'): Promise<unknown> {
  const partition = `p${partitions++}`
  const keys = stored.map((_, at) => `item:{${partition}}${at}`)
  const contexts: Record<string, PutOptions>[] = []
  for (const [at, key] of keys.entries()) {
    const outdated = { context: (await kv.read(key)).context }
    if (stored[at] !== undefined) await kv.put(key, stored[at])
    contexts.push({ none: {}, outdated, current: { context: (await kv.read(key)).context } })
  }
  const body = async (tx: Transaction) => {
    const seen: unknown[] = []
    for (const step of steps) {
      const [key, id] = [keys[step.document]!, `{${partition}}${step.document}`]
      if ('name' in step) seen.push(await STEPS[step.name]({ tx, partition, id, key }))
      else {
        const options = contexts[step.document]![step.context]!
        const expiry = new Date(Math.floor((now() - step.agoMicros) / 1000))
        if (removal === 'put') tx.put(key, step.value, { ...options, expiry })
        else tx.delete(key, options)
      }
    }
    return seen
  }
  const result = await kv.transact(body).catch((error: unknown) => {
    if (error instanceof RingKvError) return error.code
    throw error
  })
  return [result, (await kv.getMany(keys)).map((entry) => entry && [entry.value, entry.expiry])]
}

for (const [where, options] of [
  ['on one shard', { settings: { initialShards: 1 } }],
  ['on twelve shards', { settings: { initialShards: 12 } }],
] as const) {
  describe(`a put with an expiry in a transaction, ${where}`, () => {
    before(async () => {
      data = await OrderedData.started({ nodes: 1, ...options })
      kv = data.kv
      const definition = { prefix: 'item:', indexes: { byN: ['/n'] } } as const
      items = await data.run(kv.defineCollection<Item>('items', definition))
    })
    afterEach(() => data.cluster.assertHealthy())

    it('cannot be told from a delete if the expiry has passed', async () => {
      const property = fc.property(aCase, async (drawn) => {
        const deleted = await data.run(outcomeOf(drawn, 'delete'))
        assert.deepEqual(await data.run(outcomeOf(drawn, 'put')), deleted)
      })
      await fc.assert(property, runs(60))
    })

    it('becomes a delete when the expiry passes, and commits what was read last', async () => {
      const seen = await data.run(
        kv.transact(async (tx) => {
          const keys = ['read', 'unread', 'edited', 'ttl']
          for (const key of keys.slice(0, 3)) tx.put(key, 5n, { expiry: now() + 50_000 })
          tx.put('ttl', 5n, { ttlMs: 50 })
          tx.increment('read')
          const before = await tx.getInt('read')
          await kv.core.pause(100, undefined)
          tx.increment('edited')
          return [before, ...valuesOf(await tx.getMany(keys))]
        }),
      )
      assert.deepEqual(seen, [6n, undefined, undefined, 1n, 5n])
      const stored = await data.run(kv.getMany(['read', 'unread', 'edited', 'ttl']))
      assert.deepEqual(valuesOf(stored), seen.slice(1))
    })

    it('keeps the condition of ifAbsent although the expiry has passed', async () => {
      const create = (key: string) =>
        kv.transact((tx) => {
          tx.put(key, 5n, { ifAbsent: true, expiry: now() - 1 })
          tx.increment(key)
          return tx.getInt(key)
        })
      assert.equal(await data.run(create('new')), 1n)
      await assert.rejects(data.run(create('new')), { code: 'CONFLICT' })
      assert.equal(await data.run(kv.getInt('new')), 1n)
    })
  })
}
