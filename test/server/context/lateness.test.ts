import assert from 'node:assert/strict'
import { Lateness } from '../../../src/server/context/lateness.ts'

describe('lateness', () => {
  it('is by how much the slowest tick was late since it was last asked for', () => {
    const lateness = new Lateness()
    for (const lateMs of [0, 32, 11]) lateness.note(lateMs)
    assert.equal(lateness.take(), 32)
    assert.equal(lateness.take(), 0)
  })

  it('of every tick is told to whom wants it', () => {
    const lateness = new Lateness()
    const heard: number[] = []
    lateness.onTick((lateMs) => heard.push(lateMs))
    for (const lateMs of [0, 32, 11]) lateness.note(lateMs)
    assert.deepEqual(heard, [0, 32, 11])
  })
})
