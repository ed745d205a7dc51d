/**
 * Determines which pending operations of a key an earlier commit has stored, for `redo`.
 *
 * The actor's counter in the key's clock does not tell. An actor can have several sessions, and a
 * device's clock can go back, so a higher counter may belong to a commit that lacks the operation.
 *
 * | the operation | `redo` |
 * | --- | --- |
 * | was neither sent nor exported | replays it |
 * | is in a commit that the session recognizes as its own (offline-recognize.ts) | skips it |
 * | cannot be in any other commit that the actor has made since the key was read | replays it |
 * | otherwise | fails |
 */
import { RingKvError } from '../../../base/errors.ts'
import { keyText } from '../../../base/ids.ts'
import type { ClientCore } from '../client-core.ts'
import type { CallOptions } from '../options/options.ts'
import { eventsOfActor, type ActorEvent } from './offline-events.ts'
import {
  firstDateOf,
  isOverwrite,
  newestMaybeSent,
  possibleDots,
  withClampedDates,
  type OfflineKeyState,
  type OfflineVersion,
} from './offline-key.ts'
import { isOwnEvent, isSameValue, mayBeEarlierPut } from './offline-recognize.ts'

/** An edit that is dated further ahead may have got `CLOCK_AHEAD`, in microseconds. */
const AHEAD_MICROS = 100_000

/**
 * Returns the dot up to which `head`, a later version of the key, contains the pending operations;
 * 0 if it contains none. Throws `CONFLICT` if that cannot be decided.
 */
export async function storedDot(
  core: ClientCore,
  actor: string,
  pending: OfflineKeyState,
  head: OfflineVersion,
  options: CallOptions,
): Promise<number> {
  if (pending.edit === undefined) return 0
  const dots = possibleDots(pending)
  if (dots.length === 0) return 0
  // Another run of the program may have committed such an edit under an earlier date.
  const state = withClampedDates(pending, core.dispatcher.clusterClock.now() + AHEAD_MICROS)
  const search = { actor, state, head, dots: [...dots, ...possibleDots(state)] }
  const others: ActorEvent[] = []
  let stored = 0
  for await (const event of eventsOfActor(core, search, options)) {
    if (isOwnEvent(pending, event)) {
      if (mayBeEarlierPut(pending, event, head)) throw undetermined(state)
      stored = event.counter
      break
    }
    others.push(event)
  }
  const operations = state.edit!.operations
  // A put or delete replaces the operations before it, whether they are stored or not.
  const missing = operations
    .slice(Math.max(0, operations.findLastIndex(isOverwrite)))
    .filter((each) => firstDateOf(each) > stored)
  if (missing.length === 0) return stored
  const first = firstDateOf(missing[0]!)
  const overwrites = isOverwrite(missing[0]!)
  // An edit that leaves the key as it is does no harm, even for the second time.
  if (overwrites && isSameValue(state.value, head.value) && state.expiry === head.expiry)
    return stored
  if (head.value === undefined && missing.at(-1)!.op === 'delete') return stored
  const maybeSent = first <= newestMaybeSent(state)
  // The key was deleted and garbage-collected, and its clock with it.
  if (maybeSent && head.timestamp === 0 && state.read.timestamp > 0) throw undetermined(state)
  // An import of an export can add operations or redo them, and so commit under any later dot. A
  // session that has only been exported replays a put or delete, which cannot be counted twice.
  const { maybeSentThrough = 0, exportedThrough = 0 } = state
  const hasCopy = first <= maybeSentThrough || (first <= exportedThrough && !overwrites)
  const mayInclude = ({ counter, before, isPruned }: ActorEvent): boolean => {
    if (counter < first) return false
    if (hasCopy && !isPruned) return true
    return maybeSent && (before === undefined || dots.includes(counter))
  }
  if (others.some(mayInclude)) throw undetermined(state)
  return stored
}

function undetermined({ key }: OfflineKeyState): RingKvError {
  return new RingKvError(
    'CONFLICT',
    `it can no longer be determined whether the edit of "${keyText(key)}" was stored: ` +
      'drop the edit with takeTheirs, check the value, and edit again if needed',
  )
}
