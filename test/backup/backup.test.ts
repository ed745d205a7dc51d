/** Backup and restore against a simulated cluster, with faults of the store and of kvctl. */
import assert from 'node:assert/strict'
import { z } from 'zod'
import { EncryptionKey } from '../../src/backup/repository/encryption-key.ts'
import type { Manifest } from '../../src/backup/repository/manifest.ts'
import { directoryOf, isSnapshot, parsePath } from '../../src/backup/repository/paths.ts'
import { Repository } from '../../src/backup/repository/repository.ts'
import { verify } from '../../src/backup/repository/verify.ts'
import { expire } from '../../src/backup/write/expire.ts'
import { RowCursor } from '../../src/versions/row-block.ts'
import { RigOperator } from '../cluster/rig/rig-operator.ts'
import { BackupRig } from './backup-rig.ts'
import { MemoryStore } from './memory-store.ts'
import {
  assertError,
  catalogOf,
  failsWith,
  hastyRuntime,
  verified,
  type Stored,
} from './support.ts'

const DATA = /^snapshots.*rows$/

describe('backup and restore', () => {
  let rig: BackupRig
  /** A keyspace with 200 keys that belongs to the current test. */
  let keyspace: string
  let only: { keyspaces: string[] }
  let count = 0

  before(async () => (rig = await BackupRig.start({ nodes: 3, settings: { initialShards: 2 } })))
  beforeEach(async () => {
    rig.store = new MemoryStore()
    keyspace = `data-${++count}`
    only = { keyspaces: [keyspace] }
    await rig.admin('CreateKeyspace', { name: keyspace, retentionMs: 60_000 })
    await rig.fill(keyspace, 200)
  })
  afterEach(async () => {
    const { client } = rig.kvctl()
    for (const { name } of await rig.wait(client.listBackups()))
      await rig.wait(client.call('ReleaseBackup', { name }))
    for (const it of (await rig.wait(client.call('ListImports'))).imports)
      await rig.wait(client.call('AbortImport', { keyspace: it.keyspace! }))
    for (const name of (await rig.keyspaces()).visible)
      if (name !== 'default') await rig.admin('DropKeyspace', { name })
    rig.cluster.assertHealthy()
  })

  const create = async (options = {}) =>
    (await rig.wait(rig.kvctl().create({ ...only, ...options }))).at(-1)!
  const increment = async (options = {}) => (await rig.wait(rig.kvctl().increment(options))).at(-1)!
  const pass = (ms: number) => rig.cluster.time.pass(ms)
  const intervals = async () => (await catalogOf(rig.store)).intervals

  async function assertIntact(): Promise<void> {
    assert.deepEqual((await verified(rig.store)).problems, [])
    assert.deepEqual(await rig.restored(keyspace), await rig.contents(keyspace))
  }

  /** Rewrites a manifest with valid checksums. */
  async function rewrite(manifest: Manifest, edit: (copy: Manifest) => void): Promise<void> {
    const repository = await Repository.open(rig.store, undefined)
    const path = `${directoryOf(manifest)}manifest`
    const copy = (await repository.readDocument(path, z.unknown())) as Manifest
    edit(copy)
    rig.store.files.delete(path)
    await repository.writeDocument(path, copy)
  }

  describe('a backup', () => {
    it('restores exactly the versions up to the chosen microsecond', async () => {
      const { to: start } = await create()
      const before = await rig.contents(keyspace)
      const { timestamp } = await rig.wait(rig.client.delete('key-1', { keyspace }))
      const after = await rig.contents(keyspace)
      await rig.fill(keyspace, 50)
      const { to: end } = await increment()
      assert.deepEqual(await rig.restored(keyspace, { at: start }), before)
      assert.deepEqual(await rig.restored(keyspace, { at: timestamp - 1 }), before)
      assert.deepEqual(await rig.restored(keyspace, { at: timestamp }), after)
      for (const at of [start - 1, end + 1]) {
        await failsWith(
          rig.restored(keyspace, { at }),
          'not-found',
          /restorable moments are:\n.*Z to /,
        )
      }
    })

    it('shows neither keys nor names when it is encrypted', async () => {
      const kvctl = rig.kvctl()
      kvctl.key = new EncryptionKey('12'.repeat(32))
      await rig.wait(kvctl.create())
      for (const [path, file] of rig.store.files) assert.equal(file.includes('key-1'), false, path)
      await rig.wait(kvctl.restore({ ...only, into: 'copy' }))
      assert.deepEqual(await rig.contents('copy'), await rig.contents(keyspace))
    })

    it('restores keyspaces as they were before a change, a rename, a swap or a drop', async () => {
      const moments: {
        at: number
        rules: string[]
        contents: Map<string, Stored>
        name: string
      }[] = []
      const remember = async (name: string) => {
        const { keyspaces } = await rig.wait(rig.kvctl().client.metadata())
        const rules = keyspaces.map((it) => `${it.name} ${it.quotaBytes}`)
        moments.push({ name, rules, contents: await rig.contents(name), at: rig.now })
        await pass(20)
      }
      await rig.wait(rig.kvctl().create())
      await rig.admin('CreateKeyspace', { name: 'new' })
      await rig.fill('new', 5)
      await remember('new')
      await rig.admin('AlterKeyspace', { name: 'new', quotaBytes: 1e9 })
      await rig.admin('RenameKeyspace', { name: 'new', newName: 'renamed' })
      await rig.fill('renamed', 7)
      await remember('renamed')
      await rig.wait(rig.kvctl().restore({ ...only, into: 'renamed', replace: true }))
      await remember('renamed')
      await rig.fill('renamed', 9)
      await remember('renamed')
      await rig.admin('DropKeyspace', { name: 'renamed' })
      await pass(30_000)
      await remember(keyspace)
      await increment()
      for (const { at, name, rules, contents } of moments) {
        const { moment } = await rig.wait(rig.kvctl().plan({ at }))
        assert.deepEqual(
          moment.sources.map((it) => `${it.keyspace.name} ${it.keyspace.quotaBytes}`),
          rules,
        )
        assert.deepEqual(await rig.restored(name, { at }), contents)
      }
      await failsWith(
        rig.restored('renamed'),
        'not-found',
        /no keyspace "renamed".*it has: default/,
      )
    })

    it('follows a selected name to the keyspace that takes it over', async () => {
      await rig.admin('CreateKeyspace', { name: 'other' })
      await rig.fill('other', 3, 'other')
      await create()
      await rig.admin('RenameKeyspace', { name: keyspace, newName: 'former' })
      await rig.admin('RenameKeyspace', { name: 'other', newName: keyspace })
      await rig.fill(keyspace, 2)
      assert.equal(isSnapshot(await increment()), false)
      await assertIntact()
      await failsWith(create({ keyspaces: ['former'] }), 'invalid', /holds the keyspaces data-/)
    })

    it('protects history beyond the retention, and leaves a gap after the maximum age', async () => {
      const options = { maxAgeMs: 120_000 }
      await create(options)
      await rig.fill(keyspace, 20)
      const [contents, at] = [await rig.contents(keyspace), rig.now]
      await rig.fill(keyspace, 20)
      await pass(100_000)
      await increment(options)
      assert.deepEqual(await rig.restored(keyspace, { at }), contents)
      await rig.fill(keyspace, 20)
      await pass(200_000)
      assert.equal(isSnapshot(await increment(options)), true)
      assert.equal((await intervals()).length, 2)
      await assertIntact()
    })

    it('leaves no gap between increments and the next snapshot', async () => {
      const first = await create()
      await increment()
      await rig.fill(keyspace, 5)
      assert.deepEqual([{ from: first.to, to: (await create()).to }], await intervals())
    })

    it('resumes a snapshot without exporting its files again, and then catches up', async () => {
      await rig.pausedAt(/^create .*checkpoint/, 4, (kvctl) => kvctl.create(only))
      assert.deepEqual(await intervals(), [])
      await failsWith(rig.restored(keyspace), 'not-found', /no complete snapshot/)
      const stored = rig.store.paths(DATA)
      await rig.fill(keyspace, 30)
      await create({ workers: 5 })
      assert.equal(rig.store.paths(DATA).filter((path) => stored.includes(path)).length, 3)
      assert.deepEqual(rig.store.paths(/plan|checkpoint/), [])
      await assertIntact()
    })

    for (const kind of ['plan', 'checkpoint-0+$']) {
      it(`starts over if the ${kind.split('-')[0]} of an interrupted snapshot is damaged`, async () => {
        const { kvctl, ended } = await rig.pausedAt(/^create .*manifest/, 1, (it) =>
          it.create(only),
        )
        const stored = rig.store.paths(DATA)
        rig.store.flipBit(rig.store.paths(RegExp(kind))[0]!)
        await create()
        assert.deepEqual(
          stored.filter((path) => rig.store.files.has(path)),
          [],
        )
        // The first writer wakes up, and must not complete the snapshot whose files are gone.
        kvctl.time.resume()
        assertError(await rig.wait(ended), 'unavailable', /another writer has written/)
        await assertIntact()
      })
    }

    it('is refused for another cluster, an unknown keyspace, or an increment of nothing', async () => {
      await failsWith(create({ keyspaces: ['typo'] }), 'not-found', /no keyspace "typo"/)
      await failsWith(increment(), 'no-repository', /not a backup repository/)
      assert.equal(rig.store.files.size, 0)
      await Repository.create(rig.store, undefined, { clusterId: 'other', keyspaces: null })
      await failsWith(create(), 'wrong-cluster', /belongs to cluster other, not to rig/)
      assert.equal(rig.store.files.size, 1)
    })

    it('is refused for a later cluster with the same id, and changes no file', async () => {
      await create()
      const before = new Map(rig.store.files)
      const successor = await BackupRig.start({ nodes: 1, settings: { initialShards: 1 } }, 5000)
      successor.store = rig.store
      const refused = successor.wait(successor.kvctl().create())
      await failsWith(refused, 'wrong-cluster', /belongs to cluster rig@\d+, not to rig@\d+/)
      assert.deepEqual(rig.store.files, before)
    })

    it('fails if the store truncates or alters an upload, and does not count it', async () => {
      const faults = [
        { target: /manifest$/, nth: 1, alter: (file: Buffer) => file.subarray(0, -1) },
        { target: DATA, nth: 3, alter: (file: Buffer) => file.subarray(0, -1) },
        { target: DATA, nth: 1, alter: (file: Buffer) => Buffer.alloc(file.length) },
        {
          target: DATA,
          nth: 3,
          alter: (file: Buffer) => Buffer.alloc(file.length),
          readBackAll: true,
        },
      ]
      for (const { target, nth, alter, readBackAll = false } of faults) {
        let seen = 0
        rig.store = new MemoryStore()
        rig.store.onUpload = (path, file) =>
          target.test(path) && ++seen === nth ? alter(file) : file
        await failsWith(create({ readBackAll }), 'damaged', /memory accepted .* but/)
        assert.deepEqual(await intervals(), [])
        await create()
        await assertIntact()
      }
    })

    it('fails on a full store without harming it, and continues when there is room', async () => {
      await create()
      const [before, restorable] = [rig.store.paths(/rows$/), await intervals()]
      await rig.fill(keyspace, 200)
      rig.store.capacity = rig.store.bytes + 25_000
      await failsWith(increment(), 'full', /disk is full/)
      assert.deepEqual([rig.store.paths(/rows$/), await intervals()], [before, restorable])
      rig.store.capacity = Infinity
      assert.equal(isSnapshot(await increment()), false)
      await assertIntact()
    })
  })

  describe('damage', () => {
    let parts: Manifest[]
    beforeEach(async () => {
      parts = [await create()]
      for (let round = 0; round < 3; round++) {
        await rig.fill(keyspace, 10)
        parts.push(await increment())
      }
    })

    const FAULTS: Record<string, (store: MemoryStore, path: string) => unknown> = {
      'a flipped bit': (store, path) => store.flipBit(path),
      truncation: (store, path) => store.files.set(path, store.files.get(path)!.subarray(0, 60)),
      deletion: (store, path) => store.files.delete(path),
    }
    for (const [name, harm] of Object.entries(FAULTS)) {
      it(`by ${name} is named with its cost in each kind of file, and restores nothing`, async () => {
        const original = rig.store
        const [snapshot, first, second, last] = parts as [Manifest, Manifest, Manifest, Manifest]
        for (const part of [snapshot, second]) {
          for (const kind of ['manifest', 'rows']) {
            const [path] = original.paths(RegExp(`^${directoryOf(part)}.*${kind}$`)) as [string]
            rig.store = new MemoryStore(original.files)
            harm(rig.store, path)
            const { problems, intervals: left } = await verified(rig.store)
            const from = part === snapshot ? snapshot.to : first.to + 1
            assert.deepEqual(
              problems.map((it) => [it.path, it.lost]),
              [[path, [{ from, to: last.to }]]],
            )
            assert.deepEqual(left, part === snapshot ? [] : [{ from: snapshot.to, to: first.to }])
            const before = (await rig.keyspaces()).visible
            const restoring = rig.kvctl().restore({ ...only, at: last.to, replace: true })
            await assert.rejects(rig.wait(restoring), RegExp(`${path} is (damaged|missing)`))
            assert.deepEqual((await rig.keyspaces()).visible, before)
          }
        }
      })
    }

    it('by a path that leaves the repository is reported, and the path is never used', async () => {
      await rewrite(parts[0]!, ({ copies }) => (copies[0]!.files[0]!.name = '../../../outside'))
      const kvctl = rig.kvctl()
      kvctl.onStep = (step) => assert.doesNotMatch(step, /outside/)
      await failsWith(
        rig.wait(kvctl.restore()),
        'damaged',
        /manifest is damaged: .*not the name of a data file/,
      )
      await rig.wait(kvctl.increment())
      await expire(await Repository.open(rig.store, undefined), hastyRuntime(), {
        before: rig.now,
        isPlan: false,
      })
      await assertIntact()
    })

    it('by wrong totals or a newer row format in a manifest is reported', async () => {
      await rewrite(parts[1]!, ({ changes }) => changes[0]!.files[0]!.totals.rows++)
      const { problems } = await verified(rig.store)
      assert.match(
        problems.map(({ message }) => message).join(),
        /do not add up.*count and checksum/,
      )
      await rewrite(parts[1]!, (manifest) => manifest.rowFormat++)
      await failsWith(catalogOf(rig.store), 'newer-format', /row format 2/)
    })

    it('of a snapshot is bridged by an older one, which expiry then keeps', async () => {
      const newer = await create()
      await rig.fill(keyspace, 5)
      const { to } = await increment()
      rig.store.files.delete(rig.store.paths(RegExp(`^${directoryOf(newer)}.*rows$`))[0]!)
      await expire(await Repository.open(rig.store, undefined), hastyRuntime(), {
        before: to,
        isPlan: false,
      })
      assert.deepEqual(
        (await verified(rig.store)).problems.map(({ lost }) => lost),
        [[]],
      )
      assert.deepEqual(await rig.restored(keyspace), await rig.contents(keyspace))
    })
  })

  describe('a restore', () => {
    it('over live data is refused, and with replace keeps the old keyspace', async () => {
      await create()
      const backedUp = await rig.contents(keyspace)
      await rig.fill(keyspace, 5)
      const live = await rig.contents(keyspace)
      await failsWith(
        rig.wait(rig.kvctl().restore()),
        'blocked',
        /keyspace data-\d+ exists.*--replace/,
      )
      assert.deepEqual(await rig.keyspaces(), { visible: [keyspace, 'default'], hidden: 0 })
      const [restored] = await rig.wait(rig.kvctl().restore({ replace: true }))
      assert.deepEqual(await rig.contents(keyspace), backedUp)
      assert.deepEqual(await rig.contents(restored!.replacedName!), live)
    })

    it('stays hidden when it is killed at any step, and resumes at its moment', async () => {
      await create()
      await rig.fill(keyspace, 100)
      await increment()
      const contents = await rig.contents(keyspace)
      const options = { ...only, into: 'copy' }
      let sent = 0
      for (const [step, nth] of [
        [/ImportRows/, 1],
        [/NoteImport/, 2],
        [/NoteImport/, 2],
        [/FinishImport/, 2],
        [/Publish/, 1],
      ] as const) {
        await rig.pausedAt(step, nth, (kvctl) => kvctl.restore(options))
        assert.deepEqual(await rig.keyspaces(), { visible: [keyspace, 'default'], hidden: 1 })
        await rig.fill(keyspace, 3)
        await increment()
      }
      const last = rig.kvctl()
      last.onStep = (step) => (sent += Number(step === 'ImportRows'))
      await rig.wait(last.restore(options))
      assert.equal(sent, 0)
      assert.deepEqual(await rig.contents('copy'), contents)
    })

    it('is discarded if the cluster stored other rows than it was sent', async () => {
      await create()
      const kvctl = rig.kvctl()
      kvctl.onStep = (step, request) => {
        if (step !== 'ImportRows') return
        const rows = new RowCursor((request as { block: Buffer }).block)
        if (rows.next()) rows.block[rows.end - 1]! ^= 1
      }
      await failsWith(
        rig.wait(kvctl.restore({ ...only, into: 'copy' })),
        'mismatch',
        /stored 200 rows with checksum/,
      )
      assert.deepEqual(await rig.keyspaces(), { visible: [keyspace, 'default'], hidden: 0 })
    })

    it('does not replace a keyspace that was created while it was loading', async () => {
      await create()
      const { kvctl, ended } = await rig.pausedAt(/Publish/, 1, (it) =>
        it.restore({ ...only, into: 'copy' }),
      )
      await rig.admin('CreateKeyspace', { name: 'copy' })
      kvctl.time.resume()
      assert.equal(((await rig.wait(ended)) as { code: string }).code, 'ALREADY_EXISTS')
      assert.equal((await rig.contents('copy')).size, 0)
    })
  })

  describe('a continuous backup', () => {
    async function write(rounds: number): Promise<void> {
      for (let round = 0; round < rounds; round++) {
        await rig.wait(rig.client.increment(`counter-${round % 3}`, 1, { keyspace }))
        await pass(500)
      }
      await pass(1500)
    }

    async function stop(kvctl: { stop(): void }, ended: Promise<unknown>): Promise<void> {
      kvctl.stop()
      assertError(await rig.wait(ended), 'interrupted', /interrupted/)
    }

    it('merges segments, takes snapshots and expires only what --keep allows', async () => {
      const kvctl = rig.kvctl()
      const ended = kvctl.run({ snapshotEveryMs: 12_000, keepMs: 15_000 }, only)
      await write(40)
      const [contents, at] = [await rig.contents(keyspace), rig.now]
      await write(24)
      await failsWith(increment(), 'locked', /in use by "kvctl backup"/)
      await stop(kvctl, ended)
      const catalog = await catalogOf(rig.store)
      const [interval, ...others] = catalog.intervals
      const keptMs = (interval!.to - interval!.from) / 1000
      assert.ok(others.length === 0 && keptMs >= 15_000 && keptMs < 28_000, `kept ${keptMs} ms`)
      assert.ok(catalog.entries.length < 24, `${catalog.entries.length} directories`)
      assert.deepEqual(await rig.restored(keyspace, { at }), contents)
      await assertIntact()
    })

    it('keeps saving changes during a slow snapshot, and outlasts a full store', async () => {
      await create()
      const kvctl = rig.kvctl()
      const ended = kvctl.run({ snapshotEveryMs: 1000 }, { bytesPerSecond: 4096 })
      await write(8)
      assert.equal(rig.store.paths(/^snapshots.*manifest$/).length, 1)
      assert.ok(rig.now - (await intervals())[0]!.to < 1_000_000, 'the changes lag')
      rig.store.capacity = 0
      await write(4)
      assert.match(kvctl.notices.join(), /will retry: .*disk is full/)
      rig.store.capacity = Infinity
      await write(20)
      await stop(kvctl, ended)
      assert.equal((await intervals()).length, 1)
      assert.equal(rig.store.paths(/^snapshots.*manifest$/).length, 2)
      await assertIntact()
    })

    const PAUSES = {
      "a segment's manifest": [/^create changes.*manifest/, 5],
      "a merged segment's manifest": [/^create changes.*manifest/, 17],
      'deleting merged segments': [/^delete changes/, 3],
    } as const
    for (const [name, [step, nth]] of Object.entries(PAUSES)) {
      it(`does no harm when it wakes up before ${name} after losing its lock`, async () => {
        await create()
        let isWriting = true
        const writing = (async () => {
          while (isWriting)
            await rig.client
              .increment('counter', 1, { keyspace })
              .then(() => new Promise<void>((resolve) => void rig.cluster.time.after(200, resolve)))
        })()
        const first = await rig.pausedAt(step, nth, (kvctl) => kvctl.run())
        const second = rig.kvctl()
        const ended = second.run()
        await pass(20_000)
        first.kvctl.time.resume()
        assertError(await rig.wait(first.ended), 'locked', /another writer took over/)
        isWriting = false
        await rig.wait(writing)
        await pass(1500)
        await stop(second, ended)
        assert.equal((await intervals()).length, 1)
        await assertIntact()
      })
    }

    it('can merge the segments that a restore or a verification is reading', async () => {
      const kvctl = rig.kvctl()
      const ended = kvctl.run({}, only)
      await write(6)
      const contents = await rig.contents(keyspace)
      const reading = /^read changes.*rows$/
      const restoring = await rig.pausedAt(reading, 2, (it) =>
        it.restore({ ...only, into: 'copy' }),
      )
      const verifying = await rig.pausedAt(reading, 2, async ({ store, runtime, progress }) => {
        return (await verify(await Repository.open(store, undefined), runtime, progress)).problems
      })
      const [oldest] = rig.store.paths(/^changes/)
      await write(14)
      assert.equal(rig.store.paths(RegExp(directoryOf(parsePath(oldest!)!.span))).length, 0)
      for (const reader of [restoring, verifying]) reader.kvctl.time.resume()
      assert.deepEqual(await rig.wait(verifying.ended), [])
      await rig.wait(restoring.ended)
      assert.deepEqual(await rig.contents('copy'), contents)
      await stop(kvctl, ended)
    })
  })
})

describe('a backup of a cluster that loses a quorum', () => {
  it('ends its interval at the shard recovery, and starts a new one', async () => {
    const rig = await BackupRig.start({
      nodes: 5,
      settings: { initialShards: 1, nodeDownAfter: '10s' },
    })
    const { cluster } = rig
    await rig.fill('default', 20)
    const before = await rig.contents('default')
    const [snapshot] = await rig.wait(rig.kvctl().create())
    await rig.fill('default', 5)
    const [shard] = cluster.shards
    const { replicas } = cluster.node(1).node.cluster.view.shards.byShard(shard!)!
    for (const { node } of replicas.slice(1)) cluster.crash(node)
    await new RigOperator(cluster).recoverShard(shard!)
    const kvctl = rig.kvctl()
    await rig.wait(kvctl.increment())
    assert.match(kvctl.notices.join(), /recovered from a lost quorum.*will have a gap/)
    assert.equal((await catalogOf(rig.store)).intervals.length, 2)
    assert.deepEqual(await rig.restored('default', { at: snapshot!.to }), before)
    assert.deepEqual(await rig.restored('default'), await rig.contents('default'))
  })
})
