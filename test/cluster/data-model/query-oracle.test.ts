/** Queries and counts of a changing cluster against SQLite, over the whole domain of values. */
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import type {
  Collection,
  JsonData,
  JsonObject,
  QueryFilter,
  Transaction,
} from '../../../src/client/index.ts'
import { aLongText, anyDouble, anyFieldValue, anyInt64, anyText, few } from '../../domain.ts'
import { runs } from '../../properties.ts'
import { OrderedData } from '../rig/ordered-data.ts'
import { RigAdmin } from '../rig/rig-admin.ts'
import { beginSplit } from '../rig/split-shard.ts'
import { accepted } from '../rig/query-model.ts'
import { SqliteOracle, type OracleField, type OracleType } from '../rig/sqlite-oracle.ts'

const typed = (type: OracleType, path = `/${type}`): OracleField => ({ path, type })
const INDEXES: Record<string, readonly OracleField[]> = {
  any: ['/any'],
  untypedNumber: ['/number'],
  untypedString: ['/string', '/number'],
  nested: ['/in/group', '/any', '/string'],
  tags: ['/tags/*', '/any'],
  lines: ['/boolean', '/lines/*/sku', '/number'],
  number: [typed('number')],
  string: [typed('string'), typed('number')],
  time: [typed('time'), '/any'],
  typed: [typed('boolean'), typed('string'), typed('time'), typed('number')],
  dates: [typed('time', '/dates/*'), typed('string')],
}
const DOCUMENTS = 160
/** The first has most documents. */
const PARTITIONS = ['a', 'a', 'a', 'a', 'b', 'b', 'c']
const DAY_MS = 86_400_000
/** The format for `strftime`, its offset in minutes, and its precision in milliseconds. */
const SPELLINGS = [
  ['%FT%H:%M:%fZ', 0, 1],
  ['%F %H:%M:%f000+05:45', 345, 1],
  ['%FT%T-08:00', -480, 1000],
  ['%Y%m%dT%H%M%S+1400', 840, 1000],
  ['%Y-%jT%R-03', -180, 60_000],
  ['%G-W%V-%uT%T', 0, 1000],
  ['%F', 0, DAY_MS],
] as const

type Values = Record<OracleType | 'any' | 'group', fc.Arbitrary<JsonData>>

/** Documents and filters draw from the same samples, so that bounds meet stored values. */
async function sampleValues(oracle: SqliteOracle): Promise<Values> {
  const instants = fc.oneof(
    fc.integer({ min: -719_000 * DAY_MS, max: 2_932_000 * DAY_MS }),
    fc.integer({ min: -2, max: 2 }).map((days) => days * DAY_MS),
    fc.nat(DAY_MS).map((ms) => Date.UTC(2026, 11, 31, 12) + ms),
  )
  const spelled = await fc.sample(fc.tuple(instants, fc.constantFrom(...SPELLINGS)), 60)
  const time = spelled.map(([ms, [format, minutes, unit]]) =>
    oracle.time(ms - (ms % unit), format, minutes),
  )
  const number = await fc.sample(fc.oneof(anyDouble, anyDouble, anyInt64), 80)
  number.push(...number.filter((each) => typeof each === 'bigint').map(Number))
  const string = await fc.sample(fc.oneof(anyText, aLongText), 80)
  const any = [...(await fc.sample(anyFieldValue, 120)), ...time.slice(0, 5), '2026-02-30']
  const samples = {
    time,
    number,
    string,
    any,
    boolean: [false, true],
    group: [-2, -512, 'a', null],
  }
  oracle.declare(Object.values(samples).flat())
  const entries = Object.entries(samples).map(([name, each]) => [
    name,
    fc.noBias(fc.constantFrom<JsonData>(...each)),
  ])
  return Object.fromEntries(entries) as Values
}

function documentsOf(values: Values): fc.Arbitrary<JsonObject> {
  const mostly = (arbitrary: fc.Arbitrary<JsonData>) =>
    fc.oneof({ arbitrary, weight: 4 }, values.any)
  const oneOrMany = (each: fc.Arbitrary<JsonData>) =>
    fc.oneof(each, few(mostly(each)), fc.record({ x: each, y: each }))
  const members = {
    any: values.any,
    number: mostly(values.number),
    string: mostly(values.string),
    boolean: mostly(values.boolean),
    time: mostly(values.time),
    in: mostly(fc.record({ group: values.group })),
    tags: oneOrMany(values.group),
    dates: oneOrMany(values.time),
    lines: few(mostly(fc.record({ sku: values.group }))),
  }
  return fc.record(members, { requiredKeys: [] })
}

function filtersOf(values: Values, fields: readonly OracleField[]): fc.Arbitrary<QueryFilter> {
  const valueOf = (field: OracleField): fc.Arbitrary<JsonData> => {
    if (typeof field !== 'string') return values[field.type]
    const usual = (values as Partial<Values>)[field.slice(1) as OracleType] ?? values.group
    return fc.oneof({ arbitrary: usual, weight: 5 }, values.any)
  }
  const prefixes = fc
    .tuple(values.string, fc.constantFrom(0, 1, 128, 255, 257, 301, Infinity))
    .map(([text, length]) =>
      Array.from(text as string)
        .slice(0, length)
        .join(''),
    )
  const withEquals = (count: number): fc.Arbitrary<QueryFilter> => {
    const equals = fc.tuple(...fields.slice(0, count).map((field) => fc.option(valueOf(field))))
    const next = fields[count]
    if (next === undefined) return fc.record({ equals })
    const ranges = [[], ['gt'], ['gte'], ['lt'], ['lte'], ['gt', 'lte'], ['gte', 'lt']].map(
      (names) =>
        fc.record({ equals, ...Object.fromEntries(names.map((name) => [name, valueOf(next)])) }),
    )
    const takesText = typeof next === 'string' || next.type === 'string'
    return fc.oneof(...ranges, ...(takesText ? [fc.record({ equals, startsWith: prefixes })] : []))
  }
  const least = fields.findIndex((field) => JSON.stringify(field).includes('*')) + 1
  return fc
    .oneof(fc.constant(least), fc.integer({ min: least, max: fields.length }))
    .chain(withEquals)
    .map(accepted)
}

