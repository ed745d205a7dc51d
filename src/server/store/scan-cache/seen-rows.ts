/**
 * Admits index rows to the cache on their second read. An export would otherwise evict the useful
 * blocks, and its writes would compete with the Raft log. Each row sets one bit of a hash table,
 * which is emptied when a quarter of its bits are set.
 */
import { CHECKSUM_START, sumBytes } from '../../../versions/checksum.ts'

/** Not all: a page often reads a little further than an earlier one. */
const SEEN_SHARE = 0.75

export class SeenRows {
  private readonly bits: Uint8Array
  private count = 0

  constructor(bytes: number) {
    this.bits = new Uint8Array(Math.ceil(bytes) | 1)
  }

  /** Records a read of the rows with these engine keys. Returns whether most were read before. */
  add(keys: readonly Buffer[]): boolean {
    const { bits } = this
    if (this.count >= 2 * bits.length) {
      bits.fill(0)
      this.count = 0
    }
    const { count } = this
    for (const key of keys) {
      const hash = sumBytes(CHECKSUM_START, key, key.length)
      const at = (hash >>> 3) % bits.length
      const bit = 1 << (hash & 7)
      if ((bits[at]! & bit) === 0) this.count++
      bits[at]! |= bit
    }
    return this.count - count <= (1 - SEEN_SHARE) * keys.length
  }
}
