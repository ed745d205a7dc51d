/**
 * The bytes of a value, in heads, history, log entries and everywhere else inside RingKV: a tag,
 * and the bytes that the value's type writes (types/index.ts). A value has exactly one encoding.
 *
 * Byte strings are views of the reader's buffer, so the buffer must never be overwritten. A value
 * that stays in memory needs `withOwnBytes`.
 */
import type { ByteReader, ByteWriter } from '../base/bytes.ts'
import { readTagged } from './types/encoding.ts'
import { TYPES_BY_TAG, typeOf } from './types/index.ts'
import { SCALARS_BY_TAG } from './types/scalars.ts'
import type { Scalar, Value } from './value.ts'

/** Appends `value`, which must be well-formed. */
export function writeValue(writer: ByteWriter, value: Value): void {
  typeOf(value).write(writer, value)
}

/** @throws MalformedBytes when the bytes are no value */
export function readValue(reader: ByteReader): Value {
  return readTagged(TYPES_BY_TAG, reader)
}

/** @throws MalformedBytes if the bytes are no value, or if they are a list */
export function readScalar(reader: ByteReader): Scalar {
  return readTagged(SCALARS_BY_TAG, reader)
}

/** Exactly the number of bytes that `writeValue` appends. */
export function valueBytes(value: Value): number {
  return typeOf(value).encodedBytes(value)
}

/**
 * Whether every text in `value` is well-formed Unicode and every int fits 64 bits. RingKV refuses
 * other values from clients with `INVALID_ARGUMENT`, because a read would return them changed.
 */
export function isWellFormedValue(value: Value): boolean {
  return typeOf(value).isWellFormed(value)
}

/**
 * The same value with bytes of its own, for a value that stays in memory. A value may be a view of
 * the request, log entry or pool from which it was read, and keep all of it in memory. Returns
 * `value` itself if a copy would save nothing.
 */
export function withOwnBytes(value: Value): Value {
  return typeOf(value).withOwnBytes(value)
}

export function valuesEqual(a: Value, b: Value): boolean {
  return a === b || (a.type === b.type && typeOf(a).isEqual(a, b))
}

/** Whether values of this type have an order. */
export function isOrdered(value: Value): boolean {
  return typeOf(value).order !== undefined
}

/** Below 0 where `a` comes first; `undefined` = the two cannot be ordered. */
export function valueOrder(a: Value, b: Value): number | undefined {
  return a.type === b.type ? typeOf(a).order?.(a, b) : undefined
}
