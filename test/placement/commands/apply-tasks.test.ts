import assert from 'node:assert/strict'
import { nodeId, shardId, timestamp, type NodeId } from '../../../src/base/ids.ts'
import type { PlacementReply } from '../../../src/placement/commands/command.ts'
import {
  emptiedNodes,
  endedTasks,
  progressOf,
} from '../../../src/placement/scheduler/task-progress.ts'
import { initialGroup } from '../../../src/placement/state/initial-group.ts'
import { PlacementMachine } from '../../../src/placement/machine.ts'
import type { Task, TaskRequest, TaskState } from '../../../src/placement/state/task.ts'
import { replicaOn } from '../../../src/shard/descriptor.ts'
import { registerCommand, send, started } from '../sample-commands.ts'

const ask = (machine: PlacementMachine, request: TaskRequest, by = 'ada') =>
  send(machine, { kind: 'task-add', at: timestamp(5_000), by, request })

const end = (machine: PlacementMachine, task: number, state: Exclude<TaskState, 'running'>) =>
  send(machine, { kind: 'task-end', at: timestamp(6_000), task, state, note: '' })

function taskOf(reply: PlacementReply): Task {
  assert.ok(reply.kind === 'task', JSON.stringify(reply))
  return reply.task
}

/** Three nodes that hold all shards, and an empty fourth node. */
function withSpare(): PlacementMachine {
  const machine = started()
  send(machine, registerCommand('fresh'))
  return machine
}

const DRAIN: TaskRequest = { kind: 'drain', node: nodeId(3) }
const intentOf = (machine: PlacementMachine, node: number) =>
  machine.view.node(nodeId(node))?.intent

