import assert from 'node:assert/strict'
import { EvictingBudget } from '../../src/base/evicting-budget.ts'

describe('EvictingBudget', () => {
  it('evicts the largest holder, and only when the total exceeds the limit', () => {
    const gone: string[] = []
    const budget = new EvictingBudget<string>(100, (holder) => gone.push(holder))
    budget.setUsage('modest', 10)
    budget.setUsage('greedy', 60)
    budget.setUsage('greedy', 80)
    assert.deepEqual(gone, [])
    budget.setUsage('late', 20)
    assert.deepEqual([gone, budget.heldBytes], [['greedy'], 30])
    budget.setUsage('late', 0)
    assert.equal(budget.heldBytes, 10)
  })
})
