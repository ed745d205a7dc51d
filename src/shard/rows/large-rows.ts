/**
 * Large versions are written once (docs/FORMATS.md, "Rows"; docs/decisions/0048). A small version
 * is written twice: as a head, and into history when it is superseded. A large one gets a row of
 * its own, which never changes. The head's row holds a *pointer* to it, and later a row of history
 * does. The batch that deletes the last pointer also deletes the large row.
 *
 * Only seals and sweeps know of this. Readers get each row *joined*: with the version in the
 * place of its pointer (server/node/joined-engine.ts).
 */
import { ByteReader, ByteWriter } from '../../base/bytes.ts'
import { timestamp, type Timestamp } from '../../base/ids.ts'
import { isHeadKey, isHistoryKey, largeKeyFor } from './keys.ts'

/**
 * Which heads of a replica are pointers. A rule never changes, so a version alone says how it is
 * stored, however it came into memory.
 */
export interface LargeRule {
  /** The least encoded size of their values: 4 or more, so that joining shortens no row. */
  readonly bytes: number
  /** Their timestamps are above this. Older heads may have been written before there was a rule. */
  readonly since: Timestamp
}

export interface Pointer {
  /** The version's timestamp. */
  readonly at: Timestamp
  /** Encoded size of its value, so that a page of rows can be bounded before they are read. */
  readonly bytes: number
}

/** No version begins with this byte (versions/version-codec.ts). */
const POINTER_MARK = 0x10
const POINTER_BYTES = 13

const writer = new ByteWriter()

/** The pointer that stands for such a head; undefined = its row holds the version itself. */
export function pointerBy(
  rule: LargeRule | undefined,
  head: { readonly valueBytes: number; readonly timestamp: Timestamp | undefined },
): Pointer | undefined {
  if (rule === undefined || head.valueBytes < rule.bytes) return undefined
  const at = head.timestamp!
  return at > rule.since ? { at, bytes: head.valueBytes } : undefined
}

/** A head's row; with `supersededAt`, a row of history. */
export function encodePointer({ at, bytes }: Pointer, supersededAt?: Timestamp): Buffer {
  writer.reset()
  if (supersededAt !== undefined) writer.varint(supersededAt)
  return writer.u8(POINTER_MARK).u64be(at).u32be(bytes).finish()
}

/** The large row that a row points to. */
export interface Target {
  readonly key: Buffer
  /** It has at least so many. */
  readonly bytes: number
}

/**
 * Takes a row of any table; undefined = it holds no pointer.
 * @throws MalformedBytes when the row is damaged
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
  // Behind one varint.
  return isHistoryKey(key) ? value.findIndex((byte) => byte < 0x80) + 1 : undefined
}

/** The value of a row that has a target, with that of the target in the place of the pointer. */
export function joined(value: Buffer, large: Buffer): Buffer {
  if (value.length === POINTER_BYTES) return large
  return Buffer.concat([value.subarray(0, -POINTER_BYTES), large])
}
