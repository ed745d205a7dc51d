/** How a shard leader executes the steps of a membership change. */
import assert from 'node:assert/strict'
import { nodeId, replicaId, type NodeId, type ReplicaId } from '../../../../src/base/ids.ts'
import type { MembersRequest } from '../../../../src/net/peer/transport.ts'
import type { ProgressView } from '../../../../src/raft/index.ts'
import type { CommandCall } from '../../../../src/server/common/calls/calls.ts'
import {
  reconfigurableShard,
  MemberChanges,
} from '../../../../src/server/store/replica/member-changes.ts'
import type { Descriptor, ReplicaRole } from '../../../../src/shard/descriptor.ts'
import { TestReplicaContext } from './test-leader.ts'

describe('a leader that receives a membership request', () => {
  let led: TestReplicaContext
  let members: MemberChanges
  /** Commands proposed other than membership changes. */
  let submitted: string[]

  beforeEach(() => {
    led = new TestReplicaContext({ conditions: { isLive: () => true, mayLead: () => true } })
    submitted = []
    const proposals = {
      isSplitInFlight: false,
      submit: ({ command }: CommandCall) => submitted.push(command.kind),
    }
    members = new MemberChanges(reconfigurableShard(led, proposals))
    setRoles(['voter', 'voter', 'voter', 'learner'])
  })

  /** Replica i is on node i, and all replicas are responsive. */
  function setRoles(roles: readonly ReplicaRole[], changes: Partial<Descriptor> = {}): void {
    const replicas = roles.map((role, i) => ({
      replica: replicaId(i + 1),
      node: nodeId(i + 1),
      role,
    }))
    const { machine } = led
    const descriptor = { ...machine.descriptor, replicas, nextReplica: 9, ...changes }
    machine.internals.descriptor = descriptor
    for (const { replica } of replicas) progress(replica, {})
  }

  function progress(id: ReplicaId, changes: Partial<ProgressView>): void {
    const view = { id, match: 0, state: 'replicate', recentlyActive: true, ...changes }
    led.raft.progress.set(id, view as ProgressView)
  }

  const ask = (step: MembersRequest['step'], epoch = led.machine.descriptor.epoch) =>
    members.executeStep({ shard: led.shard, epoch, step })

  const swap = (add: number, remove: number) =>
    ask({ kind: 'swap', add: replicaId(add), remove: replicaId(remove) })

  const changes = () => led.raft.changes.map(({ changes: some }) => some)

  it('ignores a request with a stale epoch', () => {
    const step = { kind: 'add-learner', node: nodeId(9) } as const
    for (const epoch of [
      { config: 0, range: 1 },
      { config: 1, range: 0 },
    ]) {
      assert.match(ask(step, epoch).note, /the shard map does not have/)
    }
    assert.deepEqual(changes(), [])
    assert.equal(ask(step).note, '')
    assert.deepEqual(changes(), [[{ kind: 'add-learner', id: 9 }]])
  })

  it('reports a replica as caught up after two consecutive up-to-date polls', () => {
    const poll = () => ask({ kind: 'catch-up', replica: replicaId(4) }).done
    led.raft.lastIndex = 100
    progress(replicaId(4), { match: 90 })
    assert.deepEqual([poll(), poll()], [false, false])
    led.raft.lastIndex = 120
    progress(replicaId(4), { match: 100 })
    assert.equal(poll(), false)
    progress(replicaId(4), { match: 120 })
    assert.equal(poll(), true)
  })

  it('swaps voters in one change', () => {
    assert.equal(swap(4, 2).note, '')
    assert.deepEqual(changes(), [
      [
        { kind: 'add-voter', id: 4 },
        { kind: 'remove', id: 2 },
      ],
    ])
  })

  it('does not swap while the remaining voters lack a quorum without the new one', () => {
    progress(replicaId(3), { recentlyActive: false })
    led.conditions.isLive = (node) => node !== 3
    assert.match(swap(4, 2).note, /1 of the other replicas are responsive, but 2 are required/)
    assert.equal(swap(4, 3).note, '', 'removing the unresponsive voter is allowed')
  })

  it('counts voters that are ineligible for leadership, such as one with a wrong clock', () => {
    progress(replicaId(3), { recentlyActive: false })
    led.conditions.mayLead = () => false
    assert.equal(swap(4, 2).note, '')
  })

  it('does not swap while an earlier swap is in progress or not finalized', () => {
    setRoles(['voter', 'voter', 'voter', 'learner'], { settled: false })
    assert.match(swap(4, 2).note, /not finalized/)
    setRoles(['voter', 'outgoing', 'voter', 'incoming'], { settled: false })
    assert.match(swap(4, 2).note, /voter change is in progress/)
    assert.deepEqual(changes(), [])
  })

  it('transfers leadership to the most up-to-date replica before it is removed', () => {
    progress(replicaId(2), { match: 5 })
    progress(replicaId(3), { match: 6 })
    assert.match(swap(4, 1).note, /transferred to another replica first/)
    assert.deepEqual(led.raft.transferLeader.args, [[3]])
    led.conditions.mayLead = (node: NodeId) => node !== 3
    swap(4, 1)
    assert.deepEqual(led.raft.transferLeader.lastCall.args, [2])
    assert.deepEqual(changes(), [])
  })

  it('proposes no invalid change, which would fail on every replica forever', () => {
    for (const [add, remove] of [
      [8, 0],
      [3, 2],
      [0, 4],
      [4, 8],
      [0, 0],
    ] as const) {
      assert.notEqual(swap(add, remove).note, '', `${add} for ${remove}`)
    }
    for (const replica of [2, 8].map(replicaId)) {
      assert.notEqual(ask({ kind: 'remove-learner', replica }).note, '')
    }
    for (const node of [0, 3].map(nodeId)) {
      assert.notEqual(ask({ kind: 'add-learner', node }).note, '')
    }
    assert.deepEqual(changes(), [])
  })

  it('adds the new voter before removing itself if it is the only voter', () => {
    setRoles(['voter', 'learner'])
    assert.equal(swap(2, 1).note, '')
    assert.deepEqual(changes(), [[{ kind: 'add-voter', id: 2 }]])
  })

  it('finalizes a membership once, and becomes idle only afterwards', () => {
    setRoles(['voter', 'voter', 'voter'])
    members.tick()
    assert.deepEqual([submitted, members.isIdle], [[], true])
    setRoles(['voter', 'outgoing', 'voter', 'incoming'], { settled: false })
    members.tick()
    assert.deepEqual([submitted, members.isIdle], [[], false])
    setRoles(['voter', 'voter', 'voter'], { settled: false })
    members.tick()
    members.tick()
    assert.deepEqual([submitted, members.isIdle], [['settle'], false])
  })
})
