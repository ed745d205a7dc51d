/**
 * The expiries of an offline session's values. The session cannot know whether another writer has
 * renewed a value. It assumes not, and checks that assumption before it commits.
 */
import { hasCode, RingKvError } from '../../../base/errors.ts'
import { expiryProblem, hasPassed } from '../../../versions/expiry.ts'
import type { Value } from '../../../versions/value.ts'
import type { ClientCore } from '../client-core.ts'
import type { CallOptions } from '../options/options.ts'
import { readVersionAt } from './offline-fetch.ts'
import {
  dotOf,
  edited,
  expiryBefore,
  freshKey,
  idOf,
  keepsExpiry,
  type OfflineKeyState,
} from './offline-key.ts'

export function valueAt({ value, expiry }: OfflineKeyState, now: number): Value | undefined {
  return hasPassed(expiry, now) ? undefined : value
}

/** If the value has expired by `now`, records that for an edit with the timestamp `date`. */
export function withExpiry(state: OfflineKeyState, now: number, date: number): OfflineKeyState {
  const { value, expiry, edit } = state
  if (value === valueAt(state, now)) return state
  // Nobody else can have renewed a value that was not sent yet.
  const isOwn = edit !== undefined && !keepsExpiry(edit)
  return edited(state, isOwn ? { op: 'delete', date } : { op: 'expire', expiry, date }, {})
}

/** Turns a pending put whose expiry has passed into a delete with the same dot. */
export function withoutExpiredPut(state: OfflineKeyState, now: number): OfflineKeyState {
  const { edit, expiry } = state
  // The store refuses an expiry from a clock that was never set.
  if (edit === undefined || keepsExpiry(edit) || expiryProblem(expiry) !== undefined) return state
  return withExpiry(state, now, dotOf(edit))
}

/**
 * The expiry that an edit has assumed, if the edit would also apply to the value that was read. A
 * put after an expiry would not: it is a creation, and must not remove what that value holds.
 */
export function revocableExpiry({ edit, sent }: OfflineKeyState): number | undefined {
  if (edit === undefined) return undefined
  const has = (op: string): boolean => edit.operations.some((each) => each.op === op)
  // An operation that was committed and then forgotten cannot be applied again.
  const isComplete = sent.every((dot) => dot >= edit.operations[0]!.date)
  return isComplete && (has('delete') || !has('put')) ? expiryBefore(edit)?.expiry : undefined
}

/** The `idOf` each key that still had a value at its `revocableExpiry`. */
export async function findRenewed(
  core: ClientCore,
  states: readonly OfflineKeyState[],
  options: CallOptions,
): Promise<string[]> {
  const now = core.dispatcher.clusterClock.now()
  const found = states.map(async (state) => {
    try {
      const at = Math.min(revocableExpiry(state)!, now)
      const { value } = await readVersionAt(core, state, at, options)
      return value === undefined ? [] : [idOf(state)]
    } catch (error) {
      if (hasCode(error, 'SNAPSHOT_TOO_OLD') || hasCode(error, 'PERMISSION_DENIED')) return []
      throw error
    }
  })
  return (await Promise.all(found)).flat()
}

/** The state as if the value had not expired, unless the edits do not apply to that value. */
export function withoutExpiry(state: OfflineKeyState): OfflineKeyState {
  if (revocableExpiry(state) === undefined) return state
  const { keyspace, key, read, edit } = state
  try {
    const replayed = edit!.operations
      .filter(({ op }) => op !== 'expire')
      .reduce((so, operation) => edited(so, operation, edit!), freshKey(keyspace, key, read))
    return { ...state, value: replayed.value, expiry: replayed.expiry, edit: replayed.edit }
  } catch (error) {
    if (error instanceof RingKvError) return state
    throw error
  }
}
