/** What can be said of an entry's keys without the engine: their rules, and what is in memory. */
import type { KeyspaceId } from '../../base/ids.ts'
import { insideRange, type LockRange } from '../../txn/locks.ts'
import type { Batch, KeyspaceRules } from '../messages/command.ts'
import type { HistoryVersion } from '../rows/history-rows.ts'
import type { HeadEntry } from '../state/head-entry.ts'
import type { ShardState } from '../state/shard-state.ts'
import type { RangeRow } from './row-fetch.ts'

/**
 * The keyspace's rules as the entry brings them; none of one that was dropped, whatever the entry's
 * leader had heard.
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

/** The superseded version of exactly `at`, if the engine may not have it in history yet. */
export function versionInCache(entry: HeadEntry, at: number): HistoryVersion | undefined {
  const past = entry.pastAt(at)
  return past?.version.timestamp === at ? past : undefined
}

/** Heads inside a range that the engine may not have. */
export function dirtyInRange(state: ShardState, range: LockRange): RangeRow[] {
  const rows: RangeRow[] = []
  for (const entry of state.heads.dirty()) {
    const { keyspace, token, key } = entry
    if (keyspace !== range.keyspace || token !== range.token) continue
    if (insideRange(range, key)) rows.push({ key, version: entry.version! })
  }
  return rows
}
