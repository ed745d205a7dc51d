import assert from 'node:assert/strict'
import type { StageMark } from '../../../../../src/base/request-timing.ts'
import { outcomeOf, readOf, TestLeader } from '../test-leader.ts'

describe('the count of lock waits', () => {
  it('has a read once, however often the release of other locks wakes it', () => {
    const shard = new TestLeader()
    const unlock = shard.lock()
    const marks: StageMark[] = []
    const call = { ...readOf(), marks }
    shard.leader.read(call)
    for (let i = 0; i < 5; i++) shard.leader.applied(true)
    assert.deepEqual([shard.environment.meters.lockWaits, marks.length], [1, 1])
    unlock()
    assert.equal(outcomeOf(call), 'rows')
  })
})
