import assert from 'node:assert/strict'
import { timestamp, token, type Key } from '../../../../src/base/ids.ts'
import {
  isSingleShard,
  participantsOf,
  groupByShard,
} from '../../../../src/server/gateway/shared/shard-fragments.ts'
import { KEYSPACE, put, readCheck } from '../../../shard/replica.ts'
import { NumericKeyLocator } from '../numeric-key-locator.ts'

describe('grouping a transaction by shard', () => {
  it('yields one fragment per shard, with its keys and the positions of its writes', () => {
    const locator = new NumericKeyLocator(100)
    const range = {
      keyspace: KEYSPACE,
      token: token(150),
      start: '' as Key,
      end: '' as Key,
      rows: [],
      readAt: timestamp(1),
    }
    const writes = [put('120', 'a'), put('30', 'b'), put('130', 'c')]
    const fragments = groupByShard(locator, [readCheck('20', 5, 6)], [range], writes)
    const found = fragments.map(({ participant, tokens, reads, ranges, positions }) => ({
      shard: participant.shard,
      tokens,
      positions,
      reads: reads.length,
      ranges: ranges.length,
    }))
    assert.deepEqual(found, [
      { shard: 1, tokens: [20, 30], positions: [1], reads: 1, ranges: 0 },
      { shard: 2, tokens: [150, 120, 130], positions: [0, 2], reads: 0, ranges: 1 },
    ])
  })

  it('reports a single shard until a split separates the tokens', () => {
    const locator = new NumericKeyLocator(100)
    const tokens = [token(20), token(30)]
    assert.equal(isSingleShard(locator.shards, tokens), true)
    locator.cut(25, 100)
    assert.equal(isSingleShard(locator.shards, tokens), false)
    const shards = participantsOf(locator.shards, [...tokens, token(21)])
    assert.deepEqual(shards, [
      { shard: 1, token: 20 },
      { shard: 2, token: 30 },
    ])
  })
})
