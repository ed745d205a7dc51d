/**
 * Rejects misspelled keys in the objects that JavaScript callers pass. An ignored key would change
 * what a call does: with `ttl` for `ttlMs` a value would never expire, and with `if` for `compare`
 * a transaction would be unconditional.
 */
import { types } from 'node:util'
import { closestMatch } from 'leven'
import { invalid } from '../../../base/errors.ts'
import { quoted } from '../../../base/printable.ts'
import { describeTyped, describeValue } from '../../../base/describe-value.ts'
import { refuseTransaction } from './transaction-option.ts'

/** The keys of any alternative of a union. */
type KeyOf<Shape> = Shape extends unknown ? keyof Shape & string : never

const TYPOS_MAX = 2

/** Maps names used by other stores to the RingKV names to suggest. */
const SYNONYMS: ReadonlyMap<string, readonly string[]> = new Map(
  Object.entries({
    if: ['compare'],
    when: ['compare'],
    condition: ['compare'],
    conditions: ['compare'],
    success: ['then'],
    failure: ['else'],
    otherwise: ['else'],
    type: ['op'],
    op: ['is'],
    relation: ['is'],
    equals: ['value'],
    version: ['timestamp'],
    amount: ['by'],
    value: ['by', 'elements'],
    values: ['elements'],
    expires: ['expiry'],
    ifnotexists: ['ifAbsent'],
  }),
)

/** Keys that several kinds of objects share. */
export const RANGE_KEYS = { prefix: 1, start: 1, end: 1 }

export class KnownKeys<Shape> {
  private readonly what: string
  private readonly keys: ReadonlySet<string>

  /** @param keys the compiler checks that they are exactly those of `Shape` */
  constructor(what: string, keys: Readonly<Record<KeyOf<Shape>, unknown>>) {
    this.what = what
    this.keys = new Set(Object.keys(keys))
  }

  /** Throws `INVALID_ARGUMENT` for an unknown key, or for anything but an object. */
  require(object: unknown): void {
    checkObject(this.what, object)
    for (const key in object) {
      if (!this.isUnknown(object, key)) continue
      refuseTransaction(object, key)
      throw invalid(this.problem(key))
    }
  }

  /** A copy for a call that reads its options later, when the program may have reused them. */
  copy<Given extends object>(object: Given): Given {
    const copy: Record<string, unknown> = { ...(object as object) }
    for (const key of this.keys) {
      if (key in object) copy[key] = copyOption((object as Record<string, unknown>)[key])
    }
    return copy as Given
  }

  private isUnknown(object: object, key: string): boolean {
    return !this.keys.has(key) && (object as Record<string, unknown>)[key] !== undefined
  }

  private problem(key: string): string {
    const known = [...this.keys]
    const lower = key.toLowerCase()
    const likely =
      SYNONYMS.get(lower)?.find((name) => this.keys.has(name)) ??
      known.find((name) => [lower, `${lower}ms`].includes(name.toLowerCase())) ??
      closestMatch(key, known, { maxDistance: TYPOS_MAX })
    const advice = likely === undefined ? `use ${known.join(', ')}` : `did you mean "${likely}"?`
    return `${quoted(describeValue(key))} is not a key of ${this.what}; ${advice}`
  }
}

/**
 * Catches a value in place of the options, such as a context, a date, a signal or a promise. Call
 * it before a spread, which accepts anything.
 */
export function checkObject(what: string, given: unknown): asserts given is object {
  const tag = Object.prototype.toString.call(given)
  if (tag === '[object Object]') return
  const kind = tag.slice('[object '.length, -1)
  if (kind === 'AbortSignal') throw invalid('pass the signal as an option: { signal }')
  const isInstance = Object(given) === given && !Array.isArray(given)
  const found = isInstance ? `an instance of ${kind}` : describeTyped(given)
  throw invalid(`${what} must be an object, not ${found}`)
}

function copyOption(value: unknown): unknown {
  if (typeof value !== 'object') return value
  if (types.isUint8Array(value)) return new Uint8Array(value)
  return types.isDate(value) ? structuredClone(value) : value
}
