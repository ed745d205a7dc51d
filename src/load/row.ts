/**
 * The fields of a row, the same in every input format. A field is used, or ignored by an
 * option: dropping one could lose data, or store a value without its TTL.
 */
import { systemClock } from '../base/clock.ts'
import { isRecord } from '../base/is-record.ts'
import { quoted } from '../base/printable.ts'
import { durationOf } from '../base/quantities.ts'
import { describeValue } from '../base/describe-value.ts'
import type { KeyInput } from '../client/index.ts'
import type { AnyValue } from '../client/wire/values.ts'
import { usageError } from '../base/exit.ts'
import { parseMoment } from '../syntax/times.ts'
import { elementsOfJson, membersOfJson } from '../syntax/exact-json.ts'
import { checkValueSize } from '../syntax/value-size.ts'
import { parseDocument, valueOfJson } from '../syntax/values.ts'
import { pathOf, pointerOf } from '../versions/json/text.ts'
import { checkAccepted, OptionNeeded, READINGS, type AcceptOptions } from './ambiguity.ts'
import { consulValue } from './consul.ts'
import { plainJson } from './extended-json.ts'
import {
  describeKeyColumns,
  keyChoicesOf,
  keyColumnsOf,
  keyOfParts,
  type KeyOptions,
} from './row-keys.ts'
import { objectText, type Member } from './target-collection.ts'
import { wrappedRecords } from './wrapper.ts'

export interface LoadRow {
  readonly key: KeyInput
  readonly value: AnyValue
  /** Absolute hybrid timestamp in microseconds; 0 means no expiry. */
  readonly expiry: number
  /** 0 means no TTL. */
  readonly ttlMs: number
  /** Undefined selects the keyspace of the command. */
  readonly keyspace: string | undefined
}

export interface RowOptions extends AcceptOptions, KeyOptions {
  /** If set, unknown fields are ignored. */
  readonly valueColumn?: string | undefined
  /** Fields to ignore, even `ttl`, `expiry` and `keyspace`. An unnamed column has its number. */
  readonly ignoreColumn?: readonly string[] | undefined
  /** Whether the value is the whole row, as a document. */
  readonly wholeRow?: boolean | undefined
  /** Whether every value is a document, even a string, an integer or an array of those. */
  readonly document?: boolean
  /** Receives the same text for every row that a warning applies to. */
  readonly warn?: (text: string) => void
  /** Whether JSON values are in Consul's encoding. */
  readonly isConsul?: boolean
  /** The `--keyspace` of the command. */
  readonly keyspace?: string | undefined
}

type OptionalField = 'expiry' | 'ttl' | 'keyspace'
export type Field = 'key' | 'value' | OptionalField
export type Fields = Partial<Record<Field, string>>
/** Returns the text of a field, or empty text if it is not set. */
type FieldText = (field: Field) => string

export const OPTIONAL: readonly Field[] = ['expiry', 'ttl', 'keyspace']
/**
 * Fields that `get` and `watch` print with a row. They describe the old version and are ignored.
 */
const OUTPUT_ONLY = ['timestamp', 'author', 'context', 'clock', 'token', 'type', 'trace']
/** The same for Consul's HTTP API, in lower case. */
const CONSUL_ONLY = ['createindex', 'modifyindex', 'lockindex', 'session']

/** Bounds the arrays and objects that are parsed in place of a key, a time or a keyspace. */
const FIELD_BYTES_MAX = 1 << 16
/** Matches valid JSON that is a number. */
const NUMBER = /^-?\d/
/** The `TTL` and `EXPIRETIME` that Redis gives a key without an expiry. */
const PERMANENT = /^-1(?:[.,]0+)?$/
/** The `TTL` that Redis gives a key that has expired while the dump was written. */
const GONE = /^-2(?:[.,]0+)?$/
const FRACTION_NOTICE =
  'a fraction is stored as a document, but a whole number as an integer; --document stores every value as a document'

/**
 * The multiplier that turns a Unix time into microseconds, by its number of digits. From 2001 to
 * 2286 seconds have 10, milliseconds 13 and microseconds 16.
 */
const MICROS_BY_DIGITS: Readonly<Record<number, number>> = { 10: 1e6, 13: 1e3, 16: 1 }

/** The field that a column or JSON key names, in any letter case; undefined = none. */
export function fieldNamed(name: string, options: RowOptions): Field | undefined {
  const { valueColumn = 'value' } = options
  const plain = normalized(name)
  if (isAmong(name, keyColumnsOf(options))) return 'key'
  if (options.wholeRow === true) return undefined
  if (plain === normalized(valueColumn)) return 'value'
  return isIgnored(name, options) ? undefined : OPTIONAL.find((field) => field === plain)
}

