/**
 * Read-your-writes inside a transaction: overlays its buffered writes on the values that it reads.
 * The shard always computes the stored value; this module applies the same rules to predict it.
 */
import { RingKvError } from '../../base/errors.ts'
import type { Edit } from '../../versions/edit.ts'
import { asList, notAList, popList, type Pop } from '../../versions/list-access.ts'
import { editValue } from '../../versions/operations.ts'
import type { Value as TypedValue } from '../../versions/value.ts'
import { toInt, typedScalar, typedValue, untypedValue, type Value } from '../wire/values.ts'
import { documentEdit } from './document-options.ts'
import { popOf } from './list-options.ts'
import type { AnyWriteOperation } from './operations.ts'

/**
 * Whether `operation` is a blind write, whose result does not depend on the current value. Reading
 * back any other write adds its key to the read set.
 */
export function isBlind(operation: AnyWriteOperation): boolean {
  if (operation.op === 'put') return operation.context === undefined && operation.ifAbsent !== true
  return operation.op === 'delete' && operation.context === undefined
}

/**
 * The value after applying `operations` to `base`; `undefined` = no value. Throws as the server
 * would.
 */
export function valueAfter(
  keyName: string,
  base: Value | undefined,
  operations: readonly AnyWriteOperation[],
): Value | undefined {
  let value = typedValue(base)
  for (const operation of operations) {
    if (operation.op === 'put') value = typedValue(operation.value)
    else if (operation.op === 'delete') value = undefined
    else if (operation.op === 'pop')
      value = popped(keyName, value, popOf(operation, operation.count))
    else value = edited(keyName, value, editOf(keyName, operation))
  }
  return untypedValue(value)
}

function popped(keyName: string, value: TypedValue | undefined, pop: Pop): TypedValue | undefined {
  const list = asList(value)
  if (list !== undefined) return popList(list, pop).rest ?? value
  throw new RingKvError('TYPE_MISMATCH', `key "${keyName}": ${notAList('pop', value!)}`)
}

function editOf(
  keyName: string,
  operation: Exclude<AnyWriteOperation, { op: 'put' | 'delete' | 'pop' }>,
): Edit {
  if (operation.op === 'patch' || operation.op === 'mergePatch')
    return documentEdit(operation, keyName)
  return operation.op === 'increment'
    ? { op: operation.op, by: toInt(operation.by) }
    : { op: operation.op, elements: operation.elements.map(typedScalar) }
}

/**
 * The value after an edit. Throws as the server would, except that only the server knows the value
 * size limit.
 */
export function edited(keyName: string, value: TypedValue | undefined, edit: Edit): TypedValue {
  const result = editValue(value, edit, Infinity)
  if (result.kind === 'edited') return result.value
  throw new RingKvError(result.code, `key "${keyName}": ${result.message}`)
}
