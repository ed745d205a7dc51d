import assert from 'node:assert/strict'
import { EvictingBudget } from '../../src/base/shared-room.ts'

describe('EvictingBudget', () => {
  it('evicts the largest holder, and only when the total exceeds the limit', () => {
    const gone: string[] = []
    const room = new EvictingBudget<string>(100, (holder) => gone.push(holder))
    room.setUsage('modest', 10)
    room.setUsage('greedy', 60)
    room.setUsage('greedy', 80)
    assert.deepEqual(gone, [])
    room.setUsage('late', 20)
    assert.deepEqual([gone, room.heldBytes], [['greedy'], 30])
    room.setUsage('late', 0)
    assert.equal(room.heldBytes, 10)
  })
})
