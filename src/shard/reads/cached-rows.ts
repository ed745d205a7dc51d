/**
 * Lookups that need no engine read: the keyspace rules in an entry, and versions that are in
 * memory.
 */
import type { KeyspaceId, Timestamp } from '../../base/ids.ts'
import { insideRange, type LockRange } from '../../txn/locks.ts'
import type { AnyVersion } from '../../versions/outline.ts'
import type { PrunedPage } from '../../versions/version.ts'
import type { Batch, KeyspaceRules } from '../messages/command.ts'
import type { HistoryVersion } from '../rows/history-rows.ts'
import type { HeadEntry } from '../state/head-entry.ts'
import type { ShardState } from '../state/shard-state.ts'
import type { RangeRow, RowFetch } from './row-fetch.ts'

/**
 * The keyspace's rules from the entry's header. Returns undefined for a dropped keyspace, even if
 * the proposing leader did not yet know about the drop.
 */
export function rulesIn(
  { dropped }: ShardState,
  { keyspaces }: Batch,
  keyspace: KeyspaceId,
): KeyspaceRules | undefined {
  for (const rules of keyspaces) {
    if (rules.id === keyspace) return dropped.has(keyspace) ? undefined : rules
  }
  return undefined
}

/**
 * The superseded version with exactly the timestamp `at`, if it is still in memory awaiting its
 * engine write.
 */
export function versionInCache(
  entry: HeadEntry,
  at: number,
): HistoryVersion<AnyVersion> | undefined {
  const past = entry.pastAt(at)
  return past?.version.timestamp === at ? past : undefined
}

/**
 * The page of pruned clock entries in the key's version at `at`: `missing` if it must be
 * fetched, and undefined once the GC point has passed that version. A context that needs the page
 * is older still, and has then lost its base.
 */
export function prunedPageAt(
  state: ShardState,
  entry: HeadEntry,
  at: Timestamp,
  fetched: RowFetch | undefined,
): PrunedPage | undefined | 'missing' {
  if (at <= state.gcPoint(entry.keyspace)) return undefined
  const cached = entry.timestamp === at ? entry.version : versionInCache(entry, at)?.version
  if (cached !== undefined) return cached.pruned
  return fetched === undefined ? 'missing' : fetched.foundPage(entry.keyspace, entry.key, at)
}

/** The heads in a range that the engine may not have written yet. */
export function dirtyInRange(state: ShardState, range: LockRange): RangeRow[] {
  const rows: RangeRow[] = []
  for (const entry of state.heads.dirty()) {
    const { keyspace, token, key } = entry
    if (keyspace !== range.keyspace || token !== range.token) continue
    if (insideRange(range, key)) rows.push({ key, version: entry.version! })
  }
  return rows
}
