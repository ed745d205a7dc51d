/**
 * The binary encoding of RingKV's internal formats: log commands, rows and write-ahead log frames.
 * (Data that other programs read is protobuf.) Integers are LEB128 varints up to 2^53 − 1, or
 * fixed-width big-endian where byte order must equal sort order. Strings and byte strings are
 * length-prefixed.
 */
import { AssertionError } from './assert.ts'
import {
  contiguous,
  copyPart,
  gather,
  GatherList,
  type Borrowed,
  type Encoded,
  type Part,
} from './gather-list.ts'
import { ON_HEAP_BYTES_MAX } from './small-buffers.ts'

const INITIAL_BYTES = 256
/** The smallest integer that does not fit in four bytes of a varint. */
const FOUR_VARINT_BYTES = 2 ** 28
/**
 * Size in bytes of a buffer that small messages share. It is small because one long-lived message
 * keeps the whole buffer in memory.
 */
const SHARED_BYTES = 16 * 1024
/** Longer messages get buffers of their own, and longer values are borrowed. */
export const SHARED_MESSAGE_BYTES_MAX = SHARED_BYTES / 4
/** A message that fills at least this fraction of a large buffer is returned without copying. */
const FULL_SHARE = 0.75

/**
 * Returns `written`, a view of a buffer that its writer no longer uses, or a copy if the view would
 * retain much unused space.
 */
export function trimmed(written: Buffer, buffer: Uint8Array): Buffer {
  return written.length >= buffer.length * FULL_SHARE ? written : Buffer.from(written)
}

/**
 * Appends to one growing buffer. Reuse a writer with `reset`, which discards the written bytes, or
 * `finish`, which returns them. Every request produces many small messages, so `finish` does not
 * copy those: it returns a view of the buffer, and the writer continues after it.
 *
 * A large value that never changes is *borrowed*: the writer keeps a reference, and copies it only
 * once the size of the message is known.
 */
export class ByteWriter {
  private buffer: Buffer
  /** Offset of the current message. The bytes before it belong to earlier messages. */
  private start = 0
  private end = 0
  /** Their offsets count from `start`. */
  private borrowed: Borrowed[] | undefined = undefined
  private borrowedBytes = 0

  constructor(initialBytes = INITIAL_BYTES) {
    // Native calls write and copy it, so it must not be on V8's heap.
    this.buffer = Buffer.allocUnsafeSlow(Math.max(initialBytes, ON_HEAP_BYTES_MAX + 1))
  }

  get size(): number {
    return this.end - this.start + this.borrowedBytes
  }

  reset(): this {
    this.end = this.start
    this.borrowed = undefined
    this.borrowedBytes = 0
    return this
  }

  /** Returns the bytes written so far, which the caller now owns, and starts the next message. */
  finish(): Buffer {
    if (this.borrowed !== undefined) return contiguous(this.finishInParts())
    const bytes = this.buffer.subarray(this.start, this.end)
    if (bytes.length <= SHARED_MESSAGE_BYTES_MAX && this.buffer.length <= SHARED_BYTES) {
      this.start = this.end
      return bytes
    }
    this.end = this.start
    if (this.buffer.length <= SHARED_BYTES) return Buffer.from(bytes)
    // A large message has grown the buffer: give the next message a small one.
    const finished = trimmed(bytes, this.buffer)
    this.renew()
    return finished
  }

  /** Like `finish`, but does not copy the borrowed values. */
  finishInParts(): Buffer | GatherList {
    const { borrowed } = this
    if (borrowed === undefined) return this.finish()
    this.borrowed = undefined
    this.borrowedBytes = 0
    return gather(this.finish(), borrowed)
  }

  /**
   * The bytes written so far, or those in [from, to). They are not copied: valid until the next
   * write, `reset` or `finish`.
   */
  view(from = 0, to = this.size): Buffer {
    if (this.borrowed !== undefined) this.copyBorrowed(this.borrowed)
    return this.buffer.subarray(this.start + from, this.start + to)
  }

