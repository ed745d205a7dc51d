/**
 * A map for high-churn, short-lived entries such as requests, proposals and locks.
 *
 * A `Map` allocates a new backing table whenever deletions have filled the current one. Once the
 * map is in V8's old generation, all its later tables are allocated there too. Abandoned tables
 * stay until a full collection and keep their former contents alive, so the garbage collector would
 * copy every request twice after it has completed. This class periodically replaces its `Map`,
 * which therefore stays in the young generation.
 */
import { LazyMap } from './lazy-map.ts'

/**
 * The map is replaced after `ADDITIONS_MIN` additions, plus `ADDITIONS_PER_ENTRY` for each entry
 * that has to be copied.
 */
const ADDITIONS_MIN = 32
const ADDITIONS_PER_ENTRY = 16

/** During iteration, entries may be deleted but not added. */
export class HighChurnMap<Key, Value> extends LazyMap<Key, Value> {
  private additions = 0

  override set(key: Key, value: Value): this {
    if (++this.additions > ADDITIONS_MIN + ADDITIONS_PER_ENTRY * this.size) {
      this.additions = 0
      this.map = new Map(this.map)
    }
    return super.set(key, value)
  }
}
