import assert from 'node:assert/strict'
import { Catalog } from '../../src/backup/repository/catalog.ts'
import { directoryOf } from '../../src/backup/repository/paths.ts'
import { Repository } from '../../src/backup/repository/repository.ts'
import { MemoryStore } from './memory-store.ts'

describe('the catalog of a repository', () => {
  let store: MemoryStore
  let repository: Repository

  const add = (from: number, to: number, user = 'ada') =>
    repository.writeDocument(`${directoryOf({ from, to })}manifest`, {
      from,
      to,
      rowFormat: 1,
      level: 0,
      lineage: '',
      lastKeyspaceId: 1,
      keyspaces: [{ at: from, list: [] }],
      cluster: [{ at: from, settings: {}, access: { users: [{ name: user }], roles: [] } }],
      copies: [],
      changes: [],
    })

  beforeEach(async () => {
    store = new MemoryStore()
    repository = await Repository.create(store, undefined, { clusterId: 'c', keyspaces: null })
    await Promise.all([add(1, 1), add(1, 2), add(2, 3, 'bob')])
  })

  it('holds one copy of the metadata that manifests repeat', async () => {
    const { intact } = await Catalog.load(repository)
    const [first, second, third] = intact.map(({ cluster }) => cluster[0]!.access)
    assert.equal(first, second)
    assert.deepEqual(third?.users, [{ name: 'bob' }])
  })

  it('is refreshed without reading known segments, and notices all other changes', async () => {
    const known = await Catalog.load(repository)
    await add(3, 4)
    const refreshed = await Catalog.load(repository, known)
    assert.equal(refreshed.intact[0], known.intact[0])
    assert.deepEqual(refreshed.intervals, [{ from: 1, to: 4 }])
    store.files.delete(`${directoryOf({ from: 2, to: 3 })}manifest`)
    assert.deepEqual((await Catalog.load(repository, known)).intervals, [{ from: 1, to: 2 }])
    store.flipBit(store.paths(/^snapshots/)[0]!)
    assert.deepEqual((await Catalog.load(repository, known)).intervals, [])
  })
})
