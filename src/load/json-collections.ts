/**
 * JSON objects that hold many rows: a map from keys to values, and the output of
 * `etcdctl get -w json`. Such an object is read whole, so the size limit of a row applies to it.
 */
import { usageError } from '../base/exit.ts'
import { isRecord } from '../base/is-record.ts'
import { quoted } from '../base/printable.ts'
import { describeValue } from '../base/describe-value.ts'
import { bytesOfBase64, membersOfJson } from '../syntax/exact-json.ts'
import { checkValueSize } from '../syntax/value-size.ts'
import { pathOf } from '../versions/json/text.ts'
import { checkAccepted, errorAt, OptionNeeded } from './ambiguity.ts'
import { valueOfBase64 } from './consul.ts'
import type { JsonRecord } from './json-records.ts'
import { FEW_ROWS, type InputRecord } from './record.ts'
import {
  fieldNamed,
  keyAmong,
  plainRow,
  valueOfField,
  wholeRowOf,
  type LoadRow,
  type RowOptions,
} from './row.ts'
import { keyChoicesOf } from './row-keys.ts'
import { wrappedRecords } from './wrapper.ts'

export type Collection = 'map' | 'etcd'

/** The rows share the size of their object in proportion to their `length`. */
type CollectedRow = Pick<InputRecord, 'parse'> & { readonly length: number }

