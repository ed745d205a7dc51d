/** Old versions of a long list, read through every client API while the cluster changes. */
import assert from 'node:assert/strict'
import type { ShardId } from '../../../src/base/ids.ts'
import { BackupClient } from '../../../src/client/api/admin/backup-client.ts'
import type { Client } from '../../../src/client/api/client.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { DEFAULT_KEYSPACE_SPEC } from '../../../src/placement/state/keyspaces.ts'
import { checkShard } from '../../../src/server/services/admin/shard-checks.ts'
import { isDelta } from '../../../src/shard/rows/delta-rows.ts'
import { tableBounds } from '../../../src/shard/rows/keys.ts'
import type { ListValue } from '../../../src/versions/value.ts'
import { exportAll, opened, rigTransport, totalsOf } from '../rig/rig-backup.ts'
import { RigCluster, type RigOptions } from '../rig/rig-cluster.ts'
import type { RigNode } from '../rig/rig-node.ts'
import { RigSdk } from '../rig/rig-sdk.ts'
import { splitShard } from '../rig/split-shard.ts'

const KEY = 'list'
const element = (n: number): string => `${n}`.padEnd(1000, '.')

describe('a long list in a cluster', () => {
  let cluster: RigCluster
  let kv: Client
  let backup: BackupClient
  /** Every version, oldest first. */
  let versions: { timestamp: number; value: string[] }[]

  const run = <Value>(promise: Promise<Value>): Promise<Value> => cluster.waitFor(promise, 120_000)
  const shard = (): ShardId => cluster.running[0]!.shardOf(KEY)

  async function start({ settings, ...options }: Partial<RigOptions> = {}): Promise<void> {
    const all = { initialShards: 1, ...settings }
    cluster = await RigCluster.started({ nodes: 3, ...options, settings: all })
    kv = await new RigSdk(cluster).connect('ada')
    backup = new BackupClient([rigTransport(() => cluster.running[0]!)])
    await cluster.time.pass(5_000)
    // Large enough for a row of its own.
    const value = Array.from({ length: 70 }, (_, n) => element(n))
    versions = [{ timestamp: (await run(kv.put(KEY, value))).timestamp, value }]
  }

  afterEach(() => cluster.assertHealthy())

  /** Appends and removes the first element in turn, across several write batches. */
  async function edit(count: number): Promise<void> {
    for (let i = 0; i < count; i++) {
      const { value } = versions.at(-1)!
      const added = element(100 + versions.length)
      const appends = versions.length % 2 === 1
      const written = await run(
        appends ? kv.listAppend(KEY, [added]) : kv.listRemove(KEY, [value[0]!]),
      )
      versions.push({
        timestamp: written.timestamp,
        value: appends ? [...value, added] : value.slice(1),
      })
      if (i % 4 === 0) await cluster.time.pass(2_500)
    }
    await cluster.time.pass(3_000)
  }

  async function deltasOf({ directory }: RigNode): Promise<number> {
    const rows = await run(directory.engine.iterate(tableBounds('history')))
    return rows.filter(({ value }) => isDelta(value)).length
  }

  /** Strings of elements, so that a failure prints a short difference. */
  const brief = (version: { timestamp: number; value?: unknown }): string => {
    const elements = (version.value as string[]).map((text) =>
      text === element(parseInt(text)) ? parseInt(text) : text,
    )
    return `${version.timestamp}: ${elements.join()}`
  }

  function briefOfRow(row: Buffer): string {
    const { timestamp: at, value } = opened(row).version()
    return brief({ timestamp: at, value: (value as ListValue).value.map((one) => one.value) })
  }

  async function assertAllReadable(): Promise<void> {
    const expected = versions.map(brief)
    for (const [i, { timestamp: at }] of versions.entries()) {
      assert.equal(brief((await run(kv.get(KEY, { at })))!), expected[i])
      if (i % 10 !== 0 && i < versions.length - 1) continue
      assert.equal(brief((await run(kv.scan({ at }).next())).value!), expected[i])
      const rows = await run(exportAll(backup, { keyspace: 1, at }))
      assert.deepEqual(rows.map(briefOfRow), [expected[i]])
    }
    const history = await run(kv.history(KEY, { limit: 100 }))
    assert.deepEqual(history.versions.map(brief).reverse(), expected)
    const after = versions[0]!.timestamp
    const changes = await run(
      exportAll(backup, { keyspace: 1, after, at: versions.at(-1)!.timestamp }),
    )
    assert.deepEqual(changes.map(briefOfRow), expected.slice(1))
    const watch = kv.watch({ key: KEY, from: after })
    for (const next of expected.slice(1))
      assert.equal(brief((await run(watch.next())).value as never), next)
    await run(watch.return())
  }

  it('keeps every version through a split, a snapshot and the loss of its leader', async () => {
    await start({
      settings: { logFileSize: 2 ** 16, logMax: 2 ** 17, checkpointInterval: '500ms' },
    })
    const { context } = (await run(kv.get(KEY)))!
    await edit(10)
    await splitShard(cluster, shard())
    const leader = cluster.leader(shard()).node
    const follower = cluster.running.find(({ id }) => id !== leader.id)!
    const segmentOf = (): number => follower.node.store.replica(shard())!.machine.segment
    const before = segmentOf()
    cluster.crash(follower.id)
    await edit(62)
    // Rewrites of the same list fill the log.
    for (let i = 0; i < 6; i++) {
      const { value } = versions.at(-1)!
      versions.push({ timestamp: (await run(kv.put(KEY, value))).timestamp, value })
      await cluster.time.pass(1_000)
    }
    await cluster.start(follower.id)
    await cluster.assertEqualReplicas(shard())
    assert.notEqual(segmentOf(), before, 'no snapshot was sent')
    cluster.crash(leader.id)
    await cluster.start(leader.id)
    await cluster.ready()
    await edit(4)
    assert.equal(
      await deltasOf(follower),
      versions.length - 2,
      'all but the head and one full copy',
    )
    await assertAllReadable()

    const first = versions[0]!.value
    const merged = await run(
      kv.put(
        KEY,
        first.filter((_, i) => i !== 60),
        { context },
      ),
    )
    assert.deepEqual(
      merged.value,
      versions.at(-1)!.value.filter((text) => text !== first[60]),
    )
    const check = (id: number) =>
      run(checkShard(follower.node, new wire.CheckShardRequest({ shard: shard(), check: id })))
    const started = await check(0)
    await cluster.time.pass(5_000)
    const report = await check(started.check!)
    assert.deepEqual([report.state, report.versions], ['done', versions.length + 1])
    assert.deepEqual(report.differences ?? [], [])
  })

  it('returns the same element to a retried pop after later edits', async () => {
    await start()
    const client = cluster.client(1)
    const listPop = { header: client.header(), key: Buffer.from(KEY), count: 1 }
    const first = await run(client.ask({ listPop }))
    await edit(3)
    const again = await run(client.ask({ listPop }))
    assert.equal(first.written!.value!.list!.elements![0]!.string, element(0))
    assert.deepEqual(again.written!.value, first.written!.value)
  })

  it('returns the same list to a retry after later edits', async () => {
    await start()
    const client = cluster.client(1)
    const elements = [{ string: element(99) }]
    const listAppend = { header: client.header(), key: Buffer.from(KEY), elements }
    const first = await run(client.ask({ listAppend }))
    await edit(2)
    const again = await run(client.ask({ listAppend }))
    assert.equal(first.written!.value!.list!.elements!.length, 71)
    assert.deepEqual(again.written!.value, first.written!.value)
  })

  it('is imported only in its canonical encoding', async () => {
    await start()
    await edit(2)
    const asOf = versions.at(-1)!.timestamp
    const rows = await run(exportAll(backup, { keyspace: 1, at: asOf }))
    const rules = { ...DEFAULT_KEYSPACE_SPEC, label: 'import', asOf, lastSourceId: 1 }
    const { keyspace } = await run(backup.beginImport(rules))
    const notAscii = Buffer.from(rows[0]!).fill(0xff, rows[0]!.length - 1)
    await assert.rejects(run(backup.importRows(keyspace, notAscii)), { code: 'INVALID_ARGUMENT' })
    await run(backup.importRows(keyspace, rows[0]!))
    assert.deepEqual((await run(backup.finishImport(keyspace))).totals, totalsOf(rows))
  })
})
