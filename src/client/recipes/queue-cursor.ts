/**
 * Lets every worker, also a new one, skip the tombstones of finished jobs. Two stored positions
 * advance through the ready range:
 *
 * - The _floor_ is a time. No job is added with an earlier due time.
 * - The _cursor_ is a key, at or below the floor. No job is ready below it.
 *
 * A producer's write depends on the floor not having passed its due time (queue-producer.ts). The
 * jobs below a floor are therefore final once that floor is stored, and a later scan that starts at
 * the cursor finds the first of them. The cursor may move there. Jobs that get below it in
 * other ways are found by a sweep (queue-sweep.ts).
 */
import type { Operation } from '../api/writes/operations.ts'
import { expectInt, expectString } from '../wire/entries.ts'
import type { QueueContext } from './queue-keys.ts'

/** How far the floor stays behind the present, in microseconds, so that producers rarely retry. */
export const FLOOR_LAG_MICROS = 100_000
/** The positions advance after this many jobs of one worker, or when they are this old. */
const ADVANCE_AFTER_JOBS = 32
const ADVANCE_AFTER_MICROS = 1_000_000
const ADVANCE_TIMEOUT_MS = 1_000

export interface Positions {
  readonly cursor: string
  /** Microseconds; 0 = none yet. */
  readonly floor: number
  /** The version of the floor's key, which every advance writes; 0 = none. */
  readonly timestamp: number
  /** The end of the stored pause between sweeps, in microseconds; 0 = none. */
  readonly sweptUntil: number
}

export async function readPositions({ kv, keys }: QueueContext): Promise<Positions> {
  const [cursor, floor, swept] = await kv.getMany([keys.cursor, keys.floor, keys.swept], keys.scope)
  return {
    cursor: cursor === undefined ? keys.ready : expectString(keys.cursor, cursor.value),
    floor: floor === undefined ? 0 : Number(expectInt(keys.floor, floor.value)),
    timestamp: floor?.timestamp ?? 0,
    sweptUntil: swept?.expiry ?? 0,
  }
}

/** @param jobs how many this worker has taken since it last advanced the positions */
export function isAdvanceDue({ timestamp }: Positions, readAt: number, jobs: number): boolean {
  if (readAt < timestamp) return false
  return jobs >= ADVANCE_AFTER_JOBS || readAt - timestamp >= ADVANCE_AFTER_MICROS
}

/**
 * Has no effect if another worker was faster.
 * @param first the first job that was not skipped in a scan that began after `positions` were read
 * @param readAt the timestamp of that scan
 */
export async function advance(
  { kv, keys }: QueueContext,
  { cursor, floor, timestamp }: Positions,
  first: string | undefined,
  readAt: number,
): Promise<void> {
  const { scope } = keys
  const hasBacklog = first !== undefined && first < keys.readyFrom(floor)
  const nextCursor = hasBacklog ? first : keys.readyFrom(floor)
  // While the cursor is behind the floor, raising the floor would only disturb producers.
  const nextFloor = hasBacklog ? floor : Math.max(floor, readAt - FLOOR_LAG_MICROS)
  if (nextCursor === cursor && nextFloor === floor) return
  const then: Operation[] = [
    { op: 'put', ...scope, key: keys.cursor, value: nextCursor },
    { op: 'put', ...scope, key: keys.floor, value: nextFloor },
  ]
  if (nextFloor > floor) {
    then.push({ op: 'put', ...scope, key: keys.floorMark(nextFloor), value: nextFloor })
    then.push({ op: 'delete', ...scope, key: keys.floorMark(floor) })
  }
  const unchanged = timestamp === 0 ? { exists: false } : { is: '=' as const, timestamp }
  const compare = [{ ...scope, key: keys.floor, ...unchanged }]
  await kv.transactOnce({ compare, then }, { timeoutMs: ADVANCE_TIMEOUT_MS })
}
