/** Converts values from and to their command-line and JSON forms. */
import { printableJson } from '../base/printable.ts'
import { runToCompletion } from '../base/sliced.ts'
import { textPrefix } from '../base/text.ts'
import { messageOf } from '../base/message-of.ts'
import {
  documentOf,
  isDocument,
  Json,
  rootOf,
  stringifyExactly,
  type JsonData,
  type JsonDocument,
} from '../client/wire/documents.ts'
import { decodeValue, isList, type AnyValue, type Scalar } from '../client/wire/values.ts'
import { parseJson } from '../versions/json/canonicalize.ts'
import { NotationReader } from '../versions/json/notation.ts'
import { fromUtf8 } from '../versions/json/text.ts'
import { bytesOfBase64, checkJson, intOfText, orUsageError } from './exact-json.ts'
import { usageError } from '../base/exit.ts'

type JsonScalar = string | number | { readonly int: string } | { readonly bytes: string }
export type JsonValue = JsonScalar | readonly JsonScalar[] | { readonly json: JsonData }

/** The flags that select an argument's type. The default is text. */
export interface ValueFlags {
  readonly text?: boolean
  readonly int?: boolean
  /** Base64. */
  readonly bytes?: boolean
  /** The notation of `valueOfJson`. */
  readonly json?: boolean
  /** Any JSON, as a document. */
  readonly document?: boolean
}

/** Throws a usage error if the text does not match the flag, or if several flags are set. */
export function parseValue(text: string, flags: ValueFlags): AnyValue {
  if (typesOf(flags).length > 1)
    throw usageError(`specify only one of ${typesOf(flags).join(' and ')}`)
  if (flags.document === true) return parseDocument(text)
  if (flags.int === true) return intOfText(text)
  if (flags.bytes === true) return bytesOfBase64(text)
  if (flags.json !== true) return text
  try {
    checkJson(text)
  } catch (error) {
    throw usageError(`--json: ${messageOf(error)}`)
  }
  return valueOfJson(text.trim())
}

export function statesType(flags: ValueFlags): boolean {
  return typesOf(flags).length > 0
}

function typesOf(flags: ValueFlags): string[] {
  const names = ['text', 'int', 'bytes', 'json', 'document'] as const
  return names.filter((name) => flags[name] === true).map((name) => `--${name}`)
}

/** Like `parseValue`, for a list element. */
export function parseElement(text: string, flags: ValueFlags): Scalar {
  const value = parseValue(text, flags)
  if (isList(value)) throw usageError(`an element cannot be a list: ${text}`)
  if (isDocument(value)) throw usageError(`an element cannot be a document: ${text}`)
  return value
}

/**
 * Formats for scripts: text and integers verbatim, bytes as base64, one list element per line, and
 * a document as JSON.
 */
export function plainValue(value: AnyValue): string {
  if (isDocument(value)) return printableJson(stringifyExactly(rootOf(value)))
  return isList(value) ? value.map(plainScalar).join('\n') : plainScalar(value)
}

function plainScalar(value: Scalar): string {
  if (value instanceof Uint8Array) return Buffer.from(value).toString('base64')
  return typeof value === 'bigint' ? value.toString() : value
}

/** The raw bytes of a value, or of its text, digits or JSON. Throws a usage error for a list. */
export function rawValue(value: AnyValue): Uint8Array {
  if (isList(value)) throw usageError('a list has no raw bytes: use -o json')
  return value instanceof Uint8Array ? value : Buffer.from(plainValue(value))
}

/** Formats on one line for display. Text is quoted, so that types can be distinguished. */
export function displayValue(value: AnyValue): string {
  if (isDocument(value))
    return value instanceof Json ? `json(${plainValue(value)})` : plainValue(value)
  if (typeof value === 'bigint') return value.toString()
  if (value instanceof Uint8Array) return `bytes(${Buffer.from(value).toString('base64')})`
  return printableJson(JSON.stringify(jsonOfValue(value)))
}

const CELL_WIDTH = 60

/** Formats for a table cell, truncating long values. */
export function valueCell(value: AnyValue): string {
  const text = displayValue(value)
  return text.length <= CELL_WIDTH ? text : `${textPrefix(text, CELL_WIDTH - 1)}…`
}

// ---- JSON ---------------------------------------------------------------------------------------

/** The cluster checks the sizes. */
const NOTATION = { valueBytes: Infinity, transactionBytes: Infinity }

/** Reads valid, trimmed JSON in the notation. Throws a usage error for an invalid value. */
export function valueOfJson(text: string): AnyValue {
  return orUsageError(() => decodeValue(runToCompletion(new NotationReader(NOTATION).value(text)))!)
}

/** Parses any JSON as a document. Throws a usage error that names the path of a problem. */
export function parseDocument(text: string, envelope = 0): JsonDocument {
  return orUsageError(() => documentOf(fromUtf8(parseJson(text, { envelope }).value)))
}

/** The inverse of `valueOfJson`. Write it with `stringifyExactly`. */
export function jsonOfValue(value: AnyValue): JsonValue {
  if (isDocument(value)) return { json: rootOf(value) }
  return isList(value) ? value.map(jsonOfScalar) : jsonOfScalar(value)
}

function jsonOfScalar(value: Scalar): JsonScalar {
  if (typeof value === 'string') return value
  if (value instanceof Uint8Array) return { bytes: Buffer.from(value).toString('base64') }
  const number = Number(value)
  return Number.isSafeInteger(number) ? number : { int: value.toString() }
}
