import assert from 'node:assert/strict'
import { nodeId, shardId, TOKEN_END } from '../../../src/base/ids.ts'
import { ShardMap } from '../../../src/placement/map/shard-map.ts'
import { initialGroup } from '../../../src/placement/state/initial-group.ts'
import { readyMoves } from '../../../src/placement/state/planned-splits.ts'

describe('a plan that splits shards', () => {
  it('lets a move start as soon as its own part is a shard', () => {
    const move = { shard: shardId(1), from: nodeId(1), to: nodeId(2) }
    const plan = { splits: [1000, 2000], moves: [500, 1500].map((token) => ({ ...move, token })) }
    const ready = (...starts: number[]): number[] => {
      const shards = new ShardMap()
      starts.forEach((start, at) => {
        const range = { start, end: starts[at + 1] ?? TOKEN_END }
        shards.upsert({ ...initialGroup('c', [nodeId(1)]), shard: shardId(at + 1), range })
      })
      return readyMoves(plan, shards).map(({ shard }) => shard)
    }
    assert.deepEqual(
      [ready(0), ready(0, 2000), ready(0, 1000), ready(0, 1000, 2000)],
      [[], [], [1], [1, 2]],
    )
  })
})
