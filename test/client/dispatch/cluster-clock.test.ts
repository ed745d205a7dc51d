import assert from 'node:assert/strict'
import { ClusterClock } from '../../../src/client/dispatch/cluster-clock.ts'
import { FakeTime } from '../fake-time.ts'

/** How far a node's clock is ahead for a while. */
const AHEAD = 60_000_000

describe("a client's idea of the cluster's time", () => {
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

  it('is the reading that came least late, carried on', async () => {
    clock.merge(time.wallMicros() - 5_000)
    clock.merge(time.wallMicros() - 2_000)
    clock.merge(time.wallMicros() - 9_000)
    await time.pass(1_000)
    assert.equal(ahead(), -2_000)
  })

  it('comes back within ten seconds when the node that was ahead is heard no more', async () => {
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

  it('comes back with the first reading after a long silence', async () => {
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
  it('runs on by itself and never back', async () => {
    const { clock, time } = make()
    const before = clock.now()
    await time.pass(5000)
    assert.equal(clock.now(), before + 5_000_000)
    clock.merge(before)
    assert.equal(clock.now(), before + 5_000_000)
    clock.merge(before + 9_000_000)
    assert.equal(clock.now(), before + 9_000_000)
  })

  it('follows nodes that were ahead for a while back to the time', async () => {
    const { clock, time } = make()
    clock.merge(time.wallMicros() + 36_000_000)
    assert.equal(clock.now(), time.wallMicros() + 36_000_000)
    for (let seconds = 0; seconds < 11; seconds++) {
      await time.pass(1000)
      clock.merge(time.wallMicros())
    }
    assert.equal(clock.now(), time.wallMicros())
  })

  it('counts the reading that was the least late, and goes on by itself when none come', async () => {
    const { clock, time } = make()
    for (const late of [3_000, 200, 9_000]) {
      await time.pass(100)
      clock.merge(time.wallMicros() - late)
    }
    assert.equal(clock.now(), time.wallMicros())
    await time.pass(60_000)
    assert.equal(clock.now(), time.wallMicros())
  })

  it('is unknown before any node has told the time', () => {
    assert.equal(new ClusterClock(new FakeTime()).known, false)
  })
})
