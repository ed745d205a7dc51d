/**
 * Merge rules, which tell a merge how to combine two changes at a path. They travel with the write,
 * so apply needs no schema.
 */
import { describeTyped } from '../../base/describe-value.ts'
import { invalid } from '../../base/errors.ts'
import { hiddenFirst } from '../../model/rule-order.ts'
import type { Value } from '../value.ts'
import { describePointer, pathOf, toUtf8 } from './text.ts'

/** The log stores a rule as its index in this list, so only append to it. */
export const RULE_KINDS = [
  'counter',
  'max',
  'lww',
  'atomic',
  'set',
  'list',
  'key',
  'position',
] as const

/** The SDK sends them as `known_rules`: a node of 0.17.0 hides these rules otherwise. */
export const NEWER_RULES = ['position']

export interface PathRule {
  /** The member names and array indexes to match; `*` matches any. */
  readonly path: readonly string[]
  readonly kind: (typeof RULE_KINDS)[number]
  /** For `key`: the member that identifies the elements of an array. Otherwise empty. */
  readonly name: string
}

export const RULES_MAX = 32
/** Maximum size of a pointer or a rule, in bytes. */
export const RULE_BYTES_MAX = 1024
const KEY_PREFIX = 'key:'
const RULE_NAMES = [...RULE_KINDS.filter((kind) => kind !== 'key'), 'key:NAME'].join(', ')

/**
 * Parses pairs of a JSON Pointer and a rule, such as `counter` or `key:sku`.
 * @throws RingKvError INVALID_ARGUMENT
 */
export function parseRules(
  pairs: readonly (readonly [string, unknown])[],
  owner = 'a write',
): PathRule[] {
  if (pairs.length > RULES_MAX) {
    throw invalid(`${owner} has at most ${RULES_MAX} merge rules, not ${pairs.length}`)
  }
  return pairs.map(([pointer, rule]) => {
    const where = describePointer(pointer)
    const path = isShortText(pointer) ? pathOf(toUtf8(pointer)) : undefined
    if (path === undefined) {
      throw invalid(
        `the path ${where} of a merge rule is not a JSON Pointer of at most ${RULE_BYTES_MAX} bytes, such as "/items/*/qty"`,
      )
    }
    if (isShortText(rule) && rule.startsWith(KEY_PREFIX) && rule !== KEY_PREFIX) {
      return { path, kind: 'key', name: toUtf8(rule.slice(KEY_PREFIX.length)) }
    }
    const kind = RULE_KINDS.find((known) => known === rule && known !== 'key')
    if (kind !== undefined) return { path, kind, name: '' }
    throw invalid(
      `the merge rule for ${where} must be one of ${RULE_NAMES}, not ${describeTyped(rule)}`,
    )
  })
}

export function isKnownRule(rule: string): boolean {
  return rule.startsWith(KEY_PREFIX) || RULE_KINDS.some((kind) => kind === rule)
}

/** The one rule that a value other than a document can have, for the empty path. */
export const WHOLE_VALUE_RULES: Partial<Record<Value['type'], 'counter' | 'position'>> = {
  int: 'counter',
  list: 'position',
}

/**
 * Checks that a value of this type can have the rules.
 * @throws RingKvError INVALID_ARGUMENT
 */
export function checkRulesFit(type: Value['type'], rules: readonly PathRule[]): void {
  const fits = ({ path, kind }: PathRule): boolean =>
    path.length === 0 && kind === WHOLE_VALUE_RULES[type]
  if (type === 'json' || (type in WHOLE_VALUE_RULES && rules.every(fits))) return
  throw invalid(
    'only a document can have merge rules, apart from the path "": counter for an integer, and position for a list',
  )
}

/** Moves each rule before the first that would hide it with a `*`, such as `/*` for `/votes`. */
export function inMatchingOrder(rules: readonly PathRule[]): readonly PathRule[] {
  return hiddenFirst(
    rules,
    (earlier, rule) => earlier.path.length === rule.path.length && isMoreSpecific(rule, earlier),
  )
}

/** Whether a rule applies only to some fields of `other`, or to fields inside them. */
export function isMoreSpecific({ path }: PathRule, other: PathRule): boolean {
  return (
    other.path.length <= path.length &&
    other.path.every((step, at) => step === '*' || step === path[at]) &&
    path.some((step, at) => step !== other.path[at])
  )
}

/** The rules whose pointers have `step` at this depth, in their order. */
export function rulesBelow(
  rules: readonly PathRule[],
  depth: number,
  step: string | number,
): PathRule[] {
  const name = String(step)
  return rules.filter(({ path }) => path[depth] === '*' || path[depth] === name)
}

function isShortText(text: unknown): text is string {
  if (typeof text !== 'string') return false
  return text.isWellFormed() && Buffer.byteLength(text, 'utf8') <= RULE_BYTES_MAX
}
