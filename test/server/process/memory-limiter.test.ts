import assert from 'node:assert/strict'
import { MemoryLimiter } from '../../../src/server/process/memory-limiter.ts'

const LIMIT = 1000

function watched() {
  const shares = { cache: 1, requests: 1 }
  const watch = new MemoryLimiter(
    LIMIT,
    [{ limitTo: (share) => (shares.cache = share) }],
    [{ limitTo: (share) => (shares.requests = share) }],
  )
  const update = (bytes: number, times = 1): void => {
    for (let n = 0; n < times; n++) watch.update(bytes)
  }
  return { shares, watch, look: update }
}

describe('the memory limiter', () => {
  it('changes nothing up to the limit', () => {
    const { shares, watch, look: update } = watched()
    update(LIMIT, 100)
    assert.deepEqual(shares, { cache: 1, requests: 1 })
    assert(!watch.isUnderPressure)
  })

  it('halves the caches first, then the admission budget', () => {
    const { shares, look: update } = watched()
    const seen: unknown[] = []
    for (let n = 0; n < 6; n++) {
      update(LIMIT + 1)
      seen.push([shares.cache, shares.requests])
    }
    assert.deepEqual(seen, [
      [1 / 2, 1],
      [1 / 4, 1],
      [1 / 8, 1],
      [1 / 8, 1 / 2],
      [1 / 8, 1 / 4],
      [1 / 8, 1 / 8],
    ])
  })

  it('always admits some requests', () => {
    const { shares, watch, look: update } = watched()
    update(LIMIT * 10, 1000)
    assert.deepEqual(shares, { cache: 1 / 8, requests: 1 / 8 })
    assert(watch.isUnderPressure)
  })

  it('undoes one step after a period of low usage, the admission budget first', () => {
    const { shares, watch, look: update } = watched()
    update(LIMIT + 1, 4)
    update(LIMIT * 0.8, 5)
    assert.deepEqual(shares, { cache: 1 / 8, requests: 1 / 2 })
    update(LIMIT * 0.8)
    assert.deepEqual(shares, { cache: 1 / 8, requests: 1 })
    update(LIMIT * 0.8, 18)
    assert.deepEqual(shares, { cache: 1, requests: 1 })
    assert(!watch.isUnderPressure)
  })

  it('changes nothing between the two thresholds', () => {
    const { shares, look: update } = watched()
    update(LIMIT + 1)
    update(LIMIT * 0.95, 100)
    assert.equal(shares.cache, 1 / 2)
    update(LIMIT * 0.8, 5)
    update(LIMIT * 0.95)
    update(LIMIT * 0.8, 5)
    assert.equal(shares.cache, 1 / 2, 'only consecutive checks with low usage count')
  })
})
