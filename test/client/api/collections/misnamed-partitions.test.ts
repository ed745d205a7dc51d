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
import { Gateway } from '../../../../src/server/gateway/gateway.ts'
import { OrderedData } from '../../../cluster/rig/ordered-data.ts'
import { RigAdmin } from '../../../cluster/rig/rig-admin.ts'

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

describe('a partition that other keys spell differently', () => {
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

  /** The items of a watch within three seconds. */
  async function watched<Item>(items: AsyncGenerator<Item, void>): Promise<Item[]> {
    const all = Array.fromAsync(items)
    await Promise.race([all, data.kv.core.pause(3000, undefined)])
    await items.return()
    return all
  }

  /** Each returns the number of documents that it finds. */
  const READS: Record<string, (seats: Seats, partition: Partition) => Promise<unknown>> = {
    query: async (seats, partition) => (await seats.query('byN', { partition })).rows.length,
    queryAll: async ({ name, keyspace }, partition) =>
      (await Array.fromAsync(data.kv.queryAll(name, 'byN', { keyspace, partition }))).length,
    count: (seats, partition) => seats.count({ partition }),
    'count by index': (seats, partition) => seats.count('byN', { partition }),
    list: async (seats, partition) => (await seats.list({ partition })).rows.length,
    watch: async (seats, partition) =>
      (await watched(seats.watch({ partition, initial: true }))).filter((it) => 'key' in it).length,
    watchQuery: async (seats, partition) =>
      (await watched(seats.watchQuery('byN', { partition })))[0]?.rows.length,
    'strict query': (seats, partition) =>
      inTransaction(async (tx) => (await seats.query('byN', { tx, partition })).rows.length),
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

    it(`is empty for every read, beside keys with ${what}`, async () => {
      const seats = await define(keyspace)
      await run(seats.put(id(1), { n: 1 }))
      for (const [name, read] of Object.entries(READS)) {
        assert.equal(await run(read(seats, right(seats.prefix))), 1, name)
        assert.equal(await run(read(seats, wrong)), 0, name)
      }
    })
  }

  it('takes no more requests to read than one with keys', async () => {
    const seats = await define()
    await run(seats.put('{8}1', { n: 1 }))
    const requests = sinon.spy(Gateway.prototype, 'request')
    for (const [name, read] of Object.entries(READS)) {
      const counts = []
      for (const partition of ['8', '7']) {
        requests.resetHistory()
        await run(read(seats, partition))
        // A watch polls for as long as it runs.
        counts.push(requests.args.filter(([, { body }]) => !/watch/i.test(body!)).length)
      }
      assert.equal(counts[1], counts[0], name)
      if (name === 'query') assert.deepEqual(counts, [1, 1])
    }
  })

  it('is empty for scans and deletions, whatever the other keys of the prefix are', async () => {
    await data.put(['plain:1', 'plain:2'])
    const range = { prefix: 'plain:', partitionOf: 'ada' }
    assert.deepEqual((await run(data.kv.scanPage(range))).rows, [])
    assert.deepEqual(await run(Array.fromAsync(data.kv.scan(range))), [])
    assert.deepEqual(await run(inTransaction((tx) => tx.scan(range))), [])
    assert.equal((await run(data.kv.deleteRange(range))).deleted, 0)
  })

  it('takes its first key in a transaction, although another spelling has keys', async () => {
    const seats = await define()
    for (const partition of ['a7', '7']) {
      const take = async (tx: Transaction) => {
        assert.equal(await seats.count({ tx, partition }), 0)
        await seats.put(`{${partition}}1`, { n: 1 }, { tx })
      }
      await run(inTransaction(take))
    }
    assert.equal(await run(seats.count()), 2)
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
