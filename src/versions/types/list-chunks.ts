/**
 * The in-memory form of all but the smallest lists: their encoded elements, cut into immutable
 * chunks. An element of two bytes would take over a hundred as an object. An edit replaces only the
 * chunks that it touches, and the new list shares the others with the old one.
 *
 * Where the chunks are cut depends on how a replica obtained the list, so no result may depend on
 * it.
 */
import { ByteReader, ByteWriter } from '../../base/bytes.ts'
import type { PackedElements } from '../packed-elements.ts'
import type { Run } from '../numbered-sides.ts'
import type { ListValue, Scalar } from '../value.ts'
import { readTagged } from './encoding.ts'
import { checkedEndOfScalar, endOfScalar, SCALARS_BY_TAG, typeOfScalar } from './scalars.ts'
import { TAG_ASCII } from './string.ts'

/** A list is *long* if its encoded elements exceed this many bytes. */
export const SHORT_LIST_BYTES = 2048
/** A list with more elements is held as chunks, even if it is short. */
export const ARRAY_ELEMENTS_MAX = 16
/** Maximum size of a chunk, in bytes, unless it is a single element. */
export const CHUNK_BYTES = 4096

/** One or more whole elements. */
export interface Chunk {
  /** Their encoding as a Latin-1 string, which retains no request or buffer pool. */
  readonly text: string
  readonly count: number
  /** Built on demand by list-removal.ts. */
  filter?: string
}

/** The elements of a list, or of an edit. */
export type Elements = readonly Scalar[] | Chunks

const scratch = new ByteWriter(CHUNK_BYTES)
const CHUNKS = Symbol('chunks')

interface ChunkedList extends ListValue {
  readonly [CHUNKS]?: Chunks
}

/**
 * A sequence of chunks, of which no two neighbors would fit in one. It must not change once
 * `toList` has been called.
 */
export class Chunks {
  items: Chunk[] = []
  /** Number of elements. */
  count = 0
  /** Encoded size of the elements. */
  bytes = 0

  /** Appends a chunk, merging it with the last one if they fit in one. */
  add(chunk: Chunk): this {
    if (chunk.count === 0) return this
    const { items } = this
    const last = items.at(-1)
    if (last === undefined || last.text.length + chunk.text.length > CHUNK_BYTES) items.push(chunk)
    else items[items.length - 1] = { text: last.text + chunk.text, count: last.count + chunk.count }
    this.count += chunk.count
    this.bytes += chunk.text.length
    return this
  }

  addAll({ items, count, bytes }: Pick<Chunks, 'items' | 'count' | 'bytes'>): this {
    const [first] = items
    if (first === undefined) return this
    this.add(first)
    if (items.length > 1) this.items = this.items.concat(items.slice(1))
    this.count += count - first.count
    this.bytes += bytes - first.text.length
    return this
  }

  /** The elements [start, end). */
  slice(start: number, end: number): Chunks {
    const { items } = this
    const sliced = new Chunks()
    for (let at = 0, first = 0, passedBytes = 0; at < items.length && first < end; at++) {
      if (first >= start && end >= this.count) {
        const [count, bytes] = [this.count - first, this.bytes - passedBytes]
        return sliced.addAll({ items: items.slice(at), count, bytes })
      }
      const chunk = items[at]!
      const from = Math.max(start - first, 0)
      const to = Math.min(end - first, chunk.count)
      if (from < to) sliced.add(to - from === chunk.count ? chunk : partOf(chunk, from, to))
      first += chunk.count
      passedBytes += chunk.text.length
    }
    return sliced
  }

  reversed(): Chunks {
    const reversed = new Chunks()
    for (const chunk of this.items.toReversed()) reversed.add(reversedChunk(chunk))
    return reversed
  }

  /** The number of chunks that both share at their start or, if `backward`, at their end. */
  sharedRun({ items: others }: Chunks, backward: boolean): number {
    const { items } = this
    const most = Math.min(items.length, others.length)
    let run = 0
    if (backward) while (run < most && items.at(-1 - run) === others.at(-1 - run)) run++
    else while (run < most && items[run] === others[run]) run++
    return run
  }

  /** Bytes of the chunks that `other` does not share. */
  bytesNotIn(other: Chunks): number {
    const [start, end] = [this.sharedRun(other, false), this.sharedRun(other, true)]
    const middleOf = ({ items }: Chunks): Chunk[] => items.slice(start, items.length - end)
    const shared = new Set(middleOf(other))
    let bytes = 0
    for (const chunk of middleOf(this)) if (!shared.has(chunk)) bytes += chunk.text.length
    return bytes
  }

  /** The bytes [start, end) of the encoded elements, as a Latin-1 string. */
  text(start: number, end: number): string {
    let joined = ''
    let first = 0
    for (const { text } of this.items) {
      if (Math.max(first, start) >= end) break
      if (first + text.length > start) {
        joined += text.slice(Math.max(start - first, 0), end - first)
      }
      first += text.length
    }
    return joined
  }

