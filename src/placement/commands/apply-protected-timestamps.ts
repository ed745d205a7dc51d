/**
 * Applies the commands that create, renew and release protected timestamps ("holds" in command and
 * field names). Each command also drops the records that have expired as of its own timestamp.
 */
import { timestamp, type Timestamp } from '../../base/ids.ts'
import type { Command } from './command.ts'
import {
  PROTECTION_MS_MAX,
  PROTECTED_TIMESTAMPS_MAX,
  isRemovable,
  ttlProblem,
  purposeProblem,
  type ProtectedTimestamp,
} from '../state/protected-timestamps.ts'
import { DONE, reject, type Outcome, type PlacementState } from '../state/placement-state.ts'

export function protectTimestamp(state: PlacementState, command: Command<'take-hold'>): Outcome {
  const { view } = state
  const { at, keyspace, readAt, purpose, lifeMs: ttlMs } = command
  const problem = purposeProblem(purpose) ?? ttlProblem(ttlMs)
  if (problem !== undefined) return reject('INVALID_ARGUMENT', problem)
  const keyspaces = keyspace === 0 ? view.keyspaces() : [view.keyspace(keyspace)]
  const retentions: number[] = []
  for (const each of keyspaces) {
    if (each === undefined) return reject('KEYSPACE_UNKNOWN', `there is no keyspace ${keyspace}`)
    retentions.push(each.retentionMs)
  }
  const oldest = at - Math.min(...retentions) * 1000
  if (readAt < oldest) {
    return reject(
      'SNAPSHOT_TOO_OLD',
      `history at ${readAt} may already be garbage-collected; the oldest timestamp that can be protected is ${oldest}`,
    )
  }
  if (readAt > at + view.settings.clockMaxAheadMs * 1000) {
    return reject(
      'CLOCK_AHEAD',
      `the timestamp to protect, ${readAt}, is ahead of the current time, ${at}`,
    )
  }
  const active = unexpired(state, at)
  if (active.length >= PROTECTED_TIMESTAMPS_MAX) {
    return reject(
      'OVERLOADED',
      `the limit of ${active.length} protected timestamps is reached: release unused ones`,
    )
  }
  const record: ProtectedTimestamp = {
    id: state.next.hold++,
    keyspace,
    readAt,
    purpose,
    takenAt: at,
    expiresAt: timestamp(at + ttlMs * 1000),
  }
  return { reply: { kind: 'hold', hold: record }, changes: { holds: [...active, record] } }
}

export function renewProtectedTimestamp(
  state: PlacementState,
  command: Command<'renew-hold'>,
): Outcome {
  const { at, hold: id, lifeMs: ttlMs } = command
  const problem = ttlProblem(ttlMs)
  if (problem !== undefined) return reject('INVALID_ARGUMENT', problem)
  const active = unexpired(state, at)
  const known = active.find((record) => record.id === id)
  if (known === undefined) {
    return reject(
      'NOT_FOUND',
      `protected timestamp ${id} has expired or was released: its history may be garbage-collected`,
    )
  }
  if (known.backup !== undefined) {
    return reject('CONFLICT', `protected timestamp ${id} moves with its backup and has no lease`)
  }
  const last = known.takenAt + PROTECTION_MS_MAX * 1000
  const wanted = Math.max(known.expiresAt, at + ttlMs * 1000)
  const record: ProtectedTimestamp = { ...known, expiresAt: timestamp(Math.min(wanted, last)) }
  const records = active.map((each) => (each === known ? record : each))
  return { reply: { kind: 'hold', hold: record }, changes: { holds: records } }
}

/** Idempotent: releasing a record that no longer exists succeeds. */
export function releaseProtectedTimestamp(
  state: PlacementState,
  command: Command<'release-hold'>,
): Outcome {
  const remaining = unexpired(state, command.at).filter(({ id }) => id !== command.hold)
  return remaining.length === state.view.protectedTimestamps.length
    ? DONE
    : { ...DONE, changes: { holds: remaining } }
}

function unexpired({ view }: PlacementState, at: Timestamp): readonly ProtectedTimestamp[] {
  return view.protectedTimestamps.filter((record) => !isRemovable(record, at))
}
