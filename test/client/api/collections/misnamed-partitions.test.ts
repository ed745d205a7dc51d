/** A `partition` that selects nothing, because the keys spell it differently. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import {
  orderedKey,
  type Collection,
  type PartitionOption,
  type Transaction,
} from '../../../../src/client/index.ts'
import { wire } from '../../../../src/net/wire/protobuf.ts'
import { OrderedData } from '../../../cluster/rig/ordered-data.ts'
import { RigAdmin } from '../../../cluster/rig/rig-admin.ts'
import { delayReads } from '../../../cluster/rig/slow-reads.ts'

type Partition = Required<PartitionOption>['partition']
type Seats = Collection<{ n: number }>

interface Spelling {
  readonly keyspace?: string
  readonly id: (n: number) => string
  readonly wrong: Partition
  /** Given the collection's prefix. */
  readonly right: (prefix: string) => Partition
}

const tagged = (tag: string | number) => (n: number) => orderedKey({ tag }, n)
const SPELLINGS: Record<string, Spelling> = {
  'an escaped tag': { id: tagged('Café #1'), wrong: 'Café #1', right: () => ({ tag: 'Café #1' }) },
  'an integer tag': { id: tagged(-17), wrong: '-17', right: () => 'Y82' },
  'a literal tag': { id: (n) => `{A B}:${n}`, wrong: { tag: 'A B' }, right: () => 'A B' },
  'a literal number': { id: (n) => `{7}:${n}`, wrong: { tag: 7 }, right: () => '7' },
  'the rule first': {
    keyspace: 'first',
    id: (n) => `acme:${n}`,
    wrong: 'acme',
    right: (prefix) => `${prefix}acme`,
  },
  'the rule first, with a separator': {
    keyspace: 'first',
    id: (n) => `acme:${n}`,
    wrong: 'acme:',
    right: (prefix) => `${prefix}acme`,
  },
}

const REFUSAL = { code: 'INVALID_ARGUMENT', message: /as the keys spell it/ }

