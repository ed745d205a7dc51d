/**
 * Builds frames of many messages: each message is encoded at once into the frame that will carry
 * it. So no message waits as an object, and the size of all that waits is known exactly. A message
 * that cannot be encoded is refused alone; the others of its frame are untouched.
 */
import { trimmed } from '../../base/bytes.ts'
import { WireWriter, type MessageType } from '../wire/protobuf.ts'

/** A builder whose buffer has grown beyond this gives it back after the frame. */
const KEPT_BYTES_MAX = 1 << 18

const WIRE_TYPE_LENGTH_DELIMITED = 2
const WIRE_TYPE_VARINT = 0

/**
 * Grows with room to spare. What follows a large field is small, and must not make the buffer twice
 * as large again.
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
  private messages = 0

  /** Messages added since the last `take`. */
  get count(): number {
    return this.messages
  }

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
    this.messages++
    return writer.pos - before
  }

  /** Takes back the message added last, of `size` bytes. */
  removeLast(size: number): void {
    this.writer.pos -= size
    this.messages--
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
    this.messages = 0
    this.writer.pos = 0
    if (this.writer.buf.length > KEPT_BYTES_MAX) this.writer = new FrameWriter()
  }
}
