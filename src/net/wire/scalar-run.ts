/**
 * The elements of a list inside a protobuf message on a node. As objects, they would take up to a
 * hundred times their size. So if there are more than a few, the field `elements` has a single
 * `ScalarRun` in their place, which holds them in the stored encoding. The generated code fills and
 * writes it through two hooks (scripts/slim-generated.mjs). The bytes on the wire are the same.
 */
import { unreachable } from '../../base/assert.ts'
import { ByteWriter } from '../../base/bytes.ts'
import { TAG_BYTES } from '../../versions/types/bytes.ts'
import { INT_BYTES, TAG_INT } from '../../versions/types/int.ts'
import {
  ARRAY_ELEMENTS_MAX,
  CHUNK_BYTES,
  Chunks,
  elementsIn,
} from '../../versions/types/list-chunks.ts'
import { endOfScalar } from '../../versions/types/scalars.ts'
import { STRING, TAG_ASCII, TAG_UTF8 } from '../../versions/types/string.ts'
import type { Scalar } from '../../versions/value.ts'
import { wire, wireReader, type WireReader, type WireWriter } from './protobuf.ts'

type WireScalar = wire.Scalar.$Properties

/** The protobuf tags of the members of `Scalar`. */
const WIRE_INT = 0x08
const WIRE_STRING = 0x12
const WIRE_BYTES = 0x1a
/** A varint below this takes one byte. */
const ONE_BYTE = 0x80
const VARINT_BYTES_MAX = 10

/** A list is written in pieces of about this many bytes, so that it is copied only once. */
const PIECE_BYTES = 256 << 10

/** The wire form of one piece. */
const scratch = new ByteWriter()
/** The wire form of some of its elements, which is at most twice as long. */
const converted = Buffer.alloc(2 * CHUNK_BYTES)
/** The stored form of the elements that are being copied. */
const stored = Buffer.alloc(CHUNK_BYTES)
const storedView = new DataView(stored.buffer, stored.byteOffset, stored.length)

export class ScalarRun implements WireScalar {
  declare readonly kind?: never
  private readonly complete: Chunks
  /** The elements that are not yet in a chunk, and their number. */
  private pending: ByteWriter | undefined
  private count = 0

  constructor(chunks = new Chunks()) {
    this.complete = chunks
  }

  get chunks(): Chunks {
    this.cut()
    this.pending = undefined
    return this.complete
  }

  /** The elements as objects, a few thousand at a time. */
  *parts(): Generator<WireScalar[]> {
    for (const chunk of this.chunks.items) yield elementsIn(chunk).map(encodeScalar)
  }

  /** @param element must have a value */
  add({ int, string, bytes }: WireScalar): void {
    // A character takes at most three bytes.
    const writer = this.next(1 + INT_BYTES + (bytes?.length ?? 3 * (string?.length ?? 0)))
    if (typeof string === 'string') STRING.write(writer, { type: 'string', value: string })
    else if (bytes) writer.u8(TAG_BYTES).bytes(bytes)
    else writer.u8(TAG_INT).i64(int!)
  }

  /**
   * Copies the reader's next elements while they are short and valid. That is many times faster
   * than decoding them. Returns false if it has read nothing.
   */
  copy(reader: WireReader): boolean {
    const { size, count } = storeRun(reader)
    if (count > 0) this.next(size, count).rawRange(stored, 0, size)
    return count > 0
  }

