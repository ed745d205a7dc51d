/** Moving a replica to another node while the shard serves requests. */
import assert from 'node:assert/strict'
import { nodeId, type NodeId, type ShardId } from '../../../src/base/ids.ts'
import type { Operator, OperatorReason } from '../../../src/placement/state/operator.ts'
import { replicaOn, type Descriptor, type ReplicaPlace } from '../../../src/shard/descriptor.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'

describe('a replica that is replaced', () => {
  let cluster: RigCluster
  let shard: ShardId
  /** A key of that shard. */
  let name: string

  beforeEach(async () => {
    cluster = await RigCluster.started({ nodes: 4, settings: { initialShards: 4 }, seed: 15 })
    ;[shard, name] = [...keysOfShards(cluster)][0]!
    for (let i = 0; i < 20; i++) await put(`{${name}}${i}`, `before ${i}`)
  })

  afterEach(() => cluster.assertHealthy())

  const put = (key: string, value: string): Promise<number> =>
    cluster.waitFor(cluster.client(1).put(key, value))

  function onMap(): Descriptor {
    return cluster.running[0]!.node.cluster.view.shards.byShard(shard)!
  }

  /** The node without a replica, a follower's node, and the leader's node. */
  function places(): { free: NodeId; follower: NodeId; leader: NodeId } {
    const { replicas } = onMap()
    const free = [1, 2, 3, 4].find((id) => replicaOn(onMap(), nodeId(id)) === undefined)!
    const leader = nodeId(cluster.leader(shard).node.id)
    const follower = replicas.find(({ node }) => node !== leader)!.node
    return { free: nodeId(free), follower, leader }
  }

  async function replace(
    add: NodeId | 0,
    from: NodeId | 0,
    reason: OperatorReason = 'asked',
  ): Promise<Operator> {
    const remove = from === 0 ? 0 : replicaOn(onMap(), from)!.replica
    const { node } = cluster.running[0]!
    const reply = await cluster.waitFor(
      node.membership.placement.propose({
        kind: 'operator-add',
        at: node.clock.now(),
        shard,
        request: { kind: 'replace', add, remove },
        reason,
        timeoutMs: 0,
      }),
    )
    assert.ok(reply.kind === 'operator', JSON.stringify(reply))
    return reply.operator
  }

  function operator(id: number): Operator | undefined {
    for (const { node } of cluster.running) {
      const { placement } = node.store
      if (placement?.serving === true) return placement.machine.operator(id)
    }
    return undefined
  }

  async function done({ id }: Operator): Promise<void> {
    await cluster.time.until(() => operator(id)?.state === 'done', `operator ${id} is done`, 60_000)
  }

  function hasReplica(node: NodeId): boolean {
    return cluster.node(node).node.store.replica(shard) !== undefined
  }

  for (const who of ['follower', 'leader'] as const) {
    it(`is removed from its node, and the new one has all data: the ${who}`, async () => {
      const places_ = places()
      const leaving = places_[who]
      await done(await replace(places_.free, leaving))
      await cluster.time.until(() => !hasReplica(leaving), 'the old replica is destroyed')
      assert.deepEqual(
        onMap().replicas.map(({ role }) => role),
        ['voter', 'voter', 'voter'],
      )
      assert.ok(onMap().settled)
      await put(`{${name}}after`, 'after')
      // The new replica and one other form a majority.
      const other = onMap().replicas.find(({ node }) => node !== places_.free)!.node
      cluster.crash(other)
      for (let i = 0; i < 20; i++) {
        const value = await cluster.waitFor(cluster.client(places_.free).get(`{${name}}${i}`))
        assert.equal(value, `before ${i}`)
      }
    })
  }

  /** Number of the shard's rows in the node's engine, including its `meta` row. */
  async function rowsOn(node: NodeId): Promise<number> {
    const { engine } = cluster.node(node).directory
    let rows = 0
    const every = { gte: Buffer.of(0), lt: Buffer.of(255), limit: 10_000 }
    for (const { key } of await cluster.waitFor(engine.iterate(every))) {
      if (key.includes(Buffer.from(`{${name}}`))) rows++
    }
    return rows
  }

  it('is destroyed after a restart, too, whenever its node fails', async () => {
    const { free, follower } = places()
    const operator = await replace(free, follower)
    await cluster.time.until(
      () => onMap().replicas.some(({ role }) => role === 'outgoing'),
      'joint',
    )
    cluster.crash(follower)
    await done(operator)
    await cluster.start(follower)
    // It runs under its old id until it receives the new map.
    assert.ok(hasReplica(follower))
    await cluster.time.until(() => !hasReplica(follower), 'the old replica is destroyed')
    // Perhaps its rows are not deleted yet.
    cluster.crash(follower)
    await cluster.start(follower)
    assert.ok(!hasReplica(follower), 'its log says that it is gone')
    await cluster.time.pass(3_000)
    assert.ok(!hasReplica(follower))
    assert.equal(await rowsOn(follower), 0)
  })

  it('leaves a working majority, even if one member does not know the new replica', async () => {
    const { free, follower, leader } = places()
    const deaf = onMap().replicas.find(({ node }) => node !== leader && node !== follower)!.node
    // Its node is live, but receives no new log entries.
    cluster.network.tap = ({ to, envelopes }) => {
      return to === deaf && envelopes.length > 0 ? 'drop' : 'pass'
    }
    await done(await replace(free, follower))
    cluster.crash(leader)
    cluster.network.tap = () => 'pass'
    await cluster.waitFor(cluster.client(free).put(`{${name}}new`, 'by the new one'))
  })

  it('can return to its node under a new id', async () => {
    const { free, follower } = places()
    await done(await replace(free, follower))
    await done(await replace(follower, free))
    await cluster.time.until(() => !hasReplica(free), 'the second one is destroyed')
    assert.ok(replicaOn(onMap(), follower)!.replica > 4)
    assert.equal(await cluster.waitFor(cluster.client(follower).get(`{${name}}7`)), 'before 7')
  })

  it('stays if the move is canceled, and the new one is removed', async () => {
    const { free, follower } = places()
    const { id } = await replace(free, follower)
    await cluster.time.until(() => replicaOn(onMap(), free) !== undefined, 'a learner')
    const { node } = cluster.running[0]!
    const cancel = {
      kind: 'operator-cancel',
      at: node.clock.now(),
      operator: id,
      reason: 'no',
    } as const
    await cluster.waitFor(node.membership.placement.propose(cancel))
    await cluster.time.until(() => replicaOn(onMap(), free) === undefined, 'the learner is gone')
    await cluster.time.until(() => !hasReplica(free), 'its replica is destroyed')
    assert.ok(replicaOn(onMap(), follower) !== undefined)
  })

  it('is fully replaced by the next leaders of its shard and of placement', async () => {
    const { free, follower, leader } = places()
    const operator = await replace(free, follower)
    await cluster.time.until(() => replicaOn(onMap(), free) !== undefined, 'a learner')
    const placement = cluster.running.find(({ node }) => node.store.placement?.serving === true)!
    for (const id of new Set([leader, nodeId(placement.id)])) {
      cluster.crash(id)
      await cluster.time.pass(2_000)
      await cluster.start(id)
    }
    await done(operator)
    await cluster.time.until(() => !hasReplica(follower), 'the old replica is destroyed')
  })
})

describe('the only replica of a shard', () => {
  it('moves to another node, with a temporary second replica', async () => {
    const settings = { initialShards: 1, replicas: 1 }
    const cluster = await RigCluster.started({ nodes: 3, settings, seed: 5 })
    const shard = cluster.shards[0]!
    const { node } = cluster.running[0]!
    const places = () => node.cluster.view.shards.byShard(shard)!.replicas
    const [{ node: from, replica }] = places() as [ReplicaPlace]
    const to = [1, 2, 3].map(nodeId).find((id) => id !== from)!
    const request = { kind: 'replace', add: to, remove: replica } as const
    const operator = {
      kind: 'operator-add',
      shard,
      request,
      reason: 'asked',
      timeoutMs: 0,
    } as const
    await cluster.waitFor(node.membership.placement.propose({ ...operator, at: node.clock.now() }))
    const isThere = (): boolean => places().length === 1 && places()[0]!.node === to
    await cluster.time.until(isThere, `the replica is on node ${to}`, 60_000)
    cluster.assertHealthy()
  })
})
