import assert from 'node:assert/strict'
import { KEYSPACE } from '../../../shard/replica.ts'
import { segment } from '../../../../src/base/ids.ts'
import { Compactions } from '../../../../src/server/store/maintenance/compactions.ts'
import { SEGMENT_OFFSET, TABLE } from '../../../../src/shard/rows/keys.ts'
import { FakeTime } from '../../../client/fake-time.ts'

const MIB = 2 ** 20
const MINUTE_MS = 60_000

function shard(number: number, collectedBytes: number, left: number) {
  const use = { keyspace: KEYSPACE, keys: 1, bytes: left, historyBytes: 0 }
  return {
    segment: segment(number),
    collectedBytes,
    point: 100,
    gcPoint() {
      return this.point
    },
    garbage: {
      due: 101,
      dues() {
        return [[KEYSPACE, this.due]]
      },
    },
    *usage() {
      yield use
    },
  }
}

describe('compactions', () => {
  let time: FakeTime
  let compactions: Compactions
  /** The segment of each call, or its first and last, and whether it covers all tables. */
  let compacted: (number | string)[]
  let logged: string[]
  /** The largest live share for which the disk has space. */
  let fittingShare: number
  /** Whether it has space for all tables at once. */
  let fitsAll: boolean
  let isDiskFull: boolean
  /** The rows of a snapshot that has no replica yet. */
  let arrivingBytes: number
  let shards: ReturnType<typeof shard>[]

  beforeEach(() => {
    isDiskFull = false
    time = new FakeTime()
    compacted = []
    shards = []
    logged = []
    fittingShare = 1
    fitsAll = true
    arrivingBytes = 0
    compactions = new Compactions({
      clock: time,
      isDiskFull: () => isDiskFull,
      replicas: () => shards.map((machine) => ({ machine })),
      engine: {
        // Between two tables lie the segments outside the span.
        approximateSize: (gte, lt) => {
          const [above, below] = [gte, lt].map((key) => key.readUInt32BE(SEGMENT_OFFSET))
          const others = shards.filter((each) => each.segment >= above! || each.segment < below!)
          const sizes = others.map((each) => each.collectedBytes + [...each.usage()][0]!.bytes)
          return Promise.resolve(sizes.reduce((sum, bytes) => sum + bytes, arrivingBytes))
        },
        compact: (gte, lt, liveShare) => {
          const isAcross = gte[0] !== lt[0]
          const fits = liveShare! <= fittingShare && (fitsAll || !isAcross)
          const first = gte.readUInt32BE(SEGMENT_OFFSET)
          const last = lt.readUInt32BE(SEGMENT_OFFSET) - 1
          if (isAcross) assert.deepEqual([gte[0], lt[0]], [TABLE.heads, TABLE.large])
          const span = first === last ? first : `${first}-${last}`
          if (fits) compacted.push(isAcross ? `all of ${span}` : span)
          return Promise.resolve(fits)
        },
      },
      log: (_level, message) => logged.push(message),
      fatal: assert.ifError,
    })
  })

  async function minutes(count: number): Promise<void> {
    for (let minute = 0; minute < count; minute++) {
      compactions.tick()
      await time.pass(MINUTE_MS)
    }
  }

  it('compact a shard with a small share of garbage only while the disk is full', async () => {
    shards = [shard(7, 30 * MIB, 900 * MIB)]
    await minutes(5)
    assert.deepEqual(compacted, [])
    isDiskFull = true
    await minutes(5)
    assert.deepEqual(compacted, ['all of 7'])
  })

  it('do not rewrite a shard with next to no garbage, even while the disk is full', async () => {
    isDiskFull = true
    shards = [shard(6, 1000, 9000 * MIB), shard(7, 30 * MIB, 900 * MIB), shard(8, 1, 9000 * MIB)]
    await minutes(5)
    assert.deepEqual(compacted, [7, 7, 7])
  })

  it('compact a shard once, after garbage collection has finished', async () => {
    shards = [shard(7, 20 * MIB, 30 * MIB)]
    await minutes(1)
    shards[0]!.collectedBytes += MIB
    await minutes(1)
    assert.deepEqual(compacted, [])
    await minutes(5)
    assert.deepEqual(compacted, ['all of 7'])
    shards[0]!.collectedBytes += 20 * MIB
    await minutes(5)
    assert.deepEqual(compacted, ['all of 7', 'all of 7'])
  })

  it('compact the tables one by one, if together they are large or do not fit', async () => {
    shards = [shard(7, 600 * MIB, 600 * MIB)]
    await minutes(5)
    fitsAll = false
    shards = [shard(8, 20 * MIB, 30 * MIB), shard(9, 20 * MIB, 30 * MIB)]
    await minutes(5)
    assert.deepEqual([compacted, logged], [[7, 7, 7, '8-9', '8-9', '8-9'], []])
  })

  it('leave out the rows of a snapshot that is arriving', async () => {
    arrivingBytes = 100 * MIB
    shards = [shard(7, 20 * MIB, 30 * MIB)]
    await minutes(5)
    assert.deepEqual(compacted, [7, 7, 7])
  })

  it('retry a shard that did not fit on the disk, and warn once', async () => {
    // Two shards share segment 7, so half of it is live.
    shards = [shard(7, 20 * MIB, 0), shard(7, 0, 20 * MIB), shard(8, 20 * MIB, 0)]
    fittingShare = 0.3
    await minutes(5)
    assert.deepEqual([compacted, logged.length], [[8, 8, 8], 1])
    fittingShare = 0.5
    await minutes(5)
    assert.deepEqual([compacted, logged.length], [[8, 8, 8, 7, 7, 7], 1])
  })

  it('wait until the collected rows are deleted', async () => {
    shards = [shard(7, 20 * MIB, 0)]
    shards[0]!.garbage.due = 100
    await minutes(5)
    assert.deepEqual(compacted, [])
    shards[0]!.garbage.due = 101
    await minutes(1)
    assert.deepEqual(compacted, ['all of 7'])
  })

  it('do not wait for a trickle of later garbage, which is due at every check', async () => {
    shards = [shard(7, 20 * MIB, 0)]
    for (let minute = 0; minute < 3; minute++) {
      shards[0]!.garbage.due = shards[0]!.point += 60
      await minutes(1)
    }
    assert.deepEqual(compacted, ['all of 7'])
  })

  it('skip a shard whose remaining data is much larger than what was collected', async () => {
    shards = [shard(1, 20 * MIB, 100 * MIB), shard(2, 20 * MIB, 0)]
    await minutes(5)
    assert.deepEqual(compacted, [2, 2, 2])
  })

  it('wait until enough bytes can be reclaimed over all shards', async () => {
    shards = [1, 2, 3].map((each) => shard(each, 2 * MIB, 0))
    await minutes(5)
    assert.deepEqual(compacted, [])
    for (const machine of shards) machine.collectedBytes += MIB
    await minutes(5)
    assert.deepEqual(compacted, ['all of 1-3'])
  })

  it('share their calls among neighbors, also across a small shard that is not due', async () => {
    const due = (number: number, mib = 1) => shard(number, mib * MIB, mib * MIB)
    const notDue = (number: number, mib = 1) => shard(number, 0, mib * MIB)
    shards = [due(9, 300), notDue(1), due(4), notDue(3), due(2), notDue(5, 2000)]
    shards.push(due(6), due(7, 300), notDue(8), notDue(10))
    await minutes(5)
    assert.deepEqual(
      compacted,
      ['2-4', '6-7', 9].flatMap((span) => [span, span, span]),
    )
  })
})
