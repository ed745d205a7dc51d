/** Converts values from and to their command-line and JSON forms. */
import { printableJson } from '../base/printable.ts'
import { textPrefix } from '../base/text.ts'
import { describeValue } from '../base/describe-value.ts'
import { isList, type Scalar, type Value, type ValueType } from '../client/wire/values.ts'
import { bytesOfBase64, intOfText, parseExactJson } from './exact-json.ts'
import { usageError } from '../base/exit.ts'

type JsonScalar = string | number | { readonly int: string } | { readonly bytes: string }
export type JsonValue = JsonScalar | readonly JsonScalar[]

/** The flags that select an argument's type. The default is text. */
export interface ValueFlags {
  readonly int?: boolean
  /** Base64. */
  readonly bytes?: boolean
  readonly json?: boolean
}

/** Throws a usage error if the text does not match the flag, or if several flags are set. */
export function parseValue(text: string, flags: ValueFlags): Value {
  const chosen = [flags.int, flags.bytes, flags.json].filter((flag) => flag === true).length
  if (chosen > 1) throw usageError('specify only one of --int, --bytes and --json')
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

/** Like `parseValue`, for a list element. */
export function parseElement(text: string, flags: ValueFlags): Scalar {
  const value = parseValue(text, flags)
  if (isList(value)) throw usageError(`an element cannot be a list: ${text}`)
  return value
}

/** Formats for scripts: text and integers verbatim, bytes as base64, one list element per line. */
export function plainValue(value: Value): string {
  return isList(value) ? value.map(plainScalar).join('\n') : plainScalar(value)
}

function plainScalar(value: Scalar): string {
  if (value instanceof Uint8Array) return Buffer.from(value).toString('base64')
  return typeof value === 'bigint' ? value.toString() : value
}

/** The raw bytes of a value, or of its text or decimal digits. Throws a usage error for a list. */
export function rawValue(value: Value): Uint8Array {
  if (isList(value)) throw usageError('a list has no raw bytes: use -o json')
  return value instanceof Uint8Array ? value : Buffer.from(plainScalar(value))
}

/** Formats on one line for display. Text is quoted, so that types can be distinguished. */
export function displayValue(value: Value): string {
  if (typeof value === 'bigint') return value.toString()
  if (value instanceof Uint8Array) return `bytes(${Buffer.from(value).toString('base64')})`
  return printableJson(JSON.stringify(jsonOfValue(value)))
}

const CELL_WIDTH = 60

/** Formats for a table cell, truncating long values. */
export function valueCell(value: Value): string {
  const text = displayValue(value)
  return text.length <= CELL_WIDTH ? text : `${textPrefix(text, CELL_WIDTH - 1)}…`
}

// ---- JSON ---------------------------------------------------------------------------------------

/**
 * Converts parsed JSON into a value: a string, an integer, `{"bytes": base64}`, `{"int": digits}`,
 * or an array of those. Throws a usage error for anything else.
 */
export function valueOfJson(json: unknown): Value {
  return readJson(json, VALUE_READERS)
}

/** Returns undefined if the JSON is not a form of the reader's type. */
type JsonReader = (json: unknown) => Value | undefined

const JSON_READERS: Readonly<Record<ValueType, JsonReader>> = {
  string: (json) => (typeof json === 'string' ? json : undefined),
  int: (json) => (typeof json === 'number' ? BigInt(json) : tagged(json, 'int', intOfText)),
  bytes: (json) => tagged(json, 'bytes', bytesOfBase64),
  list: (json) =>
    Array.isArray(json) ? json.map((each) => readJson(each, SCALAR_READERS) as Scalar) : undefined,
}
const VALUE_READERS = Object.values(JSON_READERS)
const SCALAR_READERS = [JSON_READERS.string, JSON_READERS.int, JSON_READERS.bytes]

function tagged(json: unknown, tag: string, parse: (text: string) => Scalar): Scalar | undefined {
  const text = (json as Record<string, unknown> | null | undefined)?.[tag]
  return typeof text === 'string' && Object.keys(json!).length === 1 ? parse(text) : undefined
}

function readJson(json: unknown, readers: readonly JsonReader[]): Value {
  for (const read of readers) {
    const value = read(json)
    if (value !== undefined) return value
  }
  throw usageError(
    `${printableJson(describeValue(JSON.stringify(json)))} is not a value: expected a string, an integer, {"bytes":"<base64>"}, or a list of those`,
  )
}

/** The inverse of `valueOfJson`. */
export function jsonOfValue(value: Value): JsonValue {
  return isList(value) ? value.map(jsonOfScalar) : jsonOfScalar(value)
}

function jsonOfScalar(value: Scalar): JsonScalar {
  if (typeof value === 'string') return value
  if (value instanceof Uint8Array) return { bytes: Buffer.from(value).toString('base64') }
  const number = Number(value)
  return Number.isSafeInteger(number) ? number : { int: value.toString() }
}