  /** A copy of `view`, with one character for each byte. */
  asLatin1(from = 0, to = this.size): string {
    if (this.borrowed !== undefined) this.copyBorrowed(this.borrowed)
    return this.buffer.toString('latin1', this.start + from, this.start + to)
  }

  u8(value: number): this {
    if (this.end === this.buffer.length) this.reserve(1)
    this.buffer[this.end++] = value
    return this
  }

  bool(value: boolean): this {
    return this.u8(value ? 1 : 0)
  }

  u32be(value: number): this {
    this.reserve(4)
    this.buffer.writeUInt32BE(value, this.end)
    this.end += 4
    return this
  }

  /** Big-endian, 0 … 2^53 − 1, in eight bytes: sorts like the number. */
  u64be(value: number): this {
    checkInteger(value)
    this.reserve(8)
    this.buffer.writeUInt32BE(Math.floor(value / 2 ** 32), this.end)
    this.end = this.buffer.writeUInt32BE(value >>> 0, this.end + 4)
    return this
  }

  /** LEB128 of a safe non-negative integer. */
  varint(value: number): this {
    // Most lengths, counts and ids take one byte.
    if ((value & 0x7f) === value && this.end < this.buffer.length) {
      this.buffer[this.end++] = value
      return this
    }
    if (value >>> 0 !== value) checkInteger(value)
    if (this.end + 8 > this.buffer.length) this.reserve(8)
    const { buffer } = this
    let at = this.end
    let remaining = value
    // A timestamp takes eight bytes. After the first four, the rest fits in 32-bit arithmetic.
    if (value >= FOUR_VARINT_BYTES) {
      buffer[at++] = value | 0x80
      buffer[at++] = (value >>> 7) | 0x80
      buffer[at++] = (value >>> 14) | 0x80
      buffer[at++] = (value >>> 21) | 0x80
      remaining = Math.floor(value / FOUR_VARINT_BYTES)
    }
    for (; remaining >= 0x80; remaining >>>= 7) buffer[at++] = remaining | 0x80
    buffer[at] = remaining
    this.end = at + 1
    return this
  }

  /** Signed 64-bit integer, big-endian two's complement. */
  i64(value: bigint): this {
    this.reserve(8)
    this.buffer.writeBigInt64BE(value, this.end)
    this.end += 8
    return this
  }

  /** Bytes without a length. */
  raw(bytes: Uint8Array): this {
    this.reserve(bytes.length)
    this.buffer.set(bytes, this.end)
    this.end += bytes.length
    return this
  }

  /** Like `raw` for `bytes[start, end)`, but makes no view of a short range. */
  rawRange(bytes: Uint8Array, start: number, end: number): this {
    if (end - start > SHORT_RANGE_BYTES) return this.raw(bytes.subarray(start, end))
    this.reserve(end - start)
    const { buffer } = this
    let to = this.end
    for (let at = start; at < end; at++) buffer[to++] = bytes[at]!
    this.end = to
    return this
  }

  /** Length, then bytes. */
  bytes(bytes: Uint8Array): this {
    return this.varint(bytes.length).raw(bytes)
  }

  /** Like `bytes`, for bytes that never change, so that the writer may borrow them. */
  immutableBytes(bytes: Encoded): this {
    this.varint(bytes.length)
    if (!(bytes instanceof GatherList))
      return bytes.length > SHARED_MESSAGE_BYTES_MAX ? this.borrow(bytes) : this.raw(bytes)
    for (const part of bytes.parts) this.borrow(part)
    return this
  }

  /** Length in bytes, then the characters (each 0 … 255) as bytes. */
  latin1(text: string): this {
    this.varint(text.length)
    return this.rawLatin1(text)
  }

  rawLatin1(text: string): this {
    if (text.length > SHARED_MESSAGE_BYTES_MAX) return this.borrow(text)
    this.reserve(text.length)
    writeLatin1(this.buffer, text, this.end)
    this.end += text.length
    return this
  }

