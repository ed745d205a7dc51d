/** A node that lacks the newest cluster map or an index, while its peers have them. */
import assert from 'node:assert/strict'
import type { Client } from '../../../src/client/api/client.ts'
import { RigAdmin } from '../rig/rig-admin.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import type { RigNode } from '../rig/rig-node.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

const RESERVE = 2 ** 28
const query = { collection: 'c', index: 'n' }

let cluster: RigCluster

const run = <Value>(promise: Promise<Value>): Promise<Value> => cluster.waitFor(promise)
const leaderships = ({ node }: RigNode): number =>
  [...node.store.replicas()].filter(({ serving }) => serving).length

function define(through: RigNode, index = 'n', rules: object[] = []): Promise<unknown> {
  const indexes = [{ name: index, fields: [`/${index}`] }]
  const definition = { name: 'c', prefix: Buffer.from('c:'), indexes, merge: { rules } }
  return run(new RigAdmin(cluster, through).call('DefineCollection', definition))
}

async function errorOfQuery({ id }: RigNode, index = 'n'): Promise<unknown> {
  const request = { query: { ...query, index }, timeoutMs: 5_000 }
  return (await run(cluster.client(id).exchange(request))).error?.name
}

describe('a node whose link to the placement leader is down', () => {
  let leader: RigNode
  let lagging: RigNode

  async function start(nodes: number): Promise<void> {
    // The affected node must lead some shards, and follow others.
    cluster = await RigCluster.started({ nodes, spreadLeaders: true })
    await cluster.time.pass(1_000)
    leader = cluster.running.find(({ node }) => node.store.placement?.serving)!
    lagging = cluster.running.findLast((node) => node !== leader)!
  }

  function cut(other: RigNode): void {
    cluster.network.cut(other.id, lagging.id)
    cluster.network.cut(lagging.id, other.id)
  }

  /** Counts the map watches that are opened from now on. */
  function countWatches(): () => number {
    let count = 0
    for (const { node } of cluster.running) {
      const watchMap = node.transport.watchMap.bind(node.transport)
      node.transport.watchMap = (...request) => (count++, watchMap(...request))
    }
    return () => count
  }

  afterEach(() => cluster.assertHealthy())

  for (const nodes of [3, 4]) {
    it(`serves new indexes and merge rules at once, as one of ${nodes} nodes`, async () => {
      await start(nodes)
      cut(leader)
      await cluster.time.pass(3_000)
      await define(leader)
      assert.notEqual(await errorOfQuery(lagging), 'NOT_FOUND')
      await define(leader, 'n', [{ path: '/n', rule: 'counter' }])
      for (let i = 0; i < 12; i++) await run(cluster.client(lagging.id).put(`other:${i}`, 'v'))
      assert.equal(await errorOfQuery(lagging), undefined)
      assert.equal(await errorOfQuery(lagging, 'misspelled'), 'NOT_FOUND')
      await define(lagging, 'm')
      await cluster.time.pass(100)
      assert.equal(await errorOfQuery(leader, 'm'), undefined)
    })
  }

  it('does not deny a new index on a slow link, whenever the next heartbeat is due', async () => {
    await start(3)
    cut(leader)
    cluster.network.latencyMs = ({ to }) => (to === lagging.id ? 60 : 1)
    await cluster.time.pass(3_000)
    for (const index of 'abcdefgh') {
      await define(leader, index)
      assert.equal(await errorOfQuery(lagging, index), undefined)
      await cluster.time.pass(1_013)
    }
  })

  it('gets the map from a node outside the placement group', async () => {
    await start(7)
    const members = leader.node.cluster.view.placementNodes
    lagging = cluster.node(members.find((id) => id !== leader.id)!)
    for (const id of members) cut(cluster.node(id))
    await run(new RigAdmin(cluster, leader).call('CreateKeyspace', { name: 'shop' }))
    const hasIt = (): boolean => lagging.node.cluster.keyspace('shop') !== undefined
    await cluster.time.until(hasIt, 'the keyspace', 3_000)
  })

  it('opens watches only for the first change that it misses', async () => {
    await start(3)
    const watches = countWatches()
    const change = async (indexes: string): Promise<number> => {
      const before = watches()
      for (const index of indexes) {
        await define(leader, index)
        await cluster.time.pass(2_000)
      }
      return watches() - before
    }
    assert.equal(await change('abc'), 0)
    cut(leader)
    assert((await change('d')) <= 3, 'one for the peer, and one for each other member')
    assert.equal(await change('efg'), 0)
  })

  it('waits for an index that arrives just after its keyspace', async () => {
    await start(4)
    const { network } = cluster
    const admin = new RigAdmin(cluster, leader)
    const indexes = [{ name: 'n', fields: ['/n'] }]
    network.tap = ({ kind }) => (kind === 'map-update' ? 'hold' : 'pass')
    await run(admin.call('CreateKeyspace', { name: 'shop' }))
    const definition = { keyspace: 'shop', name: 'c', prefix: Buffer.from('c:'), indexes }
    await run(admin.call('DefineCollection', definition))
    const asked = cluster.client(lagging.id).ask({ query: { ...query, keyspace: 'shop' } })
    network.release()
    await run(asked)
  })

  it('does not deny that an index exists when it has no link at all', async () => {
    await start(3)
    cluster.network.isolate(lagging.id)
    await cluster.time.pass(3_000)
    await define(leader)
    assert.equal(await errorOfQuery(lagging), 'NO_QUORUM')
  })
})

