/**
 * The readers of JSON and of its notation for values (src/versions/json/notation.ts), for
 * commands: they run to the end at once, and throw usage errors.
 */
import { isUtf8 } from 'node:buffer'
import { usageError } from '../base/exit.ts'
import { keyBytes } from '../base/ids.ts'
import { messageOf } from '../base/message-of.ts'
import { runToCompletion } from '../base/sliced.ts'
import { toKeyBound, type KeyInput } from '../client/wire/keys.ts'
import * as notation from '../versions/json/notation.ts'
import { JsonReader, parseLeaf } from '../versions/json/reader.ts'
import { DEPTH_MAX } from '../versions/json/text.ts'

/** Nesting up to this depth is left to the parser of documents, whose error names the path. */
const DEPTH_PARSED_MAX = 1000

export function orUsageError<Result>(read: () => Result): Result {
  try {
    return read()
  } catch (error) {
    throw usageError(messageOf(error))
  }
}

/** Throws unless the text is JSON. `JSON.parse` would take gigabytes for millions of brackets. */
export function checkJson(text: string): void {
  if (text.length <= DEPTH_PARSED_MAX) return void JSON.parse(text)
  const reader = new JsonReader(text)
  const check = (depth: number): void => {
    const first = reader.peek()
    if (first !== '{' && first !== '[') return void parseLeaf(reader.leaf())
    if (depth > DEPTH_PARSED_MAX)
      throw new SyntaxError(`nested too deeply: the limit is ${DEPTH_MAX} levels`)
    const close = first === '{' ? '}' : ']'
    for (let more = reader.open(close); more; more = reader.next(close)) {
      if (first === '{') reader.name()
      check(depth + 1)
    }
  }
  check(1)
  reader.end()
}

export function isJson(text: string): boolean {
  try {
    checkJson(text)
    return true
  } catch {
    return false
  }
}

/** The name and the text of each member, in order. @param text a valid JSON object, trimmed */
export function membersOfJson(text: string): [name: string, text: string][] {
  const reader = new JsonReader(text)
  const members: [string, string][] = []
  for (let more = reader.open('}'); more; more = reader.next('}'))
    members.push([reader.name(), runToCompletion(reader.raw())])
  return members
}

/** The text of each element. @param text a valid JSON array, trimmed */
export function elementsOfJson(text: string): string[] {
  const reader = new JsonReader(text)
  const elements: string[] = []
  for (let more = reader.open(']'); more; more = reader.next(']'))
    elements.push(runToCompletion(reader.raw()))
  return elements
}

export function intOfText(text: string): bigint {
  return orUsageError(() => notation.intOf(text))
}

export function bytesOfBase64(text: string): Uint8Array {
  return new Uint8Array(orUsageError(() => notation.bytesOfBase64(text)))
}

/** The JSON form of a key: a string, or `{"bytes": base64}` if it is not valid UTF-8. */
export function jsonOfKey(key: KeyInput): string | { readonly bytes: string } {
  const bytes = keyBytes(toKeyBound(key, 'the key'))
  return isUtf8(bytes) ? bytes.toString('utf8') : { bytes: bytes.toString('base64') }
}
