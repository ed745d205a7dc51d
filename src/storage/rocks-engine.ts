/**
 * The `Engine` implementation for RocksDB, using the rocksdb-native binding. Every call runs on
 * libuv's thread pool, so a slow read or a write stall does not delay Raft heartbeats. There is one
 * column family, because a batch of this binding cannot span several. The first byte of a key
 * identifies its logical table.
 *
 * The implementation relies on the following behavior of the binding. Values are returned in their
 * own array buffers and outlive the database. `flush` returns after the SSTable, blob and manifest
 * files have been fsynced, while a write alone is not fsynced, which matches the engine contract.
 * `close` waits for calls in flight, but fails calls that arrive during it with a generic error, so
 * this class counts its own calls and closes once they are done.
 *
 * The engine's memory is two memtables, a buffer for one batch, the block cache, and the index and
 * Bloom filter of each open SSTable.
 */
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises'
import RocksDB, { type CompactOptions } from 'rocksdb-native'
import { systemClock, systemScheduler } from '../base/clock.ts'
import { FatalError } from '../base/errors.ts'
import { freeBlobSpace } from './blob-gc.ts'
import { DeletedRuns } from './deleted-runs.ts'
import { withDescriptorRetry } from './descriptor-retry.ts'
import {
  BLOB_MIN_BYTES,
  type Engine,
  type EngineSnapshot,
  type Row,
  type ScanRange,
} from './engine.ts'
import { isDiskFull } from './file-system.ts'
import { nodeFileSystem } from './node-files.ts'
import { CallGate, messageOf } from './rocks-call-gate.ts'
import { blobsOf, compactRange, reclaiming, type CompactionRange } from './rocks-compaction.ts'
import { InfoLog } from './rocks-info-log.ts'
import { collectRows } from './rocks-iterator.ts'
import { ReadBatcher } from './rocks-read-batcher.ts'
import { reserveBytes, spaceOfTablesFrom } from './rocks-reserve.ts'
import { lowerCompactionPriority } from './rocks-threads.ts'
import { repairWriteAheadFiles, syncWriteAheadFiles } from './rocks-wal.ts'
import { awaitRoom, NATIVE_MEMTABLES_MAX, probeWrite } from './rocks-write-stall.ts'
import type { WriteBatch } from './write-batch.ts'

const MIB = 1024 * 1024
const BLOB_FILE_BYTES = 64 * MIB
const WRITE_BUFFER_BYTES = 16 * MIB
/** Part of what config/memory.ts allows for an empty node. */
const BLOCK_CACHE_BYTES = 32 * MIB
/** The previous release must be able to read the SSTables, whatever the binding's default is. */
const TABLE_FORMAT_VERSION = 6
/** Above this multiple of the reserve, the free space is too large for its exact size to matter. */
const AMPLE_SPACE_FACTOR = 2
const BACKGROUND_JOBS_MAX = 2
const OPEN_FILES_MAX = 512
/**
 * A write batch with more rows than this yields to the event loop before it is passed to the
 * binding.
 */
const YIELD_AFTER_ROWS = 256
/** A larger buffer for the large values of a batch is not reused. */
const SPACE_KEPT_BYTES = 8 * MIB

interface RocksEngineOptions {
  /** Directory of the database. */
  readonly path: string
  /** If false, a missing database is an error. */
  readonly createIfMissing: boolean
  /** Size of one memtable in bytes, 16 MiB if undefined. There are at most two. */
  readonly writeBufferBytes?: number
  /** Maximum number of SSTable and blob files that RocksDB keeps open, 512 if undefined. */
  readonly openFilesMax?: number
  /** The setting `diskReserve`, 0 if undefined. */
  readonly diskReserveBytes?: number
}

/**
 * Opens the database and takes its lock. Throws `FatalError('data-directory-locked')` when another
 * process (or this one) holds it, `FatalError('engine-failed')` on any other failure.
 */
export async function openRocksEngine(options: RocksEngineOptions): Promise<Engine> {
  const { path } = options
  try {
    await repairWriteAheadFiles(path, () => assertUnlocked(path))
    const database = await openDatabase(options)
    const infoLog = new InfoLog(path)
    await infoLog.trim()
    return new RocksEngine(database, options, infoLog)
  } catch (error) {
    throw openError(path, error)
  }
}

/**
 * Node.js cannot test a file lock. So this opens the database without its default column family:
 * RocksDB takes the lock, and then fails before it replays anything.
 */
async function assertUnlocked(path: string): Promise<void> {
  const columnFamily = new RocksDB.ColumnFamily('lock probe')
  try {
    await new RocksDB(path, { columnFamily, createIfMissing: false }).ready()
  } catch (error) {
    if (!/default column family/i.test(messageOf(error))) throw error
  }
}

