import assert from 'node:assert/strict'
import { nodeId, type NodeId } from '../../../../src/base/ids.ts'
import { HeartbeatSchedule } from '../../../../src/server/common/peers/heartbeat-schedule.ts'

const MANY = 999
const NEIGHBOUR = nodeId(5)
const STRANGER = nodeId(7)

describe('peer heartbeats', () => {
  let near: HeartbeatSchedule
  let sharing: ReadonlySet<NodeId>

  beforeEach(() => {
    near = new HeartbeatSchedule()
    sharing = new Set()
  })

  /** The number of heartbeats that the peer gets in `intervals` intervals. */
  function heartbeatsTo(peer: NodeId, intervals: number, peers = MANY): number {
    let heartbeats = 0
    for (let i = 0; i < intervals; i++) {
      near.beginInterval(peers, new Set([NEIGHBOUR]), () => sharing)
      if (near.takeDue(peer)) heartbeats++
    }
    return heartbeats
  }

  it('go to peers with an awake shard at every interval, and to the others in rotation', () => {
    assert.equal(heartbeatsTo(NEIGHBOUR, 320), 320)
    assert.equal(heartbeatsTo(STRANGER, 320), 10)
  })

  it('go to all idle peers at every third interval, if there are few', () => {
    assert.equal(heartbeatsTo(NEIGHBOUR, 99, 2), 99)
    assert.equal(heartbeatsTo(STRANGER, 99, 2), 33)
  })

  it('go to an idle neighbor at every third interval, however many peers there are', () => {
    sharing = new Set([STRANGER])
    heartbeatsTo(STRANGER, 10)
    assert.equal(heartbeatsTo(STRANGER, 99), 33)
    sharing = new Set()
    assert.equal(heartbeatsTo(STRANGER, 2), 1, 'the last one has promised this one')
    assert.equal(heartbeatsTo(STRANGER, 320), 10)
  })

  it('go to a peer that a request waits for at every interval, for a while', () => {
    heartbeatsTo(STRANGER, 1)
    near.monitor(STRANGER)
    assert.ok(!near.isMonitored(nodeId(8)) && near.isMonitored(STRANGER))
    assert.equal(heartbeatsTo(STRANGER, 10), 10)
    assert.ok(heartbeatsTo(STRANGER, 320) < 20)
  })

  it('are needed only in some intervals while all peers are idle', () => {
    const isIdleAfter = (intervals: number): boolean => {
      for (let i = 0; i < intervals; i++) near.beginInterval(2, new Set(), () => sharing)
      return near.isIdle
    }
    assert.ok(isIdleAfter(1))
    near.setMonitoredBy(STRANGER, true)
    assert.ok(!near.isIdle)
    assert.deepEqual([isIdleAfter(3), isIdleAfter(1)], [false, true])
    near.monitor(STRANGER)
    assert.ok(!near.isIdle)
    near.beginInterval(2, new Set([NEIGHBOUR]), () => sharing)
    assert.ok(!near.isIdle)
  })

  it('go once more, as promised, to a peer that has just become idle', () => {
    assert.equal(heartbeatsTo(STRANGER, 1, 2), 0)
    near.setMonitoredBy(STRANGER, true)
    assert.equal(heartbeatsTo(STRANGER, 3, 2), 3)
    assert.equal(near.periodOf(STRANGER), 1)
    assert.equal(heartbeatsTo(STRANGER, 1, 2), 1, 'this one says that there will be a pause')
    assert.equal(near.periodOf(STRANGER), 3)
  })

  it('go at the full rate to a peer that monitors this node, without monitoring it in turn', () => {
    heartbeatsTo(STRANGER, 1)
    near.setMonitoredBy(STRANGER, true)
    assert.equal(near.periodOf(STRANGER), 1)
    assert.ok(!near.isMonitored(STRANGER), 'else the two would never cease')
    near.setMonitoredBy(STRANGER, false)
    assert.equal(near.periodOf(STRANGER), 32)
  })
})
