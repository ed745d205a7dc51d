/**
 * A scan of the latest versions chooses its timestamp when it starts. That timestamp becomes stale
 * while the scan waits for a lock: the holder may commit above it and be acknowledged before the
 * scan resumes, and the scan must not miss that commit.
 */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { timestamp } from '../../../../../src/base/ids.ts'
import { scanOf, SECOND } from '../../../../shard/replica.ts'
import { TestLeader } from '../test-leader.ts'

describe('a scan that waited for a lock', () => {
  it('reads the latest versions at a timestamp above the commit that released the lock', () => {
    const led = new TestLeader()
    const planScan = sinon.spy(led.machine, 'planScan')
    const release = led.lock()
    led.read(scanOf())
    const committedAt = timestamp(led.clock.now() + SECOND)
    led.clock.merge(committedAt)
    release()
    led.turn()
    led.commit()
    const times = planScan.args.map(([, at]) => at)
    assert.equal(times.length, 2)
    assert(times[1]! > committedAt, `${times[1]} is not above ${committedAt}`)
  })

  it('keeps the timestamp that its client specified', () => {
    const led = new TestLeader()
    const planScan = sinon.spy(led.machine, 'planScan')
    const release = led.lock()
    const at = led.machine.readBound
    led.read(scanOf({ at }))
    release()
    assert.deepEqual(
      planScan.args.map(([, time]) => time),
      [at, at],
    )
  })
})
