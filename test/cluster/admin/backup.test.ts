/** The nodes' part of backup and restore: exports, imports, hidden keyspaces and protection. */
import assert from 'node:assert/strict'
import { ByteWriter } from '../../../src/base/bytes.ts'
import type { ErrorCode } from '../../../src/base/errors.ts'
import { keyspaceId, timestamp, TOKEN_END, type Key } from '../../../src/base/ids.ts'
import { BackupClient } from '../../../src/client/api/admin/backup-client.ts'
import { OfflineSession, type Client } from '../../../src/client/api/client.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { DEFAULT_KEYSPACE_SPEC } from '../../../src/placement/state/keyspaces.ts'
import {
  createKeyspace,
  dropKeyspace,
  renameKeyspace,
} from '../../../src/server/services/admin/keyspaces.ts'
import { checkShard } from '../../../src/server/services/admin/shard-checks.ts'
import { internalCall, type CommandOutcome } from '../../../src/server/common/calls/calls.ts'
import type { Command } from '../../../src/shard/messages/command.ts'
import { tableBounds } from '../../../src/shard/rows/keys.ts'
import { blindVersion } from '../../../src/versions/evaluate.ts'
import { writeRow } from '../../../src/versions/row-block.ts'
import { withLargeFrom } from '../rig/releases.ts'
import { exportAll, liveAt, opened, rigTransport, rowsOf, totalsOf } from '../rig/rig-backup.ts'
import { RigCluster, type RigOptions } from '../rig/rig-cluster.ts'
import { RigOperator } from '../rig/rig-operator.ts'
import { RigSdk } from '../rig/rig-sdk.ts'
import { splitShard } from '../rig/split-shard.ts'

const RING = { start: 0, end: TOKEN_END }
const RETENTION_MS = 10_000

class Setup {
  readonly cluster: RigCluster
  readonly sdk: RigSdk
  readonly kv: Client
  readonly backup: BackupClient

  private constructor(cluster: RigCluster, sdk: RigSdk, kv: Client) {
    this.cluster = cluster
    this.sdk = sdk
    this.kv = kv
    this.backup = new BackupClient([rigTransport(() => cluster.running[0]!)])
  }

  static async started(options: Partial<RigOptions> = {}): Promise<Setup> {
    const cluster = await RigCluster.started({ nodes: 3, ...options })
    const changes = { transactionLifetimeMs: RETENTION_MS }
    const { placement } = cluster.node(1).node.membership
    await cluster.waitFor(placement.propose({ kind: 'set-settings', changes }))
    const sdk = new RigSdk(cluster)
    return new Setup(cluster, sdk, await sdk.connect('ada'))
  }

  get node() {
    return this.cluster.running[0]!.node
  }

  get now(): number {
    return Math.max(...this.cluster.running.map(({ node }) => node.clock.now()))
  }

  run<Value>(promise: Promise<Value>): Promise<Value> {
    return this.cluster.waitFor(promise, 120_000)
  }

  async rejects(promise: Promise<unknown>, code: ErrorCode, message = /./): Promise<void> {
    const error = await this.sdk.errorOf(promise)
    assert.equal(error.code, code, error.message)
    assert.match(error.message, message)
  }

  async create(name: string): Promise<number> {
    const request = new wire.CreateKeyspaceRequest({ name, retentionMs: RETENTION_MS })
    return (await this.run(createKeyspace(this.node, request))).id!
  }

  async fill(count: number, keyspace = 'default'): Promise<void> {
    const put = (i: number) => this.kv.put(`key-${i}`, `value ${i}`.repeat(1 + i), { keyspace })
    await this.run(Promise.all(Array.from({ length: count }, (_, i) => put(i))))
  }

  snapshot(at = this.now, keyspace = 1): Promise<Buffer[]> {
    return this.run(exportAll(this.backup, { keyspace, at, maxBytes: 500 }))
  }

