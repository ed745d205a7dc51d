/** Queries of fields with a type. */
import assert from 'node:assert/strict'
import type { FieldType } from '../../../../src/model/collections.ts'
import { SeededRandom } from '../../../../src/base/random.ts'
import type { JsonData, QueryOptions } from '../../../../src/client/index.ts'
import { OrderedData } from '../../../cluster/rig/ordered-data.ts'
import { defineCommand, isAccepted } from '../../../cluster/rig/query-model.ts'

const TYPES: FieldType[] = ['number', 'string', 'boolean', 'time']

/** Each index has the name of its type. The key of a value has its offset. */
async function stored(values: readonly JsonData[]) {
  const data = await OrderedData.started({ nodes: 2, settings: { initialShards: 4 } })
  const command = defineCommand({ keyspace: 'default', name: 'things', prefix: 't' }, {})
  const indexes = TYPES.map((type) => ({ name: type, fields: ['/v'], types: [type] }))
  const definition = { ...command.definition, indexes }
  assert(await data.run(isAccepted(data.cluster.node(1), { ...command, definition })))
  await data.cluster.time.pass(1000)
  const then = values.map((v, at) => ({ op: 'put', key: `t${at}`, value: { v } }) as const)
  await data.run(data.kv.transactOnce({ then }))
  const cursors: string[] = []
  const find = async (index: FieldType, options: QueryOptions): Promise<number[]> => {
    const found: number[] = []
    for (let cursor: string | undefined; ; cursors.push(cursor)) {
      const page = await data.run(data.kv.query('things', index, { ...options, cursor }))
      found.push(...page.rows.map(({ key }) => Number(key.slice(1))))
      if ((cursor = page.cursor) === undefined) return found
    }
  }
  return { data, find, cursors }
}

describe('a field with a type', () => {
  it('has only values of that type in a range, and refuses other bounds', async () => {
    const times = ['2026-03-01T01:00:00+02:00', '2026-03-01', '2026-02-28T19:00:00.001-05:00']
    const { data, find } = await stored([null, false, true, -5, 70, '5', [1], {}, ...times])
    await data.cluster.time.pass(5000)
    assert.deepEqual(await find('number', { lt: 50 }), [3])
    assert.deepEqual(await find('number', { gte: 50 }), [4])
    assert.deepEqual(await find('boolean', { gte: false }), [1, 2])
    assert.deepEqual(await find('string', { gt: '3' }), [5])
    assert.deepEqual(await find('time', { lt: '2027-01-01' }), [8, 9, 10])
    assert.deepEqual(await find('time', { equals: ['2026-03-01T00:00:00.000Z'] }), [9])
    assert.deepEqual(await find('time', { equals: [null] }), [0])
    assert.equal((await find('time', {})).length, 11)
    const refused: [FieldType, QueryOptions][] = [
      ['number', { lt: '5' }],
      ['number', { gt: null }],
      ['string', { equals: [5] }],
      ['boolean', { lte: 1 }],
      ['time', { gte: '2026-02-30' }],
      ['time', { startsWith: '2026' }],
    ]
    for (const [type, filter] of refused)
      await assert.rejects(find(type, filter), {
        code: 'INVALID_ARGUMENT',
        message: /has the type/,
      })
  })

  it('sorts strings by all their bytes, however many they share', async () => {
    const random = new SeededRandom(1)
    const pick = <Item>(items: Item[]): Item => items[Math.floor(random.float() * items.length)]!
    const values = Array.from({ length: 150 }, (_, at) => {
      const shared = pick([255, 300, 1018, 1019, 1020, 1021, 1022, 1023, 3000, 3000])
      return pick(['a', 'b']).repeat(shared) + pick(['', '\0', 'z']) + String((at * 37) % 150)
    })
    const sorted = [...values.keys()].sort((a, b) => (values[a]! < values[b]! ? -1 : 1))
    const { data, find } = await stored(values)
    // The first pass meets dirty heads.
    for (const limit of [40, 3, 25]) {
      assert.deepEqual(await find('string', { limit }), sorted)
      assert.deepEqual(await find('string', { limit, reverse: true }), sorted.toReversed())
      await data.cluster.time.pass(5000)
    }
    for (let at = 0; at < 140; at += 9) {
      const [gt, lte] = [values[sorted[at]!]!, values[sorted[at + 9]!]!]
      assert.deepEqual(await find('string', { gt, lte, limit: 5 }), sorted.slice(at + 1, at + 10))
      assert.deepEqual(await find('string', { equals: [gt] }), [sorted[at]])
    }
  })

  it('keeps the end of a long string out of the cursor', async () => {
    const { find, cursors } = await stored(['c', 'a', 'b'].map((letter) => letter.repeat(50_000)))
    assert.deepEqual(await find('string', { limit: 1 }), [1, 2, 0])
    assert.deepEqual(await find('string', { limit: 1, reverse: true }), [0, 2, 1])
    assert(cursors.every(({ length }) => length < 3000))
  })
})
