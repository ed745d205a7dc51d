/**
 * Caches the listed keys of change exports between their pages. An export may continue on another
 * replica or never, so the cache is bounded for the whole node and evicts the oldest search.
 */
import type { Timestamp } from '../../../../base/ids.ts'
import type { ShardMachine } from '../../../../shard/machine.ts'
import {
  isBefore,
  type ChangesFilter,
  type ChangesPosition,
} from '../../../../shard/reads/changes.ts'
import { ListedKeys } from '../../../../shard/reads/listed-keys.ts'

/** Maximum number of cached searches, each of at most about 1 MiB. */
export const SEARCHES_MAX = 32

export interface ChangesQuery {
  readonly filter: ChangesFilter
  readonly since: Timestamp
  /** Inclusive; undefined = no bound. */
  readonly until?: Timestamp | undefined
  readonly from: ChangesPosition | undefined
  readonly maxBytes: number
}

/** A replica that is replaced or created again has another segment, and other lists. */
type Source = Pick<ShardMachine, 'shard' | 'segment'>

interface Search extends Source {
  readonly query: ChangesQuery
  readonly listed: ListedKeys
}

export class ExportSearches {
  /** Oldest first. */
  private readonly searches: Search[] = []

  /** Removes and returns what an earlier page of this search has listed. */
  take({ shard, segment }: Source, query: ChangesQuery): ListedKeys {
    const index = this.searches.findIndex(
      (last) => last.shard === shard && last.segment === segment && continues(query, last.query),
    )
    return index < 0 ? new ListedKeys() : this.searches.splice(index, 1)[0]!.listed
  }

  keep({ shard, segment }: Source, query: ChangesQuery, listed: ListedKeys): void {
    if (this.searches.push({ shard, segment, query, listed }) > SEARCHES_MAX) this.searches.shift()
  }
}

/** Whether `query` asks for a page of the same search as `last`, and not for an earlier one. */
function continues({ filter, since, from }: ChangesQuery, last: ChangesQuery): boolean {
  if (from === undefined || since !== last.since) return false
  if (last.from !== undefined && isBefore(from.token, from.key, last.from)) return false
  const { keyspace, range, start, end } = last.filter
  // A caller may move the start of the range along with its position.
  const isSameRange =
    filter.range.end === range.end &&
    filter.range.start >= range.start &&
    filter.range.start <= from.token
  return isSameRange && filter.keyspace === keyspace && filter.start === start && filter.end === end
}
