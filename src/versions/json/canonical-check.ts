/**
 * Recognizes text that is canonical already, as the SDK sends it, without building anything. A
 * transaction can carry millions of tokens, and the gateway checks them in one event-loop turn.
 */
import {
  BACKSLASH,
  CLOSE_ARRAY,
  CLOSE_OBJECT,
  COLON,
  COMMA,
  endOfScalar,
  endOfString,
  fitsInt64,
  integerOf,
  numberText,
  OPEN_ARRAY,
  OPEN_OBJECT,
  QUOTE,
  stringOf,
} from './text.ts'

/** In place of an offset: the text is not canonical. */
const NO = -1
const [SPACE, MINUS, POINT, ZERO, NINE] = [0x20, 0x2d, 0x2e, 0x30, 0x39]
const SHORT_ESCAPES = new Set([...Buffer.from('"\\bfnrt')])
/** The control characters that have no short escape. */
const LONG_ESCAPE = /^u00(?:0[0-7bef]|1[0-9a-f])$/
const LITERALS = ['true', 'false', 'null']
/** Any decimal of up to this many digits is the shortest text of its double. */
const EXACT_DIGITS = 15

/** @param text well-formed UTF-8, one character per byte */
export function isCanonicalWithin(text: string, depthMax: number): boolean {
  return endOfValue(text, 0, depthMax) === text.length
}

function endOfValue(text: string, start: number, levels: number): number {
  const code = text.charCodeAt(start)
  if (code === QUOTE) return endOfCanonicalString(text, start)
  if (code === OPEN_OBJECT) return levels > 0 ? endOfObject(text, start, levels - 1) : NO
  if (code === OPEN_ARRAY) return levels > 0 ? endOfArray(text, start, levels - 1) : NO
  if (code === MINUS || isDigit(code)) return endOfNumber(text, start)
  for (const literal of LITERALS) if (text.startsWith(literal, start)) return start + literal.length
  return NO
}

function endOfArray(text: string, start: number, levels: number): number {
  if (text.charCodeAt(start + 1) === CLOSE_ARRAY) return start + 2
  let at = start
  do at = endOfValue(text, at + 1, levels)
  while (at !== NO && text.charCodeAt(at) === COMMA)
  return at !== NO && text.charCodeAt(at) === CLOSE_ARRAY ? at + 1 : NO
}

function endOfObject(text: string, start: number, levels: number): number {
  if (text.charCodeAt(start + 1) === CLOSE_OBJECT) return start + 2
  let at = start
  let previous = NO
  do {
    const name = at + 1
    at = text.charCodeAt(name) === QUOTE ? endOfCanonicalString(text, name) : NO
    if (at === NO || text.charCodeAt(at) !== COLON) return NO
    if (previous !== NO && !sortsBefore(text, previous, name)) return NO
    previous = name
    at = endOfValue(text, at + 1, levels)
  } while (at !== NO && text.charCodeAt(at) === COMMA)
  return at !== NO && text.charCodeAt(at) === CLOSE_OBJECT ? at + 1 : NO
}

/** Compares the contents of the strings at two offsets. */
function sortsBefore(text: string, one: number, other: number): boolean {
  for (let i = 1; ; i++) {
    const a = text.charCodeAt(one + i)
    const b = text.charCodeAt(other + i)
    if (a === BACKSLASH || b === BACKSLASH) return contentAt(text, one) < contentAt(text, other)
    if (a === QUOTE || b === QUOTE) return b !== QUOTE
    if (a !== b) return a < b
  }
}

function contentAt(text: string, start: number): string {
  return stringOf(text.slice(start, endOfString(text, start)))
}

function endOfCanonicalString(text: string, start: number): number {
  for (let at = start + 1; at < text.length; at++) {
    const code = text.charCodeAt(at)
    if (code === QUOTE) return at + 1
    if (code < SPACE) return NO
    if (code !== BACKSLASH) continue
    at++
    if (!SHORT_ESCAPES.has(text.charCodeAt(at)) && !LONG_ESCAPE.test(text.slice(at, at + 5)))
      return NO
  }
  return NO
}

function endOfNumber(text: string, start: number): number {
  const end = endOfScalar(text, start)
  if (isShortDecimal(text, text.charCodeAt(start) === MINUS ? start + 1 : start, end))
    return text.charCodeAt(start + 1) === ZERO && text.slice(start, end) === '-0' ? NO : end
  const given = text.slice(start, end)
  const integer = given.length <= 20 ? integerOf(given) : undefined
  if (integer !== undefined) return fitsInt64(integer) && String(integer) === given ? end : NO
  const double = Number(given)
  return Number.isFinite(double) && numberText(double) === given ? end : NO
}

/** Whether [start, end) is a few digits, with at most one point and no zero to spare. */
function isShortDecimal(text: string, start: number, end: number): boolean {
  if (end === start || end - start > EXACT_DIGITS) return false
  let point = end
  for (let at = start; at < end; at++) {
    const code = text.charCodeAt(at)
    if (code === POINT && point === end) point = at
    else if (!isDigit(code)) return false
  }
  const startsWithZero = text.charCodeAt(start) === ZERO
  if (point === start || (startsWithZero && point > start + 1)) return false
  if (point === end) return true
  // Smaller numbers have an exponent.
  if (startsWithZero && text.startsWith('000000', point + 1)) return false
  return point < end - 1 && text.charCodeAt(end - 1) !== ZERO
}

function isDigit(code: number): boolean {
  return code >= ZERO && code <= NINE
}