describe('a misnamed partition', () => {
  let data: OrderedData
  let collections = 0

  const run = <Value>(promise: Promise<Value>) => data.run(promise)
  const inTransaction = (read: (tx: Transaction) => Promise<unknown>, isSnapshot = false) =>
    data.kv.transact(read, isSnapshot ? { consistency: 'snapshot' } : {})

  function define(keyspace = 'default'): Promise<Seats> {
    const name = `seat${collections++}`
    const definition = { keyspace, prefix: `${name}:`, indexes: { byN: ['/n'] } } as const
    return run(data.kv.defineCollection<{ n: number }>(name, definition))
  }

  async function watchFor(items: AsyncGenerator<unknown, void>): Promise<void> {
    const consumed = (async () => {
      while ((await items.next()).done !== true);
    })()
    await Promise.race([consumed, data.kv.core.pause(3000, undefined)])
    await Promise.all([items.return(), consumed])
  }

  const READS: Record<string, (seats: Seats, partition: Partition) => Promise<unknown>> = {
    query: (seats, partition) => seats.query('byN', { partition }),
    queryAll: ({ name, keyspace }, partition) =>
      data.kv.queryAll(name, 'byN', { keyspace, partition }).next(),
    count: (seats, partition) => seats.count({ partition }),
    'count by index': (seats, partition) => seats.count('byN', { partition }),
    list: (seats, partition) => seats.list({ partition }),
    watch: (seats, partition) => watchFor(seats.watch({ partition })),
    watchQuery: (seats, partition) => watchFor(seats.watchQuery('byN', { partition })),
    'first result of watchQuery': async (seats, partition) => {
      const results = seats.watchQuery('byN', { partition })
      await results.next()
      await results.return()
    },
    'strict query': (seats, partition) =>
      inTransaction((tx) => seats.query('byN', { tx, partition })),
    'strict count': (seats, partition) => inTransaction((tx) => seats.count({ tx, partition })),
    'snapshot count': (seats, partition) =>
      inTransaction((tx) => seats.count({ tx, partition }), true),
  }

  before(async () => {
    data = await OrderedData.started({ nodes: 1, settings: { initialShards: 2 } })
    const partition = { kind: wire.PartitionRule.Kind.KIND_FIRST, parts: 2, separator: ':' }
    await run(new RigAdmin(data.cluster).call('CreateKeyspace', { name: 'first', partition }))
  })
  afterEach(() => {
    sinon.restore()
    data.cluster.assertHealthy()
  })

  for (const [what, { keyspace, id, wrong, right }] of Object.entries(SPELLINGS)) {
    it(`fails a transaction that checks a limit and writes keys with ${what}`, async () => {
      const seats = await define(keyspace)
      const take = (partition: Partition, n: number) =>
        inTransaction(async (tx) => {
          if ((await seats.count({ tx, partition })) < 2) await seats.put(id(n), { n }, { tx })
        })
      await assert.rejects(run(take(wrong, 0)), REFUSAL)
      for (const n of [1, 2, 3]) await run(take(right(seats.prefix), n))
      assert.equal(await run(seats.count()), 2)
    })

    it(`fails every read of keys with ${what}`, async () => {
      for (const [name, read] of Object.entries(READS)) {
        const seats = await define(keyspace)
        await run(read(seats, wrong))
        await run(seats.put(id(1), { n: 1 }))
        await run(read(seats, right(seats.prefix)))
        await assert.rejects(run(read(seats, wrong)), REFUSAL, name)
      }
    })
  }

  it('is noticed by a client without the definition, and by a watch that starts early', async () => {
    const [queried, watched] = [await define('first'), await define()]
    await run(queried.put('acme:1', { n: 1 }))
    const other = await data.sdk.connect('bob')
    const query = other.query(queried.name, 'byN', { keyspace: 'first', partition: 'acme' })
    await assert.rejects(run(query), /"seat\d+:acme"/)
    const watching = assert.rejects(watchFor(watched.watch({ partition: 'A B' })), /"A\$20B"/)
    await data.cluster.time.pass(1000)
    await run(Promise.all([watching, watched.put(tagged('A B')(1), { n: 1 })]))
  })

  it('is noticed by a slow check, and is not taken for empty if the check times out', async () => {
    const seats = await define()
    await run(seats.put(tagged('A B')(1), { n: 1 }))
    const checks = delayReads(data.cluster.time, 3000, ({ body }) => body === 'countPartition')
    for (const name of ['query', 'list', 'strict query'])
      await assert.rejects(run(READS[name]!(seats, 'A B')), REFUSAL, name)
    assert(checks.length >= 3)
    const hurried = seats.query('byN', { partition: 'A B', timeoutMs: 1000 })
    await assert.rejects(run(hurried), { code: /^(DEADLINE|NO_QUORUM)$/ })
    await data.cluster.time.pass(5000)
  })

  it('is noticed in a range without tags by a slow check, which a range with tags needs once', async () => {
    await data.put(['plain:ada:1', 'tagged:{bob}:1'])
    const isCheck = ({ scan }: wire.Request): boolean => scan?.partitionOf?.length === 0
    const checks = delayReads(data.cluster.time, 3000, isCheck)
    const page = (prefix: string, timeoutMs = 10_000) =>
      run(data.kv.scanPage({ prefix, partitionOf: 'ada', timeoutMs }))
    await assert.rejects(page('plain:'), { code: 'KEY_INVALID', message: /have no \{tag\}/ })
    await assert.rejects(page('plain:', 1000), { code: /^(DEADLINE|NO_QUORUM)$/ })
    await data.cluster.time.pass(5000)
    checks.length = 0
    for (let i = 0; i < 3; i++) assert.deepEqual((await page('tagged:')).rows, [])
    assert.equal(checks.length, 1)
  })

  it('is not suspected if both spellings are partitions in use', async () => {
    const seats = await define()
    await run(seats.put('{a7}1', { n: 1 }))
    const move = async (tx: Transaction) => {
      await seats.count({ tx, partition: '8' })
      await seats.count({ tx, partition: 'a8' })
      await seats.put('{a8}1', { n: 1 }, { tx })
    }
    await run(inTransaction(move))
    await run(seats.put('{7}1', { n: 2 }))
    assert.equal(await run(seats.count('byN', { partition: '7', equals: [1] })), 0)
    assert.equal(await run(seats.count({ partition: '7' })), 1)
  })

  for (const [keyspace, id, partition] of [
    ['default', (name, n) => `${name}:${n}`, (name) => name],
    ['default', orderedKey, (tag) => ({ tag })],
    ['first', orderedKey, (tag) => ({ tag })],
    ['first', orderedKey, (name, prefix) => prefix + name],
    ['first', orderedKey, (name, prefix) => `${prefix}${name}:`],
  ] satisfies [
    string,
    (name: string, n: number) => string,
    (name: string, prefix: string) => Partition,
  ][]) {
    const example = `${id('A B', 1)} in ${JSON.stringify(partition('A B', 'seat:'))} of ${keyspace}`
    it(`refuses ids without a tag, with advice that works: ${example}`, async () => {
      const seats = await define(keyspace)
      const take = (named: Partition, key: string) =>
        run(
          inTransaction(async (tx) => {
            if ((await seats.count({ tx, partition: named })) < 2)
              await seats.put(key, { n: 1 }, { tx })
          }),
        )
      await assert.rejects(
        take(partition('Acme Inc', seats.prefix), id('Acme Inc', 1)),
        /put a tag into the id.*partition: \{ tag: "Acme Inc" \}/,
      )
      for (const n of [1, 2, 3]) await take({ tag: 'Acme Inc' }, tagged('Acme Inc')(n))
      assert.equal(await run(seats.count({ partition: { tag: 'Acme Inc' } })), 2)
    })
  }

  it('fails a transaction that puts the prefix before a tag under the rule first', async () => {
    const seats = await define('first')
    const take = async (tx: Transaction) => {
      await seats.count({ tx, partition: `${seats.prefix}A B` })
      await seats.put(tagged('A B')(1), { n: 1 }, { tx })
    }
    await assert.rejects(run(inTransaction(take)), {
      code: 'INVALID_ARGUMENT',
      message: /"A\$20B"/,
    })
  })

  it('names both spellings if it is a number', async () => {
    const seats = await define()
    for (const partition of [7, 7n] as unknown as Partition[]) {
      await assert.rejects(async () => run(seats.count({ partition })), {
        code: 'KEY_INVALID',
        message: /\{ tag: 7 \}.*'7'/,
      })
    }
  })

  it('fails a transaction that writes the name without braces', async () => {
    const seats = await define()
    const take = (id: string) => async (tx: Transaction) => {
      await seats.count({ tx, partition: 'acme' })
      await seats.put(id, { n: 1 }, { tx })
    }
    await run(inTransaction(take('acmes')))
    await assert.rejects(run(inTransaction(take('acme:1'))), /has no tag/)
  })
})
