import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { HybridClock } from '../../src/base/hybrid-clock.ts'
import { timestamp } from '../../src/base/ids.ts'

/** A wall clock that the test sets. */
function wallAt(micros: number) {
  const wall = { micros, wallMicros: () => wall.micros }
  return wall
}

describe('HybridClock', () => {
  it('stays above a pinned reading, and pinning does not advance it', () => {
    const clock = new HybridClock(wallAt(100))
    assert.deepEqual([clock.pin(), clock.pin(), clock.now()], [100, 100, 101])
  })

  it('increases strictly, regardless of the wall clock and merged timestamps', async () => {
    const step = fc.record({
      wall: fc.integer({ min: 0, max: 1000 }),
      merge: fc.option(fc.integer({ min: 0, max: 2000 })),
      count: fc.integer({ min: 1, max: 5 }),
    })
    await fc.assert(
      fc.property(fc.array(step), (steps) => {
        const wall = wallAt(0)
        const clock = new HybridClock(wall)
        let greatest = 0
        for (const { wall: micros, merge, count } of steps) {
          wall.micros = micros
          if (merge !== null) {
            clock.merge(timestamp(merge))
            greatest = Math.max(greatest, merge)
          }
          assert.ok(clock.peek() >= greatest)
          const first = clock.reserve(count)
          assert.ok(first > greatest, `${first} after ${greatest}`)
          assert.ok(first >= micros)
          greatest = first + count - 1
        }
        assert.ok(clock.now() > greatest)
      }),
    )
  })

  it('follows the wall clock when nothing is ahead of it', () => {
    const wall = wallAt(1_000)
    const clock = new HybridClock(wall)
    assert.equal(clock.now(), 1_000)
    wall.micros = 5_000
    assert.equal(clock.peek(), 5_000)
    assert.equal(clock.now(), 5_000)
    wall.micros = 100
    assert.equal(clock.now(), 5_001)
  })

  it('does not advance on peek', () => {
    const clock = new HybridClock(wallAt(10))
    assert.equal(clock.peek(), 10)
    assert.equal(clock.now(), 10)
    assert.equal(clock.peek(), 10)
    assert.equal(clock.now(), 11)
  })

  it('rejects a remote timestamp that is too far ahead, and does not advance', () => {
    const clock = new HybridClock(wallAt(100_000))
    assert.equal(clock.mergeNear(timestamp(100_501), 500), false)
    assert.equal(clock.now(), 100_000)
    assert.equal(clock.mergeNear(timestamp(100_500), 500), true)
    assert.equal(clock.now(), 100_501)
  })

  it('cannot be pushed ahead in small steps, but accepts timestamps just above a log that is ahead', () => {
    const clock = new HybridClock(wallAt(100_000))
    for (let step = 1; step <= 10; step++) {
      clock.mergeNear(timestamp(100_000 + 500 * step), 500)
    }
    assert.equal(clock.peek(), 100_500)
    clock.merge(timestamp(9_000_000))
    assert.equal(clock.mergeNear(timestamp(9_000_400), 500), true)
    assert.equal(clock.mergeNear(timestamp(9_900_000), 500), false)
    assert.equal(clock.now(), 9_000_401)
  })
})
