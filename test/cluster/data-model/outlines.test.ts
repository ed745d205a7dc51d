/** Which requests read the large table, counted at the engines of all nodes. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { BackupClient } from '../../../src/client/api/admin/backup-client.ts'
import { json, type RingKv } from '../../../src/client/index.ts'
import { TABLE, tableBounds } from '../../../src/shard/rows/keys.ts'
import { MemoryReader } from '../../storage/memory/memory-engine.ts'
import { FIELD_ROWS, IndexedData } from '../rig/indexed-data.ts'
import { exportAll, rigTransport } from '../rig/rig-backup.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

const valueOf = (letter: string): string => letter.repeat(3000)
/** Exceeds the delays of apply and of the engine's writes. */
const WRITTEN_MS = 4_000
const RETENTION_MS = 20_000

async function evict(cluster: RigCluster): Promise<void> {
  await cluster.time.pass(WRITTEN_MS)
  for (const { node } of cluster.running)
    for (const { machine } of node.store.replicas()) machine.internals.heads.evict(Infinity)
}

async function shortenRetention(cluster: RigCluster): Promise<void> {
  const { placement } = cluster.node(1).node.membership
  const unchanged = { id: 0, policy: undefined, quotaBytes: undefined }
  for (const command of [
    { kind: 'set-settings', changes: { transactionLifetimeMs: RETENTION_MS } },
    { kind: 'alter-keyspace', name: 'default', retentionMs: RETENTION_MS, ...unchanged },
  ] as const)
    assert.notEqual((await cluster.waitFor(placement.propose(command))).kind, 'error')
}

