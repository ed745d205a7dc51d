import assert from 'node:assert/strict'
import { SnapshotThrottle } from '../../../src/server/snapshot/snapshot-throttle.ts'

/** One second: the lags of its ticks, the slowness of the disk, and the operations served. */
type Second = readonly [readonly number[], number, number]

const QUIET: Second = [[5, 5], 1, 1000]
const LATE: Second = [[30, 5, 30], 1, 1000]
const SLOW: Second = [[5, 5], 4, 1000]

describe('the snapshot throttle', () => {
  const after = (...seconds: Second[]): SnapshotThrottle => {
    const throttle = new SnapshotThrottle()
    let operations = 0
    for (const [lags, slowness, served] of seconds) {
      for (const lag of lags) throttle.recordLag(lag)
      throttle.update((operations += served), slowness)
    }
    return throttle
  }

  it('ignores a single pause per second', () => {
    assert.equal(after([[5, 300], 1, 1000], [[300, 5], 1, 1000]).shareOf(false), 1)
  })

  it('gives the full rate to an idle node at once, however slow it is', () => {
    assert.equal(after(LATE, LATE, LATE, [[30, 30, 30], 10, 5]).shareOf(false), 1)
  })

  it('halves the rate in each second with event loop lag or a slow disk', () => {
    assert.equal(after(QUIET).shareOf(false), 1)
    assert.equal(after(LATE).shareOf(false), 1 / 2)
    assert.equal(after(LATE, SLOW, LATE).shareOf(false), 1 / 8)
  })

  it('never reaches zero, and leaves a quarter of the rate for repairs', () => {
    const busy = after(...Array<typeof LATE>(100).fill(LATE))
    assert.equal(busy.shareOf(false), 1 / 64)
    assert.equal(busy.shareOf(true), 1 / 4)
  })

  it('restores the rate gradually', () => {
    const throttle = after(LATE, QUIET)
    assert.ok(throttle.shareOf(false) > 0.5 && throttle.shareOf(false) < 0.6)
    assert.equal(after(LATE, ...Array<Second>(11).fill(QUIET)).shareOf(false), 1)
  })
})
