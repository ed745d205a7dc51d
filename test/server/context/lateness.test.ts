import assert from 'node:assert/strict'
import { Lateness } from '../../../src/server/context/lateness.ts'

describe('lateness', () => {
  it('returns the largest lag since the last call', () => {
    const lateness = new Lateness()
    for (const lateMs of [0, 32, 11]) lateness.note(lateMs)
    assert.equal(lateness.take(), 32)
    assert.equal(lateness.take(), 0)
  })

  it('reports the lag of every tick to its listeners', () => {
    const lateness = new Lateness()
    const heard: number[] = []
    lateness.onTick((lateMs) => heard.push(lateMs))
    for (const lateMs of [0, 32, 11]) lateness.note(lateMs)
    assert.deepEqual(heard, [0, 32, 11])
  })
})
