import assert from 'node:assert/strict'
import { nodeId } from '../../../../src/base/ids.ts'
import { FailureDetector } from '../../../../src/server/common/peers/failure-detector.ts'

const PEER = nodeId(2)
const TICKS = 5

describe('the failure detector', () => {
  let detector: FailureDetector

  beforeEach(() => {
    detector = new FailureDetector(TICKS)
  })

  const ticks = (count: number) => Array.from({ length: count }, () => detector.tick()).flat()

  it('does not consider a peer live before its first heartbeat', () => {
    detector.recordMessage(PEER)
    assert.equal(detector.isLive(PEER), false)
    assert.deepEqual(ticks(3 * TICKS), [])
    assert.equal(detector.recordHeartbeat(PEER, 'a'), false)
    assert.equal(detector.isLive(PEER), true)
  })

  it('reports a failure once after the timeout, and considers the peer live at its next message', () => {
    detector.recordHeartbeat(PEER, 'a')
    assert.deepEqual(ticks(TICKS - 1), [])
    assert.deepEqual(ticks(1), [PEER])
    assert.equal(detector.isLive(PEER), false)
    assert.deepEqual(ticks(3 * TICKS), [], 'a failure is reported only once')
    detector.recordMessage(PEER)
    assert.equal(detector.isLive(PEER), true)
    assert.deepEqual(ticks(TICKS), [PEER])
  })

  it('restarts the timeout at any message', () => {
    detector.recordHeartbeat(PEER, 'a')
    for (let i = 0; i < 10; i++) {
      assert.deepEqual(ticks(TICKS - 1), [])
      if (i % 2 === 0) detector.recordMessage(PEER)
      else detector.recordHeartbeat(PEER, 'a')
    }
  })

  it('reports a silent peer although it is monitored only briefly, again and again', () => {
    detector.recordHeartbeat(PEER, 'a')
    detector.recordEcho(PEER, 1)
    detector.allowSilence(PEER, 2 * TICKS)
    const failed = Array.from({ length: 10 }, (_, round) => {
      detector.setMonitored(PEER, round % 2 === 0, 2 * TICKS)
      return ticks(TICKS - 2)
    })
    assert.deepEqual(failed.flat(), [PEER])
    assert.equal(detector.isReachable(PEER), false)
  })

  it('considers a peer reachable while its echo advances', () => {
    detector.recordHeartbeat(PEER, 'a')
    detector.recordEcho(PEER, 0)
    assert.equal(detector.isReachable(PEER), false, 'it has had none yet')
    for (let echo = 1; echo < 10; echo++) {
      detector.recordHeartbeat(PEER, 'a')
      detector.recordEcho(PEER, echo)
      assert.equal(detector.isReachable(PEER), true)
      ticks(TICKS - 1)
    }
    for (let i = 0; i < 10; i++) {
      detector.recordHeartbeat(PEER, 'a')
      detector.recordEcho(PEER, 9)
      ticks(1)
    }
    assert.equal(detector.isLive(PEER), true)
    assert.equal(detector.isReachable(PEER), false)
  })

  it('allows more silence to a peer with a longer heartbeat period, until it is monitored', () => {
    detector.recordHeartbeat(PEER, 'a')
    detector.recordEcho(PEER, 1)
    detector.allowSilence(PEER, 20)
    assert.deepEqual(ticks(TICKS + 19), [])
    assert.equal(detector.isReachable(PEER), true)
    detector.setMonitored(PEER, true, 0)
    assert.deepEqual(ticks(TICKS - 1), [], 'its silence so far does not count')
    assert.deepEqual(ticks(1), [PEER])
    ticks(TICKS)
    assert.equal(detector.isReachable(PEER), false)
  })

  it('reports an unreachable peer once, and keeps that verdict when monitoring ends', () => {
    detector.recordHeartbeat(PEER, 'a')
    detector.recordEcho(PEER, 1)
    detector.setMonitored(PEER, true, 0)
    ticks(1)
    assert.deepEqual([detector.reachableCount, detector.takeUnreachable()], [1, []])
    ticks(2 * TICKS)
    assert.deepEqual([detector.reachableCount, detector.takeUnreachable()], [0, [PEER]])
    detector.setMonitored(PEER, false, 100)
    ticks(1)
    assert.deepEqual([detector.isReachable(PEER), detector.takeUnreachable()], [false, []])
    detector.recordEcho(PEER, 2)
    assert.equal(detector.isReachable(PEER), true)
  })

  it('reports a new boot id once, as a restart', () => {
    detector.recordHeartbeat(PEER, 'a')
    assert.equal(detector.recordHeartbeat(PEER, 'b'), true)
    assert.equal(detector.recordHeartbeat(PEER, 'b'), false)
    assert.equal(detector.isLive(PEER), true)
  })
})