/** Stands for the text of a record that cannot be read. */
const INVALID = 'invalid'
const ETCD_FIELDS = ['header', 'kvs', 'more', 'count']
/** An object or an array of objects, other than a value of mongoexport such as `{"$date":…}`. */
const NESTED_DOCUMENT = /^(?:\[\s*)?\{(?!\s*"\$)/
const MAP_NOTICE =
  'reading the object as a map from keys to values; to load it as one document, use "kvctl put KEY --document --from-file FILE"'
const DOCUMENTS_NOTICE = 'reading the object as a map from ids to documents'

/**
 * Recognizes a collection by the first record. An object without a key or value field is a map only
 * if nothing follows it: otherwise it is a row with other names for them.
 * Stops the load at a single object that wraps the records.
 * @param isLines whether the name of the file says that it consists of rows
 */
export async function detectCollection(
  records: AsyncGenerator<JsonRecord>,
  isLines: boolean,
  options: RowOptions,
): Promise<{ collection: Collection | undefined; records: AsyncIterable<JsonRecord> }> {
  const read: JsonRecord[] = []
  /** An error of the reader. The load reports it after the records that precede it. */
  let failure: Error | undefined
  /** The text of the next record that is not blank; undefined at the end. */
  const nextText = async (): Promise<string | undefined> => {
    try {
      for (let next = await records.next(); next.done !== true; next = await records.next()) {
        read.push(next.value)
        const text = textOrInvalid(next.value)
        if (text !== '') return text
      }
      return undefined
    } catch (error) {
      failure = error as Error
      return INVALID
    }
  }
  const first = await nextText()
  const members = new Map(first?.startsWith('{') === true ? membersOfJson(first) : [])
  const names = [...members.keys()]
  const { target, keyColumn, numberRows, valueColumn, wholeRow } = options
  const hasRows =
    (keyColumn ?? numberRows ?? valueColumn) !== undefined || (wholeRow === true && !target)
  const mayBeMap = !isLines && !hasRows
  const wrapped = isLines ? undefined : wrappedRecords([...members])
  const wrapsIds =
    wrapped !== undefined &&
    keyChoicesOf(options).some((names) =>
      names.every((name) => wrapped.text.includes(`"${pathOf(name)?.[0] ?? name}"`)),
    )
  if (wholeRow === true && wrapsIds && (await nextText()) === undefined)
    throw new OptionNeeded(
      `${wrapped.problem}, or use --format json to store one row, or --format map`,
    )
  const fields = new Set(names.map((name) => fieldNamed(name, options)))
  const isRow = target ? hasId([...members], options) : fields.has('key') && fields.has('value')
  // A member named `id` does not make the object a row if it is a document like the others.
  const isMap = target
    ? !isRow && !members.has('_id') && [...members.values()].every((it) => /^(?:\{|null$)/.test(it))
    : !fields.has('key') && !fields.has('value')
  let collection: Collection | undefined
  if (!target && !hasRows && isEtcdOutput(members)) collection = 'etcd'
  else if (isMap && names.length > 0 && mayBeMap && (await nextText()) === undefined) {
    if (target) checkNotWrapped([...members])
    else if (wrapped) throw new OptionNeeded(`${wrapped.problem}, or use --format map`)
    collection = 'map'
    options.warn?.(target ? DOCUMENTS_NOTICE : MAP_NOTICE)
  } else if (mayBeMap && names.length > FEW_ROWS && !isRow && (await nextText()) === undefined) {
    options.warn?.('if the object maps keys to values, use --format map')
  }
  async function* all(): AsyncGenerator<JsonRecord> {
    yield* read
    if (failure !== undefined) throw failure
    yield* records
  }
  return { collection, records: all() }
}

function hasId(members: readonly [string, string][], options: RowOptions): boolean {
  try {
    keyAmong(members, options)
    return true
  } catch {
    return false
  }
}

/** Throws a usage error if a member may hold the documents, as in `{"players":{"ada":{…}}}`. */
function checkNotWrapped(members: readonly [string, string][]): void {
  for (const [name, text] of members) {
    if (text === 'null') continue
    const values = membersOfJson(text).filter(([, value]) => value !== 'null')
    const nested = values.filter(([, value]) => NESTED_DOCUMENT.test(value)).length
    if (nested > 0 && (nested === values.length || members.length === 1)) {
      throw usageError(
        `${quoted(describeValue(name))} may be one document or hold several: extract those and load them, or use --format map to store it as one`,
      )
    }
  }
}

/** etcdctl omits `kvs` if no key matches. */
function isEtcdOutput(members: ReadonlyMap<string, string>): boolean {
  const header = members.get('header')
  if (header?.startsWith('{') !== true) return false
  if ([...members.keys()].some((name) => !ETCD_FIELDS.includes(name))) return false
  return members.has('kvs') || membersOfJson(header).some(([name]) => name === 'revision')
}

/** An invalid record is reported when it is parsed as a row. */
function textOrInvalid(record: JsonRecord): string {
  try {
    return record.text()
  } catch {
    return INVALID
  }
}

/** One record per row of each object. Throws a usage error for an invalid object. */
export async function* collectionRecords(
  collection: Collection,
  objects: AsyncIterable<JsonRecord>,
  options: RowOptions,
): AsyncGenerator<InputRecord> {
  for await (const object of objects) {
    const { line, size } = object
    let rows: CollectedRow[]
    try {
      const text = object.text()
      if (text === '') continue
      if (!text.startsWith('{')) throw usageError('expected a JSON object')
      rows = collection === 'map' ? rowsOfMap(text, options) : rowsOfEtcd(text, options)
    } catch (error) {
      throw errorAt(`line ${line}`, error)
    }
    const total = rows.reduce((sum, { length }) => sum + length, 0)
    for (const { length, parse } of rows) yield { line, size: (size * length) / total, parse }
  }
}

function rowsOfMap(text: string, options: RowOptions): CollectedRow[] {
  return membersOfJson(text).map(([key, value]) => ({
    length: value.length,
    parse: (bytesMax) => {
      try {
        if (!options.target) return plainRow(key, valueOfField(value, options, bytesMax))
        if (!value.startsWith('{')) throw usageError('expected a JSON object')
        if (options.ignoreColumn === undefined) checkValueSize(value, bytesMax)
        return wholeRowOf(membersOfJson(value), key, false, options, bytesMax)
      } catch (error) {
        throw errorAt(`key ${quoted(describeValue(key))}`, error)
      }
    },
  }))
}

function rowsOfEtcd(text: string, options: RowOptions): CollectedRow[] {
  // etcdctl omits what is empty.
  const { header, kvs = [], more, count } = JSON.parse(text) as Record<string, unknown>
  if (header === undefined || !Array.isArray(kvs)) {
    throw usageError('expected the output of "etcdctl get -w json", with "header" and "kvs"')
  }
  const pairs = kvs.filter(isRecord)
  if (more === true || Number(count) > kvs.length)
    checkAccepted('partial', options, 'the output of etcdctl was limited, and lacks some keys')
  if (pairs.length > 0 && pairs.every(({ value }) => value === undefined))
    checkAccepted('partial', options, 'the output of etcdctl has no values, as with --keys-only')
  if (pairs.some(({ lease = 0 }) => lease !== 0))
    checkAccepted('leases', options, 'some keys have a lease, whose expiry the output lacks')
  const rowOf = (pair: unknown): LoadRow => {
    const { key, value = '' } = isRecord(pair) ? pair : {}
    if (typeof key !== 'string' || typeof value !== 'string') {
      throw usageError('an item of "kvs" must have a key and a value in base64')
    }
    return plainRow(bytesOfBase64(key), valueOfBase64(value))
  }
  return kvs.map((pair: unknown) => ({ length: 1, parse: () => rowOf(pair) }))
}
