/**
 * Key-value separation for large values, to reduce write amplification. A small version is written
 * twice: as a head, and into history when it is superseded. A large version is written once, to an
 * immutable row of its own. The head row holds a *pointer* to it, and later a history row does. The
 * batch that deletes the last pointer also deletes the large row.
 *
 * In a head row, the version's outline (outlines.ts) follows the pointer. A reader that needs no
 * more takes the row as it is stored. All others receive *joined* rows, in which the server's
 * engine wrapper has replaced the pointer with the version.
 */
import { ByteReader, ByteWriter } from '../../base/bytes.ts'
import { timestamp, type Timestamp } from '../../base/ids.ts'
import type { Row } from '../../storage/engine.ts'
import { isHeadKey, isHistoryKey, largeKeyFor } from './keys.ts'
import { versionOfHead } from './rows.ts'

/** How large values are stored. */
export interface LargeFormat {
  /**
   * Minimum encoded size of the value, in bytes. At least 4, so that joining never shortens a bare
   * pointer.
   */
  readonly bytes: number
  /** False = head rows hold bare pointers. */
  readonly hasOutlines: boolean
}

/**
 * Defines which of a replica's heads are stored as pointers. A new rule applies only to versions
 * that do not exist yet, so a version alone determines how it is stored, wherever it was loaded
 * from.
 */
export interface LargeRule extends LargeFormat {
  /** It applies to the heads above this timestamp. */
  readonly since: Timestamp
  /** The rule for the others, with no lower threshold; undefined = they have no large rows. */
  readonly earlier?: LargeRule | undefined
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
  return at > rule.since ? { at, bytes: head.valueBytes } : pointerBy(rule.earlier, head)
}

/** Encodes a head row. Without an outline it is a bare pointer. */
export function encodeHeadPointer(pointer: Pointer, outline?: Buffer): Buffer {
  writePointer(writer.reset(), pointer)
  return (outline === undefined ? writer : writer.raw(outline)).finish()
}

export function encodeHistoryPointer(pointer: Pointer, supersededAt: Timestamp): Buffer {
  return writePointer(writer.reset().varint(supersededAt), pointer).finish()
}

function writePointer(to: ByteWriter, { at, bytes }: Pointer): ByteWriter {
  return to.u8(POINTER_MARK).u64be(at).u32be(bytes)
}

/** Whether a head row is a pointer with an outline. */
export function hasOutline(row: Buffer): boolean {
  return row[0] === POINTER_MARK && row.length > POINTER_BYTES
}

/** The `needsValue` of an engine read of heads, if their outlines are enough. */
export function lacksOutline(_: Buffer, stored: Buffer): boolean {
  return !hasOutline(stored)
}

/** The parts of a head row that has an outline. */
export function outlineIn(row: Buffer): { readonly outline: Buffer; readonly bytes: number } {
  return { outline: row.subarray(POINTER_BYTES), bytes: row.readUInt32BE(POINTER_BYTES - 4) }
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
  const start = pointerOffset(key, value)
  if (start === undefined) return undefined
  const reader = new ByteReader(value, start + 1)
  return { key: largeKeyFor(key, timestamp(reader.u64be())), bytes: reader.u32be() }
}

/** The `bytes` of a row's target, or undefined if the row holds no pointer. */
export function targetBytes(key: Buffer, value: Buffer): number | undefined {
  const start = pointerOffset(key, value)
  return start === undefined ? undefined : value.readUInt32BE(start + POINTER_BYTES - 4)
}

function pointerOffset(key: Buffer, value: Buffer): number | undefined {
  const start = isHeadKey(key) ? 0 : value.length - POINTER_BYTES
  if (value[start] !== POINTER_MARK || value.length < POINTER_BYTES) return undefined
  if (isHeadKey(key)) return 0
  // In a history row, the version follows one varint.
  return isHistoryKey(key) && value.findIndex((byte) => byte < 0x80) + 1 === start
    ? start
    : undefined
}

/** The value of a row with its pointer replaced by the large row's value. */
export function joined({ key, value }: Row, large: Buffer): Buffer {
  if (isHeadKey(key)) return large
  return Buffer.concat([value.subarray(0, -POINTER_BYTES), versionOfHead(large)])
}
