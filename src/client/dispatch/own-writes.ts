/**
 * The timestamps of a client's recent writes, by key. A transaction asks for rows that are valid up
 * to them, which a deposed leader cannot return. One timestamp for all keys would make every idle
 * shard log an entry.
 *
 * Every write updates it, so it is a fixed array by hash. Keys that collide share the later
 * timestamp, which is always safe.
 */
import { keyOfBytes, type Key } from '../../base/ids.ts'
import { hashOf } from '../../model/token.ts'
import type { Call } from './call.ts'

/** A power of two. */
const SLOTS = 4096

export class OwnWrites {
  /** The newest timestamp of any write. */
  newest = 0
  private readonly slots = new Float64Array(SLOTS)
  /** Applies to every key: it covers the writes whose keys are not known. */
  private floor = 0

  /** Records a write, or the lookup of a write's outcome. */
  add({ request, key, keys }: Pick<Call, 'request' | 'key' | 'keys'>, at: number): void {
    this.newest = Math.max(this.newest, at)
    if (request.deleteRange || request.resolve) this.floor = this.newest
    else if (keys === undefined) this.raise(key, at)
    else for (const each of keys) this.raise(keyOfBytes(each.key), at)
  }

  /** Records a write that this client has found committed, and whose keys it does not know. */
  adopt(at: number): void {
    this.newest = Math.max(this.newest, at)
    this.floor = Math.max(this.floor, at)
  }

  /** No acknowledged write of the key is above the result. */
  lastOf(key: Key): number {
    return Math.max(this.floor, this.slots[hashOf(key) & (SLOTS - 1)]!)
  }

  private raise(key: Key, at: number): void {
    const slot = hashOf(key) & (SLOTS - 1)
    this.slots[slot] = Math.max(this.slots[slot]!, at)
  }
}
