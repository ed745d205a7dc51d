/**
 * Garbage collection of write-ahead log files, always oldest first.
 *
 * Before a file is freed, every live record in it must be durable in a newer file. Hard states, log
 * starts, removal records and unflushed snapshot marks are always rewritten. A shard's entries are
 * relocated, by rewriting its whole log, only if all of the following hold:
 *
 * - The log is small and has no append in flight.
 * - The files take more than half of the budget.
 * - The full files are more than twice as large as all live entries. Otherwise logs that nearly
 *   fill the budget would be rewritten endlessly, because a pass over all files frees only the dead
 *   bytes.
 *
 * A shard with many live entries in a file pins it until the shard compacts its log. When the
 * budget is exceeded, the server forces the shards with the largest logs to compact.
 *
 * The frame with the rewritten records also records that the file is free, so that recovery knows
 * which files may be missing.
 */
import { assert } from '../base/assert.ts'
import type { ByteWriter } from '../base/bytes.ts'
import type { ShardId } from '../base/ids.ts'
import type { Entry } from '../raft/messages.ts'
import type { LogReader } from './log-reader.ts'
import type { ShardLog } from './shard-log.ts'
import type { DurableKinds, ShardRecords } from './shard-records.ts'
import type { Wal } from './wal.ts'
import { roundUpToPage } from './wal-format.ts'
import { writeFilesFreed } from './wal-records.ts'

/** Maximum bytes of entry data in a log that is relocated. */
const MOVED_BYTES_MAX = 256 * 1024
/** A relocated log must also be no larger than the normal file size divided by this. */
const MOVED_FILE_DIVISOR = 8
/** Logs are relocated only while the full files exceed the size of all live logs by this factor. */
const SPACE_AMPLIFICATION_MAX = 2

export interface ReclaimOptions {
  readonly wal: Wal
  readonly reader: LogReader
  readonly shards: ReadonlyMap<ShardId, ShardRecords>
  /** Size of a normal file. */
  readonly fileBytes: number
  /** Budget for all files of the node. */
  readonly maxBytes: number
  readonly onFatal: (error: unknown) => void
}

export class LogReclaim {
  private readonly options: ReclaimOptions
  private running: Promise<void> | undefined
  private wanted = false
  private stopped = false

  constructor(options: ReclaimOptions) {
    this.options = options
  }

  /**
   * Checks in the background whether a file can be freed. Call it after any change that may allow
   * that.
   */
  kick(): void {
    this.wanted = true
    if (this.running !== undefined || this.stopped) return
    this.running = this.run().then(
      () => {
        this.running = undefined
        if (this.wanted) this.kick()
      },
      (error: unknown) => {
        this.stopped = true
        this.running = undefined
        this.options.onFatal(error)
      },
    )
  }

  /** Stops freeing files. Resolves when the work in progress is done. */
  async stop(): Promise<void> {
    this.stopped = true
    await this.running
  }

  private async run(): Promise<void> {
    // Wait for the end of the current call stack, because many shards compact in one turn.
    await Promise.resolve()
    this.wanted = false
    while (!this.stopped && this.options.wal.error === undefined) {
      if (!(await this.freeOldest())) return
    }
  }

  /** Returns whether a file was freed. */
  private async freeOldest(): Promise<boolean> {
    const { wal, reader } = this.options
    const [oldest, second] = wal.liveFiles
    if (oldest === undefined || second === undefined) return false
    const { generation } = oldest
    const pinning = this.pinningLogs(generation)
    if (pinning.length > 0 && !this.isMoveWorthwhile()) return false
    for (const log of pinning) {
      if (!this.mayMove(log) || !(await this.move(log))) return false
    }
    assert(this.pinningLogs(generation).length === 0, 'a log that was moved still pins the file')
    await this.rewriteAndFree(generation)
    await reader.waitForReads(generation)
    if (this.stopped) return false
    await wal.freeOldest()
    return true
  }

