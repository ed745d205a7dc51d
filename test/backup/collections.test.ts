/** A backup carries the definitions of collections, and a restore builds their indexes again. */
import assert from 'node:assert/strict'
import type { RestoreOptions } from '../../src/backup/restore/restore.ts'
import { BackupRig } from './backup-rig.ts'
import { MemoryStore } from './memory-store.ts'

const SMALL = { nodes: 1, settings: { initialShards: 2 } }
const prefix = Uint8Array.of(0xff, 0x3a)
const AGE = ['/state', { path: '/age', type: 'number' }]
const KEY = Uint8Array.of(...prefix, 0x31)

describe('a backup with collections', () => {
  let rig: BackupRig
  let keyspace: string
  let count = 0

  const define = (options: object) =>
    rig.wait(rig.client.defineCollection('issues', { prefix, keyspace, ...options }))
  const create = () => rig.wait(rig.kvctl().create({ keyspaces: [keyspace] }))

  async function definitionsIn(target: BackupRig, name: string) {
    const collections = await target.wait(target.client.listCollections({ keyspace: name }))
    return collections.map(({ name: collection, prefixBytes, merge, indexes }) => {
      const fields = Object.entries(indexes).map(([index, info]) => [
        index,
        info.fields,
        info.types,
      ])
      return { collection, prefixBytes, merge, fields }
    })
  }

  async function restore(target: BackupRig, options: Partial<RestoreOptions>): Promise<void> {
    target.store = rig.store
    await target.wait(target.kvctl().restore({ keyspaces: [keyspace], ...options }))
  }

  before(async () => (rig = await BackupRig.start(SMALL)))
  beforeEach(async () => {
    rig.store = new MemoryStore()
    keyspace = `data-${++count}`
    await rig.admin('CreateKeyspace', { name: keyspace })
    await define({ merge: { '/votes': 'counter' }, indexes: { byState: ['/state'] } })
    await rig.wait(rig.client.put(KEY, { state: 'open' }, { keyspace }))
  })
  afterEach(() => rig.cluster.assertHealthy())

  it('restores the definitions of each moment, also of a keyspace that was dropped', async () => {
    await create()
    const moments = []
    for (const change of [
      () => Promise.resolve(),
      () => define({ merge: {}, indexes: { byAge: AGE } }),
      () => rig.admin('AlterKeyspace', { name: keyspace, quotaBytes: 1e9 }),
      () => rig.wait(rig.client.defineCollection('notes', { prefix: 'note:', keyspace })),
      () => rig.wait(rig.client.dropIndex('issues', 'byState', { keyspace })),
      () => rig.wait(rig.client.dropCollection('issues', { keyspace })),
    ]) {
      await change()
      moments.push({ at: rig.now, definitions: await definitionsIn(rig, keyspace) })
    }
    await rig.admin('DropKeyspace', { name: keyspace })
    await rig.wait(rig.kvctl().increment())
    for (const [number, { at, definitions }] of moments.entries()) {
      const into = `moment-${number}`
      await restore(rig, { at, into })
      assert.deepEqual(await definitionsIn(rig, into), definitions)
      const { keyspaces } = await rig.wait(rig.kvctl().client.metadata({ at }))
      const { collections } = keyspaces.find(({ name }) => name === keyspace)!
      assert.deepEqual(
        collections!.map(({ indexes }) => indexes.length),
        definitions.map(({ fields }) => fields.length),
      )
    }
  })

  it('answers queries after replacing a keyspace, and in another cluster', async () => {
    await create()
    const definitions = await definitionsIn(rig, keyspace)
    await rig.wait(rig.client.dropCollection('issues', { keyspace }))
    const other = await BackupRig.start({ ...SMALL, seed: 2 }, 3_600_000)
    for (const target of [rig, other]) {
      await restore(target, { replace: true })
      assert.deepEqual(await definitionsIn(target, keyspace), definitions)
      const options = { keyspace, equals: ['open'] }
      assert.equal(await target.wait(target.client.count('issues', 'byState', options)), 1)
    }
  })

  it('names the indexes and rules that a replacement drops, and keeps superseded rules so', async () => {
    await define({ merge: { '/votes': 'max' } })
    await create()
    await define({ merge: { '/votes': 'max', '/likes': 'counter' }, indexes: { byAge: AGE } })
    await rig.wait(rig.client.defineCollection('notes', { prefix: 'note:', keyspace }))
    const { warnings } = await rig.wait(rig.kvctl().plan({ keyspaces: [keyspace], replace: true }))
    assert.deepEqual(
      warnings.map((text) => /drops (.*);/.exec(text)?.[1]),
      [
        'collection notes',
        'index byAge (/state, number:/age), merge rule /likes=counter of collection issues',
      ],
    )
    await restore(rig, { replace: true })
    const merge = { rules: [{ path: '/votes', rule: 'counter' }] }
    await rig.admin('DefineCollection', { keyspace, name: 'issues', merge })
    assert.deepEqual((await definitionsIn(rig, keyspace))[0]!.merge, { '/votes': 'max' })
  })
})
