/** Queries and counts at the gateway, through the SDK. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { RingKvError } from '../../../../src/base/errors.ts'
import { timestamp } from '../../../../src/base/ids.ts'
import type { JsonObject, QueryOptions } from '../../../../src/client/index.ts'
import { wire } from '../../../../src/net/wire/protobuf.ts'
import { createKeyspace } from '../../../../src/server/services/admin/keyspaces.ts'
import type { OrderedRead, ReadReply } from '../../../../src/shard/messages/request.ts'
import { keysFrom, OrderedData } from '../../../cluster/rig/ordered-data.ts'
import { modelQuery, type ModelQuery } from '../../../cluster/rig/query-model.ts'
import { splitShard } from '../../../cluster/rig/split-shard.ts'

const INDEXES = { mine: ['/owner', '/rank'], byLabel: ['/labels/*', '/rank'], byRank: ['/rank'] }
const RANKS = [null, false, true, -1.5, 0, 2n ** 60n, '', 'a', 'ab', 'é', [1], { a: 1 }]

type IndexName = keyof typeof INDEXES
type Reply = Extract<ReadReply, { kind: 'ordered' }>
type Rewrite = (reply: Reply, read: OrderedRead) => Reply | RingKvError

describe('queries and counts', () => {
  let data: OrderedData
  const documents = new Map<string, JsonObject>()

  async function put(keys: readonly string[], documentAt: (at: number) => JsonObject) {
    const then = keys.map((key, at) => ({ op: 'put', key, value: documentAt(at) }) as const)
    await data.run(data.kv.transactOnce({ then }))
    for (const { key, value } of then) documents.set(key, value)
  }

  before(async () => {
    // The affected node must lead some shards, and follow others.
    data = await OrderedData.started({ spreadLeaders: true, seed: 7 })
    await data.run(data.kv.defineCollection('issues', { prefix: 'issue:', indexes: INDEXES }))
    await put(keysFrom('issue:', 60), (at) => ({
      owner: ['ada', 'bob', null][at % 3]!,
      rank: RANKS[at % 11]!,
      labels: ['bug', 'ui', 'bug'].slice(at % 4),
    }))
    await data.put(['issue', 'issue:text', 'issue;', ...keysFrom('other:', 4500)])
    await data.cluster.time.pass(5_000)
  })

  afterEach(() => {
    sinon.restore()
    data.cluster.assertHealthy()
  })

  const query = (index: string, options?: QueryOptions) => data.kv.query('issues', index, options)
  const ask = (body: wire.Request.$Properties) => data.run(data.cluster.client(1).ask(body))
  const byRank = { collection: 'issues', index: 'byRank' }

  function expected(index: IndexName, filter: ModelQuery = {}): string[] {
    const rows = [...documents].map(([key, value]) => ({ key, value }))
    return modelQuery(rows, INDEXES[index], filter).map(({ row }) => row.key)
  }

  async function all(index: IndexName, options: Parameters<typeof data.kv.queryAll>[2]) {
    const collect = async (): Promise<string[]> => {
      const keys: string[] = []
      for await (const { key } of data.kv.queryAll('issues', index, options)) keys.push(key)
      return keys
    }
    return data.run(collect())
  }

  async function assertRejected(call: Promise<unknown>, code: string, text: RegExp) {
    const error = await data.sdk.errorOf(call)
    assert.equal(error.code, code, error.message)
    assert.match(error.message, text)
  }

  /** Changes what every gateway receives from the nodes that it asks. */
  function rewriteReplies(rewrite: Rewrite): void {
    for (const { node } of data.cluster.running) {
      const { router } = node.requests
      const original = router.read.bind(router)
      sinon.stub(router, 'read').callsFake((token, read, deadlineMs, done, options) => {
        const changed = (reply: ReadReply | RingKvError): void =>
          done(('covered' in reply ? rewrite(reply, read as OrderedRead) : reply) as never)
        original(token, read, deadlineMs, changed, options)
      })
    }
  }

  const notIndexed = (reply: Reply, progress?: number): Reply => ({
    ...reply,
    rows: [],
    positions: undefined,
    isIndexed: false,
    progress,
  })

  it('equal a filtered and sorted model, in both directions and at every page size', async () => {
    await put(keysFrom('issue:', 10, 55), (at) => ({ owner: 'ada', rank: RANKS[11 - at]! }))
    const filters: [IndexName, ModelQuery][] = [
      ['mine', {}],
      ['mine', { equals: ['ada'] }],
      ['mine', { equals: [null], gt: '', lte: 'é' }],
      ['mine', { equals: ['ada', { a: 1 }] }],
      ['byLabel', { equals: ['bug'], gte: 0 }],
      ['byRank', { startsWith: 'a' }],
      ['byRank', { startsWith: '' }],
      ['byRank', { lte: null }],
    ]
    for (const [index, filter] of filters) {
      const keys = expected(index, filter)
      assert.notEqual(keys.length, 0)
      assert.equal(await data.run(data.kv.count('issues', index, filter)), keys.length)
      for (const pageRows of [1, 7, keys.length, 1000]) {
        assert.deepEqual(await all(index, { ...filter, pageRows }), keys)
        assert.deepEqual(
          await all(index, { ...filter, pageRows, reverse: true }),
          keys.toReversed(),
        )
      }
    }
    assert.deepEqual(await all('byRank', { gt: 1, lt: 0 }), [])
    assert.deepEqual(await all('mine', { limit: 5, pageRows: 3 }), expected('mine').slice(0, 5))
  })

  it('select only the type of a bound, also from own writes, and refuse other ranges', async () => {
    const ranks = [
      null,
      false,
      true,
      -1e308,
      0,
      1e308,
      '',
      ' ',
      '100',
      [],
      [null],
      [{}],
      {},
      { ' ': 0 },
      { a: 1 },
    ]
    const definition = { prefix: '{mixed}', indexes: { byRank: ['/rank'] }, wait: true }
    const mixed = await data.run(data.kv.defineCollection('mixed', definition))
    const documents = [{}, ...ranks.map((rank) => ({ rank }))] as JsonObject[]
    const rows = documents.map((value, at) => ({ key: `{mixed}${10 + at}`, value }))
    await data.run(data.kv.batchPut(rows))
    const keysOf = (page: { rows: { key: string }[] }) => page.rows.map(({ key }) => key)
    for (const bound of ranks) {
      for (const name of bound === null ? ['gte', 'lte'] : ['gt', 'gte', 'lt', 'lte']) {
        const filter = { [name]: bound }
        const keys = modelQuery(rows, ['/rank'], filter).map(({ row }) => row.key)
        const rewritten = data.kv.transact((tx) => {
          for (const { key, value } of rows) tx.put(key, value)
          return mixed.query('byRank', { ...filter, tx })
        })
        const what = JSON.stringify(filter)
        assert.deepEqual(keysOf(await data.run(rewritten)), keys, what)
        assert.deepEqual(keysOf(await data.run(mixed.query('byRank', filter))), keys, what)
        assert.equal(await data.run(mixed.count('byRank', filter)), keys.length, what)
      }
    }
    assert.equal(await data.run(mixed.count('byRank', { lt: 1 })), 2)
    for (const filter of [{ gt: null }, { lt: null }, { gte: 0, lt: 'a' }, { gte: [], lt: {} }])
      await assert.rejects(data.run(mixed.query('byRank', filter)), /only its own type/)
    await data.run(data.kv.deletePrefix('{mixed}'))
    await data.run(data.kv.dropCollection('mixed'))
  })

  it('fill a page in further rounds if the nodes return too few rows', async () => {
    rewriteReplies((reply) => {
      const positions = reply.positions?.slice(0, 2) ?? []
      const cut = { rows: reply.rows.slice(0, 2), positions, completeTo: positions[1] }
      return reply.rows.length > 2 ? { ...reply, ...cut } : reply
    })
    for (const reverse of [false, true]) {
      const keys = await all('mine', { reverse, limit: documents.size })
      assert.deepEqual(keys, expected('mine', { reverse }))
    }
    assert.equal(await data.run(data.kv.count('issues', 'mine')), documents.size)
  })

  it('return whole rows, or only their keys', async () => {
    const [row] = (await data.run(query('byRank', { limit: 1 }))).rows
    const { key, keyBytes, ...entry } = row!
    assert.deepEqual(entry, await data.run(data.kv.get(keyBytes)))
    const [bare] = (await data.run(query('byRank', { limit: 1, keysOnly: true }))).rows
    assert.deepEqual([bare!.key, bare!.value], [key, ''])
  })

  it('count a prefix over several rounds, and stop at the limit', async () => {
    const count = (prefix: string, limit = Infinity) => data.run(data.kv.count({ prefix, limit }))
    await data.put(keysFrom('{ada}:', 3))
    assert.deepEqual(
      [await count('other:'), await count('{ada}:'), await count('no')],
      [4500, 3, 0],
    )
    for (const limit of [1, 2000, 2001, 4500]) assert.equal(await count('other:', limit), limit)
    assert.equal(await count('other:', 4501), 4500)
    assert.equal(await data.run(data.kv.count('issues', 'mine', { limit: 7 })), 7)
    const read = await data.rowsRead(() => count('other:', 10))
    assert(read < 300, `${read} rows`)
  })

  it('say how far a count has come at its deadline', async () => {
    const late = new RingKvError('DEADLINE', 'too late')
    rewriteReplies((reply, { start }) => (start === 'other:' ? reply : late))
    const counting = data.cluster.client(1).ask({ count: { prefix: Buffer.from('other:') } })
    await assertRejected(counting, 'DEADLINE', /^too late; the count had reached \d+: set a limit/)
  })

  it('read no earlier than the floor, the previous page, and the newest write', async () => {
    const floor = data.cluster.node(1).node.clock.now() + 200_000
    const first = (await ask({ query: { ...byRank, limit: 1, floor } })).query!
    assert(first.readAt! >= floor, 'the read timestamp is too low')
    const behind = sinon
      .stub(data.cluster.node(1).node.clock, 'now')
      .returns(timestamp(floor - 100_000))
    assert(
      (await ask({ query: { ...byRank, cursor: first.cursor! } })).query!.readAt! >= floor,
      'the read timestamp is too low',
    )
    assert(
      (await ask({ count: { ...byRank, floor } })).count!.readAt! >= floor,
      'the read timestamp is too low',
    )
    behind.restore()
    const newest = data.cluster.node(1).node.clock.now() + 200_000
    sinon.stub(data.kv.dispatcher, 'newestWriteTimestamp').get(() => newest)
    assert((await data.run(query('byRank'))).readAt >= newest, 'the read timestamp is too low')
  })

  it('start again at a later timestamp if a shard cannot serve the first', async () => {
    let first: number | undefined
    const tooOld = new RingKvError('SNAPSHOT_TOO_OLD', 'just split')
    rewriteReplies((reply, { at }) => (at === (first ??= at) ? tooOld : reply))
    const { rows, readAt } = await data.run(query('byRank'))
    assert.deepEqual(
      rows.map(({ key }) => key),
      expected('byRank'),
    )
    assert(readAt > first!, 'the read timestamp is too low')
  })

  it('wait for a definition that has not reached the gateway or a replica yet', async () => {
    const early = data.cluster.client(2).ask({ count: { collection: 'issues', index: 'late' } })
    await data.cluster.time.pass(20)
    const indexes = { late: ['/labels'] }
    await data.run(data.kv.defineCollection('issues', { prefix: 'issue:', indexes }))
    assert.equal((await data.run(early)).count?.count, documents.size)
    let replies = 0
    rewriteReplies((reply) => (replies++ < 5 ? notIndexed(reply) : reply))
    assert.equal((await ask({ count: byRank })).count?.count, documents.size)
  })

  it('fail while a node has not built the index, and the SDK retries', async () => {
    let progress: number | undefined = 0.25
    rewriteReplies((reply) => (progress === 1 ? reply : notIndexed(reply, progress)))
    const building = /has built 25% of index "byRank" of collection "issues": retry/
    await assertRejected(query('byRank', { timeoutMs: 1_000 }), 'INDEX_BUILDING', building)
    progress = undefined
    await assertRejected(
      data.cluster.client(1).ask({ count: byRank }),
      'INDEX_BUILDING',
      /does not know index/,
    )
    progress = 0.5
    const retried = query('byRank')
    await data.cluster.time.pass(1_000)
    progress = 1
    assert.equal((await data.run(retried)).rows.length, documents.size)
  })

  it('reject what does not fit the definition, and say what to do', async () => {
    await assertRejected(data.kv.query('isues', 'mine'), 'NOT_FOUND', /no collection.*issues/)
    const startMs = data.cluster.time.nowMs
    await assertRejected(query('min'), 'NOT_FOUND', /no index.*mine/)
    assert(data.cluster.time.nowMs - startMs < 200, 'an unknown index fails quickly')
    await assertRejected(query('mine', { keyspace: 'none' }), 'KEYSPACE_UNKNOWN', /create it/)
    const huge = 'x'.repeat(600_000)
    await assertRejected(query('mine', { equals: [huge, huge] }), 'VALUE_TOO_LARGE', /together/)
    const cases: [string, object, RegExp][] = [
      ['', {}, /name of an index/],
      ['a b', {}, /name of an index/],
      ['mine', { equals: ['ada', 1, 2] }, /equals has 3 values.*\/owner.*\/rank/],
      ['byLabel', {}, /needs a value for each field up to .*\/labels\/\*/],
      ['byLabel', { gte: 'a' }, /needs a value for each field/],
      ['byRank', { equals: [1], gt: 0 }, /pass fewer values/],
      ['byRank', { equals: [1], startsWith: '' }, /pass fewer values/],
      ['byRank', { gt: 0, startsWith: 'a' }, /range or startsWith, not both/],
      ['byRank', { gt: 0, gte: 0 }, /gt or gte/],
      ['byRank', { equals: 'ada' }, /must be an array/],
      ['byRank', { equals: [undefined] }, /equals\[0\].*undefined/],
      ['byRank', { lt: NaN }, /lt .*NaN/],
      ['byRank', { startsWith: 1 }, /must be a string/],
      ['byRank', { limit: 0 }, /limit/],
      ['byRank', { at: 1 }, /"at" is not a key/],
      ['byRank', { equal: [1] }, /did you mean "equals"/],
    ]
    for (const [index, options, text] of cases) {
      await assertRejected(query(index, options), 'INVALID_ARGUMENT', text)
      await assertRejected(data.kv.count('issues', index, options), 'INVALID_ARGUMENT', text)
    }
    const requests: [wire.CountRequest.$Properties, RegExp][] = [
      [{ collection: 'issues' }, /name a collection and one of its indexes/],
      [{ filter: { equals: ['1'] } }, /name a collection/],
      [{ ...byRank, prefix: Buffer.from('issue:1') }, /not by both/],
      [{ ...byRank, filter: { equals: ['ada'] } }, /equals\[0\] must be JSON text/],
      [{ ...byRank, filter: { gt: '' } }, /gt must be JSON text/],
      [{ ...byRank, filter: { startsWith: '1' } }, /must be a JSON string/],
    ]
    for (const [count, text] of requests)
      await assertRejected(data.cluster.client(1).ask({ count }), 'INVALID_ARGUMENT', text)
  })

  it('reject a cursor that is damaged or belongs to another query', async () => {
    const equals = ['ada']
    const cursor = (await data.run(query('mine', { equals, limit: 1 }))).cursor!
    const ofScan = (await data.run(data.kv.scanPage({ limit: 1 }))).cursor!
    const damaged = Array.from(cursor).map(
      (letter, at) => cursor.slice(0, at) + (letter === 'A' ? 'Q' : 'A') + cursor.slice(at + 1),
    )
    for (const each of [...damaged, cursor.slice(0, 8), `${cursor} `, ofScan])
      await assertRejected(query('mine', { equals, cursor: each }), 'INVALID_ARGUMENT', /damaged/)
    await assertRejected(data.kv.scanPage({ cursor }), 'INVALID_ARGUMENT', /not issued by a scan/)
    const others = [
      query('byRank', { equals, cursor }),
      ...[{ equals: ['bob'] }, { gte: 'ada' }, { equals, lt: 5 }, { equals, startsWith: '' }].map(
        (filter) => query('mine', { ...filter, cursor }),
      ),
    ]
    await Promise.all(
      others.map((each) => assertRejected(each, 'INVALID_ARGUMENT', /another query/)),
    )
    const reversed = query('mine', { equals, cursor, reverse: true })
    await assertRejected(reversed, 'INVALID_ARGUMENT', /opposite direction/)
    const keyspace = 'second'
    await data.run(
      createKeyspace(data.cluster.node(1).node, new wire.CreateKeyspaceRequest({ name: keyspace })),
    )
    await data.run(
      data.kv.defineCollection('issues', { keyspace, prefix: 'issue:', indexes: INDEXES }),
    )
    await assertRejected(query('mine', { equals, cursor, keyspace }), 'KEYSPACE_UNKNOWN', /again/)
  })

  it('continue from a cursor after a split, a node failure and the retention', async () => {
    const { rows, cursor } = await data.run(query('byRank', { limit: 10 }))
    await put(['issue:new'], () => ({ rank: { z: 1 } }))
    await splitShard(data.cluster, data.cluster.shards[0]!)
    await data.retain(1_000)
    data.cluster.crash(2)
    await data.cluster.time.pass(20_000)
    const other = await data.sdk.connect('bob')
    const rest = await data.run(other.query('issues', 'byRank', { cursor, timeoutMs: 60_000 }))
    assert.deepEqual(
      [...rows, ...rest.rows].map(({ key }) => key),
      expected('byRank'),
    )
  })
})

describe('a query, in a cluster of its own,', () => {
  it('ends a page of large documents early, and continues', async () => {
    const data = await OrderedData.started({ nodes: 1, settings: { logMax: 2 ** 26 } })
    const { kv } = data
    await data.run(kv.defineCollection('photos', { prefix: '', indexes: { byRank: ['/rank'] } }))
    const keys = keysFrom('photo:', 20)
    for (const [at, key] of keys.entries())
      await data.run(kv.put(key, { rank: -at, bytes: 'x'.repeat(300_000) }))
    const first = await data.run(kv.query('photos', 'byRank'))
    assert(first.rows.length < keys.length, 'the page is not cut')
    const rest = await data.run(kv.query('photos', 'byRank', { cursor: first.cursor }))
    assert.deepEqual(
      [...first.rows, ...rest.rows].map(({ key }) => key),
      keys.toReversed(),
    )
  })
})
