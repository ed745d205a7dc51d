/**
 * The SDK's values are plain JavaScript values, whose JavaScript type selects the RingKV type. This
 * module converts them to and from the wire form, and the typed form that src/versions evaluates.
 *
 * Integers are always returned as `bigint`, so that no precision is lost above 2^53; safe integers
 * are also accepted as input. Fractions are rejected: RingKV has no floating-point type, and silent
 * rounding would be worse than an error.
 */
import { RingKvError } from '../../base/errors.ts'
import { keyText, type Key } from '../../base/ids.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import { checkText } from './texts.ts'
import {
  INT_MAX,
  INT_MIN,
  type Scalar as TypedScalar,
  type Value as TypedValue,
} from '../../versions/value.ts'
import { kindOf } from '../../net/wire/oneof.ts'

/**
 * A scalar to write: text, bytes, or an integer in the signed 64-bit range. A `number` must be a
 * safe integer (`INVALID_ARGUMENT`); a `bigint` out of range throws `OVERFLOW`.
 */
export type ScalarInput = string | Uint8Array | bigint | number
/** A value to write: a scalar, or a list of scalars, which may have mixed types. */
export type ValueInput = ScalarInput | readonly ScalarInput[]

/** A scalar as returned by reads. Integers are always `bigint`. */
export type Scalar = string | Uint8Array | bigint
/** A value as returned by reads: text, bytes, an integer, or a list of those. */
export type Value = Scalar | readonly Scalar[]

/** The name of a value's type. */
export type ValueType = TypedValue['type']

export type WireScalar = wire.Scalar.$Properties
export type WireValue = wire.Value.$Properties

/** A type guard for lists: `Array.isArray` does not narrow read-only arrays. */
export function isList<Input>(input: Input): input is Extract<Input, readonly unknown[]> {
  return Array.isArray(input)
}

// ---- to the wire and back -----------------------------------------------------------------------

/**
 * Throws `INVALID_ARGUMENT` for a fraction or ill-formed text, and `OVERFLOW` for an integer beyond
 * 64 bits. The error names `key`.
 */
export function encodeValue(input: ValueInput, key: Key): WireValue {
  if (isList(input)) return { list: { elements: encodeElements(input, key) } }
  checkTexts(input, key)
  return encodeScalar(input)
}

/** As `encodeValue`, for the elements of a list. */
export function encodeElements(elements: readonly ScalarInput[], key: Key): WireScalar[] {
  checkElements(elements, key)
  return elements.map(encodeScalar)
}

/** Throws `INVALID_ARGUMENT` unless the elements of a list edit are an array of valid texts. */
export function checkElements(elements: readonly ScalarInput[], key: Key): void {
  if (!isList(elements)) {
    const message = `the elements for "${keyText(key)}" must be an array, even if there is only one`
    throw new RingKvError('INVALID_ARGUMENT', message)
  }
  checkTexts(elements, key)
}

function encodeScalar(input: ScalarInput): WireScalar {
  if (typeof input === 'string') return { string: input }
  // Copied, because the request may be sent or resent after the caller has reused the array.
  if (input instanceof Uint8Array) return { bytes: Buffer.from(input) }
  return { int: toInt(input) }
}

/** `undefined` for an absent value. Bytes are copied, since the wire's are views into a frame. */
export function decodeValue(encoded: WireValue | null | undefined): Value | undefined {
  if (encoded === null || encoded === undefined) return undefined
  const kind = encoded.kind ?? kindOf(encoded)
  if (kind === 'string' || kind === 'int') return encoded[kind]!
  if (kind === 'bytes') return new Uint8Array(encoded.bytes!)
  if (kind === 'list') return (encoded.list!.elements ?? []).map(decodeValue) as Scalar[]
  kind satisfies undefined
  throw new RingKvError(
    'INTERNAL',
    'the server sent a value of a type that this client does not know; use a newer client',
  )
}

// ---- to typed values and back -------------------------------------------------------------------

/** Converts to the typed form used by src/versions. Bytes are not copied. Throws like `toInt`. */
export function typedValue(input: ValueInput): TypedValue
export function typedValue(input: ValueInput | undefined): TypedValue | undefined
export function typedValue(input: ValueInput | undefined): TypedValue | undefined {
  if (input === undefined) return undefined
  return isList(input) ? { type: 'list', value: input.map(typedScalar) } : typedScalar(input)
}

export function typedScalar(input: ScalarInput): TypedScalar {
  if (typeof input === 'string') return { type: 'string', value: input }
  if (input instanceof Uint8Array) return { type: 'bytes', value: input }
  return { type: 'int', value: toInt(input) }
}

/** Converts to the form that programs read. Bytes are not copied. */
export function untypedValue(typed: TypedValue): Value
export function untypedValue(typed: TypedValue | undefined): Value | undefined
export function untypedValue(typed: TypedValue | undefined): Value | undefined {
  if (typed === undefined) return undefined
  return typed.type === 'list' ? typed.value.map(({ value }) => value) : typed.value
}

// ---- checks -------------------------------------------------------------------------------------

/**
 * Converts to `bigint`. Throws `INVALID_ARGUMENT` for a fraction or an unsupported type, and
 * `OVERFLOW` for an integer beyond 64 bits.
 */
export function toInt(input: bigint | number): bigint {
  if (typeof input === 'bigint') {
    if (input < INT_MIN || input > INT_MAX) {
      throw new RingKvError('OVERFLOW', `${input.toString()} does not fit a signed 64-bit integer`)
    }
    return input
  }
  if (Number.isSafeInteger(input)) return BigInt(input)
  const what = typeof input === 'number' ? `the number ${input}` : describe(input)
  throw new RingKvError(
    'INVALID_ARGUMENT',
    `${what} is not a valid value: use a string, a Uint8Array, a bigint, a safe integer, ` +
      'or an array of those',
  )
}

/** Untyped JavaScript callers may pass anything. */
function describe(input: unknown): string {
  if (input === null || input === undefined) return String(input)
  return typeof input === 'object' ? 'a nested object or list' : `a ${typeof input}`
}

/** Throws `INVALID_ARGUMENT` if the value, or an element of it, is ill-formed text. */
export function checkTexts(input: ValueInput, key: Key): void {
  if (typeof input === 'string') checkText(input, () => `the value of "${keyText(key)}"`)
  if (!isList(input)) return
  input.forEach((element, index) => {
    if (typeof element !== 'string') return
    checkText(element, () => `element ${index} of the list for "${keyText(key)}"`)
  })
}
