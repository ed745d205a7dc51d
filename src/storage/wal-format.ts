/**
 * The file and frame format of the write-ahead log; see docs/internals/formats.md.
 *
 * A file is a header page followed by frames, each padded to whole pages. A torn write can
 * therefore never damage the previous frame, and the kernel never has to read a page in order to
 * write part of it.
 *
 * A frame's checksum is seeded with the file's generation XOR the log's salt. For the same bytes,
 * CRCs with different seeds always differ, so a stale frame left in a recycled file never
 * validates. The salt is a random number chosen when the log is created. It prevents clients from
 * writing values that look like frames.
 */
import { crc32c } from '@node-rs/crc32'
import { assert } from '../base/assert.ts'
import type { ByteWriter } from '../base/bytes.ts'

export const PAGE_BYTES = 4096
/** length u32, crc32c u32, sequence u64. */
export const FRAME_HEADER_BYTES = 16
export const WAL_FORMAT_VERSION = 1
/** Maximum bytes of one frame, so that a corrupt length is detected. */
const FRAME_BYTES_MAX = 0x3fff_ffff

const MAGIC = Buffer.from('RINGKVWL', 'latin1')
const VERSION_AT = 8
const CHECKSUM_AT = 12
const GENERATION_AT = 16
const SALT_AT = 24
const HEADER_END = 28
/** Where the first frame of a file begins. */
export const FIRST_FRAME_OFFSET = roundUpToPage(HEADER_END)
const ZEROS = Buffer.alloc(PAGE_BYTES)

/** Rounds up to whole pages. */
export function roundUpToPage(bytes: number): number {
  return Math.ceil(bytes / PAGE_BYTES) * PAGE_BYTES
}

/** The checksum seed of a file's frames. */
export function frameSeed(generation: number, salt: number): number {
  return (generation ^ salt) >>> 0
}

/**
 * Encodes the first page of the file with this generation (1 … 2^32 − 1, increasing, never reused).
 */
export function encodeFileHeader(generation: number, salt: number): Buffer {
  assert(generation >= 1 && generation <= 0xffff_ffff, `file generation ${generation}`)
  const page = Buffer.alloc(PAGE_BYTES)
  MAGIC.copy(page)
  page.writeUInt32BE(WAL_FORMAT_VERSION, VERSION_AT)
  page.writeBigUInt64BE(BigInt(generation), GENERATION_AT)
  page.writeUInt32BE(salt, SALT_AT)
  page.writeUInt32BE(headerChecksum(page), CHECKSUM_AT)
  return page
}

export type FileHeader =
  | { readonly kind: 'valid'; readonly generation: number; readonly salt: number }
  | { readonly kind: 'unsupported'; readonly version: number }
  | { readonly kind: 'damaged' }

export function decodeFileHeader(page: Buffer): FileHeader {
  if (page.length < HEADER_END || !page.subarray(0, MAGIC.length).equals(MAGIC)) {
    return { kind: 'damaged' }
  }
  if (page.readUInt32BE(CHECKSUM_AT) !== headerChecksum(page)) return { kind: 'damaged' }
  const version = page.readUInt32BE(VERSION_AT)
  if (version !== WAL_FORMAT_VERSION) return { kind: 'unsupported', version }
  const generation = Number(page.readBigUInt64BE(GENERATION_AT))
  return { kind: 'valid', generation, salt: page.readUInt32BE(SALT_AT) }
}

/** The checksum of the version, the generation and the salt. Every version of the format has it. */
function headerChecksum(page: Buffer): number {
  return crc32c(page.subarray(GENERATION_AT, HEADER_END), page.readUInt32BE(VERSION_AT))
}

/** Reserves space for the frame header; the records follow. */
export function beginFrame(writer: ByteWriter): void {
  writer.reset().raw(ZEROS.subarray(0, FRAME_HEADER_BYTES))
}

/**
 * Pads the frame to whole pages and fills in its header. Returns the writer's own bytes, not a
 * copy.
 */
export function finishFrame(writer: ByteWriter, sequence: number, seed: number): Buffer {
  const length = writer.size
  assert(length <= FRAME_BYTES_MAX, `a log frame of ${length} bytes`)
  writer.raw(ZEROS.subarray(0, roundUpToPage(length) - length))
  const frame = writer.view()
  frame.writeUInt32BE(length, 0)
  frame.writeUInt32BE(Math.floor(sequence / 2 ** 32), 8)
  frame.writeUInt32BE(sequence % 2 ** 32, 12)
  frame.writeUInt32BE(crc32c(frame.subarray(8, length), seed), 4)
  return frame
}

/** A frame's location within its file. */
export interface FrameSpan {
  readonly sequence: number
  /** Where the records begin, after the frame's header. */
  readonly start: number
  readonly end: number
}

/**
 * The frame that starts at `offset` of a file's bytes; undefined if there is no complete, intact
 * frame.
 */
export function frameAt(file: Buffer, offset: number, seed: number): FrameSpan | undefined {
  if (offset + FRAME_HEADER_BYTES > file.length) return undefined
  const length = file.readUInt32BE(offset)
  if (length < FRAME_HEADER_BYTES || length > FRAME_BYTES_MAX) return undefined
  const end = offset + length
  if (end > file.length) return undefined
  const checksum = file.readUInt32BE(offset + 4)
  if (checksum !== crc32c(file.subarray(offset + 8, end), seed)) return undefined
  return { sequence: sequenceAt(file, offset), start: offset + FRAME_HEADER_BYTES, end }
}

/**
 * Offset of the first intact frame at or after `offset` whose sequence is at least `sequenceMin`;
 * undefined if there is none. The sequence is compared first, because that rules out nearly all
 * pages without computing a checksum.
 */
export function findFrame(
  file: Buffer,
  offset: number,
  seed: number,
  sequenceMin: number,
): number | undefined {
  for (let at = offset; at + FRAME_HEADER_BYTES <= file.length; at += PAGE_BYTES) {
    if (sequenceAt(file, at) < sequenceMin) continue
    if (frameAt(file, at, seed) !== undefined) return at
  }
  return undefined
}

function sequenceAt(file: Buffer, offset: number): number {
  return file.readUInt32BE(offset + 8) * 2 ** 32 + file.readUInt32BE(offset + 12)
}
