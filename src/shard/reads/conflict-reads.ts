/**
 * Reads the recent conflicts of one key from the conflict log. These reads are as fresh as a read
 * of the newest version, so a client that has received a conflict finds it here.
 */
import { timestamp, type KeyRef, type Timestamp } from '../../base/ids.ts'
import { tokenOf } from '../../model/token.ts'
import type { Row } from '../../storage/engine.ts'
import { truncateExplanation, sideBoundsOf } from '../../versions/truncate-explanation.ts'
import { hasEnded } from '../../versions/record-end.ts'
import type { KeyspaceRules } from '../messages/command.ts'
import { decodeConflict, endOfConflict, type ConflictRecord } from '../rows/conflict-codec.ts'
import { rangeContains } from '../descriptor.ts'
import { decodeConflictKey, headKey, type KeyBounds } from '../rows/keys.ts'
import type { ReadElsewhere, ReadLocked } from './reads.ts'
import type { Read } from '../messages/request.ts'
import { decodeHead } from '../rows/rows.ts'
import { versionAt, type ShardState } from '../state/shard-state.ts'

const ZERO = Buffer.of(0)

export type ConflictsRead = Extract<Read, { kind: 'conflicts' }>

/** The logged conflicts of one key. */
export interface FoundConflicts {
  /** Newest first. */
  readonly records: readonly ConflictRecord[]
  /** Timestamp of the oldest conflict, of any key, that the shard still retains; 0 = none. */
  readonly since: Timestamp
}

export type ConflictsPlan =
  | {
      readonly kind: 'plan'
      /** The rows to read from the engine. They may be read at any later time. */
      readonly ranges: readonly KeyBounds[]
      /** The size of the log's rows. */
      readonly bytes: number
      /** @throws MalformedBytes if a row is corrupt */
      readonly found: (rows: readonly (readonly Row[])[]) => FoundConflicts
    }
  | ReadLocked
  | ReadElsewhere

/**
 * Plans the read. An exclusive lock on the key blocks it, because the holder may already be
 * committed and have a conflict to log. If `read.at` is set, the result is that one record, as
 * stored. Otherwise it is a list of records, truncated to fit in one response.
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
  const token = tokenOf(keyspace, key, rules.partition)
  if (!rangeContains(state.descriptor.range, token)) return { kind: 'stale-epoch' }
  const log = state.conflicts
  const unwritten = log.unwritten()
  const ends = planEnds(state, read, rules, now)
  const gte = ends.headKey
  const ranges = [log.bounds, ...(gte ? [{ gte, lt: Buffer.concat([gte, ZERO]) }] : [])]
  const found = ([stored, heads]: readonly (readonly Row[])[]): FoundConflicts => {
    const isCurrent = ends.filter(heads?.[0]?.value)
    const rows = log.allRows(stored!, unwritten)
    const own = rows.filter((row) => {
      const place = decodeConflictKey(row.key)
      if (place.keyspace !== keyspace || place.key !== key) return false
      const record = { at: place.at, endsAt: endOfConflict(row.value) }
      return (at === 0 || place.at === at) && isCurrent(record)
    })
    const newest = own.reverse().slice(0, limit)
    const records = newest.map((row) => decodeConflict(row.key, row.value))
    const since = rows.length === 0 ? timestamp(0) : decodeConflictKey(rows[0]!.key).at
    return { records: at === 0 ? records.map(cutFor(records.length)) : records, since }
  }
  return { kind: 'plan', ranges, bytes: log.size, found }
}

interface EndsPlan {
  /** The row to read from the engine, if the key's head is needed and not cached. */
  readonly headKey: Buffer | undefined
  /** Given the value of that row, returns a test for the records that have not ended. */
  readonly filter: (head: Buffer | undefined) => (record: { at: number; endsAt: number }) => boolean
}

/**
 * Plans to find which records of a key have ended by `now`. The GC point is not enough for that,
 * because it lags behind the retention, and a backup can hold it.
 */
export function planEnds(
  state: ShardState,
  { keyspace, key }: KeyRef,
  rules: KeyspaceRules,
  now: Timestamp,
): EndsPlan {
  const horizon = now - rules.retentionMicros
  const cached = state.heads.peek(keyspace, key)
  const known = cached?.version
  const needsHead =
    cached === undefined && state.conflicts.hasRecordUpTo({ keyspace, key }, horizon)
  const token = tokenOf(keyspace, key, rules.partition)
  return {
    headKey: needsHead ? headKey(state.segment, keyspace, token, key) : undefined,
    filter: (stored) => {
      const version = stored ? decodeHead(stored, state.incarnation) : known
      const head = version && versionAt(version, now, state.gcPoint(keyspace))
      return (record) => !hasEnded(record, head, horizon)
    },
  }
}

function cutFor(count: number): (record: ConflictRecord) => ConflictRecord {
  const bounds = sideBoundsOf(count)
  return (record) => ({ ...record, explanation: truncateExplanation(record.explanation, bounds) })
}
