/**
 * A reader for the record format of RocksDB's write-ahead log files and its manifest.
 *
 * A file consists of 32 KiB blocks, and a record consists of fragments that do not cross a block
 * boundary. A fragment is a masked CRC-32C of its type and data (u32), the length of the data
 * (u16), the type (u8) and the data. Numbers are little-endian. If the remainder of a block is too
 * short for a fragment header, it is padding.
 */
import { crc32c } from '@node-rs/crc32'
import type { File } from './file-system.ts'

const BLOCK_BYTES = 32 * 1024
const HEADER_BYTES = 7
const FRAGMENT = { whole: 1, first: 2, middle: 3, last: 4 } as const
/** RocksDB rotates a checksum by 15 bits and adds this constant before it stores it. */
const CHECKSUM_MASK = 0xa282ead8
/** Bytes read from the file at once. */
const READ_BYTES = 32 * BLOCK_BYTES
/** Number of leading bytes of each record that the visitor receives. */
const HEAD_BYTES = 256

/**
 * Passes the start of each record to `visit`, until that returns false or a record is incomplete or
 * corrupt. Returns the offset after the last record that `visit` accepted. The visitor must not
 * retain the buffer.
 */
export async function scanRecords(file: File, visit: (head: Buffer) => boolean): Promise<number> {
  const buffer = Buffer.alloc(READ_BYTES)
  const head = Buffer.alloc(HEAD_BYTES)
  let headBytes = 0
  let isInRecord = false
  let accepted = 0
  for (let position = 0; ; position += READ_BYTES) {
    const bytes = buffer.subarray(0, await file.read(buffer, position))
    for (let at = 0; at < READ_BYTES;) {
      const fragment = fragmentAt(bytes, at)
      if (fragment === undefined) return accepted
      const { type, data } = fragment
      const begins = type === FRAGMENT.whole || type === FRAGMENT.first
      if (begins === isInRecord) return accepted
      if (begins) headBytes = 0
      headBytes += data.copy(head, headBytes)
      at += HEADER_BYTES + data.length
      isInRecord = type === FRAGMENT.first || type === FRAGMENT.middle
      if (!isInRecord) {
        if (!visit(head.subarray(0, headBytes))) return accepted
        accepted = position + at
      }
      const blockRemaining = BLOCK_BYTES - (at % BLOCK_BYTES)
      if (blockRemaining < HEADER_BYTES) at += blockRemaining
    }
  }
}

/** Returns undefined if no intact fragment starts at this offset. */
function fragmentAt(bytes: Buffer, at: number): { type: number; data: Buffer } | undefined {
  const start = at + HEADER_BYTES
  if (start > bytes.length) return undefined
  const end = start + bytes.readUInt16LE(at + 4)
  const type = bytes.readUInt8(start - 1)
  if (end > bytes.length || type < FRAGMENT.whole || type > FRAGMENT.last) return undefined
  const checksum = crc32c(bytes.subarray(start - 1, end))
  const masked = (((checksum >>> 15) | (checksum << 17)) + CHECKSUM_MASK) >>> 0
  return masked === bytes.readUInt32LE(at) ? { type, data: bytes.subarray(start, end) } : undefined
}
