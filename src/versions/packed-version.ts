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
import { storedBytes, type AnyPacked, type AnyVersion } from './outline.ts'
import { INT_BYTES, TAG_INT } from './types/int.ts'
import { TAG_JSON } from './types/json.ts'
import { ARRAY_ELEMENTS_MAX } from './types/list-chunks.ts'
import { listLength } from './types/list.ts'
import { SCALARS_BY_TAG } from './types/scalars.ts'
import { withOwnBytes } from './value-codec.ts'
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

/** A head in the form in which it is cached. */
export interface PackedHead {
  readonly packed: AnyPacked
  /** Encoded size of its value; 0 = it has none. */
  readonly valueBytes: number
}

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
export function packVersion(
  version: Version,
  incarnation: string,
  valueBytes = storedBytes(version),
): PackedVersion {
  if (isLarge(version, valueBytes)) return ownVersion(version)
  writeVersion(scratch.reset(), version, incarnation)
  return scratch.asLatin1()
}

/** Like `packVersion`, for a version that was decoded from `encoded`. */
export function packEncoded(version: Version, encoded: Buffer): PackedVersion {
  const staysDecoded = version.chainBytes !== undefined || isLarge(version, storedBytes(version))
  return staysDecoded ? ownVersion(version) : encoded.toString('latin1')
}

/**
 * The size of the value of an encoded version that can be packed without decoding it: a simple one
 * whose value is small, and not a list. Otherwise 0, also if it is longer or shorter than it says.
 * @throws MalformedBytes
 */
export function simpleValueBytes(encoded: Buffer): number {
  const reader = new ByteReader(encoded)
  const flags = reader.u8()
  if (!areSimpleFlags(flags)) return 0
  reader.u64be()
  if ((flags & FLAG_AUTHOR) !== 0) reader.skip(reader.varint())
  if ((flags & FLAG_RECREATED) !== 0) reader.varint()
  const bytes = reader.remaining
  const tag = reader.u8()
  if (bytes > VALUE_BYTES_MAX || (SCALARS_BY_TAG[tag] === undefined && tag !== TAG_JSON)) return 0
  const length = tag === TAG_INT ? INT_BYTES : reader.varint()
  return length === reader.remaining ? bytes : 0
}

function isLarge({ value }: Version, valueBytes: number): boolean {
  if (valueBytes > VALUE_BYTES_MAX) return true
  return value?.type === 'list' && listLength(value) > ARRAY_ELEMENTS_MAX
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
