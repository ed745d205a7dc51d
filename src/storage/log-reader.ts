/**
 * Reads entries back from the write-ahead log files: for a follower that is behind the tail cache,
 * after a restart, and when a shard's log is relocated. Every entry's checksum is verified. A
 * corrupt entry is fatal (`log-corrupt`), because it may have been acknowledged.
 */
import { messageOf } from '../base/message-of.ts'
import { assert } from '../base/assert.ts'
import { ByteReader, MalformedBytes } from '../base/bytes.ts'
import type { ReplicaId, ShardId } from '../base/ids.ts'
import type { Entry } from '../raft/messages.ts'
import type { EntryIndex } from './entry-index.ts'
import { logCorrupt } from './log-errors.ts'
import type { WalFile } from './wal-files.ts'
import { encodedEntryBytes, readEntry } from './wal-records.ts'

/**
 * Maximum bytes of one file read. Nearby entries are read together, including the bytes between
 * them.
 */
const READ_BYTES_MAX = 1024 * 1024

/** One file read, and the entries that it covers. */
interface ReadPlan {
  readonly generation: number
  readonly from: number
  to: number
  readonly indexes: number[]
  readonly offsets: number[]
  usefulBytes: number
}

export class LogReader {
  private readonly fileOf: (generation: number) => WalFile
  /**
   * By file generation: the number of reads in flight, and the `waitForReads` callback that waits
   * for them.
   */
  private readonly readers = new Map<number, number>()
  private readonly waiting = new Map<number, () => void>()

  constructor(fileOf: (generation: number) => WalFile) {
    this.fileOf = fileOf
  }

  /** Reads the entries [low, high). `index` must contain all of them at the time of the call. */
  async read(
    shard: ShardId,
    replica: ReplicaId,
    index: EntryIndex,
    low: number,
    high: number,
  ): Promise<Entry[]> {
    // Plan the reads and pin the files before the first await: later the entries may move and the
    // files may be freed.
    const plans = planReads(index, low, high)
    const files = plans.map((plan) => this.pin(plan.generation))
    const entries: Entry[] = []
    try {
      for (const [position, plan] of plans.entries()) {
        for (const entry of await readPlan(files[position]!, plan, shard, replica)) {
          entries.push(entry)
        }
      }
    } finally {
      for (const plan of plans) this.unpin(plan.generation)
    }
    return entries
  }

  /** Resolves when no read of the file is in flight. */
  async waitForReads(generation: number): Promise<void> {
    if (!this.readers.has(generation)) return
    await new Promise<void>((resolve) => {
      this.waiting.set(generation, resolve)
    })
  }

  private pin(generation: number): WalFile {
    this.readers.set(generation, (this.readers.get(generation) ?? 0) + 1)
    return this.fileOf(generation)
  }

  private unpin(generation: number): void {
    const left = this.readers.get(generation)! - 1
    if (left > 0) {
      this.readers.set(generation, left)
      return
    }
    this.readers.delete(generation)
    this.waiting.get(generation)?.()
    this.waiting.delete(generation)
  }
}

function planReads(index: EntryIndex, low: number, high: number): ReadPlan[] {
  const plans: ReadPlan[] = []
  for (let at = low; at < high; at++) {
    const generation = index.generationAt(at)
    const offset = index.offsetAt(at)
    const bytes = encodedEntryBytes(index.termAt(at), index.dataBytesAt(at))
    const last = plans[plans.length - 1]
    const joins =
      last?.generation === generation &&
      offset >= last.to &&
      offset + bytes - last.from <= READ_BYTES_MAX
    if (joins) {
      last.to = offset + bytes
      last.indexes.push(at)
      last.offsets.push(offset)
      last.usefulBytes += bytes
    } else {
      plans.push({
        generation,
        from: offset,
        to: offset + bytes,
        indexes: [at],
        offsets: [offset],
        usefulBytes: bytes,
      })
    }
  }
  return plans
}

async function readPlan(
  file: WalFile,
  plan: ReadPlan,
  shard: ShardId,
  replica: ReplicaId,
): Promise<Entry[]> {
  const bytes = Buffer.allocUnsafeSlow(plan.to - plan.from)
  let count: number
  try {
    count = await file.file.read(bytes, plan.from)
  } catch (error) {
    throw logCorrupt(file.path, plan.from, `it cannot be read: ${messageOf(error)}`)
  }
  if (count < bytes.length) throw logCorrupt(file.path, plan.from + count, 'unexpected end of file')
  // If other bytes make up most of the buffer, copy the entries, so that they do not keep all of it
  // in memory.
  const sparse = plan.usefulBytes * 2 < bytes.length
  return plan.indexes.map((index, position) => {
    const offset = plan.offsets[position]!
    try {
      const entry = readEntry(new ByteReader(bytes, offset - plan.from), shard, replica, index)
      return sparse ? { ...entry, data: Buffer.from(entry.data) } : entry
    } catch (error) {
      assert(error instanceof MalformedBytes, () => String(error))
      throw logCorrupt(file.path, offset, error.message)
    }
  })
}