  /** The generated encoders call this in place of `Scalar.encode`. */
  writeRun(writer: WireWriter, fieldTag: number): void {
    scratch.reset()
    const flush = (fromBytes: number): void => {
      if (scratch.size < fromBytes) return
      writer.raw(scratch.view())
      scratch.reset()
    }
    for (const { text, count } of this.chunks.items) {
      flush(PIECE_BYTES)
      if (count === 1 && text.length > CHUNK_BYTES) {
        const tag = text.charCodeAt(0) === TAG_BYTES ? WIRE_BYTES : WIRE_STRING
        scratch.varint(fieldTag).varint(text.length).u8(tag)
        for (let at = 1; at < text.length; at += PIECE_BYTES) {
          scratch.rawLatin1(text.slice(at, at + PIECE_BYTES))
          flush(PIECE_BYTES)
        }
        continue
      }
      const bytes = Buffer.from(text, 'latin1')
      for (let at = 0; at < bytes.length;) {
        if (bytes[at] !== TAG_INT && fieldTag < ONE_BYTE) at = writeShort(bytes, at, fieldTag)
        if (at === bytes.length) break
        const end = endOfScalar(bytes, at)
        scratch.varint(fieldTag)
        if (bytes[at] === TAG_INT) writeInt(bytes.readInt32BE(at + 1), bytes.readInt32BE(at + 5))
        else {
          scratch.varint(end - at).u8(bytes[at] === TAG_BYTES ? WIRE_BYTES : WIRE_STRING)
          scratch.rawRange(bytes, at + 1, end)
        }
        at = end
      }
    }
    flush(0)
    // Releases the buffer if a large list has grown it.
    scratch.reset().finish()
  }

  /** The writer for more elements, of at most this many bytes in all. */
  private next(bytesMax: number, count = 1): ByteWriter {
    this.pending ??= new ByteWriter()
    if (this.pending.size + bytesMax > CHUNK_BYTES) this.cut()
    this.count += count
    return this.pending
  }

  private cut(): void {
    if (this.pending === undefined) return
    this.complete.add({ text: this.pending.asLatin1(), count: this.count })
    this.pending.reset()
    this.count = 0
  }
}

/** Copies up to a chunk of elements to `stored`. The reader is behind the tag of the first. */
function storeRun(reader: WireReader): { size: number; count: number } {
  const { buf, len } = reader
  const to = stored
  const fieldTag = buf[reader.pos - 1]!
  const sizeMax = CHUNK_BYTES - ONE_BYTE
  let last = reader.pos
  let size = 0
  let count = 0
  for (let pos = last; size <= sizeMax && pos + 2 < len; pos = last + 1) {
    const end = pos + 1 + buf[pos]!
    const tag = buf[pos + 1]!
    if (end > len || end - pos > ONE_BYTE) break
    if (tag === WIRE_INT) {
      if (!storeInt(buf, pos + 2, end, size)) break
      size += 1 + INT_BYTES
    } else {
      const length = buf[pos + 2]!
      if ((tag !== WIRE_STRING && tag !== WIRE_BYTES) || length !== end - pos - 3) break
      to[size + 1] = length
      let bits = 0
      for (let at = pos + 3; at < end; at++) bits |= to[size + at - pos - 1] = buf[at]!
      if (tag === WIRE_BYTES) to[size] = TAG_BYTES
      else if (bits < 0x80) to[size] = TAG_ASCII
      else if (isShortUtf8(buf, pos + 3, end)) to[size] = TAG_UTF8
      else break
      size += 2 + length
    }
    count++
    last = end
    // The last byte of a padded tag is 0.
    if (fieldTag === 0 || end === len || buf[end] !== fieldTag) break
  }
  reader.pos = last
  return { size, count }
}

/** Like `isUtf8`, whose call costs more than the check of a short text. */
function isShortUtf8(buf: Uint8Array, start: number, end: number): boolean {
  for (let at = start; at < end;) {
    const first = buf[at++]!
    if (first < 0x80) continue
    const more = first < 0xe0 ? 1 : first < 0xf0 ? 2 : 3
    if (first < 0xc2 || first > 0xf4 || at + more > end) return false
    let point = first & (0x3f >> more)
    for (let i = 0; i < more; i++) {
      if ((buf[at]! & 0xc0) !== 0x80) return false
      point = (point << 6) | (buf[at++]! & 0x3f)
    }
    if (more === 2 && (point < 0x800 || (point >= 0xd800 && point <= 0xdfff))) return false
    if (more === 3 && (point < 0x10000 || point > 0x10ffff)) return false
  }
  return true
}