  /** A list that keeps the chunks decodes them on each access to `value`. */
  toList(): ListValue {
    if (this.count <= ARRAY_ELEMENTS_MAX && this.bytes <= SHORT_LIST_BYTES) {
      return { type: 'list', value: decoded(this) }
    }
    const list = Object.defineProperty({ type: 'list' }, 'value', DECODED_ON_ACCESS)
    return Object.defineProperty(list, CHUNKS, { value: this }) as ChunkedList
  }
}

/** The elements are not cached, because they would take several times the memory of the chunks. */
const DECODED_ON_ACCESS: PropertyDescriptor = {
  enumerable: true,
  get(this: ChunkedList): Scalar[] {
    return decoded(this[CHUNKS]!)
  },
}

/** Undefined if the list is an array of elements. */
export function heldChunks(list: ChunkedList): Chunks | undefined {
  return list[CHUNKS]
}

export function chunksOf(list: ListValue): Chunks {
  return heldChunks(list) ?? encodeChunks(list.value)
}

export function listOf(elements: Elements): ListValue {
  return elements instanceof Chunks ? elements.toList() : { type: 'list', value: elements }
}

export function packChunks(chunks: readonly Chunk[]): PackedElements {
  const bytes = Buffer.allocUnsafe(chunks.reduce((size, { text }) => size + text.length, 0))
  const starts = new Int32Array(chunks.reduce((size, { count }) => size + count, 1))
  let index = 0
  for (const { text, count } of chunks) {
    let at = starts[index]!
    bytes.write(text, at, 'latin1')
    for (let i = 0; i < count; i++) starts[++index] = at = endOfScalar(bytes, at)
  }
  return { bytes, starts }
}

/** Copies runs of encoded elements. */
export function chunksOfRuns({ bytes, starts }: PackedElements, runs: readonly Run[]): Chunks {
  const chunks = new Chunks()
  for (const { start, end } of runs) {
    for (let from = start, to = start; from < end; from = to) {
      do to++
      while (to < end && starts[to + 1]! - starts[from]! <= CHUNK_BYTES)
      chunks.add({ text: bytes.toString('latin1', starts[from], starts[to]), count: to - from })
    }
  }
  return chunks
}

export function encodeChunks(elements: Elements): Chunks {
  if (elements instanceof Chunks) return elements
  scratch.reset()
  for (const element of elements) typeOfScalar(element).write(scratch, element)
  return readChunks(new ByteReader(scratch.finish()), elements.length)
}

/**
 * Reads `count` elements without decoding them.
 * @throws MalformedBytes
 */
export function readChunks(reader: ByteReader, count: number): Chunks {
  const chunks = new Chunks()
  const bytes = reader.fork().raw(reader.remaining)
  while (chunks.count < count) {
    const next = measureChunk(bytes, chunks.bytes, count - chunks.count)
    chunks.add({ text: reader.rawLatin1(next.size), count: next.count })
  }
  return chunks
}

/** The elements from `start` on that fit in a chunk: at least one, and at most `countMax`. */
function measureChunk(
  bytes: Buffer,
  start: number,
  countMax: number,
): { size: number; count: number } {
  const limit = Math.min(start + CHUNK_BYTES, bytes.length)
  const ascii = TAG_ASCII
  let at = checkedEndOfScalar(bytes, start)
  let count = 1
  for (; count < countMax && at + 1 < limit; count++) {
    const length = bytes[at + 1]!
    const isShortText = bytes[at] === ascii && length < 0x80
    const end = isShortText ? at + 2 + length : checkedEndOfScalar(bytes, at)
    if (end > limit) break
    at = end
  }
  return { size: at - start, count }
}

function decoded({ items }: Chunks): Scalar[] {
  const elements: Scalar[] = []
  for (const chunk of items) elementsIn(chunk, elements)
  return elements
}

export function elementsIn(chunk: Chunk, elements: Scalar[] = []): Scalar[] {
  const reader = readerOf(chunk)
  while (!reader.done) elements.push(readElement(reader, chunk.text))
  return elements
}

/** An ASCII string is a slice of the chunk, which is several times faster than reading a buffer. */
function readElement(reader: ByteReader, text: string): Scalar {
  if (text.charCodeAt(reader.offset) !== TAG_ASCII) return readTagged(SCALARS_BY_TAG, reader)
  reader.skip(1)
  const start = reader.skip(reader.varint())
  return { type: 'string', value: text.slice(start, reader.offset) }
}

function partOf({ text }: Chunk, from: number, to: number): Chunk {
  const bytes = Buffer.from(text, 'latin1')
  let start = 0
  for (let i = 0; i < from; i++) start = endOfScalar(bytes, start)
  let end = start
  for (let i = from; i < to; i++) end = endOfScalar(bytes, end)
  return { text: text.slice(start, end), count: to - from }
}

function reversedChunk(chunk: Chunk): Chunk {
  const { bytes, starts } = packChunks([chunk])
  const reversed = Buffer.allocUnsafe(bytes.length)
  for (let i = 0; i < chunk.count; i++) {
    const end = starts[i + 1]!
    for (let at = starts[i]!, to = bytes.length - end; at < end; at++) reversed[to++] = bytes[at]!
  }
  return { text: reversed.toString('latin1'), count: chunk.count }
}

function readerOf({ text }: Chunk): ByteReader {
  return new ByteReader(Buffer.from(text, 'latin1'))
}
