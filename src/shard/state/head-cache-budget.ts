/** The memory budget shared by the head caches of all shards on a node. Sizes are estimates. */

/** The part of a cache that the budget uses. */
interface Evictable {
  readonly usedBytes: number
  /** Evicts about `bytes` of entries that were not used recently. */
  evict(bytes: number): void
}

/**
 * After an ineffective eviction, usage must grow by this fraction of the budget before the next
 * attempt.
 */
const RETRY_GROWTH_SHARE = 0.02
/**
 * The most bytes for the cache of one shard: about two million entries. A `Map` stops the event
 * loop while it rehashes, and throws at 2^24 entries.
 */
export const SHARD_CACHE_BYTES_MAX = 512 * 2 ** 20
/** Growth of all caches, in bytes, after which each is compared with that maximum. */
const SHARD_CHECK_BYTES = 16 * 2 ** 20

export class HeadCacheBudget {
  private readonly bytesMax: number
  private limitBytes: number
  private readonly caches = new Set<Evictable>()
  private used = 0
  private grownSinceShardCheck = 0
  /**
   * Eviction is skipped up to this usage, in bytes. While most entries are dirty, a full pass frees
   * little.
   */
  private retryAboveBytes = 0

  constructor(bytesMax: number) {
    this.bytesMax = bytesMax
    this.limitBytes = bytesMax
  }

  /**
   * Limits the budget to the fraction `share` of its maximum until the next call. `enforce` evicts
   * the excess.
   */
  limitTo(share: number): void {
    this.limitBytes = this.bytesMax * share
    this.retryAboveBytes = 0
  }

  get usedBytes(): number {
    return this.used
  }

  /** Called by caches only. */
  add(bytes: number): void {
    this.used += bytes
    if (bytes > 0) this.grownSinceShardCheck += bytes
  }

  /** Called by caches only, when entries have become evictable. */
  onEvictable(): void {
    this.retryAboveBytes = 0
  }

  /** Called by caches only. */
  join(cache: Evictable): void {
    this.caches.add(cache)
  }

  /** Called by caches only. */
  leave(cache: Evictable): void {
    this.caches.delete(cache)
  }

  /** Evicts until usage is within the budget, or until most of what remains is dirty or pinned. */
  enforce(): void {
    if (this.grownSinceShardCheck >= SHARD_CHECK_BYTES) this.limitEachShard()
    if (this.used <= this.retryAboveBytes) return
    while (this.used > this.limitBytes) {
      const before = this.used
      // Each cache evicts in proportion to its size, and slightly more than needed so that this
      // runs rarely.
      const share = Math.min(1, (this.used - this.limitBytes) / this.used + 0.02)
      for (const cache of this.caches) cache.evict(Math.ceil(cache.usedBytes * share))
      const wasEffective = before - this.used >= (before - this.limitBytes) / 2
      if (!wasEffective) {
        this.retryAboveBytes = this.used + RETRY_GROWTH_SHARE * this.limitBytes
        return
      }
    }
  }

  private limitEachShard(): void {
    this.grownSinceShardCheck = 0
    for (const cache of this.caches) {
      const excess = cache.usedBytes - SHARD_CACHE_BYTES_MAX
      if (excess > 0) cache.evict(excess)
    }
  }
}
