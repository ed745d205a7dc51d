/** The iterator of a live query, which yields each result that differs from the one before. */
import { keyOfBytes, type Key } from '../../../base/ids.ts'
import type { KeyedEntry } from '../../wire/entries.ts'
import { withCallerStack } from '../caller-stack.ts'
import type { ClientCore } from '../client-core.ts'
import { KnownKeys } from '../options/known-keys.ts'
import type { PartitionOption } from '../options/partition-option.ts'
import { interruptible } from '../reads/interruptible.ts'
import { pageLimit, queryRequest, routeOf, type QueryFilter } from '../reads/query.ts'
import type { FeedTarget } from './collection-feed.ts'
import { LiveQuery } from './live-query.ts'

/** Options of `Collection.watchQuery`. */
export interface WatchQueryOptions extends QueryFilter, PartitionOption {
  /** Descending order. Default: false. */
  readonly reverse?: boolean | undefined
  /** Maximum number of rows, at most 10,000. Default: 100. */
  readonly limit?: number | undefined
  /** Ends the live query, which then throws the signal's reason. */
  readonly signal?: AbortSignal | undefined
}

/** A result of `Collection.watchQuery`, and how it differs from the previous one. */
export interface WatchQueryResult<Row> {
  /** The whole result, in the order of the index. */
  readonly rows: Row[]
  /** The rows that the previous result lacked. In the first result, these are all rows. */
  readonly added: Row[]
  /** The rows that have been written since the previous result, which had them too. */
  readonly changed: Row[]
  /** The rows that have left, as they were in the previous result. */
  readonly removed: Row[]
  /** The rows are one snapshot at this timestamp, in microseconds since 1970. */
  readonly readAt: number
}

const KEYS = new KnownKeys<WatchQueryOptions>('the options of watchQuery', {
  equals: 1,
  gt: 1,
  gte: 1,
  lt: 1,
  lte: 1,
  startsWith: 1,
  partition: 1,
  reverse: 1,
  limit: 1,
  signal: 1,
})

/** See `Collection.watchQuery`. */
export function watchQuery<Row extends KeyedEntry<unknown>>(
  core: ClientCore,
  target: FeedTarget & { readonly index: string },
  options: WatchQueryOptions,
  rowOf: (entry: KeyedEntry) => Row,
): AsyncGenerator<WatchQueryResult<Row>, void, undefined> {
  KEYS.require(options)
  const { name: collection, index, keyspace } = target
  const { signal } = options
  const selection = queryRequest(core, { collection, index }, { ...options, keyspace })
  const request = { ...selection, limit: pageLimit(options) }
  const watched = { ...target, partitionOf: routeOf(request).key }
  return interruptible(async function* (interruption) {
    try {
      interruption.follow(signal)
      interruption.check()
      const query = new LiveQuery(core, watched, request, interruption.signal)
      for (let before: Map<Key, Row> | undefined; ;) {
        const { rows, readAt } = await query.next()
        interruption.check()
        const after = new Map(rows.map((row) => [keyOfBytes(row.keyBytes), rowOf(row)]))
        if (before !== undefined && isSame([...before], [...after])) continue
        const changes = differences(before ?? new Map<Key, Row>(), after)
        before = after
        yield { rows: [...after.values()], ...changes, readAt }
      }
    } catch (error) {
      if (!interruption.isClosedByConsumer(error)) throw withCallerStack(error)
    } finally {
      interruption.end()
    }
  })
}

type Rows = readonly (readonly [Key, KeyedEntry<unknown>])[]

function isSame(a: Rows, b: Rows): boolean {
  if (a.length !== b.length) return false
  return a.every(([key, row], at) => key === b[at]![0] && row.timestamp === b[at]![1].timestamp)
}

function differences<Row extends KeyedEntry<unknown>>(
  before: ReadonlyMap<Key, Row>,
  after: ReadonlyMap<Key, Row>,
): Record<'added' | 'changed' | 'removed', Row[]> {
  const [added, changed, removed]: [Row[], Row[], Row[]] = [[], [], []]
  for (const [key, row] of after) {
    if (!before.has(key)) added.push(row)
    else if (before.get(key)!.timestamp !== row.timestamp) changed.push(row)
  }
  for (const [key, row] of before) if (!after.has(key)) removed.push(row)
  return { added, changed, removed }
}