describe('tasks', () => {
  it('record requester, times and outcome, and deduplicate repeated requests', () => {
    const machine = withSpare()
    const task = taskOf(ask(machine, DRAIN))
    assert.deepEqual([task.id, task.by, task.state, task.createdAt], [1, 'ada', 'running', 5_000])
    assert.deepEqual(taskOf(ask(machine, DRAIN, 'bob')), task)
    const ended = taskOf(end(machine, 1, 'cancelled'))
    assert.deepEqual([ended.state, ended.endedAt], ['cancelled', 6_000])
    assert.deepEqual(taskOf(end(machine, 1, 'done')), ended)
    assert.deepEqual(PlacementMachine.fromSnapshot(machine.toSnapshot()).tasks(), [ended])
  })

  it('mark a node as draining in the same entry, and undo that when cancelled', () => {
    const machine = withSpare()
    ask(machine, DRAIN)
    assert.equal(intentOf(machine, 3), 'draining')
    assert.equal(ask(machine, { kind: 'remove', node: nodeId(3) }).kind, 'error')
    end(machine, 1, 'cancelled')
    assert.equal(intentOf(machine, 3), 'member')
  })

  it('cancel their own operators when cancelled, and no others', () => {
    const machine = withSpare()
    const [shard, second] = [shardId(1), shardId(2)]
    const moves = [shard, second].map((each) => ({ shard: each, from: nodeId(3), to: nodeId(4) }))
    ask(machine, { kind: 'move', plan: 'p', moves })
    const operators = [shard, second].map((each, reasonAt) => {
      const remove = replicaOn(machine.view.shards.byShard(each)!, nodeId(3))!.replica
      const reply = send(machine, {
        kind: 'operator-add',
        at: timestamp(5_500),
        shard: each,
        timeoutMs: 0,
        request: { kind: 'replace', add: nodeId(4), remove },
        reason: reasonAt === 0 ? 'asked' : 'balance',
      })
      assert.ok(reply.kind === 'operator')
      return reply.operator.id
    })
    end(machine, 1, 'cancelled')
    const states = operators.map((id) => machine.operator(id)?.state)
    assert.deepEqual(states, ['cancelled', 'running'])
  })

  it('remove a node only when it is empty, and finish at once if it is already removed', () => {
    const machine = withSpare()
    const remove: TaskRequest = { kind: 'remove', node: nodeId(4) }
    ask(machine, { kind: 'remove', node: nodeId(3) })
    assert.equal(end(machine, 1, 'done').kind, 'error')
    assert.equal(machine.tasks()[0]?.state, 'running')
    ask(machine, remove)
    const over = endedTasks(machine.tasks(), machine.view, machine.operators(), timestamp(7_000))
    assert.deepEqual(
      over.map(({ task }) => task),
      [2],
    )
    for (const command of over) send(machine, command)
    assert.equal(intentOf(machine, 4), 'removed')
    const again = taskOf(ask(machine, remove))
    assert.deepEqual([again.state, again.note], ['done', 'node 4 was gone'])
  })

  for (const [node, holds] of [
    [3, 'replicas'],
    [4, 'nothing'],
  ] as const) {
    for (const how of [
      { kind: 'drain' },
      { kind: 'remove' },
      { kind: 'remove', successor: 'new:1' },
    ]) {
      it(`cancel ${JSON.stringify(how)} of a node with ${holds} if an undrain overtakes it`, () => {
        const machine = withSpare()
        const over = () =>
          endedTasks(machine.tasks(), machine.view, machine.operators(), timestamp(7_000))
        taskOf(ask(machine, { ...how, node: nodeId(node) } as TaskRequest))
        assert(over().every(({ state }) => state === 'done'))
        send(machine, { kind: 'set-node-intent', node: nodeId(node), to: 'member' })
        for (const command of over()) send(machine, command)
        assert.deepEqual(
          [machine.tasks()[0]!.state, intentOf(machine, node)],
          ['cancelled', 'member'],
        )
      })
    }
  }

  it('remove a node only after it has left the placement group', () => {
    const machine = withSpare()
    ask(machine, { kind: 'remove', node: nodeId(4) })
    const { view } = machine
    const over = (members: readonly number[]) => {
      const placement = initialGroup('c', members.map(nodeId))
      const { shards } = view
      const seen = { shards, placement, node: (id: NodeId) => view.node(id) }
      return endedTasks(machine.tasks(), seen, machine.operators(), timestamp(7_000)).length
    }
    assert.deepEqual([over([1, 2, 4]), over([1, 2])], [0, 1])
    assert.deepEqual(emptiedNodes(machine.tasks(), view.shards), [4])
  })

  it('accept a plan as a whole or not at all, and name the inapplicable moves', () => {
    const machine = withSpare()
    const move = (shard: number, from: number, to: number) => ({
      shard: shardId(shard),
      from: nodeId(from),
      to: nodeId(to),
    })
    const good = move(1, 1, 4)
    const reply = ask(machine, { kind: 'move', plan: 'p', moves: [good, move(2, 1, 3)] })
    assert.ok(reply.kind === 'error')
    assert.match(reply.message, /node 3 already has a replica of shard 2/)
    assert.deepEqual(machine.tasks(), [])
    const task = taskOf(ask(machine, { kind: 'move', plan: 'p', moves: [good] }))
    assert.deepEqual(progressOf(task, machine.view.shards), { done: 0, total: 1, dropped: 0 })
  })

  it('that are malformed are rejected', () => {
    const machine = withSpare()
    const wrong: unknown[] = [
      undefined,
      { kind: 'dance' },
      { kind: 'drain', node: 0 },
      { kind: 'move', plan: '', moves: [] },
      { kind: 'move', plan: '', moves: [7] },
      { kind: 'move', plan: 1, moves: [{ shard: 1, from: 1, to: 4 }] },
      { kind: 'split', shard: 1, token: -1 },
    ]
    for (const request of wrong) assert.equal(ask(machine, request as never).kind, 'error')
    assert.deepEqual(machine.tasks(), [])
  })

  it('that have ended are eventually dropped from the history', () => {
    const machine = withSpare()
    for (let id = 1; id <= 300; id++) {
      assert.equal(taskOf(ask(machine, DRAIN)).id, id)
      end(machine, id, 'cancelled')
    }
    assert.equal(machine.tasks().length, 256)
  })

  it('that ran for a long time stay in the history after they end', () => {
    const machine = withSpare()
    ask(machine, { kind: 'remove', node: nodeId(4) })
    for (let id = 2; id <= 300; id++) {
      ask(machine, DRAIN)
      end(machine, id, 'cancelled')
    }
    send(machine, { kind: 'task-end', at: timestamp(7_000), task: 1, state: 'done', note: '' })
    assert.equal(machine.tasks().find(({ id }) => id === 1)?.state, 'done')
  })

  it('fail if the destination node has been removed', () => {
    const machine = withSpare()
    const moves = [{ shard: shardId(1), from: nodeId(3), to: nodeId(4) }]
    ask(machine, { kind: 'move', plan: '', moves })
    const over = () =>
      endedTasks(machine.tasks(), machine.view, machine.operators(), timestamp(7_000))
    assert.deepEqual(over(), [])
    send(machine, { kind: 'set-node-intent', node: nodeId(4), to: 'removed' })
    assert.deepEqual(
      over().map(({ task, state, note }) => [task, state, note]),
      [[1, 'failed', '1 of 1 moves were no longer applicable: node 4 was removed']],
    )
  })
})
