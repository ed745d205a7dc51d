import assert from 'node:assert/strict'
import { keyOfText, token, type Key } from '../../../src/base/ids.ts'
import { packHead } from '../../../src/shard/rows/outlines.ts'
import { encodeHead } from '../../../src/shard/rows/rows.ts'
import { HeadCacheBudget } from '../../../src/shard/state/head-cache-budget.ts'
import { HeadCache, SPLIT_VISITS_MAX } from '../../../src/shard/state/head-cache.ts'
import type { HeadEntry } from '../../../src/shard/state/head-entry.ts'
import { timestampOf } from '../../../src/versions/packed-version.ts'
import { KEYSPACE, version } from '../replica.ts'

const TOKEN = token(1)

const key = (name: string | number): Key => keyOfText(`key-${name}`)

const stored = (at: number) => packHead(encodeHead(version(at), 'x'), 'x', false)

function filled(cache: HeadCache, name: string | number, at = 1, pin = false): HeadEntry {
  cache.fill(
    { keyspace: KEYSPACE, key: key(name), token: TOKEN },
    stored(at),
    cache.changeCounter,
    pin,
  )
  return cache.get(KEYSPACE, key(name))!
}

/** Stages the cache and returns the timestamps of the visited heads and superseded versions. */
function staged(cache: HeadCache, sequence: number): { heads: number[]; history: number[] } {
  const heads: number[] = []
  const history: number[] = []
  cache.stage(sequence, (entry, superseded) => {
    heads.push(entry.version!.timestamp)
    history.push(...superseded.map((row) => timestampOf(row.packed)))
  })
  return { heads, history }
}

const cached = (cache: HeadCache, count: number): number =>
  Array.from({ length: count }, (_, i) => cache.get(KEYSPACE, key(i))).filter(Boolean).length

