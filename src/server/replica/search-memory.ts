/** Keeps the listed keys of each watcher's catch-up search between two of its pages. */
import { ByteBudget } from '../../base/byte-budget.ts'
import { ListedKeys } from '../../shard/reads/listed-keys.ts'

/** Maximum bytes for all searches on a node. A search that does not fit scans the heads instead. */
const BYTES_MAX = 2 ** 24

interface Searcher {
  readonly searchGeneration: number
}

export class SearchMemory {
  private readonly budget = new ByteBudget(BYTES_MAX)
  private readonly kept = new Map<Searcher, { listed: ListedKeys; generation: number }>()

  /** Removes and returns what the watcher's current search has listed so far. */
  take(watcher: Searcher): ListedKeys {
    const kept = this.kept.get(watcher)
    this.forget(watcher)
    return kept?.generation === watcher.searchGeneration ? kept.listed : new ListedKeys()
  }

  keep(watcher: Searcher, listed: ListedKeys): void {
    if (!this.budget.take(listed.bytes)) listed.abandon()
    this.kept.set(watcher, { listed, generation: watcher.searchGeneration })
  }

  forget(watcher: Searcher): void {
    this.budget.release(this.kept.get(watcher)?.listed.bytes ?? 0)
    this.kept.delete(watcher)
  }
}