export function isIgnored(name: string, { ignoreColumn }: RowOptions): boolean {
  return isAmong(name, ignoreColumn)
}

export function isAmong(name: string, names: readonly string[] = []): boolean {
  return names.some((each) => normalized(each) === normalized(name))
}

/** Stops the load at a field whose content would not be stored, unless the options say so. */
export function checkUnused(name: string, options: RowOptions): void {
  if (options.valueColumn !== undefined || isIgnored(name, options)) return
  const shown = quoted(describeValue(name))
  const consul =
    normalized(name) === 'flags' && options.isConsul !== true
      ? '; for rows from Consul, use --format consul'
      : ''
  throw new OptionNeeded(
    `the field ${shown} would be lost: drop it with --ignore-column ${shown}, drop all other fields with --value-column, or keep them with --whole-row${consul}`,
  )
}

/**
 * Throws a usage error for an invalid row.
 * @param text valid JSON, trimmed
 * @param number counts the rows from 1
 */
export function rowOfJson(
  text: string,
  options: RowOptions,
  number: number,
  bytesMax?: number,
): LoadRow {
  if (!text.startsWith('{')) throw usageError('not a JSON object with "key" and "value"')
  // A row may also be too large by the number of its fields.
  if (options.wholeRow === true && options.ignoreColumn === undefined)
    checkValueSize(text, bytesMax)
  const all = membersOfJson(text)
  if (options.wholeRow === true)
    return wholeRowOf(all, keyAmong(all, options, number), false, options, bytesMax)
  const members = new Map(all)
  const fields: Fields = {}
  const unused: string[] = []
  const { valueColumn = 'value' } = options
  const spellings = [...keyColumnsOf(options), valueColumn, ...OPTIONAL]
  const used = new Set<string>()
  for (const [name, member] of members) {
    const field = fieldNamed(name, options)
    const exact = field === undefined ? name : spellings.find((it) => isAmong(name, [it]))!
    // Beside "key", "Key" is an extra field.
    if (field === undefined || (name !== exact && members.has(exact))) unused.push(name)
    else if (used.has(exact)) throw usageError(`"${field}" is given twice`)
    else {
      used.add(exact)
      fields[field] = member
    }
  }
  const key = keyAmong([...members], options, number)
  if (fields.value === undefined) {
    const advice = wrappedRecords(all)?.problem.concat(', or use --whole-row')
    throw usageError(
      `${quoted(valueColumn)} is missing; ${advice ?? '--whole-row stores the row as a document'}`,
    )
  }
  const { isConsul = false } = options
  const isOutput =
    members.has('timestamp') &&
    members.has('author') &&
    (members.has('context') || members.has('token'))
  for (const name of unused) {
    const text = members.get(name)
    if (isAmong(pointerOf([name]), keyColumnsOf(options))) continue
    if (text === 'null' || text === '""' || (isOutput && OUTPUT_ONLY.includes(name))) continue
    const isUnsetFlags = normalized(name) === 'flags' && text === '0'
    if (!isConsul || !(isUnsetFlags || isAmong(name, CONSUL_ONLY))) checkUnused(name, options)
  }
  const value = isConsul ? consulValue(fields.value) : valueOfField(fields.value, options, bytesMax)
  return rowOf(key, value, (field) => textOfJson(field, fields[field]), options)
}

/** @param text valid JSON, trimmed. Throws a usage error for an invalid value. */
export function valueOfField(text: string, options: RowOptions, bytesMax?: number): AnyValue {
  checkValueSize(text, bytesMax)
  if (options.document === true) return parseDocument(text)
  const value = valueOfJson(text)
  warnOfFraction(text, value, options)
  return value
}

/** Among prices in the notation, 20 would become an integer and 19.99 a document. */
export function warnOfFraction(text: string, value: AnyValue, { warn }: RowOptions): void {
  if (NUMBER.test(text) && typeof value !== 'bigint') warn?.(FRACTION_NOTICE)
}

/** Stores all fields as one document. None of them sets a TTL or a keyspace. */
export function wholeRowOf(
  members: readonly Member[],
  key: KeyInput,
  isCsv: boolean,
  options: RowOptions,
  bytesMax: number | undefined,
): LoadRow {
  const { target } = options
  const stored = members
    .filter(([name]) => !isIgnored(name, options))
    .map(([name, json]): Member => [name, target && json ? plainJson(json, name, options) : json])
  const text = objectText(target && isCsv ? target.nested(stored) : stored)
  checkValueSize(text, bytesMax)
  const row = plainRow(target?.keyOf(key, options) ?? key, parseDocument(text))
  target?.check(row.value, isCsv)
  return row
}

