/**
 * The expiries of an offline session's values. The session cannot know whether another writer has
 * renewed a value, or whether its own clock is right. It assumes that the value has expired, and
 * checks that assumption before it commits.
 */
import { hasCode, RingKvError } from '../../../base/errors.ts'
import { hasPassed } from '../../../versions/expiry.ts'
import { greatestCounter } from '../../../versions/vector-clock.ts'
import type { Value } from '../../../versions/value.ts'
import type { ClientCore } from '../client-core.ts'
import type { CallOptions } from '../options/options.ts'
import { readVersionAt, readVersions } from './offline-fetch.ts'
import {
  clockOf,
  edited,
  freshKey,
  idOf,
  isOverwrite,
  keepsExpiry,
  missingAfter,
  type DatedOperation,
  type OfflineKeyState,
  type OfflineVersion,
} from './offline-key.ts'

type Expiry = Extract<DatedOperation, { op: 'expire' }>

export function valueAt({ value, expiry }: OfflineKeyState, now: number): Value | undefined {
  return hasPassed(expiry, now) ? undefined : value
}

/** If the value has expired by `now`, records that before the operation `next`. */
export function withExpiry(
  state: OfflineKeyState,
  now: number,
  next: DatedOperation,
): OfflineKeyState {
  const { value, expiry, edit } = state
  if (value === valueAt(state, now)) return state
  // Starting again would hide the edits from before the expiry. Their commit reports a conflict.
  if (edit !== undefined && keepsExpiry(edit) && !isOverwrite(next)) return state
  return edited(state, { op: 'expire', expiry, date: next.date }, {})
}

/** The expiry that an edit has assumed, if the edit would also apply to the value before it. */
export function revocableExpiry({ edit, sent }: OfflineKeyState): Expiry | undefined {
  const expiry = edit?.operations.findLast((each): each is Expiry => each.op === 'expire')
  if (expiry === undefined || expiry.isFinal) return undefined
  // An operation that was committed and then forgotten cannot be applied again.
  return sent.every((dot) => dot >= edit!.operations[0]!.date) ? expiry : undefined
}

/** The `idOf` each key whose `revocableExpiry` may not have taken place. */
export async function findUnexpired(
  core: ClientCore,
  states: readonly OfflineKeyState[],
  options: CallOptions,
): Promise<string[]> {
  const found = await Promise.all(states.map((state) => mayBeUnexpired(core, state, options)))
  return states.filter((_, at) => found[at]).map(idOf)
}

async function mayBeUnexpired(
  core: ClientCore,
  state: OfflineKeyState,
  options: CallOptions,
): Promise<boolean> {
  const assumed = revocableExpiry(state)!
  if (assumed.expiry > core.dispatcher.clusterClock.now()) return true
  // Nobody can have renewed the value of a pending put.
  if (assumed !== state.edit!.operations[0]) return false
  try {
    const { value } = await readVersionAt(core, state, assumed.expiry, options).catch(
      async (error: unknown) => {
        if (!hasCode(error, 'SNAPSHOT_TOO_OLD')) throw error
        return (await readVersions(core, [state], options))[0]!.read
      },
    )
    return value !== undefined
  } catch (error) {
    if (hasCode(error, 'PERMISSION_DENIED')) return true
    throw error
  }
}

/**
 * The operations to redo on `read`, whose newest dot of the session is `known`. No expiry that has
 * passed removes another writer's value: a put whose TTL is over takes the expiry of that value.
 * If an edit followed the expiry, the program has gone on without the put, which is then dropped.
 */
export function operationsToRedo(
  state: OfflineKeyState,
  read: OfflineVersion,
  known: number,
  now: number,
): readonly DatedOperation[] {
  const missing = missingAfter(known, state)
  const seen = Math.max(known, greatestCounter(clockOf(state.read)))
  if (read.value === undefined || greatestCounter(clockOf(read)) <= seen) return missing
  // Only a delete precedes a final expiry. It keeps the next put from merging with the old value.
  const expiredAt = missing.findLastIndex((each) => each.op === 'expire' && each.isFinal !== true)
  return missing
    .slice(expiredAt + 1)
    .filter(({ op }) => op !== 'expire')
    .map((each) =>
      each.op === 'put' && hasPassed(each.expiry, now) ? { ...each, expiry: read.expiry } : each,
    )
}

/** The state as if the value had not expired, unless the edits do not apply to that value. */
export function withoutExpiry(state: OfflineKeyState): OfflineKeyState {
  const assumed = revocableExpiry(state)
  if (assumed === undefined) return state
  const { keyspace, key, read, edit } = state
  try {
    const replayed = edit!.operations
      .filter((operation) => operation !== assumed)
      .reduce((so, operation) => edited(so, operation, edit!), freshKey(keyspace, key, read))
    return { ...state, value: replayed.value, expiry: replayed.expiry, edit: replayed.edit }
  } catch (error) {
    if (error instanceof RingKvError) return state
    throw error
  }
}
