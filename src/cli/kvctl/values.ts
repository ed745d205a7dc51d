/** Values on the command line: how arguments become values, and how values are shown. */
import { printableJson } from '../../base/printable.ts'
import { textPrefix } from '../../base/text.ts'
import { shown } from '../../base/shown.ts'
import { isList, type Scalar, type Value } from '../../client/wire/values.ts'
import { bytesOfBase64, intOfText, parseExactJson } from './exact-json.ts'
import { usageError } from './exit.ts'

type JsonScalar = string | number | { readonly int: string } | { readonly bytes: string }
export type JsonValue = JsonScalar | readonly JsonScalar[]

/** How an argument is to be read. Without any: as text. */
export interface ValueFlags {
  readonly int?: boolean
  /** Base64. */
  readonly bytes?: boolean
  readonly json?: boolean
}

/** Throws a usage error for text that is not what the flag says, or more than one flag. */
export function parseValue(text: string, flags: ValueFlags): Value {
  const chosen = [flags.int, flags.bytes, flags.json].filter((flag) => flag === true).length
  if (chosen > 1) throw usageError('give only one of --int, --bytes and --json')
  if (flags.int === true) return intOfText(text)
  if (flags.bytes === true) return bytesOfBase64(text)
  if (flags.json !== true) return text
  let json: unknown
  try {
    json = parseExactJson(text)
  } catch (error) {
    throw usageError(`--json: ${error instanceof Error ? error.message : 'malformed'}`)
  }
  return valueOfJson(json)
}

/** As `parseValue`, for a list's element. */
export function parseElement(text: string, flags: ValueFlags): Scalar {
  const value = parseValue(text, flags)
  if (isList(value)) throw usageError(`an element cannot be a list: ${text}`)
  return value
}

/** For scripts: text and integers as they are, bytes as base64, a list's elements one a line. */
export function plainValue(value: Value): string {
  return isList(value) ? value.map(plainScalar).join('\n') : plainScalar(value)
}

function plainScalar(value: Scalar): string {
  if (value instanceof Uint8Array) return Buffer.from(value).toString('base64')
  return typeof value === 'bigint' ? value.toString() : value
}

/**
 * The bytes of a value alone: those of text and of an integer's digits, too. Throws a usage error
 * for a list.
 */
export function rawValue(value: Value): Uint8Array {
  if (isList(value)) throw usageError('a list has no raw bytes: use -o json')
  return value instanceof Uint8Array ? value : Buffer.from(plainScalar(value))
}

/** For people, on one line: text in quotes, so that types can be told apart. */
export function displayValue(value: Value): string {
  if (typeof value === 'bigint') return value.toString()
  if (value instanceof Uint8Array) return `bytes(${Buffer.from(value).toString('base64')})`
  return printableJson(JSON.stringify(jsonOfValue(value)))
}

const CELL_WIDTH = 60

/** For a table: a long value is cut. */
export function valueCell(value: Value): string {
  const text = displayValue(value)
  return text.length <= CELL_WIDTH ? text : `${textPrefix(text, CELL_WIDTH - 1)}…`
}

// ---- JSON ---------------------------------------------------------------------------------------

/**
 * The value that parsed JSON means: a string, an integer, `{"bytes": base64}`, `{"int": digits}`,
 * or an array of those. Throws a usage error that says what is wrong.
 */
export function valueOfJson(json: unknown): Value {
  return Array.isArray(json) ? json.map(scalarOfJson) : scalarOfJson(json)
}

function scalarOfJson(json: unknown): Scalar {
  if (typeof json === 'string') return json
  if (typeof json === 'number') return BigInt(json)
  if (typeof json === 'object' && json !== null && Object.keys(json).length === 1) {
    const { bytes, int } = json as { bytes?: unknown; int?: unknown }
    if (typeof bytes === 'string') return bytesOfBase64(bytes)
    if (typeof int === 'string') return intOfText(int)
  }
  throw usageError(
    `${printableJson(shown(JSON.stringify(json)))} is not a value: give a string, an integer, {"bytes":"<base64>"}, or a list of those`,
  )
}

/** A value as `valueOfJson` reads it back. */
export function jsonOfValue(value: Value): JsonValue {
  return isList(value) ? value.map(jsonOfScalar) : jsonOfScalar(value)
}

function jsonOfScalar(value: Scalar): JsonScalar {
  if (typeof value === 'string') return value
  if (value instanceof Uint8Array) return { bytes: Buffer.from(value).toString('base64') }
  const number = Number(value)
  return Number.isSafeInteger(number) ? number : { int: value.toString() }
}
