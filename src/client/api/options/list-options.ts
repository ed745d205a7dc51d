/** The options of list operations, with their validation and wire encoding. */
import { describeTyped } from '../../../base/describe-value.ts'
import { invalid } from '../../../base/errors.ts'
import { keyBytes, type Key } from '../../../base/ids.ts'
import { isRecord } from '../../../base/is-record.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { ListBounds, Pop } from '../../../versions/list-access.ts'
import {
  checkNumber,
  type KeyspaceOptions,
  type ReadOptions,
  type WriteOptions,
} from './options.ts'
import { millisecondsOf, type DurationInput } from '../../wire/times.ts'

/** No list has this many elements, so larger counts and positions are clamped to it. */
const POSITION_MAX = 2 ** 31 - 1

/** Options of `listAppend`, `listPrepend` and `listRemove`. */
export interface ListEditOptions extends WriteOptions {
  /**
   * Do not return the new list, which costs more than the edit itself if the list is long. Default:
   * false.
   */
  readonly omitValue?: boolean | undefined
}

/** The end of a list that a pop takes from. */
export interface PopEnd {
  /** The end to take from. Default: `front`, which with `listAppend` makes a FIFO queue. */
  readonly from?: 'front' | 'back' | undefined
}

/** Options of `listPop` and `listPopMany`. */
export interface ListPopOptions extends WriteOptions, PopEnd {
  /**
   * How long to wait for an element if the list is empty, in milliseconds; may be `Infinity`. It
   * does not count toward `timeoutMs`. Default: 0.
   */
  readonly waitMs?: DurationInput | undefined
}

/** Options of `listWait`. */
export interface ListWaitOptions extends KeyspaceOptions {
  /**
   * How long to wait, in milliseconds. It does not count toward `timeoutMs`. Default: `Infinity`.
   */
  readonly waitMs?: DurationInput | undefined
}

/** A range of a list, as for `Array.prototype.slice`. A negative position counts from the end. */
export interface ListPositions {
  /** Position of the first element. Default: 0. */
  readonly start?: number | undefined
  /** Position after the last element. Default: the length of the list. */
  readonly end?: number | undefined
}

/** Options of `listRange`. */
export interface ListRangeOptions extends ReadOptions, ListPositions {}

export const LENGTH_ONLY: ListPositions = { start: 0, end: 0 }

/** The call that an error shows for each method, without `kv.` or `tx.`. */
const EXAMPLES = {
  listLength: "listLength(key, { keyspace: 'jobs' })",
  listRange: 'listRange(key, { start: 1, end: 3 })',
  listWait: 'listWait(key, { waitMs: 500 })',
  listPop: "listPop(key, { from: 'back' }), or listPopMany(key, 2) for several elements",
  listPopMany: "listPopMany(key, 2, { from: 'back' })",
}

/** Rejects a positional argument, such as a count or a position, in place of the options. */
export function checkListOptions(method: keyof typeof EXAMPLES, options: unknown): void {
  if (isRecord(options)) return
  const problem = `the options of ${method} must be an object, not ${describeTyped(options)}`
  throw invalid(`${problem}; use ${EXAMPLES[method]}`)
}

/** Checks the types of the arguments of `listPopMany`, whose count has no default. */
export function checkPopMany(count: unknown, options: unknown): void {
  if (typeof count !== 'number') {
    const problem = `the count of listPopMany must be a number, not ${describeTyped(count)}`
    throw invalid(`${problem}; use ${EXAMPLES.listPopMany}`)
  }
  checkListOptions('listPopMany', options)
}

export function popOf({ from = 'front' }: PopEnd, count = 1): Pop {
  if (!['front', 'back'].includes(from)) {
    throw invalid(`from must be "front" or "back", not ${describeTyped(from)}`)
  }
  checkNumber('the count of a pop', count)
  if (!isWhole(count) || count < 1) {
    throw invalid(`the count of a pop must be an integer of at least 1, not ${count}`)
  }
  return { back: from === 'back', count: Math.min(count, POSITION_MAX) }
}

export function popRequest(keyspace: string, key: Key, pop: Pop): wire.ListPopRequest.$Properties {
  return { keyspace, key: keyBytes(key), ...pop }
}

export function listBoundsOf({ start = 0, end }: ListPositions): ListBounds {
  return { start: position('start', start), end: end === undefined ? end : position('end', end) }
}

export function rangeRequest(
  keyspace: string,
  key: Key,
  positions: ListPositions,
): wire.ListRangeRequest.$Properties {
  const { start, end } = listBoundsOf(positions)
  return { keyspace, key: keyBytes(key), start, end: end ?? null }
}

export function checkWait(wait: DurationInput): number {
  const waitMs = millisecondsOf('waitMs', wait)
  if (waitMs >= 0) return waitMs
  throw invalid(`waitMs must be a number of at least 0, not ${describeTyped(waitMs)}`)
}

function position(name: string, value: number): number {
  checkNumber(name, value)
  if (!isWhole(value)) throw invalid(`${name} must be an integer, not ${value}`)
  return Math.max(-POSITION_MAX, Math.min(value, POSITION_MAX))
}

function isWhole(value: number): boolean {
  return Number.isInteger(value) || value === Infinity || value === -Infinity
}
