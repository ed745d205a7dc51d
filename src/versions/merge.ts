/**
 * Three-way merge of values: combines the changes that two sides made to the same base. The result
 * does not depend on which side is *mine* and which is *theirs*, except that only the intent of
 * *mine* is known: an increment applies to any stored integer.
 *
 * | values | result |
 * | --- | --- |
 * | both deleted | deleted |
 * | one deleted, the other unchanged | deleted |
 * | equal strings or bytes | that value, even without a base |
 * | same type as each other and the base | decided by the type (`merge` in types/) |
 * | two new lists, objects, arrays or counts | as above, with an empty base |
 * | anything else | not merged, with a reason |
 */
import { merged, unmergeable, type MergeResult } from './merge-result.ts'
import { loaded, type AnyValue } from './outline.ts'
import { typeOf } from './types/index.ts'
import type { MergeRules } from './types/type.ts'
import type { Value } from './value.ts'
import { valueBytes, valuesEqual } from './value-codec.ts'

/**
 * The value that the writer had read: `undefined` = deleted or never written, `gone` = no longer
 * known.
 */
export type MergeBase = AnyValue | undefined | 'gone'

export function mergeValues(
  base: MergeBase,
  theirs: Value | undefined,
  mine: Value | undefined,
  rules: MergeRules,
): MergeResult {
  if (theirs === undefined || mine === undefined) return mergeDeletion(base, theirs ?? mine)
  const type = typeOf(theirs)
  if (type.agreesWhenEqual && valuesEqual(theirs, mine)) return merged(mine)
  if (theirs.type !== mine.type) return unmergeable('INCOMPATIBLE_TYPES')
  if (base === 'gone') return unmergeable('BASE_GONE')
  const start =
    base ?? (rules.mergesCreations === true ? type.emptyBase?.(theirs, mine, rules) : undefined)
  if (start === undefined) return unmergeable('INCOMPATIBLE')
  if (start.type !== theirs.type) return unmergeable('INCOMPATIBLE_TYPES')
  const result = type.merge(loaded(start), theirs, mine, rules)
  const tooLarge =
    result.kind === 'merged' &&
    result.value !== undefined &&
    valueBytes(result.value) > rules.valueByteLimit
  return tooLarge ? unmergeable('WORK_BOUND') : result
}

/** Merges when at least one side is deleted. `other` is the other side's value, if it has one. */
function mergeDeletion(base: MergeBase, other: Value | undefined): MergeResult {
  if (other === undefined) return merged(undefined)
  if (base === 'gone') return unmergeable('BASE_GONE')
  return base !== undefined && valuesEqual(loaded(base), other)
    ? merged(undefined)
    : unmergeable('INCOMPATIBLE')
}