  /** Length in bytes, then UTF-8. */
  utf8(text: string): this {
    if (text.length <= SHORT_TEXT_CHARACTERS && this.tryAscii(text)) return this
    const size = Buffer.byteLength(text, 'utf8')
    this.varint(size)
    this.reserve(size)
    this.end += this.buffer.write(text, this.end, 'utf8')
    return this
  }

  /** Writes a short text as `utf8` does, in one pass. Writes nothing unless it is all ASCII. */
  private tryAscii(text: string): boolean {
    const { length } = text
    this.reserve(1 + length)
    const { buffer, end } = this
    for (let i = 0; i < length; i++) {
      const code = text.charCodeAt(i)
      if (code >= 0x80) return false
      buffer[end + 1 + i] = code
    }
    buffer[end] = length
    this.end = end + 1 + length
    return true
  }

  private borrow(part: Part): this {
    this.borrowed ??= []
    this.borrowed.push({ at: this.end - this.start, part })
    this.borrowedBytes += part.length
    return this
  }

  /** Inserts the borrowed values into the buffer, last first. */
  private copyBorrowed(borrowed: Borrowed[]): void {
    this.reserve(this.borrowedBytes)
    const { buffer, start } = this
    let unmovedEnd = this.end
    this.end += this.borrowedBytes
    for (const { at, part } of borrowed.reverse()) {
      buffer.copyWithin(start + at + this.borrowedBytes, start + at, unmovedEnd)
      unmovedEnd = start + at
      this.borrowedBytes -= part.length
      copyPart(part, buffer, unmovedEnd + this.borrowedBytes)
    }
    this.borrowed = undefined
  }

  private reserve(extra: number): void {
    if (this.end + extra > this.buffer.length) this.grow(this.end - this.start + extra)
  }

  private renew(): void {
    this.buffer = Buffer.allocUnsafeSlow(SHARED_BYTES)
    this.start = this.end = 0
  }

  /**
   * Copies the partially written message to a new buffer with a capacity of at least `needed`
   * bytes.
   */
  private grow(needed: number): void {
    const sizeOfShared = this.start > 0 ? SHARED_BYTES : 2 * this.buffer.length
    // Leave some slack, so that the small fields after a large one do not double the buffer again.
    const grown = Buffer.allocUnsafeSlow(Math.max(needed + (needed >> 3), sizeOfShared))
    this.buffer.copy(grown, 0, this.start, this.end)
    this.buffer = grown
    this.end -= this.start
    this.start = 0
  }
}

/** Up to this length, a JavaScript loop writes a string faster than a native call. */
const SHORT_TEXT_CHARACTERS = 40

/** The same for a range of bytes. */
const SHORT_RANGE_BYTES = 64

/**
 * Writes the characters of `text`, each 0 … 255, as bytes at `offset`. The buffer must have enough
 * space.
 */
function writeLatin1(buffer: Buffer, text: string, offset: number): void {
  if (text.length > SHORT_TEXT_CHARACTERS) {
    buffer.write(text, offset, 'latin1')
    return
  }
  for (let i = 0; i < text.length; i++) buffer[offset + i] = text.charCodeAt(i)
}

/** Avoids `assert`, whose message would be built for every integer written. */
function checkInteger(value: number): void {
  if (!Number.isSafeInteger(value) || value < 0) {
    throw new AssertionError(`${value} is not a safe non-negative integer`)
  }
}

/**
 * Thrown by `ByteReader` for bytes that are not a valid encoding. Callers convert it to their own
 * corruption error.
 */
export class MalformedBytes extends Error {
  override readonly name = 'MalformedBytes'
}

/** The bytes contain an unknown type tag: newer software may have written them. */
export class UnknownKind extends MalformedBytes {}

/** Reads what `ByteWriter` wrote; every read is bounds-checked. */
export class ByteReader {
  private readonly buffer: Buffer
  private position: number
  private readonly end: number

  constructor(bytes: Uint8Array, start = 0, end = bytes.length) {
    this.buffer = Buffer.isBuffer(bytes)
      ? bytes
      : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
    this.position = start
    this.end = end
  }

