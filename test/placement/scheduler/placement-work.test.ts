import assert from 'node:assert/strict'
import { nodeId, PLACEMENT_SHARD, timestamp } from '../../../src/base/ids.ts'
import type { Waiting } from '../../../src/placement/scheduler/waiting.ts'
import { initialGroup } from '../../../src/placement/state/initial-group.ts'
import type { Operator } from '../../../src/placement/state/operator.ts'
import type { Task } from '../../../src/placement/state/task.ts'
import { ClusterView } from '../../../src/placement/map/cluster-view.ts'
import { placementWork, type WorkInput } from '../../../src/placement/scheduler/placement-work.ts'

const AT = timestamp(1e9)

describe('the placement work report', () => {
  const waiting: Waiting = {
    reason: 'repair',
    shard: PLACEMENT_SHARD,
    code: 'NO_QUORUM',
    detail: '',
  }

  const reportOf = (kind: 'drain' | 'remove', more: Partial<WorkInput> = {}) => {
    const request = { kind, node: nodeId(2) }
    const task: Task = {
      id: 1,
      by: '',
      state: 'running',
      note: '',
      createdAt: AT,
      endedAt: AT,
      request,
    }
    const [report] = placementWork({
      tasks: [task],
      operators: [],
      shards: new ClusterView().shards,
      placement: initialGroup('c', [1, 2, 3].map(nodeId)),
      bytes: new Map(),
      earlier: undefined,
      nodeOfReplica: () => nodeId(2),
      waiting: [waiting],
      maintenance: [],
      now: AT,
      ...more,
    }).tasks
    return report!
  }

  it("counts the placement group's replica as remaining work of a removal", () => {
    const { left, waiting: why } = reportOf('remove')
    assert.deepEqual([left.count, why], [1, [waiting]])
  })

  it('measures recent work over the last minute, but not before the task began', () => {
    const after = (seconds: number) => timestamp(AT + seconds * 1e6)
    const move = { shard: 1, state: 'done', reason: 'vacate', action: { kind: 'replace' } }
    const operators = [-5, 1, 2].map(
      (seconds) => ({ ...move, changedAt: after(seconds) }) as Operator,
    )
    const recent = (seconds: number) => {
      const { lately, latelyMs } = reportOf('drain', { operators, now: after(seconds) })
      return [lately.count, latelyMs]
    }
    assert.deepEqual([3, 61.5].map(recent), [
      [2, 3000],
      [1, 60_000],
    ])
  })

  it('counts a move as recent work from its swap on', () => {
    const move = {
      shard: 1,
      state: 'running',
      reason: 'vacate',
      createdAt: AT,
      changedAt: AT,
      progress: { done: 0, total: 0 },
    }
    const counts = [0, 1, 2, 3].map((step) => {
      const operator = { ...move, step, action: { kind: 'replace', add: 4 } } as Operator
      return reportOf('drain', { operators: [operator] }).lately.count
    })
    assert.deepEqual(counts, [0, 0, 0, 1])
  })

  it('does not count it for a drain, because a drained node may remain a placement voter', () => {
    const { left, waiting: why } = reportOf('drain')
    assert.deepEqual([left.count, why], [0, []])
  })
})
