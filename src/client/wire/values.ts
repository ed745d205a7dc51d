/**
 * The SDK's values are plain JavaScript values, whose JavaScript type selects the RingKV type. This
 * module converts them to and from the wire form, and the typed form that src/versions evaluates.
 *
 * Integers are always returned as `bigint`, so that no precision is lost above 2^53; safe integers
 * are also accepted as input. A bare fraction is rejected, since it would make the type of a key
 * depend on the value of a number; `json(19.99)` stores it as a document (documents.ts).
 */
import { types } from 'node:util'
import { describeTyped } from '../../base/describe-value.ts'
import { invalid, RingKvError } from '../../base/errors.ts'
import { keyText, type Key } from '../../base/ids.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import { parseJson } from '../../versions/json/canonicalize.ts'
import { fromUtf8 } from '../../versions/json/text.ts'
import {
  documentOf,
  documentText,
  isDocument,
  Json,
  tagOf,
  type JsonDocument,
} from './documents.ts'
import { itemsOf } from './iterables.ts'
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

/** A value of any type to write: also a document, which is a plain object or `json(value)`. */
export type AnyValueInput = ValueInput | object

/** A scalar as returned by reads. Integers are always `bigint`. */
export type Scalar = string | Uint8Array | bigint
/**
 * The default type of the values that reads return: text, bytes, an integer, or a list of those. To
 * read documents, give the read a type argument, such as `Cart` or `AnyValue`.
 */
export type Value = Scalar | readonly Scalar[]

/** A value of any type as returned by reads. */
export type AnyValue = Value | JsonDocument
/** The type in which a written value is read back. */
export type Stored<Input> = Input extends ValueInput ? Value : Input

/** The name of the type of a `Value`. */
export type ValueType = 'int' | 'string' | 'bytes' | 'list'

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
export function encodeValue(input: AnyValueInput, key: Key): WireValue {
  if (typeof input === 'object' && isDocument(input))
    return { json: documentText(input, () => `the value of "${keyText(key)}"`) }
  checkTexts(input, key)
  if (Array.isArray(input))
    return { list: { elements: (input as ScalarInput[]).map(encodeScalar) } }
  return encodeScalar(input as ScalarInput)
}

/** As `encodeValue`, for the elements of a list. */
export function encodeElements(given: Iterable<ScalarInput>, key: Key): WireScalar[] {
  const elements = itemsOf('the elements of a list', given)
  checkTexts(elements, key)
  return elements.map(encodeScalar)
}

/** The amount of an increment. Throws like `toInt`. */
export function toAmount(by: bigint | number): bigint {
  if (typeof by === 'bigint' || Number.isSafeInteger(by)) return toInt(by)
  const isFraction = Number.isFinite(by) && !Number.isInteger(by)
  throw invalid(
    `the amount of an increment must be a bigint or a safe integer, not ${describeTyped(by)}` +
      (isFraction ? ': count in a smaller unit, such as cents' : ''),
  )
}

function encodeScalar(input: ScalarInput): WireScalar {
  if (typeof input === 'string') return { string: input }
  // Copied, because the request may be sent or resent after the caller has reused the array.
  if (types.isUint8Array(input)) return { bytes: Buffer.from(input) }
  return { int: toInt(input) }
}

/**
 * `undefined` for an absent value. Bytes are copied, since the wire's are views into a frame. The
 * result may be a document: the declared type is the default that programs see.
 */
export function decodeValue(encoded: WireValue | null | undefined): Value | undefined {
  if (encoded === null || encoded === undefined) return undefined
  const kind = encoded.kind ?? kindOf(encoded)
  if (kind === 'string' || kind === 'int') return encoded[kind]!
  if (kind === 'bytes') return new Uint8Array(encoded.bytes!)
  if (kind === 'list') return (encoded.list!.elements ?? []).map(decodeValue) as Scalar[]
  if (kind === 'json') return documentOf(encoded.json!) as unknown as Value
  kind satisfies undefined
  throw new RingKvError(
    'INTERNAL',
    'the server sent a value of a type that this client does not know; use a newer client',
  )
}

/** A deep copy of a decoded value. */
export function copyValue<Decoded>(value: Decoded): Decoded {
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map(copyValue) as Decoded
  if (value instanceof Json) return new Json(copyValue(value.value)) as Decoded
  if (types.isUint8Array(value)) return new Uint8Array(value) as Decoded
  // Unlike an assignment, spreading makes a member named `__proto__` an own property.
  const copy: Record<string, unknown> = { ...(value as object) }
  for (const name of Object.keys(copy)) copy[name] = copyValue(copy[name])
  return copy as Decoded
}

// ---- to typed values and back -------------------------------------------------------------------

/** Converts to the typed form used by src/versions. Bytes are not copied. Throws like `toInt`. */
export function typedValue(input: AnyValueInput): TypedValue
export function typedValue(input: AnyValueInput | undefined): TypedValue | undefined
export function typedValue(input: AnyValueInput | undefined): TypedValue | undefined {
  if (input === undefined) return undefined
  if (isDocument(input)) return parseJson(documentText(input, () => 'the document'))
  const value = input as ValueInput
  return isList(value) ? { type: 'list', value: value.map(typedScalar) } : typedScalar(value)
}

export function typedScalar(input: ScalarInput): TypedScalar {
  if (typeof input === 'string') return { type: 'string', value: input }
  if (types.isUint8Array(input)) return { type: 'bytes', value: input }
  return { type: 'int', value: toInt(input) }
}

/** Converts to the form that programs read, typed as in `decodeValue`. Bytes are not copied. */
export function untypedValue(typed: TypedValue): Value
export function untypedValue(typed: TypedValue | undefined): Value | undefined
export function untypedValue(typed: TypedValue | undefined): Value | undefined {
  if (typed === undefined) return undefined
  if (typed.type === 'json') return documentOf(fromUtf8(typed.value)) as unknown as Value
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
  throw invalid(
    `${what} is not a valid value: use a string, a Uint8Array, a bigint, a safe integer, ` +
      'or an array of those; write other JSON as a plain object or as json(value)',
  )
}

/** Untyped JavaScript callers may pass anything. */
function describe(input: unknown): string {
  if (input === null || input === undefined) return String(input)
  if (typeof input !== 'object') return `a ${typeof input}`
  const isNested = isList(input) || isDocument(input)
  return isNested ? 'a nested object or list' : `an object of type ${tagOf(input)}`
}

/** Throws `INVALID_ARGUMENT` for ill-formed text in a value, and for a missing element. */
export function checkTexts(input: AnyValueInput, key: Key): void {
  if (typeof input === 'string') checkText(input, () => `the value of "${keyText(key)}"`)
  if (!isList(input)) return
  // `forEach` and `map` would skip a hole.
  for (let index = 0; index < input.length; index++) {
    const element: unknown = input[index]
    const what = (): string => `element ${index} of the list for "${keyText(key)}"`
    if (typeof element === 'string') checkText(element, what)
    else if (element === undefined) throw invalid(`${what()} is missing`)
  }
}
