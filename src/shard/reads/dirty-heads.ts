/**
 * Freezes the dirty heads of a scan. Together with an engine snapshot of the same event-loop turn
 * they are the state at one applied index.
 */
import { partitionPoint } from '../../base/binary-search.ts'
import type { Key, KeyspaceId, Position, Timestamp } from '../../base/ids.ts'
import { isSimple, timestampOf, unpackVersion } from '../../versions/packed-version.ts'
import { precedes, type HeadEntry } from '../state/head-entry.ts'
import { versionAt, type ShardState } from '../state/shard-state.ts'
import type { HeadSource, ScanHead } from './page-rows.ts'

interface KeyScan {
  readonly keyspace: KeyspaceId
  readonly at: Timestamp
  readonly start: Key
  /** Exclusive; empty = unbounded. */
  readonly end: Key
  readonly reverse?: boolean | undefined
}

/**
 * Returns them in no particular order.
 * @param inScan accepts no key outside the range of `scan`
 * @param limit for a page in key order, which ends before any head that follows this many rows
 */
export function freezeHeads(
  state: ShardState,
  source: HeadSource,
  scan: KeyScan,
  inScan: (position: Position) => boolean,
  limit?: number,
): ScanHead[] {
  const { keyspace, at, start, end, reverse } = scan
  const frozen: ScanHead[] = []
  const freeze = (entry: HeadEntry): boolean => {
    if (entry.keyspace !== keyspace || !inScan(entry)) return false
    const { token, key, packed: head } = entry
    if (head === undefined) return false
    const past = timestampOf(head) > at ? entry.pastAt(at) : undefined
    frozen.push({ token, key, source, head, past })
    return true
  }
  const { entries, sorted } = state.heads.dirtyByKey()
  const indexOf = (ofKeyspace: number, key: string): number =>
    partitionPoint(sorted, (i) => precedes(entries[i]!, ofKeyspace, key))
  const from = indexOf(keyspace, start)
  const to = end === '' ? indexOf(keyspace + 1, '') : indexOf(keyspace, end)
  // One row beyond the limit shows the page that it is not the last.
  for (let i = 0, rows = 0; i < to - from && rows <= (limit ?? Infinity); i++) {
    const isFrozen = freeze(entries[reverse ? to - 1 - i : from + i]!)
    if (isFrozen && limit !== undefined && isRowAt(frozen.at(-1)!, at)) rows++
  }
  for (let i = sorted; i < entries.length; i++) freeze(entries[i]!)
  return frozen
}

/** Whether the head itself is live at the timestamp. */
function isRowAt({ head, source }: ScanHead, at: Timestamp): boolean {
  if (timestampOf(head) > at) return false
  if (isSimple(head)) return true
  return versionAt(unpackVersion(head, source.incarnation), at, source.gcPoint)?.value !== undefined
}
