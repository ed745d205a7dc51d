/** Membership changes of the placement group, until no initial member is left. */
import assert from 'node:assert/strict'
import { nodeId, PLACEMENT_SHARD, replicaId, type NodeId } from '../../../src/base/ids.ts'
import type { PlacementReplica } from '../../../src/server/store/placement/placement-replica.ts'
import type { Operator } from '../../../src/placement/state/operator.ts'
import { isJointMembership, replicaOn, type Descriptor } from '../../../src/shard/descriptor.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import type { RigNode } from '../rig/rig-node.ts'
import { splitShard } from '../rig/split-shard.ts'

const INITIAL_MEMBERS = [1, 2, 3] as const
const LATER = [4, 5, 6] as const

const AS_IT_SHOULD = () => ({ lost: false, copyAfterMs: undefined, overtakes: false })

describe('the placement group', () => {
  let cluster: RigCluster
  let puts: number

  /**
   * Three initial members and three joined nodes. All are in one zone, so the group stays at three.
   */
  async function start(seed: number): Promise<void> {
    const settings = { initialShards: 4, labels: { zone: 'a' } }
    cluster = await RigCluster.started({ nodes: 3, spreadLeaders: true, settings, seed })
    for (const id of LATER) {
      const node = cluster.addJoiningNode(`127.0.0.1:${7400 + id}`, ['127.0.0.1:7401'])
      await cluster.time.waitFor(node.start(), 'a start')
      assert.equal(node.id, id)
    }
    await cluster.time.until(
      () => cluster.running.every(({ node }) => node.cluster.view.nodes().length === 6),
      'every node on every map',
    )
    puts = 0
  }

  beforeEach(() => start(1))

  afterEach(() => cluster.assertHealthy())

  function leader(): { readonly at: RigNode; readonly placement: PlacementReplica } | undefined {
    for (const at of cluster.running) {
      const { placement } = at.node.store
      if (placement?.serving === true) return { at, placement }
    }
    return undefined
  }

  const group = (): Descriptor | undefined => leader()?.placement.descriptor

  const hasReplica = (id: number): boolean => cluster.node(id).node.store.placement !== undefined

  async function replace(add: number, from: number): Promise<Operator> {
    await cluster.time.until(() => leader() !== undefined, 'a leader')
    const remove = replicaOn(group()!, nodeId(from))!.replica
    const { node } = leader()!.at
    const reply = await cluster.waitFor(
      node.membership.placement.propose({
        kind: 'operator-add',
        at: node.clock.now(),
        shard: PLACEMENT_SHARD,
        request: { kind: 'replace', add: nodeId(add), remove },
        reason: 'asked',
        timeoutMs: 0,
      }),
    )
    assert.ok(reply.kind === 'operator', JSON.stringify(reply))
    return reply.operator
  }

  async function done({ id }: Operator): Promise<void> {
    const isDone = (): boolean => leader()?.placement.machine.operator(id)?.state === 'done'
    await cluster.time.until(isDone, `operator ${id} is done`, 60_000)
  }

  async function isOn(...nodes: readonly number[]): Promise<void> {
    const wanted = [...nodes].sort().join()
    const mapped = ({ node }: RigNode) => [...node.cluster.view.placementNodes].sort().join()
    await cluster.time.until(
      () => cluster.running.every((each) => mapped(each) === wanted),
      `every map shows the group on ${wanted}`,
      30_000,
    )
    await cluster.time.until(
      () => cluster.running.every(({ id }) => hasReplica(id) === nodes.includes(id)),
      `replicas on ${wanted} only`,
      30_000,
    )
  }

  /** Asserts that every node serves requests and placement commands. */
  async function works(): Promise<void> {
    for (const { id } of cluster.running) {
      const value = `${++puts}`
      await cluster.waitFor(cluster.client(id).put(`by ${id}`, value))
      assert.equal(await cluster.waitFor(cluster.client(id).get(`by ${id}`)), value)
    }
  }

  it('moves from its initial members to other nodes, one by one, while shards are split', async () => {
    for (const [step, from] of INITIAL_MEMBERS.entries()) {
      const operator = await replace(LATER[step]!, from)
      await splitShard(cluster, cluster.shards[0]!)
      await done(operator)
      await works()
    }
    await isOn(...LATER)
    assert.ok(group()!.settled)
    assert.deepEqual(
      group()!.replicas.map(({ replica }) => replica),
      [4, 5, 6],
    )
    // Placement no longer depends on the initial members.
    for (const id of INITIAL_MEMBERS) cluster.crash(id)
    const { node } = cluster.node(4)
    const changes = { keyBytes: 2_000 }
    const reply = await cluster.waitFor(
      node.membership.placement.propose({ kind: 'set-settings', changes }),
    )
    assert.equal(reply.kind, 'done')
  })

  it('is rediscovered after a full restart, also by nodes that missed its move', async () => {
    cluster.crash(1)
    for (const [step, from] of INITIAL_MEMBERS.entries())
      await done(await replace(LATER[step]!, from))
    for (const { id } of cluster.running) cluster.crash(id)
    for (const { id } of cluster.all) await cluster.start(id)
    await cluster.ready()
    await isOn(...LATER)
    await works()
    // No node bootstraps again after another restart.
    for (const { id } of cluster.all) cluster.crash(id)
    for (const { id } of cluster.all) await cluster.start(id)
    await cluster.ready()
    await isOn(...LATER)
    await works()
  })

  it('completes a change even if its leader crashes at every step', async () => {
    const steps: readonly ((on: Descriptor) => boolean)[] = [
      (on) => replicaOn(on, nodeId(4)) !== undefined,
      (on) => isJointMembership(on),
      (on) => replicaOn(on, nodeId(4))?.role === 'voter' && !on.settled,
    ]
    for (const [at, isReached] of steps.entries()) {
      if (at > 0) await start(1 + at)
      const operator = await replace(4, 2)
      const isThere = (): boolean => {
        return cluster.running.some(({ node }) => {
          const { placement } = node.store
          return placement?.raft.isLeader === true && isReached(placement.descriptor)
        })
      }
      await cluster.time.until(isThere, `step ${at}`, 30_000)
      const { id } = cluster.running.find(({ node }) => node.store.placement?.raft.isLeader)!
      cluster.crash(id)
      await cluster.time.pass(3_000)
      // Voters are swapped only while the others have a quorum without the new one.
      await cluster.start(id)
      await done(operator)
      await isOn(1, 3, 4)
      await works()
    }
  })

  it('completes a change despite delayed, duplicated and lost messages', async () => {
    const random = cluster.random.fork()
    cluster.network.behavior = ({ envelopes }) => {
      const isRaft = envelopes.length > 0
      return {
        lost: isRaft && random.float() < 0.05,
        copyAfterMs: isRaft && random.float() < 0.1 ? random.integer(0, 2_000) : undefined,
        overtakes: random.float() < 0.1,
      }
    }
    for (const [step, from] of INITIAL_MEMBERS.entries())
      await done(await replace(LATER[step]!, from))
    cluster.network.behavior = AS_IT_SHOULD
    await isOn(...LATER)
    await works()
  })

  it('returns to a former node under a new replica id', async () => {
    await done(await replace(4, 1))
    await isOn(2, 3, 4)
    await done(await replace(1, 4))
    await isOn(1, 2, 3)
    assert.equal(replicaOn(group()!, nodeId(1))!.replica, 5)
    cluster.crash(1)
    await cluster.start(1)
    await isOn(1, 2, 3)
  })

  it('loses the subscribers of a member that no longer receives changes', async () => {
    const watched = nodeId(1)
    const { placement } = leader()!
    if (placement.raft.id === 1) {
      placement.raft.transferLeader(replicaId(2))
      cluster.running[0]!.node.driver.touch(PLACEMENT_SHARD)
      await cluster.time.until(() => (leader()?.at.id ?? watched) !== watched, 'another leader')
    }
    for (const id of [2, 3]) {
      cluster.network.cut(watched, nodeId(id))
      cluster.network.cut(nodeId(id), watched)
    }
    const { node } = leader()!.at
    const changes = { keyBytes: 2_000 }
    await cluster.waitFor(node.membership.placement.propose({ kind: 'set-settings', changes }))
    const knows = (id: number) => cluster.node(id).node.cluster.limits.keyBytes === 2_000
    await cluster.time.until(() => LATER.every(knows), 'the change on the maps of others', 8_000)
    cluster.network.heal()
  })

  function set(id: number, to: 'draining' | 'member'): Promise<unknown> {
    const { node } = cluster.node(5)
    return cluster.waitFor(
      node.membership.placement.propose({ kind: 'set-node-intent', node: nodeId(id), to }),
    )
  }

  it('moves off drained nodes, including the leader, and nodes that stay down', async () => {
    const first: NodeId = leader()!.at.id
    await set(first, 'draining')
    await isOn(4, ...INITIAL_MEMBERS.filter((id) => id !== first))
    const lost = INITIAL_MEMBERS.find((id) => id !== first)!
    cluster.crash(lost)
    await cluster.time.pass(320_000)
    await isOn(4, 5, ...INITIAL_MEMBERS.filter((id) => id !== first && id !== lost))
    await cluster.start(lost)
    await isOn(4, 5, ...INITIAL_MEMBERS.filter((id) => id !== first && id !== lost))
    await works()
  })
})
