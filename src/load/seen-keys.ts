/** Counts the rows of a load that replace an earlier row, in bounded memory. */
import { xxh64 } from '@node-rs/xxhash'
import type { Key } from '../base/ids.ts'

/** Only this many distinct keys are remembered, which takes about 40 MiB. */
const KEYS_MAX = 1_000_000

export class SeenKeys {
  /** Hashes of 53 bits, so that long keys take no more memory. */
  private readonly hashes = new Set<number>()
  /** False once a key was not remembered, after which a repetition may go unnoticed. */
  isComplete = true

  /** The number of keys that were added again. */
  repeats = 0

  add(keyspace: string | undefined, key: Key): void {
    const hash = Number(BigInt.asUintN(53, xxh64(`${keyspace ?? ''}\0${key}`)))
    if (this.hashes.has(hash)) this.repeats++
    else if (this.hashes.size < KEYS_MAX) this.hashes.add(hash)
    else this.isComplete = false
  }
}