  async begin(asOf: number, label = 'import'): Promise<number> {
    const rules = { ...DEFAULT_KEYSPACE_SPEC, retentionMs: RETENTION_MS }
    const info = await this.run(this.backup.beginImport({ ...rules, label, asOf, lastSourceId: 1 }))
    return info.keyspace
  }

  async restore(rows: Buffer[], asOf: number, name: string, replacedName = ''): Promise<number> {
    const keyspace = await this.begin(asOf)
    await this.run(this.backup.importRows(keyspace, Buffer.concat(rows)))
    await this.publish(keyspace, rows, name, replacedName)
    return keyspace
  }

  async publish(keyspace: number, rows: Buffer[], name: string, replacedName = ''): Promise<void> {
    const { totals, finishedAt } = await this.run(this.backup.finishImport(keyspace))
    assert.deepEqual(totals, totalsOf(rows))
    await this.run(
      this.backup.call('PublishImports', {
        keyspaces: [{ keyspace, name, replacedName, finishedAt }],
      }),
    )
  }

  usageOf(id: number): { keys: number; bytes: number } {
    const uses = this.cluster.shards
      .flatMap((shard) => [...this.cluster.leader(shard).replica.machine.usage()])
      .filter(({ keyspace }) => keyspace === id)
    const sum = (field: 'keys' | 'bytes') => uses.reduce((total, use) => total + use[field], 0)
    return { keys: sum('keys'), bytes: sum('bytes') }
  }

  /** Submits a command to the leader of the first shard, as a delayed message would. */
  deliver(command: Command): Promise<CommandOutcome> {
    const { replica } = this.cluster.leader(this.cluster.shards[0]!)
    const call = internalCall(command, replica.descriptor.epoch.range, () => undefined)
    return this.run(new Promise((onOutcome) => replica.submit({ ...call, onOutcome })))
  }

  async assertConsistent(): Promise<void> {
    for (const shard of this.cluster.shards) await this.cluster.assertEqualReplicas(shard)
    this.cluster.assertHealthy()
  }
}

function rowOf(key: string, text: string | undefined, at: number, expiry = 0): Buffer {
  const value = text === undefined ? undefined : ({ type: 'string', value: text } as const)
  const writer = new ByteWriter()
  writeRow(
    writer,
    key as Key,
    blindVersion(undefined, value, timestamp(expiry), timestamp(at), '', ''),
  )
  return Buffer.from(writer.finish())
}

