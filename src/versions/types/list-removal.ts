/**
 * Removes elements from a list that is held as chunks. A transaction may do so a thousand times to
 * one list, so each chunk keeps a Bloom filter of its elements, and a removal reads only the chunks
 * that may hold one of them. The filters change no result.
 */
import { hashOf, numberElements, type PackedElements } from '../packed-elements.ts'
import { CHUNK_BYTES, Chunks, packChunks, type Chunk } from './list-chunks.ts'

/** With more elements to remove, nearly every chunk would pass its filter. */
const SEARCHED_MAX = 64
/** A filter has one bit for each byte of its chunk, so it adds an eighth to the chunk's size. */
const BITS_PER_BYTE = 8
const BITS_PER_ELEMENT = 3

const scratch = Buffer.alloc(CHUNK_BYTES / BITS_PER_BYTE)

/** The elements of `list` that equal none of `gone`. Equal scalars have equal encodings. */
export function without(list: Chunks, gone: Chunks): Chunks {
  const searched = gone.count > SEARCHED_MAX ? list.items : list.items.filter(mayHoldOneOf(gone))
  if (searched.length === 0) return list
  const elements = packChunks([...gone.items, ...searched])
  const numbers = numberElements(elements)
  // The elements of `gone` come first, so they have the lowest numbers.
  const lastGone = numbers.subarray(0, gone.count).reduce((a, b) => Math.max(a, b), -1)
  const kept = new Chunks()
  let next = 0
  let index = gone.count
  for (const chunk of list.items) {
    if (chunk !== searched[next]) {
      kept.add(chunk)
      continue
    }
    next++
    const start = index
    const end = (index += chunk.count)
    if (isKept(numbers, start, end, lastGone)) kept.add(chunk)
    else kept.add(filtered(elements, numbers, start, end, lastGone))
  }
  return kept
}

function isKept(numbers: Int32Array, start: number, end: number, lastGone: number): boolean {
  for (let i = start; i < end; i++) if (numbers[i]! <= lastGone) return false
  return true
}

/** The elements [start, end) whose numbers are above `lastGone`. Overwrites their bytes. */
function filtered(
  { bytes, starts }: PackedElements,
  numbers: Int32Array,
  start: number,
  end: number,
  lastGone: number,
): Chunk {
  let to = starts[start]!
  let count = 0
  for (let i = start; i < end; i++) {
    if (numbers[i]! <= lastGone) continue
    for (let at = starts[i]!; at < starts[i + 1]!; at++) bytes[to++] = bytes[at]!
    count++
  }
  return { text: bytes.toString('latin1', starts[start], to), count }
}

function mayHoldOneOf(gone: Chunks): (chunk: Chunk) => boolean {
  const elements = packChunks(gone.items)
  const wanted = Array.from({ length: gone.count }, (_, i) => ({
    text: elements.bytes.toString('latin1', elements.starts[i], elements.starts[i + 1]),
    hash: hashOf(elements, i),
  }))
  return (chunk) => {
    if (chunk.count === 1) return wanted.some(({ text }) => text === chunk.text)
    const filter = (chunk.filter ??= filterOf(chunk))
    return wanted.some(({ text, hash }) => passes(filter, hash) && chunk.text.includes(text))
  }
}

function filterOf(chunk: Chunk): string {
  const elements = packChunks([chunk])
  const bytes = Math.min(Math.ceil(chunk.text.length / BITS_PER_BYTE), scratch.length)
  scratch.fill(0)
  for (let i = 0; i < chunk.count; i++) {
    const hash = hashOf(elements, i)
    for (let round = 0; round < BITS_PER_ELEMENT; round++) {
      const bit = bitOf(hash, round, bytes)
      scratch[bit >> 3]! |= 1 << (bit & 7)
    }
  }
  return scratch.toString('latin1', 0, bytes)
}

function passes(filter: string, hash: number): boolean {
  for (let round = 0; round < BITS_PER_ELEMENT; round++) {
    const bit = bitOf(hash, round, filter.length)
    if ((filter.charCodeAt(bit >> 3) & (1 << (bit & 7))) === 0) return false
  }
  return true
}

/** Double hashing with the two halves of the hash, scaled to a filter of this many bytes. */
function bitOf(hash: number, round: number, bytes: number): number {
  return (((hash + round * (hash >>> 16)) & 0xffff) * bytes * BITS_PER_BYTE) >>> 16
}
