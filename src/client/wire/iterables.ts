/** Reads the keys, elements, entries and operations that a program passes as an iterable. */
import { types } from 'node:util'
import { describeTyped } from '../../base/describe-value.ts'
import { invalid } from '../../base/errors.ts'

/** An array, a `Set`, an iterator or any other iterable, but not a string. */
export type NonStringIterable<Item> = Iterable<Item> & object

/** What an iterator has yielded, and the transaction that may read it again. */
interface Replay {
  readonly transaction: object
  readonly items: readonly unknown[]
}

/**
 * An iterator that a call has consumed is empty afterwards. Passed again, it would silently drop
 * the conditions or the writes of the second call.
 */
const consumed = new WeakMap<object, Replay | undefined>()

/** Whether `given` holds several things. A string or a `Uint8Array` is one key or one element. */
export function isIterable(given: unknown): given is Iterable<unknown> {
  if (typeof given !== 'object' || given === null || !(Symbol.iterator in given)) return false
  return !types.isUint8Array(given) && !types.isStringObject(given)
}

/**
 * Returns the items in a new array, in which a hole is `undefined`.
 * @param transaction the same for all runs of a transaction's function, which each get the items
 *   of an iterator that was created outside it
 * @throws RingKvError INVALID_ARGUMENT for anything but an iterable, and for a consumed iterator
 */
export function itemsOf<Item>(what: string, given: Iterable<Item>, transaction?: object): Item[] {
  if (Array.isArray(given)) return [...(given as Item[])]
  if (!isIterable(given))
    throw invalid(`${what} must be an array or another iterable, not ${describe(given)}`)
  const iterator = given[Symbol.iterator]()
  const wasConsumed = consumed.has(iterator)
  // Marked first, because a generator that throws is empty afterwards too.
  if (!wasConsumed) consumed.set(iterator, undefined)
  const items = [...{ [Symbol.iterator]: () => iterator }]
  if (items.length > 0) consumed.set(iterator, transaction && { transaction, items: [...items] })
  else if (wasConsumed) return replayed(what, consumed.get(iterator), transaction) as Item[]
  else consumed.delete(iterator)
  return items
}

function replayed(what: string, replay: Replay | undefined, transaction?: object): unknown[] {
  if (replay !== undefined && replay.transaction === transaction) return [...replay.items]
  throw invalid(`${what} must not be an iterator that an earlier call has consumed: pass an array`)
}

function describe(given: unknown): string {
  if (Symbol.asyncIterator in (Object(given) as object))
    return 'an async iterable: collect it with Array.fromAsync'
  if (types.isPromise(given)) return 'a promise: await it'
  const found = types.isUint8Array(given) ? 'a Uint8Array' : describeTyped(given)
  return given === undefined || given === null ? found : `${found}: put a single one in an array`
}
