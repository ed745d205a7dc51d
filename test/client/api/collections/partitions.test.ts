/** The option `partition` of a collection's handle, alone and in transactions. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { LiveQuery } from '../../../../src/client/api/live/live-query.ts'
import {
  orderedKey,
  type Collection,
  type CollectionPage,
  type Transaction,
} from '../../../../src/client/index.ts'
import { wire } from '../../../../src/net/wire/protobuf.ts'
import { OrderedMerge } from '../../../../src/server/gateway/read/ordered-merge.ts'
import { OrderedData } from '../../../cluster/rig/ordered-data.ts'
import { RigAdmin } from '../../../cluster/rig/rig-admin.ts'
import { splitShard } from '../../../cluster/rig/split-shard.ts'

interface Order {
  n: number
  owner?: string
}

const DEFINITION = {
  prefix: 'order:',
  merge: { '/n': 'counter' },
  indexes: { byN: ['/n'], byOwner: ['/owner', '/n'] },
} as const
const INVALID = { code: 'INVALID_ARGUMENT' }
const SNAPSHOT = { consistency: 'snapshot', timeoutMs: 60_000 } as const
const partition = 'ada'

let data: OrderedData
let orders: Collection<Order>

const run = <Value>(promise: Promise<Value>) => data.run(promise)
const idsOf = ({ rows }: Pick<CollectionPage<Order>, 'rows'>) =>
  rows.map(({ id }) => id.replace(/{.*}/, '')).join()

async function start(options: Parameters<typeof OrderedData.started>[0] = {}): Promise<void> {
  data = await OrderedData.started({ settings: { initialShards: 1 }, ...options })
  orders = await run(data.kv.defineCollection<Order>('orders', DEFINITION))
}

/** The ids and `n` of the documents count from `first`. */
function fill(owner: string, length: number, first = 0): Promise<unknown> {
  const then = Array.from({ length }, (_, at) => {
    const n = first + at
    return { op: 'put', key: `order:{${owner}}${n}`, value: { owner, n } } as const
  })
  return run(data.kv.transactOnce({ then }))
}

async function pages(read: (cursor: string | undefined) => Promise<CollectionPage<Order>>) {
  const rows: CollectionPage<Order>['rows'] = []
  let cursor: string | undefined
  do {
    const page = await read(cursor)
    rows.push(...page.rows)
    cursor = page.cursor
  } while (cursor !== undefined && rows.length < 100)
  return idsOf({ rows })
}