async function openDatabase(options: RocksEngineOptions): Promise<RocksDB> {
  const database = new RocksDB(options.path, {
    createIfMissing: options.createIfMissing,
    maxBackgroundJobs: BACKGROUND_JOBS_MAX,
    maxOpenFiles: options.openFilesMax ?? OPEN_FILES_MAX,
    enableBlobFiles: true,
    minBlobSize: BLOB_MIN_BYTES,
    blobFileSize: BLOB_FILE_BYTES,
    // Replaced by blob-gc.ts.
    enableBlobGarbageCollection: false,
    writeBufferSize: options.writeBufferBytes ?? WRITE_BUFFER_BYTES,
    maxWriteBufferNumber: NATIVE_MEMTABLES_MAX,
    tableFormatVersion: TABLE_FORMAT_VERSION,
    blockCache: new RocksDB.LRUCache(BLOCK_CACHE_BYTES),
    // The binding cannot partition filters, so a get would read a whole filter from its file once
    // that has left the cache. They have their own share of the memory instead.
    tableCacheIndexAndFilterBlocks: false,
  })
  await database.ready()
  lowerCompactionPriority()
  return database
}

function openError(path: string, error: unknown): FatalError {
  const text = messageOf(error)
  // RocksDB has no error code for a held lock, only a text: "While lock file: …/LOCK: Resource
  // temporarily unavailable", or "lock hold by current process" within one process.
  if (/\block\b.*\/LOCK:/i.test(text)) {
    return new FatalError(
      'data-directory-locked',
      `${path} is in use by another process: stop it, or choose another data directory (${text})`,
      { cause: error },
    )
  }
  return new FatalError('engine-failed', `cannot open RocksDB at ${path}: ${text}`, {
    cause: error,
  })
}

class RocksReader {
  protected readonly database: RocksDB
  protected readonly gate: CallGate
  protected readonly gets: ReadBatcher

  constructor(database: RocksDB, gate: CallGate) {
    this.database = database
    this.gate = gate
    this.gets = new ReadBatcher(database, gate)
  }

  async get(key: Buffer): Promise<Buffer | undefined> {
    const values = await this.multiGet([key])
    return values[0]
  }

  multiGet(keys: readonly Buffer[]): Promise<(Buffer | undefined)[]> {
    return this.gets.add(keys)
  }

  iterate(range: ScanRange): Promise<Row[]> {
    return this.gate.run('iterate', () => {
      if (range.limit === 0 || range.gte.compare(range.lt) >= 0) return Promise.resolve([])
      return withDescriptorRetry(() => collectRows(this.database, range), systemScheduler)
    })
  }
}

class RocksEngine extends RocksReader implements Engine {
  private readonly path: string
  private readonly configuredReserve: number
  private readonly infoLog: InfoLog
  private readonly deletedRuns: DeletedRuns
  /** Holds the large values of one batch at a time. Undefined while a write has it. */
  private space: Buffer | undefined
  private freeing: Promise<void> | undefined
  private lastSync: Promise<unknown> = Promise.resolve()
  private closed: Promise<void> | undefined

  constructor(
    database: RocksDB,
    { path, diskReserveBytes = 0 }: RocksEngineOptions,
    infoLog: InfoLog,
  ) {
    super(database, new CallGate())
    this.path = path
    this.configuredReserve = diskReserveBytes
    this.infoLog = infoLog
    this.deletedRuns = new DeletedRuns({
      clock: systemClock,
      sleep: (delayMs) => sleep(delayMs, undefined, { ref: false }),
      iterate: (range) => this.iterate(range),
      approximateSize: (gte, lt) => this.approximateSize(gte, lt),
      compact: (gte, lt, rewritesLastLevel) =>
        this.compactWith({ gte, lt, liveShare: 1 }, rewritesLastLevel ? reclaiming(0) : {}),
    })
  }

  write(batch: WriteBatch): Promise<void> {
    return this.gate.runWithSpace('write', async () => {
      if (batch.size === 0) return
      // Passing the rows to the binding takes as long as building them did, so yield in between.
      if (batch.size > YIELD_AFTER_ROWS) await nextTurn()
      await awaitRoom(this.database, this.gate)
      const native = this.database.write({ capacity: batch.size, autoDestroy: true })
      const space = this.takeSpace(batch.gatherBytes)
      batch.forEach(
        {
          put: (key, value) => native.tryPut(key, value),
          delete: (key) => native.tryDelete(key),
          deleteRange: (start, end) => native.tryDeleteRange(start, end),
        },
        space,
      )
      await native.flush()
      // RocksDB has copied the rows.
      if (space !== undefined && space.length <= SPACE_KEPT_BYTES) this.space = space
    })
  }

