/**
 * The timestamps of a client's recent writes, by key. A transaction asks for rows that are valid up
 * to them, which a deposed leader cannot return. One timestamp for all keys would make every idle
 * shard log an entry.
 */
import { keyOfBytes, type Key } from '../../base/ids.ts'
import type { Call } from './call.ts'

const KEYS_MAX = 1024

export class OwnWrites {
  /** The newest timestamp of any write. */
  newest = 0
  /** Keyspaces share the entries, since a later timestamp is always safe. */
  private readonly byKey = new Map<Key, number>()
  /** Stands for every key without an entry. */
  private others = 0

  /** Records a write, or the lookup of a write's outcome. */
  add({ request, key, keys }: Pick<Call, 'request' | 'key' | 'keys'>, at: number): void {
    const { byKey } = this
    const newest = (this.newest = Math.max(this.newest, at))
    if (request.deleteRange || request.resolve || byKey.size >= KEYS_MAX) {
      byKey.clear()
      this.others = newest
    } else if (keys === undefined) byKey.set(key, Math.max(at, byKey.get(key) ?? this.others))
    else
      for (const each of keys) this.add({ request, key: keyOfBytes(each.key), keys: undefined }, at)
  }

  /** No acknowledged write of the key is above the result. */
  lastOf(key: Key): number {
    return this.byKey.get(key) ?? this.others
  }
}
