import assert from 'node:assert/strict'
import { SharedRoom } from '../../src/base/shared-room.ts'

describe('EvictingBudget', () => {
  it('evicts the largest holder, and only when the total exceeds the limit', () => {
    const gone: string[] = []
    const room = new SharedRoom<string>(100, (holder) => gone.push(holder))
    room.holds('modest', 10)
    room.holds('greedy', 60)
    room.holds('greedy', 80)
    assert.deepEqual(gone, [])
    room.holds('late', 20)
    assert.deepEqual([gone, room.heldBytes], [['greedy'], 30])
    room.holds('late', 0)
    assert.equal(room.heldBytes, 10)
  })
})
