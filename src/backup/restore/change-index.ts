/**
 * Maps each changed key to the timestamp of its newest change, so that a restore can send exactly
 * one row per key. It is an open-addressing hash table of 128-bit key hashes. A large table lives
 * in a temporary file, which keeps the memory of a restore independent of the number of changes.
 */
import { randomBytes } from 'node:crypto'
import { closeSync, openSync, readSync, unlinkSync, writeSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { xxh3 } from '@node-rs/xxhash'
import { messageOf } from '../../base/message-of.ts'
import { BackupError } from '../errors.ts'

const HASH_BYTES = 16
/** The hash, then the timestamp as a double; 0 marks a free slot. */
const SLOT_BYTES = HASH_BYTES + 8
const MEMORY_BYTES_MAX = 32 * 2 ** 20

export class ChangeIndex {
  private readonly slots: number
  /** The table, or the descriptor of its file. */
  private readonly table: Buffer | number
  /** Random, so that stored keys cannot be chosen to collide. */
  private readonly seed = randomBytes(8).readBigUInt64LE()
  private readonly hash = Buffer.alloc(HASH_BYTES)
  /** The slot that `find` stopped at. */
  private readonly slot = Buffer.alloc(SLOT_BYTES)
  private count = 0

  /** @param capacity the greatest possible number of keys */
  constructor(capacity: number, memoryBytesMax = MEMORY_BYTES_MAX) {
    this.slots = 2 * capacity + 1
    const bytes = this.slots * SLOT_BYTES
    this.table = bytes <= memoryBytesMax ? Buffer.alloc(bytes) : onDisk(openScratchFile)
  }

  get isEmpty(): boolean {
    return this.count === 0
  }

  /** The newest timestamp that was added for the key; 0 if none was. */
  newest(key: string): number {
    if (this.count === 0) return 0
    this.find(key)
    return this.slot.readDoubleLE(HASH_BYTES)
  }

  add(key: string, timestamp: number): void {
    const { table, slot } = this
    const position = this.find(key)
    const known = slot.readDoubleLE(HASH_BYTES)
    if (known >= timestamp) return
    // A full table would make `find` loop forever.
    if (known === 0 && ++this.count === this.slots) {
      throw new BackupError('damaged', 'the change segments have more rows than their manifests')
    }
    slot.writeDoubleLE(timestamp, this.hash.copy(slot))
    if (typeof table !== 'number') slot.copy(table, position)
    else {
      onDisk(() => {
        for (let done = 0; done < SLOT_BYTES;) {
          done += writeSync(table, slot, done, SLOT_BYTES - done, position + done)
        }
      })
    }
  }

  close(): void {
    if (typeof this.table === 'number') closeSync(this.table)
  }

  /** Loads the key's slot, or the free one that it would take, and returns its offset. */
  private find(key: string): number {
    const { table, slot, hash } = this
    const value = xxh3.xxh128(key, this.seed)
    hash.writeBigUInt64LE(BigInt.asUintN(64, value), 0)
    hash.writeBigUInt64LE(value >> 64n, 8)
    for (let index = hash.readUIntLE(0, 6) % this.slots; ; index = (index + 1) % this.slots) {
      const position = index * SLOT_BYTES
      if (typeof table !== 'number') table.copy(slot, 0, position, position + SLOT_BYTES)
      // The file is sparse, and slots beyond its end are free.
      else
        slot.fill(
          0,
          onDisk(() => readSync(table, slot, 0, SLOT_BYTES, position)),
        )
      if (slot.readDoubleLE(HASH_BYTES) === 0 || hash.compare(slot, 0, HASH_BYTES) === 0) {
        return position
      }
    }
  }
}

/** The file is unlinked at once, so that it disappears with the process. */
function openScratchFile(): number {
  const path = join(tmpdir(), `ringkv-restore-${randomBytes(8).toString('hex')}`)
  const file = openSync(path, 'wx+', 0o600)
  unlinkSync(path)
  return file
}

function onDisk<Result>(work: () => Result): Result {
  try {
    return work()
  } catch (error) {
    throw new BackupError(
      'rejected',
      `cannot use a temporary file in ${tmpdir()}: ${messageOf(error)}; set TMPDIR to a disk with free space`,
    )
  }
}
