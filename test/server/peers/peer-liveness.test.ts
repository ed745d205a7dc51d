import assert from 'node:assert/strict'
import { nodeId } from '../../../src/base/ids.ts'
import { PeerLiveness } from '../../../src/server/peers/peer-liveness.ts'

const PEER = nodeId(2)
const TICKS = 5

describe('the failure detector', () => {
  let liveness: PeerLiveness

  beforeEach(() => {
    liveness = new PeerLiveness(TICKS)
  })

  const ticks = (count: number) => Array.from({ length: count }, () => liveness.tick()).flat()

  it('does not consider a peer live before its first heartbeat', () => {
    liveness.heard(PEER)
    assert.equal(liveness.isAlive(PEER), false)
    assert.deepEqual(ticks(3 * TICKS), [])
    assert.equal(liveness.beat(PEER, 'a'), false)
    assert.equal(liveness.isAlive(PEER), true)
  })

  it('reports a failure once after the timeout, and considers the peer live at its next message', () => {
    liveness.beat(PEER, 'a')
    assert.deepEqual(ticks(TICKS - 1), [])
    assert.deepEqual(ticks(1), [PEER])
    assert.equal(liveness.isAlive(PEER), false)
    assert.deepEqual(ticks(3 * TICKS), [], 'a failure is reported only once')
    liveness.heard(PEER)
    assert.equal(liveness.isAlive(PEER), true)
    assert.deepEqual(ticks(TICKS), [PEER])
  })

  it('restarts the timeout at any message', () => {
    liveness.beat(PEER, 'a')
    for (let i = 0; i < 10; i++) {
      assert.deepEqual(ticks(TICKS - 1), [])
      if (i % 2 === 0) liveness.heard(PEER)
      else liveness.beat(PEER, 'a')
    }
  })

  it('considers a peer reachable while its echo advances', () => {
    liveness.beat(PEER, 'a')
    liveness.echoed(PEER, 0)
    assert.equal(liveness.answers(PEER), false, 'it has had none yet')
    for (let echo = 1; echo < 10; echo++) {
      liveness.beat(PEER, 'a')
      liveness.echoed(PEER, echo)
      assert.equal(liveness.answers(PEER), true)
      ticks(TICKS - 1)
    }
    for (let i = 0; i < 10; i++) {
      liveness.beat(PEER, 'a')
      liveness.echoed(PEER, 9)
      ticks(1)
    }
    assert.equal(liveness.isAlive(PEER), true)
    assert.equal(liveness.answers(PEER), false)
  })

  it('allows more silence to a peer with a longer heartbeat period, until it is monitored', () => {
    liveness.beat(PEER, 'a')
    liveness.echoed(PEER, 1)
    liveness.pauses(PEER, 20)
    assert.deepEqual(ticks(TICKS + 19), [])
    assert.equal(liveness.answers(PEER), true)
    liveness.watch(PEER, true, 0)
    assert.deepEqual(ticks(TICKS - 1), [], 'its silence so far does not count')
    assert.deepEqual(ticks(1), [PEER])
    ticks(TICKS)
    assert.equal(liveness.answers(PEER), false)
  })

  it('reports a new boot id once, as a restart', () => {
    liveness.beat(PEER, 'a')
    assert.equal(liveness.beat(PEER, 'b'), true)
    assert.equal(liveness.beat(PEER, 'b'), false)
    assert.equal(liveness.isAlive(PEER), true)
  })
})
