/**
 * The node's Raft log store: the logs of all its shards, multiplexed onto one write-ahead log with
 * group commit.
 *
 * - An `append` is atomic, and durable when its promise resolves. Calls become durable in call
 *   order, and those made while a write is in flight share the next write. Call it once per
 *   event-loop turn, with everything that the turn produced.
 * - A `ShardLog` exposes only durable state: it is updated just before the append's promise
 *   resolves.
 * - A failed write is final: that append and all later calls reject with
 *   `FatalError('log-write-failed')`. Background failures (freeing files, reading corrupt entries)
 *   are reported to `onFatal`. In either case the process must stop.
 * - Entry data is kept by reference and must never be modified.
 */
import { assert } from '../base/assert.ts'
import { MalformedBytes } from '../base/bytes.ts'
import { FatalError } from '../base/errors.ts'
import type { ReplicaId, ShardId } from '../base/ids.ts'
import type { Entry, HardState } from '../raft/messages.ts'
import { FetchWindows } from './fetch-windows.ts'
import { logCorrupt, logWriteFailed } from './log-errors.ts'
import { LogReader } from './log-reader.ts'
import { LogReclaim } from './log-reclaim.ts'
import { LogReplay } from './log-replay.ts'
import { ShardLog, type LogOwner, type ShardLogContext } from './shard-log.ts'
import { NO_REPLICA, ShardRecords } from './shard-records.ts'
import { TailCache } from './tail-cache.ts'
import { Wal, type WriteObserver } from './wal.ts'
import { type WalFile, WalFiles, type WalFilesOptions } from './wal-files.ts'
import { beginningOf, recoverWal, type FrameReplay, type RecoveredEnd } from './wal-recovery.ts'
import type { LogPosition, SnapshotMark } from './wal-records.ts'

const NO_OWNER: LogOwner = { snapshotOf: () => 'fetching', entriesFetched: () => undefined }
/** Entries fetched from disk may use the cache size divided by this. */
const WINDOWS_DIVISOR = 4

export interface RaftLogOptions extends WalFilesOptions {
  /**
   * Whether to create the log if there is none. If false, `open` throws
   * `FatalError('data-directory-unusable')`.
   */
  readonly createIfMissing: boolean
  /** The budget for all files, from the setting `logMax`. */
  readonly maxBytes: number
  /** Memory for the newest entries of all shards. */
  readonly cacheBytes: number
  readonly onFatal: (error: unknown) => void
}

export interface LogStart extends LogPosition {
  readonly replica: ReplicaId
  /** If true, the same write removes the previous replica's log, as `drop` would. */
  readonly replaces?: boolean
}

/**
 * The changes that one shard writes to the log. Several items of one shard in one append take
 * effect in order.
 */
export interface LogItem {
  readonly shard: ShardId
  /** Starts a new log. Must come before all other items of this replica. */
  readonly start?: LogStart | undefined
  /** An installed snapshot, which replaces all entries. Requires `hardState`. */
  readonly snapshotMark?: SnapshotMark | undefined
  /**
   * Consecutive entries. They replace the log's entries from the first one's index on, which must
   * be uncommitted.
   */
  readonly entries?: readonly Entry[] | undefined
  readonly hardState?: HardState | undefined
}

/** The log space that one shard uses. */
export interface LogUsage {
  readonly shard: ShardId
  /** Bytes of its entries' data. */
  readonly liveBytes: number
  /** Whether its entries keep the oldest file from being freed. */
  readonly pinsOldest: boolean
}

/** A change to a shard's log that is applied once its append is durable. */
interface Effect {
  readonly item: LogItem
  readonly records: ShardRecords
  /** Offset of each of its entries in the frame. */
  readonly offsets: number[]
}

export class RaftLog {
  private readonly options: RaftLogOptions
  private readonly context: ShardLogContext
  private readonly wal: Wal
  private readonly shards: Map<ShardId, ShardRecords>
  private readonly reclaim: LogReclaim

  /**
   * Opens or creates the log. Throws `FatalError`: `log-corrupt` if durable data is missing or
   * damaged, `log-write-failed`, `format-unsupported`, or `data-directory-unusable`.
   */
  static async open(options: RaftLogOptions): Promise<RaftLog> {
    const files = new WalFiles(options)
    let found: WalFile[]
    try {
      found = await files.openAll()
      if (found.length === 0) {
        if (!options.createIfMissing) throw logMissing(options.directory)
        const first = await files.takeNext(1)
        const begin = () => Promise.resolve(beginningOf(first))
        return await RaftLog.fromFiles(options, files, [first], begin)
      }
    } catch (error) {
      throw logWriteFailed(options.directory, error)
    }
    try {
      return await RaftLog.fromFiles(options, files, found, (replay) => recoverWal(found, replay))
    } catch (error) {
      for (const { file } of found) await file.close()
      throw error
    }
  }