describe('head cache', () => {
  it('caches the absence of a key', () => {
    const cache = new HeadCache(new HeadCacheBudget(1 << 20), 'x')
    assert.equal(cache.get(KEYSPACE, key('a')), undefined)
    cache.fill({ keyspace: KEYSPACE, key: key('a'), token: TOKEN }, undefined, 0, false)
    assert.equal(cache.get(KEYSPACE, key('a'))!.version, undefined)
  })

  it('stages each head once per batch, and every superseded version', () => {
    const cache = new HeadCache(new HeadCacheBudget(1 << 20), 'x')
    const entry = filled(cache, 'a', 1)
    cache.write(entry, version(2), true)
    cache.write(entry, version(3), true)
    assert.equal(Math.round(cache.pendingRows), 2)
    assert.equal(cache.pendingBytes, 3 * entry.valueBytes)
    assert.deepEqual(staged(cache, 1), { heads: [3], history: [1, 2] })
    assert.deepEqual([cache.pendingRows, cache.pendingBytes], [0, 0])
    assert.deepEqual(staged(cache, 2), { heads: [], history: [] })
  })

  it('does not keep a previous version that was collected', () => {
    const cache = new HeadCache(new HeadCacheBudget(1 << 20), 'x')
    const entry = filled(cache, 'a', 1)
    cache.write(entry, version(2), false)
    assert.deepEqual(staged(cache, 1), { heads: [2], history: [] })
  })

  it('holds superseded versions until the engine has their batch', () => {
    const cache = new HeadCache(new HeadCacheBudget(1 << 20), 'x')
    const entry = filled(cache, 'a', 1)
    cache.write(entry, version(2), true)
    staged(cache, 1)
    cache.write(entry, version(3), true)
    staged(cache, 2)
    const kept = (): number[] | undefined => entry.history?.map((row) => timestampOf(row.packed))
    assert.deepEqual(kept(), [1, 2])
    cache.cleanUpTo(1)
    assert.deepEqual(kept(), [2])
    assert.deepEqual([...cache.dirty()], [entry])
    cache.cleanUpTo(2)
    assert.equal(kept(), undefined)
    assert.deepEqual([...cache.dirty()], [])
  })

  it('never evicts a dirty entry', () => {
    const budget = new HeadCacheBudget(0)
    const cache = new HeadCache(budget, 'x')
    const entry = filled(cache, 'a')
    cache.write(entry, version(2), true)
    budget.enforce()
    assert(cache.get(KEYSPACE, key('a')))
    staged(cache, 1)
    budget.enforce()
    assert(cache.get(KEYSPACE, key('a')), 'a staged head is still dirty')
    cache.cleanUpTo(1)
    budget.enforce()
    assert.equal(cache.get(KEYSPACE, key('a')), undefined)
    assert.equal(budget.usedBytes, 0)
  })

  it('keeps a pinned entry until it is unpinned', () => {
    const budget = new HeadCacheBudget(0)
    const cache = new HeadCache(budget, 'x')
    filled(cache, 'a', 1, true)
    budget.enforce()
    assert(cache.get(KEYSPACE, key('a')))
    cache.unpin()
    // The node does this once a second.
    budget.limitTo(1)
    budget.enforce()
    assert.equal(cache.get(KEYSPACE, key('a')), undefined)
  })

  it('discards a fill for a key that apply has changed since', () => {
    const cache = new HeadCache(new HeadCacheBudget(1 << 20), 'x')
    const entry = filled(cache, 'a', 1)
    const began = cache.changeCounter
    cache.write(entry, version(2), true)
    cache.fill({ keyspace: KEYSPACE, key: key('a'), token: TOKEN }, stored(1), began, false)
    assert.equal(cache.get(KEYSPACE, key('a'))!.version!.timestamp, 2)
  })

  it('discards a stale fill even if the change has since been flushed and evicted', () => {
    const budget = new HeadCacheBudget(0)
    const cache = new HeadCache(budget, 'x')
    const entry = filled(cache, 'a', 1)
    const began = cache.changeCounter
    cache.write(entry, version(2), true)
    staged(cache, 1)
    cache.cleanUpTo(1)
    budget.enforce()
    cache.fill({ keyspace: KEYSPACE, key: key('a'), token: TOKEN }, stored(1), began, false)
    assert.equal(cache.get(KEYSPACE, key('a')), undefined, 'the stale version came in')
    cache.fill(
      { keyspace: KEYSPACE, key: key('a'), token: TOKEN },
      stored(2),
      cache.changeCounter,
      false,
    )
    assert.equal(cache.get(KEYSPACE, key('a'))!.version!.timestamp, 2)
  })

  it('does not retain the request buffer of a small or a large value', () => {
    const cache = new HeadCache(new HeadCacheBudget(1 << 20), 'x')
    for (const size of [10, 5000]) {
      const request = Buffer.alloc(100_000, 'x')
      const entry = filled(cache, size)
      const value = { type: 'bytes', value: request.subarray(0, size) } as const
      cache.write(entry, { ...version(2), value }, false)
      request.fill(0)
      assert.deepEqual(entry.version!.value!.value, Buffer.alloc(size, 'x'))
    }
  })

  it('knows when a version was superseded, even if its successor left no history', () => {
    const cache = new HeadCache(new HeadCacheBudget(1 << 20), 'x')
    const entry = filled(cache, 'a', 10)
    cache.write(entry, version(20), true)
    cache.write(entry, version(30, 5000), false)
    cache.write(entry, version(40), true)
    const lifetimes = [9, 10, 29, 30].map((at) => {
      const past = entry.pastAt(at)
      return past && `${past.version.timestamp}-${past.supersededAt}`
    })
    assert.deepEqual(lifetimes, [undefined, '10-20', '10-20', '30-40'])
  })

  it('does not rescan all entries repeatedly while none is evictable', () => {
    const budget = new HeadCacheBudget(1000)
    let visits = 0
    budget.join({ usedBytes: 2000, evict: () => visits++ })
    budget.add(2000)
    const visitsIn = (run: () => void): number => {
      const before = visits
      run()
      for (let i = 0; i < 100; i++) budget.enforce()
      return visits - before
    }
    assert.equal(
      visitsIn(() => undefined),
      1,
    )
    assert.equal(
      visitsIn(() => budget.onEvictable()),
      1,
      'the engine has taken something',
    )
    assert.equal(
      visitsIn(() => budget.add(50)),
      1,
      'there is more',
    )
  })

  it('stays within a budget shared by several shards, and releases all of it', () => {
    const budget = new HeadCacheBudget(100_000)
    const caches = [new HeadCache(budget, 'x'), new HeadCache(budget, 'x')]
    for (let i = 0; i < 2000; i++) {
      for (const cache of caches) filled(cache, i)
      budget.enforce()
      assert(budget.usedBytes <= 100_000)
    }
    assert(budget.usedBytes > 50_000, 'the budget is used')
    for (const cache of caches) assert(cached(cache, 2000) > 50)
    for (const cache of caches) cache.close()
    assert.equal(budget.usedBytes, 0)
  })

  it('spares recently used entries', () => {
    const budget = new HeadCacheBudget(100_000)
    const cache = new HeadCache(budget, 'x')
    let lost = 0
    for (let i = 0; i < 3000; i++) {
      filled(cache, i)
      if (cache.get(KEYSPACE, key('hot')) === undefined) {
        lost += 1
        filled(cache, 'hot')
      }
      budget.enforce()
    }
    assert(lost < 5, `the hot key was evicted ${lost} times`)
  })

  it('moves all dirty entries in a split, but only so many clean ones', () => {
    const budget = new HeadCacheBudget(Infinity)
    const cache = new HeadCache(budget, 'x')
    for (let i = 0; i <= SPLIT_VISITS_MAX; i++) {
      cache.fill({ keyspace: KEYSPACE, key: key(i), token: TOKEN }, undefined, 0, false)
    }
    const [dirty, pinned] = [filled(cache, 'dirty'), filled(cache, 'pinned', 1, true)]
    cache.write(dirty, version(2), true)
    const before = budget.usedBytes
    const child = cache.splitOff(TOKEN)
    assert.equal(cached(child, SPLIT_VISITS_MAX + 1), SPLIT_VISITS_MAX)
    assert.equal(child.peek(KEYSPACE, key('dirty')), dirty)
    assert.deepEqual([staged(cache, 1).heads, staged(child, 1).heads], [[], [2]])
    assert.deepEqual([pinned.pinned, budget.usedBytes], [false, before])
    cache.evict(Infinity)
    assert.equal(cache.usedBytes, 0)
  })

  it('accounts for exactly the bytes that it holds', () => {
    const budget = new HeadCacheBudget(1 << 20)
    const cache = new HeadCache(budget, 'x')
    const entry = filled(cache, 'a')
    const before = budget.usedBytes
    cache.write(entry, version(2, 5000), true)
    assert(budget.usedBytes > before + 5000)
    cache.write(entry, version(3), true)
    staged(cache, 1)
    cache.cleanUpTo(1)
    assert.equal(budget.usedBytes, before)
  })
})
