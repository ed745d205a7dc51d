/**
 * The outgoing queue of one stream. Messages are encoded into the open frame as they are added. The
 * frame is sent at the end of the event loop turn or, under backpressure, when the stream has
 * capacity again. The queue is unbounded: its owner checks `unsentBytes` and decides what to reject
 * or drop.
 */
import type { Scheduler } from '../../base/clock.ts'
import { FrameBuilder, type Frame } from './frame-builder.ts'
import { FrameSender, type FrameStream } from './frame-sender.ts'
import type { MessageType } from '../wire/protobuf.ts'

/** The message was not added, because it exceeds the sender's size limit. */
export class MessageTooLarge extends RangeError {
  readonly size: number

  constructor(size: number, bytesMax: number) {
    super(`a message of ${size} bytes, more than ${bytesMax}`)
    this.size = size
  }
}

export interface FrameQueueOptions {
  readonly scheduler: Scheduler
  /** A frame is closed once it reaches this size, in bytes. */
  readonly frameBytes: number
  /** What the stream may be writing at once, and so in one event-loop turn. Default: 1 MiB. */
  readonly bytesInFlight?: number
  /** Adds the frame's own fields (a clock, a name) when it is closed. */
  readonly finish?: (frame: FrameBuilder) => void
  /** Runs after every flush, and when no frame is in flight any more. */
  readonly flushed?: () => void
}

export class FrameQueue {
  private readonly options: FrameQueueOptions
  private readonly sender: FrameSender
  private readonly open = new FrameBuilder()
  private readonly closed: Frame[] = []
  private closedBytes = 0
  private isFlushScheduled = false
  private stopped = false
  private readonly flushAfterTurn = () => {
    this.isFlushScheduled = false
    this.flush()
  }

  constructor(stream: FrameStream, options: FrameQueueOptions) {
    this.options = options
    this.sender = new FrameSender(
      stream,
      () => this.flush(),
      options.flushed,
      options.bytesInFlight,
    )
  }

  /** Bytes that have not been handed to the stream yet. */
  get unsentBytes(): number {
    return this.closedBytes + this.open.size
  }

  /** `unsentBytes` plus the bytes in flight. */
  get pendingBytes(): number {
    return this.unsentBytes + this.sender.bytesInFlight
  }

  /** Total number of frames that the stream has accepted. */
  get acceptedFrames(): number {
    return this.sender.acceptedFrames
  }

  /**
   * Adds a message as an element of the frame's field number `field`, and returns its size.
   * @throws what the encoder throws; nothing is added then. MessageTooLarge for one of more than
   *   `bytesMax` bytes
   */
  add<Properties>(
    field: number,
    type: Pick<MessageType<Properties, unknown>, 'encode'>,
    message: Properties,
    bytesMax = Infinity,
  ): number {
    if (this.stopped) return 0
    const size = this.open.add(field, type, message)
    if (size > bytesMax) {
      this.open.removeLast(size)
      throw new MessageTooLarge(size, bytesMax)
    }
    if (this.open.size >= this.options.frameBytes) this.closeFrame()
    this.scheduleFlush()
    return size
  }

  /** Like `add`, but the message waits for a frame that something else causes. */
  piggyback<Properties>(
    field: number,
    type: Pick<MessageType<Properties, unknown>, 'encode'>,
    message: Properties,
  ): void {
    if (!this.stopped) this.open.add(field, type, message)
  }

  /** Sends a frame at the end of this turn even if it has only the fields that `finish` adds. */
  addEmptyFrame(): void {
    this.closeFrame()
    this.scheduleFlush()
  }

  flush(): void {
    if (this.stopped) return
    while ((this.closed.length > 0 || this.open.size > 0) && this.sender.hasCapacity) {
      if (this.closed.length === 0) this.closeFrame()
      const frame = this.closed.shift()!
      this.closedBytes -= frame.length
      this.sender.send(frame)
    }
    this.options.flushed?.()
  }

  /** Schedules a flush even if the queue is empty, so that `flushed` runs. */
  scheduleFlush(): void {
    if (this.isFlushScheduled) return
    this.isFlushScheduled = true
    this.options.scheduler.afterTurn(this.flushAfterTurn)
  }

  /** Drops all queued messages. Nothing is sent and no callback runs afterwards. */
  stop(): void {
    this.stopped = true
    this.sender.stop()
    this.closed.length = 0
    this.closedBytes = 0
    this.open.clear()
  }

  private closeFrame(): void {
    this.options.finish?.(this.open)
    const frame = this.open.take()
    this.closed.push(frame)
    this.closedBytes += frame.length
  }
}