  private static async fromFiles(
    options: RaftLogOptions,
    files: WalFiles,
    found: readonly WalFile[],
    recover: (replay: FrameReplay) => Promise<RecoveredEnd>,
  ): Promise<RaftLog> {
    const holder: { log?: RaftLog } = {}
    const context: ShardLogContext = {
      cache: new TailCache(options.cacheBytes),
      windows: new FetchWindows(Math.ceil(options.cacheBytes / WINDOWS_DIVISOR)),
      reader: new LogReader((generation) => holder.log!.fileOf(generation)),
      owner: NO_OWNER,
      onFatal: options.onFatal,
    }
    const replay = new LogReplay(context)
    const end = await recover((records, file) => replay.replay(records, file))
    const [oldest] = found
    if (oldest!.generation > replay.freedThrough + 1) {
      throw logCorrupt(oldest!.path, 0, 'earlier log files are missing')
    }
    let shards: Map<ShardId, ShardRecords>
    try {
      shards = replay.finish()
    } catch (error) {
      if (!(error instanceof MalformedBytes)) throw error
      throw logCorrupt(end.live[end.live.length - 1]!.path, end.offset, error.message)
    }
    const wal = new Wal(files, end, () => holder.log!.reclaim.kick())
    holder.log = new RaftLog(options, context, wal, shards)
    return holder.log
  }

  private constructor(
    options: RaftLogOptions,
    context: ShardLogContext,
    wal: Wal,
    shards: Map<ShardId, ShardRecords>,
  ) {
    this.options = options
    this.context = context
    this.wal = wal
    this.shards = shards
    this.reclaim = new LogReclaim({ ...options, wal, shards, reader: context.reader })
  }

  /** Sets the owner's callbacks. Call it once, before replicas use the log. */
  setOwner(owner: LogOwner): void {
    this.context.owner = owner
  }

  observeWrites(observer: WriteObserver): void {
    this.wal.observeWrites(observer)
  }

  /** Makes a small write for the observer to time. It changes no log. */
  probe(): void {
    this.wal.probe(this.options.onFatal)
  }

  /** Limits the cache of recent entries to `share` of its configured bytes, until the next call. */
  limitCacheTo(share: number): void {
    this.context.cache.limitTo(share)
  }

  /** Returns the shard's log, which must exist. */
  shard(shard: ShardId): ShardLog {
    const log = this.findShard(shard)
    assert(log !== undefined, () => `no log of shard ${shard}`)
    return log
  }

  /** The log of a shard; `undefined` if none was started, or if it was dropped. */
  findShard(shard: ShardId): ShardLog | undefined {
    return this.shards.get(shard)?.log
  }

  /** All shards that have a log. */
  *shardLogs(): Generator<ShardLog> {
    for (const { log } of this.shards.values()) if (log !== undefined) yield log
  }

  /**
   * The lowest replica id of the shard that this node still accepts. Lower ids have been
   * permanently removed; 0 if none has.
   */
  minReplicaId(shard: ShardId): ReplicaId {
    return this.shards.get(shard)?.minReplicaId ?? NO_REPLICA
  }

  /** Writes the items. They are durable when the promise resolves; see the contract above. */
  append(items: readonly LogItem[]): Promise<void> {
    return new Promise((resolve, reject) => {
      if (items.length === 0) {
        resolve()
        return
      }
      const writer = this.wal.openFrame()
      const effects: Effect[] = []
      for (const item of items) {
        const records = this.recordsOf(item.shard)
        const offsets: number[] = []
        encodeItem(writer, records, item, offsets)
        records.pending++
        effects.push({ item, records, offsets })
      }
      this.wal.submit({
        durable: (generation, offset) => {
          for (const effect of effects) this.applyEffect(effect, generation, offset)
          resolve()
        },
        failed: reject,
      })
    })
  }

  /**
   * Removes the shard's log, if any, and permanently rejects its replicas with ids below
   * `minReplicaId`. The removal is durable when the promise resolves. The shard's next item must
   * have a new `start`.
   */
  drop(shard: ShardId, minReplicaId: ReplicaId): Promise<void> {
    return new Promise((resolve, reject) => {
      const records = this.recordsOf(shard)
      records.encodeRemoval(this.wal.openFrame(), minReplicaId)
      records.pending++
      this.wal.submit({
        durable: (generation) => {
          records.pending--
          records.log?.clear()
          records.log = undefined
          records.markDurable({ removal: true }, generation)
          this.reclaim.kick()
          resolve()
        },
        failed: reject,
      })
    })
  }

  /**
   * Discards the entries up to `index`, which must be durably applied. This writes nothing, so
   * after a restart the log may start earlier again.
   */
  compact(shard: ShardId, index: number): void {
    const log = this.shard(shard)
    if (index < log.firstIndex()) return
    const term = log.term(index)
    assert(typeof term === 'number', () => `compaction of shard ${shard} to ${index}: ${term}`)
    log.startAfter({ index, term })
    const records = this.recordsOf(shard)
    // If the replica is being dropped, the records may already be those of its successor.
    if (records.replica === log.replica) records.compactTo({ index, term })
    this.reclaim.kick()
  }

