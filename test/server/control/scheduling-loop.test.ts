import assert from 'node:assert/strict'
import sinon from 'sinon'
import { HybridClock } from '../../../src/base/hybrid-clock.ts'
import { nodeId, type NodeId } from '../../../src/base/ids.ts'
import type { StatusReport } from '../../../src/net/peer/transport.ts'
import { SchedulingLoop } from '../../../src/server/control/scheduling-loop.ts'
import type { PlacementReplica } from '../../../src/server/store/placement/placement-replica.ts'
import { HEALTHY } from '../../../src/server/common/peers/peer-health.ts'
import { started } from '../../placement/sample-commands.ts'

describe('the scheduling loop', () => {
  it('skips rounds while its inputs are unchanged, and runs at once when they change', () => {
    const machine = started()
    const rounds = sinon.spy(machine, 'operators')
    const replica = { machine, appliedIndex: 1 }
    const nodes = new Map<NodeId, StatusReport>()
    const report = (node: number, isHealthy = true): void => {
      const health = { ...HEALTHY, stopping: !isHealthy }
      nodes.set(nodeId(node), { healthFlags: health, alarms: [] } as unknown as StatusReport)
    }
    let version = 1
    let nowMs = 0
    const time = { monotonicMs: () => nowMs, wallMicros: () => nowMs * 1000 }
    const decisions = new SchedulingLoop({
      clock: new HybridClock(time),
      monotonic: time,
      reports: {
        version: () => version,
        nodes,
        leaders: new Map(),
        bytes: new Map(),
        loads: new Map(),
      },
      sendMembershipStep: () => Promise.reject(new Error('no request is expected')),
    })
    /** Counts the rounds that run in the next `seconds`. */
    const decidedIn = (seconds: number): number => {
      let decided = 0
      for (let second = 0; second < seconds; second++) {
        nowMs += 1000
        rounds.resetHistory()
        decisions.tick(replica as unknown as PlacementReplica)
        if (rounds.called) decided++
      }
      return decided
    }

    for (const node of [1, 2, 3]) report(node)
    decidedIn(60)
    assert.equal(decidedIn(60), 6)
    const changes: Record<string, () => void> = {
      'an entry': () => replica.appliedIndex++,
      'a shard report': () => version++,
      'a node that should not lead': () => report(2, false),
    }
    for (const [what, happens] of Object.entries(changes)) {
      happens()
      assert.equal(decidedIn(1), 1, what)
      decidedIn(60)
    }
  })
})
