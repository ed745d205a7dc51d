/**
 * Lossless JSON parsing for 64-bit integers, plus strict parsers for integers and base64. JSON
 * allows any number, but `JSON.parse` rounds those that a double cannot represent. See values.ts
 * for the JSON form of values.
 */
import { isUtf8 } from 'node:buffer'
import { keyBytes } from '../base/ids.ts'
import { quoted } from '../base/printable.ts'
import { toKeyBound, type KeyInput } from '../client/wire/keys.ts'
import { describeValue } from '../base/describe-value.ts'
import { usageError } from '../base/exit.ts'
import { INT_MAX, INT_MIN } from '../versions/value.ts'

/** The start of a string, a bracket, or a number. */
const TOKEN = /["[\]{}]|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/g
/** An integer that a double represents exactly. */
const SMALL_INTEGER = /^-?\d{1,15}$/
const DEPTH_MAX = 32

/**
 * Parses JSON text; numbers that `JSON.parse` could round come out as `{ int: digits }`. Throws
 * `SyntaxError`, also for nesting beyond 32 levels.
 */
export function parseExactJson(text: string): unknown {
  let exact = ''
  let copied = 0
  let depth = 0
  TOKEN.lastIndex = 0
  for (let match = TOKEN.exec(text); match !== null; match = TOKEN.exec(text)) {
    const [token] = match
    if (token === '"') TOKEN.lastIndex = endOfString(text, TOKEN.lastIndex)
    else if (token === '[' || token === '{') depth++
    else if (token === ']' || token === '}') depth--
    else if (!SMALL_INTEGER.test(token)) {
      exact += `${text.slice(copied, match.index)}{"int":"${token}"}`
      copied = TOKEN.lastIndex
    }
    if (depth > DEPTH_MAX)
      throw new SyntaxError(`nested too deeply: the limit is ${DEPTH_MAX} levels`)
  }
  return JSON.parse(exact + text.slice(copied))
}

/**
 * The offset after the closing quote. A regular expression would overflow its stack on long text.
 */
function endOfString(text: string, from: number): number {
  for (let quote = text.indexOf('"', from); quote >= 0; quote = text.indexOf('"', quote + 1)) {
    let before = quote - 1
    while (text[before] === '\\') before--
    if ((quote - before) % 2 === 1) return quote + 1
  }
  return text.length
}

/** Throws a usage error unless the text is an integer in the signed 64-bit range. */
export function intOfText(text: string): bigint {
  if (!/^[+-]?\d+$/.test(text)) throw usageError(`${quoted(describeValue(text))} is not an integer`)
  // Converting millions of digits would take minutes.
  const value = /[1-9]\d{19}/.test(text) ? undefined : BigInt(text.replace('+', ''))
  if (value === undefined || value < INT_MIN || value > INT_MAX) {
    throw usageError(`${describeValue(text)} does not fit a signed 64-bit integer`)
  }
  return value
}

/**
 * Decodes base64 in either alphabet, with or without padding. Throws a usage error for invalid
 * text, where `Buffer` would silently skip unknown characters.
 */
export function bytesOfBase64(text: string): Uint8Array {
  const bytes = Buffer.from(text, 'base64')
  const padded = bytes.toString('base64')
  const given = text.replaceAll('-', '+').replaceAll('_', '/')
  if (given === padded || given === padded.replaceAll('=', '')) return Uint8Array.from(bytes)
  throw usageError(`${quoted(describeValue(text))} is not base64`)
}

/** The JSON form of a key: a string, or `{"bytes": base64}` if it is not valid UTF-8. */
export function jsonOfKey(key: KeyInput): string | { readonly bytes: string } {
  const bytes = keyBytes(toKeyBound(key, 'the key'))
  return isUtf8(bytes) ? bytes.toString('utf8') : { bytes: bytes.toString('base64') }
}
