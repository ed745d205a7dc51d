/**
 * Flow control for a gRPC stream: limits both the number and the bytes of frames in flight. gRPC
 * alone would buffer without bound, because it counts messages, not bytes. Further messages stay
 * with the stream's owner, which batches them into fewer, larger frames while the reader is slow.
 */

/** The gRPC stream to write to. The callback runs when the frame has been accepted for sending. */
export interface FrameStream {
  write(frame: Buffer, taken: (error?: Error | null) => void): boolean
}

const FRAMES_UNDER_WAY_MAX = 4
const BYTES_UNDER_WAY_MAX = 1 << 20

export class FrameSender {
  private readonly stream: FrameStream
  private readonly onRoom: () => void
  private frames = 0
  private bytes = 0
  private blocked = false
  private stopped = false
  private takenCount = 0

  /** `onCapacity` runs when capacity is available again after `hasCapacity` was false. */
  constructor(stream: FrameStream, onRoom: () => void) {
    this.stream = stream
    this.onRoom = onRoom
  }

  /**
   * Whether another frame may be sent now. If not, `onCapacity` follows, unless the stream ends.
   */
  get hasRoom(): boolean {
    if (this.stopped) return false
    const room = this.frames < FRAMES_UNDER_WAY_MAX && this.bytes < BYTES_UNDER_WAY_MAX
    if (!room) this.blocked = true
    return room
  }

  /** Bytes of frames that the stream has not accepted yet. */
  get bytesUnderWay(): number {
    return this.bytes
  }

  /** Total number of frames that the stream has accepted. */
  get takenFrames(): number {
    return this.takenCount
  }

  send(frame: Buffer): void {
    this.frames++
    this.bytes += frame.length
    this.stream.write(frame, () => this.taken(frame.length))
  }

  /** No callback runs after this. */
  stop(): void {
    this.stopped = true
  }

  private taken(size: number): void {
    this.frames--
    this.takenCount++
    this.bytes -= size
    if (this.stopped || !this.blocked || !this.hasRoom) return
    this.blocked = false
    this.onRoom()
  }
}
