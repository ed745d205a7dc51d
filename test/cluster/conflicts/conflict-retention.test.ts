/** The conflict log keeps the records of live keys, and no deleted or expired value for long. */
import assert from 'node:assert/strict'
import { RELEASE } from '../../../src/base/release.ts'
import type { Client } from '../../../src/client/api/client.ts'
import type { PlacementCommand } from '../../../src/placement/commands/command.ts'
import { servedWithRulesOf } from '../rig/releases.ts'
import { RigAdmin } from '../rig/rig-admin.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'
import { splitShard } from '../rig/split-shard.ts'

const RETENTION_MS = 30_000
/** The GC point lags by a safety margin and one step. */
const COLLECTED_MS = 15_000
const SECRET = 'XX00-1234-5678'

describe('a record in the conflict log', () => {
  let cluster: RigCluster
  let sdk: RigSdk
  let kv: Client

  const run = <Value>(promise: Promise<Value>) => cluster.waitFor(promise)
  const logged = async (key: string, keyspace = 'default') =>
    (await run(kv.conflicts(key, { keyspace }))).conflicts.length

  async function administer(command: object): Promise<void> {
    const reply = cluster.node(1).node.membership.placement.propose(command as PlacementCommand)
    assert.notEqual((await run(reply)).kind, 'error')
  }

  async function start(release = RELEASE): Promise<void> {
    cluster = await RigCluster.started({ nodes: 3, seed: 54, release })
    await administer({ kind: 'set-settings', changes: { transactionLifetimeMs: 1_000 } })
    await administer({ kind: 'alter-keyspace', name: 'default', id: 0, retentionMs: RETENTION_MS })
    sdk = new RigSdk(cluster)
    kv = await sdk.connect('ada')
  }
  afterEach(() => cluster.assertHealthy())

  /** The number of nodes that have `text` in any row of their engine. */
  async function nodesWith(text: string): Promise<number> {
    let count = 0
    for (const { node, directory } of cluster.running) {
      await run(node.driver.pump.caughtUp())
      const rows = await run(directory.engine.iterate({ gte: Buffer.of(0), lt: Buffer.of(0xff) }))
      if (rows.some(({ value }) => value.includes(text))) count++
    }
    return count
  }

  /** Logs a rejected value, and writes no version that would become garbage. */
  const reject = (key: string, value: string, keyspace = 'default') =>
    sdk.conflictsOf(kv.put(key, value, { keyspace, context: Buffer.from('damaged') }))

  it('ends one retention after its value was deleted or has expired, in reads and on disk', async () => {
    await start()
    const late: (() => Promise<unknown>)[] = []
    const keys = ['deleted', 'expired', 'recreated']
    for (const key of keys) {
      const ttl = key === 'expired' ? { ttlMs: 500 } : {}
      const options = { ...ttl, context: (await run(kv.put(key, { SECRET }, ttl))).context! }
      for (const name of ['a', 'b']) await run(kv.put(key, { SECRET, [name]: 'x' }, options))
      if (key !== 'expired') await run(kv.delete(key))
      if (key === 'recreated') await run(kv.put(key, { other: 'customer' }))
      late.push(() => sdk.conflictsOf(kv.put(key, { SECRET, c: 'x' }, options)))
    }
    await cluster.time.pass(RETENTION_MS - 3000)
    for (const write of late) await write()
    await reject('recent', 'a recent value')
    for (const key of keys) assert.equal(await logged(key), 2, key)
    assert.equal(await nodesWith(SECRET), 3)

    await cluster.time.pass(4000)
    for (const key of keys) assert.equal(await logged(key), 0, key)
    await cluster.time.pass(COLLECTED_MS)
    assert.equal(await nodesWith(SECRET), 0)
    assert.equal(await logged('recent'), 1)
    for (const shard of cluster.shards) await cluster.assertEqualReplicas(shard)
  })

  it('of a late edit of a deleted value ends, although the key has a new one', async () => {
    await start()
    const keys = ['offline', 'lww', 'online']
    for (const key of keys) await run(kv.put(key, { SECRET }))
    const { context } = (await run(kv.get('online')))!
    const sessions = (['auto', 'lww'] as const).map((onConflict, at) => {
      const session = kv.offlineSession({ wallMicros: () => cluster.time.nowMs * 1000 })
      return { session, onConflict, key: keys[at]! }
    })
    for (const { session, onConflict, key } of sessions) {
      await run(session.fetch(kv, [key]))
      session.put(key, { SECRET, note: 'late' }, { onConflict })
    }
    await cluster.time.pass(1000)
    for (const key of keys) await run(kv.delete(key))
    await cluster.time.pass(RETENTION_MS - 5000)
    for (const key of keys) await run(kv.put(key, { other: 'customer' }))
    // History no longer has the base.
    await cluster.time.pass(5000 + COLLECTED_MS)
    await sdk.conflictsOf(sessions[0]!.session.commit(kv))
    await run(sessions[1]!.session.commit(kv))
    await sdk.conflictsOf(kv.put('online', { SECRET, note: 'late' }, { context }))
    for (const key of keys) assert.equal(await logged(key), 1, key)

    await cluster.time.pass(RETENTION_MS + COLLECTED_MS)
    for (const key of keys) assert.equal(await logged(key), 0, key)
    assert.equal(await nodesWith(SECRET), 0)
  })

  it('stays while its key lives, also after restarts, and ends when it no longer does', async () => {
    await start()
    const ENDINGS: Record<string, (key: string) => Promise<unknown>> = {
      deleted: (key) => kv.delete(key),
      expired: (key) => kv.put(key, 'brief', { ttlMs: 100 }),
      recreated: async (key) => [await kv.delete(key), await kv.put(key, 'new')],
      replaced: (key) =>
        kv.transactOnce({
          then: [key, 'a', 'b', 'c'].flatMap((each) => [
            { op: 'delete', key: each } as const,
            { op: 'put', key: each, value: 'new' } as const,
          ]),
        }),
      transacted: (key) => kv.transact((tx) => [key, 'a', 'b', 'c'].map((each) => tx.delete(each))),
    }
    const keys = [...Object.keys(ENDINGS), 'lives']
    for (const key of keys) {
      await run(kv.put(key, 'first'))
      await reject(key, key === 'lives' ? 'kept' : SECRET)
      await run(kv.put(key, 'second'))
    }
    await run(kv.put('rotated', 'first'))
    const brief = { context: Buffer.from('damaged'), ttlMs: 100 }
    await sdk.conflictsOf(kv.put('rotated', 'a password', brief))
    await cluster.time.pass(RETENTION_MS + COLLECTED_MS)
    assert.deepEqual([await logged('rotated'), await nodesWith('a password')], [0, 0])
    for (const id of [1, 2, 3]) await cluster.install(id, RELEASE)
    for (const key of keys) assert.equal(await logged(key), 1, key)
    await cluster.time.pass(COLLECTED_MS)
    assert.equal(await nodesWith(SECRET), 3)

    for (const [key, end] of Object.entries(ENDINGS)) await run(end(key))
    await cluster.time.pass(RETENTION_MS + 1000)
    for (const key of keys) assert.equal(await logged(key), key === 'lives' ? 1 : 0, key)
    await cluster.time.pass(COLLECTED_MS + 10_000)
    assert.deepEqual([await nodesWith(SECRET), await nodesWith('kept')], [0, 3])
    for (const { node } of cluster.running)
      for (const { machine } of node.store.replicas())
        assert([...machine.conflictsDue.values()].every((due) => due === Infinity))
  })

  /** The number of records of each key in the cluster's list of conflicts. */
  async function listed(): Promise<Record<string, number>> {
    const { keys } = await run(new RigAdmin(cluster).call('ListConflicts', { limit: 100 }))
    return Object.fromEntries(
      keys.map(({ key, count }) => [Buffer.from(key!.key!).toString(), count!]),
    )
  }

  for (const restarts of [false, true]) {
    it(`is listed for as long as its key shows it${restarts ? ', with no head in memory' : ''}`, async () => {
      await start()
      const keys = ['absent', 'brief', 'deleted', 'recreated', 'lives', 'twice']
      for (const key of ['deleted', 'recreated', 'lives']) await run(kv.put(key, 'first'))
      for (const key of keys) {
        const ttl = key === 'brief' ? { ttlMs: 100 } : {}
        await sdk.conflictsOf(kv.put(key, 'x', { context: Buffer.from('damaged'), ...ttl }))
      }
      await run(kv.put('brief', 'lives on'))
      await run(kv.delete('deleted'))
      await run(kv.delete('recreated'))
      await run(kv.put('recreated', 'new'))
      const ended = cluster.time.nowMs + RETENTION_MS + 200
      assert.deepEqual(await listed(), Object.fromEntries(keys.map((key) => [key, 1])))
      await reject('other', 'x')
      await cluster.time.pass(1000)
      await reject('twice', 'y')
      if (restarts) for (const id of [1, 2, 3]) await cluster.install(id, RELEASE)
      assert(cluster.time.nowMs < ended)
      await cluster.time.pass(ended - cluster.time.nowMs)

      const expected = { lives: 1, twice: 1 }
      assert.deepEqual(await listed(), expected)
      for (const key of keys) assert.equal(await logged(key), expected[key] ?? 0, key)
    })
  }

  it('of a live key is listed behind any number of shards whose records have ended', async () => {
    await start()
    const [live, ...others] = keysOfShards(cluster).values()
    await run(kv.put(live!, 'first'))
    for (const key of [live!, ...others]) await reject(key, 'x')
    await cluster.time.pass(RETENTION_MS + 200)
    const names: string[] = []
    for (const { node } of cluster.running) {
      const { conflicts } = await run(node.diagnostics.inspect({ conflicts: { limit: 1 } }))
      names.push(...conflicts!.keys!.map(({ key }) => Buffer.from(key!.key!).toString()))
    }
    assert(others.length > 0)
    assert.deepEqual(names, [live])
  })

  it('that has outlived the retention ends on both sides of a later split', async () => {
    await start()
    const keys = Array.from({ length: 24 }, (_, at) => `customer:${at}`)
    for (const key of keys) {
      await run(kv.put(key, 'first'))
      await reject(key, SECRET)
    }
    await cluster.time.pass(RETENTION_MS + COLLECTED_MS)
    await splitShard(cluster, cluster.shards[0]!)
    await cluster.time.pass(COLLECTED_MS)
    for (const key of keys) assert.equal(await logged(key), 1, key)

    await run(kv.deletePrefix('customer:'))
    await cluster.time.pass(RETENTION_MS + COLLECTED_MS)
    assert.equal(await nodesWith(SECRET), 0)
  })

  it('lasts for the retention of its own keyspace, and ends when that is dropped', async () => {
    await start()
    await administer({
      kind: 'create-keyspace',
      at: cluster.node(1).node.clock.peek(),
      name: 'long',
      partition: { kind: 'key' },
      policy: 'auto',
      retentionMs: 3_600_000,
      quotaBytes: 0,
    })
    await reject('key', 'kept for long', 'long')
    await reject('key', SECRET)
    await cluster.time.pass(RETENTION_MS + COLLECTED_MS)
    assert.deepEqual([await logged('key'), await nodesWith(SECRET)], [0, 0])
    assert.deepEqual([await logged('key', 'long'), await nodesWith('kept for long')], [1, 3])
    await administer({
      kind: 'drop-keyspace',
      at: cluster.node(1).node.clock.peek(),
      name: 'long',
      id: 0,
    })
    await cluster.time.pass(5000)
    assert.equal(await nodesWith('kept for long'), 0)
  })

  it('from cluster version 14 is hidden at once, and deleted after the upgrade', async () => {
    await start(servedWithRulesOf(14))
    await reject('old', SECRET)
    await run(kv.put('lives', 'a'))
    await reject('lives', 'kept')
    await cluster.time.pass(RETENTION_MS + COLLECTED_MS)
    assert.deepEqual([await logged('old'), await nodesWith(SECRET)], [0, 3])
    for (const id of [1, 2, 3]) await cluster.install(id, RELEASE)
    await cluster.time.pass(2 * COLLECTED_MS)
    assert.deepEqual([await nodesWith(SECRET), await logged('lives')], [0, 1])
  })
})
