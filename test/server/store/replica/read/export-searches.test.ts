import assert from 'node:assert/strict'
import { keyspaceId, segment, shardId, timestamp, type Key } from '../../../../../src/base/ids.ts'
import {
  ExportSearches,
  SEARCHES_MAX,
} from '../../../../../src/server/store/replica/read/export-searches.ts'
import { ListedKeys } from '../../../../../src/shard/reads/listed-keys.ts'

const NO_KEY = '' as Key
const QUERY = {
  filter: { keyspace: keyspaceId(1), range: { start: 0, end: 100 }, start: NO_KEY, end: NO_KEY },
  since: timestamp(5),
  from: { token: 1, key: NO_KEY, since: undefined },
  maxBytes: 1,
}
const source = (shard: number, number = 1) => ({ shard: shardId(shard), segment: segment(number) })

describe('the cached searches of exports', () => {
  it('are bounded across all shards, and the oldest is evicted', () => {
    const searches = new ExportSearches()
    const all = Array.from({ length: SEARCHES_MAX + 1 }, () => new ListedKeys())
    for (const [shard, listed] of all.entries()) searches.keep(source(shard), QUERY, listed)
    assert.notEqual(searches.take(source(0), QUERY), all[0])
    assert.equal(searches.take(source(1), QUERY), all[1])
  })

  it('are not used for a replica that was replaced by a snapshot', () => {
    const searches = new ExportSearches()
    const listed = new ListedKeys()
    searches.keep(source(1), QUERY, listed)
    assert.notEqual(searches.take(source(1, 2), QUERY), listed)
  })
})
