/**
 * The write-ahead log writer, with group commit. Callers encode their records directly into the
 * open frame. One frame is written at a time, and all records submitted during that write go into
 * the next frame. Each frame is one O_DSYNC write and one round trip to the thread pool.
 *
 * A failed write is final: the log acknowledges no further records, because neither the disk nor
 * the page cache can be trusted afterwards. All later calls fail with the same error.
 */
import { assert } from '../base/assert.ts'
import { ByteWriter } from '../base/bytes.ts'
import type { FatalError } from '../base/errors.ts'
import { logWriteFailed } from './log-errors.ts'
import type { WalFile, WalFiles } from './wal-files.ts'
import {
  beginFrame,
  FIRST_FRAME_OFFSET,
  FRAME_HEADER_BYTES,
  PAGE_BYTES,
  roundUpToPage,
  finishFrame,
} from './wal-format.ts'
import type { RecoveredEnd } from './wal-recovery.ts'

/**
 * Notified when submitted records are durable or have failed. Listeners are called in submission
 * order.
 */
export interface FrameListener {
  /** The records are durable, in a frame at `offset` of the file with this generation. */
  durable(generation: number, offset: number): void
  failed(error: FatalError): void
}

/** Notified of each write to the disk. One is in flight at a time. */
export interface WriteObserver {
  writeStarted(bytes: number, isProbe: boolean): void
  writeDone(): void
}

/**
 * A frame of at least this many bytes accepts no more records: the next submission starts a new
 * frame.
 */
const FRAME_FULL_BYTES = 4 * 1024 * 1024
/** The buffer of a frame larger than this is not reused. */
const BUFFER_KEPT_BYTES = 8 * 1024 * 1024
const BUFFERS_KEPT = 3
const PROBE = Buffer.alloc(PAGE_BYTES)

interface FrameLocation {
  readonly generation: number
  readonly offset: number
}

interface Frame {
  readonly writer: ByteWriter
  listeners: FrameListener[]
}

export class Wal {
  private readonly files: WalFiles
  /** The live files, oldest first. Frames are written to the last one. */
  private readonly live: WalFile[]
  private offset: number
  private sequence: number
  /** Frames that wait to be written, in order. The last one may still take records. */
  private readonly queue: Frame[] = []
  private readonly spareFrames: Frame[] = []
  private writing = false
  /** The failure callback of the probe that is waiting or in flight. */
  private pendingProbe: ((error: FatalError) => void) | undefined
  private observer: WriteObserver | undefined
  private failure: FatalError | undefined
  private closing = false
  private onIdle: (() => void) | undefined
  /** Called after each rotation to a new file. */
  private readonly onRotate: () => void

  constructor(files: WalFiles, end: RecoveredEnd, onRotate: () => void) {
    this.files = files
    this.live = end.live
    this.offset = end.offset
    this.sequence = end.sequence
    this.onRotate = onRotate
    files.adopt(end.ready)
    files.prepare(this.current.generation + 1)
  }

  /**
   * Returns the writer into which the caller encodes its records. The caller must encode and
   * `submit` in the same turn and must not throw in between, because records cannot be removed from
   * a frame. Throws if the log has failed.
   */
  openFrame(): ByteWriter {
    if (this.failure !== undefined) throw this.failure
    assert(!this.closing, 'append to a closed log')
    const last = this.queue[this.queue.length - 1]
    if (last !== undefined && last.writer.size < FRAME_FULL_BYTES) return last.writer
    const frame = this.spareFrames.pop() ?? { writer: new ByteWriter(), listeners: [] }
    beginFrame(frame.writer)
    this.queue.push(frame)
    return frame.writer
  }

  /** Submits the records that were encoded since `openFrame`. */
  submit(listener: FrameListener): void {
    this.queue[this.queue.length - 1]!.listeners.push(listener)
    if (!this.writing) void this.writeAll()
  }

  observeWrites(observer: WriteObserver): void {
    this.observer = observer
  }

  /** Makes a small write that only the observer notices, ahead of the frames that are waiting. */
  probe(onFailure: (error: FatalError) => void): void {
    if (this.failure !== undefined || this.closing) return
    this.pendingProbe = onFailure
    if (!this.writing) void this.writeAll()
  }

  /** The live files, oldest first. */
  get liveFiles(): readonly WalFile[] {
    return this.live
  }

  /** Number of durable frames ever written. It is also the sequence of the last one. */
  get durableFrames(): number {
    return this.sequence
  }

  /** Where the next frame goes, unless it needs a new file. */
  get end(): { readonly path: string; readonly offset: number } {
    return { path: this.current.path, offset: this.offset }
  }

  get totalBytes(): number {
    let bytes = 0
    for (const file of this.live) bytes += file.bytes
    return bytes
  }

