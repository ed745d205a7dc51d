/** Live queries on three simulated nodes. The simulator's `live` workload adds faults. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { RingKvError } from '../../../../src/base/errors.ts'
import { SeededRandom } from '../../../../src/base/random.ts'
import type { Client } from '../../../../src/client/api/client.ts'
import { LiveQuery } from '../../../../src/client/api/live/live-query.ts'
import type { WireRequest } from '../../../../src/client/dispatch/session.ts'
import type {
  Collection,
  CollectionRow,
  WatchQueryOptions,
  WatchQueryResult,
} from '../../../../src/client/index.ts'
import { RigCluster } from '../../../cluster/rig/rig-cluster.ts'
import { RigSdk } from '../../../cluster/rig/rig-sdk.ts'
import { accepted } from '../../../cluster/rig/query-model.ts'

type Result = WatchQueryResult<CollectionRow<object>>

const indexes = {
  byN: ['/n'],
  byTag: ['/tags/*', { path: '/at', type: 'time' }],
} as const
const ids = (rows: Result['rows']) => rows.map(({ id }) => id).join('')
const summary = ({ rows, added, changed, removed }: Result) =>
  `${ids(rows)} +${ids(added)} ~${ids(changed)} -${ids(removed)}`

describe('a live query', () => {
  let cluster: RigCluster
  let sdk: RigSdk
  let writer: Client
  let reader: Client
  /** The writer's handle, and the reader's. */
  let docs: Collection
  let live: Collection
  let count = 0
  let sent: WireRequest[]
  /** Runs between a response and its delivery to the reader. */
  let onResponse: (request: WireRequest) => unknown

  const run = <Value>(promise: Promise<Value>) => cluster.waitFor(promise)
  const settle = (ms = 500) => cluster.time.pass(ms)
  const queries = () => sent.flatMap(({ query }) => query ?? [])

  async function write(values: Record<string, number | object | null>, ttlMs?: number) {
    const then = Object.entries(values).map(([id, n]) => {
      const key = docs.key(id)
      if (n === null) return { op: 'delete', key } as const
      return { op: 'put', key, value: typeof n === 'number' ? { n } : n, ttlMs } as const
    })
    const { timestamp } = await run(writer.transactOnce({ then }))
    await settle()
    return timestamp
  }

  /** Collects the results, and the code of the error that ends them. */
  async function follow(options: WatchQueryOptions = {}, index = 'byN'): Promise<string[]> {
    const seen: string[] = []
    const loop = async () => {
      for await (const result of live.watchQuery(index, options)) seen.push(summary(result))
    }
    loop().catch((error: unknown) => seen.push((error as RingKvError).code))
    await settle()
    return seen
  }

  function afterNext(kind: 'query' | 'watch', action: () => unknown): void {
    onResponse = (request) => {
      if (!request[kind]) return undefined
      onResponse = () => undefined
      return action()
    }
  }

  before(async () => {
    const settings = { initialShards: 3, logFileSize: 2 ** 22, logMax: 2 ** 26 }
    cluster = await RigCluster.started({ nodes: 3, settings })
    sdk = new RigSdk(cluster)
    writer = await sdk.connect('writer')
  })
  beforeEach(async () => {
    const name = `docs${++count}`
    await run(writer.defineCollection(name, { prefix: `é${count}:`, indexes, wait: true }))
    reader = await sdk.connect('reader')
    docs = await run(writer.collection(name))
    live = await run(reader.collection(name))
    sent = []
    onResponse = () => undefined
    const invoke = reader.core.invoke.bind(reader.core)
    reader.core.invoke = async (invocation, ...rest) => {
      sent.push(invocation.request)
      const result = await invoke(invocation, ...rest)
      await onResponse(invocation.request)
      return result
    }
  })
  afterEach(async () => {
    sinon.restore()
    await run(reader.close())
    cluster.assertHealthy()
  })

  it('keeps order and limit, refills, and shows whole transactions', async () => {
    const seen = await follow({ limit: 2, reverse: true })
    await write({ a: 1, b: 2, c: 3 })
    await write({ b: 4 })
    await write({ c: null })
    await write({ b: 0, d: 9 })
    assert.deepEqual(seen, [' + ~ -', 'cb +cb ~ -', 'bc + ~b -', 'ba +a ~ -c', 'da +d ~ -b'])
  })

  it('shares one watch, and runs no query for a write outside the filter or the page', async () => {
    await write({ b: -2, d: -1 })
    const first = await follow({ limit: 2 })
    live = await run(reader.collection(docs.name))
    await follow({ gt: 5, lte: 7 })
    await write({ e: -1, f: 5, g: 8 })
    await write({ f: null })
    await run(writer.put(docs.key('h'), 6))
    await settle(11_000)
    assert.equal(queries().length, 2)
    assert.equal(new Set(sent.flatMap(({ watch }) => watch?.watch ?? [])).size, 1)
    await write({ c: -1 })
    assert.deepEqual([first.at(-1), queries().length], ['bc +c ~ -d', 3])
  })

  it('is not shown a write outside its result, whatever its filter', async () => {
    await write({ a: -5, z: 500 })
    const filters = (n: number): [WatchQueryOptions, string?][] => [
      [{ equals: [n] }],
      [{ gte: n, lt: n + 1 }],
      [{ startsWith: `user${n}` }],
      [{ limit: 1 }],
      [{ limit: 1, reverse: true }],
      [{ equals: [n] }, 'byTag'],
    ]
    const results = [1, 2, 3]
      .flatMap(filters)
      .map(([options, index]) => live.watchQuery(index ?? 'byN', options))
    await run(Promise.all(results.map((each) => each.next())))
    const changed = sinon.spy(LiveQuery.prototype, 'changed')
    await write({ b: 100, aa: { n: 0, tags: ['x', 7] } })
    await write({ b: null })
    assert.equal(changed.callCount, 0)
    await write({ c: { n: 2, tags: ['x', 3] } })
    assert.equal(changed.callCount, 3)
  })

  it('equals a query after random writes, beside others of its collection', async () => {
    const random = new SeededRandom(7)
    const values = [null, -2, 0, 1, 1.5, 'a', 'ab', 'x'.repeat(3000), `${'x'.repeat(3000)}y`, [1]]
    const pick = <Item>(items: readonly Item[]) => items[random.integer(0, items.length - 1)]!
    const followed = Array.from({ length: 16 }, (_, at) => {
      const [index, filter] = pick<[string, WatchQueryOptions]>([
        ['byN', {}],
        ['byN', { equals: [pick(values)] }],
        ['byN', accepted({ [pick(['gt', 'gte', 'lt', 'lte'])]: pick(values) })],
        ['byN', { startsWith: pick(['a', 'x'.repeat(2999)]) }],
        ['byTag', { equals: [pick(values)] }],
      ])
      const state = {
        index,
        options: { ...filter, limit: pick([1, 2, 9]), reverse: at % 2 === 0 },
        shown: '',
      }
      const loop = async () => {
        for await (const { rows } of live.watchQuery(index, state.options)) state.shown = ids(rows)
      }
      loop().catch(() => (state.shown = 'ended'))
      return state
    })
    for (let round = 0; round < 14; round++) {
      const document = { n: pick(values), tags: [pick(values), pick(values)] }
      await write({ [pick(['a', 'b', 'c', 'd', 'e'])]: pick([document, document, null]) })
      const pages = await run(
        Promise.all(followed.map(({ index, options }) => docs.query(index, options))),
      )
      assert.deepEqual(
        followed.map(({ shown }) => shown),
        pages.map(({ rows }) => ids(rows)),
      )
    }
  })

  it('compares elements and times as the nodes do', async () => {
    const seen = await follow({ equals: ['ü'], gte: new Date('2026-03-01T12:00Z') }, 'byTag')
    await write({ a: { tags: ['ü'], at: '2026-03-01T13:00:00+02:00' }, b: { tags: 'ü', at: 'x' } })
    assert.equal(queries().length, 1)
    await write({ c: { tags: 'ü', at: '2026-03-01T11:00:00-02:00' } })
    assert.deepEqual(seen, [' + ~ -', 'c +c ~ -'])
  })

  it('reads no earlier than any change that the watch has delivered', async () => {
    await write({ a: 1 })
    await follow({ limit: 1 })
    const timestamp = await write({ b: 2 })
    await follow({ limit: 2 })
    assert.ok(queries().at(-1)!.floor! >= timestamp)
  })

  it('drops a row that expires', async () => {
    await write({ b: 2 })
    await write({ a: 1 }, 2_000)
    const seen = await follow({ limit: 1 })
    await settle(1_200)
    assert.deepEqual([seen, queries().length], [['a +a ~ -', 'b +b ~ -a'], 2])
  })

  it('gives a slow consumer only the latest result', async () => {
    const results = live.watchQuery('byN')
    await run(results.next())
    for (const values of [{ a: 1 }, { b: 2 }, { a: null }]) await write(values)
    assert.equal(summary((await run(results.next())).value!), 'b +b ~ -')
    assert.equal(queries().length, 2)
  })

  it('notices a change that arrives before the result that it outdates', async () => {
    await write({ a: 1 })
    afterNext('query', () => docs.delete('a').then(() => writer.core.pause(200, undefined)))
    assert.deepEqual(await follow(), ['a +a ~ -', ' + ~ -a'])
  })

  it('reads a result that takes several requests at one timestamp', async () => {
    for (const id of 'abcde') await write({ [id]: { n: 1, text: 'x'.repeat(400_000) } })
    afterNext('query', () => docs.put('e', { n: 0 }))
    assert.deepEqual(await follow(), ['abcde +abcde ~ -', 'eabcd + ~e -'])
    assert.ok(queries().length > 2)
  })

  it('goes on after SNAPSHOT_TOO_OLD from its watch or its query', async () => {
    const seen = await follow()
    for (const kind of ['watch', 'query'] as const) {
      afterNext(kind, () => Promise.reject(new RingKvError('SNAPSHOT_TOO_OLD', 'collected')))
      await write({ [kind[0]!]: 1 })
    }
    assert.deepEqual(seen, [' + ~ -', 'w +w ~ -', 'qw +q ~ -'])
  })

  it('goes on after a gateway that lags has denied its index', async () => {
    afterNext('query', () => Promise.reject(new RingKvError('NOT_FOUND', 'no such index')))
    assert.deepEqual(await follow(), [' + ~ -'])
  })

  it('fails without any write when its index or its collection is dropped', async () => {
    const [byN, byTag] = [await follow(), await follow({ equals: ['x'] }, 'byTag')]
    await run(writer.dropIndex(docs.name, 'byN'))
    await settle(6_000)
    assert.deepEqual([byN.at(-1), byTag.length], ['NOT_FOUND', 1])
    await run(writer.dropCollection(docs.name))
    await run(writer.defineCollection(docs.name, { prefix: 'other:', indexes }))
    await settle(6_000)
    assert.equal(byTag.at(-1), 'NOT_FOUND')
  })

  it('follows an index that is defined again with other fields', async () => {
    await write({ a: { m: 1 } })
    const seen = await follow({ equals: [1] })
    await run(writer.dropIndex(docs.name, 'byN'))
    await run(writer.defineCollection(docs.name, { prefix: docs.prefix, indexes: { byN: ['/m'] } }))
    await settle(6_000)
    await write({ b: { m: 1 } })
    assert.deepEqual(seen, [' + ~ -', 'a +a ~ -', 'ab +b ~ -'])
  })

  it('ends with return(), its signal or its client, and the last one ends the watch', async () => {
    const stop = new AbortController()
    const [waiting, idle] = [
      live.watchQuery('byN'),
      live.watchQuery('byN', { signal: stop.signal }),
    ]
    await run(Promise.all([waiting.next(), idle.next()]))
    const [step] = await run(Promise.all([waiting.next(), waiting.return()]))
    assert.equal(step.done, true)
    stop.abort(new Error('enough'))
    sent = []
    await write({ a: 1 })
    assert.deepEqual(sent, [])
    await assert.rejects(run(idle.next()), /enough/)
    const seen = await follow()
    await run(reader.close())
    await settle()
    assert.deepEqual(seen, ['a +a ~ -', 'SHUTTING_DOWN'])
  })

  it('refuses bad options, filters and indexes', async () => {
    for (const options of [{ limit: 0 }, { cursor: 'x' }, { equals: 1 }, { gt: 1, gte: 1 }])
      assert.throws(() => live.watchQuery('byN', options as never), { code: 'INVALID_ARGUMENT' })
    assert.deepEqual(await follow({ equals: [1, 2] }), ['INVALID_ARGUMENT'])
    assert.deepEqual(await follow({ equals: ['x'], gt: 5 }, 'byTag'), ['INVALID_ARGUMENT'])
    assert.deepEqual(await follow({}, 'none'), ['NOT_FOUND'])
  })
})
