/** The gateway attaches the merge rules of a collection to every write that has a context. */
import assert from 'node:assert/strict'
import type { Client } from '../../../src/client/api/client.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { RigAdmin } from '../rig/rig-admin.ts'
import type { RigClient } from '../rig/rig-client.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

type Put = wire.PutRequest.$Properties
type Body = wire.Request.$Properties

/** It has no placement replica, so it gets the map over the network. */
const LAGGING = 4

describe('the stored merge rules of a collection', () => {
  let cluster: RigCluster
  let kv: Client
  let raw: RigClient
  let name: string
  let count = 0

  const run = <Value>(promise: Promise<Value>): Promise<Value> => cluster.waitFor(promise)
  const read = (key: string) => run(kv.getJson(key))

  function define(rules: Record<string, string>, node = 1): Promise<wire.DefineCollectionResponse> {
    const merge = { rules: Object.entries(rules).map(([path, rule]) => ({ path, rule })) }
    const request = { name, prefix: Buffer.from(`${name}:`), merge }
    return new RigAdmin(cluster, cluster.node(node)).call('DefineCollection', request)
  }

  /** A put that adds 1 to `votes`, from a version to which another writer has since added 10. */
  async function lateVote(key: string): Promise<Put> {
    const { context } = await run(kv.put(key, { votes: 0 }))
    await run(kv.put(key, { votes: 10 }))
    return { key: Buffer.from(key), value: { json: '{"votes":1}' }, context: context! }
  }

  /** One request of each kind that can carry a put. The last two span shards. */
  async function lateVotes(): Promise<{ keys: string[]; bodies: Body[] }> {
    const spread = ['a', 'b', 'c'].map((part) => [
      ...keysOfShards(cluster, `${name}:${part}`).values(),
    ])
    const keys = [...spread[0]!.slice(0, 4), ...spread[1]!.slice(0, 2), ...spread[2]!.slice(0, 2)]
    const puts: Put[] = []
    for (const key of keys) puts.push(await lateVote(key))
    const operations = puts.map((put) => ({ put }))
    const header = () => raw.header()
    const relation = wire.Compare.Relation.RELATION_EQUAL
    const never = [{ key: puts[3]!.key!, relation, exists: false }]
    const bodies = [
      { put: { ...puts[0], header: header() } },
      { batchPut: { puts: [{ ...puts[1], header: header() }] } },
      { transact: { header: header(), then: [operations[2]!] } },
      { transact: { header: header(), compare: never, otherwise: [operations[3]!] } },
      { transact: { header: header(), then: operations.slice(4, 6) } },
      { commit: { header: header(), writes: operations.slice(6) } },
    ]
    return { keys, bodies }
  }

  function withholdMaps(): void {
    cluster.network.tap = ({ kind, to }) =>
      kind === 'map-update' && to === LAGGING ? 'hold' : 'pass'
  }

  function deliverMaps(): void {
    cluster.network.tap = () => 'pass'
    cluster.network.release()
  }

  async function propagated(): Promise<void> {
    const versions = () => cluster.running.map(({ node }) => node.cluster.view.version)
    await cluster.time.until(() => new Set(versions()).size === 1, 'one cluster map')
  }

  before(async () => {
    // The affected node must lead some shards, and follow others.
    cluster = await RigCluster.started({
      nodes: 4,
      spreadLeaders: true,
      settings: { initialShards: 4 },
    })
    kv = await new RigSdk(cluster).connect('ada')
    raw = cluster.client(LAGGING)
  })
  beforeEach(() => (name = `c${++count}`))
  afterEach(() => {
    deliverMaps()
    cluster.assertHealthy()
  })

  it('apply to puts, batches and transactions that name no rules', async () => {
    await run(define({ '/votes': 'counter' }))
    await propagated()
    const { keys, bodies } = await lateVotes()
    for (const body of bodies) await run(raw.ask(body))
    for (const key of keys) assert.deepEqual(await read(key), { votes: 11 })
  })

  it('apply neither outside the prefix, nor to other values, nor after a drop', async () => {
    await run(define({ '/votes': 'counter' }))
    const conflicts = async (key: string) => {
      const put = { ...(await lateVote(key)), header: raw.header() }
      await assert.rejects(run(raw.ask({ put })), { code: 'CONFLICT' })
    }
    await conflicts(`${name};1`)
    const { context } = await run(kv.put(`${name}:int`, 1n))
    await run(kv.put(`${name}:int`, 5n))
    await assert.rejects(run(kv.put(`${name}:int`, 2n, { context: context! })), {
      code: 'CONFLICT',
    })
    await run(kv.dropCollection(name))
    await conflicts(`${name}:1`)
  })

  it('are sent as they are, and only to a client that names the rules it knows', async () => {
    await run(define({ '/hours': 'position' }))
    await propagated()
    const key = Buffer.from(`${name}:1`)
    const begin = (fields: object) => run(raw.ask({ begin: { rulesOf: [{ key }], ...fields } }))
    await assert.rejects(begin({}), { code: 'INVALID_ARGUMENT', message: /SDK of 0\.17\.0/ })
    await begin({ rulesOf: [] })
    const { rules } = (await begin({ knownRules: ['position'] })).begin!
    const { merge } = (await run(raw.ask({ history: { key } }))).history!
    for (const sent of [rules![0]!.merge!, merge!])
      assert.deepEqual(
        sent.map(({ rule }) => rule),
        ['position'],
      )
  })

  it("come after the write's own rules, however many it has", async () => {
    await run(define({ '/*': 'counter' }))
    const key = `${name}:1`
    const { context } = await run(kv.put(key, { a: 0, b: 0 }))
    await run(kv.put(key, { a: 10, b: 10 }))
    const unused = Array.from({ length: 31 }, (_, n) => [`/unused${n}`, 'max'] as const)
    const merge = { ...Object.fromEntries(unused), '/a': 'max' } as const
    await run(kv.put(key, { a: 1, b: 1 }, { context: context!, merge }))
    assert.deepEqual(await read(key), { a: 10, b: 11 })
  })

  it('may change between two attempts of an operation', async () => {
    await run(define({ '/votes': 'counter' }))
    await propagated()
    const { keys, bodies } = await lateVotes()
    const merge = [{ path: '/own', rule: 'max' }]
    bodies.push({ put: { ...(await lateVote(`${name}:own`)), merge, header: raw.header() } })
    for (const rules of [{ '/votes': 'max', '/b': 'set' }, {}, {}]) {
      for (const body of bodies) {
        const { batchPut } = await run(raw.ask(body))
        assert.ifError(batchPut?.results![0]!.error)
      }
      await run(define(rules))
      await propagated()
    }
    for (const key of keys) assert.deepEqual(await read(key), { votes: 11 })
  })

  for (const [title, former] of [
    ['their definition', undefined],
    ['their change', { '/votes': 'max' }],
  ] as const) {
    it(`apply through a node that had missed ${title} when the call returned`, async () => {
      if (former !== undefined) await run(define(former))
      await propagated()
      const { keys, bodies } = await lateVotes()
      withholdMaps()
      assert.equal((await run(define({ '/votes': 'counter' }))).unfenced, false)
      const responses = Promise.all(bodies.map((body) => raw.ask(body)))
      await cluster.time.pass(200)
      deliverMaps()
      await run(responses)
      for (const key of keys) assert.deepEqual(await read(key), { votes: 11 })
    })
  }

  it('are fenced by a repeated definition if the first caller did not get that far', async () => {
    const put = { ...(await lateVote(`${name}:1`)), header: raw.header() }
    withholdMaps()
    const { node } = cluster.node(1)
    const merge = [{ path: '/votes', rule: 'counter' }]
    const definition = { name, prefix: `${name}:` as never, merge, indexes: [] }
    const at = node.clock.now()
    await run(
      node.membership.placement.propose({
        kind: 'define-collection',
        at,
        keyspace: 'default',
        definition,
      }),
    )
    assert.equal((await run(define({ '/votes': 'counter' }, 2))).changed, false)
    const response = raw.ask({ put })
    await cluster.time.pass(200)
    deliverMaps()
    await run(response)
    assert.deepEqual(await read(`${name}:1`), { votes: 11 })
  })

  it('are set again through a node whose outdated map still has them', async () => {
    await run(define({ '/votes': 'counter' }))
    await propagated()
    withholdMaps()
    await run(define({}))
    const defined = define({ '/votes': 'counter' }, LAGGING)
    await cluster.time.pass(200)
    deliverMaps()
    assert.equal((await run(defined)).changed, true)
  })

  it('apply to a write that its transaction reads back', async () => {
    await run(define({ '/votes': 'counter' }))
    const key = `${name}:1`
    const { context } = await lateVote(key)
    const seen = kv.transact(async (tx) => {
      tx.put(key, { votes: 1 }, { context: context! })
      return (await tx.get(key))!.value
    })
    assert.deepEqual(await run(seen), { votes: 11 })
    assert.deepEqual(await read(key), { votes: 11 })
  })

  it('apply to offline edits, and keep the later edit of a field with lww', async () => {
    await run(define({ '/votes': 'counter', '/early': 'lww', '/late': 'lww' }))
    await propagated()
    const key = `${name}:1`
    await run(kv.put(key, { votes: 0, early: '', late: '' }))
    const session = kv.offlineSession({ wallMicros: () => cluster.time.nowMs * 1000 })
    await run(session.fetch(kv, [key]))
    const steps: (() => unknown)[] = [
      () => session.mergePatch(key, { votes: 1, early: 'device' }),
      () => run(kv.mergePatch(key, { votes: 10, early: 'office', late: 'office' })),
      () => session.mergePatch(key, { late: 'device' }),
    ]
    for (const step of steps) {
      await cluster.time.pass(100)
      await step()
    }
    await run(session.commit(kv))
    assert.deepEqual(await read(key), { votes: 11, early: 'office', late: 'device' })
  })
})
