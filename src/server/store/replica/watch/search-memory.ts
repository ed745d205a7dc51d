/** Keeps the listed keys of each watcher's catch-up search between two of its pages. */
import type { Pool } from '../../../flow/memory/pool.ts'
import { ListedKeys } from '../../../../shard/reads/listed-keys.ts'

interface Searcher {
  readonly searchGeneration: number
}

export class SearchMemory {
  private readonly pool: Pool
  private readonly kept = new Map<Searcher, { listed: ListedKeys; generation: number }>()

  /** A search that does not fit in `pool` scans the heads instead. */
  constructor(pool: Pool) {
    this.pool = pool
  }

  /** Removes and returns what the watcher's current search has listed so far. */
  take(watcher: Searcher): ListedKeys {
    const kept = this.kept.get(watcher)
    this.forget(watcher)
    return kept?.generation === watcher.searchGeneration ? kept.listed : new ListedKeys()
  }

  keep(watcher: Searcher, listed: ListedKeys): void {
    if (!this.pool.take(listed.bytes)) listed.abandon()
    this.kept.set(watcher, { listed, generation: watcher.searchGeneration })
  }

  forget(watcher: Searcher): void {
    this.pool.release(this.kept.get(watcher)?.listed.bytes ?? 0)
    this.kept.delete(watcher)
  }
}
