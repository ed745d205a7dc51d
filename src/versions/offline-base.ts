/**
 * The merge base that an offline write carries, so that its evaluation reads no history. A base
 * usually resembles the written value, so it travels as the bytes in which their encodings differ.
 * A large base that can only be compared with the stored value travels as a digest.
 */
import { ByteReader, ByteWriter, MalformedBytes } from '../base/bytes.ts'
import type { Key } from '../base/ids.ts'
import { hashOf } from '../model/token.ts'
import { CHECKSUM_START, checksumOf, sumBytes } from './checksum.ts'
import { truncateValue } from './truncate-explanation.ts'
import { readValue, valueBytes, writeValue } from './value-codec.ts'
import type { Value } from './value.ts'

/** An encoding whose content starts and ends like that of the written value. */
export interface Splice {
  /** The tag and the length, which precede the content. */
  readonly header: Uint8Array
  readonly keepStart: number
  readonly middle: Uint8Array
  readonly keepEnd: number
}

/** It has the fields of `wire.OfflineWrite`. A base without a value has neither. */
export interface OfflineBase {
  readonly baseSplice?: Splice
  /** If set, the splice makes only the start of the base, for a conflict to show. */
  readonly baseDigest?: Uint8Array
}

export const DIGEST_BYTES = 8

/** A base with at most this many bytes of its own is always sent whole. */
const SMALL_BYTES_MAX = 256

const NO_BYTES = Buffer.alloc(0)

/**
 * @param value the written value; undefined = a delete
 * @param isContinued whether the edits continued from the base, instead of deleting it first
 */
export function offlineBaseOf(
  base: Value | undefined,
  value: Value | undefined,
  isContinued: boolean,
): OfflineBase {
  if (base === undefined) return {}
  const baseSplice = spliceOf(base, value)
  const mayMerge = isContinued && base.type === value?.type && base.type !== 'bytes'
  return mayMerge || baseSplice.middle.length <= SMALL_BYTES_MAX
    ? { baseSplice }
    : {
        baseSplice: spliceOf(truncateValue(base, SMALL_BYTES_MAX), value),
        baseDigest: digestOf(base),
      }
}

/** `base` in terms of `value`. */
export function spliceOf(base: Value, value: Value | undefined): Splice {
  const { header, content: from } = partsOf(base)
  const to = partsOf(value).content
  const most = Math.min(from.length, to.length)
  let keepStart = 0
  while (keepStart < most && from[keepStart] === to[keepStart]) keepStart++
  let keepEnd = 0
  while (keepStart + keepEnd < most && from.at(-1 - keepEnd) === to.at(-1 - keepEnd)) keepEnd++
  return { header, keepStart, middle: from.subarray(keepStart, from.length - keepEnd), keepEnd }
}

/**
 * The inverse of `spliceOf`. The result may not be well-formed.
 * @throws MalformedBytes if the splice does not make a value
 */
export function applySplice(splice: Splice, value: Value | undefined): Value {
  const { header, keepStart, middle, keepEnd } = splice
  const { content } = partsOf(value)
  if (keepStart + keepEnd > content.length)
    throw new MalformedBytes('a splice keeps more bytes than the value has')
  const end = content.subarray(content.length - keepEnd)
  const reader = new ByteReader(
    Buffer.concat([header, content.subarray(0, keepStart), middle, end]),
  )
  const base = readValue(reader)
  reader.expectEnd()
  return base
}

/** It detects a change, but not a forgery: whoever could forge a value may also delete the key. */
export function digestOf(value: Value): Buffer {
  const bytes = encodingOf(value)
  return new ByteWriter(DIGEST_BYTES)
    .u32be(checksumOf(sumBytes(CHECKSUM_START, bytes, bytes.length)))
    .u32be(hashOf(bytes.toString('latin1') as Key))
    .finish()
}

function partsOf(value: Value | undefined): { header: Buffer; content: Buffer } {
  if (value === undefined) return { header: NO_BYTES, content: NO_BYTES }
  const bytes = encodingOf(value)
  const reader = new ByteReader(bytes, 1)
  if (value.type !== 'int') reader.varint()
  return { header: bytes.subarray(0, reader.offset), content: bytes.subarray(reader.offset) }
}

export function encodingOf(value: Value): Buffer {
  const writer = new ByteWriter(valueBytes(value))
  writeValue(writer, value)
  return writer.finish()
}
