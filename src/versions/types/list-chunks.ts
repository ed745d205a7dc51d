/**
 * The in-memory form of all but the smallest lists: their encoded elements, cut into immutable
 * chunks. An element of two bytes would take over a hundred as an object. An edit replaces only the
 * chunks that it touches, and the new list shares the others with the old one.
 *
 * Where the chunks are cut depends on how a replica obtained the list, so no result may depend on
 * it.
 */
import { ByteReader, ByteWriter } from '../../base/bytes.ts'
import type { ListValue, Scalar } from '../value.ts'
import { readTagged } from './encoding.ts'
import { SCALARS_BY_TAG, skipScalar, typeOfScalar } from './scalars.ts'
import { TAG_ASCII } from './string.ts'

/** A list is *long* if its encoded elements exceed this many bytes. */
export const SHORT_LIST_BYTES = 2048
/** A list with more elements is held as chunks, even if it is short. */
export const ARRAY_ELEMENTS_MAX = 16
/** Maximum size of a chunk, in bytes, unless it is a single element. */
export const CHUNK_BYTES = 4096

/** One or more whole elements. */
interface Chunk {
  /** Their encoding as a Latin-1 string, which retains no request or buffer pool. */
  readonly text: string
  readonly count: number
}

/** The elements of a list, or of an edit. */
export type Elements = readonly Scalar[] | Chunks

const scratch = new ByteWriter(CHUNK_BYTES)
const CHUNKS = Symbol('chunks')

interface ChunkedList extends ListValue {
  readonly [CHUNKS]?: Chunks
}

/** A sequence of chunks. It must not change once `toList` has been called. */
export class Chunks {
  readonly items: Chunk[] = []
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

  addAll({ items }: Chunks): this {
    for (const chunk of items) this.add(chunk)
    return this
  }

  /** The elements [start, end). */
  slice(start: number, end: number): Chunks {
    const sliced = new Chunks()
    let first = 0
    for (const chunk of this.items) {
      const from = Math.max(start - first, 0)
      const to = Math.min(end - first, chunk.count)
      if (from < to) sliced.add(to - from === chunk.count ? chunk : partOf(chunk, from, to))
      first += chunk.count
    }
    return sliced
  }

  /** The elements that equal none of `gone`. Equal scalars have equal encodings. */
  without(gone: Chunks): Chunks {
    const texts = new Set<string>()
    for (const chunk of gone.items) for (const text of textsOf(chunk)) texts.add(text)
    const searched = texts.size <= SEARCHED_MAX ? [...texts] : undefined
    const kept = new Chunks()
    for (const chunk of this.items) {
      const mayHaveOne = searched?.some((text) => chunk.text.includes(text)) ?? true
      kept.add(mayHaveOne ? filtered(chunk, texts) : chunk)
    }
    return kept
  }

  /** The encoding of each element, as a Latin-1 string. */
  texts(): string[] {
    return this.items.flatMap(textsOf)
  }

  /** Bytes of the chunks that `other` does not share. */
  bytesNotIn(other: Chunks): number {
    const shared = new Set(other.items)
    let bytes = 0
    for (const chunk of this.items) if (!shared.has(chunk)) bytes += chunk.text.length
    return bytes
  }

  /** The bytes [start, end) of the encoded elements, as a Latin-1 string. */
  text(start: number, end: number): string {
    let joined = ''
    let first = 0
    for (const { text } of this.items) {
      if (first < end && first + text.length > start) {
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

/** Up to this many elements, a substring search is faster than looking up every element. */
const SEARCHED_MAX = 8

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

/** The inverse of `Chunks.texts`. */
export function chunksOfTexts(texts: readonly string[]): Chunks {
  scratch.reset()
  for (const text of texts) scratch.rawLatin1(text)
  return readChunks(new ByteReader(scratch.finish()), texts.length)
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
  const ahead = reader.fork()
  const cut = (end: number, upTo: number): Chunks =>
    chunks.add({ text: reader.rawLatin1(end - reader.offset), count: upTo - chunks.count })
  for (let i = 0; i < count; i++) {
    const start = ahead.offset
    skipScalar(ahead)
    if (ahead.offset - reader.offset > CHUNK_BYTES) cut(start, i)
  }
  return cut(ahead.offset, count)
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

function partOf(chunk: Chunk, from: number, to: number): Chunk {
  const reader = readerOf(chunk)
  for (let i = 0; i < from; i++) skipScalar(reader)
  const start = reader.offset
  for (let i = from; i < to; i++) skipScalar(reader)
  return { text: chunk.text.slice(start, reader.offset), count: to - from }
}

function filtered(chunk: Chunk, gone: ReadonlySet<string>): Chunk {
  const kept = textsOf(chunk).filter((text) => !gone.has(text))
  return kept.length === chunk.count ? chunk : { text: kept.join(''), count: kept.length }
}

function textsOf(chunk: Chunk): string[] {
  const texts: string[] = []
  for (const reader = readerOf(chunk); !reader.done;) {
    const start = reader.offset
    skipScalar(reader)
    texts.push(chunk.text.slice(start, reader.offset))
  }
  return texts
}

function readerOf({ text }: Chunk): ByteReader {
  return new ByteReader(Buffer.from(text, 'latin1'))
}
