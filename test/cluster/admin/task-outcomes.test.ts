/** A move task is `done` if and only if its moves happened. */
import assert from 'node:assert/strict'
import { nodeId, type NodeId } from '../../../src/base/ids.ts'
import type { Task, TaskMove } from '../../../src/placement/state/task.ts'
import { proposeTask } from '../../../src/server/services/admin/propose.ts'
import { RigCluster } from '../rig/rig-cluster.ts'

describe('the outcome of a move task', () => {
  let cluster: RigCluster

  beforeEach(async () => {
    cluster = new RigCluster({ nodes: 3, settings: { initialShards: 1 } })
    for (const node of cluster.all) node.config = { ...node.config, replicas: 1 }
    for (const { id } of cluster.all) await cluster.start(id)
    await cluster.ready()
    await cluster.time.pass(2_000)
  })

  afterEach(() => cluster.assertHealthy())

  const holders = (): NodeId[] =>
    cluster
      .node(1)
      .node.cluster.view.shards.byShard(cluster.shards[0]!)!
      .replicas.map(({ node }) => node)

  /** Moves of the only replica to each of the other nodes. */
  function possibleMoves(): TaskMove[] {
    const from = holders()[0]!
    const targets = [1, 2, 3].map(nodeId).filter((node) => node !== from)
    return targets.map((to) => ({ shard: cluster.shards[0]!, from, to }))
  }

  function begin(move: TaskMove): Promise<Task> {
    const { node } = cluster.node(1)
    const request = { kind: 'move', plan: '', moves: [move] } as const
    return proposeTask(node, { kind: 'task-add', at: node.clock.now(), by: 'ada', request })
  }

  async function ended({ id }: Task): Promise<[state: string, note: string]> {
    const { placement } = cluster.node(1).node.store
    const task = (): Task | undefined => placement!.machine.tasks().find((each) => each.id === id)
    await cluster.time.until(() => (task()?.state ?? 'running') !== 'running', 'the end', 120_000)
    return [task()!.state, task()!.note]
  }

  it('is done when an only replica has moved, though both nodes had a voter meanwhile', async () => {
    const [move] = possibleMoves()
    assert.deepEqual(await ended(await cluster.waitFor(begin(move!))), ['done', ''])
    assert.deepEqual(holders(), [move!.to])
  })

  it('is failed when another task took the replica elsewhere', async () => {
    const moves = possibleMoves()
    const [first, second] = await cluster.waitFor(Promise.all(moves.map(begin)))
    assert.deepEqual(await ended(first!), ['done', ''])
    const note = '1 of 1 moves were no longer applicable: the replicas of shard 1 changed'
    assert.deepEqual(await ended(second!), ['failed', note])
    assert.deepEqual(holders(), [moves[0]!.to])
  })
})
