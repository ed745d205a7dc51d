/**
 * Evaluates the conditions of one-shot transactions (compare-and-swap) against the newest version
 * of a key.
 */
import { unreachable } from '../../base/assert.ts'
import { NEWEST_RULES, type EvaluationRules } from '../../versions/evaluation-rules.ts'
import { lastChangeOf } from '../../versions/expiry.ts'
import { loaded, type AnyVersion } from '../../versions/outline.ts'
import { isOrdered, valueBytes, valueOrder, valuesEqual } from '../../versions/value-codec.ts'
import type { Value } from '../../versions/value.ts'
import type { Compare, Relation } from '../messages/command.ts'

/**
 * @param head the key's newest version at the command's timestamp; a tombstone counts as absent but
 *   has a timestamp
 */
export function evaluateCompare(
  compare: Compare,
  head: Pick<AnyVersion, 'timestamp' | 'value' | 'expiry'> | undefined,
  { datesExpiries }: EvaluationRules = NEWEST_RULES,
): boolean {
  const value = head?.value
  switch (compare.kind) {
    case 'exists':
      return value !== undefined
    case 'absent':
      return value === undefined
    case 'value':
      return valueRelation(compare.relation, loaded(value), compare.value)
    case 'timestamp': {
      const at = head === undefined ? 0 : datesExpiries ? lastChangeOf(head) : head.timestamp
      return numberRelation(compare.relation, at, compare.timestamp)
    }
    default:
      return unreachable(compare)
  }
}

/** Whether the type and size of a value show that only `!=` can hold. Equal values encode alike. */
export function isUnrelated(
  { relation, value }: Extract<Compare, { kind: 'value' }>,
  type: Value['type'],
  bytes: number,
): boolean {
  if (value.type !== type) return true
  return relation === '=' || relation === '!=' ? valueBytes(value) !== bytes : !isOrdered(value)
}

/**
 * An absent key is not equal to, less than or greater than any value. Lists, and values of
 * different types, have no order either.
 */
function valueRelation(relation: Relation, found: Value | undefined, wanted: Value): boolean {
  if (relation === '=') return found !== undefined && valuesEqual(found, wanted)
  if (relation === '!=') return found === undefined || !valuesEqual(found, wanted)
  const order = found === undefined ? undefined : valueOrder(found, wanted)
  return order !== undefined && numberRelation(relation, order, 0)
}

function numberRelation(relation: Relation, found: number, wanted: number): boolean {
  switch (relation) {
    case '=':
      return found === wanted
    case '!=':
      return found !== wanted
    case '<':
      return found < wanted
    case '>':
      return found > wanted
    case '<=':
      return found <= wanted
    case '>=':
      return found >= wanted
    default:
      return unreachable(relation)
  }
}
