import assert from 'node:assert/strict'
import { timestamp } from '../../../src/base/ids.ts'
import { ClosedTimestamps, NOTHING_CLOSED } from '../../../src/shard/state/closed-timestamps.ts'

describe('closed timestamps of a replica', () => {
  let closed: ClosedTimestamps

  beforeEach(() => {
    closed = new ClosedTimestamps(NOTHING_CLOSED)
  })

  const add = (at: number, index: number, applied: number): void =>
    closed.add(timestamp(at), index, applied)

  it('are in force once their entry is applied, not before', () => {
    add(100, 5, 4)
    assert.equal(closed.at(4).timestamp, 0)
    assert.deepEqual(closed.at(5), { timestamp: 100, index: 5 })
  })

  it('never decrease, even if an update arrives late', () => {
    add(100, 5, 5)
    add(90, 4, 5)
    add(100, 9, 5)
    assert.equal(closed.at(5).timestamp, 100)
  })

  it('take effect one after another on a replica that keeps lagging', () => {
    for (let heartbeat = 1; heartbeat <= 50; heartbeat++) {
      const applied = heartbeat * 10 - 15
      add(heartbeat * 100, heartbeat * 10, applied)
      const { index } = closed.at(applied)
      assert.ok(index <= applied || index === 0)
      if (heartbeat > 3) assert.ok(applied - index <= 20, `${index} in force at ${applied}`)
    }
  })

  it('jump to the newest when everything is applied', () => {
    for (const heartbeat of [1, 2, 3, 4]) add(heartbeat * 100, heartbeat * 10, 0)
    assert.deepEqual(closed.at(40), { timestamp: 400, index: 40 })
  })
})
