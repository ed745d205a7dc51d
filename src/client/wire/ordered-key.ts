/** Builds text keys whose byte order is the order of their parts. */
import { describeTyped } from '../../base/describe-value.ts'
import { RingKvError } from '../../base/errors.ts'
import { DIGITS_MAX, orderedInteger, orderedText } from '../../model/ordered-parts.ts'
import { checkText } from './texts.ts'
import { dateOf, isDateInput, type DateInput } from './times.ts'

/**
 * A part of a key for `orderedKey`: text, an integer, a date, or a partition tag. All keys with the
 * same first tag are in one partition.
 */
export type KeyPart =
  | string
  | number
  | bigint
  | DateInput
  | { readonly tag: string | number | bigint }

/** Ends every part. It sorts below everything that a part can contain, so `a` precedes `ab`. */
export const END = '#'
const YEAR_MAX = 9999

/**
 * Builds a key that sorts by its first part, then by its second, and so on: texts by code point,
 * integers by value and dates by time, to the millisecond. Use one type for each position. A tag
 * groups keys, but tags themselves have no useful order.
 *
 * Every part ends with `#`, so the key of the leading parts is the prefix of exactly the keys that
 * extend them. Text never adds a part or a tag, whatever characters it has. The encoding is stable,
 * and `decodeOrderedKey` reverses it.
 *
 * ```ts
 * orderedKey('order', 'ada', new Date(0), 42) // 'order#ada#1970-01-01T00:00:00.000Z#b42#'
 * kv.scanPage({ prefix: orderedKey('order', 'ada'), reverse: true })
 * ```
 * @throws `KEY_INVALID` for a fraction, an integer that is unsafe or has more than 26 digits, a
 *   date outside the years 0 to 9999, or any other type.
 */
export function orderedKey(...parts: readonly KeyPart[]): string {
  if (parts.length === 0) throw new RingKvError('KEY_INVALID', 'orderedKey needs at least one part')
  return parts.map((part, at) => encodePart(part, `part ${at + 1} of the key`) + END).join('')
}

function encodePart(part: unknown, what: string): string {
  if (isDateInput(part)) {
    const date = dateOf(part)
    const year = date.getUTCFullYear()
    if (year >= 0 && year <= YEAR_MAX) return date.toISOString()
    throw new RingKvError(
      'KEY_INVALID',
      `${what} must be a valid date of the years 0 to ${YEAR_MAX}`,
    )
  }
  if (typeof part !== 'object' || part === null || !('tag' in part)) return encodeScalar(part, what)
  if (part.tag === '') throw new RingKvError('KEY_INVALID', `the tag in ${what} must not be empty`)
  return `{${encodeScalar(part.tag, `the tag in ${what}`)}}`
}

function encodeScalar(part: unknown, what: string): string {
  if (typeof part === 'string') {
    checkText(part, what, 'KEY_INVALID', 'encode binary data as hex, which keeps its order')
    return orderedText(part)
  }
  if (typeof part === 'bigint' || Number.isSafeInteger(part)) {
    const encoded = orderedInteger(BigInt(part as number | bigint))
    if (encoded !== undefined) return encoded
    throw new RingKvError('KEY_INVALID', `${what} has more than ${DIGITS_MAX} digits`)
  }
  throw new RingKvError(
    'KEY_INVALID',
    `${what} must be a string, a safe integer, a bigint, a Date or { tag }, not ${describeTyped(part)}`,
  )
}
