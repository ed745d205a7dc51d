/** What does and does not end a restorable interval, and which moment a restore continues. */
import assert from 'node:assert/strict'
import { BackupError } from '../../src/backup/errors.ts'
import { nodeId } from '../../src/base/ids.ts'
import { BackupRig } from './backup-rig.ts'
import { assertError, catalogOf } from './support.ts'

describe('backup and restore', () => {
  const only = { keyspaces: ['orders'] }
  let rig: BackupRig

  beforeEach(async () => {
    rig = await BackupRig.start({ nodes: 3, settings: { initialShards: 1 } })
    await rig.admin('CreateKeyspace', { name: 'orders', retentionMs: 60_000 })
    await rig.fill('orders', 10)
  })
  afterEach(() => rig.cluster.assertHealthy())

  const pass = (ms: number) => rig.cluster.time.pass(ms)
  const intervals = async () => (await catalogOf(rig.store)).intervals

  describe('a restorable interval', () => {
    it('continues if a selected keyspace was replaced longer ago than its retention', async () => {
      await rig.wait(rig.kvctl().create(only))
      await rig.fill('orders', 10)
      const [contents, at] = [await rig.contents('orders'), rig.now]
      await pass(20_000)
      await rig.wait(rig.kvctl().restore({ replace: true }))
      await pass(90_000)
      const { kvctl, ended } = await rig.pausedAt(/ExportRows/, 1, (it) => it.increment())
      await pass(10_000)
      kvctl.time.resume()
      await rig.wait(ended)
      assert.deepEqual(kvctl.notices, [
        'another keyspace is now named orders; the backup follows the name',
      ])
      assert.deepEqual(await rig.restored('orders', { at }), contents)
    })

    it('continues if an export reaches a node that has not learned of a new keyspace', async () => {
      // A process retries only once it has reached the cluster, and its next call may go to node 3.
      const kvctl = rig.kvctl()
      await rig.wait(kvctl.create())
      rig.cluster.network.isolate(nodeId(3))
      await pass(10_000)
      await rig.admin('CreateKeyspace', { name: 'new' })
      await rig.wait(kvctl.increment({ workers: 16 }))
      assert.deepEqual(kvctl.notices, [])
      assert.equal((await intervals()).length, 1)
    })

    it("continues if the store reports a failure for a snapshot's manifest that it stored", async () => {
      const options = { maxAgeMs: 5_000 }
      await rig.wait(rig.kvctl().create(options))
      rig.store.onUpload = (path, content) => {
        if (!/^snapshots.*manifest$/.test(path)) return content
        rig.store.files.set(path, content)
        throw new BackupError('unavailable', 'the response was lost')
      }
      const kvctl = rig.kvctl()
      const ended = kvctl.run({ segmentEveryMs: 2_000, snapshotEveryMs: 11_000 }, options)
      await pass(21_000)
      kvctl.stop()
      await rig.wait(ended)
      assert.deepEqual(kvctl.notices, ['will retry: the response was lost'])
      assert.equal((await intervals()).length, 1)
    })

    it('is not reported as growing once the repository has vanished', async () => {
      const ended = rig.kvctl().run()
      await pass(2_000)
      rig.store.files.clear()
      assertError(
        await rig.cluster.waitFor(ended, 2_000),
        'no-repository',
        /has no repository.json/,
      )
      assert.deepEqual(rig.store.paths(/manifest$/), [])
    })
  })

  describe('a restore without a moment', () => {
    it('takes the newest one, unless the same request was interrupted', async () => {
      const interrupt = (options: object) =>
        rig.pausedAt(/Publish/, 1, (kvctl) => kvctl.restore({ replace: true, ...options }))
      const momentOf = async (options: object) =>
        (await rig.wait(rig.kvctl().plan(options))).moment.at
      const [snapshot] = await rig.wait(rig.kvctl().create())
      await interrupt({ ...only, into: 'drill' })
      await interrupt({ ...only, at: snapshot!.to })
      const [segment] = await rig.wait(rig.kvctl().increment())
      assert.equal(await momentOf({}), segment!.to)
      assert.equal(await momentOf(only), segment!.to)
      assert.equal(await momentOf({ keyspaces: ['default'], into: 'drill' }), segment!.to)
      assert.equal(await momentOf({ ...only, into: 'drill' }), snapshot!.to)
      const explicit = await rig.wait(
        rig.kvctl().plan({ ...only, into: 'drill', at: snapshot!.to }),
      )
      assert.equal(explicit.keyspaces[0]!.isResumed, true)
    })
  })
})
