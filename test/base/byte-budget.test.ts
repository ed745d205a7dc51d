import assert from 'node:assert/strict'
import { ByteBudget } from '../../src/base/byte-budget.ts'

describe('ByteBudget', () => {
  it('rejects reservations over the limit, and accepts them again after a release', () => {
    const budget = new ByteBudget(100)
    assert(budget.take(60))
    assert(!budget.take(41))
    assert(budget.take(40))
    budget.release(60)
    assert(budget.take(60))
    assert.equal(budget.usedBytes, 100)
  })

  it('accepts an oversized reservation while nothing else is reserved', () => {
    const budget = new ByteBudget(100)
    assert(budget.take(101))
    assert(!budget.take(1))
    budget.release(101)
    budget.limitTo(0.1)
    assert(budget.take(11))
  })
})
