import assert from 'node:assert/strict'
import {
  HeadCacheBudget,
  SHARD_CACHE_BYTES_MAX,
} from '../../../src/shard/state/head-cache-budget.ts'

describe('a large head cache budget', () => {
  it("limits the cache of each shard, and leaves the others' entries", () => {
    const budget = new HeadCacheBudget(16 * SHARD_CACHE_BYTES_MAX)
    const caches = [0.5, 3].map((share) => {
      const cache = {
        usedBytes: share * SHARD_CACHE_BYTES_MAX,
        evict(bytes: number): void {
          cache.usedBytes -= bytes
          budget.add(-bytes)
        },
      }
      budget.join(cache)
      budget.add(cache.usedBytes)
      return cache
    })
    budget.enforce()
    assert.deepEqual(
      caches.map(({ usedBytes }) => usedBytes / SHARD_CACHE_BYTES_MAX),
      [0.5, 1],
    )
  })
})
