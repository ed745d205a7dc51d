/** The texts of the event history, as administrators read them. */
import assert from 'node:assert/strict'
import { nodeId, replicaId, shardId, timestamp } from '../../../../src/base/ids.ts'
import type { Operator, OperatorAction } from '../../../../src/placement/state/operator.ts'
import { STORED_NOTES } from '../../../../src/placement/state/stored-notes.ts'
import { listEvents, taskInfo } from '../../../../src/server/services/admin/tasks.ts'
import { ClusterState } from '../../../../src/server/common/cluster/cluster-state.ts'
import { FORMER_REPLICAS_MAX } from '../../../../src/server/common/cluster/former-replicas.ts'
import type { Node } from '../../../../src/server/node/node.ts'
import { started } from '../../../placement/sample-commands.ts'

const AT = timestamp(1)

describe('the event history', () => {
  let cluster: ClusterState

  beforeEach(() => {
    cluster = new ClusterState()
    cluster.apply(started().view.toDelta())
  })

  /** Applies a delta in which the shard has only these replicas, as `[replica, node]`. */
  function setReplicas(shard: number, places: readonly (readonly [number, number])[]): void {
    const { view } = cluster
    const before = view.descriptorOf(shardId(shard))!
    const after = {
      ...before,
      epoch: { ...before.epoch, config: before.epoch.config + 1 },
      replicas: places.map(([replica, node]) => {
        return { replica: replicaId(replica), node: nodeId(node), role: 'voter' } as const
      }),
    }
    const change = shard === 0 ? { placement: after } : { descriptors: [after] }
    const versions = { since: view.version, version: view.version + 1, full: false }
    assert.ok(cluster.apply({ ...view.toDelta(), ...versions, ...change }))
  }

  async function eventOf(shard: number, action: OperatorAction, note = '') {
    const operator: Operator = {
      id: 1,
      shard: shardId(shard),
      action,
      reason: 'repair',
      state: 'done',
      step: 0,
      progress: { done: 0, total: 0 },
      note,
      createdAt: AT,
      changedAt: AT,
      deadline: AT,
    }
    const work = () => Promise.resolve({ tasks: [], operators: [operator], maintenance: [] })
    const [event] = await listEvents({
      cluster,
      membership: { placement: { work } },
    } as unknown as Node)
    return event!
  }

  async function replacement(shard: number, add: number, remove: number) {
    const action = { kind: 'replace', add: nodeId(add), remove: replicaId(remove) } as const
    return (await eventOf(shard, action)).text
  }

  it('names the placement group, and the node of a replica before and after its removal', async () => {
    const expected = "remove the placement group's replica from node 2"
    setReplicas(0, [
      [1, 1],
      [4, 2],
    ])
    assert.equal(await replacement(0, 0, 4), expected)
    setReplicas(0, [[1, 1]])
    assert.equal(await replacement(0, 0, 4), expected)
  })

  it('describes additions, moves and splits without replica ids', async () => {
    setReplicas(2, [[7, 3]])
    setReplicas(2, [[8, 5]])
    assert.equal(await replacement(2, 5, 7), "move shard 2's replica from node 3 to node 5")
    assert.equal(await replacement(2, 5, 0), 'add a replica of shard 2 on node 5')
    const { text } = await eventOf(2, { kind: 'split', token: 1, child: shardId(9) })
    assert.equal(text, 'split shard 2, creating shard 9')
  })

  it('omits the source node once it has been evicted from the bounded cache', async () => {
    for (let replica = 10; replica <= 11 + FORMER_REPLICAS_MAX; replica++) {
      setReplicas(2, [[replica, 3]])
    }
    assert.equal(await replacement(2, 0, 11), "remove shard 2's replica from node 3")
    assert.equal(await replacement(2, 0, 10), 'remove a replica of shard 2')
    assert.equal(await replacement(2, 5, 10), 'move a replica of shard 2 to node 5')
  })

  it('rewords stored notes for display, while their stored form stays fixed', async () => {
    const { shardAbandoned, groupRecovered, preemptedBy, alreadyRemoved } = STORED_NOTES
    const stored = [shardAbandoned, groupRecovered, preemptedBy(7), alreadyRemoved(nodeId(4))]
    assert.deepEqual(stored, [
      'the shard was given up',
      'placement was begun anew',
      'operator 7 is more urgent',
      'node 4 was gone',
    ])
    const action = { kind: 'replace', add: nodeId(5), remove: 0 } as const
    const events = await Promise.all(stored.map((note) => eventOf(2, action, note)))
    assert.deepEqual(
      events.map(({ note }) => note),
      [
        'the shard lost its quorum and was abandoned',
        'the placement group was recovered from a single member',
        'operator 7 is more urgent',
        'node 4 had already been removed',
      ],
    )
    const { note } = taskInfo({
      id: 1,
      request: { kind: 'remove', node: nodeId(4) },
      by: '',
      state: 'done',
      note: alreadyRemoved(nodeId(4)),
      createdAt: AT,
      endedAt: AT,
    })
    assert.equal(note, 'node 4 had already been removed')
  })
})
