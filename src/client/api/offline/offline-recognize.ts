/**
 * Decides whether a commit of the session's actor is one of the session's own. Its dot must be one
 * under which the session's edit may have been sent. That is not enough, because two sessions can
 * read the same time from their clocks: the version must also be what that edit would have written.
 */
import { isDeepStrictEqual } from 'node:util'
import { RingKvError } from '../../../base/errors.ts'
import { isStoreActor } from '../../../versions/actor.ts'
import { NEWEST_RULES } from '../../../versions/evaluation-rules.ts'
import { mergeValues } from '../../../versions/merge.ts'
import { valuesEqual } from '../../../versions/value-codec.ts'
import type { Value } from '../../../versions/value.ts'
import { counterOf } from '../../../versions/vector-clock.ts'
import type { ActorEvent } from './offline-events.ts'
import { withoutExpiry } from './offline-expiry.ts'
import {
  baseOf,
  edited,
  endsValue,
  firstDateOf,
  freshKey,
  isOverwrite,
  newestMaybeSent,
  possibleDots,
  type OfflineKeyState,
  type OfflineVersion,
} from './offline-key.ts'

/**
 * If the session or the history no longer has the values to compare, the dot alone decides, so that
 * a commit can be repeated after any time. It does not if the edit was only exported.
 */
export function isOwnEvent(state: OfflineKeyState, event: ActorEvent): boolean {
  if (event.isPruned || !possibleDots(state).includes(event.counter)) return false
  const sent = stateAt(state, event.counter)
  const maybeSent = event.counter <= newestMaybeSent(state)
  if (sent === undefined) return maybeSent
  // The commit may have found that an assumed expiry did not take place.
  return [sent, withoutExpiry(sent)].some((each) => resultsIn(each, event) ?? maybeSent)
}

/**
 * Whether an event that `isOwnEvent` accepts may instead be the same put from an earlier start of a
 * device whose clock starts at a fixed time. That only matters once `head` has another value.
 */
export function mayBeEarlierPut(
  state: OfflineKeyState,
  event: ActorEvent,
  head: OfflineVersion,
): boolean {
  const isFetched = state.read.context.length > 0
  if (isFetched || event.counter <= newestMaybeSent(state)) return false
  return !isSameValue(event.version.value, head.value)
}

export function isSameValue(a: Value | undefined, b: Value | undefined): boolean {
  return a && b ? valuesEqual(a, b) : a === b
}

/** The state whose edit had the dot; undefined if its operations are no longer all known. */
function stateAt(state: OfflineKeyState, dot: number): OfflineKeyState | undefined {
  const { keyspace, key, read, edit, sent } = state
  const operations = edit?.operations ?? []
  const included = operations.filter((each) => firstDateOf(each) <= dot)
  if (included.length === 0) return undefined
  if (included.length === operations.length) return state
  const isReplaced = operations.slice(included.length).some(isOverwrite)
  if (isReplaced || sent.some((each) => each < operations[0]!.date)) return undefined
  try {
    return included.reduce((so, each) => edited(so, each, edit!), freshKey(keyspace, key, read))
  } catch (error) {
    if (error instanceof RingKvError) return undefined
    throw error
  }
}

/** Whether a commit of the edit would have written the event's version; undefined if unknown. */
function resultsIn(sent: OfflineKeyState, event: ActorEvent): boolean | undefined {
  const { counter, version, before } = event
  const { operations, onConflict = 'lww' } = sent.edit!
  const { value, expiry, clock } = version
  // History does not have a value that has expired.
  if (value === undefined && (expiry > 0 || sent.expiry > 0)) return undefined
  const hasExpiry = expiry === sent.expiry || !operations.some(isOverwrite)
  const isAsSent = isSameValue(value, sent.value) && hasExpiry
  // A merge, a lost write and every later write leave another counter that is at least as high.
  const higher = clock.counters.filter((each) => each >= counter)
  const isNewest = higher.length === 1 && higher[0] === counter
  if (before === undefined) return isNewest && value && sent.value ? isAsSent : undefined
  const isMerged = clock.actors.some(
    (actor) => isStoreActor(actor) && counterOf(clock, actor) > counterOf(before.clock, actor),
  )
  if (!isMerged) {
    // A write that has lost leaves no trace of its value.
    const mayHaveLost = !isNewest && onConflict === 'lww' && isSameValue(value, before.value)
    return mayHaveLost ? undefined : isAsSent
  }
  // A value that was created after a delete is stored unmerged.
  if (isAsSent && operations.some(endsValue)) return true
  return isMerge(baseOf(sent).value, before.value, sent.value, value)
}

function isMerge(
  base: Value | undefined,
  theirs: Value | undefined,
  mine: Value | undefined,
  result: Value | undefined,
): boolean {
  if (mine?.type === 'json') {
    const dataOf = (side: Value | undefined): unknown =>
      side?.type === 'json' ? JSON.parse(side.value) : undefined
    return keepsChanges(dataOf(base) ?? {}, dataOf(theirs), dataOf(mine), dataOf(result))
  }
  return [true, false].some((mineIsHigher) => {
    const merge = mergeValues(base, theirs, mine, {
      text: true,
      mineIsHigher,
      evaluation: NEWEST_RULES,
      mergesCreations: true,
      valueByteLimit: Infinity,
    })
    return merge.kind === 'merged' && isSameValue(merge.value, result)
  })
}

/**
 * Whether `result` has each field of a document that only one side changed. The rules of the commit
 * are not known, so a field that both changed may have any value.
 */
function keepsChanges(base: unknown, theirs: unknown, mine: unknown, result: unknown): boolean {
  if (isDeepStrictEqual(mine, base)) return isDeepStrictEqual(result, theirs)
  if (isDeepStrictEqual(result, mine)) return true
  if (isDeepStrictEqual(theirs, base)) return false
  if (isDeepStrictEqual(result, theirs)) return true
  const [was, their, my, merged] = [base ?? {}, theirs, mine, result].map(membersOf)
  if (!was || !their || !my || !merged) return true
  return [...my.keys(), ...merged.keys()].every((name) =>
    keepsChanges(was.get(name), their.get(name), my.get(name), merged.get(name)),
  )
}

function membersOf(data: unknown): Map<string, unknown> | undefined {
  const isObject = typeof data === 'object' && data !== null && !Array.isArray(data)
  return isObject ? new Map(Object.entries(data)) : undefined
}
