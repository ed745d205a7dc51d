/**
 * Preallocation and recycling of write-ahead log files. A file is named `0000000007.wal` while it
 * is live, `.idle` while it waits to be recycled, and `.tmp` while it is being filled with zeros.
 *
 * The *next* file is prepared while the current one fills: it is allocated or recycled, and its
 * header and name are made durable, so rotation does not stall writes. After every rename the
 * directory is fsynced before the next step. In particular, a freed file durably loses its `.wal`
 * name before its header is overwritten and before the next file is freed. File generations are
 * therefore consecutive after any crash.
 */
import { assert } from '../base/assert.ts'
import type { Scheduler } from '../base/clock.ts'
import type { Random } from '../base/random.ts'
import {
  type File,
  type FileSystem,
  FULL_DISK_RETRY_MS,
  isDiskFull,
  joinPath,
} from './file-system.ts'
import { logCorrupt, logFormatUnsupported } from './log-errors.ts'
import {
  decodeFileHeader,
  encodeFileHeader,
  FIRST_FRAME_OFFSET,
  frameSeed,
  PAGE_BYTES,
  roundUpToPage,
} from './wal-format.ts'

const WAL_SUFFIX = '.wal'
const IDLE_SUFFIX = '.idle'
const TEMP_SUFFIX = '.tmp'
const GENERATION_DIGITS = 10
/**
 * A new file is zero-filled in chunks of this size, with a pause after each. Otherwise the log's
 * small concurrent writes would queue behind all of the zeros.
 */
const CHUNK_BYTES = 1024 * 1024
const PAUSE_MS = 20

/** A live write-ahead log file. */
export interface WalFile {
  readonly generation: number
  readonly path: string
  readonly file: File
  /** Size in bytes. */
  readonly bytes: number
  /** Seed of its frame checksums. */
  readonly seed: number
}

export interface WalFilesOptions {
  readonly fileSystem: FileSystem
  readonly scheduler: Scheduler
  /** Generates the salt of a new log. In production it is backed by the operating system. */
  readonly random: Random
  /** Directory of the log; must exist. */
  readonly directory: string
  /**
   * Size of a file in bytes, a multiple of 4096: 64 MiB in production, smaller in tests. A larger
   * append gets a dedicated file.
   */
  readonly fileBytes: number
}

export class WalFiles {
  private readonly options: WalFilesOptions
  /** Path of a normal-sized file that can be recycled. */
  private idle: string | undefined
  /** Files for future frames, in order of generation. At most one is still being created. */
  private readonly ready: Promise<WalFile>[] = []
  private salt: number
  /** True while a writer is waiting for the file that is being created. */
  private isAwaited = false
  private closing = false

  constructor(options: WalFilesOptions) {
    const { fileBytes } = options
    assert(
      fileBytes % PAGE_BYTES === 0 && fileBytes >= 2 * FIRST_FRAME_OFFSET,
      `log files of ${fileBytes} bytes`,
    )
    this.options = options
    this.salt = options.random.integer(0, 0xffff_ffff)
  }

  /** Size of a normal file. */
  get fileBytes(): number {
    return this.options.fileBytes
  }

  /** Opens the files in the directory in order of generation, and deletes incomplete ones. */
  async openAll(): Promise<WalFile[]> {
    const { fileSystem, directory, fileBytes } = this.options
    const files: WalFile[] = []
    for (const name of await fileSystem.list(directory)) {
      const path = joinPath(directory, name)
      if (name.endsWith(WAL_SUFFIX)) files.push(await this.openExisting(name, path))
      else if (name.endsWith(TEMP_SUFFIX)) await fileSystem.unlink(path)
      else if (name.endsWith(IDLE_SUFFIX)) {
        const bytes = await this.sizeOf(path)
        if (this.idle === undefined && bytes === fileBytes) this.idle = path
        else await fileSystem.unlink(path)
      }
    }
    return files.sort((a, b) => a.generation - b.generation)
  }

  /** Starts creating the file of this generation, unless a next file is ready or in progress. */
  prepare(generation: number): void {
    if (this.ready.length > 0) return
    const file = this.create(generation, this.options.fileBytes)
    // `takeNext` reports the failure.
    file.catch(() => undefined)
    this.ready.push(file)
  }

  /** Queues files that `openAll` found and that have no frames yet, to be used next. */
  adopt(files: readonly WalFile[]): void {
    for (const file of files) this.ready.push(Promise.resolve(file))
  }

  /**
   * Returns the next file as soon as it is ready. On a full disk this waits until there is space.
   */
  async takeNext(generation: number): Promise<WalFile> {
    this.prepare(generation)
    const file = await this.awaitUnthrottled(this.ready.shift()!)
    assert(file.generation === generation, `log file ${file.generation}, expected ${generation}`)
    return file
  }

  /**
   * Creates a file for one frame that is too large for a normal file. Returns undefined if a
   * prepared file must be used first.
   */
  async createLarge(generation: number, frameBytes: number): Promise<WalFile | undefined> {
    if (this.ready.length > 0) return undefined
    return this.awaitUnthrottled(
      this.create(generation, FIRST_FRAME_OFFSET + roundUpToPage(frameBytes)),
    )
  }

