/** Serves a get with `sizesOnly`, which needs no value in memory. */
import type { Timestamp } from '../../base/ids.ts'
import { tokenOf } from '../../model/token.ts'
import { poppedBytes } from '../../versions/list-access.ts'
import { isOutline, storedBytes } from '../../versions/outline.ts'
import { rangeContains } from '../descriptor.ts'
import type { KeyspaceRules } from '../messages/command.ts'
import type { ReadRow } from '../messages/request.ts'
import type { HeadEntry } from '../state/head-entry.ts'
import { versionAt, type ShardState } from '../state/shard-state.ts'
import { OutlineFetch } from './outline-fetch.ts'
import { readRowOf } from './read-rows.ts'
import { ELSEWHERE, type GetRead, type PointsResult } from './reads.ts'
import type { RowFetch } from './row-fetch.ts'

export function newestSizes(
  state: ShardState,
  { keyspace, keys, pop }: GetRead,
  rules: KeyspaceRules,
  now: Timestamp,
  fetched: RowFetch | undefined,
): PointsResult {
  const fetch = new OutlineFetch(state)
  const cached: HeadEntry[] = []
  const rows: ReadRow[] = []
  for (const key of keys) {
    const block = state.prepared.locks.readBlocker(keyspace, key, Infinity)
    if (block !== undefined) return { kind: 'locked', holder: block.holder, key }
    const entry = state.heads.get(keyspace, key)
    const token = entry?.token ?? tokenOf(keyspace, key, rules.partition)
    if (!rangeContains(state.descriptor.range, token)) return ELSEWHERE
    if (entry !== undefined) cached.push(entry)
    const head = entry ?? fetched?.heldHead({ keyspace, key })
    if (head === undefined) {
      fetch.wantHead(keyspace, key, token, pop === undefined ? 'outline' : 'value')
      continue
    }
    const { version } = head
    const seen = version && versionAt(version, now, state.gcPoint(keyspace))
    const bytes =
      pop !== undefined && !isOutline(seen) && seen?.value?.type === 'list'
        ? poppedBytes(seen.value, pop)
        : seen?.value && (entry?.valueBytes ?? storedBytes(seen))
    const value = bytes === undefined ? undefined : ({ type: 'int', value: BigInt(bytes) } as const)
    rows.push(readRowOf(keyspace, key, seen && { ...seen, value }, state.incarnation))
  }
  if (fetch.filled) return { kind: 'rows', rows }
  fetch.holdCached(cached)
  return { kind: 'needs', fetch }
}
