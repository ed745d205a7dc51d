/**
 * A node's page in key order while it has no key index. It passes the keys of all heads, keeps the
 * first ones, and fetches only those. Without values, thousands of rows fit one trip to the engine.
 */
import type { Key } from '../../base/ids.ts'
import { rangeAfter, reachedEnd, type ScanRange } from '../../storage/engine.ts'
import { insideRange } from '../../txn/locks.ts'
import type { OrderedRead } from '../messages/request.ts'
import { decodeHeadKey, keyspaceBounds } from '../rows/keys.ts'
import { FirstMatches } from './first-matches.ts'
import type { FrozenShard, OrderedPage } from './ordered-scan.ts'
import { PageRows, type Candidate, type EngineReads } from './page-rows.ts'

const KEYS_PER_TRIP = 4096
/** With one row less, the second trip also sees the end of the read. */
const WALK_READ = { limit: 2 * KEYS_PER_TRIP - 1, maxBytes: 1 << 20, rowsPerTrip: KEYS_PER_TRIP }
/** The estimated memory of the rows of such a read, in bytes. */
export const KEY_WALK_BYTES = 1.5 * WALK_READ.maxBytes
/** Keys that are kept beyond the row limit, because some may be deleted or expired. */
const SPARE_KEYS = 1000

export function* walkedPage(
  read: OrderedRead,
  shards: readonly FrozenShard[],
): EngineReads<OrderedPage> {
  const first = new FirstMatches({ ...read, limit: read.limit + SPARE_KEYS })
  const frozen = new Map<Key, Candidate>()
  for (const { ranges, source, heads } of shards) {
    for (const head of heads) {
      frozen.set(head.key, head)
      first.add({ ...head, position: head.key })
    }
    for (const tokens of ranges) {
      const bounds = keyspaceBounds('heads', source.segment, read.keyspace, tokens)
      for (let range: ScanRange = { ...bounds, ...WALK_READ, keysOnly: true }; ;) {
        const rows = (yield [range])[0]!
        for (const row of rows) {
          const { token, key } = decodeHeadKey(row.key)
          if (!insideRange(read, key) || first.excludes(key)) continue
          first.add({ token, key, source, position: key })
        }
        if (reachedEnd(range, rows)) break
        range = rangeAfter(range, rows.at(-1)!)
      }
    }
  }
  const kept = first
    .all()
    .map(({ token, key, source }) => frozen.get(key) ?? { token, key, source })
  const page = new PageRows(read, read.at)
  const tookAll = yield* page.fetchAndTake(kept)
  return { rows: page.rows, completeTo: tookAll && first.hasAll ? undefined : page.last!.key }
}