  get error(): FatalError | undefined {
    return this.failure
  }

  /**
   * Frees the oldest file, which must not be the current one. The caller must have durably ensured
   * that nothing in it is needed, and no read of it may be in flight.
   */
  async freeOldest(): Promise<void> {
    assert(this.live.length > 1, 'the current log file cannot be freed')
    const file = this.live.shift()!
    try {
      await this.files.free(file)
    } catch (error) {
      throw this.fail(logWriteFailed(file.path, error))
    }
  }

  /** Writes what has been submitted, then closes the files. */
  async close(): Promise<void> {
    if (this.closing) return
    this.closing = true
    if (this.writing) {
      await new Promise<void>((resolve) => {
        this.onIdle = resolve
      })
    }
    await this.files.close()
    for (const { file } of this.live) await file.close()
  }

  private get current(): WalFile {
    return this.live[this.live.length - 1]!
  }

  private async writeAll(): Promise<void> {
    this.writing = true
    while (
      (this.queue.length > 0 || this.pendingProbe !== undefined) &&
      this.failure === undefined
    ) {
      if (this.pendingProbe !== undefined) {
        await this.writeProbe(this.pendingProbe)
        continue
      }
      const frame = this.queue.shift()!
      let location: FrameLocation
      try {
        location = await this.write(frame.writer)
      } catch (error) {
        this.queue.unshift(frame)
        this.fail(logWriteFailed(this.current.path, error))
        break
      }
      const { listeners, writer } = frame
      frame.listeners = []
      if (this.spareFrames.length < BUFFERS_KEPT && writer.size <= BUFFER_KEPT_BYTES) {
        this.spareFrames.push(frame)
      }
      for (const listener of listeners) listener.durable(location.generation, location.offset)
    }
    this.writing = false
    this.onIdle?.()
  }

  private async write(writer: ByteWriter): Promise<FrameLocation> {
    if (this.offset + roundUpToPage(writer.size) > this.current.bytes)
      await this.rotate(writer.size)
    const { file, generation, seed } = this.current
    const { offset } = this
    const bytes = finishFrame(writer, this.sequence + 1, seed)
    this.observer?.writeStarted(bytes.length, false)
    await file.write(bytes, offset)
    this.observer?.writeDone()
    this.sequence++
    this.offset += bytes.length
    return { generation, offset }
  }

  /**
   * Zeroes the page that the next frame will overwrite, so that probes use no space. Recovery takes
   * that page for the end of the log, as it does after a torn write.
   */
  private async writeProbe(onFailure: (error: FatalError) => void): Promise<void> {
    try {
      if (this.offset + PAGE_BYTES > this.current.bytes) {
        // The next file must get a frame before an older one can be freed.
        const writer = new ByteWriter(FRAME_HEADER_BYTES)
        beginFrame(writer)
        await this.write(writer)
      } else {
        this.observer?.writeStarted(PAGE_BYTES, true)
        await this.current.file.write(PROBE, this.offset)
        this.observer?.writeDone()
      }
    } catch (error) {
      onFailure(this.fail(logWriteFailed(this.current.path, error)))
    }
    this.pendingProbe = undefined
  }

  /** Rotates to a new file with space for a frame of `frameBytes`. */
  private async rotate(frameBytes: number): Promise<void> {
    do {
      // Every file before the current one must contain a frame. Otherwise recovery could not
      // distinguish a file whose only frame is corrupt from one without frames.
      if (this.offset === FIRST_FRAME_OFFSET) await this.writeEmptyFrame()
      const generation = this.current.generation + 1
      const isLarge = FIRST_FRAME_OFFSET + roundUpToPage(frameBytes) > this.files.fileBytes
      const large = isLarge ? await this.files.createLarge(generation, frameBytes) : undefined
      this.live.push(large ?? (await this.files.takeNext(generation)))
      this.offset = FIRST_FRAME_OFFSET
    } while (this.offset + roundUpToPage(frameBytes) > this.current.bytes)
    this.files.prepare(this.current.generation + 1)
    this.onRotate()
  }

  private async writeEmptyFrame(): Promise<void> {
    const writer = new ByteWriter(FRAME_HEADER_BYTES)
    beginFrame(writer)
    const { file, seed } = this.current
    const bytes = finishFrame(writer, this.sequence + 1, seed)
    await file.write(bytes, this.offset)
    this.sequence++
    this.offset += bytes.length
  }

  private fail(error: FatalError): FatalError {
    if (this.failure !== undefined) return this.failure
    this.failure = error
    for (const frame of this.queue.splice(0)) {
      for (const listener of frame.listeners) listener.failed(error)
    }
    return error
  }
}
