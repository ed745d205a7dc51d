/** Keeps the listed keys of each watcher's catch-up search between two of its pages. */
import type { Pool } from '../../../flow/memory/pool.ts'
import { ListedKeys } from '../../../../shard/reads/listed-keys.ts'

export class SearchMemory {
  private readonly pool: Pool
  private readonly kept = new Map<object, ListedKeys>()

  /** A search that does not fit in `pool` scans the heads instead. */
  constructor(pool: Pool) {
    this.pool = pool
  }

  /** Removes and returns what the watcher's current search has listed so far. */
  take(watcher: object): ListedKeys {
    const kept = this.kept.get(watcher)
    this.forget(watcher)
    return kept ?? new ListedKeys()
  }

  keep(watcher: object, listed: ListedKeys): void {
    if (!this.pool.take(listed.bytes)) listed.abandon()
    this.kept.set(watcher, listed)
  }

  forget(watcher: object): void {
    this.pool.release(this.kept.get(watcher)?.bytes ?? 0)
    this.kept.delete(watcher)
  }
}
