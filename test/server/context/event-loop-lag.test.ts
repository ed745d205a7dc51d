import assert from 'node:assert/strict'
import { EventLoopLag } from '../../../src/server/context/event-loop-lag.ts'

describe('lateness', () => {
  it('reports the lag of every tick to its listeners', () => {
    const lateness = new EventLoopLag()
    const reported: number[] = []
    lateness.onTick((lateMs) => reported.push(lateMs))
    for (const lateMs of [0, 32, 11]) lateness.record(lateMs)
    assert.deepEqual(reported, [0, 32, 11])
  })
})