/** Throws a usage error if the members of a JSON row have no valid key. */
export function keyAmong(
  members: readonly (readonly [string, string])[],
  options: RowOptions,
  number = 0,
): KeyInput {
  for (const names of keyChoicesOf(options)) {
    const texts = names.map((name) => fieldAt(members, name))
    if (texts.includes(undefined)) continue
    if (
      options.target &&
      names.join() === 'key' &&
      new Map(members).get('value')?.startsWith('{"json":')
    )
      throw usageError(
        'this row is from a dump and has its whole key: load it without --collection',
      )
    const parts = names.map((name, at) => keyPartOf(texts[at]!, name, options))
    return keyOfParts(parts, number, options)
  }
  throw missingKey(members, options)
}

/** The JSON of the member with this name, or else of the field at this JSON Pointer. */
function fieldAt(
  members: readonly (readonly [string, string])[],
  name: string,
): string | undefined {
  const named = memberNamed(members, name)
  const [first, ...steps] = pathOf(name) ?? []
  if (named !== undefined || first === undefined) return named
  return steps.reduce(childOf, memberNamed(members, first))
}

function childOf(text: string | undefined, step: string): string | undefined {
  if (text?.startsWith('{') === true) return memberNamed(membersOfJson(text), step)
  const isElement = text?.startsWith('[') === true && /^(?:0|[1-9]\d*)$/.test(step)
  return isElement ? elementsOfJson(text)[Number(step)] : undefined
}

/** The exact spelling is preferred to another letter case. */
function memberNamed(
  members: readonly (readonly [string, string])[],
  wanted: string,
): string | undefined {
  const exact = members.find(([name]) => name === wanted)
  return (exact ?? members.find(([name]) => isAmong(name, [wanted])))?.[1]
}

