import { createHash } from 'node:crypto'

const SLOTS_MIN = 64
const EMPTY = 0n

/**
 * A set of keys, as 64-bit hashes in a table with linear probing. It takes 11 to 22 bytes for a key
 * of any length, outside the JavaScript heap. A `Set` holds no more than 2^24 members.
 */
export class KeyHashes {
  private slots = new BigUint64Array(SLOTS_MIN)
  private size = 0

  has(key: Uint8Array): boolean {
    return this.slots[this.slotOf(hashOf(key))] !== EMPTY
  }

  /** Returns false if the set has the key already. */
  add(key: Uint8Array): boolean {
    const hash = hashOf(key)
    const slot = this.slotOf(hash)
    if (this.slots[slot] !== EMPTY) return false
    this.slots[slot] = hash
    if (++this.size > this.slots.length * 0.75) this.grow()
    return true
  }

  private slotOf(hash: bigint): number {
    const { slots } = this
    let slot = Number(BigInt.asUintN(32, hash)) % slots.length
    while (slots[slot] !== EMPTY && slots[slot] !== hash) slot = (slot + 1) % slots.length
    return slot
  }

  private grow(): void {
    const old = this.slots
    this.slots = new BigUint64Array(old.length * 2)
    for (const hash of old) if (hash !== EMPTY) this.slots[this.slotOf(hash)] = hash
  }
}

function hashOf(key: Uint8Array): bigint {
  return createHash('sha256').update(key).digest().readBigUInt64LE() || 1n
}
