/**
 * Determines which pending operations of a key an earlier commit has stored. The key's vector clock
 * normally tells. If the actor's entry may have been pruned, the clocks in the key's history tell.
 */
import { RingKvError } from '../../../base/errors.ts'
import { keyText } from '../../../base/ids.ts'
import { counterOf, offlineCounterSince } from '../../../versions/vector-clock.ts'
import type { VectorClock } from '../../../versions/version.ts'
import type { ClientCore } from '../client-core.ts'
import type { CallOptions } from '../options/options.ts'
import { HistoryReader, type PastVersion } from './offline-history.ts'
import { clockOf, doubtfulDates, type OfflineKeyState, type OfflineVersion } from './offline-key.ts'

/**
 * Returns the dot up to which `read`, a later version of the key, contains the pending operations;
 * 0 if it contains none. Throws `CONFLICT` if the store no longer has the evidence.
 */
export async function storedDot(
  core: ClientCore,
  actor: string,
  state: OfflineKeyState,
  read: OfflineVersion,
  options: CallOptions,
): Promise<number> {
  const known = counterOf(clockOf(read), actor)
  const dates = doubtfulDates(state)
  if (known > 0 || dates.length === 0) return known
  // Deleting a key that has no value does no harm, even for the second time.
  if (read.value === undefined && state.edit?.operations.at(-1)?.op === 'delete') return 0
  // The key was deleted and garbage-collected, and its clock with it.
  if (read.timestamp === 0 && state.read.timestamp > 0) throw undetermined(state)
  const droppedAtBase = clockOf(state.read).dropped
  const mayHideEdit = ({ dropped }: VectorClock): boolean =>
    dropped > droppedAtBase && dates.some((date) => date <= dropped)
  if (!mayHideEdit(clockOf(read))) return 0
  let newer: PastVersion | undefined
  for await (const version of new HistoryReader(core, state, options).versionsFrom(
    read.timestamp,
  )) {
    const { clock, prunedDot } = version
    const counter = counterOf(clock, actor) || (prunedDot?.actor === actor ? prunedDot.counter : 0)
    if (counter > 0) return counter
    if (newer !== undefined && newer.clock.dropped > clock.dropped && !namesItsEdit(newer, clock)) {
      // Below cluster version 12, a dot that its own write has pruned shows only as `dropped`.
      // Neither sign is proof alone: dots can tie, and a lost write keeps the winner's author.
      const isOwnDate = dates.includes(newer.clock.dropped)
      const isOwnWrite = newer.author === actor
      if (isOwnDate && isOwnWrite) return newer.clock.dropped
      if (isOwnWrite || (isOwnDate && newer.author === version.author)) break
    }
    if (!mayHideEdit(clock)) return 0
    newer = version
  }
  throw undetermined(state)
}

/** Whether a version shows which offline edit created it. `before` is its predecessor's clock. */
function namesItsEdit({ clock, prunedDot }: PastVersion, before: VectorClock): boolean {
  return prunedDot !== undefined || offlineCounterSince(clock, before) !== undefined
}

function undetermined({ key }: OfflineKeyState): RingKvError {
  return new RingKvError(
    'CONFLICT',
    `it can no longer be determined whether the edit of "${keyText(key)}" was stored: ` +
      'drop the edit with takeTheirs, check the value, and edit again if needed',
  )
}