  /** Frees the oldest file. No read of it may be in flight. */
  async free(file: WalFile): Promise<void> {
    const { fileSystem, directory, fileBytes } = this.options
    await file.file.close()
    if (this.idle === undefined && file.bytes === fileBytes) {
      const path = this.pathOf(file.generation, IDLE_SUFFIX)
      await fileSystem.rename(file.path, path)
      await fileSystem.syncDirectory(directory)
      this.idle = path
    } else {
      await fileSystem.unlink(file.path)
      await fileSystem.syncDirectory(directory)
    }
  }

  /** Waits for background work and closes the files that are ready. */
  async close(): Promise<void> {
    this.closing = true
    for (const ready of this.ready.splice(0)) {
      const file = await ready.catch(() => undefined)
      await file?.file.close()
    }
  }

  /** Waits for the file, and disables the pauses in its preallocation. */
  private async awaitUnthrottled(file: Promise<WalFile>): Promise<WalFile> {
    this.isAwaited = true
    try {
      return await file
    } finally {
      this.isAwaited = false
    }
  }

  private async openExisting(name: string, path: string): Promise<WalFile> {
    const generation = Number(name.slice(0, -WAL_SUFFIX.length))
    const file = await this.options.fileSystem.open(path, { dataSync: true })
    const page = Buffer.alloc(PAGE_BYTES)
    await file.read(page, 0)
    const header = decodeFileHeader(page)
    if (header.kind === 'unsupported') throw logFormatUnsupported(path, header.version)
    if (header.kind === 'damaged' || header.generation !== generation) {
      throw logCorrupt(path, 0, 'invalid file header')
    }
    this.salt = header.salt
    const seed = frameSeed(generation, header.salt)
    return { generation, path, file, bytes: await file.size(), seed }
  }

  private async sizeOf(path: string): Promise<number> {
    const file = await this.options.fileSystem.open(path)
    const bytes = await file.size()
    await file.close()
    return bytes
  }

  private async create(generation: number, bytes: number): Promise<WalFile> {
    for (;;) {
      try {
        return await this.tryCreate(generation, bytes)
      } catch (error) {
        // Waiting is safe: appends wait too, and the store rejects writes long before the disk is
        // full.
        if (!isDiskFull(error) || this.closing) throw error
        await this.untilSpaceFor(bytes)
      }
    }
  }

  /**
   * Waits for enough free space, because a doomed attempt would only take the last free bytes from
   * other writers.
   */
  private async untilSpaceFor(bytes: number): Promise<void> {
    const { fileSystem, directory, fileBytes } = this.options
    do {
      await this.sleep(FULL_DISK_RETRY_MS)
      if (this.closing || (this.idle !== undefined && bytes === fileBytes)) return
    } while ((await fileSystem.freeBytes(directory)) < bytes)
  }

  private async tryCreate(generation: number, bytes: number): Promise<WalFile> {
    const { fileSystem, directory } = this.options
    const path = this.pathOf(generation, WAL_SUFFIX)
    let source = bytes === this.options.fileBytes ? this.idle : undefined
    if (source === undefined) source = await this.allocate(generation, bytes)
    else this.idle = undefined
    const file = await fileSystem.open(source, { dataSync: true })
    try {
      await file.write(encodeFileHeader(generation, this.salt), 0)
      await fileSystem.rename(source, path)
      await fileSystem.syncDirectory(directory)
    } catch (error) {
      // On a copy-on-write file system these steps need space too. The next attempt starts from
      // scratch.
      await file.close()
      if (await fileSystem.exists(source)) await fileSystem.unlink(source)
      throw error
    }
    return { generation, path, file, bytes, seed: frameSeed(generation, this.salt) }
  }

  private async allocate(generation: number, bytes: number): Promise<string> {
    const { fileSystem } = this.options
    const path = this.pathOf(generation, TEMP_SUFFIX)
    const file = await fileSystem.open(path, { create: true })
    try {
      await this.fill(file, bytes)
    } catch (error) {
      // Remove the partial file: the next attempt starts from scratch, and the disk may be full.
      await file.close()
      await fileSystem.unlink(path)
      throw error
    }
    await file.close()
    return path
  }

  private async fill(file: File, bytes: number): Promise<void> {
    for (let left = bytes; left > 0;) {
      if (left < bytes && !this.isAwaited) await this.sleep(PAUSE_MS)
      if (this.closing) throw new Error('the log is closed')
      const chunk = this.isAwaited ? left : Math.min(CHUNK_BYTES, left)
      await file.addZeros(chunk)
      await file.sync()
      left -= chunk
    }
  }

  private pathOf(generation: number, suffix: string): string {
    const { directory } = this.options
    return joinPath(directory, String(generation).padStart(GENERATION_DIGITS, '0') + suffix)
  }

  private sleep(milliseconds: number): Promise<void> {
    return new Promise((resolve) => {
      this.options.scheduler.after(milliseconds, resolve)
    })
  }
}