describe('large values with outlines', () => {
  let cluster: RigCluster
  let kv: RingKv
  let keys: string[]
  let contexts: Uint8Array[]
  let round = 0
  let gets: sinon.SinonSpy<Parameters<MemoryReader['multiGet']>>
  let scans: sinon.SinonSpy<Parameters<MemoryReader['iterate']>>

  before(async () => {
    cluster = await RigCluster.started({ nodes: 3, settings: { initialShards: 2 } })
    await shortenRetention(cluster)
    kv = await new RigSdk(cluster).connect('ada')
    await cluster.time.pass(WRITTEN_MS)
  })

  beforeEach(async () => {
    round++
    keys = Array.from({ length: 8 }, (_, i) => `${round}:{tag-${i % 4}}${i}`)
    await each((key) => kv.put(key, valueOf('a')))
    contexts = (await cluster.waitFor(kv.getMany(keys))).map((entry) => entry!.context)
    await cluster.time.pass(WRITTEN_MS)
    gets = sinon.spy(MemoryReader.prototype, 'multiGet')
    scans = sinon.spy(MemoryReader.prototype, 'iterate')
  })

  afterEach(() => {
    sinon.restore()
    cluster.assertHealthy()
  })

  const each = <Result>(run: (key: string, i: number) => Promise<Result>) =>
    cluster.waitFor(Promise.all(keys.map(run)))

  function forgetReads(): void {
    gets.resetHistory()
    scans.resetHistory()
  }

  function readsOf(table: keyof typeof TABLE): number {
    const read = [...gets.args.flatMap(([some]) => some), ...scans.args.map(([{ gte }]) => gte)]
    return read.filter((key) => key[0] === TABLE[table]).length
  }

  async function assertNoValueRead(): Promise<void> {
    await cluster.time.pass(WRITTEN_MS)
    assert.equal(readsOf('large'), 0)
  }

  async function collect<Item>(items: AsyncIterable<Item>, count = Infinity): Promise<Item[]> {
    const all: Item[] = []
    for await (const item of items) if (all.push(item) === count) break
    return all
  }

  const writes: Record<string, [value: string | undefined, () => Promise<unknown>]> = {
    'a put': [valueOf('b'), () => each((key) => kv.put(key, valueOf('b')))],
    'a put with a context': [
      'b',
      () => each((key, i) => kv.put(key, 'b', { context: contexts[i]! })),
    ],
    'a delete': [undefined, () => each((key) => kv.delete(key))],
    'a delete of a prefix': [undefined, () => cluster.waitFor(kv.deletePrefix(`${round}:`))],
    'a transaction across shards': [
      valueOf('b'),
      () => cluster.waitFor(kv.transact((tx) => keys.forEach((key) => tx.put(key, valueOf('b'))))),
    ],
    'a transaction with a condition': [
      undefined,
      () =>
        each((key) =>
          kv.transactOnce({ compare: [{ key, exists: true }], then: [{ op: 'delete', key }] }),
        ),
    ],
  }

  for (const isCached of [true, false]) {
    describe(isCached ? 'that are cached' : 'that are not cached', () => {
      beforeEach(async () => {
        if (!isCached) await evict(cluster)
        forgetReads()
      })

      for (const [what, [value, write]] of Object.entries(writes)) {
        it(`are not read by ${what}`, async () => {
          await write()
          await assertNoValueRead()
          assert(isCached || readsOf('heads') > 0)
          await evict(cluster)
          assert.deepEqual(
            await each((key) => kv.getString(key)),
            keys.map(() => value),
          )
        })
      }

      for (const writesToo of [true, false]) {
        it(`are not read to validate a transaction that ${writesToo ? 'writes' : 'only reads'}`, async () => {
          let tries = 0
          await cluster.waitFor(
            kv.transact(async (tx) => {
              tries++
              for (const key of keys) await tx.get(key)
              for (const { node } of isCached ? [] : cluster.running)
                for (const { machine } of node.store.replicas())
                  machine.internals.heads.evict(Infinity)
              forgetReads()
              if (writesToo) tx.put(`${round}-other`, 'small')
            }),
          )
          await assertNoValueRead()
          assert(tries === 1 && (isCached || readsOf('heads') >= keys.length))
        })
      }

      it('are not read by a count or a scan of keys', async () => {
        const prefix = `${round}:`
        assert.equal(await cluster.waitFor(kv.count({ prefix })), keys.length)
        for (const order of ['key', 'ring'] as const) {
          const rows = await cluster.waitFor(collect(kv.scan({ prefix, order, keysOnly: true })))
          assert.deepEqual(rows.map(({ key }) => key).sort(), keys.toSorted())
        }
        await assertNoValueRead()
      })

      it('are read by a get only if they are not cached', async () => {
        await each(async (key) => assert.equal(await kv.getString(key), valueOf('a')))
        assert.equal(readsOf('large'), isCached ? 0 : keys.length)
      })
    })
  }

  it('are read by a get, a condition and a conflict when only the outline is cached', async () => {
    await each((key) => kv.put(key, valueOf('b')))
    await evict(cluster)
    await each((key) => kv.transactOnce({ compare: [{ key, exists: true }], then: [] }))
    await assertNoValueRead()
    assert.equal(await cluster.waitFor(kv.getString(keys[0]!)), valueOf('b'))
    const compared = kv.transactOnce({
      compare: [{ key: keys[1]!, is: '=', value: valueOf('b') }],
      then: [],
    })
    assert.equal((await cluster.waitFor(compared)).succeeded, true)
    const stale = kv.put(keys[2]!, 'c', { context: contexts[2]!, onConflict: 'abort' })
    const [conflict] = await new RigSdk(cluster).conflictsOf(stale)
    assert.equal(conflict!.theirs!.value, valueOf('b'))
  })

  it('are there for readers of the past before the batch that supersedes them', async () => {
    await evict(cluster)
    const prefix = `${round}:`
    const at = Math.max(...cluster.running.map(({ node }) => node.clock.now()))
    await cluster.time.pass(100)
    await each((key) => kv.put(key, valueOf('b')))
    const backup = new BackupClient([rigTransport(() => cluster.node(1))])
    const [got, scanned, exported] = await cluster.waitFor(
      Promise.all([
        kv.getMany(keys, { at }),
        collect(kv.scan({ prefix, at })),
        exportAll(backup, { keyspace: 1, at, maxBytes: 1 << 20 }),
      ]),
    )
    const isOutline = cluster.shards.flatMap((shard) =>
      [...cluster.leader(shard).replica.machine.internals.heads.dirty()].map((e) => !!e.outline),
    )
    assert.deepEqual(isOutline, Array(keys.length).fill(true))
    const old = keys.map(() => valueOf('a'))
    assert.deepEqual([got.map((row) => row!.value), scanned.map((row) => row.value)], [old, old])
    const own = exported.filter((row) => row.includes(`${prefix}{tag`))
    assert.equal(own.filter((row) => row.includes(valueOf('a'))).length, keys.length)
  })

  it('are not read when they expire and are collected', async () => {
    await cluster.waitFor(kv.deletePrefix(`${round}:`))
    await cluster.time.pass(5 * RETENTION_MS)
    const largeRows = async (): Promise<number> =>
      (await cluster.waitFor(cluster.node(1).directory.engine.iterate(tableBounds('large')))).length
    const before = await largeRows()
    await each((key) => kv.put(key, valueOf('b'), { ttlMs: 3 * WRITTEN_MS }))
    await evict(cluster)
    assert.equal(await largeRows(), before + keys.length)
    forgetReads()
    await cluster.time.pass(5 * RETENTION_MS)
    await assertNoValueRead()
    assert.equal(readsOf('heads'), 3 * keys.length)
    assert.equal(await largeRows(), before)
    for (const shard of cluster.shards) await cluster.assertEqualReplicas(shard)
  })
})

describe('large documents with outlines', () => {
  it('lose their index rows when they are deleted, replaced or collected', async () => {
    const rig = await IndexedData.started()
    const { cluster } = rig
    await shortenRetention(cluster)
    await rig.built('byState')
    await rig.written()
    const [deleted, replaced, expiring] = [['issue:1'], ['issue:2'], ['issue:3', 'issue:4']]
    const issue = { state: 'open', rank: 1, text: valueOf('a') }
    await rig.put([...deleted, ...replaced], () => issue)
    for (const key of expiring)
      await cluster.waitFor(rig.data.kv.put(key, json(issue), { ttlMs: 3 * WRITTEN_MS }))
    await evict(cluster)
    const large = cluster.node(1).directory.engine.iterate(tableBounds('large'))
    assert.equal((await cluster.waitFor(large)).length, 4)
    await rig.delete(deleted)
    await rig.put(replaced, () => ({ state: 'closed', rank: 2 }))
    const caching = rig.data.kv.transactOnce({
      compare: [{ key: 'issue:4', exists: true }],
      then: [],
    })
    await cluster.waitFor(caching)
    await cluster.time.pass(5 * RETENTION_MS)
    for (const { directory } of cluster.running)
      for (const bounds of [tableBounds('heads'), FIELD_ROWS])
        assert.equal((await cluster.waitFor(directory.engine.iterate(bounds))).length, 1)
    await rig.assertExactRows()
    await rig.assertFinds('byState', ['open', 'closed'])
  })
})