describe('an export', () => {
  it('returns the same snapshot after overwrites, flushes, a split and a node failure', async () => {
    const s = await Setup.started({ release: withLargeFrom(200) })
    await s.fill(60)
    await s.run(s.kv.delete('key-1'))
    await s.run(s.kv.put('brief', 'x', { ttlMs: 1000 }))
    const at = s.now
    const rows = await s.snapshot(at)
    assert.equal(rows.length, 60)
    const first = await s.run(s.backup.exportPage({ keyspace: 1, range: RING, at, maxBytes: 500 }))
    await s.fill(80)
    assert.deepEqual(await s.snapshot(at), rows)
    await s.cluster.time.pass(5_000)
    await splitShard(s.cluster, s.cluster.shards[0]!)
    s.cluster.crash(1)
    await s.cluster.ready()
    const rest = await s.run(s.backup.exportPage({ keyspace: 1, range: RING, at, ...first }))
    assert.equal(rest.cursor, undefined)
    assert.deepEqual(rowsOf(Buffer.concat([first.block, rest.block])), rows)
    assert.deepEqual(await s.run(s.backup.totals({ keyspace: 1, range: RING, at })), totalsOf(rows))
    assert.equal((await s.snapshot()).length, 80, 'the expired key is not live')
  })

  it('is served by local followers once its timestamp is closed', async () => {
    const s = await Setup.started()
    await s.fill(20)
    const at = s.now
    const rows = await s.snapshot(at)
    await s.cluster.time.pass(2_000)
    s.cluster.crash(2)
    s.cluster.crash(3)
    assert.deepEqual(await s.snapshot(at), rows)
  })

  it('returns every version of an interval once, including deletes', async () => {
    const s = await Setup.started()
    await s.fill(10)
    const after = s.now
    const base = await s.snapshot(after)
    const versions: number[] = []
    for (let i = 0; i < 30; i++) versions.push((await s.run(s.kv.increment('hot'))).timestamp)
    await s.run(s.kv.delete('key-3'))
    const at = s.now
    await s.run(s.kv.put('later', 'x'))
    for (const pauseMs of [0, 5_000]) {
      await s.cluster.time.pass(pauseMs)
      const changes = await s.run(exportAll(s.backup, { keyspace: 1, after, at, maxBytes: 100 }))
      const hot = changes.map(opened).filter(({ key }) => key === 'hot')
      assert.deepEqual(
        hot.map((row) => row.timestamp),
        versions,
      )
      assert.equal(changes.length, 31)
      assert.deepEqual(totalsOf(liveAt([...base, ...changes], at)), totalsOf(await s.snapshot(at)))
    }
  })

  it('waits for a prepared transaction that commits at or below its timestamp', async () => {
    const s = await Setup.started()
    const keys = Array.from({ length: 12 }, (_, i) => `key-${i}`)
    const then = keys.map((key) => ({ op: 'put', key, value: 'x' }) as const)
    const { timestamp: at } = await s.run(s.kv.transactOnce({ then }))
    assert.equal((await s.snapshot(at)).length, keys.length)
  })

  it('does not continue across the recovery of a shard that lost its quorum', async () => {
    const s = await Setup.started({ settings: { initialShards: 1, nodeDownAfter: '10s' } })
    await s.fill(3)
    const before = await s.run(s.backup.metadata())
    s.cluster.crash(2)
    s.cluster.crash(3)
    const operator = new RigOperator(s.cluster)
    await operator.recoverPlacement(s.cluster.node(1))
    await operator.recoverShard(s.cluster.shards[0]!)
    await s.cluster.ready()
    const { at, lineage } = await s.run(s.backup.metadata({ after: before.at }))
    assert.notEqual(lineage, before.lineage)
    const changes = exportAll(s.backup, { keyspace: 1, after: before.at, at })
    await s.rejects(changes, 'SNAPSHOT_TOO_OLD', /recovered from a lost quorum/)
    assert.equal((await s.snapshot()).length, 3)
  })

  it('rejects bad ranges, foreign cursors, unknown keyspaces and future timestamps', async () => {
    const s = await Setup.started()
    await s.fill(30)
    const query = { keyspace: 1, range: RING, at: s.now, maxBytes: 100 }
    const { cursor } = await s.run(s.backup.exportPage(query))
    const bad = [{ cursor, at: query.at - 1 }, { cursor: 'AAAA' }, { at: 0 }, { maxBytes: 1 << 30 }]
    for (const change of [...bad, { range: { start: 5, end: 5 } }, { after: query.at + 1 }]) {
      await s.rejects(s.backup.exportPage({ ...query, ...change }), 'INVALID_ARGUMENT')
    }
    await s.rejects(s.backup.exportPage({ ...query, keyspace: 9 }), 'NO_QUORUM', /9 does not exist/)
    await s.rejects(s.backup.exportPage({ ...query, at: query.at + 6e7 }), 'CLOCK_AHEAD')
  })
})

