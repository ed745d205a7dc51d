/**
 * The Raft entry cache. It keeps the newest entries of all shards in memory, because replication
 * and apply almost always need those. One limit applies to the whole node.
 * Eviction is FIFO across all shards, so the cached entries of a shard always form a contiguous run
 * that ends at its last entry.
 *
 * The cache stores copies in slabs (`SlabAllocator`), because an entry arrives as a view of a
 * network frame and would keep the whole frame in memory.
 */
import { assert } from '../base/assert.ts'
import type { Entry } from '../raft/messages.ts'
import { SlabAllocator, type Slab } from './slab-allocator.ts'

/** Estimated bytes per entry in addition to its data: its objects and its array slots. */
const ENTRY_OVERHEAD_BYTES = 256
/**
 * Evicted entries are swept from the queue once its length exceeds twice the number of cached
 * entries by this much.
 */
const SWEEP_SLACK = 1024
const SLAB_BYTES_MAX = 64 * 1024
/** A slab is at most the cache size divided by this, so that a half-empty slab wastes little. */
const SLAB_DIVISOR = 64

/** Estimated memory of an entry. */
export function cachedBytes(entry: Entry): number {
  return entry.data.length + ENTRY_OVERHEAD_BYTES
}

/** After eviction this stays in the arrays for a while, but without its data. */
interface CachedEntry {
  readonly tail: CachedTail
  readonly index: number
  entry: Entry | undefined
  slab: Slab | undefined
}

export class TailCache {
  private readonly maxBytes: number
  private limitBytes: number
  private readonly slabs: SlabAllocator
  private count = 0
  /** Entries in arrival order. Those before `queueHead` have been evicted. */
  private queue: CachedEntry[] = []
  private queueHead = 0

  constructor(maxBytes: number) {
    this.maxBytes = maxBytes
    this.limitBytes = maxBytes
    this.slabs = new SlabAllocator(slabBytesOf(maxBytes))
  }

  get bytes(): number {
    return this.slabs.usedBytes + this.count * ENTRY_OVERHEAD_BYTES
  }

  /** For `CachedTail` only: copies an entry for the cache. */
  copyOf(tail: CachedTail, entry: Entry): CachedEntry {
    const { data, slab } = this.slabs.copy(entry.data)
    const { term, index, type } = entry
    return { tail, index, entry: { term, index, type, data }, slab }
  }

  /** For `CachedTail` only. */
  onAdded(cached: CachedEntry): void {
    this.count++
    this.queue.push(cached)
    this.enforce()
    if (this.queue.length - this.queueHead > 2 * this.count + SWEEP_SLACK) this.sweep()
  }

  /** For `CachedTail` only. */
  onRemoved(cached: CachedEntry): void {
    this.slabs.release(cached.slab!)
    cached.entry = cached.slab = undefined
    this.count--
  }

  /** Limits the cache to `share` of its configured bytes, until the next call. */
  limitTo(share: number): void {
    this.limitBytes = this.maxBytes * share
    this.enforce()
  }

  private enforce(): void {
    while (this.bytes > this.limitBytes && this.queueHead < this.queue.length) this.evictOldest()
  }

  private evictOldest(): void {
    const oldest = this.queue[this.queueHead]!
    this.queueHead++
    if (isCached(oldest)) oldest.tail.compactTo(oldest.index)
    if (this.queueHead > SWEEP_SLACK && this.queueHead * 2 > this.queue.length) {
      this.queue = this.queue.slice(this.queueHead)
      this.queueHead = 0
    }
  }

  private sweep(): void {
    this.queue = this.queue.slice(this.queueHead).filter(isCached)
    this.queueHead = 0
  }
}

function slabBytesOf(maxBytes: number): number {
  return Math.max(1, Math.min(SLAB_BYTES_MAX, Math.floor(maxBytes / SLAB_DIVISOR)))
}

function isCached({ entry }: CachedEntry): boolean {
  return entry !== undefined
}

/** The cached entries of one shard. */
export class CachedTail {
  private readonly cache: TailCache
  private entries: CachedEntry[] = []
  /** Position in `entries` of the first one that is still cached. */
  private head = 0

  constructor(cache: TailCache) {
    this.cache = cache
  }

  get(index: number): Entry | undefined {
    const first = this.entries[this.head]
    if (first === undefined || index < first.index) return undefined
    return this.entries[this.head + index - first.index]?.entry
  }

  /** Adds the entry after the last one, or any entry if none is cached. */
  push(entry: Entry): void {
    const last = this.entries[this.entries.length - 1]
    assert(
      last === undefined || last.index + 1 === entry.index,
      () => `entry ${entry.index} cached after ${last!.index}`,
    )
    const cached = this.cache.copyOf(this, entry)
    this.entries.push(cached)
    this.cache.onAdded(cached)
  }

  truncateTo(lastKept: number): void {
    while (this.entries.length > this.head) {
      const last = this.entries[this.entries.length - 1]!
      if (last.index <= lastKept) return
      this.entries.pop()
      this.cache.onRemoved(last)
    }
    this.trimEvicted()
  }

  compactTo(index: number): void {
    while (this.head < this.entries.length && this.entries[this.head]!.index <= index) {
      this.cache.onRemoved(this.entries[this.head]!)
      this.head++
    }
    this.trimEvicted()
  }

  clear(): void {
    this.truncateTo(0)
  }

  /** Shrinks the array once half of its entries have been evicted. */
  private trimEvicted(): void {
    if (this.head * 2 < this.entries.length && this.head < SWEEP_SLACK) return
    this.entries = this.entries.slice(this.head)
    this.head = 0
  }
}
