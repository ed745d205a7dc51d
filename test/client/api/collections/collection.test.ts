/** The handle of a collection, on three simulated nodes and outside the default keyspace. */
import assert from 'node:assert/strict'
import type { Collection, RingKvClient } from '../../../../src/client/index.ts'
import { RigAdmin } from '../../../cluster/rig/rig-admin.ts'
import { RigCluster } from '../../../cluster/rig/rig-cluster.ts'
import { RigSdk } from '../../../cluster/rig/rig-sdk.ts'

interface Issue {
  assignee?: string
  votes: number
}

const keyspace = 'tracker'

describe('the handle of a collection', () => {
  let cluster: RigCluster
  let sdk: RigSdk
  let kv: RingKvClient
  let issues: Collection<Issue>
  let count = 0

  const run = <Result>(promise: Promise<Result>) => cluster.waitFor(promise)
  const codeOf = async (call: Promise<unknown>) => (await sdk.errorOf(call)).code

  before(async () => {
    cluster = await RigCluster.started({ nodes: 3, settings: { initialShards: 2 } })
    await run(new RigAdmin(cluster).call('CreateKeyspace', { name: keyspace }))
    sdk = new RigSdk(cluster)
    kv = await sdk.connect('ada')
  })
  beforeEach(async () => {
    const defined = kv.defineCollection<Issue>(`issues${++count}`, {
      keyspace,
      prefix: `é${count}:`,
      merge: { '/votes': 'counter' },
      indexes: { mine: ['/assignee', '/votes'] },
    })
    issues = await run(defined)
  })
  afterEach(() => cluster.assertHealthy())

  it('lists its documents without an index', async () => {
    for (const id of ['b', '{ada}:1', 'a']) await run(issues.put(id, { votes: 0 }))
    await run(kv.put('outside', {}, { keyspace }))
    const ids = async (options = {}) => (await run(issues.list(options))).rows.map(({ id }) => id)
    const { cursor } = await run(issues.list({ limit: 1 }))
    assert.deepEqual(await ids({ cursor }), ['b', '{ada}:1'])
    assert.deepEqual(await ids({ after: 'b', reverse: true }), ['a'])
    assert.equal(await codeOf(ids({ equals: ['a'] })), 'INVALID_ARGUMENT')
  })

  it('finds by id and by index what merges, patches, updates and transactions wrote', async () => {
    const { context } = await run(issues.read('a'))
    await run(issues.put('a', { votes: 1 }, { context }))
    await run(issues.put('a', { votes: 1, assignee: 'ada' }, { context }))
    await run(kv.transact((tx) => tx.put(issues.key('ü'), { votes: 5 }, { keyspace })))
    await run(issues.patch('ü', { assignee: 'ada' }))
    await run(issues.patch('ü', [{ op: 'increment', path: '/votes', value: 1 }]))
    await run(issues.update('c', (old) => old ?? { votes: 0 }))
    await run(kv.put('outside', { assignee: 'ada' }, { keyspace }))

    const opened = await run(kv.collection<Issue>(issues.name, { keyspace }))
    const filter = { equals: ['ada'], reverse: true, limit: 1 }
    const first = await run(opened.query('mine', filter))
    const second = await run(opened.query('mine', { ...filter, cursor: first.cursor }))
    const rows = [...first.rows, ...second.rows].map(({ id, value }) => [id, value.votes])
    assert.deepEqual(rows, [
      ['ü', 6],
      ['a', 2],
    ])
    assert.deepEqual((await run(opened.get('c')))!.value, { votes: 0 })
    const counts = [
      opened.count(),
      opened.count({ limit: 2 }),
      opened.count('mine', { equals: [null] }),
    ]
    assert.deepEqual(await run(Promise.all(counts)), [3, 2, 1])
    assert.equal(await run(kv.get(issues.key('a'))), undefined)
  })

  it('does not recreate a deleted document by a patch, unless asked to', async () => {
    await run(issues.put('a', { votes: 1 }))
    await run(issues.delete('a'))
    assert.equal(await codeOf(issues.patch('a', { votes: 2 })), 'NOT_FOUND')
    assert.equal(await codeOf(issues.patch('a', [])), 'NOT_FOUND')
    assert.equal(await run(issues.get('a')), undefined)
    await run(issues.patch('a', { votes: 2 }, { ifExists: false }))
    assert.equal(await run(issues.count()), 1)
  })

  describe('that is dropped', () => {
    const issue = { votes: 1 }
    const indexes = { mine: ['/assignee', '/votes'] } as const
    let other: RingKvClient
    const define = (prefix: string) =>
      run(other.defineCollection<Issue>(issues.name, { keyspace, prefix, indexes }))

    before(async () => (other = await sdk.connect('bob')))
    beforeEach(() => run(other.dropCollection(issues.name, { keyspace })))

    it('keeps working, also after a definition with the same prefix', async () => {
      await run(issues.put('a', issue))
      await define(issues.prefix)
      await run(issues.put('b', issue))
      assert.deepEqual([await run(issues.count()), await run(issues.count('mine'))], [2, 2])
    })

    it('fails every call and open watch after a definition with another prefix', async () => {
      const watch = issues.watch({ initial: true })
      assert.equal((await run(watch.next())).value?.type, 'synced')
      const waiting = watch.next().catch((error: unknown) => error)
      const current = await define(`new${count}:`)
      const calls = [
        () => issues.put('a', issue),
        () => issues.get('a'),
        () => issues.read('a'),
        () => issues.patch('a', issue, { ifExists: false }),
        () => issues.update('a', () => issue),
        () => issues.delete('a'),
        () => issues.query('mine'),
        () => issues.list(),
        () => issues.count(),
        () => issues.count('mine'),
        () => issues.watch({ id: 'a' }).next(),
        () => issues.watchQuery('mine').next(),
        () => kv.transact((tx) => void issues.put('a', issue, { tx })),
        () => kv.transact((tx) => tx.put(issues.key('a'), issue, { keyspace })),
        () => waiting.then((error) => Promise.reject(error as Error)),
      ]
      for (const call of calls) {
        const { code, message } = await sdk.errorOf(call())
        assert.deepEqual([code, /another prefix/.test(message)], ['NOT_FOUND', true], String(call))
      }
      assert.equal(await run(kv.count({ keyspace, prefix: issues.prefix })), 0)
      const opened = await run(kv.collection<Issue>(issues.name, { keyspace }))
      await run(opened.put('a', issue))
      assert.equal(await run(current.count()), 1)
    })
  })

  it('watches all documents or one, and can be ended while it waits', async () => {
    for (const id of ['a', 'b']) await run(issues.put(id, { votes: 1 }))
    const watches = [issues.watch({ initial: true }), issues.watch({ initial: true, id: 'b' })]
    const take = async (watch: number, length: number): Promise<string[]> => {
      const steps = Array.from({ length }, () => watches[watch]!.next())
      const events = (await run(Promise.all(steps))).map(({ value }) => value!)
      return events.map((event) => ('id' in event ? `${event.type} ${event.id}` : event.type))
    }
    assert.deepEqual(await take(0, 3), ['put a', 'put b', 'synced'])
    assert.deepEqual(await take(1, 2), ['put b', 'synced'])
    await run(issues.delete('b'))
    for (const [at, watch] of watches.entries()) {
      assert.deepEqual(await take(at, 1), ['delete b'])
      const waiting = watch.next()
      await watch.return()
      assert.equal((await waiting).done, true)
    }
  })

  it('rejects a bad id, document, option or name, and changes nothing', async () => {
    const issue = { votes: 1 }
    const invalid = [
      () => issues.put(undefined as never, issue),
      () => issues.put('', issue),
      () => issues.put('a', 'text' as never),
      () => issues.put('a', issue, { keyspace: 'default' } as never),
      () => issues.update('a', () => [1] as never),
      () => issues.count({ equals: ['ada'] } as never),
      () => issues.count(undefined as never, { equals: ['ada'] }),
      () => Promise.resolve().then(() => issues.watch({ id: undefined as never })),
      () => Promise.resolve().then(() => issues.watch({ prefix: 'a' } as never)),
    ]
    for (const call of invalid) assert.equal(await codeOf(call()), 'INVALID_ARGUMENT', String(call))
    assert.equal(await codeOf(issues.query('mien')), 'NOT_FOUND')
    assert.equal(await codeOf(kv.collection('isues', { keyspace })), 'NOT_FOUND')
    assert.equal(await run(issues.count()), 0)
  })
})
