/**
 * Read-set validation for optimistic transactions. A version is identified by its timestamp, which
 * is unique per key.
 *
 * - A read of a version is valid while that version is the newest and, if it was live when read,
 *   has not expired.
 * - A read of an absent key is valid only while the GC point has not passed the read timestamp.
 *   Otherwise the key could have been created, deleted and collected in between (the ABA problem).
 * - A range read is valid if the range contains exactly the same live rows and nothing in it has
 *   been written since, which rules out phantoms. A row that is listed with timestamp 0 may expire.
 */
import { NEVER, type Key, type KeyspaceId, type Timestamp } from '../../base/ids.ts'
import { partitionOf, type PartitionRule } from '../../base/token.ts'
import { lesserExpiry } from '../../txn/participant.ts'
import type { LockRange } from '../../txn/locks.ts'
import type { RangeCheck, ReadCheck } from '../../txn/types.ts'
import { NEWEST_RULES, type EvaluationRules } from '../../versions/evaluation-rules.ts'
import { lastChangeOf } from '../../versions/expiry.ts'
import type { Version } from '../../versions/version.ts'
import type { HeadEntry } from '../state/head-entry.ts'
import { dirtyInRange } from './cached-rows.ts'
import type { RowFetch } from './row-fetch.ts'
import { isExpired, versionAt, type ShardState } from '../state/shard-state.ts'

export type Validity =
  /** `leastExpiry` is the earliest expiry of the live versions read; 0 = none. */
  | { readonly kind: 'valid'; readonly leastExpiry: Timestamp }
  | { readonly kind: 'changed'; readonly keyspace: KeyspaceId; readonly key: Key }

const VALID: Validity = { kind: 'valid', leastExpiry: NEVER }

export function validateRead(
  state: ShardState,
  check: ReadCheck,
  entry: HeadEntry,
  at: Timestamp,
  { datesExpiries }: EvaluationRules = NEWEST_RULES,
): Validity {
  const { keyspace, key } = check
  const gcPoint = state.gcPoint(keyspace)
  const version = state.headAt(entry, at)
  if (version === undefined) {
    return check.timestamp === 0 && gcPoint <= check.readAt ? VALID : changed(keyspace, key)
  }
  const isSame =
    version.timestamp === check.timestamp ||
    (datesExpiries && lastChangeOf(version) === check.timestamp)
  if (!isSame) return changed(keyspace, key)
  // Use the head as it was written, because `version` becomes a tombstone at its expiry.
  if (version.value === undefined && isExpired(entry.version!, at)) {
    return entry.version!.expiry <= check.readAt ? VALID : changed(keyspace, key)
  }
  return version.value === undefined || version.expiry === 0
    ? VALID
    : { kind: 'valid', leastExpiry: version.expiry }
}

/**
 * @param fetched must contain the range's rows (entries/needed-rows.ts)
 * @param rule the keyspace's partition rule
 */
export function validateRange(
  state: ShardState,
  check: RangeCheck,
  fetched: RowFetch | undefined,
  at: Timestamp,
  rule: PartitionRule | undefined,
  {
    validatesByPartition,
    validatesEmptyRanges,
    validatesFilteredRanges,
  }: EvaluationRules = NEWEST_RULES,
): Validity {
  const { keyspace } = check
  const gcPoint = state.gcPoint(keyspace)
  if (gcPoint > check.readAt) return changed(keyspace, check.start)
  const unseen = new Map(
    check.rows
      .filter((row) => !validatesEmptyRanges || row.timestamp !== 0)
      .map((row) => [row.key, row.timestamp]),
  )
  const mayExpire = new Set(check.rows.flatMap((row) => (row.timestamp === 0 ? row.key : [])))
  let leastExpiry = NEVER
  const isScanned = partitionFilter(check, validatesByPartition ? rule : undefined)
  for (const [key, head] of headsInRange(state, check, fetched)) {
    if (!isScanned(key)) continue
    // This includes a key that has been deleted again, because the range changed in between.
    if (head.timestamp > check.readAt) return changed(keyspace, key)
    if (validatesFilteredRanges && mayExpire.has(key)) continue
    const version = versionAt(head, at, gcPoint)
    if (version?.value === undefined) continue
    if (unseen.get(key) !== version.timestamp) return changed(keyspace, key)
    unseen.delete(key)
    leastExpiry = lesserExpiry(leastExpiry, version.expiry)
  }
  for (const key of unseen.keys()) return changed(keyspace, key)
  return { kind: 'valid', leastExpiry }
}

/**
 * Partitions can share a token, and a scan returns the keys of only one. A check identifies that
 * partition only through its rows, so without rows every key with the token counts.
 */
function partitionFilter(
  { rows }: RangeCheck,
  rule: PartitionRule | undefined,
): (key: Key) => boolean {
  if (rule === undefined || rows.length === 0) return () => true
  const partition = partitionOf(rows[0]!.key, rule)
  return (key) => partitionOf(key, rule) === partition
}

/**
 * The heads of a range: the engine's, overlaid with those frozen in the fetch and then with those
 * that are dirty now.
 */
export function headsInRange(
  state: ShardState,
  check: LockRange,
  fetched: RowFetch | undefined,
): Map<Key, Version> {
  const heads = new Map<Key, Version>()
  for (const { key, version } of fetched?.foundRange(check) ?? []) heads.set(key, version)
  for (const { key, version } of dirtyInRange(state, check)) heads.set(key, version)
  return heads
}

function changed(keyspace: KeyspaceId, key: Key): Validity {
  return { kind: 'changed', keyspace, key }
}
