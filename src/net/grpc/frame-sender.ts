/**
 * Flow control for a gRPC stream: limits both the number and the bytes of frames in flight. gRPC
 * alone would buffer without bound, because it counts messages, not bytes. Further messages stay
 * with the stream's owner, which batches them into fewer, larger frames while the reader is slow.
 */
import type { Frame } from './frame-builder.ts'

/** The gRPC stream to write to. The callback runs when the frame has been accepted for sending. */
export interface FrameStream {
  write(frame: Frame, taken: (error?: Error | null) => void): boolean
}

const FRAMES_IN_FLIGHT_MAX = 4
const BYTES_IN_FLIGHT_MAX = 1 << 20

export class FrameSender {
  private readonly stream: FrameStream
  private readonly onCapacity: () => void
  private readonly onDrained: (() => void) | undefined
  private readonly bytesMax: number
  private frames = 0
  private bytes = 0
  private blocked = false
  private stopped = false
  private acceptedCount = 0

  /**
   * @param onCapacity runs when capacity is available again after `hasCapacity` was false
   * @param onDrained runs when the stream has accepted every frame
   */
  constructor(
    stream: FrameStream,
    onCapacity: () => void,
    onDrained?: () => void,
    bytesMax = BYTES_IN_FLIGHT_MAX,
  ) {
    this.bytesMax = bytesMax
    this.stream = stream
    this.onCapacity = onCapacity
    this.onDrained = onDrained
  }

  /**
   * Whether another frame may be sent now. If not, `onCapacity` follows, unless the stream ends.
   */
  get hasCapacity(): boolean {
    if (this.stopped) return false
    const isBelowLimits = this.frames < FRAMES_IN_FLIGHT_MAX && this.bytes < this.bytesMax
    if (!isBelowLimits) this.blocked = true
    return isBelowLimits
  }

  /** Bytes of frames that the stream has not accepted yet. */
  get bytesInFlight(): number {
    return this.bytes
  }

  /** Total number of frames that the stream has accepted. */
  get acceptedFrames(): number {
    return this.acceptedCount
  }

  send(frame: Frame): void {
    this.frames++
    this.bytes += frame.length
    this.stream.write(frame, () => this.onAccepted(frame.length))
  }

  /** No callback runs after this. */
  stop(): void {
    this.stopped = true
  }

  private onAccepted(size: number): void {
    this.frames--
    this.acceptedCount++
    this.bytes -= size
    if (this.blocked && this.hasCapacity) {
      this.blocked = false
      this.onCapacity()
    }
    if (this.frames === 0 && !this.stopped) this.onDrained?.()
  }
}
