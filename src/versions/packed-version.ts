/**
 * A version as it waits in memory: the bytes of version-codec.ts, in a string with one character
 * for each (docs/decisions/0044).
 *
 * A decoded version is ten objects. The garbage collector copies each of them twice, and each is a
 * miss in the processor's cache when the version is needed again. A string is one object without
 * pointers. It owns its bytes, so it keeps no request in memory, and it is ready for the engine.
 *
 * A large version stays decoded, because every read would have to copy it.
 */
import { ByteReader, ByteWriter } from '../base/bytes.ts'
import { timestamp, type Timestamp } from '../base/ids.ts'
import { valueBytes, withOwnBytes } from './value-codec.ts'
import {
  areUsualFlags,
  flagsOf,
  readVersion,
  TIMESTAMP_END,
  writeVersion,
} from './version-codec.ts'
import type { Version } from './version.ts'

export type PackedVersion = string | Version

/** A value with more encoded bytes is large, and so is a list with more elements. */
const VALUE_BYTES_MAX = 2048
const ELEMENTS_MAX = 16
/** Estimated memory besides the bytes themselves: of a string, and of a decoded version. */
const STRING_BYTES = 16
const DECODED_BYTES = 400

const scratch = new ByteWriter(2 * VALUE_BYTES_MAX)

/** The result does not keep a larger request or log entry in memory. */
export function packVersion(version: Version, incarnation: string): PackedVersion {
  if (isLarge(version)) return ownVersion(version)
  writeVersion(scratch.reset(), version, incarnation)
  return scratch.asLatin1()
}

function isLarge({ value }: Version): boolean {
  if (value === undefined) return false
  if (value.type === 'list' && value.value.length > ELEMENTS_MAX) return true
  return valueBytes(value) > VALUE_BYTES_MAX
}

/** The version, for a holder that keeps it decoded: see `withOwnBytes`. */
export function ownVersion({ timestamp: at, clock, dot, author, expiry, value }: Version): Version {
  return { timestamp: at, clock, dot, author, expiry, value: value && withOwnBytes(value) }
}

export function unpackVersion(packed: PackedVersion, incarnation: string): Version {
  if (typeof packed !== 'string') return packed
  return readVersion(new ByteReader(Buffer.from(packed, 'latin1')), incarnation)
}

/** Appends the same bytes as `writeVersion`. */
export function writePacked(writer: ByteWriter, packed: PackedVersion, incarnation: string): void {
  if (typeof packed === 'string') writer.rawLatin1(packed)
  else writeVersion(writer, packed, incarnation)
}

export function timestampOf(packed: PackedVersion): Timestamp {
  if (typeof packed !== 'string') return packed.timestamp
  let at = 0
  for (let i = 1; i < TIMESTAMP_END; i++) at = at * 256 + packed.charCodeAt(i)
  return timestamp(at)
}

/**
 * True only of a version with a value that never expires, whose clock is one event of the store at
 * its timestamp. Most versions are such, and a write can replace them without unpacking them.
 */
export function isUsual(packed: PackedVersion): boolean {
  return typeof packed === 'string' && areUsualFlags(packed.charCodeAt(0))
}

/** Whether `isUsual` would say so of the packed version. */
export function packsAsUsual(version: Version, incarnation: string): boolean {
  return areUsualFlags(flagsOf(version, incarnation)) && !isLarge(version)
}

/** Estimated bytes in memory of a packed version that is a string of this length. */
export function stringBytes(length: number): number {
  return STRING_BYTES + length
}

/** Estimated bytes in memory. @param ofValue encoded size of its value */
export function packedBytes(packed: PackedVersion, ofValue: number): number {
  return typeof packed === 'string' ? stringBytes(packed.length) : DECODED_BYTES + ofValue
}
