/**
 * Builds frames that batch many messages. Each message is encoded immediately into its frame, so no
 * message is queued as an object and the queued size is known exactly. A message that cannot be
 * encoded is rejected without affecting the rest of the frame.
 */
import { trimmed } from '../../base/bytes.ts'
import { WireWriter, type MessageType } from '../wire/protobuf.ts'

/** A buffer that has grown beyond this many bytes is released after its frame. */
const KEPT_BYTES_MAX = 1 << 18

const WIRE_TYPE_LENGTH_DELIMITED = 2
const WIRE_TYPE_VARINT = 0

/**
 * Allocates with headroom, so that the small fields after a large one do not double the buffer
 * again.
 */
class FrameWriter extends WireWriter {
  static override alloc(size: number): Buffer {
    return Buffer.allocUnsafe(size + (size >> 3))
  }
}

interface WriterState {
  states: number[] | null
}

export class FrameBuilder {
  private writer = new FrameWriter()

  /** Bytes of the frame so far. */
  get size(): number {
    return this.writer.pos
  }

  /**
   * Appends `message` as an element of the frame's field number `field`; returns the bytes it took.
   * @throws what the encoder throws (a number out of range); the frame is then as before
   */
  add<Properties>(
    field: number,
    type: Pick<MessageType<Properties, unknown>, 'encode'>,
    message: Properties,
  ): number {
    const { writer } = this
    const before = writer.pos
    try {
      writer.uint32((field << 3) | WIRE_TYPE_LENGTH_DELIMITED).fork()
      type.encode(message, writer).ldelim()
    } catch (error) {
      writer.pos = before
      const state = writer as unknown as WriterState
      state.states = null
      throw error
    }
    return writer.pos - before
  }

  /** Removes the last message, which took `size` bytes. */
  removeLast(size: number): void {
    this.writer.pos -= size
  }

  /** Appends a `uint64` field of the frame itself, such as the sender's clock. */
  addUint64(field: number, value: number): void {
    this.writer.uint32((field << 3) | WIRE_TYPE_VARINT).uint64(value)
  }

  /** Appends a `string` field of the frame itself. */
  addString(field: number, value: string): void {
    this.writer.uint32((field << 3) | WIRE_TYPE_LENGTH_DELIMITED).string(value)
  }

  /** The frame, which the caller owns; the builder is empty afterwards. */
  take(): Buffer {
    const { buf, pos } = this.writer
    const written = buf.subarray(0, pos) as Buffer
    const frame = buf.length > KEPT_BYTES_MAX ? trimmed(written, buf) : Buffer.from(written)
    this.clear()
    return frame
  }

  clear(): void {
    this.writer.pos = 0
    if (this.writer.buf.length > KEPT_BYTES_MAX) this.writer = new FrameWriter()
  }
}
