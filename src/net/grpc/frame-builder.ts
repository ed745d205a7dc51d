/**
 * Builds frames that batch many messages. Each message is encoded immediately into its frame, so no
 * message is queued as an object and the queued size is known exactly. A message that cannot be
 * encoded is rejected without affecting the rest of the frame.
 *
 * A frame refers to large `bytes` fields instead of copying them, so they must never change.
 */
import { types } from 'node:util'
import { SHARED_MESSAGE_BYTES_MAX, trimmed, varintBytes } from '../../base/bytes.ts'
import { gather, type Borrowed, type GatherList } from '../../base/gather-list.ts'
import { WireWriter, type MessageType } from '../wire/protobuf.ts'

/** An encoded frame. It is in parts if it has large fields. */
export type Frame = Buffer | GatherList<Uint8Array>

/** A buffer that has grown beyond this many bytes is released after its frame. */
const KEPT_BYTES_MAX = 1 << 18

const WIRE_TYPE_LENGTH_DELIMITED = 2
const WIRE_TYPE_VARINT = 0

interface WriterState {
  /** For each open nested message, the offset of the one byte that is reserved for its length. */
  states: number[] | null
}

class FrameWriter extends WireWriter {
  /** The large fields that the frame refers to instead of copying them. */
  borrowed: Borrowed<Uint8Array>[] = []
  borrowedBytes = 0

  /**
   * Allocates with headroom, so that the small fields after a large one do not double the buffer
   * again.
   */
  static override alloc(size: number): Buffer {
    return Buffer.allocUnsafe(size + (size >> 3))
  }

  /** A view of a larger buffer is copied, or the frame would retain more than its size. */
  override bytes(value: Uint8Array): this {
    if (value.length > SHARED_MESSAGE_BYTES_MAX && types.isUint8Array(value))
      this.borrow(trimmed(value as Buffer, new Uint8Array(value.buffer)))
    else super.bytes(value)
    return this
  }

  override string(value: string): this {
    if (value.length > SHARED_MESSAGE_BYTES_MAX) this.borrow(Buffer.from(value))
    else super.string(value)
    return this
  }

  /** A large piece becomes a part, because each growth of the buffer would copy all before it. */
  override raw(value: Uint8Array): this {
    if (value.length > SHARED_MESSAGE_BYTES_MAX) this.addPart(Buffer.from(value))
    else super.raw(value)
    return this
  }

  private borrow(part: Uint8Array): void {
    this.uint32(part.length)
    this.addPart(part)
  }

  private addPart(part: Uint8Array): void {
    this.borrowed.push({ at: this.pos, part })
    this.borrowedBytes += part.length
  }

  /** Ends a nested message, whose length includes the fields that it has borrowed. */
  override ldelim(): this {
    if (this.borrowedBytes === 0) {
      super.ldelim()
      return this
    }
    const lengthAt = (this as unknown as WriterState).states!.pop()!
    const inner = this.borrowed.slice(this.borrowed.findLastIndex(({ at }) => at <= lengthAt) + 1)
    const end = this.pos
    const length = inner.reduce((sum, { part }) => sum + part.length, end - lengthAt - 1)
    const shift = varintBytes(length) - 1
    // Appending the length makes room for it.
    this.uint32(length)
    this.buf.copyWithin(lengthAt + 1 + shift, lengthAt + 1, end)
    this.pos = lengthAt
    this.uint32(length)
    this.pos = end + shift
    for (const field of inner) field.at += shift
    return this
  }

  /** Discards what follows the first `size` bytes of the frame. */
  truncate(size: number): void {
    while ((this.borrowed.at(-1)?.at ?? -Infinity) + this.borrowedBytes > size)
      this.borrowedBytes -= this.borrowed.pop()!.part.length
    this.pos = size - this.borrowedBytes
  }

  /** The frame stays valid after `emptied`. */
  frame(): Frame {
    const { buf, pos, borrowed } = this
    const written = buf.subarray(0, pos) as Buffer
    const own = buf.length > KEPT_BYTES_MAX ? trimmed(written, buf) : Buffer.from(written)
    return borrowed.length === 0 ? own : gather(own, borrowed)
  }

  /** The writer for the next frame. */
  emptied(): FrameWriter {
    this.truncate(0)
    return this.buf.length > KEPT_BYTES_MAX ? new FrameWriter() : this
  }
}

let scratch = new FrameWriter()

/** Encodes a single message as a frame, in a shared buffer that keeps its size. */
export function encodeFrame<Properties>(
  type: Pick<MessageType<Properties, unknown>, 'encode'>,
  message: Properties,
): Frame {
  const writer = scratch
  try {
    type.encode(message, writer)
  } catch (error) {
    scratch = new FrameWriter()
    throw error
  }
  const frame = writer.frame()
  scratch = writer.emptied()
  return frame
}

export class FrameBuilder {
  private writer = new FrameWriter()

  /** Bytes of the frame so far. */
  get size(): number {
    return this.writer.pos + this.writer.borrowedBytes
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
    const before = this.size
    try {
      writer.uint32((field << 3) | WIRE_TYPE_LENGTH_DELIMITED).fork()
      type.encode(message, writer).ldelim()
    } catch (error) {
      writer.truncate(before)
      const state = writer as unknown as WriterState
      state.states = null
      throw error
    }
    return this.size - before
  }

  /** Removes the last message, which took `size` bytes. */
  removeLast(size: number): void {
    this.writer.truncate(this.size - size)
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
  take(): Frame {
    const frame = this.writer.frame()
    this.clear()
    return frame
  }

  clear(): void {
    this.writer = this.writer.emptied()
  }
}
