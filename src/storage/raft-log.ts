/**
 * The node's Raft log: the logs of all its shards on one write-ahead log (docs/design/03-storage.md
 * "Raft log").
 *
 * - An `append` is durable when its promise resolves. After a crash all of its items are there, or
 *   none. Calls become durable in the order in which they were made. Those made while a write is in
 *   flight share the next write. Call it once per turn of the event loop, with everything that the
 *   turn produced.
 * - A `ShardLog` shows only what is durable: it changes just before the promise of the append
 *   resolves.
 * - After a failed write there is no other: this append and all later calls reject with
 *   `FatalError('log-write-failed')`. Failures outside a call (freeing files, reading back damaged
 *   entries) go to `onFatal`. After either the process must stop.
 * - The data of entries are kept by reference and must never change.
 */
import { assert } from '../base/assert.ts'
import { MalformedBytes } from '../base/bytes.ts'
import type { Scheduler } from '../base/clock.ts'
import { FatalError } from '../base/errors.ts'
import type { ReplicaId, ShardId } from '../base/ids.ts'
import type { Random } from '../base/random.ts'
import type { Entry, HardState } from '../raft/messages.ts'
import { FetchWindows } from './fetch-windows.ts'
import type { FileSystem } from './file-system.ts'
import { logCorrupt, logWriteFailed } from './log-errors.ts'
import { LogReader } from './log-reader.ts'
import { LogReclaim } from './log-reclaim.ts'
import { LogReplay } from './log-replay.ts'
import { ShardLog, type LogOwner, type ShardLogContext } from './shard-log.ts'
import { NO_REPLICA, ShardRecords } from './shard-records.ts'
import { TailCache } from './tail-cache.ts'
import { Wal } from './wal.ts'
import { type WalFile, WalFiles } from './wal-files.ts'
import { beginningOf, recoverWal, type FrameReplay, type RecoveredEnd } from './wal-recovery.ts'
import type { LogPosition, SnapshotMark } from './wal-records.ts'

const NO_OWNER: LogOwner = { snapshotOf: () => 'fetching', entriesFetched: () => undefined }
/** Entries fetched from disk may take as much memory as the cache, divided by this. */
const WINDOWS_PART = 4

export interface RaftLogOptions {
  readonly fileSystem: FileSystem
  readonly scheduler: Scheduler
  /** For the salt of a new log; from the operating system in production. */
  readonly random: Random
  /** Directory of the log; must exist. */
  readonly directory: string
  /**
   * Whether a new log may be made if there is none. If not, `open` throws
   * `FatalError('data-directory-unusable')`.
   */
  readonly createIfMissing: boolean
  /**
   * Size of a file, a multiple of 4096; production 64 MiB, tests smaller. A larger append gets a
   * file of its own.
   */
  readonly fileBytes: number
  /** `raft.log.max-bytes`: budget for all files. */
  readonly maxBytes: number
  /** `raft.cache-bytes`: memory for the newest entries of all shards. */
  readonly cacheBytes: number
  readonly onFatal: (error: unknown) => void
}

export interface LogStart extends LogPosition {
  readonly replica: ReplicaId
  /** The log of an earlier replica ends in the same write, as by `drop`. */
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
  /** An installed snapshot replaces all entries. Needs `hardState` beside it. */
  readonly snapshotMark?: SnapshotMark | undefined
  /**
   * Consecutive entries. They replace the log's entries from the first one's index on, which must
   * be uncommitted.
   */
  readonly entries?: readonly Entry[] | undefined
  readonly hardState?: HardState | undefined
}

/** A shard whose entries take space. */
export interface Laggard {
  readonly shard: ShardId
  /** Bytes of its entries' data. */
  readonly liveBytes: number
  /** Whether its entries keep the oldest file from being freed. */
  readonly pinsOldest: boolean
}