describe('the option partition', () => {
  afterEach(() => {
    sinon.restore()
    data.cluster.assertHealthy()
  })

  it('selects the documents of one tag, and not those of another with the same token', async () => {
    await start()
    await fill('p5360', 40)
    await fill('p182429', 3, 50)
    await run(orders.put(orderedKey({ tag: 7 }), { n: 1 }))
    for (let pass = 0; pass < 2; pass++) {
      const only = { partition: 'p182429' }
      const query = (cursor?: string) => orders.query('byN', { ...only, limit: 2, cursor })
      assert.equal(await run(pages(query)), '50,51,52')
      assert.equal(idsOf(await run(orders.list({ ...only, reverse: true }))), '52,51,50')
      assert.equal(await run(orders.count('byN', { ...only, gt: 50 })), 2)
      assert.equal(await run(orders.count(only)), 3)
      assert.equal(await run(orders.count({ ...only, limit: 2 })), 2)
      assert.equal(await run(orders.count({ partition: { tag: 7 } })), 1)
      await data.cluster.time.pass(5_000)
    }
  })

  it('is refused in an argument after the options', async () => {
    await start({ nodes: 1 })
    const untyped = orders as unknown as Record<string, (...all: unknown[]) => Promise<unknown>>
    for (const method of ['query', 'count']) {
      await assert.rejects(run(untyped[method]!('byN', {}, { partition })), INVALID)
      const late = (tx: Transaction) => untyped[method]!('byN', { partition }, { tx })
      await assert.rejects(run(data.kv.transact(late)), INVALID)
    }
  })

  it('reads rows in proportion to the partition or to the result, whichever is smaller', async () => {
    await start({ nodes: 1 })
    await fill(partition, 10, 5000)
    for (const owner of ['bob', 'eve']) await fill(owner, 1000)
    await data.cluster.time.pass(10_000)
    const reads: [most: number, read: () => Promise<unknown>][] = [
      [60, () => orders.query('byN', { partition, limit: 10_000 })],
      [60, () => orders.count('byN', { partition })],
      [10, () => orders.count({ partition })],
      [30, () => orders.query('byOwner', { partition: 'bob', equals: ['bob'], limit: 5 })],
      [10, () => orders.query('byN', { partition: 'bob', gte: 500, lt: 503 })],
    ]
    for (const [most, read] of reads) {
      const rows = await data.rowsRead(() => run(read()))
      assert(rows > 0 && rows <= most, `${rows} rows for ${String(read)}`)
    }
    const { cursor } = await run(orders.query('byN', { partition: 'bob', limit: 16 }))
    assert.match(Buffer.from(cursor!, 'base64url').toString('latin1'), /{bob}15/)
    await run(
      data.kv.defineCollection('orders', { ...DEFINITION, indexes: { late: ['/x', '/n'] } }),
    )
    assert.equal(await run(orders.count('late', { partition, timeoutMs: 20 })), 10)
  })

  it('counts a large partition in one walk, also for a gateway on another node', async () => {
    await start({ nodes: 2, settings: { initialShards: 1, replicas: 1 } })
    // Every third index row is of the partition.
    for (const owner of ['p5360', 'bob', 'eve'])
      for (const first of [0, 900, 1800]) await fill(owner, 900, first)
    await data.cluster.time.pass(10_000)
    const only = { partition: 'p5360' }
    assert.equal(await run(orders.count('byN', { ...only, gte: 100, limit: 2500 })), 2500)
    assert.equal(await run(orders.count('byN', { partition: 'p182429' })), 0)
    const query = { collection: 'orders', index: 'byN', partitionOf: Buffer.from('{p5360}') }
    const replies = sinon.spy(OrderedMerge.prototype, 'add')
    for (const { id } of data.cluster.all) {
      const response = await run(data.cluster.client(id).exchange({ countPartition: query }))
      assert.equal(response.count?.count, 2700, JSON.stringify(response))
    }
    assert.equal(replies.callCount, 2, 'a count took several rounds')
    await fill('p182429', 3)
    assert.equal(await run(orders.count('byN', only)), 2700)
  })

  it('works while another shard is down, and has queries and a transaction waiting', async () => {
    await start({ settings: { initialShards: 3, replicas: 1 } })
    const { cluster } = data
    const hostOf = (tag: string) => cluster.leader(cluster.node(1).shardOf(`{${tag}}`)).node
    await fill(partition, 3)
    cluster.crash(cluster.all.find((node) => node !== hostOf(partition))!.id)
    const gateway = cluster.client(hostOf(partition).id)
    const query = { collection: 'orders', index: 'byN' }
    const waiting = Array.from({ length: 40 }, () => gateway.exchange({ query, timeoutMs: 2_000 }))
    const options = { partition, timeoutMs: 300 }
    assert.equal(idsOf(await run(orders.query('byN', options))), '0,1,2')
    assert.equal(await run(orders.count(options)), 3)
    for (const { error } of await run(Promise.all(waiting))) assert(error, 'no shard was down')
  })

  it('gets no outdated rows from a deposed leader, and respects the floor', async () => {
    await start()
    const { cluster } = data
    const { node: deposed, replica } = cluster.leader(cluster.shards[0]!)
    const body = { collection: 'orders', index: 'byN', partitionOf: Buffer.from('{ada}') }
    const floor = deposed.node.clock.now() + 200_000
    const early = await run(cluster.client(deposed.id).ask({ countPartition: { ...body, floor } }))
    assert(early.count!.readAt! >= floor, 'the count is below its floor')
    const others = cluster.all.filter((node) => node !== deposed)
    for (const { id } of others) cluster.network.cut(id, deposed.id)
    replica.raft.transferLeader(replica.raft.confState.voters.find((id) => id !== replica.id)!)
    await cluster.time.pass(30)
    const writer = cluster.client(others[0]!.id)
    const put = { header: writer.header(), key: Buffer.from('order:{ada}'), value: { json: '{}' } }
    await run(writer.ask({ put }))
    const late = await run(
      cluster.client(deposed.id).exchange({ countPartition: body, timeoutMs: 200 }),
    )
    assert.notEqual(late.count?.count, 0)
  })

  it('gives a watch and a live query only the changes of that partition', async () => {
    await start()
    const changed = sinon.spy(LiveQuery.prototype, 'changed')
    const live = ['ada', 'bob'].map((tag) => orders.watchQuery('byN', { partition: tag }))
    const events = orders.watch({ partition, initial: true })
    await run(Promise.all([...live, events].map((each) => each.next())))
    await fill('eve', 2)
    await fill('bob', 1, 5)
    await fill(partition, 1, 7)
    const results = await run(Promise.all(live.map((each) => each.next())))
    assert.deepEqual(
      results.map(({ value }) => idsOf(value!)),
      ['7', '5'],
    )
    assert.deepEqual(
      changed.args.map(([key]) => key),
      ['order:{bob}5', 'order:{ada}7'],
    )
    assert.equal(((await run(events.next())).value as { id: string }).id, '{ada}7')
    await run(Promise.all([...live, events].map((each) => each.return())))
  })

  it('refuses a bad name, the cursor of another partition, and a keyspace without tags', async () => {
    await start({ nodes: 1 })
    await fill(partition, 3)
    for (const bad of ['', '{ada}', 7, null])
      await assert.rejects(orders.query('byN', { partition: bad as string }), /partition/)
    const unset: object = { partition: undefined }
    for (const call of [
      () => orders.query('byN', unset),
      () => orders.count('byN', unset),
      () => orders.count(unset),
      () => orders.list(unset),
      () => orders.watch(unset).next(),
      () => orders.watchQuery('byN', unset).next(),
      () => data.kv.queryAll('orders', 'byN', unset).next(),
      () => data.kv.transact((tx) => orders.list({ ...unset, tx }), SNAPSHOT),
    ])
      await assert.rejects(async () => run<unknown>(call()), /partition is undefined/)
    assert.throws(() => orders.watch({ id: '1', partition }), INVALID)
    const reads = [
      (options: object) => orders.query('byN', options),
      (options: object) => orders.list(options),
    ]
    for (const read of reads) {
      const { cursor } = await run(read({ partition, limit: 1 }))
      for (const other of [{ partition: 'bob' }, {}])
        await assert.rejects(run(read({ ...other, cursor })), /repeat that .* partition/)
      const inOther = data.kv.transact((tx) => read({ tx, partition: 'bob', cursor }))
      await assert.rejects(run(inOther), /repeat that .* partition/)
    }
    const count = { partitionOf: Buffer.from('{ada}') }
    assert.equal((await run(data.cluster.client(1).exchange({ count }))).error?.name, INVALID.code)
    const rule = { kind: wire.PartitionRule.Kind.KIND_ALL }
    await run(new RigAdmin(data.cluster).call('CreateKeyspace', { name: 'one', partition: rule }))
    const all = await run(
      data.kv.defineCollection<Order>('all', { ...DEFINITION, keyspace: 'one' }),
    )
    await run(all.put('1', { n: 1 }))
    await assert.rejects(all.list({ partition }), /ignores tags/)
    assert.equal(await run(data.kv.transact((tx) => all.count('byN', { tx }))), 1)
    const ofTag = { ...count, keyspace: 'one' }
    const queryPartition = { ...ofTag, collection: 'all', index: 'byN' }
    for (const request of [{ queryPartition }, { countPartition: ofTag }]) {
      const { error } = await run(data.cluster.client(1).exchange(request))
      assert.match(error?.message ?? '', /ignores tags/)
    }
  })
})

