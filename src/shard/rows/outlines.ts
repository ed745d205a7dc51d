/**
 * Makes, encodes and decodes outlines (versions/outline.ts). An outline is enough to validate a
 * read, to evaluate a condition on the version, and to delete or overwrite it.
 *
 * The head row of a large version holds its outline (large-rows.ts), so those operations do not
 * read the value. An entry that has no room for other values makes outlines of them too.
 */
import { ByteReader, MalformedBytes } from '../../base/bytes.ts'
import type { KeyspaceId, Timestamp } from '../../base/ids.ts'
import { isCompanion } from '../../model/receipts.ts'
import {
  isOutline,
  OmittedValue,
  storedBytes,
  type AnyVersion,
  type Outline,
} from '../../versions/outline.ts'
import { packEncoded, simpleValueBytes, type PackedHead } from '../../versions/packed-version.ts'
import { SIDE_BOUNDS, truncateValue } from '../../versions/truncate-explanation.ts'
import { withOwnBytes } from '../../versions/value-codec.ts'
import type { Value } from '../../versions/value.ts'
import { FLAG_TOMBSTONE, skipToValue } from '../../versions/version-codec.ts'
import type { Version } from '../../versions/version.ts'
import { encodeHeadPointer, hasOutline, outlineIn, type LargeRule } from './large-rows.ts'
import { decodeHead, encodeHead, versionOfHead } from './rows.ts'

/** Indexed by tag (versions/types/index.ts). */
const TYPES: readonly Value['type'][] = ['int', 'string', 'string', 'bytes', 'list', 'json']
/** It stands in for the value while an outline is encoded or decoded. */
const ZERO: Value = { type: 'int', value: 0n }
/** Its encoding. */
const SMALL_VALUE = Buffer.alloc(9)

/**
 * The size above which an entry may drop a value that it has read, in bytes: 2 KiB. A replica
 * without large rows drops none, because it could not move one to history (state/stage-rows.ts).
 */
export function omittedAbove(rule: LargeRule | undefined): number {
  if (rule === undefined) return Infinity
  const bytes = rule.hasOutlines ? rule.bytes : Math.max(4, rule.bytes / 32)
  return Math.min(bytes, omittedAbove(rule.earlier))
}

/** Whether an entry may do without this value. Receipts are read by every write that has one. */
export function isOmissible(
  rule: LargeRule | undefined,
  keyspace: KeyspaceId,
  bytes: number,
): boolean {
  return bytes > omittedAbove(rule) && !isCompanion(keyspace)
}

/** The outline of a version with its excerpt, or the version if an explanation shows all of it. */
export function excerptOf(version: Version): AnyVersion {
  const bytes = storedBytes(version)
  if (bytes <= SIDE_BOUNDS.valueBytes) return version
  const excerpt = withOwnBytes(truncateValue(version.value!, SIDE_BOUNDS.valueBytes))
  return { ...version, value: new OmittedValue(excerpt.type, bytes, excerpt) }
}

/** The version must have a value. */
export function withoutValue(version: AnyVersion, bytes = storedBytes(version)): Outline {
  return { ...version, value: new OmittedValue(version.value!.type, bytes) }
}

/**
 * The encoded size of the value in a head row; 0 for a tombstone.
 * @throws MalformedBytes
 */
export function valueBytesIn(row: Buffer): number {
  const version = versionOfHead(row)
  if ((version[0]! & FLAG_TOMBSTONE) !== 0) return 0
  const reader = new ByteReader(version)
  skipToValue(reader)
  return reader.remaining
}

/**
 * Decodes a head row that has a value, without that value. The result does not retain the row.
 * @throws MalformedBytes
 */
export function decodeOutline(row: Buffer, incarnation: string, wantsExcerpt = false): AnyVersion {
  const bytes = valueBytesIn(row)
  if (wantsExcerpt && bytes > SIDE_BOUNDS.valueBytes) return excerptOf(decodeHead(row, incarnation))
  return outlineFrom(row.subarray(0, row.length - bytes + 1), bytes, incarnation)
}

/**
 * Decodes a head row that may be a pointer with an outline.
 * @throws MalformedBytes
 */
export function decodeHeadOrOutline(row: Buffer, incarnation: string): AnyVersion {
  if (!hasOutline(row)) return decodeHead(row, incarnation)
  const { outline, bytes } = outlineIn(row)
  return outlineFrom(outline, bytes, incarnation)
}

/**
 * Packs a head row for the cache. Most rows are packed as they are, and so reach their history row
 * without ever being decoded. The result does not retain the row.
 * @throws MalformedBytes
 */
export function packHead(row: Buffer, incarnation: string, mayBeOutline: boolean): PackedHead {
  const valueBytes = simpleValueBytes(row)
  if (valueBytes > 0) return { packed: row.toString('latin1'), valueBytes }
  const version = (mayBeOutline ? decodeHeadOrOutline : decodeHead)(row, incarnation)
  const packed = isOutline(version) ? version : packEncoded(version, row)
  return { packed, valueBytes: storedBytes(version) }
}

/** The head row with the pointer and the outline of a version, which may itself be an outline. */
export function encodeOutlineRow(version: AnyVersion, bytes: number, incarnation: string): Buffer {
  const row = encodeHead({ ...version, value: ZERO }, incarnation)
  const tagAt = row.length - SMALL_VALUE.length
  row[tagAt] = TYPES.indexOf(version.value!.type)
  return encodeHeadPointer({ at: version.timestamp, bytes }, row.subarray(0, tagAt + 1))
}

/**
 * Decodes the row that should have the value of the outline at `at`.
 * @throws MalformedBytes
 */
export function decodeValueRow(
  row: Buffer | undefined,
  at: Timestamp,
  incarnation: string,
): Version {
  const version = row && decodeHead(row, incarnation)
  if (version?.timestamp !== at) throw new MalformedBytes(`the value of version ${at} is missing`)
  return version
}

/** @param start a head row up to and including the tag of its value */
function outlineFrom(start: Buffer, bytes: number, incarnation: string): Outline {
  const type = TYPES[start.at(-1)!]
  if (type === undefined) throw new MalformedBytes(`unknown value tag ${start.at(-1)}`)
  const head = decodeHead(Buffer.concat([start.subarray(0, -1), SMALL_VALUE]), incarnation)
  return { ...head, value: new OmittedValue(type, bytes) }
}
