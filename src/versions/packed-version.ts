/**
 * The compact in-memory form of a version: its encoding (version-codec.ts) as a Latin-1 string.
 *
 * A decoded version consists of ten objects. V8's garbage collector copies each of them twice, and
 * each is a CPU cache miss when the version is used again. A string is a single object without
 * pointers. It owns its bytes, so it does not retain the request that it came from, and it can be
 * written to the engine as is.
 *
 * A large version stays decoded, because every read would otherwise have to copy it.
 */
import { ByteReader, ByteWriter } from '../base/bytes.ts'
import { timestamp, type Timestamp } from '../base/ids.ts'
import type { AnyPacked, AnyVersion } from './outline.ts'
import { ARRAY_ELEMENTS_MAX } from './types/list-chunks.ts'
import { listLength } from './types/list.ts'
import { valueBytes, withOwnBytes } from './value-codec.ts'
import {
  areSimpleFlags,
  FLAG_AUTHOR,
  FLAG_RECREATED,
  readVersion,
  TIMESTAMP_END,
  withOptionalFields,
  writeVersion,
} from './version-codec.ts'
import type { Version } from './version.ts'

export type PackedVersion = string | Version

/**
 * A value is large if its encoding exceeds this many bytes, or if it is a list of more than
 * `ARRAY_ELEMENTS_MAX` elements.
 */
const VALUE_BYTES_MAX = 2048
/** Estimated memory overhead, in bytes, of a string and of a decoded version. */
const STRING_BYTES = 16
const DECODED_BYTES = 400

const scratch = new ByteWriter(2 * VALUE_BYTES_MAX)

/** Packs a version. The result does not retain a larger request or log entry. */
export function packVersion(version: Version, incarnation: string): PackedVersion {
  if (isLarge(version)) return ownVersion(version)
  writeVersion(scratch.reset(), version, incarnation)
  return scratch.asLatin1()
}

/** Like `packVersion`, for a version that was decoded from `encoded`. */
export function packEncoded(version: Version, encoded: Buffer): PackedVersion {
  const staysDecoded = version.chainBytes !== undefined || isLarge(version)
  return staysDecoded ? ownVersion(version) : encoded.toString('latin1')
}

function isLarge({ value }: Version): boolean {
  if (value === undefined) return false
  if (value.type === 'list' && listLength(value) > ARRAY_ELEMENTS_MAX) return true
  return valueBytes(value) > VALUE_BYTES_MAX
}

/** A copy of the version that is safe to keep decoded in memory; see `withOwnBytes`. */
export function ownVersion(version: Version): Version {
  const { timestamp: at, clock, dot, author, expiry, value, chainBytes } = version
  const own = withOptionalFields(
    { timestamp: at, clock, dot, author, expiry, value: value && withOwnBytes(value) },
    version,
  )
  return chainBytes === undefined ? own : { ...own, chainBytes }
}

export function unpackVersion<V extends AnyVersion = Version>(
  packed: string | V,
  incarnation: string,
): Version | V {
  if (typeof packed !== 'string') return packed
  return readVersion(new ByteReader(Buffer.from(packed, 'latin1')), incarnation)
}

/** Appends the same bytes as `writeVersion`. */
export function writePacked(writer: ByteWriter, packed: PackedVersion, incarnation: string): void {
  if (typeof packed === 'string') writer.rawLatin1(packed)
  else writeVersion(writer, packed, incarnation)
}

export function timestampOf(packed: AnyPacked): Timestamp {
  if (typeof packed !== 'string') return packed.timestamp
  return timestamp(u32At(packed, TIMESTAMP_END - 8) * 2 ** 32 + u32At(packed, TIMESTAMP_END - 4))
}

/** Big-endian. */
function u32At(bytes: string, at: number): number {
  const high = (bytes.charCodeAt(at) << 8) | bytes.charCodeAt(at + 1)
  return high * 2 ** 16 + ((bytes.charCodeAt(at + 2) << 8) | bytes.charCodeAt(at + 3))
}

/**
 * Whether this is a *simple* version: it is packed as a string, has a value that never expires, and
 * its clock is one event of the store at its timestamp. Most versions are simple, and a write can
 * replace them without unpacking them.
 */
export function isSimple(packed: AnyPacked): boolean {
  return typeof packed === 'string' && areSimpleFlags(packed.charCodeAt(0))
}

/** The `recreatedAt` of a simple version. */
export function creationOfSimple(packed: string): number | undefined {
  const flags = packed.charCodeAt(0)
  if ((flags & FLAG_RECREATED) === 0) return undefined
  const authorBytes = (flags & FLAG_AUTHOR) === 0 ? -1 : packed.charCodeAt(TIMESTAMP_END)
  const at = TIMESTAMP_END + 1 + authorBytes
  // Nearly always the author is short, and the varint has the eight bytes of a time since 1987.
  const low = varintBits(packed, at, 0x80)
  const high = varintBits(packed, at + 4, 0)
  const isUsual = authorBytes < 0x80 && low >= 0 && high >= 0
  return isUsual ? high * 2 ** 28 + low : unpackVersion(packed, '').recreatedAt
}

/**
 * The 28 bits in four bytes of a varint; −1 if it does not have these four.
 * @param more the continuation bit that the last of them must have
 */
function varintBits(bytes: string, at: number, more: number): number {
  const a = bytes.charCodeAt(at) ^ 0x80
  const b = bytes.charCodeAt(at + 1) ^ 0x80
  const c = bytes.charCodeAt(at + 2) ^ 0x80
  const d = bytes.charCodeAt(at + 3) ^ more
  return (a | b | c | d) < 0x80 ? a | (b << 7) | (c << 14) | (d << 21) : -1
}

/** Estimated memory, in bytes, of a version packed as a string of this length. */
export function stringBytes(length: number): number {
  return STRING_BYTES + length
}

/**
 * Estimated memory of a packed version, in bytes.
 * @param encodedValueBytes encoded size of its value
 */
export function packedBytes(packed: AnyPacked, encodedValueBytes: number): number {
  return typeof packed === 'string' ? stringBytes(packed.length) : DECODED_BYTES + encodedValueBytes
}
