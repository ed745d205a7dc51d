import assert from 'node:assert/strict'
import { MemoryLimiter } from '../../../../src/server/flow/memory/memory-limiter.ts'

const LIMIT = 1000

function watched() {
  const shares = { cache: 1, pools: 1 }
  const limiter = new MemoryLimiter(
    LIMIT,
    (share) => (shares.cache = share),
    (share) => (shares.pools = share),
  )
  let nowMs = 0
  /** Checks ten times a second. */
  const pass = (seconds: number, bytes: number, inTransit = 0): number[] => {
    for (let n = 0; n < seconds * 10; n++) limiter.update(bytes, inTransit, (nowMs += 100))
    return [shares.cache, shares.pools]
  }
  return { limiter, pass }
}

describe('the memory limiter', () => {
  it('changes nothing up to the limit', () => {
    const { limiter, pass } = watched()
    assert.deepEqual(pass(100, LIMIT), [1, 1])
    assert(!limiter.isUnderPressure)
  })

  it('takes reserved memory from the caches, down to an eighth, without pressure', () => {
    const { limiter, pass } = watched()
    const reserving = (share: number) => (limiter.reserve(share), pass(10, LIMIT / 2))
    assert.deepEqual([0.25, 3, 0].map(reserving).flat(), [0.75, 1, 1 / 8, 1, 1, 1])
    limiter.reserve(0.25)
    assert(!limiter.isUnderPressure)
    assert.deepEqual(pass(0.1, LIMIT + 1), [0.5, 1])
    assert.deepEqual(pass(10, LIMIT / 2), [0.75, 1])
  })

  it('halves the caches and then the pools, once a second while a small excess lasts', () => {
    const { pass } = watched()
    assert.deepEqual(
      Array.from({ length: 6 }, () => pass(1, LIMIT + 1)),
      [
        [1 / 2, 1],
        [1 / 4, 1],
        [1 / 8, 1],
        [1 / 8, 1 / 2],
        [1 / 8, 1 / 4],
        [1 / 8, 1 / 8],
      ],
    )
  })

  it('acts at once, and below the limit, if many bytes are in transit', () => {
    assert.deepEqual(watched().pass(0.1, 0.7 * LIMIT, 0.05 * LIMIT), [1, 1])
    assert.deepEqual(watched().pass(0.1, 0.7 * LIMIT, 0.14 * LIMIT), [1 / 8, 1 / 2])
  })

  it('always admits some requests', () => {
    const { limiter, pass } = watched()
    assert.deepEqual(pass(100, LIMIT * 10), [1 / 8, 1 / 8])
    assert(limiter.isUnderPressure)
  })

  it('restores the pools within seconds of low usage, and then the caches slowly', () => {
    const { limiter, pass } = watched()
    pass(1, LIMIT * 10)
    assert.deepEqual(pass(3, LIMIT * 0.8), [1 / 8, 1])
    assert.deepEqual(pass(6, LIMIT * 0.8), [1 / 4, 1])
    assert.deepEqual(pass(12, LIMIT * 0.8), [1, 1])
    assert(!limiter.isUnderPressure)
  })

  it('changes nothing between the two thresholds', () => {
    const { pass } = watched()
    pass(1, LIMIT + 1)
    assert.deepEqual(pass(100, LIMIT * 0.95), [1 / 2, 1])
    pass(5, LIMIT * 0.8)
    pass(1, LIMIT * 0.95)
    assert.deepEqual(pass(5, LIMIT * 0.8), [1 / 2, 1], 'only uninterrupted low usage counts')
  })
})
