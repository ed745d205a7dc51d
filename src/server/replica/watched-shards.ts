/**
 * The node-wide registry of locally led shards that have watchers, and the memory budgets of those
 * watchers.
 */
import { ByteBudget } from '../../base/byte-budget.ts'
import { SendWindow } from '../calls/send-window.ts'
import { SearchMemory } from './search-memory.ts'

/** Maximum bytes of unsent changes buffered for one watcher. */
export const WATCHER_BYTES_MAX = 2 ** 20
/** Maximum bytes of unsent changes buffered for all watchers on this node. */
const BUFFERS_BYTES_MAX = 2 ** 25
/** Bytes of the watchers themselves. A separate budget, so that full buffers reject no watcher. */
const WATCHERS_BYTES_MAX = 2 ** 26
/** Bytes of history pages that are being read, or are sent and not acknowledged. */
const SEARCH_BYTES_MAX = 2 ** 25
/** Minimum interval between two passes over all watchers, in milliseconds. */
const TICK_MS = 200

/** The watchers of one shard. */
interface Watched {
  tick(nowMs: number): void
}

export class WatchedShards {
  readonly buffers = new ByteBudget(BUFFERS_BYTES_MAX)
  readonly searches = new SendWindow(SEARCH_BYTES_MAX)
  readonly searchMemory = new SearchMemory()
  private readonly watchers = new ByteBudget(WATCHERS_BYTES_MAX)
  private readonly shards = new Set<Watched>()
  private count = 0
  private nextTickMs = 0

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
    if (!this.watchers.take(bytes)) return false
    this.count++
    return true
  }

  releaseWatcher(bytes: number): void {
    this.watchers.release(bytes)
    this.count--
  }

  /** Call a few times per second, even while the shards hibernate. */
  tick(nowMs: number): void {
    if (this.shards.size === 0 || nowMs < this.nextTickMs) return
    this.nextTickMs = nowMs + TICK_MS
    this.searches.tick(nowMs)
    for (const shard of [...this.shards]) shard.tick(nowMs)
  }
}
