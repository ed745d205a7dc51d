import assert from 'node:assert/strict'
import type { LoadLevel } from '../../../src/server/context/node-load.ts'
import { SnapshotThrottle } from '../../../src/server/snapshot/snapshot-throttle.ts'

describe('the snapshot throttle', () => {
  const after = (...seconds: LoadLevel[]): SnapshotThrottle => {
    const throttle = new SnapshotThrottle()
    for (const level of seconds) throttle.update(level)
    return throttle
  }

  it('gives the full rate to an idle node at once', () => {
    assert.equal(after('strained', 'strained', 'strained', 'idle').shareOf(false), 1)
  })

  it('halves the rate in each second in which the node is strained or overloaded', () => {
    assert.equal(after('serving').shareOf(false), 1)
    assert.equal(after('strained').shareOf(false), 1 / 2)
    assert.equal(after('strained', 'overloaded', 'strained').shareOf(false), 1 / 8)
  })

  it('never reaches zero, and leaves a quarter of the rate for repairs', () => {
    const busy = after(...Array<LoadLevel>(100).fill('strained'))
    assert.equal(busy.shareOf(false), 1 / 64)
    assert.equal(busy.shareOf(true), 1 / 4)
  })

  it('restores the rate gradually', () => {
    const throttle = after('strained', 'serving')
    assert.ok(throttle.shareOf(false) > 0.5 && throttle.shareOf(false) < 0.6)
    assert.equal(after('strained', ...Array<LoadLevel>(11).fill('serving')).shareOf(false), 1)
  })
})
