/** JSON documents in backups. */
import assert from 'node:assert/strict'
import { ringRanges } from '../../src/client/api/admin/backup-client.ts'
import { json } from '../../src/client/index.ts'
import { BEFORE } from '../cluster/rig/releases.ts'
import { BackupRig } from './backup-rig.ts'
import { MemoryStore } from './memory-store.ts'
import { verified } from './support.ts'

const SMALL = { nodes: 3, settings: { initialShards: 2 } }

describe('a backup with documents', () => {
  let rig: BackupRig
  let keyspace: string
  let count = 0

  before(async () => {
    rig = await BackupRig.start(SMALL)
  })
  beforeEach(async () => {
    rig.store = new MemoryStore()
    keyspace = `data-${++count}`
    await rig.admin('CreateKeyspace', { name: keyspace })
    await rig.fill(keyspace, 20)
  })
  afterEach(() => rig.cluster.assertHealthy())

  const put = (key: string, value: object) => rig.wait(rig.client.put(key, value, { keyspace }))
  const create = async () => (await rig.wait(rig.kvctl().create({ keyspaces: [keyspace] }))).at(-1)!
  const increment = async () => (await rig.wait(rig.kvctl().increment())).at(-1)!

  it('restores every moment of a series of patches', async () => {
    const roots = [null, 19.99, 5, 'text', ['a'], { id: 2n ** 63n - 1n, é: 1e300 }]
    for (const [index, root] of roots.entries()) await put(`root-${index}`, json(root))
    await put('names', JSON.parse('{"__proto__":{"constructor":1}}') as object)
    // Their history is stored as deltas, and the second is also stored out of line.
    await put('medium', { text: 'x'.repeat(5000) })
    await put('large', { text: 'x'.repeat(100_000) })
    const moments = []
    for (let round = 0; round < 4; round++) {
      let at = 0
      for (const key of ['medium', 'large', 'new']) {
        const patch = [{ op: 'increment', path: '/n', value: 1 }] as const
        at = (await rig.wait(rig.client.patch(key, patch, { keyspace }))).timestamp
      }
      if (round === 0) at = (await create()).to
      moments.push({ at, contents: await rig.contents(keyspace) })
    }
    await increment()
    assert.deepEqual((await verified(rig.store)).problems, [])
    assert.deepEqual(moments[2]!.contents.get('new')?.value, { n: 3 })
    for (const { at, contents } of moments) {
      assert.deepEqual(await rig.restored(keyspace, { at }), contents)
    }
  })

  it('merges edits of a restored document', async () => {
    await put('cart', { a: 1, b: 1 })
    await create()
    await rig.wait(rig.kvctl().restore({ keyspaces: [keyspace], into: 'carts' }))
    await rig.propagated()
    const { context } = (await rig.wait(rig.client.get('cart', { keyspace: 'carts' })))!
    const options = { keyspace: 'carts', context }
    await rig.wait(rig.client.put('cart', { a: 2, b: 1 }, options))
    const { value } = await rig.wait(rig.client.put('cart', { a: 1, b: 2 }, options))
    assert.deepEqual(value, { a: 2, b: 2 })
  })

  it('is not imported if the text of a document is not canonical', async () => {
    await put('cart', { a: 1, b: 2 })
    const { to: at, keyspaces, lastKeyspaceId: lastSourceId } = await create()
    const { id, name: label, ...rules } = keyspaces[0]!.list[0]!
    const { client } = rig.kvctl()
    const hidden = await rig.wait(client.beginImport({ ...rules, label, asOf: at, lastSourceId }))
    let rows = ''
    for (const range of ringRanges(64)) {
      const { block } = await rig.wait(client.exportPage({ keyspace: id, range, at }))
      rows += Buffer.from(block).toString('latin1')
    }
    const importing = (text: string) => {
      const block = Buffer.from(rows.replace('{"a":1,"b":2}', text), 'latin1')
      return rig.wait(client.importRows(hidden.keyspace, block))
    }
    for (const text of ['{"b":1,"a":2}', '{"a":1,"a":2}', '{"a":1,"b":2,']) {
      await assert.rejects(importing(text), { code: 'INVALID_ARGUMENT', message: /not canonical/ })
    }
    await importing('{"a":2,"b":1}')
    await rig.wait(client.call('AbortImport', { keyspace: hidden.keyspace }))
    await rig.propagated()
  })

  it('warns only a cluster whose version is below that of the backup', async () => {
    await put('cart', { a: 1 })
    await create()
    const older = await BackupRig.start({ nodes: 1, release: BEFORE, seed: 2 }, 3_600_000)
    older.store = rig.store
    const warnings = async (target: BackupRig) =>
      (await target.wait(target.kvctl().plan({ into: 'x', keyspaces: [keyspace] }))).warnings
    assert.deepEqual(await warnings(rig), [])
    assert.match(
      (await warnings(older)).join(),
      /^the backup is from cluster version \d+, and this/,
    )
    assert.deepEqual(await older.restored(keyspace), await rig.contents(keyspace))
  })
})