function keyPartOf(text: string, name: string, options: RowOptions): KeyInput {
  const id = options.target ? plainJson(text, name, options) : text
  if (options.target && /^\{\s*"\$/.test(id))
    throw usageError(
      `${quoted(name)} has a type without a text form; name another field with --key-column`,
    )
  return options.wholeRow === true && NUMBER.test(id) ? storedNumber(id) : keyOfJson(id, name)
}

/**
 * The part of a whole row's key that a CSV cell gives: the value of its field, as text.
 * @param json the field; undefined if it is left out
 */
export function keyPartOfCell(
  cell: string,
  json: string | undefined,
  name: string,
  options: RowOptions,
): string {
  const field = (json && options.target ? plainJson(json, name, options) : json)?.trim() ?? 'null'
  if (field.startsWith('"')) return JSON.parse(field) as string
  if (NUMBER.test(field)) return storedNumber(field)
  if (field !== 'null') return /^[[{]/.test(field) ? cell : field
  // One of several key columns may be empty.
  if (cell.trim() === '') return ''
  const shown = quoted(describeValue(name))
  throw usageError(
    `the key is missing: ${shown} is ${describeValue(cell.trim())}, which stands for no value; --text-column ${shown} keeps the text`,
  )
}

/** A JSON number as JavaScript prints it after a read of its document: `1.0` and `1e0` are `1`. */
function storedNumber(text: string): string {
  if (/^-?\d+$/.test(text)) return textOfNumber(text)
  return String(Number(text))
}

function missingKey(members: readonly (readonly [string, string])[], options: RowOptions): Error {
  const named = options.keyColumn === undefined ? [] : keyColumnsOf(options)
  const absent = named.find((name) => fieldAt(members, name) === undefined)
  const pointer = absent === undefined ? undefined : pointerOf(absent.split('.'))
  if (pointer !== undefined && fieldAt(members, pointer) !== undefined)
    return usageError(
      `${quoted(absent!)} is missing; name a nested field by its JSON Pointer: --key-column ${quoted(pointer)}`,
    )
  const advice = [
    wrappedRecords(members)?.problem,
    options.keyColumn === undefined
      ? `name the field of the key with --key-column, by a JSON Pointer if it is nested${options.wholeRow === true ? ', or use --number-rows' : ''}`
      : undefined,
  ].flatMap((text) => text ?? [])
  return usageError(
    `${absent === undefined ? describeKeyColumns(options) : quoted(absent)} is missing${advice.length > 0 ? '; ' : ''}${advice.join(', or ')}`,
  )
}

/** A row without an expiry or a keyspace. */
export function plainRow(key: KeyInput, value: AnyValue): LoadRow {
  return { key, value, expiry: 0, ttlMs: 0, keyspace: undefined }
}

/** `null` and empty text in an optional field mean that it is not set. */
export function rowOf(
  key: KeyInput,
  value: AnyValue,
  fields: FieldText,
  options: RowOptions,
): LoadRow {
  const expiry = optionalField(fields, 'expiry', expiryOf, options) ?? 0
  // Only kvctl writes microseconds. Another past time may be the best-before date of a product.
  if (expiry > 0 && expiry <= systemClock.wallMicros() && !/^\d{16}$/.test(fields('expiry').trim()))
    checkAccepted(
      'expiry',
      options,
      '"expiry" has passed; --ignore-column expiry stores every row for good',
    )
  const ttlMs = optionalField(fields, 'ttl', ttlOf, options) ?? 0
  if (expiry > 0 && ttlMs > 0) throw usageError('specify "expiry" or "ttl", not both')
  const keyspace = optionalField(fields, 'keyspace', String, options)
  if (keyspace !== undefined && keyspace !== (options.keyspace ?? keyspace)) {
    throw usageError(
      `"keyspace" is ${quoted(describeValue(keyspace))}, but --keyspace names another one`,
    )
  }
  if (ttlMs < 0) return { key, value, expiry: 1, ttlMs: 0, keyspace }
  return { key, value, expiry, ttlMs, keyspace }
}

/**
 * A file with its own names for the key or the value was not written for this command, so its
 * `expiry` may be that of a product.
 */
function optionalField<Parsed>(
  textOf: FieldText,
  field: OptionalField,
  parse: (text: string) => Parsed,
  options: RowOptions,
): Parsed | undefined {
  const { valueColumn = 'value' } = options
  const effect = field === 'keyspace' ? '' : ', which stores every row for good'
  const advice = `--ignore-column ${field} ignores it in every row${effect}`
  const read = <Result>(get: () => Result): Result => {
    try {
      return get()
    } catch (error) {
      throw usageError(`${(error as Error).message}; ${advice}`)
    }
  }
  const text = read(() => textOf(field).trim())
  if (text === '' || (field !== 'keyspace' && PERMANENT.test(text))) return undefined
  const isForeign = normalized(`${keyColumnsOf(options).join()},${valueColumn}`) !== 'key,value'
  if (isForeign && options.accept?.includes(field) !== true) {
    throw new OptionNeeded(
      `the field "${field}" may not be meant for the key; --accept ${field} ${READINGS[field]}, and ${advice}`,
    )
  }
  return read(() => parse(text))
}

/** A number gives the same key as in CSV. */
function keyOfJson(text: string, keyColumn: string): KeyInput {
  if (NUMBER.test(text)) return textOfNumber(text)
  checkValueSize(text, FIELD_BYTES_MAX)
  const key = valueOfJson(text)
  if (typeof key === 'bigint') return key.toString()
  if (typeof key === 'string' || key instanceof Uint8Array) return key
  const [inner] = text.startsWith('{') ? membersOfJson(text) : []
  const pointer = inner && pointerOf([...(pathOf(keyColumn) ?? [keyColumn]), inner[0]])
  const advice = pointer && `; --key-column ${quoted(describeValue(pointer))} names a field in it`
  throw usageError(
    `${quoted(keyColumn)} must be a string, a number or {"bytes":"<base64>"}${advice ?? ''}`,
  )
}

function textOfJson(field: Field, text = 'null'): string {
  if (NUMBER.test(text)) return textOfNumber(text)
  checkValueSize(text, FIELD_BYTES_MAX)
  const given: unknown = JSON.parse(text) ?? ''
  if (typeof given === 'string') return given
  const int = isRecord(given) ? new Map(membersOfJson(text)).get('int') : undefined
  if (int !== undefined && /^(?:"|-?\d{1,15}$)/.test(int)) return textOfJson(field, int)
  throw usageError(`"${field}" must be a string or a number, not ${describeValue(given)}`)
}

function textOfNumber(text: string): string {
  return text === '-0' ? '0' : text
}

function expiryOf(text: string): number {
  if (text === '0') return 0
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

/** In milliseconds; negative if the key has expired. */
function ttlOf(text: string): number {
  if (GONE.test(text)) return -1
  if (/^[1-9]\d{0,2}\.\d{3}$/.test(text)) {
    throw usageError(
      `"ttl" is ${text}, which is ambiguous: write ${text.replace('.', '')} or ${text}s`,
    )
  }
  const ttlMs = durationOf(text, 1000) ?? 0
  if (ttlMs > 0) return ttlMs
  throw usageError(
    `"ttl" is ${quoted(describeValue(text))}: expected a positive duration, such as 30m, a number of seconds, or -1 for none`,
  )
}

function normalized(name: string): string {
  return name.trim().toLowerCase()
}
