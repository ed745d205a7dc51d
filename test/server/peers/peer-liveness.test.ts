import assert from 'node:assert/strict'
import { nodeId } from '../../../src/base/ids.ts'
import { FailureDetector } from '../../../src/server/peers/peer-liveness.ts'

const PEER = nodeId(2)
const TICKS = 5

describe('the failure detector', () => {
  let liveness: FailureDetector

  beforeEach(() => {
    liveness = new FailureDetector(TICKS)
  })

  const ticks = (count: number) => Array.from({ length: count }, () => liveness.tick()).flat()

  it('does not consider a peer live before its first heartbeat', () => {
    liveness.recordMessage(PEER)
    assert.equal(liveness.isLive(PEER), false)
    assert.deepEqual(ticks(3 * TICKS), [])
    assert.equal(liveness.recordHeartbeat(PEER, 'a'), false)
    assert.equal(liveness.isLive(PEER), true)
  })

  it('reports a failure once after the timeout, and considers the peer live at its next message', () => {
    liveness.recordHeartbeat(PEER, 'a')
    assert.deepEqual(ticks(TICKS - 1), [])
    assert.deepEqual(ticks(1), [PEER])
    assert.equal(liveness.isLive(PEER), false)
    assert.deepEqual(ticks(3 * TICKS), [], 'a failure is reported only once')
    liveness.recordMessage(PEER)
    assert.equal(liveness.isLive(PEER), true)
    assert.deepEqual(ticks(TICKS), [PEER])
  })

  it('restarts the timeout at any message', () => {
    liveness.recordHeartbeat(PEER, 'a')
    for (let i = 0; i < 10; i++) {
      assert.deepEqual(ticks(TICKS - 1), [])
      if (i % 2 === 0) liveness.recordMessage(PEER)
      else liveness.recordHeartbeat(PEER, 'a')
    }
  })

  it('considers a peer reachable while its echo advances', () => {
    liveness.recordHeartbeat(PEER, 'a')
    liveness.recordEcho(PEER, 0)
    assert.equal(liveness.isReachable(PEER), false, 'it has had none yet')
    for (let echo = 1; echo < 10; echo++) {
      liveness.recordHeartbeat(PEER, 'a')
      liveness.recordEcho(PEER, echo)
      assert.equal(liveness.isReachable(PEER), true)
      ticks(TICKS - 1)
    }
    for (let i = 0; i < 10; i++) {
      liveness.recordHeartbeat(PEER, 'a')
      liveness.recordEcho(PEER, 9)
      ticks(1)
    }
    assert.equal(liveness.isLive(PEER), true)
    assert.equal(liveness.isReachable(PEER), false)
  })

  it('allows more silence to a peer with a longer heartbeat period, until it is monitored', () => {
    liveness.recordHeartbeat(PEER, 'a')
    liveness.recordEcho(PEER, 1)
    liveness.allowSilence(PEER, 20)
    assert.deepEqual(ticks(TICKS + 19), [])
    assert.equal(liveness.isReachable(PEER), true)
    liveness.setMonitored(PEER, true, 0)
    assert.deepEqual(ticks(TICKS - 1), [], 'its silence so far does not count')
    assert.deepEqual(ticks(1), [PEER])
    ticks(TICKS)
    assert.equal(liveness.isReachable(PEER), false)
  })

  it('reports a new boot id once, as a restart', () => {
    liveness.recordHeartbeat(PEER, 'a')
    assert.equal(liveness.recordHeartbeat(PEER, 'b'), true)
    assert.equal(liveness.recordHeartbeat(PEER, 'b'), false)
    assert.equal(liveness.isLive(PEER), true)
  })
})
