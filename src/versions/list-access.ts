/**
 * Pops and range reads of lists. Shards, gateways and the SDK share these functions, so that they
 * all select the same elements. A key without a value counts as an empty list.
 *
 * The rejection message is stored in abort records and must not change (see
 * txn/stored-messages.ts).
 */

import { typeOf } from './types/index.ts'
import { listLength, reversedList, sliceList } from './types/list.ts'
import { valueBytes } from './value-codec.ts'
import type { ListValue, Value } from './value.ts'

const NO_ELEMENTS: ListValue = { type: 'list', value: [] }

export interface Pop {
  /** Whether elements are removed from the end of the list instead of its front. */
  readonly back: boolean
  /** Maximum number of elements to remove; at least 1. */
  readonly count: number
}

export interface Popped {
  /** The removed elements, in the order of their removal. */
  readonly taken: ListValue
  /** The remaining list; undefined = nothing was removed, so the key stays as it is. */
  readonly rest: ListValue | undefined
}

/** Positions as in `Array.prototype.slice`. */
export interface ListBounds {
  readonly start: number
  readonly end: number | undefined
}

/** The list that a key holds; undefined if it holds another type. */
export function asList(value: Value | undefined): ListValue | undefined {
  if (value === undefined) return NO_ELEMENTS
  return value.type === 'list' ? value : undefined
}

/** The message for an operation on a value that is not a list. */
export function notAList(operation: string, value: Value): string {
  return `${operation} needs a list, but the key holds ${typeOf(value).noun}`
}

export function popList(list: ListValue, { back, count }: Pop): Popped {
  const length = listLength(list)
  const taken = Math.min(count, length)
  if (taken === 0) return { taken: NO_ELEMENTS, rest: undefined }
  if (!back) return { taken: sliceList(list, 0, taken), rest: sliceList(list, taken, length) }
  const last = reversedList(sliceList(list, length - taken, length))
  return { taken: last, rest: sliceList(list, 0, length - taken) }
}

/** The encoded size of what `popList` would take. */
export function poppedBytes(list: ListValue, { back, count }: Pop): number {
  return valueBytes(
    listRange(list, back ? { start: -count, end: undefined } : { start: 0, end: count }),
  )
}

export function listRange(list: ListValue, { start, end }: ListBounds): ListValue {
  const length = listLength(list)
  const clamped = (position: number): number =>
    position < 0 ? Math.max(0, length + position) : Math.min(position, length)
  const first = clamped(start)
  return sliceList(list, first, Math.max(first, clamped(end ?? length)))
}
