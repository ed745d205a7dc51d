/** The receipts of offline edits go back in time with the data. */
import assert from 'node:assert/strict'
import { Repository } from '../../src/backup/repository/repository.ts'
import { compareWithCluster } from '../../src/backup/restore/compare.ts'
import { ByteWriter } from '../../src/base/bytes.ts'
import { keyOfText, NEVER, timestamp, TOKEN_END } from '../../src/base/ids.ts'
import { blindVersion } from '../../src/versions/new-version.ts'
import { ROW_FORMAT, writeRow } from '../../src/versions/row-block.ts'
import { commit, receiptsOf } from '../cluster/conflicts/offline-writes.ts'
import { releaseAt } from '../cluster/rig/releases.ts'
import { BackupRig } from './backup-rig.ts'
import { failsWith, verified } from './support.ts'

const keyspace = 'field'
const KEYS = ['a', 'b', 'c', 'd', 'e', 'f']

describe('a backup with receipts', () => {
  let rig: BackupRig
  /** The commits of the edits 1 and 2 of every key. Only the first is in the snapshot. */
  const commits: number[] = []
  let snapshotAt: number

  const add = (target: string, sequence: number) => {
    const edit = { keyspace: target, value: 1n, relative: true, date: rig.now }
    const writes = KEYS.map((key) => ({
      ...edit,
      key,
      edits: [['w', sequence, sequence]] as const,
    }))
    return rig.wait(commit(rig.cluster.client(1), ...writes))
  }
  const receiptsIn = async (name: string) => {
    await rig.propagated()
    const ids = KEYS.map((key) => [key, 'w'] as const)
    return [...new Set(await rig.wait(receiptsOf(rig.cluster.client(1), ids, { keyspace: name })))]
  }

  before(async () => {
    rig = await BackupRig.start({ nodes: 3, settings: { initialShards: 2 } })
    await rig.admin('CreateKeyspace', { name: keyspace })
    commits.push((await add(keyspace, 1)).timestamp)
    snapshotAt = (await rig.wait(rig.kvctl().create({ keyspaces: [keyspace] }))).at(-1)!.to
    commits.push((await add(keyspace, 2)).timestamp)
    await rig.wait(rig.kvctl().increment())
  })
  afterEach(() => rig.cluster.assertHealthy())

  it('restores those of the moment, so that a device sends exactly the lost edits again', async () => {
    assert.deepEqual((await verified(rig.store)).problems, [])
    const [restored] = await rig.wait(
      rig.kvctl().restore({ keyspaces: [keyspace], into: 'early', at: snapshotAt }),
    )
    assert.equal(restored!.totals.rows, KEYS.length)
    assert.deepEqual(await receiptsIn('early'), [`1 APPLIED ${commits[0]}`])
    assert.equal((await add('early', 1)).result, 'ALREADY_STORED')
    assert.match((await add('early', 2)).result, /^MERGED/)
    const contents = await rig.contents('early')
    assert.deepEqual(
      [...contents].map(([key, { value }]) => [key, value]).sort(),
      KEYS.map((key) => [key, 2n]),
    )
  })

  for (const [step, count] of [
    ['ImportRows', 1],
    ['ImportRows', 2],
    ['FinishImport', 3],
    ['PublishImports', 1],
  ] as const) {
    it(`restores the newest ones after an interruption at ${step} ${count}`, async () => {
      const options = { keyspaces: [keyspace], into: `${step}-${count}` }
      const { kvctl } = await rig.pausedAt(new RegExp(step), count, (it) => it.restore(options))
      kvctl.time.kill()
      await rig.wait(rig.kvctl().restore(options))
      assert.deepEqual(await receiptsIn(options.into), [`2 MERGED ${commits[1]}`])
    })
  }

  it('has those of a keyspace that takes the name later', async () => {
    await rig.admin('CreateKeyspace', { name: 'other' })
    const { timestamp: at } = await add('other', 7)
    await rig.admin('RenameKeyspace', { name: keyspace, newName: 'former' })
    await rig.admin('RenameKeyspace', { name: 'other', newName: keyspace })
    await rig.wait(rig.kvctl().increment())
    await rig.wait(rig.kvctl().restore({ keyspaces: [keyspace], into: 'swapped' }))
    assert.deepEqual(await receiptsIn('swapped'), [`7 APPLIED ${at}`])
  })

  it('is compared with those of the cluster', async () => {
    const { client, runtime, progress } = rig.kvctl()
    const context = { repository: await Repository.open(rig.store), client, runtime, progress }
    const { keyspaces } = await rig.wait(compareWithCluster(context, commits[1]))
    assert.deepEqual(
      keyspaces.map(({ name, matches, cluster }) => [name, matches, cluster.rows]),
      [keyspace, `${keyspace} (receipts)`].map((name) => [name, true, KEYS.length]),
    )
  })

  it('is refused to a kvctl that would leave them out, but only if there are any', async () => {
    const { keyspaces } = await rig.wait(rig.kvctl().client.metadata({ at: snapshotAt }))
    const exported = (name: string, after: number, at: number) => {
      const { id } = keyspaces.find((each) => each.name === name)!
      const request = { format: ROW_FORMAT, keyspace: id, end: TOKEN_END, after, at }
      return rig.admin('ExportRows', request)
    }
    await exported('default', 0, commits[1]!)
    await exported(keyspace, commits[0]!, snapshotAt)
    for (const after of [0, snapshotAt])
      await assert.rejects(exported(keyspace, after, commits[1]!), /would lack the receipts/)
  })

  it('is not imported with a row that is no receipt', async () => {
    const { client } = rig.kvctl()
    const rules = {
      partition: { kind: 'key' },
      policy: 'auto',
      retentionMs: 3_600_000,
      quotaBytes: 0,
    } as const
    const hidden = await rig.wait(
      client.beginImport({ ...rules, label: 'x', asOf: snapshotAt, lastSourceId: 1 }),
    )
    for (const [key, ...bytes] of [
      ['w'.repeat(16), 1, 0],
      ['w'.repeat(17), 1, 4],
    ] as const) {
      const value = { type: 'bytes', value: Buffer.from(bytes) } as const
      const writer = new ByteWriter()
      writeRow(writer, keyOfText(key), blindVersion(undefined, value, NEVER, timestamp(1), '', ''))
      const importing = client.importRows(hidden.keyspace + 2 ** 31, writer.finish())
      await assert.rejects(rig.wait(importing), /malformed: a receipt has/)
    }
  })

  it('is not restored to a cluster that cannot hold them', async () => {
    const older = await BackupRig.start({ nodes: 1, release: releaseAt(14) }, 3_600_000)
    older.store = rig.store
    await failsWith(older.wait(older.kvctl().restore()), 'blocked', /receipts of offline edits/)
  })
})
