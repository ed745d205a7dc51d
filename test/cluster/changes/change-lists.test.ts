/** Catching up from garbage lists in a cluster whose replicas are split and replaced. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { DEFAULT_KEYSPACE, timestamp, type Key, type ShardId } from '../../../src/base/ids.ts'
import { readChangePage } from '../../../src/server/store/replica/read/changes-page.ts'
import { ExportSearches } from '../../../src/server/store/replica/read/export-searches.ts'
import type { ChangesPosition } from '../../../src/shard/reads/changes.ts'
import { joinedEngine } from '../../../src/server/store/engine/joined-engine.ts'
import { RigCluster, type RigOptions } from '../rig/rig-cluster.ts'
import type { RigNode } from '../rig/rig-node.ts'
import { beginSplit, splitShard } from '../rig/split-shard.ts'

describe('the change index of a replica', () => {
  let cluster: RigCluster
  let shard: ShardId
  let since: number

  async function start({ settings, ...options }: Partial<RigOptions> = {}): Promise<void> {
    const all = { initialShards: 1, ...settings }
    cluster = await RigCluster.started({ nodes: 3, ...options, settings: all })
    ;[shard] = cluster.shards as [ShardId]
    await cluster.time.pass(5_000)
    since = await cluster.waitFor(cluster.client(1).put('start', 'v'))
  }

  afterEach(() => {
    sinon.restore()
    cluster.assertHealthy()
  })

  /** Creates keys, and waits until the engines have them. */
  async function create(prefix: string, count: number, value = 'v'): Promise<string[]> {
    const keys = Array.from({ length: count }, (_, i) => `${prefix}-${i}`)
    const client = cluster.client(cluster.running[0]!.id)
    for (const key of keys) await cluster.waitFor(client.put(key, value))
    await cluster.time.pass(3_000)
    return keys
  }

  /** The keys that changed in the node's replicas, and whether all were found through lists. */
  async function search(node: RigNode, from = since): Promise<{ keys: string[]; listed: boolean }> {
    const engine = joinedEngine(node.directory.engine)
    const keys: string[] = []
    const searches = new ExportSearches()
    let listed = true
    for (const { machine } of node.node.store.replicas()) {
      const { range } = machine.descriptor
      const filter = { keyspace: DEFAULT_KEYSPACE, range, start: '' as Key, end: '' as Key }
      const plan = machine.planChanges(filter, timestamp(from), undefined)
      listed &&= plan.kind === 'plan' && plan.lists !== undefined
      let next: ChangesPosition | undefined
      do {
        const query = { filter, since: timestamp(from), from: next, maxBytes: 10_000 }
        const page = await cluster.waitFor(readChangePage(machine, engine, searches, query))
        if (page.kind !== 'page') assert.fail('the history is too old')
        keys.push(...page.changes.map(({ key }) => key))
        next = page.next
      } while (next !== undefined)
    }
    return { keys: keys.sort(), listed }
  }

  it('covers the time before repeated splits and a restart', async () => {
    await start()
    const keys = await create('a', 30)
    const child = await splitShard(cluster, shard)
    keys.push(...(await create('b', 30)))
    await splitShard(cluster, child)
    await cluster.time.pass(5_000)
    cluster.crash(2)
    await cluster.start(2)
    await cluster.ready()
    await cluster.time.pass(5_000)
    keys.sort()
    for (const node of cluster.running) assert.deepEqual(await search(node), { keys, listed: true })
  })

  it('is not trusted if the parent dropped the keyspace before its lists were copied', async () => {
    await start()
    const keys = (await create('a', 30)).sort()
    const node = cluster.node(1)
    const child = await beginSplit(cluster, shard)
    await cluster.time.until(() => node.node.store.replica(child) !== undefined, 'the child')
    const { machine } = node.node.store.replica(child)!
    assert.deepEqual(machine.inherits, [shard])
    sinon.stub(node.node.store.replica(shard)!.machine, 'wasDropped').returns(true)
    await cluster.time.until(() => machine.inherits.length === 0, 'the copy')
    sinon.restore()
    await cluster.time.pass(5_000)
    assert.deepEqual(await search(node), { keys, listed: false })
    const later = await cluster.waitFor(cluster.client(1).put('later', 'v'))
    assert.deepEqual(await search(node, later), { keys: [], listed: true })
  })

  it('arrives with a snapshot', async () => {
    await start({
      settings: { logFileSize: 2 ** 16, logMax: 2 ** 17, checkpointInterval: '500ms' },
    })
    const { node: leader } = cluster.leader(shard)
    const follower = cluster.running.find(({ id }) => id !== leader.id && id !== 1)!
    const { segment } = follower.node.store.replica(shard)!.machine
    cluster.crash(follower.id)
    const keys = (await create('a', 200, '.'.repeat(2000))).sort()
    await cluster.start(follower.id)
    await cluster.assertEqualReplicas(shard)
    assert.notEqual(follower.node.store.replica(shard)!.machine.segment, segment)
    assert.deepEqual(await search(follower), { keys, listed: true })
  })
})