  /**
   * Discards the mark of the snapshot at `index`, which is no longer needed once the engine has
   * flushed the snapshot's `meta` row.
   */
  clearSnapshotMark(shard: ShardId, index: number): void {
    const log = this.shard(shard)
    const mark = log.snapshotMark()
    if (mark !== undefined && mark.index <= index) log.setMark(undefined)
    const records = this.recordsOf(shard)
    if (records.replica === log.replica) records.clearMark(index)
  }

  /** Bytes of data of a shard's entries; 0 without a log. */
  liveBytes(shard: ShardId): number {
    return this.findShard(shard)?.liveBytes() ?? 0
  }

  /** Total number of durable frames ever written. It never decreases, even across restarts. */
  get durableFrames(): number {
    return this.wal.durableFrames
  }

  get directory(): string {
    return this.options.directory
  }

  /**
   * Creates the error to throw when the owner detects that durable data is missing from the end of
   * the log.
   */
  corruptionError(what: string): FatalError {
    const { path, offset } = this.wal.end
    return logCorrupt(path, offset, what)
  }

  /** Bytes of all files. */
  get totalBytes(): number {
    return this.wal.totalBytes
  }

  /** Bytes by which the files exceed the budget; 0 while they do not. */
  get bytesOverBudget(): number {
    return Math.max(0, this.totalBytes - this.options.maxBytes)
  }

  /**
   * The shards with the largest logs, largest first. They have to compact when the budget is
   * exceeded.
   */
  largestLogs(count: number): LogUsage[] {
    const oldestFile = this.wal.liveFiles[0]!.generation
    const usages: LogUsage[] = []
    for (const log of this.shardLogs()) {
      const oldest = log.oldestGeneration()
      if (oldest === undefined) continue
      const pinsOldest = oldest <= oldestFile
      usages.push({ shard: log.shard, liveBytes: log.liveBytes(), pinsOldest })
    }
    return usages.sort((a, b) => b.liveBytes - a.liveBytes).slice(0, count)
  }

  /** Writes all pending appends, then closes the files. No method may be called afterwards. */
  async close(): Promise<void> {
    await this.reclaim.stop()
    for (const { generation } of this.wal.liveFiles)
      await this.context.reader.waitForReads(generation)
    await this.wal.close()
  }

  private fileOf(generation: number): WalFile {
    const files = this.wal.liveFiles
    const file = files[generation - files[0]!.generation]
    assert(file?.generation === generation, () => `log file ${generation} is not open`)
    return file
  }

  private recordsOf(shard: ShardId): ShardRecords {
    let records = this.shards.get(shard)
    if (records === undefined) {
      records = new ShardRecords(shard)
      this.shards.set(shard, records)
    }
    return records
  }

  private applyEffect(effect: Effect, generation: number, frameOffset: number): void {
    const { item, records, offsets } = effect
    const { start, snapshotMark, entries, hardState } = item
    records.pending--
    if (start !== undefined) {
      const { replica, index, term } = start
      records.log?.clear()
      records.log = new ShardLog(this.context, item.shard, replica, { index, term })
    }
    const log = records.log!
    if (snapshotMark !== undefined) {
      log.truncateTo(log.firstIndex() - 1)
      log.startAfter({ index: snapshotMark.index, term: snapshotMark.term })
      log.setMark(snapshotMark)
    }
    if (entries !== undefined && entries.length > 0) {
      log.truncateTo(entries[0]!.index - 1)
      log.append(entries, generation, frameOffset, offsets)
    }
    if (hardState !== undefined) log.setHardState(hardState)
    if (start !== undefined || snapshotMark !== undefined) {
      records.markDurable({ start: true, removal: start?.replaces === true }, generation)
    }
  }
}

function encodeItem(
  writer: ReturnType<Wal['openFrame']>,
  records: ShardRecords,
  item: LogItem,
  offsets: number[],
): void {
  const { start, snapshotMark, entries, hardState } = item
  if (start !== undefined) {
    if (start.replaces === true) records.encodeRemoval(writer, start.replica)
    records.encodeStart(writer, start.replica, { index: start.index, term: start.term })
  }
  if (snapshotMark !== undefined) {
    assert(hardState !== undefined, 'a snapshot mark without its hard state')
    records.encodeMark(writer, snapshotMark)
  }
  if (entries !== undefined && entries.length > 0) records.encodeEntries(writer, entries, offsets)
  if (hardState !== undefined) records.encodeHardState(writer, hardState)
}

function logMissing(directory: string): FatalError {
  return new FatalError(
    'data-directory-unusable',
    `the Raft log in ${directory} is missing: the node must not continue without its votes. Start it on ` +
      'an empty directory with --join (without --node-id and --members), and remove its old id',
  )
}