describe('a node that lacks an index', () => {
  let kv: Client
  let lagging: RigNode

  /** Holds the builds of the node after their first page, until the result is called. */
  function stallBuilds({ node: { pacer } }: RigNode): () => void {
    let resume!: () => void
    const resumed = new Promise<void>((resolve) => (resume = resolve))
    const pace = pacer.pace.bind(pacer)
    pacer.pace = (job, amount) => (job === 'indexBuild' ? resumed : pace(job, amount))
    return resume
  }

  async function assertQueriesWork(): Promise<void> {
    // Long enough for two rounds of leader balancing.
    for (let i = 0; i < 24; i++) {
      const options = { equals: [7], limit: 1, timeoutMs: 1_000 }
      assert.equal((await run(kv.query('c', 'n', options))).rows.length, 1)
      await cluster.time.pass(500)
    }
    assert.equal(leaderships(lagging), 0)
  }

  const leadsAgain = (): Promise<void> =>
    cluster.time.until(() => leaderships(lagging) > 0, 'a leadership', 30_000)

  beforeEach(async () => {
    const settings = { initialShards: 6, diskReserve: RESERVE }
    cluster = await RigCluster.started({ nodes: 3, spreadLeaders: true, settings })
    kv = await new RigSdk(cluster).connect('ada')
    lagging = cluster.node(3)
    // Too many for a query without the index, and for one page of a build.
    for (const part of [0, 1, 2, 3]) {
      await run(
        kv.transact((tx) => {
          for (let n = 0; n < 520; n++) tx.put(`c:{${part}}${n}`, { n })
        }),
      )
    }
    // The heads reach the engine.
    await cluster.time.pass(5_000)
    await leadsAgain()
  })

  afterEach(() => cluster.assertHealthy())

  it('leads no shard after its return, until it has built the index', async () => {
    await run(lagging.shutDown())
    await define(cluster.node(1))
    await cluster.time.pass(1_000)
    await cluster.start(lagging.id)
    const resume = stallBuilds(lagging)
    await assertQueriesWork()
    resume()
    await leadsAgain()
  })

  it('keeps its leaderships while all nodes build, but not long after the others finish', async () => {
    const before = cluster.running.map(leaderships)
    const resumes = cluster.running.map(stallBuilds)
    await define(cluster.node(1))
    await cluster.time.pass(4_000)
    for (const resume of resumes.slice(0, 2)) resume()
    await cluster.time.pass(1_500)
    assert.deepEqual(cluster.running.map(leaderships), before)
    await cluster.time.pass(3_000)
    await assertQueriesWork()
  })

  it('gives up its leaderships, reports a problem and frees space while its build is paused', async () => {
    await define(cluster.node(1), 'old')
    await cluster.time.pass(1_000)
    lagging.reportedFreeBytesMax = 1.25 * RESERVE
    await define(cluster.node(1))
    await cluster.time.pass(2_000)
    await run(kv.dropIndex('c', 'old'))
    await assertQueriesWork()
    assert.deepEqual(lagging.node.store.keyIndex.fields.uncompacted, [])
    const { problems } = await run(new RigAdmin(cluster).call('Status'))
    assert.deepEqual(
      problems.filter(({ kind }) => kind === 'index-paused').map(({ node }) => node),
      [lagging.id],
    )
    lagging.reportedFreeBytesMax = Infinity
    await leadsAgain()
    assert.equal(await errorOfQuery(lagging), undefined)
  })
})
