/**
 * The fields of a row, the same in every input format. A field is used or rejected: dropping one
 * silently could store a value in the wrong keyspace or without its TTL.
 */
import { isRecord } from '../../../base/is-record.ts'
import { quoted } from '../../../base/printable.ts'
import { durationOf } from '../../../base/quantities.ts'
import { describeValue } from '../../../base/describe-value.ts'
import type { KeyInput } from '../../../client/index.ts'
import type { Value } from '../../../client/wire/values.ts'
import { usageError } from '../common/exit.ts'
import { parseMoment } from '../syntax/times.ts'
import { valueOfJson } from '../syntax/values.ts'

export interface LoadRow {
  readonly key: KeyInput
  readonly value: Value
  /** Absolute hybrid timestamp in microseconds; 0 means no expiry. */
  readonly expiry: number
  /** 0 means no TTL. */
  readonly ttlMs: number
  /** Undefined selects the keyspace of the command. */
  readonly keyspace: string | undefined
}

export interface RowOptions {
  readonly keyColumn?: string | undefined
  /** If set, unknown fields are ignored instead of rejected. */
  readonly valueColumn?: string | undefined
  /** The `--keyspace` of the command. */
  readonly keyspace?: string | undefined
}

export type Field = 'key' | 'value' | 'expiry' | 'ttl' | 'keyspace'
export type Fields = Partial<Record<Field, unknown>>

const OPTIONAL: readonly Field[] = ['expiry', 'ttl', 'keyspace']
/**
 * Fields that `get` and `watch` print with a row. They describe the old version and are ignored.
 */
const OUTPUT_ONLY = ['timestamp', 'author', 'context', 'clock', 'token', 'type']

/**
 * The multiplier that turns a Unix time into microseconds, by its number of digits. From 2001 to
 * 2286 seconds have 10, milliseconds 13 and microseconds 16.
 */
const MICROS_BY_DIGITS: Readonly<Record<number, number>> = { 10: 1e6, 13: 1e3, 16: 1 }

/** The field that a column or JSON key names, in any letter case; undefined = none. */
export function fieldNamed(name: string, options: RowOptions): Field | undefined {
  const { keyColumn = 'key', valueColumn = 'value' } = options
  const plain = normalized(name)
  if (plain === normalized(keyColumn)) return 'key'
  if (plain === normalized(valueColumn)) return 'value'
  return OPTIONAL.find((field) => field === plain)
}

/** Throws a usage error unless unknown fields may be ignored. */
export function checkUnused(name: string, { valueColumn }: RowOptions): void {
  if (valueColumn !== undefined) return
  throw usageError(
    `${quoted(describeValue(name))} is not one of key, value, ${OPTIONAL.join(', ')}; use --value-column to ignore other fields`,
  )
}

/** Throws a usage error for an invalid row. */
export function rowOfJson(json: unknown, options: RowOptions): LoadRow {
  if (!isRecord(json)) throw usageError('not a JSON object with "key" and "value"')
  const fields: Fields = {}
  let unused: string | undefined
  for (const [name, value] of Object.entries(json)) {
    const field = fieldNamed(name, options)
    if (field === undefined) unused ??= OUTPUT_ONLY.includes(name) ? undefined : name
    else if (field in fields) throw usageError(`"${field}" is given twice`)
    else fields[field] = value
  }
  const { keyColumn = 'key', valueColumn = 'value' } = options
  if (fields.key === undefined) throw usageError(`${quoted(keyColumn)} is missing`)
  if (fields.value === undefined) throw usageError(`${quoted(valueColumn)} is missing`)
  if (unused !== undefined) checkUnused(unused, options)
  return rowOf(keyOfJson(fields.key), valueOfJson(fields.value), fields, options)
}

/** `null` and empty text in an optional field mean that it is not set. */
export function rowOf(key: KeyInput, value: Value, fields: Fields, options: RowOptions): LoadRow {
  const expiry = expiryOf(textOf(fields, 'expiry'))
  const ttlMs = ttlOf(textOf(fields, 'ttl'))
  if (expiry > 0 && ttlMs > 0) throw usageError('specify "expiry" or "ttl", not both')
  const keyspace = textOf(fields, 'keyspace') || undefined
  if (keyspace !== undefined && keyspace !== (options.keyspace ?? keyspace)) {
    throw usageError(
      `"keyspace" is ${quoted(describeValue(keyspace))}, but --keyspace names another one`,
    )
  }
  return { key, value, expiry, ttlMs, keyspace }
}

function keyOfJson(json: unknown): KeyInput {
  if (typeof json === 'string') return json
  const key = isRecord(json) ? valueOfJson(json) : undefined
  if (key instanceof Uint8Array) return key
  throw usageError('"key" must be a string or {"bytes":"<base64>"}')
}

function textOf(fields: Fields, field: Field): string {
  const given = fields[field] ?? ''
  // The parser keeps numbers that a double could round as their digits.
  const plain = isRecord(given) ? given['int'] : given
  if (typeof plain === 'string' || typeof plain === 'number') return String(plain).trim()
  throw usageError(`"${field}" must be a string or a number, not ${describeValue(given)}`)
}

function expiryOf(text: string): number {
  if (text === '' || text === '0') return 0
  const digits = /^(\d+)(?:\.\d+)?$/.exec(text)?.[1]
  const micros =
    digits === undefined
      ? dateOf(text)
      : Math.round(Number(text) * (MICROS_BY_DIGITS[digits.length] ?? NaN))
  if (Number.isSafeInteger(micros)) return micros
  throw usageError(
    `"expiry" is ${quoted(describeValue(text))}: expected a time with a zone, such as 2030-01-31T12:00:00Z, ` +
      'or a Unix time before 2255 in seconds, milliseconds or microseconds; for a duration use "ttl"',
  )
}

/** NaN for text that is not a date with a time zone. */
function dateOf(text: string): number {
  try {
    return parseMoment(text)
  } catch {
    return NaN
  }
}

function ttlOf(text: string): number {
  if (text === '') return 0
  if (/^[1-9]\d{0,2}\.\d{3}$/.test(text)) {
    throw usageError(
      `"ttl" is ${text}, which is ambiguous: write ${text.replace('.', '')} or ${text}s`,
    )
  }
  const ttlMs = durationOf(text, 1000) ?? 0
  if (ttlMs > 0) return ttlMs
  throw usageError(
    `"ttl" is ${quoted(describeValue(text))}: expected a positive duration, such as 30m, or a number of seconds`,
  )
}

function normalized(name: string): string {
  return name.trim().toLowerCase()
}
