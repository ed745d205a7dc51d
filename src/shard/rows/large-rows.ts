/**
 * Key-value separation for large values, to reduce write amplification. A small version is written
 * twice: as a head, and into history when it is superseded. A large version is written once, to an
 * immutable row of its own. The head row holds a *pointer* to it, and later a history row does. The
 * batch that deletes the last pointer also deletes the large row.
 *
 * Only `stage` and the GC sweep see pointers. Readers receive *joined* rows, in which the server's
 * engine wrapper has replaced the pointer with the version.
 */
import { ByteReader, ByteWriter } from '../../base/bytes.ts'
import { timestamp, type Timestamp } from '../../base/ids.ts'
import { isHeadKey, isHistoryKey, largeKeyFor } from './keys.ts'
import { versionOfHead } from './rows.ts'

/**
 * Defines which of a replica's heads are stored as pointers. The rule never changes, so a version
 * alone determines how it is stored, wherever it was loaded from.
 */
export interface LargeRule {
  /**
   * Minimum encoded size of the value, in bytes. At least 4, so that joining never shortens a row.
   */
  readonly bytes: number
  /**
   * Only heads above this timestamp qualify. Older ones may have been written before the rule
   * existed.
   */
  readonly since: Timestamp
}

export interface Pointer {
  /** The version's timestamp. */
  readonly at: Timestamp
  /** Encoded size of its value, so that a page can be bounded before the large rows are read. */
  readonly bytes: number
}

/** No encoded version starts with this byte (versions/version-codec.ts). */
const POINTER_MARK = 0x10
const POINTER_BYTES = 13

const writer = new ByteWriter()

/**
 * The pointer for this head under `rule`, or undefined if the head row holds the version itself.
 */
export function pointerBy(
  rule: LargeRule | undefined,
  head: { readonly valueBytes: number; readonly timestamp: Timestamp | undefined },
): Pointer | undefined {
  if (rule === undefined || head.valueBytes < rule.bytes) return undefined
  const at = head.timestamp!
  return at > rule.since ? { at, bytes: head.valueBytes } : undefined
}

/** Encodes a head row or, with `supersededAt`, a history row. */
export function encodePointer({ at, bytes }: Pointer, supersededAt?: Timestamp): Buffer {
  writer.reset()
  if (supersededAt !== undefined) writer.varint(supersededAt)
  return writer.u8(POINTER_MARK).u64be(at).u32be(bytes).finish()
}

/** The large row that a row points to. */
export interface Target {
  readonly key: Buffer
  /** Lower bound on the size of the large row, in bytes. */
  readonly bytes: number
}

/**
 * The target of a row of any table, or undefined if the row holds no pointer.
 * @throws MalformedBytes if the row is corrupt
 */
export function targetOf(key: Buffer, value: Buffer): Target | undefined {
  const start = value.length - POINTER_BYTES
  if (start < 0 || value[start] !== POINTER_MARK) return undefined
  if (start !== firstVersionOffset(key, value)) return undefined
  const reader = new ByteReader(value, start + 1)
  return { key: largeKeyFor(key, timestamp(reader.u64be())), bytes: reader.u32be() }
}

function firstVersionOffset(key: Buffer, value: Buffer): number | undefined {
  if (isHeadKey(key)) return 0
  // In a history row, the version follows one varint.
  return isHistoryKey(key) ? value.findIndex((byte) => byte < 0x80) + 1 : undefined
}

/** The value of a row with its pointer replaced by the large row's value. */
export function joined(value: Buffer, large: Buffer): Buffer {
  if (value.length === POINTER_BYTES) return large
  return Buffer.concat([value.subarray(0, -POINTER_BYTES), versionOfHead(large)])
}
