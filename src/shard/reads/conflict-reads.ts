/**
 * Reads the recent conflicts of one key from the conflict log. These reads are as fresh as a read
 * of the newest version, so a client that has received a conflict finds it here.
 */
import { timestamp, type Timestamp } from '../../base/ids.ts'
import { tokenOf } from '../../model/token.ts'
import type { Row } from '../../storage/engine.ts'
import { truncateExplanation, sideBoundsOf } from '../../versions/truncate-explanation.ts'
import type { KeyspaceRules } from '../messages/command.ts'
import { decodeConflict, retainedFrom, type ConflictRecord } from '../rows/conflict-codec.ts'
import { rangeContains } from '../descriptor.ts'
import { decodeConflictKey, type KeyBounds } from '../rows/keys.ts'
import type { ReadElsewhere, ReadLocked } from './reads.ts'
import type { Read } from '../messages/request.ts'
import type { ShardState } from '../state/shard-state.ts'

export type ConflictsRead = Extract<Read, { kind: 'conflicts' }>

/** The logged conflicts of one key. */
export interface FoundConflicts {
  /** Newest first. */
  readonly records: readonly ConflictRecord[]
  /** Timestamp of the shard's oldest conflict, of any key, within this retention; 0 = none. */
  readonly since: Timestamp
}

export type ConflictsPlan =
  | {
      readonly kind: 'plan'
      /** The rows to read from the engine. They may be read at any later time. */
      readonly bounds: KeyBounds
      /** Their total size. */
      readonly bytes: number
      /** @throws MalformedBytes if a row is corrupt */
      readonly found: (rows: readonly Row[]) => FoundConflicts
    }
  | ReadLocked
  | ReadElsewhere

/**
 * Plans the read. An exclusive lock on the key blocks it, because the holder may already be
 * committed and have a conflict to log. If `read.at` is set, the result is that one record, as
 * stored. Otherwise it is a list of records, truncated to fit in one response.
 *
 * The GC point lags behind the retention, and a backup can hold it, so the read goes by `now`.
 */
export function planConflicts(
  state: ShardState,
  read: ConflictsRead,
  rules: KeyspaceRules,
  now: Timestamp,
): ConflictsPlan {
  const { keyspace, key, at, limit } = read
  const block = state.prepared.locks.readBlocker(keyspace, key, Infinity)
  if (block !== undefined) return { kind: 'locked', holder: block.holder, key }
  const { range } = state.descriptor
  if (!rangeContains(range, tokenOf(keyspace, key, rules.partition))) return { kind: 'stale-epoch' }
  const log = state.conflicts
  const unwritten = log.unwritten()
  const found = (stored: readonly Row[]): FoundConflicts => {
    const horizon = now - rules.retentionMicros
    const rows = log
      .allRows(stored, unwritten)
      .filter((row) => retainedFrom(row.key, row.value) > horizon)
    const own = rows.filter((row) => {
      const place = decodeConflictKey(row.key)
      return place.keyspace === keyspace && place.key === key && (at === 0 || place.at === at)
    })
    const newest = own.reverse().slice(0, limit)
    const records = newest.map((row) => decodeConflict(row.key, row.value))
    const since = rows.length === 0 ? timestamp(0) : decodeConflictKey(rows[0]!.key).at
    return { records: at === 0 ? records.map(cutFor(records.length)) : records, since }
  }
  return { kind: 'plan', bounds: log.bounds, bytes: log.size, found }
}

function cutFor(count: number): (record: ConflictRecord) => ConflictRecord {
  const bounds = sideBoundsOf(count)
  return (record) => ({ ...record, explanation: truncateExplanation(record.explanation, bounds) })
}
