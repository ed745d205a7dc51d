import assert from 'node:assert/strict'
import { shardId } from '../../../../src/base/ids.ts'
import { DiskRoom } from '../../../../src/server/store/snapshot/disk-room.ts'

const [LEARNER, VOTER] = [shardId(1), shardId(2)]

describe('the disk room for snapshots', () => {
  const roomWith = (free: number) =>
    new DiskRoom({ freeBytes: () => free, reserveBytes: 100, isLearner: (id) => id === LEARNER })
  const both = (room: DiskRoom) => [room.bytesFor(LEARNER), room.bytesFor(VOTER)]

  it('excludes the reserve for a learner, and half of it for a voter', () => {
    assert.deepEqual([1000, 40, 0].map(roomWith).map(both), [
      [900, 950],
      [0, 20],
      [0, 0],
    ])
  })

  it('excludes a reserve that has grown only for a learner', () => {
    const room = new DiskRoom({
      freeBytes: () => 1000,
      reserveBytes: 100,
      grownReserveBytes: () => 700,
      isLearner: (id) => id === LEARNER,
    })
    assert.deepEqual(both(room), [300, 950])
  })

  it('excludes what other transfers have yet to write', () => {
    const room = roomWith(1000)
    room.reserve(LEARNER, 600)
    assert.deepEqual(both(room), [900, 350])
    room.reserve(LEARNER, -5)
    assert.deepEqual(both(room), [900, 950])
  })

  it('is exhausted by a transfer only if discarding it restores the reserve', () => {
    assert.deepEqual(
      [
        roomWith(49).isExhaustedBy(101),
        roomWith(49).isExhaustedBy(99),
        roomWith(50).isExhaustedBy(101),
      ],
      [true, false, false],
    )
  })
})