describe('the protected timestamp of a backup', () => {
  it('keeps history and dropped keyspaces until it moves past them', async () => {
    const s = await Setup.started()
    const [kept, dropped] = [await s.create('kept'), await s.create('dropped')]
    await s.fill(10, 'kept')
    const { at: after } = await s.run(s.backup.call('ProtectBackup', { name: 'repository' }))
    for (const name of ['kept', 'kept', 'dropped']) await s.fill(10, name)
    await s.run(dropKeyspace(s.node, new wire.DropKeyspaceRequest({ name: 'dropped' })))
    await s.cluster.time.pass(2 * RETENTION_MS)
    const { at, events } = await s.run(s.backup.metadata({ after }))
    assert.deepEqual(
      events.map((event) => [event.before?.name, event.after]),
      [['dropped', undefined]],
    )
    const changes = (keyspace: number) => exportAll(s.backup, { keyspace, after, at })
    assert.equal((await s.run(changes(kept))).length, 20)
    assert.equal((await s.run(changes(dropped))).length, 10)
    await s.run(s.backup.call('ProtectBackup', { name: 'repository', at, backedUpTo: at }))
    await s.cluster.time.pass(10_000)
    await s.rejects(changes(kept), 'SNAPSHOT_TOO_OLD')
    await s.rejects(changes(dropped), 'KEYSPACE_UNKNOWN')
  })

  it('lapses at its maximum age, and stays listed until it is released', async () => {
    const s = await Setup.started()
    const keyspace = await s.create('data')
    await s.fill(10, 'data')
    const request = { name: 'repository', maxAgeMs: 5_000 }
    const { at } = await s.run(s.backup.call('ProtectBackup', request))
    await s.fill(10, 'data')
    await s.cluster.time.pass(2 * RETENTION_MS)
    await s.rejects(exportAll(s.backup, { keyspace, at }), 'SNAPSHOT_TOO_OLD')
    await s.rejects(s.backup.call('ProtectBackup', { name: 'repository', at }), 'SNAPSHOT_TOO_OLD')
    assert.equal((await s.run(s.backup.listBackups()))[0]?.at, at)
    assert.equal(Math.floor((await s.run(s.node.stats.measure())).node.backupProtectionRatio), 4)
    await s.run(s.backup.call('ReleaseBackup', { name: 'repository' }))
    assert.deepEqual(await s.run(s.backup.listBackups()), [])
  })
})

