/**
 * Incremental CRC-32 (IEEE 802.3, as in zlib) in JavaScript, for a few dozen bytes spread over
 * several buffers. For a typical key and context this is faster than a call into native code, which
 * would also require copying them into one buffer.
 */
const REVERSED_POLYNOMIAL = 0xedb88320

const TABLE = Int32Array.from({ length: 256 }, (_, byte) => {
  let entry = byte
  for (let bit = 0; bit < 8; bit++) {
    entry = (entry & 1) === 0 ? entry >>> 1 : (entry >>> 1) ^ REVERSED_POLYNOMIAL
  }
  return entry
})

/** State before the first byte. */
export const CHECKSUM_START = -1

/** Updates the state with a big-endian 32-bit integer. */
export function sumU32(state: number, value: number): number {
  let next = state
  for (let shift = 24; shift >= 0; shift -= 8) {
    next = TABLE[(next ^ (value >>> shift)) & 0xff]! ^ (next >>> 8)
  }
  return next
}

/** Updates the state with the characters of `text`, each of which is one byte (0–255). */
export function sumLatin1(state: number, text: string): number {
  let next = state
  for (let at = 0; at < text.length; at++) {
    next = TABLE[(next ^ text.charCodeAt(at)) & 0xff]! ^ (next >>> 8)
  }
  return next
}

/** Updates the state with `bytes[start, end)`. */
export function sumBytes(state: number, bytes: Uint8Array, end: number, start = 0): number {
  let next = state
  for (let at = start; at < end; at++) next = TABLE[(next ^ bytes[at]!) & 0xff]! ^ (next >>> 8)
  return next
}

/** The final checksum for `state`, as an unsigned integer. */
export function checksumOf(state: number): number {
  return ~state >>> 0
}
