import assert from 'node:assert/strict'
import { nodeId, type NodeId } from '../../../src/base/ids.ts'
import { NearPeers } from '../../../src/server/peers/near-peers.ts'

const MANY = 999
const NEIGHBOUR = nodeId(5)
const STRANGER = nodeId(7)

describe('beats to other nodes', () => {
  let near: NearPeers

  beforeEach(() => {
    near = new NearPeers()
  })

  /** How many beats the peer gets in so many intervals. */
  function beatsTo(peer: NodeId, intervals: number, peers = MANY): number {
    let beats = 0
    for (let i = 0; i < intervals; i++) {
      near.beginInterval(peers, new Set([NEIGHBOUR]))
      if (near.takeDue(peer)) beats++
    }
    return beats
  }

  it('go at every interval to those with a shard that is awake, and in turns to others', () => {
    assert.equal(beatsTo(NEIGHBOUR, 320), 320)
    assert.equal(beatsTo(STRANGER, 320), 10)
  })

  it('go to all at every third interval, where there are few', () => {
    assert.equal(beatsTo(NEIGHBOUR, 99, 2), 99)
    assert.equal(beatsTo(STRANGER, 99, 2), 33)
  })

  it('go at every interval to whom somebody waits for, for a while', () => {
    beatsTo(STRANGER, 1)
    near.attend(STRANGER)
    assert.ok(!near.isClose(nodeId(8)) && near.isClose(STRANGER))
    assert.equal(beatsTo(STRANGER, 50), 50)
    assert.ok(beatsTo(STRANGER, 320) < 20)
  })

  it('need only some intervals while nobody is near', () => {
    const isCalmAfter = (intervals: number): boolean => {
      for (let i = 0; i < intervals; i++) near.beginInterval(2, new Set())
      return near.isCalm
    }
    assert.ok(isCalmAfter(1))
    near.heard(STRANGER, true)
    assert.ok(!near.isCalm)
    assert.deepEqual([isCalmAfter(3), isCalmAfter(1)], [false, true])
    near.attend(STRANGER)
    assert.ok(!near.isCalm)
    near.beginInterval(2, new Set([NEIGHBOUR]))
    assert.ok(!near.isCalm)
  })

  it('keep their word to who is near no more: the next one comes when it was promised', () => {
    assert.equal(beatsTo(STRANGER, 1, 2), 0)
    near.heard(STRANGER, true)
    assert.equal(beatsTo(STRANGER, 3, 2), 3)
    assert.equal(near.pauseOf(STRANGER), 1)
    assert.equal(beatsTo(STRANGER, 1, 2), 1, 'this one says that there will be a pause')
    assert.equal(near.pauseOf(STRANGER), 3)
  })

  it('answer who watches this node, without watching it in turn', () => {
    beatsTo(STRANGER, 1)
    near.heard(STRANGER, true)
    assert.equal(near.pauseOf(STRANGER), 1)
    assert.ok(!near.isClose(STRANGER), 'else the two would never cease')
    near.heard(STRANGER, false)
    assert.equal(near.pauseOf(STRANGER), 32)
  })
})