interface Reading {
  readonly filter: QueryFilter
  readonly partition: string | undefined
  readonly reverse: boolean
  readonly pageCount: number
}

const TEXTS = await fc.sample(anyText, DOCUMENTS)

describe('queries and counts equal those of SQLite', () => {
  let data: OrderedData
  let oracle: SqliteOracle
  let values: Values
  let docs: Collection
  const keys = TEXTS.map(
    (text, at) => `doc:{${PARTITIONS[at % PARTITIONS.length]!}}${text.replaceAll('{', '(')}${at}`,
  )

  /** Undefined deletes the document. */
  async function write(key: string, document: JsonObject | undefined, tx?: Transaction) {
    if (document === undefined) oracle.delete(key)
    else oracle.put(key, document)
    await (document === undefined
      ? (tx ?? data.kv).delete(key)
      : (tx ?? data.kv).put(key, document))
  }

  /** Returns the number of documents that are selected. */
  async function compare(index: string, reading: Reading, tx?: Transaction): Promise<number> {
    const { filter, partition, reverse, pageCount } = reading
    const expected = oracle.query(INDEXES[index]!, filter, partition)
    const limit = Math.ceil(expected.length / pageCount) || 1
    const options = { ...filter, ...(partition !== undefined && { partition }), tx } as object
    const found: string[] = []
    let cursor: string | undefined
    do {
      const page = await docs.query(index, { ...options, reverse, limit, cursor })
      found.push(...page.rows.map(({ keyBytes }) => Buffer.from(keyBytes).toString()))
      cursor = page.cursor
    } while (cursor !== undefined && found.length <= DOCUMENTS)
    assert.deepEqual(found, reverse ? expected.toReversed() : expected)
    assert.equal(await docs.count(index, options), expected.length)
    return expected.length
  }

  /** Starts to split the shard of the largest partition, or to move the replica that leads it. */
  async function reshape(splits: boolean): Promise<void> {
    const { cluster } = data
    const shard = cluster.node(1).shardOf('{a}')
    const { replicas } = cluster.node(1).node.cluster.view.shards.byShard(shard)!
    const to = cluster.all.find(({ id }) => replicas.every(({ node }) => node !== id))!.id
    const from = cluster.leader(shard).node.id
    if (splits) await beginSplit(cluster, shard)
    else await data.run(new RigAdmin(cluster).call('MoveReplica', { shard, from, to }))
  }

  // The build indexes one half of the documents, and their writes the other.
  before(async () => {
    data = await OrderedData.started({
      nodes: 4,
      settings: { initialShards: 4 },
      checksScanCache: true,
    })
    oracle = new SqliteOracle()
    values = await sampleValues(oracle)
    for (const [at, document] of (await fc.sample(documentsOf(values), DOCUMENTS)).entries()) {
      await data.run(write(keys[at]!, document))
      if (at !== DOCUMENTS / 2) continue
      await data.cluster.time.pass(5_000)
      docs = await data.run(
        data.kv.defineCollection('docs', { prefix: 'doc:', indexes: INDEXES as never, wait: true }),
      )
    }
  })
  after(() => oracle.close())

  for (const [at, [index, fields]] of Object.entries(INDEXES).entries()) {
    it(`on ${JSON.stringify(fields)}`, async () => {
      await data.cluster.time.pass(5_000)
      if (at % 3 !== 0) await reshape(at % 3 === 1)
      const change = fc.tuple(
        fc.constantFrom(...keys),
        fc.option(documentsOf(values), { nil: undefined }),
      )
      const cases = fc.record({
        changes: fc.array(change, { minLength: 1, maxLength: 4 }),
        way: fc.constantFrom('alone', 'alone', 'strict', 'snapshot'),
        partition: fc.constantFrom(undefined, undefined, 'a', 'a', 'b', 'c'),
        filter: filtersOf(values, fields),
        reverse: fc.boolean(),
        pageCount: fc.constantFrom(1, 2, 7),
      })
      let selected = 0
      const property = fc.property(cases, async ({ changes, way, ...reading }) => {
        const writeAll = (tx?: Transaction) =>
          Promise.all([...new Map(changes)].map((each) => write(...each, tx)))
        const ways = {
          alone: async () => {
            await writeAll()
            // These fill the scan caches from one end, and then use them from the other.
            await compare(index, { ...reading, pageCount: 7 })
            await compare(index, { ...reading, reverse: !reading.reverse })
            return compare(index, reading)
          },
          strict: () =>
            data.kv.transact(async (tx) => {
              await writeAll(tx)
              return compare(index, { ...reading, partition: reading.partition ?? 'a' }, tx)
            }),
          snapshot: () =>
            data.kv.transact(
              async (tx) => {
                const count = await compare(index, reading, tx)
                for (const [key] of changes) await data.kv.put(key, {})
                assert.equal(await compare(index, reading, tx), count)
                await writeAll()
                return count
              },
              { consistency: 'snapshot' },
            ),
        }
        selected += await data.run(ways[way]())
      })
      // Each case changes the collection, so a failure cannot be shrunk.
      await fc.assert(property, { ...runs(20), endOnFailure: true })
      assert(selected > 0, 'the filters select too little')
      data.cluster.assertHealthy()
    })
  }
})
