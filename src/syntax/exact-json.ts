/**
 * Takes JSON apart without converting its numbers, which `JSON.parse` would round. Also has strict
 * parsers for integers and base64. See values.ts for the JSON form of values.
 */
import { isUtf8 } from 'node:buffer'
import { keyBytes } from '../base/ids.ts'
import { quoted } from '../base/printable.ts'
import { toKeyBound, type KeyInput } from '../client/wire/keys.ts'
import { describeValue } from '../base/describe-value.ts'
import { usageError } from '../base/exit.ts'
import { DEPTH_MAX, endOfString } from '../versions/json/text.ts'
import { INT_MAX, INT_MIN } from '../versions/value.ts'

/** The start of a string, a bracket, or a separator. */
const STRUCTURE = /["[\]{},:]/g
/** Nesting up to this depth is left to the parser of documents, whose error names the path. */
const DEPTH_PARSED_MAX = 1000

/** Throws `SyntaxError` unless the text is JSON. */
export function checkJson(text: string): void {
  // `JSON.parse` would spend seconds and gigabytes on millions of brackets.
  let depth = 0
  STRUCTURE.lastIndex = 0
  while (text.length > DEPTH_PARSED_MAX && STRUCTURE.test(text)) {
    const at = STRUCTURE.lastIndex - 1
    const token = text[at]
    if (token === '"') STRUCTURE.lastIndex = endOfString(text, at)
    else if (token === ']' || token === '}') depth--
    else if ((token === '[' || token === '{') && ++depth > DEPTH_PARSED_MAX) {
      throw new SyntaxError(`nested too deeply: the limit is ${DEPTH_MAX} levels`)
    }
  }
  JSON.parse(text)
}

/**
 * The text of each element of an array, or of each name and value of an object in turn. `text`
 * must be valid JSON, without surrounding whitespace.
 */
export function partsOfJson(text: string): string[] {
  const parts: string[] = []
  let start = 1
  let depth = 0
  STRUCTURE.lastIndex = 0
  for (let match = STRUCTURE.exec(text); match !== null; match = STRUCTURE.exec(text)) {
    const [token] = match
    if (token === '"') STRUCTURE.lastIndex = endOfString(text, match.index)
    else if (token === '[' || token === '{') depth++
    else {
      if (depth === 1) {
        parts.push(text.slice(start, match.index).trim())
        start = match.index + 1
      }
      if (token === ']' || token === '}') depth--
    }
  }
  return parts[0] === '' ? [] : parts
}

/** The name and the text of each member of an object, in order. `text` is as for `partsOfJson`. */
export function membersOfJson(text: string): [name: string, text: string][] {
  const parts = partsOfJson(text)
  const members: [string, string][] = []
  for (let i = 0; i < parts.length; i += 2)
    members.push([JSON.parse(parts[i]!) as string, parts[i + 1]!])
  return members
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