  private takeSpace(bytes: number): Buffer | undefined {
    if (bytes === 0) return undefined
    const { space } = this
    if (bytes > SPACE_KEPT_BYTES) return Buffer.allocUnsafeSlow(bytes)
    this.space = undefined
    return space !== undefined && space.length >= bytes ? space : Buffer.allocUnsafeSlow(bytes)
  }

  snapshot(): EngineSnapshot {
    this.gate.check()
    return new RocksSnapshot(this.database.snapshot(), this.gate, this.deletedRuns)
  }

  async flush(): Promise<void> {
    let isRetry = false
    await this.gate.runWithSpace('flush', async () => {
      // A rejected flush occupies a background job for a second, and RocksDB resumes only when it
      // has none. A write tests whether it has resumed, and starts no job.
      if (isRetry) await probeWrite(this.database)
      isRetry = true
      await this.database.flush()
    })
    void this.freeSpace()
  }

  /**
   * The kernel reports a lost page to one `fsync` only. A flush therefore replaces a sync that
   * fails, and the next sync waits for it.
   */
  sync(): Promise<void> {
    const sync = this.lastSync.then(() => {
      this.gate.check()
      return syncWriteAheadFiles(this.path).catch(() => this.flush())
    })
    this.lastSync = sync.catch(() => undefined)
    return sync
  }

  approximateSize(gte: Buffer, lt: Buffer): Promise<number> {
    return this.gate.run('approximate size', async () => {
      if (gte.compare(lt) >= 0) return 0
      return this.database.approximateSize(gte, lt, { includeMemtables: true })
    })
  }

  compact(gte: Buffer, lt: Buffer, liveShare = 1): Promise<boolean> {
    return this.compactWith({ gte, lt, liveShare }, {})
  }

  async reserveBytes(): Promise<number> {
    const { path, configuredReserve } = this
    const tables = Number(await this.property('rocksdb.live-sst-files-size'))
    const reserve = reserveBytes(configuredReserve, tables)
    if (reserve === configuredReserve) return reserve
    // The first file number of the oldest running job; 2^64 - 1 if there is none.
    const first = Number(await this.property('rocksdb.min-obsolete-sst-number-to-keep'))
    const isIdle = first > Number.MAX_SAFE_INTEGER
    if (isIdle || (await nodeFileSystem.freeBytes(path)) > AMPLE_SPACE_FACTOR * reserve)
      return reserve
    return reserveBytes(configuredReserve, tables, await spaceOfTablesFrom(path, first))
  }

  stopCompactions(): void {
    this.gate.stopCompactions()
  }

  private async compactWith(range: CompactionRange, options: CompactOptions): Promise<boolean> {
    try {
      const run = () => compactRange(this.database, range, options)
      if (!(await this.gate.compact(run))) return false
    } catch (error) {
      // Not repeated here: each attempt would fill the disk again and stall all writes.
      if (isDiskFull(error)) return false
      throw error
    }
    // A GC run that is already in progress has not seen the garbage from this compaction.
    await this.freeing
    await this.freeSpace()
    return true
  }

  /** Never rejects: the gate saves a RocksDB failure for the next call. `close` stops the work. */
  private freeSpace(): Promise<void> {
    this.freeing ??= freeBlobSpace(blobsOf(this.database, this.gate, this.configuredReserve))
      .catch(() => undefined)
      .finally(() => (this.freeing = undefined))
    return this.freeing
  }

  property(name: string): Promise<string | undefined> {
    return this.gate.run('property', () => this.database.getProperty(name))
  }

  close(): Promise<void> {
    this.gets.submit()
    this.closed ??= this.gate
      .drain()
      .then(() => this.database.close())
      .finally(() => this.infoLog.close())
    return this.closed
  }
}

class RocksSnapshot extends RocksReader implements EngineSnapshot {
  private readonly deletedRuns: DeletedRuns
  private closed: Promise<void> | undefined

  constructor(database: RocksDB, gate: CallGate, deletedRuns: DeletedRuns) {
    super(database, gate)
    this.deletedRuns = deletedRuns
  }

  /** Scans and queries read from snapshots. Most other iterators pass their range only once. */
  override iterate(range: ScanRange): Promise<Row[]> {
    return this.deletedRuns.observe(range, () => super.iterate(range))
  }

  close(): Promise<void> {
    this.gets.submit()
    this.closed ??= this.database.close()
    return this.closed
  }
}
