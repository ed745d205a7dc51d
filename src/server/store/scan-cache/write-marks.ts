/**
 * When each head was last written. A write does not know which blocks hold its head: that of a
 * document is in a block of each index, under fields that the write may not have changed. So it
 * marks a slot of a hash table, and a reader checks the slot of each head that it takes from a
 * block. Keys that share a slot only cost each other a read of the engine.
 */
import type { Key, KeyspaceId } from '../../../base/ids.ts'
import { HEAD_KEY_OFFSET } from '../../../shard/rows/keys.ts'
import { sumBytes, sumLatin1 } from '../../../versions/checksum.ts'

/** A hash is a small integer for V8. */
const HASH_SHIFT = 4

export function hashOfKey(keyspace: KeyspaceId, key: Key): number {
  return sumLatin1(keyspace, key) >>> HASH_SHIFT
}

export class WriteMarks {
  private readonly times: Float64Array

  constructor(bytes: number) {
    this.times = new Float64Array(Math.ceil(bytes / Float64Array.BYTES_PER_ELEMENT) | 1)
  }

  mark(keyspace: KeyspaceId, headKey: Buffer, time: number): void {
    const hash = sumBytes(keyspace, headKey, headKey.length, HEAD_KEY_OFFSET) >>> HASH_SHIFT
    this.times[hash % this.times.length] = time
  }

  isUnchangedSince(hash: number, time: number): boolean {
    return this.times[hash % this.times.length]! < time
  }
}
