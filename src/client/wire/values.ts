/**
 * Values as a program sees them (docs/design/04-versions-and-conflicts.md "Values"): plain
 * JavaScript values, whose own types tell which type is meant. They are translated here, to the
 * form on the wire and to the typed form that src/versions evaluates.
 *
 * An int is a `bigint` in every answer, so that nothing is lost above 2^53; safe integers are
 * accepted where a value is given. Fractions are refused: RingKV has no floating-point type, and
 * rounding silently would be worse than an error.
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

/** What can be given for one element: text, bytes, or an integer in the signed 64-bit range. */
export type ScalarInput = string | Uint8Array | bigint | number
/** What can be given for a value: a scalar, or a list of scalars (mixed types are allowed). */
export type ValueInput = ScalarInput | readonly ScalarInput[]

/** One element of a list as it is read. */
export type Scalar = string | Uint8Array | bigint
/** A value as it is read: text, bytes, integer, or a list of those. */
export type Value = Scalar | readonly Scalar[]

export type ValueType = TypedValue['type']

export type WireScalar = wire.Scalar.$Properties
export type WireValue = wire.Value.$Properties

/** Whether it is a list: `Array.isArray` does not tell the compiler, since lists are read-only. */
export function isList<Input>(input: Input): input is Extract<Input, readonly unknown[]> {
  return Array.isArray(input)
}

// ---- to the wire and back -----------------------------------------------------------------------

/**
 * Throws `INVALID_ARGUMENT` for a fraction or text that is not well-formed, `OVERFLOW` for an
 * integer beyond 64 bits. `key` is named in the error.
 */
export function encodeValue(input: ValueInput, key: Key): WireValue {
  if (isList(input)) return { list: { elements: encodeElements(input, key) } }
  checkTexts(input, key)
  return encodeScalar(input)
}

/** As `encodeValue`, for the elements of a list. */
export function encodeElements(elements: readonly ScalarInput[], key: Key): WireScalar[] {
  checkTexts(elements, key)
  return elements.map(encodeScalar)
}

function encodeScalar(input: ScalarInput): WireScalar {
  if (typeof input === 'string') return { string: input }
  // The request may be sent later, or again, when its caller has filled the array anew.
  if (input instanceof Uint8Array) return { bytes: Buffer.from(input) }
  return { int: toInt(input) }
}

/** `undefined` for an absent value. Bytes are copied, since the wire's are views into a frame. */
export function decodeValue(encoded: WireValue | null | undefined): Value | undefined {
  if (encoded === null || encoded === undefined) return undefined
  if (encoded.list !== null && encoded.list !== undefined) {
    return (encoded.list.elements ?? []).map(decodeScalar)
  }
  return decodeScalar(encoded)
}

function decodeScalar(encoded: Omit<WireScalar, 'kind'>): Scalar {
  if (encoded.string !== null && encoded.string !== undefined) return encoded.string
  if (encoded.int !== null && encoded.int !== undefined) return encoded.int
  if (encoded.bytes !== null && encoded.bytes !== undefined) return new Uint8Array(encoded.bytes)
  throw new RingKvError(
    'INTERNAL',
    'the server sent a value of a type that this client does not know; use a newer client',
  )
}

// ---- to the rules of values and back ------------------------------------------------------------

/**
 * The value with its type, as src/versions takes it. Bytes are not copied. Throws as `toInt` does.
 */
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

/** As a program reads it. Bytes are not copied. */
export function untypedValue(typed: TypedValue): Value
export function untypedValue(typed: TypedValue | undefined): Value | undefined
export function untypedValue(typed: TypedValue | undefined): Value | undefined {
  if (typed === undefined) return undefined
  return typed.type === 'list' ? typed.value.map(({ value }) => value) : typed.value
}

// ---- checks -------------------------------------------------------------------------------------

/**
 * The input as a `bigint`. Throws `INVALID_ARGUMENT` for a fraction or an input that is no value,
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
  const what = typeof input === 'number' ? `the number ${input}` : `a ${describe(input)}`
  throw new RingKvError(
    'INVALID_ARGUMENT',
    `${what} is no value: give a string, a Uint8Array, a bigint, a safe integer, or an array of those`,
  )
}

/** Programs without types may give anything. */
function describe(input: unknown): string {
  if (input === null) return 'null'
  return typeof input === 'object' ? 'nested object or list' : typeof input
}

/** Throws `INVALID_ARGUMENT` for a text that is not well-formed, in a value or list of the key. */
export function checkTexts(input: ValueInput, key: Key): void {
  if (typeof input === 'string') checkText(input, () => `the value of "${keyText(key)}"`)
  if (!isList(input)) return
  input.forEach((element, index) => {
    if (typeof element !== 'string') return
    checkText(element, () => `element ${index} of the list for "${keyText(key)}"`)
  })
}
