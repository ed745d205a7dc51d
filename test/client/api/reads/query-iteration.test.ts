/** Queries whose collection changes while they are read. */
import assert from 'node:assert/strict'
import { KeyHashes } from '../../../../src/client/api/reads/key-hashes.ts'
import { fillPage } from '../../../../src/client/api/reads/scan-page.ts'
import type { KeyedEntry, QueryAllOptions } from '../../../../src/client/index.ts'
import { keysFrom, OrderedData } from '../../../cluster/rig/ordered-data.ts'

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
  afterEach(() => data.cluster.assertHealthy())

  async function visited(
    options: QueryAllOptions,
    visit: (row: KeyedEntry, count: number) => Promise<unknown>,
  ): Promise<string[]> {
    const found: string[] = []
    const rows = data.kv.queryAll(name, 'byPrice', { pageRows: 2, ...options })
    for (let step = await data.run(rows.next()); !step.done; step = await data.run(rows.next())) {
      assert(found.push(step.value.key) < 30, 'the iteration does not end')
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

  it('has a document once in a page that takes several requests', async () => {
    const responses = [['a', 'b'], ['a'], ['c']]
    let readAt = 0
    const { rows } = await fillPage(3, '', (_cursor, _limit, take) => {
      const found = responses[readAt++]!.map((key) => ({ key: Buffer.from(key), found: true }))
      take({ rows: found, cursor: Buffer.of(1), readAt })
      return Promise.resolve()
    })
    assert.equal(rows.map(({ key }) => key).join(), 'a,b,c')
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

describe('a set of key hashes', () => {
  it('has exactly the keys that were added, as it grows', () => {
    const set = new KeyHashes()
    const keys = keysFrom('', 2000).map((key) => Buffer.from(key))
    for (const key of keys) assert(!set.has(key) && set.add(key))
    for (const key of keys) assert(set.has(key) && !set.add(key))
  })
})
