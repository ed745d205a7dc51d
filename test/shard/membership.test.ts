import assert from 'node:assert/strict'
import { nodeId, replicaId, shardId } from '../../src/base/ids.ts'
import { decodeConfChange, encodeConfChange, LEAVE_JOINT } from '../../src/raft/index.ts'
import { changeMembership, membershipOf } from '../../src/raft/membership.ts'
import { Progress } from '../../src/raft/progress.ts'
import {
  descriptorProblem,
  finalizedDescriptor,
  type Descriptor,
  type ReplicaRole,
} from '../../src/shard/descriptor.ts'
import {
  confStateOf,
  descriptorAfter,
  logChange,
  type MembershipChange,
} from '../../src/shard/membership.ts'

const INITIAL: Descriptor = {
  shard: shardId(1),
  range: { start: 0, end: 1000 },
  epoch: { config: 1, range: 1 },
  replicas: [1, 2, 3].map((id) => ({ replica: replicaId(id), node: nodeId(id), role: 'voter' })),
  incarnation: 'one',
  nextReplica: 4,
  settled: true,
}

const membersOf = ({ replicas }: Descriptor): string =>
  replicas.map(({ replica, node, role }) => `${replica}@${node} ${role}`).join(', ')

/** Applies a change as a replica does: through its log encoding, and in step with the Raft core. */
function applied(before: Descriptor, change: MembershipChange | 'leave'): Descriptor {
  const logged = change === 'leave' ? LEAVE_JOINT : logChange(before, change)
  const read = decodeConfChange(encodeConfChange(logged))
  const newProgress = (id: number) => new Progress(replicaId(id), 1, { messages: 1, bytes: 1 })
  const core = changeMembership(membershipOf(confStateOf(before), newProgress), read, newProgress)
  const after = descriptorAfter(before, read)
  assert.ok(after !== undefined && core.kind === 'changed')
  assert.deepEqual(confStateOf(after), core.membership.conf)
  assert.equal(descriptorProblem(after), undefined)
  assert.equal(after.epoch.config, before.epoch.config + 1)
  return after
}

describe("a shard's members", () => {
  it('are replaced one at a time, and the new voter takes the position of the old one', () => {
    const joined = applied(INITIAL, { kind: 'add-learner', node: nodeId(9) })
    assert.equal(membersOf(joined), '1@1 voter, 2@2 voter, 3@3 voter, 4@9 learner')
    assert.ok(joined.settled, 'the voters are the same')
    const joint = applied(joined, { kind: 'swap', add: replicaId(4), remove: replicaId(1) })
    assert.equal(membersOf(joint), '1@1 outgoing, 2@2 voter, 3@3 voter, 4@9 incoming')
    assert.ok(!joint.settled)
    const left = applied(joint, 'leave')
    assert.equal(membersOf(left), '4@9 voter, 2@2 voter, 3@3 voter')
    assert.ok(!left.settled)
    assert.ok(finalizedDescriptor(left).settled)
  })

  it('also grow and shrink through joint consensus', () => {
    const joined = applied(INITIAL, { kind: 'add-learner', node: nodeId(9) })
    const more = applied(applied(joined, { kind: 'swap', add: replicaId(4), remove: 0 }), 'leave')
    assert.equal(membersOf(more), '1@1 voter, 2@2 voter, 3@3 voter, 4@9 voter')
    const finalized = finalizedDescriptor(more)
    const joint = applied(finalized, { kind: 'swap', add: 0, remove: replicaId(2) })
    assert.ok(!joint.settled)
    assert.equal(membersOf(applied(joint, 'leave')), '1@1 voter, 3@3 voter, 4@9 voter')
  })

  it('stay finalized when a learner is added and removed', () => {
    const joined = applied(INITIAL, { kind: 'add-learner', node: nodeId(9) })
    const gone = applied(joined, { kind: 'remove-learner', replica: replicaId(4) })
    assert.deepEqual([gone.replicas, gone.settled], [INITIAL.replicas, true])
    const next = applied(gone, { kind: 'add-learner', node: nodeId(9) })
    assert.equal(next.replicas.at(-1)?.replica, 5, 'no id is given twice')
  })

  for (const [what, epoch] of [
    ['another change', { config: 2, range: 1 }],
    ['a split', { config: 1, range: 2 }],
  ] as const) {
    it(`are unchanged by an entry that ${what} has made stale`, () => {
      const change = logChange(INITIAL, { kind: 'add-learner', node: nodeId(9) })
      assert.equal(descriptorAfter({ ...INITIAL, epoch }, change), undefined)
    })
  }

  it('belong to one or both configurations of a joint membership', () => {
    const roles: readonly ReplicaRole[] = ['voter', 'incoming', 'outgoing', 'learner']
    const replicas = roles.map((role, i) => ({
      replica: replicaId(i + 1),
      node: nodeId(i + 1),
      role,
    }))
    assert.deepEqual(confStateOf({ replicas }), {
      voters: [1, 2],
      votersOutgoing: [1, 3],
      learners: [4],
      learnersNext: [],
      autoLeave: true,
    })
  })
})