  private pinningLogs(generation: number): ShardLog[] {
    const logs: ShardLog[] = []
    for (const { log } of this.options.shards.values()) {
      const oldest = log?.oldestGeneration()
      if (log !== undefined && oldest !== undefined && oldest <= generation) logs.push(log)
    }
    return logs
  }

  /** Whether the files take enough space, and would shrink enough, to justify relocating logs. */
  private isMoveWorthwhile(): boolean {
    const { wal, maxBytes, shards } = this.options
    if (wal.totalBytes <= maxBytes / 2) return false
    let bytes = 0
    for (const { log } of shards.values()) {
      // Each log is written in a frame of its own.
      if (log?.oldestGeneration() !== undefined) bytes += roundUpToPage(log.liveBytes())
    }
    const fullBytes = wal.totalBytes - wal.liveFiles.at(-1)!.bytes
    return fullBytes > SPACE_AMPLIFICATION_MAX * bytes
  }

  private mayMove(log: ShardLog): boolean {
    const { fileBytes } = this.options
    return log.liveBytes() <= Math.min(MOVED_BYTES_MAX, fileBytes / MOVED_FILE_DIVISOR)
  }

  /**
   * Relocates a shard's whole log to the current file. Returns false if the log is in use: a busy
   * shard with a small log will compact soon anyway.
   */
  private async move(log: ShardLog): Promise<boolean> {
    for (let low = log.firstIndex(); low <= log.lastIndex();) {
      const found = await log.load(low, log.lastIndex() + 1, Number.POSITIVE_INFINITY)
      if (!Array.isArray(found)) return false
      low += found.length
    }
    const records = this.options.shards.get(log.shard)
    const entries = wholeLog(log)
    if (records?.log !== log || records.pending > 0 || records.replica !== log.replica) return false
    if (entries === undefined) return false
    if (entries.length === 0) return true
    const offsets: number[] = []
    let kinds: DurableKinds = {}
    const moved = this.write(
      (writer) => {
        kinds = records.encodeMove(writer, entries, offsets)
      },
      (generation, offset) => {
        records.pending--
        if (records.log !== log) return
        records.markDurable(kinds, generation)
        log.relocate(entries, generation, offset, offsets)
      },
    )
    records.pending++
    await moved
    return true
  }

  private async rewriteAndFree(freed: number): Promise<void> {
    const rewritten: { readonly records: ShardRecords; readonly kinds: DurableKinds }[] = []
    await this.write(
      (writer) => {
        for (const records of this.options.shards.values()) {
          if (!records.needsRewrite(freed)) continue
          rewritten.push({ records, kinds: records.encodeRewrite(writer) })
        }
        writeFilesFreed(writer, freed)
      },
      (generation) => {
        for (const { records, kinds } of rewritten) records.markDurable(kinds, generation)
      },
    )
  }

  /**
   * Encodes synchronously. `durable` is called with the frame's location once it is durable, in
   * frame order.
   */
  private write(
    encode: (writer: ByteWriter) => void,
    durable: (generation: number, offset: number) => void,
  ): Promise<void> {
    const { wal } = this.options
    encode(wal.openFrame())
    return new Promise((resolve, reject) => {
      wal.submit({
        durable: (generation, offset) => {
          durable(generation, offset)
          resolve()
        },
        failed: reject,
      })
    })
  }
}

/** All entries of a log, if they are in memory. */
function wholeLog(log: ShardLog): Entry[] | undefined {
  const entries: Entry[] = []
  while (log.firstIndex() + entries.length <= log.lastIndex()) {
    const low = log.firstIndex() + entries.length
    const found = log.entries(low, log.lastIndex() + 1, Number.POSITIVE_INFINITY)
    if (!Array.isArray(found)) return undefined
    for (const entry of found) entries.push(entry as Entry)
  }
  assert(
    entries.length === 0 || entries[0]!.index === log.firstIndex(),
    'a moved log lacks its first entry',
  )
  return entries
}
