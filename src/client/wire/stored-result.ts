/**
 * The result of a transaction's function, as its idempotency key stores it: a string of `MARK` and
 * JSON text. A document would not do, since it keeps neither the order of members nor their types.
 *
 * JSON's scalars and plain objects stand for themselves. Any other value is an array of its kind
 * and its content: `{ total: 5n, seats: [1] }` is `{"total":["bigint","5"],"seats":["array",[1]]}`.
 * Clients of all releases read these strings, so the format can only gain kinds.
 */
import { types } from 'node:util'
import { invalid } from '../../base/errors.ts'
import { describePointer, pointerOf } from '../../versions/json/text.ts'
import { isDocument, json, rootOf, tagOf } from './documents.ts'

const MARK = 'ringkv-result:'
/** Levels of nesting. The limit also ends a cycle. */
const DEPTH_MAX = 256
/** Steps of a path that an error shows. */
const SHOWN_STEPS_MAX = 8

type Path = readonly (string | number)[]

/** @throws RingKvError INVALID_ARGUMENT unless `decodeResult` would return an equal value */
export function encodeResult(result: unknown): string {
  return MARK + JSON.stringify(encode(result, []))
}

/** Undefined if `encodeResult` has not written the value. */
export function decodeResult(value: unknown): { readonly result: unknown } | undefined {
  if (typeof value !== 'string' || !value.startsWith(MARK)) return undefined
  try {
    const result = decode(JSON.parse(value.slice(MARK.length)))
    return encodeResult(result) === value ? { result } : undefined
  } catch {
    return undefined
  }
}

function encode(value: unknown, path: Path): unknown {
  switch (typeof value) {
    case 'string':
    case 'boolean':
      return value
    case 'number':
      if (Object.is(value, -0)) return ['number', '-0']
      return Number.isFinite(value) ? value : ['number', String(value)]
    case 'bigint':
      return ['bigint', String(value)]
    case 'undefined':
      return ['undefined']
    case 'object':
      return value === null ? null : encodeObject(value, path)
    default:
      throw refusal(path, `is a ${typeof value}`)
  }
}

function encodeObject(value: object, path: Path): unknown {
  if (path.length >= DEPTH_MAX)
    throw refusal(path, `contains itself, or is nested more than ${DEPTH_MAX} levels deep`)
  const name = classOf(value)
  if (types.isUint8Array(value) && (name === 'Uint8Array' || name === 'Buffer'))
    return [name === 'Buffer' ? 'buffer' : 'bytes', Buffer.from(value).toString('base64')]
  const keys = Reflect.ownKeys(value).filter((key) =>
    Object.prototype.propertyIsEnumerable.call(value, key),
  )
  if (keys.some((key) => typeof key === 'symbol')) throw refusal(path, 'has a symbol as a key')
  if (types.isDate(value) && name === 'Date') {
    if (keys.length > 0) throw refusal(path, 'is a Date with properties')
    return ['date', encode(value.getTime(), path)]
  }
  if (Array.isArray(value) && name === 'Array') {
    if (keys.length !== value.length || keys.some((key, at) => key !== String(at)))
      throw refusal(path, 'is an array with holes or properties')
    return ['array', value.map((element, at) => encode(element, [...path, at]))]
  }
  if (isDocument(value)) {
    if (rootOf(value) !== value) return ['json', encode(rootOf(value), [...path, 'value'])]
    if (name === 'Object' || name === undefined) {
      const members = mapValues(value, (member, key) => encode(member, [...path, key]))
      return name === undefined ? ['dictionary', members] : members
    }
  }
  throw refusal(path, `is an instance of ${name === '' ? 'a class' : (name ?? tagOf(value))}`)
}

/**
 * Undefined = it has no prototype; empty = the class has no name. Names are compared, because the
 * `Object` of a test runner's context is not ours.
 */
function classOf(value: object): string | undefined {
  const prototype = Object.getPrototypeOf(value) as object | null
  if (prototype === null) return undefined
  // The dates of fake timers have a prototype of their own, but name `Date` as their constructor.
  if (types.isDate(value)) return value.constructor.name
  return Object.hasOwn(prototype, 'constructor') ? prototype.constructor.name : ''
}

/** It does not check the content of a kind: `decodeResult` encodes the value again. */
function decode(data: unknown): unknown {
  if (typeof data !== 'object' || data === null) return data
  if (!Array.isArray(data)) return mapValues(data, decode)
  const [kind, content] = data as [string, never]
  switch (kind) {
    case 'number':
      return Number(content)
    case 'bigint':
      return BigInt(content)
    case 'date':
      // oxlint-disable-next-line no-restricted-globals -- it does not read the clock
      return new Date(decode(content) as number)
    case 'buffer':
      return Buffer.from(String(content), 'base64')
    case 'bytes':
      return new Uint8Array(Buffer.from(String(content), 'base64'))
    case 'array':
      return (content as unknown[]).map(decode)
    case 'json':
      return json(decode(content))
    case 'dictionary':
      return Object.setPrototypeOf(decode(content), null)
    default:
      return undefined
  }
}

/** Unlike an assignment, `fromEntries` makes a member named `__proto__` an own property. */
function mapValues(object: object, map: (value: unknown, key: string) => unknown): object {
  return Object.fromEntries(Object.entries(object).map(([key, value]) => [key, map(value, key)]))
}

function refusal(path: Path, problem: string): Error {
  const pointer = describePointer(pointerOf(path.slice(0, SHOWN_STEPS_MAX)))
  const what = path.length === 0 ? 'it' : `the value at ${pointer}`
  return invalid(
    `the function's result cannot be stored under its idempotency key, because ${what} ` +
      `${problem}. Nothing was written: return primitives, plain objects, arrays, Dates and bytes`,
  )
}
