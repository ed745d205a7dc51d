/**
 * Write-ahead log recovery after a shutdown or crash.
 *
 * Frames are replayed in sequence, file by file. If no intact frame with the next sequence number
 * follows, the log either ends there or is corrupt. It ends if nothing more was written, or if the
 * last write was torn. To tell the two cases apart, recovery searches for later intact frames.
 * Frames are written one at a time, so none can follow a torn one. If one does, durable data has
 * been lost, possibly an acknowledged entry or a vote, and the node must not start.
 */
import { messageOf } from '../base/message-of.ts'
import { ByteReader, MalformedBytes } from '../base/bytes.ts'
import { logCorrupt } from './log-errors.ts'
import type { WalFile } from './wal-files.ts'
import { FIRST_FRAME_OFFSET, findFrame, frameAt, roundUpToPage } from './wal-format.ts'

/**
 * Receives the records of each frame, in order. The reader's offsets are file offsets. Throws
 * `MalformedBytes` if the records are invalid.
 */
export type FrameReplay = (records: ByteReader, file: WalFile) => void

/** Where the log continues after recovery. */
export interface RecoveredEnd {
  /** The files with frames, oldest first. The next frame goes into the last one. */
  readonly live: WalFile[]
  /** Offset after the last frame in the last of these files. */
  readonly offset: number
  /** Sequence of the last frame; 0 if there is none. */
  readonly sequence: number
  /** The preallocated files after those, which have no frames yet. */
  readonly ready: readonly WalFile[]
}

/** The write position of a newly created log with this file, which has nothing to replay. */
export function beginningOf(file: WalFile): RecoveredEnd {
  return { live: [file], offset: FIRST_FRAME_OFFSET, sequence: 0, ready: [] }
}

/** Replays all files, given in order of generation. There must be at least one. */
export function recoverWal(files: readonly WalFile[], replay: FrameReplay): Promise<RecoveredEnd> {
  return new RecoveryReader(files, replay).run()
}

class RecoveryReader {
  private readonly files: readonly WalFile[]
  private readonly replay: FrameReplay
  private buffer = Buffer.alloc(0)
  /** Sequence of the last frame replayed; 0 before the first. */
  private sequence = 0
  /**
   * Number of files up to the last replayed frame, and the offset in the last of them where that
   * frame ends.
   */
  private liveCount = 1
  private offset = FIRST_FRAME_OFFSET

  constructor(files: readonly WalFile[], replay: FrameReplay) {
    this.files = files
    this.replay = replay
  }

  async run(): Promise<RecoveredEnd> {
    for (const [position, file] of this.files.entries()) {
      const previous = this.files[position - 1]
      if (previous !== undefined && file.generation !== previous.generation + 1) {
        throw logCorrupt(file.path, 0, `the files between it and ${previous.path} are missing`)
      }
      const end = this.replayFile(file, await this.load(file), position)
      if (end === FIRST_FRAME_OFFSET) continue
      this.liveCount = position + 1
      this.offset = end
    }
    return {
      live: this.files.slice(0, this.liveCount),
      offset: this.offset,
      sequence: this.sequence,
      ready: this.files.slice(this.liveCount),
    }
  }

  private async load(file: WalFile): Promise<Buffer> {
    if (this.buffer.length < file.bytes) this.buffer = Buffer.alloc(file.bytes)
    const content = this.buffer.subarray(0, file.bytes)
    let count: number
    try {
      count = await file.file.read(content, 0)
    } catch (error) {
      throw logCorrupt(file.path, 0, `it cannot be read: ${messageOf(error)}`)
    }
    if (count < file.bytes) throw logCorrupt(file.path, count, 'unexpected end of file')
    return content
  }

  /** Replays a file's frames. Returns the offset after the last one. */
  private replayFile(file: WalFile, content: Buffer, position: number): number {
    const { seed } = file
    let offset = FIRST_FRAME_OFFSET
    // Every file before the current one contains a frame. So if a file without frames precedes this
    // one, any frames in this one indicate corruption.
    const mayContinue = position <= this.liveCount
    while (mayContinue) {
      const frame = frameAt(content, offset, seed)
      const isFirst = position === 0 && offset === FIRST_FRAME_OFFSET
      if (frame === undefined || !(isFirst || frame.sequence === this.sequence + 1)) break
      this.replayFrame(file, content, offset, frame.start, frame.end)
      this.sequence = frame.sequence
      offset += roundUpToPage(frame.end - offset)
    }
    const later = findFrame(content, offset, seed, this.sequence + 1)
    if (later === undefined) return offset
    let damaged = { file, offset }
    if (!mayContinue) damaged = { file: this.files[this.liveCount]!, offset: FIRST_FRAME_OFFSET }
    else if (later === FIRST_FRAME_OFFSET && position > 0)
      damaged = { file: this.files[position - 1]!, offset: this.offset }
    throw logCorrupt(
      damaged.file.path,
      damaged.offset,
      `there is no valid frame at that offset, but there is a later one at offset ${later} of ${file.path}`,
    )
  }

  private replayFrame(
    file: WalFile,
    content: Buffer,
    offset: number,
    start: number,
    end: number,
  ): void {
    try {
      this.replay(new ByteReader(content, start, end), file)
    } catch (error) {
      if (!(error instanceof MalformedBytes)) throw error
      throw logCorrupt(
        file.path,
        offset,
        `the frame has a valid checksum but invalid records: ${error.message}`,
      )
    }
  }
}
