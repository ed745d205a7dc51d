import assert from 'node:assert/strict'
import { nodeId, type NodeId } from '../../../src/base/ids.ts'
import { HeartbeatSchedule } from '../../../src/server/peers/near-peers.ts'

const MANY = 999
const NEIGHBOUR = nodeId(5)
const STRANGER = nodeId(7)

describe('peer heartbeats', () => {
  let near: HeartbeatSchedule

  beforeEach(() => {
    near = new HeartbeatSchedule()
  })

  /** The number of heartbeats that the peer gets in `intervals` intervals. */
  function beatsTo(peer: NodeId, intervals: number, peers = MANY): number {
    let beats = 0
    for (let i = 0; i < intervals; i++) {
      near.beginInterval(peers, new Set([NEIGHBOUR]))
      if (near.takeDue(peer)) beats++
    }
    return beats
  }

  it('go to peers with an awake shard at every interval, and to the others in rotation', () => {
    assert.equal(beatsTo(NEIGHBOUR, 320), 320)
    assert.equal(beatsTo(STRANGER, 320), 10)
  })

  it('go to all idle peers at every third interval, if there are few', () => {
    assert.equal(beatsTo(NEIGHBOUR, 99, 2), 99)
    assert.equal(beatsTo(STRANGER, 99, 2), 33)
  })

  it('go to a peer that a request waits for at every interval, for a while', () => {
    beatsTo(STRANGER, 1)
    near.monitor(STRANGER)
    assert.ok(!near.isMonitored(nodeId(8)) && near.isMonitored(STRANGER))
    assert.equal(beatsTo(STRANGER, 50), 50)
    assert.ok(beatsTo(STRANGER, 320) < 20)
  })

  it('are needed only in some intervals while all peers are idle', () => {
    const isCalmAfter = (intervals: number): boolean => {
      for (let i = 0; i < intervals; i++) near.beginInterval(2, new Set())
      return near.isIdle
    }
    assert.ok(isCalmAfter(1))
    near.setMonitoredBy(STRANGER, true)
    assert.ok(!near.isIdle)
    assert.deepEqual([isCalmAfter(3), isCalmAfter(1)], [false, true])
    near.monitor(STRANGER)
    assert.ok(!near.isIdle)
    near.beginInterval(2, new Set([NEIGHBOUR]))
    assert.ok(!near.isIdle)
  })

  it('go once more, as promised, to a peer that has just become idle', () => {
    assert.equal(beatsTo(STRANGER, 1, 2), 0)
    near.setMonitoredBy(STRANGER, true)
    assert.equal(beatsTo(STRANGER, 3, 2), 3)
    assert.equal(near.periodOf(STRANGER), 1)
    assert.equal(beatsTo(STRANGER, 1, 2), 1, 'this one says that there will be a pause')
    assert.equal(near.periodOf(STRANGER), 3)
  })

  it('go at the full rate to a peer that monitors this node, without monitoring it in turn', () => {
    beatsTo(STRANGER, 1)
    near.setMonitoredBy(STRANGER, true)
    assert.equal(near.periodOf(STRANGER), 1)
    assert.ok(!near.isMonitored(STRANGER), 'else the two would never cease')
    near.setMonitoredBy(STRANGER, false)
    assert.equal(near.periodOf(STRANGER), 32)
  })
})
