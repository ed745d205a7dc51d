/**
 * The order-preserving encoding of the values of indexed fields. Encodings are strings with one
 * character per byte. None is a prefix of another, so those of several fields can be concatenated.
 * None ends with `ff`, or has more than ten of them in a row.
 *
 * The order is null, false, true, numbers, strings by code point, arrays by their elements, objects
 * by their canonical text, and then the instants of a `time` field.
 */
import type { FieldType } from '../../model/collections.ts'
import { parseInstant } from '../../base/instant.ts'
import { fromUtf8, integerOf, stringOf } from '../json/text.ts'
import { escapeBytes, escapeKey } from '../../base/escape-key.ts'
import { endOfValue } from './document-fields.ts'

/** Objects, and strings outside a `string` field, sort by this many bytes. */
export const SORTED_BYTES = 256

const TAG = {
  null: '\x01',
  false: '\x02',
  true: '\x03',
  number: '\x04',
  string: '\x05',
  array: '\x06',
  object: '\x07',
  time: '\x08',
} as const
const ARRAY_END = '\x00'
const TEXT_END = escapeKey('')

/** No encoding sorts before this. */
export const BELOW_VALUES = TAG.null
/** Sorts after every encoding. */
export const ABOVE_VALUES = '\xff'

/** The encodings of each type are in [first, second). */
export const TYPE_RANGES = {
  null: [TAG.null, TAG.false],
  boolean: [TAG.false, TAG.number],
  number: [TAG.number, TAG.string],
  string: [TAG.string, TAG.array],
  'array or object': [TAG.array, TAG.time],
  time: [TAG.time, ABOVE_VALUES],
} as const

export type ValueType = keyof typeof TYPE_RANGES

const VALUE_TYPES = Object.keys(TYPE_RANGES) as ValueType[]
/** An integer literal with up to this many characters is exactly a double. */
const EXACT_LENGTH = 15
const REMAINDER_BIAS = 0x8000
const INSTANT_BIAS = 1n << 79n
/** The bytes of a number or an instant, after its tag. */
const FIXED_BYTES = 10
const scratch = Buffer.alloc(FIXED_BYTES)

/**
 * @param text the canonical text of a JSON value
 * @param bytesMax truncates a string or an object. That may make two encodings equal, but never
 *   swaps them.
 */
export function encodeField(text: string, type?: FieldType | null, bytesMax = Infinity): string {
  switch (text.charAt(0)) {
    case 'n':
      return TAG.null
    case 'f':
      return TAG.false
    case 't':
      return TAG.true
    case '"': {
      const content = stringOf(text)
      const instant = type === 'time' ? parseInstant(fromUtf8(content)) : undefined
      if (instant !== undefined) return TAG.time + encodeInstant(instant)
      return TAG.string + escapeKey(content.slice(0, bytesMax))
    }
    case '[':
      return encodeArray(text)
    case '{':
      return TAG.object + escapeKey(text.slice(0, bytesMax))
    default:
      return TAG.number + encodeNumber(text)
  }
}

/** The `bytesMax` of the encodings by which a field sorts. */
export function sortedBytesOf(type: FieldType | null | undefined): number {
  return type === 'string' ? Infinity : SORTED_BYTES
}

/** What the encodings of all strings begin with that start with the string `text`. */
export function encodeStringPrefix(text: string, bytesMax = Infinity): string {
  return TAG.string + escapeBytes(stringOf(text).slice(0, bytesMax))
}

/** The type of the encoding that starts at this offset. */
export function typeAt(bytes: string, start: number): ValueType {
  const tag = bytes.charAt(start)
  return VALUE_TYPES.find((type) => tag < TYPE_RANGES[type][1])!
}

/** The offset after the encoding that starts at `start`; Infinity if `bytes` end before it does. */
export function endOfEncoding(bytes: string, start: number): number {
  let at = start
  for (let depth = 0; at < bytes.length;) {
    const tag = bytes.charAt(at++)
    if (tag === TAG.array) depth++
    else if (tag === ARRAY_END) depth--
    else if (tag === TAG.number || tag === TAG.time) at += FIXED_BYTES
    else if (tag === TAG.string || tag === TAG.object) {
      const end = bytes.indexOf(TEXT_END, at)
      at = end < 0 ? Infinity : end + TEXT_END.length
    }
    if (depth <= 0 && at <= bytes.length) return at
  }
  return Infinity
}

/** What rounding to a double takes from a 64-bit integer; 0 for any other number. */
function remainderOf(text: string): number {
  const integer = text.length > EXACT_LENGTH ? integerOf(text) : undefined
  return integer === undefined ? 0 : Number(integer - BigInt(Number(text)))
}

/** The nearest double, followed by the remainder. That is doubled to make the last byte even. */
function encodeNumber(text: string): string {
  const double = Number(text)
  scratch.writeDoubleBE(Math.abs(double))
  scratch[0] = scratch[0]! | 0x80
  if (double < 0) for (let at = 0; at < 8; at++) scratch[at] = ~scratch[at]! & 0xff
  scratch.writeUInt16BE(REMAINDER_BIAS + 2 * remainderOf(text), 8)
  return scratch.toString('latin1')
}

function encodeInstant(nanoseconds: bigint): string {
  const biased = INSTANT_BIAS + 2n * nanoseconds
  scratch.writeBigUInt64BE(biased >> 16n)
  scratch.writeUInt16BE(Number(biased & 0xffffn), 8)
  return scratch.toString('latin1')
}

function encodeArray(text: string): string {
  const parts: string[] = []
  for (let at = 0; at < text.length;) {
    const char = text.charAt(at)
    const end = '[,]'.includes(char) ? at + 1 : endOfValue(text, at)
    if (char === '[') parts.push(TAG.array)
    else if (char === ']') parts.push(ARRAY_END)
    else if (char !== ',') parts.push(encodeField(text.slice(at, end)))
    at = end
  }
  return parts.join('')
}
