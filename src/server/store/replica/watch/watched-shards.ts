/** The node-wide registry of locally led shards that have watchers. */
import type { Pools } from '../../../flow/memory/pools.ts'
import { SearchMemory } from './search-memory.ts'

/** Maximum bytes of unsent changes buffered for one watcher. */
export const WATCHER_BYTES_MAX = 2 ** 20
/** Minimum interval between two passes over all watchers, in milliseconds. */
const TICK_MS = 200

/** The watchers of one shard. */
interface Watched {
  tick(nowMs: number): void
}

export class WatchedShards {
  readonly searchMemory: SearchMemory
  private readonly pools: Pools
  private readonly shards = new Set<Watched>()
  private count = 0
  private nextTickMs = 0

  constructor(pools: Pools) {
    this.pools = pools
    this.searchMemory = new SearchMemory(pools.changes)
  }

  add(shard: Watched): void {
    this.shards.add(shard)
  }

  delete(shard: Watched): void {
    this.shards.delete(shard)
  }

  get isEmpty(): boolean {
    return this.shards.size === 0
  }

  get watcherCount(): number {
    return this.count
  }

  /** Returns false if the node has no memory for another watcher of this size. */
  admitWatcher(bytes: number): boolean {
    if (!this.pools.watchers.take(bytes)) return false
    this.count++
    return true
  }

  releaseWatcher(bytes: number): void {
    this.pools.watchers.release(bytes)
    this.count--
  }

  /** Call a few times per second, even while the shards hibernate. */
  tick(nowMs: number): void {
    if (this.shards.size === 0 || nowMs < this.nextTickMs) return
    this.nextTickMs = nowMs + TICK_MS
    this.pools.searches.tick(nowMs)
    for (const shard of [...this.shards]) shard.tick(nowMs)
  }
}