function storeInt(buf: Uint8Array, start: number, end: number, to: number): boolean {
  const size = end - start
  if (size < 1 || size > VARINT_BYTES_MAX) return false
  // The tenth byte has only bit 63.
  if (buf[end - 1]! >= (size === VARINT_BYTES_MAX ? 2 : ONE_BYTE)) return false
  let upper = 0
  let lower = buf[end - 1]!
  for (let at = end - 2; at >= start; at--) {
    if (buf[at]! < ONE_BYTE) return false
    upper = (upper << 7) | (lower >>> 25)
    lower = (lower << 7) | (buf[at]! - ONE_BYTE)
  }
  const sign = -(lower & 1)
  stored[to] = TAG_INT
  storedView.setInt32(to + 1, (upper >>> 1) ^ sign)
  storedView.setInt32(to + 5, ((lower >>> 1) | (upper << 31)) ^ sign)
  return true
}

/**
 * Converts the short texts and byte strings from `start` on, and returns the offset after them.
 * Both forms are a tag, a length and the content.
 */
function writeShort(bytes: Buffer, start: number, fieldTag: number): number {
  let [at, to] = [start, 0]
  while (at < bytes.length && bytes[at] !== TAG_INT && bytes[at + 1]! < ONE_BYTE - 2) {
    const end = at + 2 + bytes[at + 1]!
    converted[to++] = fieldTag
    converted[to++] = end - at
    converted[to++] = bytes[at++] === TAG_BYTES ? WIRE_BYTES : WIRE_STRING
    while (at < end) converted[to++] = bytes[at++]!
  }
  scratch.rawRange(converted, 0, to)
  return at
}

/** Writes the size and the message of a `Scalar`, given the two halves of a 64-bit integer. */
function writeInt(high: number, low: number): void {
  const sign = high >> 31
  let upper = ((high << 1) | (low >>> 31)) ^ sign
  let lower = (low << 1) ^ sign
  const bits = upper === 0 ? 32 - Math.clz32(lower | 1) : 64 - Math.clz32(upper)
  const size = Math.ceil(bits / 7)
  scratch.u8(1 + size).u8(WIRE_INT)
  for (let i = 1; i < size; i++) {
    scratch.u8((lower & 0x7f) | ONE_BYTE)
    lower = (lower >>> 7) | (upper << 25)
    upper >>>= 7
  }
  scratch.u8(lower)
}

/** A reader for the requests of clients, which gathers the elements of lists in runs. */
export function requestReader(bytes: Uint8Array): WireReader {
  const reader = wireReader(bytes)
  reader.readElement = readElement
  return reader
}

function readElement(reader: WireReader, elements: WireScalar[]): void {
  const first = elements[0]
  if (first instanceof ScalarRun && first.copy(reader)) return
  addElement(elements, wire.Scalar.decode(reader, reader.size()))
}

/** Appends to a field `elements`. An element without a value replaces all, to be rejected later. */
export function addElement(elements: WireScalar[], element: WireScalar): void {
  const first = elements[0]
  if (isEmpty(element)) elements.splice(0, elements.length, element)
  else if (first instanceof ScalarRun) first.add(element)
  else if (first !== undefined && isEmpty(first)) return
  else if (elements.push(element) > ARRAY_ELEMENTS_MAX) {
    const run = new ScalarRun()
    for (const each of elements.splice(0, elements.length, run)) run.add(each)
  }
}

function isEmpty({ int, string, bytes }: WireScalar): boolean {
  return (int ?? string ?? bytes ?? undefined) === undefined
}

export function encodeScalar(scalar: Scalar): WireScalar {
  switch (scalar.type) {
    case 'int':
      return { int: scalar.value }
    case 'string':
      return { string: scalar.value }
    case 'bytes':
      return { bytes: scalar.value }
    default:
      return unreachable(scalar)
  }
}
