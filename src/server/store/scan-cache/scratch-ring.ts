/**
 * The file of the scan cache. It is written as a ring, and the page cache serves most reads. It has
 * no name, so nothing of it survives the process. No call rejects: bytes that are overwritten,
 * damaged or were never written are reported as lost.
 */
import { crc32c } from '@node-rs/crc32'
import { joinPath, type File, type FileSystem } from '../../../storage/file-system.ts'

/** While this many bytes wait for the disk, no more are accepted. */
const UNWRITTEN_BYTES_MAX = 4 << 20
/**
 * The file is synced after this many bytes. The kernel would otherwise write hundreds of megabytes
 * at once, and a write of the Raft log would wait behind them.
 */
const UNSYNCED_BYTES_MAX = 512 << 10

export interface Extent {
  /** Counts all bytes since the file was opened, so it does not wrap. */
  readonly offset: number
  readonly length: number
  readonly checksum: number
  readonly written: Promise<void>
}

export async function openScratchFile(fileSystem: FileSystem, directory: string): Promise<File> {
  const path = joinPath(directory, 'scan-cache')
  const file = await fileSystem.open(path, { create: true })
  await fileSystem.unlink(path).catch(async (error: unknown) => {
    await file.close()
    throw error
  })
  return file
}

export class ScratchRing {
  /** Why opening or writing the file has failed, if it has. */
  failure: unknown
  private readonly open: () => Promise<File>
  private readonly capacity: number
  private file: File | undefined
  private end = 0
  private unwrittenBytes = 0
  private unsyncedBytes = 0
  /** The pieces of the last write, until it starts. Under load each write waits for a thread. */
  private waiting: Buffer[] | undefined
  private lastWrite = Promise.resolve()
  private readonly reads = new Set<Promise<unknown>>()
  private isClosed = false

  /** @param capacity in bytes */
  constructor(open: () => Promise<File>, capacity: number) {
    this.open = open
    this.capacity = capacity
  }

  get bytes(): number {
    return Math.min(this.end, this.capacity)
  }

  has({ offset }: Extent): boolean {
    return !this.isClosed && offset >= this.end - this.capacity
  }

  /** Stores the pieces side by side. Returns undefined if there is no room for them now. */
  append(pieces: readonly Buffer[]): Extent[] | undefined {
    const { capacity } = this
    if (this.isClosed || this.unwrittenBytes >= UNWRITTEN_BYTES_MAX) return undefined
    const bytes = pieces.reduce((sum, { length }) => sum + length, 0)
    if (bytes > capacity) return undefined
    const room = capacity - (this.end % capacity)
    if (bytes > room) this.end += room
    const position = this.end % capacity
    if (this.waiting === undefined || position === 0) {
      const waiting = (this.waiting = [])
      this.lastWrite = this.lastWrite.then(() => this.write(waiting, position))
    }
    this.waiting.push(...pieces)
    this.unwrittenBytes += bytes
    const written = this.lastWrite
    return pieces.map((piece) => {
      const offset = this.end
      this.end += piece.length
      return { offset, length: piece.length, checksum: crc32c(piece), written }
    })
  }

  /** The bytes of each extent; undefined if they are lost. Neighbors are read together. */
  async read(extents: readonly Extent[]): Promise<(Buffer | undefined)[]> {
    const runs: Extent[][] = []
    for (const extent of extents.toSorted((a, b) => a.offset - b.offset)) {
      const last = runs.at(-1)?.at(-1)
      const follows = last !== undefined && last.offset + last.length === extent.offset
      if (follows && extent.offset % this.capacity !== 0) runs.at(-1)!.push(extent)
      else runs.push([extent])
    }
    const found = new Map<Extent, Buffer>()
    const reading = Promise.allSettled(runs.map((run) => this.readRun(run, found)))
    this.reads.add(reading)
    await reading
    this.reads.delete(reading)
    return extents.map((extent) => found.get(extent))
  }

  /** Frees the space of the file. */
  async close(): Promise<void> {
    this.isClosed = true
    await Promise.all([this.lastWrite, ...this.reads])
    await this.file?.close().catch(() => undefined)
  }

  private async write(pieces: Buffer[], position: number): Promise<void> {
    if (this.waiting === pieces) this.waiting = undefined
    const bytes = Buffer.concat(pieces)
    try {
      if (this.isClosed) return
      this.file ??= await this.open()
      await this.file.write(bytes, position)
      if ((this.unsyncedBytes += bytes.length) < UNSYNCED_BYTES_MAX) return
      this.unsyncedBytes = 0
      await this.file.sync()
    } catch (error) {
      this.failure = error
    } finally {
      this.unwrittenBytes -= bytes.length
    }
  }

  private async readRun(run: readonly Extent[], found: Map<Extent, Buffer>): Promise<void> {
    const [first, last] = [run[0]!, run.at(-1)!]
    await last.written
    if (this.file === undefined || !this.has(last)) return
    const bytes = Buffer.allocUnsafe(last.offset + last.length - first.offset)
    const count = await this.file.read(bytes, first.offset % this.capacity)
    for (const extent of run) {
      const start = extent.offset - first.offset
      const piece = bytes.subarray(start, Math.min(start + extent.length, count))
      if (crc32c(piece) === extent.checksum) found.set(extent, piece)
    }
  }
}
