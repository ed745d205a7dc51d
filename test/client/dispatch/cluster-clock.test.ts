import assert from 'node:assert/strict'
import { ClusterClock } from '../../../src/client/dispatch/cluster-clock.ts'
import { FakeTime } from '../fake-time.ts'

/** A temporary offset of a node's clock, in microseconds. */
const AHEAD = 60_000_000

describe("a client's estimate of cluster time", () => {
  let time: FakeTime
  let clock: ClusterClock

  beforeEach(() => {
    time = new FakeTime()
    clock = new ClusterClock(time)
  })

  function ahead(): number {
    return clock.now() - time.wallMicros()
  }

  it('is unknown before the first reading', () => {
    assert.equal(clock.known, false)
    assert.equal(clock.now(), 0)
    clock.merge(0)
    assert.equal(clock.known, false)
  })

  it('extrapolates from the reading with the least delay', async () => {
    clock.merge(time.wallMicros() - 5_000)
    clock.merge(time.wallMicros() - 2_000)
    clock.merge(time.wallMicros() - 9_000)
    await time.pass(1_000)
    assert.equal(ahead(), -2_000)
  })

  it('recovers within ten seconds after the last reading from a node that was ahead', async () => {
    clock.merge(time.wallMicros() + AHEAD)
    for (let second = 0; second < 4; second++) {
      await time.pass(1_000)
      clock.merge(time.wallMicros())
    }
    assert.equal(ahead(), AHEAD)
    for (let second = 0; second < 7; second++) {
      await time.pass(1_000)
      clock.merge(time.wallMicros())
    }
    assert.equal(ahead(), 0)
  })

  it('recovers with the first reading after a long silence', async () => {
    clock.merge(time.wallMicros() + AHEAD)
    await time.pass(60_000)
    assert.equal(ahead(), AHEAD)
    clock.merge(time.wallMicros())
    assert.equal(ahead(), 0)
  })
})

function make(): { time: FakeTime; clock: ClusterClock } {
  const time = new FakeTime()
  const clock = new ClusterClock(time)
  clock.merge(time.wallMicros())
  return { time, clock }
}

describe('the cluster clock', () => {
  it('advances without readings and does not go backwards', async () => {
    const { clock, time } = make()
    const before = clock.now()
    await time.pass(5000)
    assert.equal(clock.now(), before + 5_000_000)
    clock.merge(before)
    assert.equal(clock.now(), before + 5_000_000)
    clock.merge(before + 9_000_000)
    assert.equal(clock.now(), before + 9_000_000)
  })

  it('follows nodes back to the correct time after they were temporarily ahead', async () => {
    const { clock, time } = make()
    clock.merge(time.wallMicros() + 36_000_000)
    assert.equal(clock.now(), time.wallMicros() + 36_000_000)
    for (let seconds = 0; seconds < 11; seconds++) {
      await time.pass(1000)
      clock.merge(time.wallMicros())
    }
    assert.equal(clock.now(), time.wallMicros())
  })

  it('uses the least delayed reading, and advances when no readings arrive', async () => {
    const { clock, time } = make()
    for (const late of [3_000, 200, 9_000]) {
      await time.pass(100)
      clock.merge(time.wallMicros() - late)
    }
    assert.equal(clock.now(), time.wallMicros())
    await time.pass(60_000)
    assert.equal(clock.now(), time.wallMicros())
  })

  it('is unknown before any node has reported the time', () => {
    assert.equal(new ClusterClock(new FakeTime()).known, false)
  })
})
