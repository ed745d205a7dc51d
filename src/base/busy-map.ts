/**
 * A map through which short-lived things pass: requests, proposals, locks (docs/decisions/0044).
 *
 * A `Map` moves to a new table whenever deletions have filled the present one. Once it is old to
 * the garbage collector, V8 makes all its further tables among the old objects. The tables that it
 * has left stay there until a full collection, and keep alive what they held. So every request
 * would be copied twice after its end. This map begins anew now and then, and so stays young.
 */
import { RareMap } from './rare-map.ts'

/** Additions after which a map is renewed: so many, and more for each entry that must be copied. */
const ADDITIONS_MIN = 32
const ADDITIONS_AN_ENTRY = 16

/** While it is iterated, entries may be deleted, but none may be added. */
export class BusyMap<Key, Value> extends RareMap<Key, Value> {
  private additions = 0

  override set(key: Key, value: Value): this {
    if (++this.additions > ADDITIONS_MIN + ADDITIONS_AN_ENTRY * this.size) {
      this.additions = 0
      this.map = new Map(this.map)
    }
    return super.set(key, value)
  }
}
