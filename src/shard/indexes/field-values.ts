/**
 * The order-preserving encoding of the values of indexed fields. Encodings are strings with one
 * character per byte. None is a prefix of another, so those of several fields can be concatenated.
 *
 * The order is null, false, true, numbers, strings by code point, then arrays and objects by their
 * canonical text.
 */
import { integerOf, stringOf } from '../../versions/json/text.ts'
import { escapeBytes, escapeKey } from '../rows/keys.ts'

/** An index row holds at most this many bytes of a string, an array or an object. */
export const FIELD_BYTES_MAX = 256

const TAG = {
  null: '\x01',
  false: '\x02',
  true: '\x03',
  number: '\x04',
  string: '\x05',
  container: '\x06',
} as const

/** No encoding sorts before this. */
export const BELOW_VALUES = TAG.null
/** Sorts after every encoding. */
export const ABOVE_VALUES = '\xff'

/** An integer literal with up to this many characters is exactly a double. */
const EXACT_LENGTH = 15
const REMAINDER_BIAS = 0x8000
const scratch = Buffer.alloc(10)

/**
 * @param text the canonical text of a JSON value
 * @param bytesMax truncates the value. That may make two encodings equal, but never swaps them.
 */
export function encodeField(text: string, bytesMax = Infinity): string {
  switch (text.charAt(0)) {
    case 'n':
      return TAG.null
    case 'f':
      return TAG.false
    case 't':
      return TAG.true
    case '"':
      return TAG.string + escapeKey(stringOf(text).slice(0, bytesMax))
    case '[':
    case '{':
      return TAG.container + escapeKey(text.slice(0, bytesMax))
    default:
      return TAG.number + encodeNumber(text)
  }
}

/** What the encodings of all strings begin with that start with the string `text`. */
export function encodeStringPrefix(text: string, bytesMax = Infinity): string {
  return TAG.string + escapeBytes(stringOf(text).slice(0, bytesMax))
}

/** The nearest double, followed by what rounding took from a 64-bit integer. */
function encodeNumber(text: string): string {
  const double = Number(text)
  const integer = text.length > EXACT_LENGTH ? integerOf(text) : undefined
  const remainder = integer === undefined ? 0 : Number(integer - BigInt(double))
  scratch.writeDoubleBE(Math.abs(double))
  if (double < 0) for (let at = 0; at < 8; at++) scratch[at] = ~scratch[at]! & 0x7f
  else scratch[0] = scratch[0]! | 0x80
  scratch.writeUInt16BE(REMAINDER_BIAS + remainder, 8)
  return scratch.toString('latin1')
}