/** A change of the shard's log that an append makes once it is durable. */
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
   * Opens or makes the log. Throws `FatalError`: `log-corrupt` if something durable is missing or
   * damaged, `log-write-failed`, `format-unsupported`, `data-directory-unusable`.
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
        return await RaftLog.over(options, files, [first], begin)
      }
    } catch (error) {
      throw logWriteFailed(options.directory, error)
    }
    try {
      return await RaftLog.over(options, files, found, (replay) => recoverWal(found, replay))
    } catch (error) {
      for (const { file } of found) await file.close()
      throw error
    }
  }

  private static async over(
    options: RaftLogOptions,
    files: WalFiles,
    found: readonly WalFile[],
    recover: (replay: FrameReplay) => Promise<RecoveredEnd>,
  ): Promise<RaftLog> {
    const holder: { log?: RaftLog } = {}
    const context: ShardLogContext = {
      cache: new TailCache(options.cacheBytes),
      windows: new FetchWindows(Math.ceil(options.cacheBytes / WINDOWS_PART)),
      reader: new LogReader((generation) => holder.log!.fileOf(generation)),
      owner: NO_OWNER,
      onFatal: options.onFatal,
    }
    const replay = new LogReplay(context)
    const end = await recover((records, file) => replay.replay(records, file))
    const [oldest] = found
    if (oldest!.generation > replay.freedThrough + 1) {
      throw logCorrupt(oldest!.path, 0, 'files before it are missing')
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

  /** Call once, before replicas use the log. */
  ownedBy(owner: LogOwner): void {
    this.context.owner = owner
  }

  /** Limits the cache of recent entries to `share` of its configured bytes, until the next call. */
  limitCacheTo(share: number): void {
    this.context.cache.limitTo(share)
  }

  /** The log of a shard that has one. */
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
   * Replicas of the shard with ids below this one have been removed from this node for good; 0 if
   * none was.
   */
  smallestAcceptable(shard: ShardId): ReplicaId {
    return this.shards.get(shard)?.smallestAcceptable ?? NO_REPLICA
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
          for (const effect of effects) this.takeEffect(effect, generation, offset)
          resolve()
        },
        failed: reject,
      })
    })
  }

  /**
   * Removes the shard's log, and refuses replicas of the shard below `smallestAcceptable` for ever.
   * Works without a log, too. The removal is durable when the promise resolves. The next item of
   * the shard must have a new `start`.
   */
  drop(shard: ShardId, smallestAcceptable: ReplicaId): Promise<void> {
    return new Promise((resolve, reject) => {
      const records = this.recordsOf(shard)
      records.encodeRemoval(this.wal.openFrame(), smallestAcceptable)
      records.pending++
      this.wal.submit({
        durable: (generation) => {
          records.pending--
          records.log?.clear()
          records.log = undefined
          records.noteDurable({ removal: true }, generation)
          this.reclaim.kick()
          resolve()
        },
        failed: reject,
      })
    })
  }

  /**
   * Forgets the entries up to `index`, which must be durably applied. That writes nothing, so after
   * a restart the log may begin earlier again.
   */
  compact(shard: ShardId, index: number): void {
    const log = this.shard(shard)
    if (index < log.firstIndex()) return
    const term = log.term(index)
    assert(typeof term === 'number', () => `compaction of shard ${shard} to ${index}: ${term}`)
    log.startBehind({ index, term })
    const records = this.recordsOf(shard)
    // If the replica is being dropped, the records may already be those of its successor.
    if (records.replica === log.replica) records.compactTo({ index, term })
    this.reclaim.kick()
  }

  /**
   * Forgets the mark of the snapshot at `index`. The engine has flushed the snapshot's `meta`, so
   * the mark is no longer needed.
   */
  forgetSnapshotMark(shard: ShardId, index: number): void {
    const log = this.shard(shard)
    const mark = log.snapshotMark()
    if (mark !== undefined && mark.index <= index) log.setMark(undefined)
    const records = this.recordsOf(shard)
    if (records.replica === log.replica) records.forgetMark(index)
  }

  /** Bytes of data of a shard's entries; 0 without a log. */
  liveBytes(shard: ShardId): number {
    return this.findShard(shard)?.liveBytes() ?? 0
  }

  /** Number of durable frames ever written. It never falls, not even over a restart. */
  get durableFrames(): number {
    return this.wal.durableFrames
  }

  get directory(): string {
    return this.options.directory
  }

  /** The error to throw when the owner finds that something durable is missing at the log's end. */
  damaged(what: string): FatalError {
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
   * The shards with the most bytes, largest first. They have to compact when the budget is
   * exceeded.
   */
  largestLaggards(count: number): Laggard[] {
    const oldestFile = this.wal.liveFiles[0]!.generation
    const laggards: Laggard[] = []
    for (const log of this.shardLogs()) {
      const oldest = log.oldestGeneration()
      if (oldest === undefined) continue
      const pinsOldest = oldest <= oldestFile
      laggards.push({ shard: log.shard, liveBytes: log.liveBytes(), pinsOldest })
    }
    return laggards.sort((a, b) => b.liveBytes - a.liveBytes).slice(0, count)
  }

  /** Writes what was appended, then closes the files. No method may be called afterwards. */
  async close(): Promise<void> {
    await this.reclaim.stop()
    for (const { generation } of this.wal.liveFiles) await this.context.reader.unread(generation)
    await this.wal.close()
  }

  private fileOf(generation: number): WalFile {
    const files = this.wal.liveFiles
    const file = files[generation - files[0]!.generation]
    assert(file?.generation === generation, () => `log file ${generation} is not there`)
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

  private takeEffect(effect: Effect, generation: number, frameOffset: number): void {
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
      log.startBehind({ index: snapshotMark.index, term: snapshotMark.term })
      log.setMark(snapshotMark)
    }
    if (entries !== undefined && entries.length > 0) {
      log.truncateTo(entries[0]!.index - 1)
      log.append(entries, generation, frameOffset, offsets)
    }
    if (hardState !== undefined) log.setHardState(hardState)
    if (start !== undefined || snapshotMark !== undefined) {
      records.noteDurable({ start: true, removal: start?.replaces === true }, generation)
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
    `the Raft log in ${directory} is gone: the node must not go on without its votes. Start it on ` +
      'an empty directory with --join (without --node-id and --members), and remove its old id',
  )
}
