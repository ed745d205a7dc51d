import assert from 'node:assert/strict'
import { SnapshotThrottle } from '../../../src/server/snapshot/snapshot-throttle.ts'

const QUIET = [5, 1] as const
const LATE = [30, 1] as const
const SLOW = [5, 4] as const

describe('the snapshot throttle', () => {
  const after = (...seconds: (readonly [number, number])[]): SnapshotThrottle => {
    const throttle = new SnapshotThrottle()
    for (const second of seconds) throttle.update(...second)
    return throttle
  }

  it('halves the rate in each second with event loop lag or a slow disk', () => {
    assert.equal(after(QUIET).shareOf(false), 1)
    assert.equal(after(LATE).shareOf(false), 1 / 2)
    assert.equal(after(LATE, SLOW, LATE).shareOf(false), 1 / 8)
  })

  it('never reaches zero, and leaves a quarter of the rate for repairs', () => {
    const busy = after(...Array<typeof LATE>(100).fill(LATE))
    assert.equal(busy.shareOf(false), 1 / 64)
    assert.equal(busy.shareOf(true), 1 / 4)
  })

  it('restores the rate gradually', () => {
    const throttle = after(LATE, QUIET)
    assert.ok(throttle.shareOf(false) > 0.5 && throttle.shareOf(false) < 0.6)
    for (let i = 0; i < 10; i++) throttle.update(...QUIET)
    assert.equal(throttle.shareOf(false), 1)
  })
})
