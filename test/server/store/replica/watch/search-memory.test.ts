import assert from 'node:assert/strict'
import type { Key } from '../../../../../src/base/ids.ts'
import { SearchMemory } from '../../../../../src/server/store/replica/watch/search-memory.ts'
import { ListedKeys } from '../../../../../src/shard/reads/listed-keys.ts'
import { Pool } from '../../../../../src/server/flow/memory/pool.ts'

function listedKeys(): ListedKeys {
  const listed = new ListedKeys()
  listed.add({ token: 1, key: 'k'.repeat(1_000_000) as Key }, 'none')
  return listed
}

describe('the memory of catch-up searches', () => {
  it('returns the listed keys of a search, but only once', () => {
    const memory = new SearchMemory(new Pool(2 ** 24))
    const watcher = {}
    const listed = listedKeys()
    memory.keep(watcher, listed)
    assert.equal(memory.take(watcher), listed)
    assert.deepEqual(memory.take(watcher).inOrder(), [])
  })

  it('makes searches scan while it is full', () => {
    const memory = new SearchMemory(new Pool(2 ** 24))
    const watchers = Array.from({ length: 20 }, () => ({}))
    for (const watcher of watchers) memory.keep(watcher, listedKeys())
    assert.equal(watchers.filter((watcher) => memory.take(watcher).isAbandoned).length, 4)
    memory.keep(watchers[0]!, listedKeys())
    assert.equal(memory.take(watchers[0]!).isAbandoned, false)
  })
})
