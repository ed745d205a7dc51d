/** A backup that counts as restorable must be: health, expiry, comparison and size limits. */
import assert from 'node:assert/strict'
import { directoryOf, type Span } from '../../src/backup/repository/paths.ts'
import { Repository } from '../../src/backup/repository/repository.ts'
import { compareWithCluster } from '../../src/backup/restore/compare.ts'
import { obstaclesOf } from '../../src/backup/restore/obstacles.ts'
import { expire } from '../../src/backup/write/expire.ts'
import { BackupRig } from './backup-rig.ts'
import { catalogOf, failsWith, hastyRuntime, verified } from './support.ts'

describe('a backup repository', () => {
  const keyspace = 'orders'
  let rig: BackupRig

  beforeEach(async () => {
    rig = await BackupRig.start({ nodes: 1, settings: { initialShards: 2 } })
    await rig.admin('CreateKeyspace', { name: keyspace, retentionMs: 60_000 })
    await rig.fill(keyspace, 10)
  })
  afterEach(() => rig.cluster.assertHealthy())

  const pass = (ms: number) => rig.cluster.time.pass(ms)
  const open = () => Repository.open(rig.store, undefined)
  const create = async (options = {}) => (await rig.wait(rig.kvctl().create(options))).at(-1)!
  const increment = async () => (await rig.wait(rig.kvctl().increment())).at(-1)!
  const status = async () => (await rig.wait(rig.kvctl().client.listBackups()))[0]!
  const dataFile = (span: Span) => rig.store.paths(RegExp(`^${directoryOf(span)}.*rows$`))[0]!
  const expireAll = async () =>
    expire(await open(), hastyRuntime(), { before: rig.now, isPlan: false })
  const assertRestores = async () =>
    assert.deepEqual(await rig.restored(keyspace), await rig.contents(keyspace))
  const remove = (pattern: RegExp) => {
    for (const path of rig.store.paths(pattern)) rig.store.files.delete(path)
  }

  describe('under a running backup', () => {
    const first = (pattern: RegExp) => rig.store.paths(pattern)[0]!
    const faults: Record<string, () => unknown> = {
      'the snapshot is deleted': () => remove(/^snapshots/),
      'all data is deleted': () => remove(/^(snapshots|changes)/),
      'a segment is deleted': () => rig.store.files.delete(first(/^changes.*manifest$/)),
      'a data file is archived': () => rig.store.archived.add(first(/rows$/)),
      'a manifest is archived': () => rig.store.archived.add(first(/^snapshots.*manifest$/)),
      'a segment is truncated': () => rig.store.files.set(first(/^changes/), Buffer.alloc(3)),
    }
    for (const [name, fault] of Object.entries(faults)) {
      it(`raises an alarm and becomes restorable again if ${name}`, async () => {
        const kvctl = rig.kvctl()
        const ended = kvctl.run()
        await pass(2_000)
        fault()
        const { view } = rig.cluster.node(1).node.cluster
        const isBroken = () => view.protectedTimestamps[0]!.backup!.problem !== undefined
        await rig.cluster.time.until(isBroken, 'the alarm', 5_000)
        await rig.fill(keyspace, 3)
        await pass(2_000)
        kvctl.stop()
        await rig.wait(ended)
        assert.match(kvctl.notices.join(), /can no longer be restored.*backed up again/)
        assert.equal((await status()).problem, '')
        await assertRestores()
      })
    }

    it('keeps the snapshot before a corrupt one', async () => {
      const older = await create()
      await increment()
      rig.store.flipBit(dataFile(await create()))
      const kvctl = rig.kvctl()
      const ended = kvctl.run({ keepMs: 1000 })
      await pass(4_000)
      kvctl.stop()
      await rig.wait(ended)
      assert.equal(kvctl.notices.filter((text) => text.includes('is damaged')).length, 1)
      assert.equal((await verified(rig.store)).intervals[0]!.from, older.to)
    })

    it('keeps the sources of a merged segment that is corrupt', async () => {
      await create()
      await rig.fill(keyspace, 3)
      const run = { segmentEveryMs: 100 }
      await rig.pausedAt(/^delete changes/, 1, (kvctl) => kvctl.run(run))
      const merged = (await catalogOf(rig.store)).intact.find(({ level }) => level === 1)!
      rig.store.flipBit(dataFile(merged))
      await expireAll()
      assert.equal((await verified(rig.store)).intervals[0]!.to, merged.to)
    })
  })

  it('expires only what precedes a snapshot that reads back', async () => {
    await create()
    const good = await create()
    const corrupt = dataFile(await create())
    rig.store.flipBit(corrupt)
    const { snapshots, damaged, intervals } = await expireAll()
    assert.deepEqual(
      [snapshots, damaged, intervals],
      [1, [corrupt], [{ from: good.to, to: good.to }]],
    )
  })

  it('restores from an older snapshot and the changes if the newest is corrupt', async () => {
    await create()
    await rig.fill(keyspace, 100)
    await increment()
    const snapshot = await create()
    rig.store.flipBit(directoryOf(snapshot) + snapshot.copies.at(-1)!.files.at(-1)!.name)
    await assertRestores()
  })

  it('does not count archived files as restorable', async () => {
    rig.store.archived.add(dataFile(await create()))
    await failsWith(rig.wait(rig.kvctl().plan()), 'damaged', /is archived/)
    assert.match((await verified(rig.store)).problems[0]!.message, /is archived/)
  })

  for (const call of ['RenameKeyspace', 'DropKeyspace'] as const) {
    it(`raises an alarm and keeps the last copy of a selected keyspace after ${call}`, async () => {
      await create({ keyspaces: [keyspace, 'default'] })
      const { to } = await create()
      await rig.fill(keyspace, 3)
      const [contents, at] = [await rig.contents(keyspace), rig.now]
      await rig.admin(call, { name: keyspace, newName: 'sales' })
      await increment()
      await create()
      await create()
      const { problem, backedUpTo } = await status()
      assert.deepEqual(
        [problem, backedUpTo],
        ['the selected keyspace orders was renamed or dropped', to],
      )
      assert.equal((await rig.wait(rig.cluster.node(1).node.stats.measure())).node.backupsBroken, 1)
      assert.equal((await expireAll()).snapshots, 2)
      assert.deepEqual((await verified(rig.store)).problems, [])
      assert.deepEqual(await rig.restored(keyspace, { at }), contents)
      await rig.admin('CreateKeyspace', { name: keyspace })
      await increment()
      assert.equal((await status()).problem, '')
    })
  }

  describe('compared with its cluster', () => {
    async function compared(at?: number) {
      const { client, runtime, progress } = rig.kvctl()
      const context = { repository: await open(), client, runtime, progress }
      const { keyspaces } = await rig.wait(compareWithCluster(context, at))
      const { matches, repository, cluster } = keyspaces.find(({ name }) => name === keyspace)!
      return [matches, repository?.rows, cluster.rows]
    }

    function losingRows() {
      const kvctl = rig.kvctl()
      kvctl.client.exportPage = () => Promise.resolve({ block: Buffer.alloc(0), cursor: undefined })
      return kvctl
    }

    it('matches after overwrites, deletes, list edits and expiries, across pages', async () => {
      const { client } = rig
      await rig.wait(client.put('brief', 1, { keyspace, ttlMs: 2000 }))
      const { to } = await create()
      for (const key of 'aabcde')
        await rig.wait(client.listAppend(key, ['x'.repeat(140_000)], { keyspace }))
      await rig.fill(keyspace, 3)
      await rig.wait(client.delete('key-9', { keyspace }))
      await pass(3000)
      await increment()
      await rig.fill(keyspace, 20)
      assert.deepEqual(await compared(), [true, 14, 14])
      assert.deepEqual(await compared(to), [true, 11, 11])
    })

    it('matches on three nodes while shards split and a node fails', async () => {
      rig = await BackupRig.start({ nodes: 3, settings: { initialShards: 1 } })
      await rig.admin('CreateKeyspace', { name: keyspace })
      await rig.propagated()
      await rig.fill(keyspace, 50)
      await create()
      const { client, runtime, progress } = rig.kvctl()
      const context = { repository: await open(), client, runtime, progress }
      const faults = { haveEnded: false }
      const results = new Set<boolean>()
      const comparing = (async () => {
        while (!faults.haveEnded) {
          for (const it of (await compareWithCluster(context)).keyspaces) results.add(it.matches)
        }
      })()
      const [shard] = rig.cluster.shards
      await rig.admin('SplitShard', { shard })
      await rig.cluster.time.until(() => rig.cluster.shards.length === 2, 'the split')
      rig.cluster.crash(rig.cluster.leader(shard!).node.id)
      faults.haveEnded = true
      await rig.wait(comparing)
      assert.deepEqual([...results], [true])
      assert.deepEqual(await compared(), [true, 50, 50])
    })

    it('differs if the export lost keys', async () => {
      await rig.wait(losingRows().create())
      assert.deepEqual((await verified(rig.store)).problems, [])
      assert.deepEqual(await compared(), [false, 0, 10])
    })

    it('differs if the export lost an overwrite', async () => {
      await create()
      await rig.fill(keyspace, 1)
      await rig.wait(losingRows().increment())
      assert.deepEqual(await compared(), [false, 10, 10])
    })

    it('matches beyond the retention, and fails once the keyspace is dropped', async () => {
      await create()
      await rig.fill(keyspace, 20)
      await pass(90_000)
      assert.deepEqual(await compared(), [true, 10, 10])
      await rig.admin('DropKeyspace', { name: keyspace })
      await failsWith(compared(), 'not-found', /no longer has keyspace orders/)
    })
  })

  it('has an obstacle if the cluster cannot hide all its keyspaces at once', async () => {
    await create()
    const kvctl = rig.kvctl()
    const plan = await rig.wait(kvctl.plan())
    const facts = await rig.wait(kvctl.client.call('ListImports'))
    const request = { withUsers: false } as Parameters<typeof obstaclesOf>[1]
    const obstacles = (fresh: number, resumed: number, others: number): string => {
      const keyspaces = Array.from({ length: fresh + resumed }, (_, at) => ({
        ...plan.keyspaces[0]!,
        isResumed: at < resumed,
      }))
      facts.imports = Array.from({ length: resumed + others }, () => ({}))
      return obstaclesOf({ ...plan, keyspaces }, request, facts).join()
    }
    assert.deepEqual([obstacles(1024, 0, 0), obstacles(24, 900, 100)], ['', ''])
    assert.match(obstacles(1025, 0, 0), /not 1025; restore them in parts with --keyspace.*--at \d/)
    assert.match(obstacles(1, 1024, 0), /in parts/)
    assert.match(obstacles(25, 900, 100), /unfinished restores.*--abort/)
  })

  it('restores into a cluster with stricter settings, and warns of each', async () => {
    const contents = await rig.contents(keyspace)
    await create()
    await rig.admin('DropKeyspace', { name: keyspace })
    const changes = {
      keyBytes: 4,
      valueBytes: 50,
      transactionBytes: 100,
      transactionLifetimeMs: 120_000,
    }
    const { placement } = rig.cluster.node(1).node.membership
    await rig.wait(placement.propose({ kind: 'set-settings', changes }))
    const kvctl = rig.kvctl()
    kvctl.settings = changes
    assert.match((await rig.wait(kvctl.plan())).warnings.join(), /retention of orders is raised/)
    await rig.wait(kvctl.restore({ keyspaces: [keyspace] }))
    assert.match(kvctl.notices.join(), /raise keyBytes from 4.*raise valueBytes from 50/)
    assert.deepEqual(await rig.contents(keyspace), contents)
  })
})
