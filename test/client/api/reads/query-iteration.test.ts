/** Queries whose collection changes while they are read. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { SeededRandom } from '../../../../src/base/random.ts'
import { KeyHashes } from '../../../../src/client/api/reads/key-hashes.ts'
import type { KeyedEntry, QueryAllOptions } from '../../../../src/client/index.ts'
import type { wire } from '../../../../src/net/wire/protobuf.ts'
import { IndexedData } from '../../../cluster/rig/indexed-data.ts'
import { keysFrom, OrderedData } from '../../../cluster/rig/ordered-data.ts'
import { delayReads, loseSnapshots } from '../../../cluster/rig/slow-reads.ts'

const indexes = { byPrice: ['/price'] }
const RETENTION_MS = 3_000

describe('a query of a collection that changes', () => {
  let data: OrderedData
  let name = ''
  let keys: string[]

  before(async () => {
    data = await OrderedData.started({ settings: { initialShards: 2 } })
    await data.retain(RETENTION_MS)
  })
  beforeEach(async () => {
    name += 'i'
    keys = keysFrom(`${name}:`, 6)
    await data.run(data.kv.defineCollection(name, { prefix: `${name}:`, indexes }))
    await data.run(Promise.all(keys.map((key, price) => data.kv.put(key, { price }))))
  })
  afterEach(() => {
    sinon.restore()
    data.cluster.assertHealthy()
  })

  async function visited(
    options: QueryAllOptions,
    visit: (row: KeyedEntry, count: number) => Promise<unknown>,
  ): Promise<string[]> {
    const found: string[] = []
    const rows = data.kv.queryAll(name, 'byPrice', { pageRows: 2, ...options })
    for (let step = await data.run(rows.next()); !step.done; step = await data.run(rows.next())) {
      assert(found.push(step.value.key) < 200, 'the iteration does not end')
      await visit(step.value, found.length)
    }
    return found
  }
  const put = (key: string, price: number) => data.run(data.kv.put(key, { price }))

  for (const options of [{}, { reverse: true }, { keysOnly: true, pageRows: 1 }, { limit: 5 }]) {
    it(`returns each document once if the loop moves and copies it: ${JSON.stringify(options)}`, async () => {
      const found = await visited(options, async ({ key }, count) => {
        for (const each of [key, `${key}+`])
          await put(each, options.reverse ? 3.5 - count : count + 1.5)
      })
      assert.deepEqual(found, options.reverse ? keys.toReversed() : keys.slice(0, options.limit))
    })
  }

  it('returns documents that were changed ahead of the cursor, but no deleted ones', async () => {
    const found = await visited({}, async (_, count) => {
      if (count > 1) return
      await put(keys[2]!, 9)
      await put(keys[3]!, 3)
      await data.delete([keys[4]!])
    })
    assert.deepEqual(found, [keys[0], keys[1], keys[3], keys[5], keys[2]])
  })

  it('ends, and misses nothing, if the loop outlasts the retention', async () => {
    const found = await visited({}, async ({ key }, count) => {
      if (count === 1) {
        for (const [price, each] of keys.entries()) await put(each, price)
        await data.cluster.time.pass(20 * RETENTION_MS)
      }
      for (const each of [key, `${key}+`]) await put(each, 10 + count)
    })
    assert.deepEqual(found, [...keys, `${keys[0]}+`, `${keys[1]}+`])
  })

  it('returns a document last that has moved behind the cursor, with its new value', async () => {
    const values: unknown[] = []
    const found = await visited({}, async ({ value }, count) => {
      values.push(value)
      if (count > 1) return
      await put(keys[3]!, -1)
      await put(`${name}:new`, -1)
    })
    assert.deepEqual(found, [...keys.toSpliced(3, 1), keys[3]])
    assert.deepEqual(values.at(-1), { price: -1 })
  })

  it('misses no document that moves behind the cursor of the final listing', async () => {
    let moves = 0
    // Every response of the listing ends its page, and the document moves before the next.
    loseSnapshots(({ query }) => {
      if (query?.keysOnly !== true) return false
      query.limit = 1
      return query.sameSnapshot === true
    })
    const { core } = data.kv
    const invoke = core.invoke.bind(core)
    sinon.stub(core, 'invoke').callsFake(async (invocation, ...rest) => {
      const { query } = invocation.request as { query?: wire.QueryRequest }
      if (query?.keysOnly && !query.sameSnapshot && query.cursor.length > 0)
        await data.kv.put(keys[5]!, { price: -++moves })
      return invoke(invocation, ...rest)
    })
    const found = await visited({}, async (_, count) => {
      if (count === 1) await put(keys[5]!, 0.5)
    })
    assert(moves > 2, 'the listing had several pages')
    assert.deepEqual(found, keys)
  })

  it('fails if the snapshot of the final listing expires', async () => {
    loseSnapshots(({ query }) => {
      if (query?.keysOnly !== true) return false
      query.limit = 1
      return query.cursor!.length > 0
    })
    await assert.rejects(
      visited({}, ({ key }) => put(key, -1)),
      { code: 'SNAPSHOT_TOO_OLD', message: /may have been missed.*raise the retention/ },
    )
  })

  it('lists again if the loop outlasts the retention among the late documents', async () => {
    keys = keysFrom(`${name}:`, 130)
    const putAll = (price: number) =>
      data.run(data.kv.batchPut(keys.map((key) => ({ key, value: { price } }))))
    await putAll(0)
    const prices = new Map<string, unknown>()
    const found = await visited({}, async ({ key, value }, count) => {
      prices.set(key, value)
      if (count === 1) await putAll(-1)
      if (count !== 3) return
      await putAll(-2)
      await put(`${name}:new`, -2)
      await data.cluster.time.pass(20 * RETENTION_MS)
    })
    assert.deepEqual(found, keys)
    assert.deepEqual(prices.get(keys.at(-1)!), { price: -2 })
  })

  it('returns what a model expects, whatever is written meanwhile', async () => {
    const random = new SeededRandom(7)
    let late = 0
    for (let round = 0; round < 24; round++) {
      const [reverse, keysOnly, isOfPartition] = [1, 2, 4].map((bit) => (round & bit) > 0)
      const tag = isOfPartition ? `{${round}}` : ''
      const keyAt = (id: number) => `${name}:${tag}${round}-${id}`
      const [gte, lt] = [1000 * (round + 1), 1000 * (round + 1) + 100]
      const matches = (price: number | undefined) => price !== undefined && price < lt
      const prices = new Map<string, number>()
      for (let id = 0; id < 12; id++) prices.set(keyAt(id), gte + random.integer(0, 110))
      await data.run(Promise.all([...prices].map(([key, price]) => data.kv.put(key, { price }))))
      const throughout = new Set([...prices.keys()].filter((key) => matches(prices.get(key))))
      const versions = new Set([...prices].map(String))
      const limit = [Infinity, Infinity, 12, 5][random.integer(0, 3)]!
      const options = { gte, lt, reverse, keysOnly, limit, pageRows: random.integer(1, 4) }
      const partition = isOfPartition && { partition: `${round}` }
      let last: number | undefined
      const found = await visited({ ...options, ...partition }, async (row, count) => {
        if (!keysOnly) {
          const { price } = row.value as { price: number }
          assert(matches(price) && versions.has(`${row.key},${price}`), `${row.key} at ${price}`)
          if (last !== undefined && (reverse ? price > last : price < last)) late++
          last = price
        }
        for (const key of [row.key, keyAt(random.integer(0, 15)), keyAt(random.integer(0, 15))]) {
          const price = random.float() < 0.1 ? undefined : gte + random.integer(0, 110)
          await (price === undefined ? data.delete([key]) : put(key, price))
          versions.add(`${key},${price}`)
          if (!matches(price)) throughout.delete(key)
        }
        if (round % 6 === 5 && count === 2) await data.cluster.time.pass(20 * RETENTION_MS)
      })
      const what = `round ${round}: ${found.join()}`
      assert(new Set(found).size === found.length && found.length <= limit, what)
      if (found.length < limit)
        assert.deepEqual(throughout.difference(new Set(found)), new Set(), what)
    }
    assert(late > 0)
  })

  describe('with a page that takes several responses', () => {
    const text = 't'.repeat(400_000)
    const pricesOf = (rows: KeyedEntry[]) =>
      rows.map(({ value }) => (value as { price: number }).price)

    beforeEach(async () => {
      keys = keysFrom(`${name}:{a}`, 5)
      for (const [at, key] of keys.entries())
        await data.run(data.kv.put(key, { price: 10 + at, text }))
    })

    for (const options of [{}, { reverse: true, partition: 'a' }]) {
      it(`reads one snapshot, though its own client writes: ${JSON.stringify(options)}`, async () => {
        const delayed = delayReads(data.cluster.time, 500, ({ query, queryPartition }) => {
          const request = query ?? queryPartition
          if (request) request.limit = 2
          return Boolean(request?.cursor?.length)
        })
        const reading = data.kv.query(name, 'byPrice', { ...options, gte: 10 })
        await data.cluster.time.until(() => delayed.length > 0, 'the second request')
        await put(keys[options.reverse ? 0 : 4]!, options.reverse ? 99 : 10)
        const { rows, cursor } = await data.run(reading)
        const prices = options.reverse ? [14, 13, 12, 11, 10] : [10, 11, 12, 13, 14]
        assert.deepEqual([pricesOf(rows), cursor], [prices, undefined])
      })
    }

    it('ends with a cursor if the snapshot is lost', async () => {
      loseSnapshots(({ query }) => query?.sameSnapshot === true)
      const first = await data.run(data.kv.query(name, 'byPrice', { gte: 10 }))
      const rest = await data.run(data.kv.query(name, 'byPrice', { gte: 10, cursor: first.cursor }))
      assert.deepEqual(
        [pricesOf(first.rows), pricesOf(rest.rows)],
        [
          [10, 11, 12],
          [13, 14],
        ],
      )
    })

    it('reads one snapshot in a scan too', async () => {
      const delayed = delayReads(data.cluster.time, 500, ({ scan }) =>
        Boolean(scan?.cursor?.length),
      )
      const reading = data.kv.scanPage({ prefix: `${name}:{a}` })
      await data.cluster.time.until(() => delayed.length > 0, 'the second request')
      await put(keys[4]!, 0)
      assert.deepEqual(pricesOf((await data.run(reading)).rows), [10, 11, 12, 13, 14])
    })
  })

  it('never gives an old handle an id that names another key', async () => {
    const old = await data.run(data.kv.collection(name))
    const defineAgain = async (prefix: string): Promise<void> => {
      await data.run(data.kv.dropCollection(name))
      await data.run(data.kv.defineCollection(name, { prefix, indexes, wait: true }))
      await put(`${prefix}17`, -1)
    }
    for (const prefix of [name, `${name};`, 'other:']) {
      await defineAgain(prefix)
      const { code, message } = await data.sdk.errorOf(old.query('byPrice'))
      assert.match(`${code} ${message}`, /^NOT_FOUND .* get a new handle/)
    }
    for (const prefix of [`${name}:v2:`, `${name}:`]) {
      await defineAgain(prefix)
      const [row] = (await data.run(old.query('byPrice'))).rows
      assert.equal(old.key(row!.id), `${prefix}17`)
    }
  })
})

describe('the cost of reading all results', () => {
  it('is a few engine rows for each document, also if the loop moves every one', async () => {
    const rig = await IndexedData.started({ nodes: 1, settings: { initialShards: 2 } })
    const { data } = rig
    const keys = keysFrom('issue:', 600)
    await rig.built('byState')
    await rig.put(keys, (rank) => ({ state: 'open', rank }))
    await rig.written()
    const rowsRead = (shift: number): Promise<number> =>
      data.rowsRead(async () => {
        const rows = data.kv.queryAll('issues', 'byState', { pageRows: 20 })
        for (let first = 0; first < keys.length; first += 20) {
          const page = keys.slice(first, first + 20)
          for (const key of page) assert.equal((await data.run(rows.next())).value?.key, key)
          if (shift !== 0)
            await rig.put(page, (at) => ({ state: 'open', rank: first + at + shift }))
          await rig.written()
        }
        assert((await data.run(rows.next())).done)
      })
    // A pass reads an index row and a head. One snapshot would read 15 changes for each document.
    for (const [shift, passes] of [
      [0, 2],
      [-1000, 2],
      [1000, 3],
    ] as const) {
      const perDocument = (await rowsRead(shift)) / keys.length
      assert(perDocument >= 2 && perDocument < 2 * (passes + 1), `${perDocument} rows at ${shift}`)
    }
  })
})

describe('a set of key hashes', () => {
  it('has exactly the keys that were added, as it grows', () => {
    const set = new KeyHashes()
    const keys = keysFrom('', 2000).map((key) => Buffer.from(key))
    for (const key of keys) assert(!set.has(key) && set.add(key))
    for (const key of keys) assert(set.has(key) && !set.add(key))
  })
})
