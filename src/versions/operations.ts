/**
 * Atomic read-modify-write operations: increments, list edits and patches. They modify whichever
 * version is newest instead of overwriting it, so they need no context and never conflict. They
 * preserve the value's expiry.
 *
 * Their rejection messages, here and in types/, are stored in abort records and must not change
 * (see txn/stored-messages.ts).
 */
import { assert } from '../base/assert.ts'
import { NEVER, type Timestamp } from '../base/ids.ts'
import { INITIAL_VALUES, type EditResult } from './edit.ts'
import type { EncodedEdit } from './encoded-edit.ts'
import { NEWEST_RULES, type EvaluationRules } from './evaluation-rules.ts'
import type { AnyVersion } from './outline.ts'
import { storeVersion } from './store-version.ts'
import { typeOf } from './types/index.ts'
import type { Value } from './value.ts'
import type { Version } from './version.ts'

/**
 * Applies `edit` to `before`.
 * @param before `undefined` = absent or deleted
 * @param valueByteLimit maximum encoded size of the result of an edit that adds elements
 */
export function editValue(
  before: Value | undefined,
  edit: EncodedEdit,
  valueByteLimit: number,
  evaluation: EvaluationRules = NEWEST_RULES,
): EditResult {
  if (before === undefined && 'ifExists' in edit) {
    return { kind: 'rejected', code: 'NOT_FOUND', message: 'there is no document to patch' }
  }
  const initial = INITIAL_VALUES[edit.op]
  const value = before ?? initial
  const type = typeOf(value)
  const result = type.edit(value, edit, valueByteLimit, evaluation)
  if (result !== undefined) return result
  const message = `${edit.op} needs ${typeOf(initial).noun}, but the key holds ${type.noun}`
  return { kind: 'rejected', code: 'TYPE_MISMATCH', message }
}

/**
 * The new version after an edit. An edit is one event of the store.
 * @param current the head, as for `evaluateWrite`
 * @param value the result of `editValue` on the head's value
 * @param writeTimestamp must be above the head's timestamp
 * @param firstExpiry the expiry if the edit creates the value
 */
export function editedVersion(
  current: AnyVersion | undefined,
  value: Value,
  writeTimestamp: Timestamp,
  incarnation: string,
  author: string,
  firstExpiry = NEVER,
): Version {
  assert(
    current === undefined || writeTimestamp > current.timestamp,
    () => `write timestamp ${writeTimestamp} is not above the head's ${current?.timestamp ?? 0}`,
  )
  const expiry = current?.value === undefined ? firstExpiry : current.expiry
  return storeVersion(current?.clock, writeTimestamp, incarnation, author, expiry, value)
}
