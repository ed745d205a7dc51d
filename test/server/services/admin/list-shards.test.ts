import assert from 'node:assert/strict'
import { nodeId, replicaId, shardId } from '../../../../src/base/ids.ts'
import { SHARDS_PER_SLICE } from '../../../../src/base/sliced.ts'
import { wire } from '../../../../src/net/wire/protobuf.ts'
import { summarizedShards } from '../../../../src/net/wire/shard-summaries.ts'
import { ShardMap } from '../../../../src/placement/map/shard-map.ts'
import { encodeShards } from '../../../../src/server/services/admin/list-shards.ts'
import type { Descriptor } from '../../../../src/shard/descriptor.ts'

const RING_TOKENS = 2 ** 32

function descriptor(shard: number, start: number, end: number, epoch = 1): Descriptor {
  return {
    shard: shardId(shard),
    range: { start, end },
    epoch: { config: 1, range: epoch },
    replicas: [{ replica: replicaId(1), node: nodeId(1), role: 'voter' }],
    incarnation: 'one',
    nextReplica: 2,
    settled: true,
  }
}

function mapOf(count: number): ShardMap {
  const shards = new ShardMap()
  const startOf = (at: number): number => Math.floor((RING_TOKENS * at) / count)
  for (let at = 0; at < count; at++) shards.upsert(descriptor(at + 1, startOf(at), startOf(at + 1)))
  return shards
}

function listed(shards: ShardMap, betweenSlices: () => void) {
  const work = encodeShards(
    { view: { shards } },
    ({ shard, range }) => ({ shard, ...range }),
    false,
  )
  for (;;) {
    const step = work.next()
    if (step.done === true) return wire.ListShardsResponse.decode(step.value.bytes).shards
    betweenSlices()
  }
}

describe('the listing of shards', () => {
  it('has every shard once, and pauses between slices', () => {
    for (const count of [0, 1, SHARDS_PER_SLICE, 2 * SHARDS_PER_SLICE + 1]) {
      let pauses = 0
      const ids = listed(mapOf(count), () => pauses++).map(({ shard }) => shard)
      assert.deepEqual(
        ids,
        Array.from({ length: count }, (_, at) => at + 1),
      )
      assert.equal(pauses, count > SHARDS_PER_SLICE ? 2 : 0)
    }
  })

  it('keeps leaders, learners and sizes in its summaries', () => {
    const shards = mapOf(2 * SHARDS_PER_SLICE + 1)
    const infoOf = ({ shard, range }: Descriptor) => ({
      shard,
      ...range,
      approximateBytes: shard * 2 ** 30,
      leader: shard % 3,
      leaderUnknown: shard % 6 === 0,
      replicas: Array.from({ length: shard % 5 }, (_, at) => {
        return { node: at + 1, learner: (shard + at) % 4 === 0 }
      }),
    })
    const work = encodeShards({ view: { shards } }, infoOf, true)
    let step = work.next()
    while (step.done !== true) step = work.next()
    const response = wire.ListShardsResponse.decode(step.value.bytes)
    assert.equal(response.shards.length, 0)
    assert.deepEqual(summarizedShards(response.summaries), [...shards.descriptors()].map(infoOf))
  })

  it('covers the ring without gaps or overlaps while all shards split', () => {
    const shards = mapOf(2 * SHARDS_PER_SLICE + 1)
    const splitAll = (): void => {
      for (const { shard, range, epoch } of [...shards.descriptors()]) {
        const middle = Math.floor((range.start + range.end) / 2)
        shards.upsert(descriptor(shard, range.start, middle, epoch.range + 1))
        shards.upsert(descriptor(shards.size + 1, middle, range.end, epoch.range + 1))
      }
    }
    const all = listed(shards, splitAll)
    assert.deepEqual(
      [0, ...all.map(({ end }) => end)],
      [...all.map(({ start }) => start), RING_TOKENS],
    )
  })
})
