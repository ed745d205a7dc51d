/**
 * The binary encoding of a value, used in heads, history, log entries and everywhere else inside
 * RingKV: a tag followed by the bytes that the value's type writes (types/index.ts). The encoding
 * is canonical.
 *
 * Decoded byte strings are views of the reader's buffer, so the buffer must never be overwritten.
 * Pass a value through `withOwnBytes` before keeping it in memory.
 */
import type { ByteReader, ByteWriter } from '../base/bytes.ts'
import { readTagged } from './types/encoding.ts'
import { TYPES_BY_TAG, typeOf } from './types/index.ts'
import type { Value } from './value.ts'

/** Appends `value`, which must be well-formed. */
export function writeValue(writer: ByteWriter, value: Value): void {
  typeOf(value).write(writer, value)
}

/** @throws MalformedBytes if the bytes are not a value */
export function readValue(reader: ByteReader): Value {
  return readTagged(TYPES_BY_TAG, reader)
}

/** Exactly the number of bytes that `writeValue` appends. */
export function valueBytes(value: Value): number {
  return typeOf(value).encodedBytes(value)
}

/**
 * Whether every string in `value` is well-formed Unicode and every int fits in 64 bits. RingKV
 * rejects other values from clients with `INVALID_ARGUMENT`, because a read would return them
 * changed.
 */
export function isWellFormedValue(value: Value): boolean {
  return typeOf(value).isWellFormed(value)
}

/**
 * Returns an equal value that owns its bytes, for keeping in memory. A decoded value may be a view
 * that retains the whole request, log entry or buffer pool it was read from. Returns `value` itself
 * if a copy would save nothing.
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

/** Negative if `a` sorts first; `undefined` if the two cannot be ordered. */
export function valueOrder(a: Value, b: Value): number | undefined {
  return a.type === b.type ? typeOf(a).order?.(a, b) : undefined
}
