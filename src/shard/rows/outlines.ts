/**
 * The *outline* of a version: everything but the bytes of its value. That is enough to validate a
 * read, to evaluate a condition on the version, and to delete or overwrite it. Code that reads the
 * value of an outline fails an assertion, so it cannot compute a result that differs by replica.
 */
import { AssertionError } from '../../base/assert.ts'
import { ByteReader, MalformedBytes } from '../../base/bytes.ts'
import type { PackedVersion } from '../../versions/packed-version.ts'
import { valueBytes } from '../../versions/value-codec.ts'
import type { Value } from '../../versions/value.ts'
import { FLAG_TOMBSTONE, skipToValue } from '../../versions/version-codec.ts'
import type { Version } from '../../versions/version.ts'
import type { LargeRule } from './large-rows.ts'
import { decodeHead, versionOfHead } from './rows.ts'

/** Indexed by tag (versions/types/index.ts). */
const TYPES: readonly Value['type'][] = ['int', 'string', 'string', 'bytes', 'list', 'json']
/** The encoding of the integer 0. */
const SMALL_VALUE = Buffer.alloc(9)

class OmittedValue {
  readonly type: Value['type']
  readonly bytes: number

  constructor(type: Value['type'], bytes: number) {
    this.type = type
    this.bytes = bytes
  }

  get value(): never {
    throw new AssertionError('the value of a version was not loaded')
  }
}

/**
 * The size above which a replica may omit a value, in bytes: 2 KiB. A replica without large rows
 * omits none, because it could not move one to history (state/stage-rows.ts).
 */
export function omittedAbove(rule: LargeRule | undefined): number {
  return rule === undefined ? Infinity : Math.max(4, rule.bytes / 32)
}

export function isOutline(version: PackedVersion | undefined): boolean {
  return typeof version === 'object' && version.value instanceof OmittedValue
}

/** Like `valueBytes`, also for an outline; 0 for a tombstone. */
export function storedBytes({ value }: Version): number {
  if (value === undefined) return 0
  return value instanceof OmittedValue ? value.bytes : valueBytes(value)
}

/** The version must have a value. */
export function withoutValue(version: Version, bytes = storedBytes(version)): Version {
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
export function decodeOutline(row: Buffer, incarnation: string): Version {
  const bytes = valueBytesIn(row)
  const start = row.length - bytes
  const type = TYPES[row[start]!]
  if (type === undefined) throw new MalformedBytes(`unknown value tag ${row[start]}`)
  const head = decodeHead(Buffer.concat([row.subarray(0, start), SMALL_VALUE]), incarnation)
  return { ...head, value: new OmittedValue(type, bytes) }
}