  get offset(): number {
    return this.position
  }

  get remaining(): number {
    return this.end - this.position
  }

  get done(): boolean {
    return this.position >= this.end
  }

  /** A second reader at the same position, for looking ahead. */
  fork(): ByteReader {
    return new ByteReader(this.buffer, this.position, this.end)
  }

  u8(): number {
    return this.buffer[this.take(1)]!
  }

  bool(): boolean {
    const value = this.u8()
    if (value > 1) throw new MalformedBytes(`boolean ${value} at offset ${this.position - 1}`)
    return value === 1
  }

  u32be(): number {
    return this.buffer.readUInt32BE(this.take(4))
  }

  u64be(): number {
    const start = this.take(8)
    const value = this.buffer.readUInt32BE(start) * 2 ** 32 + this.buffer.readUInt32BE(start + 4)
    if (!Number.isSafeInteger(value)) throw new MalformedBytes(`integer beyond 2^53: ${value}`)
    return value
  }

  varint(): number {
    const { buffer, position } = this
    const limit = Math.min(position + 8, this.end)
    let value = 0
    let scale = 1
    let at = position
    if (buffer[at]! >= 0x80 && at + 4 < limit) {
      const word = buffer.readInt32LE(at)
      // Takes the first half of a timestamp at once.
      if ((~word & 0x80808080) === 0) {
        value =
          (word & 0x7f) |
          ((word >> 1) & 0x3f80) |
          ((word >> 2) & 0x1fc000) |
          ((word >> 3) & 0xfe00000)
        scale = FOUR_VARINT_BYTES
        at += 4
      }
    }
    while (at < limit) {
      const byte = buffer[at++]!
      value += (byte & 0x7f) * scale
      if (byte < 0x80) {
        if (value > Number.MAX_SAFE_INTEGER) break
        this.position = at
        return value
      }
      scale *= 128
    }
    this.position = at
    if (at - position < 8) throw this.truncated(1)
    throw new MalformedBytes(`varint beyond 2^53 at offset ${this.position}`)
  }

  i64(): bigint {
    return this.buffer.readBigInt64BE(this.take(8))
  }

  /** A view into the reader's buffer: copy it if it must outlive the buffer. */
  raw(size: number): Buffer {
    const start = this.take(size)
    return this.buffer.subarray(start, start + size)
  }

  /** A view into the reader's buffer: copy it if it must outlive the buffer. */
  bytes(): Buffer {
    return this.raw(this.varint())
  }

  latin1(): string {
    return this.rawLatin1(this.varint())
  }

  /**
   * Like `latin1`, but returns `likely` itself if the text equals it, which avoids allocating a
   * string.
   */
  latin1Like(likely: string): string {
    const size = this.varint()
    const start = this.take(size)
    const { buffer } = this
    let isSame = size === likely.length
    for (let i = 0; isSame && i < size; i++) isSame = buffer[start + i] === likely.charCodeAt(i)
    return isSame ? likely : buffer.toString('latin1', start, start + size)
  }

  rawLatin1(size: number): string {
    const start = this.take(size)
    return this.buffer.toString('latin1', start, start + size)
  }

  utf8(): string {
    const size = this.varint()
    const start = this.take(size)
    return this.buffer.toString('utf8', start, start + size)
  }

  /** Skips `size` bytes and returns the offset at which they start. */
  skip(size: number): number {
    return this.take(size)
  }

  expectEnd(): void {
    if (!this.done) throw new MalformedBytes(`${this.remaining} bytes left over`)
  }

  private take(size: number): number {
    const start = this.position
    if (size < 0 || start + size > this.end) throw this.truncated(size)
    this.position = start + size
    return start
  }

  private truncated(size: number): MalformedBytes {
    return new MalformedBytes(
      `need ${size} bytes at offset ${this.position}, have ${this.remaining}`,
    )
  }
}

export function varintBytes(value: number): number {
  let bytes = 1
  for (let rest = value; rest >= 0x80; rest = Math.floor(rest / 128)) bytes++
  return bytes
}
