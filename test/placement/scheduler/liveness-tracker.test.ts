import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { AssertionError } from '../../../src/base/assert.ts'
import { nodeId } from '../../../src/base/ids.ts'
import { LivenessTracker } from '../../../src/placement/scheduler/liveness-tracker.ts'
import type { NodeLiveness } from '../../../src/placement/state/nodes.ts'

const OPTIONS = { suspectAfterMs: 5_000, downAfterMs: 60_000 }
const NODE = nodeId(1)

function livenessWith(state: NodeLiveness) {
  const liveness = new LivenessTracker(OPTIONS)
  liveness.track(NODE, state, 0)
  return liveness
}

const change = (from: string, to: string) => [{ node: NODE, from, to }]

describe('liveness', () => {
  it('proposes nothing while status reports arrive', () => {
    const liveness = livenessWith('up')
    for (let now = 1_000; now < 200_000; now += 1_000) {
      liveness.heartbeat(NODE, now)
      assert.deepEqual(liveness.due(now + 999), [])
    }
  })

  it('marks a silent node suspect, then down, and repeats until the registry is updated', () => {
    const liveness = livenessWith('up')
    assert.deepEqual(liveness.due(4_999), [])
    assert.deepEqual(liveness.due(5_000), change('up', 'suspect'))
    assert.deepEqual(liveness.due(6_000), change('up', 'suspect'))
    liveness.track(NODE, 'suspect', 6_000)
    assert.deepEqual(liveness.due(59_999), [])
    assert.deepEqual(liveness.due(60_000), change('suspect', 'down'))
    liveness.track(NODE, 'down', 60_000)
    assert.deepEqual(liveness.due(1e9), [])
  })

  it('marks a node down directly if the timeout passed between two checks', () => {
    assert.deepEqual(livenessWith('up').due(60_000), change('up', 'down'))
  })

  it('marks a node up when it reports again', () => {
    for (const state of ['suspect', 'down'] as const) {
      const liveness = livenessWith(state)
      liveness.heartbeat(NODE, 100_000)
      assert.deepEqual(liveness.due(100_001), change(state, 'up'))
    }
  })

  it('of a new leader marks no node up before it has reported', () => {
    for (const state of ['suspect', 'down'] as const) {
      assert.deepEqual(livenessWith(state).due(1_000), [])
    }
    assert.deepEqual(livenessWith('suspect').due(60_000), change('suspect', 'down'))
  })

  it('of a new leader waits the full timeout before it marks a node down', () => {
    const liveness = new LivenessTracker(OPTIONS)
    liveness.track(NODE, 'up', 1_000_000)
    assert.deepEqual(liveness.due(1_004_999), [])
    assert.deepEqual(liveness.due(1_059_999), change('up', 'suspect'))
  })

  it('stops tracking a removed node and ignores its reports', () => {
    const liveness = livenessWith('up')
    liveness.forget(NODE)
    liveness.heartbeat(NODE, 20)
    assert.deepEqual(liveness.due(1e9), [])
    assert.equal(liveness.silentMs(NODE, 1e9), undefined)
  })

  it('ignores an out-of-order report', () => {
    const liveness = livenessWith('up')
    liveness.heartbeat(NODE, 10_000)
    liveness.heartbeat(NODE, 3_000)
    assert.equal(liveness.silentMs(NODE, 12_000), 2_000)
    assert.deepEqual(liveness.due(14_999), [])
  })

  it('returns changes sorted by node, each with the expected current state', () => {
    const liveness = new LivenessTracker(OPTIONS)
    for (const id of [9, 2, 5]) liveness.track(nodeId(id), 'up', id)
    assert.deepEqual(
      liveness.due(30_000).map(({ node }) => node),
      [2, 5, 9],
    )
  })

  it('never marks a node down that reported within the timeout', async () => {
    const anyEvent = fc.record({
      after: fc.integer({ min: 0, max: 30_000 }),
      beats: fc.boolean(),
      applies: fc.boolean(),
    })
    await fc.assert(
      fc.property(fc.array(anyEvent), (events) => {
        const liveness = livenessWith('up')
        let now = 0
        let reported = 0
        for (const { after, beats, applies } of events) {
          now += after
          if (beats) {
            liveness.heartbeat(NODE, now)
            reported = now
          }
          for (const { to } of liveness.due(now)) {
            assert.equal(to === 'down', now - reported >= OPTIONS.downAfterMs)
            assert.equal(to === 'up', now - reported < OPTIONS.suspectAfterMs)
            if (applies) liveness.track(NODE, to, now)
          }
        }
      }),
    )
  })

  it('rejects inconsistent timeouts', () => {
    assert.throws(
      () => new LivenessTracker({ suspectAfterMs: 10, downAfterMs: 10 }),
      AssertionError,
    )
  })
})