describe('queries, counts and lists in a transaction', () => {
  beforeEach(() => start())
  afterEach(() => data.cluster.assertHealthy())

  it('let twenty callers that each check a limit of five add exactly five', async () => {
    const checks = [
      (tx: Transaction) => orders.count('byOwner', { tx, partition: '0', equals: ['new'] }),
      (tx: Transaction) => orders.count({ tx, partition: '1', limit: 5 }),
      async (tx: Transaction) => (await orders.query('byN', { tx, partition: '2' })).rows.length,
      async (tx: Transaction) => (await orders.list({ tx, partition: '3' })).rows.length,
    ]
    for (const [tag, check] of checks.entries()) {
      const add = (n: number) =>
        data.kv.transact(async (tx) => {
          if ((await check(tx)) < 5) await orders.put(`{${tag}}${n}`, { owner: 'new', n }, { tx })
        })
      await run(Promise.all(Array.from({ length: 20 }, (_, n) => add(n))))
      assert.equal(await run(orders.count({ partition: String(tag) })), 5)
    }
  })

  it('see its puts, merges, patches and deletes on every page', async () => {
    await fill(partition, 6)
    const { context } = await run(orders.read('{ada}1'))
    await run(orders.patch('{ada}1', { n: 11 }))
    const body = async (tx: Transaction) => {
      await orders.put('{ada}1', { owner: 'ada', n: 21 }, { tx, context })
      await orders.patch('{ada}2', [{ op: 'increment', path: '/n', value: 28 }], { tx })
      await orders.put('{ada}9', { n: 4 }, { tx, ttlMs: 60_000 })
      await orders.put('{bob}8', { n: 4 }, { tx })
      await orders.delete('{ada}0', { tx })
      tx.put('order:{ada}3', 'no document')
      for (const reverse of [false, true]) {
        const options = { tx, partition, reverse, limit: 2 }
        const inOrder = (ids: string) => (reverse ? ids.split(',').reverse().join() : ids)
        const query = (cursor?: string) => orders.query('byN', { ...options, cursor })
        assert.equal(await pages(query), inOrder('4,9,5,2,1'))
        assert.equal(
          await pages((cursor) => orders.list({ ...options, cursor })),
          inOrder('1,2,3,4,5,9'),
        )
      }
      assert.equal(await orders.count('byN', { tx, partition, equals: [31] }), 1)
      assert.equal(await orders.count('byN', { tx, partition, limit: 4 }), 4)
      assert.equal(await orders.count({ tx, partition }), 6)
      assert.equal(idsOf(await orders.list({ tx, partition, after: '{ada}4' })), '5,9')
      const options = { tx, partition, limit: 2 }
      return Promise.all([
        orders.query('byN', { ...options, keysOnly: true }),
        orders.list(options),
      ])
    }
    const [queried, listed] = await run(data.kv.transact(body, SNAPSHOT))
    assert.deepEqual(
      queried.rows.map(({ value }) => value),
      ['', ''],
    )
    assert.equal(
      idsOf(await run(orders.query('byN', { partition, cursor: queried.cursor }))),
      '5,2,1',
    )
    assert.equal(idsOf(await run(orders.list({ partition, cursor: listed.cursor }))), '3,4,5')
  })

  it('share cursors with plain queries if the prefix implies the partition', async () => {
    const { kv } = data
    const tagged = await run(kv.defineCollection<Order>('ada', { ...DEFINITION, prefix: '{ada}:' }))
    for (const n of [1, 2, 3]) await run(tagged.put(String(n), { n }))
    let page = 0
    const alternately = (cursor?: string) =>
      page++ % 2 === 0
        ? tagged.query('byN', { limit: 1, cursor })
        : kv.transact((tx) => tagged.query('byN', { tx, limit: 1, cursor }))
    assert.equal(await run(pages(alternately)), '1,2,3')
    const elsewhere = kv.transact((tx) => tagged.count({ tx, partition: 'bob' }))
    await assert.rejects(run(elsewhere), /name no partition/)
    await assert.rejects(run(kv.transact((tx) => kv.query('ada', 'byN', tx as never))), /handle/)
  })

  it('commit in a partition with the token of another, also while it is empty', async () => {
    await fill('p5360', 1)
    const add = async (tx: Transaction) => {
      const n = await orders.count({ tx, partition: 'p182429' })
      await orders.put('{p182429}1', { n }, { tx })
    }
    await run(Promise.all([data.kv.transact(add), data.kv.transact(add)]))
    assert.equal((await run(orders.get('{p182429}1')))?.value.n, 1)
  })

  it('run again if a counted document expires before the commit', async () => {
    await run(orders.put('{ada}1', { n: 1 }, { ttlMs: 500 }))
    const counts: number[] = []
    const body = async (tx: Transaction) => {
      counts.push(await orders.count('byN', { tx, partition }))
      await data.kv.core.pause(600, undefined)
      tx.put('total', counts.at(-1)!)
    }
    await run(data.kv.transact(body))
    assert.deepEqual(counts, [1, 0])
  })

  it('commit although documents outside the filter keep expiring', async () => {
    const then = Array.from({ length: 200 }, (_, n) => {
      return { op: 'put', key: `order:{ada}${n}`, value: { n }, ttlMs: 100 + 20 * n } as const
    })
    await run(data.kv.transactOnce({ then }))
    let attempts = 0
    for (const writes of [false, true]) {
      const body = async (tx: Transaction) => {
        attempts++
        const taken = await orders.count('byN', { tx, partition, equals: [-1] })
        const { rows } = await orders.query('byN', { tx, partition, reverse: true, limit: 1 })
        await data.kv.core.pause(200, undefined)
        if (writes) await orders.put('{ada}new', { n: -1 }, { tx })
        return [taken, rows[0]?.value.n]
      }
      assert.deepEqual(await run(data.kv.transact(body)), [0, 199])
    }
    assert.equal(attempts, 2)
  })

  it('run again if a document expires that any read of the range has returned', async () => {
    const reads = [
      (tx: Transaction) => orders.count({ tx, partition }),
      (tx: Transaction) => orders.count('byN', { tx, partition, gte: 1 }),
      async (tx: Transaction) => (await orders.list({ tx, partition })).rows.length,
    ]
    for (const read of reads) {
      await run(orders.put('{ada}1', { n: 1 }, { ttlMs: 500 }))
      const body = async (tx: Transaction) => {
        await orders.count('byN', { tx, partition, equals: [0] })
        const found = await read(tx)
        await orders.count('byN', { tx, partition, equals: [0] })
        await data.kv.core.pause(600, undefined)
        return found
      }
      assert.equal(await run(data.kv.transact(body)), 0)
    }
  })

  it('run again if a document outside the filter is changed to match it', async () => {
    await run(orders.put('{ada}1', { n: 1 }, { ttlMs: 60_000 }))
    let attempts = 0
    const body = async (tx: Transaction) => {
      const found = await orders.count('byN', { tx, partition, equals: [2] })
      if (attempts++ === 0) await orders.patch('{ada}1', { n: 2 })
      tx.put('found', found)
      return found
    }
    assert.equal(await run(data.kv.transact(body)), 1)
  })

  it('name the remedy without a partition or with too large a one', async () => {
    const reads = [
      (options: object) => orders.query('byN', options),
      (options: object) => orders.count('byN', options),
      (options: object) => orders.count(options),
      (options: object) => orders.list({ ...options, limit: 2000 }),
    ]
    await fill(partition, 1000)
    const often = async (tx: Transaction) => {
      for (const read of reads) await read({ tx, partition })
      return tx.commitRequest(false).ranges!.length
    }
    assert.equal(await run(data.kv.transact(often)), 1)
    await fill(partition, 1, 1000)
    for (const read of reads) {
      const without = data.kv.transact((tx) => void read({ tx }))
      await assert.rejects(run(without), { ...INVALID, message: /give a partition.*guard key/ })
      const large = data.kv.transact((tx) => read({ tx, partition }))
      await assert.rejects(run(large), { code: 'TXN_TOO_LARGE', message: /guard key/ })
    }
  })

  it('read all pages of a snapshot at its timestamp, also after a split', async () => {
    const { cluster } = data
    const owners = Array.from('abcdefgh')
    for (const [n, owner] of owners.entries()) await fill(owner, 1, n)
    const tx = await new Promise<Transaction>((resolve) => {
      const hold = (held: Transaction) => new Promise(() => resolve(held))
      void data.kv.transact(hold, SNAPSHOT)
    })
    const { readAt } = await run(orders.query('byN', { tx, limit: 1 }))
    for (const [n, owner] of owners.entries()) await run(orders.put(`{${owner}}${n}`, { n: -n }))
    await fill('new', 1, 9)
    await cluster.time.pass(5_000)
    await splitShard(cluster, cluster.shards[0]!)
    const options = { tx, limit: 3 }
    assert.equal(
      await run(pages((cursor) => orders.query('byN', { ...options, gte: 0, cursor }))),
      '0,1,2,3,4,5,6,7',
    )
    assert.equal(
      await run(pages((cursor) => orders.list({ ...options, cursor }))),
      '0,1,2,3,4,5,6,7',
    )
    for (const owner of owners)
      assert.equal(await run(orders.count('byN', { tx, partition: owner, gte: 0 })), 1)
    assert.equal(await run(orders.count({ tx })), 8)
    assert.equal((await run(orders.query('byN', { tx }))).readAt, readAt)
  })
})
