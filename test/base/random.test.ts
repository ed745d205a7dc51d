import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { SeededRandom } from '../../src/base/random.ts'

const draws = (random: SeededRandom, count = 20) =>
  Array.from({ length: count }, () => random.float())

describe('SeededRandom', () => {
  it('is reproducible for a seed and differs between seeds, including those beyond 32 bits', async () => {
    await fc.assert(
      fc.property(fc.maxSafeNat(), fc.maxSafeNat(), (a, b) => {
        fc.pre(a !== b)
        assert.deepEqual(draws(new SeededRandom(a)), draws(new SeededRandom(a)))
        assert.notDeepEqual(draws(new SeededRandom(a)), draws(new SeededRandom(b)))
      }),
    )
    assert.notDeepEqual(draws(new SeededRandom(1)), draws(new SeededRandom(1 + 2 ** 32)))
  })

  it('has never changed: rings and recorded simulations depend on it', () => {
    const random = new SeededRandom(42)
    const first = Array.from({ length: 4 }, () => random.integer(0, 2 ** 32 - 1))
    assert.deepEqual(first, FIRST_OF_SEED_42)
  })

  it('keeps integers inside their bounds, both reachable', () => {
    const random = new SeededRandom(7)
    const seen = new Set(Array.from({ length: 200 }, () => random.integer(-2, 2)))
    assert.deepEqual(
      [...seen].sort((a, b) => a - b),
      [-2, -1, 0, 1, 2],
    )
  })

  it('is approximately uniform', () => {
    const random = new SeededRandom(1)
    const buckets = new Array<number>(10).fill(0)
    for (let i = 0; i < 10_000; i++) buckets[Math.floor(random.float() * 10)]!++
    assert.ok(Math.min(...buckets) > 880 && Math.max(...buckets) < 1120, buckets.join(' '))
  })

  it('forks into a generator that does not disturb its parent further', () => {
    const parent = new SeededRandom(5)
    const twin = new SeededRandom(5)
    const child = parent.fork()
    twin.fork()
    draws(child, 100)
    assert.deepEqual(draws(parent), draws(twin))
    assert.notDeepEqual(draws(child), draws(parent))
  })
})

const FIRST_OF_SEED_42 = [1849552023, 4223452576, 118919111, 3893884377]
