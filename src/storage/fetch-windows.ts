/**
 * Bounds the memory of log entries fetched from disk, across all shards. Each shard has at most one
 * window of fetched entries. The oldest window is evicted first. The newest is never evicted, so
 * the shard that requested it is sure to find it.
 */
import type { Entry } from '../raft/messages.ts'
import { cachedBytes } from './tail-cache.ts'

interface WindowOwner {
  dropWindow(): void
}

export class FetchWindows {
  private readonly maxBytes: number
  private bytes = 0
  /** Bytes of each owner's window, oldest window first. */
  private readonly owners = new Map<WindowOwner, number>()

  constructor(maxBytes: number) {
    this.maxBytes = maxBytes
  }

  /**
   * Records that `owner`'s window now consists of these entries, and evicts older windows if
   * necessary.
   */
  track(owner: WindowOwner, entries: readonly Entry[]): void {
    this.untrack(owner)
    let size = 0
    for (const entry of entries) size += cachedBytes(entry)
    this.owners.set(owner, size)
    this.bytes += size
    for (const other of this.owners.keys()) {
      if (this.bytes <= this.maxBytes || other === owner) break
      other.dropWindow()
    }
  }

  /** Records that `owner` has dropped its window. */
  untrack(owner: WindowOwner): void {
    this.bytes -= this.owners.get(owner) ?? 0
    this.owners.delete(owner)
  }
}