describe('an import', () => {
  it('keeps versions and exact usage despite duplicates, splits and restarts', async () => {
    const s = await Setup.started({ release: withLargeFrom(200) })
    await s.fill(60)
    await s.run(s.kv.put('brief', 'x', { ttlMs: 20_000 }))
    const offline = new OfflineSession({ actor: 'ada', wallMicros: () => s.now })
    offline.put('edited', ['a', 1n])
    await s.run(offline.commit(s.kv))
    const asOf = s.now
    const rows = await s.snapshot(asOf)
    const keyspace = await s.begin(asOf)
    const block = Buffer.concat(rows)
    await s.run(s.backup.importRows(keyspace, block))
    await s.cluster.time.pass(3_000)
    await Promise.all([
      splitShard(s.cluster, s.cluster.shards[1]!),
      s.backup.importRows(keyspace, block),
    ])
    s.cluster.crash(2)
    await s.cluster.start(2)
    await s.cluster.ready()
    await s.run(s.backup.importRows(keyspace, block))
    await s.publish(keyspace, rows, 'copy')
    assert.deepEqual(totalsOf(await s.snapshot(s.now, keyspace)), totalsOf(rows))
    assert.deepEqual(s.usageOf(keyspace), s.usageOf(1))
    await s.fill(60, 'copy')
    await s.run(s.kv.listAppend('edited', ['b'], { keyspace: 'copy' }))
    assert.equal(s.usageOf(keyspace).keys, 62)
    const isCollected = () => s.usageOf(keyspace).keys === 61
    await s.cluster.time.until(isCollected, 'the collection of the expired key', 120_000)
    await s.assertConsistent()
  })

  it('is invisible, uncollected and unchecked until it is published', async () => {
    const s = await Setup.started()
    const asOf = s.now
    const rows = [rowOf('a', 'x', asOf - 5, asOf + 1), rowOf('b', 'y', asOf)]
    const keyspace = await s.begin(asOf)
    assert.equal(await s.begin(asOf), keyspace)
    await s.run(s.backup.importRows(keyspace, rows[0]!))
    await s.cluster.time.pass(3 * RETENTION_MS)
    await s.run(s.backup.importRows(keyspace, rows[1]!))
    await s.rejects(s.kv.get('b', { keyspace: `#${keyspace}` }), 'KEYSPACE_UNKNOWN')
    await s.rejects(exportAll(s.backup, { keyspace, at: s.now }), 'NO_QUORUM', /does not exist/)
    assert.equal((await s.run(s.backup.metadata())).keyspaces.length, 1)
    for (const shard of s.cluster.shards) {
      const check = (id: number) =>
        s.run(checkShard(s.node, new wire.CheckShardRequest({ shard, check: id })))
      const started = await check(0)
      await s.cluster.time.pass(4_000)
      const { state, versions } = await check(started.check!)
      assert.deepEqual({ state, versions }, { state: 'done', versions: 0 })
    }
    await s.publish(keyspace, rows, 'copy')
    assert.equal(await s.run(s.kv.get('a', { keyspace: 'copy' })), undefined)
    const early = s.kv.get('b', { keyspace: 'copy', consistency: 'snapshot', at: asOf + 10 })
    await s.rejects(early, 'SNAPSHOT_TOO_OLD')
    const stale = await s.run(s.kv.get('b', { keyspace: 'copy', consistency: 'stale' }))
    assert.equal(stale?.value, 'y')
  })

  it('can be scanned in key order once it is published', async () => {
    const setup = await Setup.started()
    await setup.fill(40)
    const asOf = setup.now
    await setup.restore(await setup.snapshot(asOf), asOf, 'copy')
    const keys = Array.from({ length: 40 }, (_, i) => `key-${i}`).sort()
    for (const waitMs of [0, 5_000]) {
      await setup.cluster.time.pass(waitMs)
      const { rows } = await setup.run(setup.kv.scanPage({ keyspace: 'copy', prefix: 'key-' }))
      assert.deepEqual(
        rows.map(({ key }) => key),
        keys,
      )
    }
  })

  it('ignores commands that arrive after publication', async () => {
    const s = await Setup.started({ settings: { initialShards: 1 } })
    const asOf = timestamp(s.now)
    const block = rowOf('a', 'old', asOf)
    const keyspace = keyspaceId(await s.restore([block], asOf, 'copy'))
    await s.run(s.kv.put('a', 'new', { keyspace: 'copy' }))
    await s.deliver({ kind: 'import', keyspace, asOf, block })
    const counted = Buffer.from([1, 0, 0, 0, 0])
    await s.deliver({ kind: 'finish-import', keyspace, asOf, range: RING, counted })
    assert.equal((await s.run(s.kv.get('a', { keyspace: 'copy' })))?.value, 'new')
    assert.equal(s.usageOf(keyspace).keys, 1)
    await s.rejects(s.backup.importRows(keyspace, block), 'CONFLICT')
    await s.rejects(s.backup.importRows(1, block), 'CONFLICT')
    await s.rejects(s.backup.call('AbortImport', { keyspace }), 'CONFLICT')
  })

  it('leaves no large row behind if a duplicate is overwritten before it is flushed', async () => {
    const s = await Setup.started({ release: withLargeFrom(200), settings: { initialShards: 1 } })
    await s.fill(1)
    await s.cluster.time.pass(5_000)
    const asOf = s.now
    const block = rowOf('a', 'x'.repeat(300), asOf)
    const keyspace = await s.begin(asOf)
    const largeRows = async () => {
      const { engine } = s.node.environment
      return (await s.run(engine.iterate(tableBounds('large')))).length
    }
    await s.run(s.backup.importRows(keyspace, block))
    await s.cluster.time.pass(5_000)
    assert.equal(await largeRows(), 1)
    await s.run(s.backup.importRows(keyspace, block))
    await s.publish(keyspace, [block], 'copy')
    await s.run(s.kv.put('a', 'small', { keyspace: 'copy' }))
    await s.cluster.time.pass(5_000)
    assert.equal(await largeRows(), 0)
    const history = await s.run(s.kv.history('a', { keyspace: 'copy' }))
    assert.deepEqual(
      history.versions.map(({ value }) => value),
      ['small', 'x'.repeat(300)],
    )
  })

  it('has no effect in a shard that does not own all its rows or the counted range', async () => {
    const s = await Setup.started()
    const asOf = timestamp(s.now)
    const keyspace = keyspaceId(await s.begin(asOf))
    const block = Buffer.concat(Array.from({ length: 20 }, (_, i) => rowOf(`k${i}`, 'x', asOf)))
    await s.cluster.time.pass(1_000)
    const stale = { kind: 'reply', reply: { kind: 'stale-epoch' } }
    assert.deepEqual(await s.deliver({ kind: 'import', keyspace, asOf, block }), stale)
    const finish = {
      kind: 'finish-import',
      keyspace,
      asOf,
      range: RING,
      counted: undefined,
    } as const
    assert.deepEqual(await s.deliver(finish), stale)
    assert.equal(s.usageOf(keyspace).keys, 0)
  })

  it('puts new timestamps above restored ones that are ahead of the leader', async () => {
    const s = await Setup.started({ settings: { initialShards: 1 } })
    const keyspace = keyspaceId(await s.begin(s.now))
    await s.cluster.time.pass(1_000)
    const asOf = timestamp(s.now + 400_000)
    await s.deliver({ kind: 'import', keyspace, asOf, block: rowOf('a', 'x', asOf) })
    const { timestamp: at } = await s.run(s.kv.put('other', 'x'))
    assert.ok(at > asOf, `${at} is not above ${asOf}`)
    await s.rejects(s.begin(s.now + 60_000_000, 'future'), 'CLOCK_AHEAD')
  })

  it('rejects a whole block with one bad row before anything is proposed', async () => {
    const s = await Setup.started()
    const asOf = s.now
    const keyspace = await s.begin(asOf)
    const good = rowOf('good', 'x', asOf)
    const withByte = (at: number, byte: number) => Buffer.from(good).fill(byte, at, at + 1)
    const bad: [Buffer, ErrorCode][] = [
      [good.subarray(0, -1), 'INVALID_ARGUMENT'],
      [withByte(good.length - 3, 9), 'INVALID_ARGUMENT'],
      [withByte(good.length - 1, 0xff), 'INVALID_ARGUMENT'],
      [rowOf('', 'x', asOf), 'INVALID_ARGUMENT'],
      [rowOf('deleted', undefined, asOf), 'INVALID_ARGUMENT'],
      [rowOf('expired', 'x', asOf - 1, asOf), 'INVALID_ARGUMENT'],
      [rowOf('future', 'x', asOf + 1), 'INVALID_ARGUMENT'],
      [rowOf('k'.repeat(70_000), 'x', asOf), 'KEY_INVALID'],
    ]
    for (const [row, code] of bad) {
      await s.rejects(s.backup.importRows(keyspace, Buffer.concat([good, row])), code)
    }
    await s.publish(keyspace, [], 'empty')
  })

  it('can be found and dropped when it is abandoned, even while a backup runs', async () => {
    const s = await Setup.started()
    const { at } = await s.run(s.backup.call('ProtectBackup', { name: 'repository' }))
    const keyspace = await s.begin(at)
    await s.run(s.backup.importRows(keyspace, rowOf('a', 'x', at)))
    await s.run(s.backup.call('NoteImport', { keyspace, note: 'file 3' }))
    await s.cluster.time.pass(1_000)
    assert.equal((await s.run(s.backup.call('ListImports'))).imports[0]?.note, 'file 3')
    await s.run(s.backup.call('AbortImport', { keyspace }))
    await s.cluster.time.pass(3_000)
    assert.deepEqual((await s.run(s.backup.call('ListImports'))).imports, [])
    assert.equal(s.usageOf(keyspace).keys, 0)
  })

  it("rejects an old offline session's edits, and treats a key that it never read as new", async () => {
    const s = await Setup.started()
    await s.run(s.kv.put('read', 'backed up'))
    await s.run(s.kv.put('unread', 'backed up'))
    const session = new OfflineSession({ actor: 'ada' })
    await s.run(session.fetch(s.kv, ['read']))
    const asOf = s.now
    await s.restore(await s.snapshot(asOf), asOf, 'default', 'previous')
    await s.cluster.time.pass(1_000)
    for (const key of ['read', 'unread', 'new']) session.put(key, 'offline')
    const conflicts = await s.sdk.conflictsOf(session.commit(s.kv))
    assert.deepEqual(conflicts.map(({ key, reason }) => `${key} ${reason}`).sort(), [
      'read UNKNOWN_CONTEXT',
      'unread INCOMPATIBLE',
    ])
    assert.equal(await s.run(s.kv.get('new')), undefined)
    await s.run(session.takeTheirs(s.kv, ['read', 'unread']))
    await s.run(session.commit(s.kv))
    assert.equal((await s.run(s.kv.get('new')))?.value, 'offline')
  })

  it('rejects a watch from a time at which its name meant the replaced keyspace', async () => {
    const s = await Setup.started()
    await s.run(s.kv.put('a', 'backed up'))
    const asOf = s.now
    const rows = await s.snapshot(asOf)
    const { timestamp: seen } = await s.run(s.kv.put('a', 'damaged'))
    await s.restore(rows, asOf, 'default', 'previous')
    await s.cluster.time.pass(1_000)
    const published = s.now
    await s.run(s.kv.put('b', 'later'))
    const firstEvent = async (from: number) => {
      for await (const event of s.kv.watch({ from })) return event.type
      return undefined
    }
    await s.rejects(firstEvent(seen), 'SNAPSHOT_TOO_OLD', /restored/)
    assert.equal(await s.run(firstEvent(published)), 'put')
  })

  it('replaces the default keyspace for a running client, whose old contexts are rejected', async () => {
    const s = await Setup.started()
    await s.run(s.kv.put('a', 'backed up'))
    const asOf = s.now
    const rows = await s.snapshot(asOf)
    const { context } = (await s.run(s.kv.get('a')))!
    await s.run(s.kv.put('a', 'damaged'))
    await s.restore(rows, asOf, 'default', 'previous')
    await s.cluster.time.pass(1_000)
    assert.equal((await s.run(s.kv.get('a')))?.value, 'backed up')
    assert.equal((await s.run(s.kv.get('a', { keyspace: 'previous' })))?.value, 'damaged')
    const [conflict] = await s.sdk.conflictsOf(s.kv.put('a', 'x', { context }))
    assert.equal(conflict?.reason, 'UNKNOWN_CONTEXT')
    const rename = (name: string, newName: string) =>
      renameKeyspace(s.node, new wire.RenameKeyspaceRequest({ name, newName }))
    await s.rejects(rename('default', 'other'), 'INVALID_ARGUMENT')
    await s.run(rename('previous', 'old'))
    await s.cluster.time.pass(1_000)
    await s.rejects(s.kv.get('a', { keyspace: 'previous' }), 'KEYSPACE_UNKNOWN')
    await s.run(dropKeyspace(s.node, new wire.DropKeyspaceRequest({ name: 'old' })))
    await s.cluster.time.pass(3_000)
    assert.equal(s.usageOf(1).keys, 0)
    await s.assertConsistent()
  })
})
