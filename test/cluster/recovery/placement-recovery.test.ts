/**
 * Placement recovery: after a permanent loss of quorum, a surviving member starts a new recovery
 * epoch.
 */
import assert from 'node:assert/strict'
import { nodeId, type NodeId, type ShardId } from '../../../src/base/ids.ts'
import { recoveryEpochOf } from '../../../src/placement/state/recovery-epoch.ts'
import type { ReplicaPlace } from '../../../src/shard/descriptor.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import type { RigNode } from '../rig/rig-node.ts'
import { splitShard } from '../rig/split-shard.ts'

/** Time after which an unresponsive node counts as down. */
const DOWN_AFTER = '15s'
/** The first recovery epoch of node 3, which is the survivor in all these tests. */
const EPOCH = 3

describe('recovered placement', () => {
  let cluster: RigCluster

  /** Three initial members form the placement group; nodes 4 and 5 joined later. */
  beforeEach(async () => {
    const settings = { initialShards: 4, labels: { zone: 'a' }, nodeDownAfter: DOWN_AFTER }
    cluster = await RigCluster.started({ nodes: 3, settings, seed: 5 })
    for (const id of [4, 5]) {
      const node = cluster.addJoiningNode(`127.0.0.1:${7400 + id}`, ['127.0.0.1:7401'])
      await cluster.time.waitFor(node.start(), 'a start')
    }
    await cluster.waitFor(cluster.client(1).put('before', 'kept'))
  })

  afterEach(() => cluster.assertHealthy())

  const recoveryEpochOn = ({ node }: RigNode): number =>
    recoveryEpochOf(node.cluster.view.placement)

  /** Nodes 1 and 2 are lost; node 3 continues alone, and others join it. */
  async function recover(): Promise<void> {
    for (const id of [1, 2, 3]) cluster.crash(id)
    const left = await cluster.time.waitFor(cluster.node(3).recoverPlacement(true), 'recovery')
    assert.deepEqual([...left.members], [1, 2, 3])
    await cluster.start(3)
    await cluster.time.until(
      () => cluster.running.every((each) => recoveryEpochOn(each) === EPOCH),
      'the new recovery epoch on all maps',
      60_000,
    )
  }

  function propose(id: number, keyBytes: number) {
    const { node } = cluster.node(id)
    const change = { kind: 'set-settings', changes: { keyBytes } } as const
    return cluster.waitFor(node.membership.placement.propose(change))
  }

  it('serves again, and adds new members automatically', async () => {
    await recover()
    assert.equal((await propose(4, 2_000)).kind, 'done')
    await cluster.time.until(
      () => cluster.node(4).node.cluster.view.placementNodes.length === 3,
      'three members',
      180_000,
    )
    assert.deepEqual([...cluster.node(4).node.cluster.view.placementNodes].sort(), [3, 4, 5])
  })

  it('is accepted by returning old members, even if they are a majority', async () => {
    await recover()
    await propose(5, 3_000)
    for (const id of [1, 2]) await cluster.start(id)
    await cluster.time.until(
      () => cluster.running.every(({ node }) => node.cluster.limits.keyBytes === 3_000),
      'the new map everywhere',
      60_000,
    )
    const ofOldEpoch = ({ node }: RigNode): boolean => {
      const { placement } = node.store
      return placement !== undefined && recoveryEpochOf(placement.descriptor) === 0
    }
    await cluster.time.until(() => !cluster.running.some(ofOldEpoch), 'no old replica', 60_000)
    await cluster.ready()
    assert.equal(await cluster.waitFor(cluster.client(1).get('before')), 'kept')
  })

  it('is learned of by old members that kept running as a partitioned majority', async () => {
    cluster.network.isolate(nodeId(1), nodeId(2))
    cluster.crash(3)
    await cluster.time.waitFor(cluster.node(3).recoverPlacement(true), 'recovery')
    await cluster.start(3)
    await cluster.time.pass(5_000)
    const oldReplicas = [1, 2].map((id) => cluster.node(id).node.store.placement!.raft)
    const retired = (): boolean[] => oldReplicas.map(({ isRetired }) => isRetired)
    assert.deepEqual(retired(), [false, false])
    cluster.network.heal()
    await cluster.time.until(
      () => cluster.running.every((each) => recoveryEpochOn(each) === EPOCH),
      'the new recovery epoch on all maps',
      60_000,
    )
    // A heartbeat with the new epoch retires a replica. The new map only destroys it.
    assert.deepEqual(retired(), [true, true])
  })

  it('accepts nodes unknown to the survivor under their existing ids', async () => {
    cluster.crash(3)
    const late = cluster.addJoiningNode('127.0.0.1:7406', ['127.0.0.1:7401'])
    await cluster.time.waitFor(late.start(), 'a start')
    assert.equal(late.id, 6)
    await recoverWithout(3)
    await cluster.time.until(
      () => cluster.node(3).node.cluster.view.node(nodeId(6))?.identity !== undefined,
      'node 6 on the map',
      60_000,
    )
    assert.equal(late.node.membership.registration.rejection, undefined)
  })

  /** Like `recover`, for a node that is already down. */
  async function recoverWithout(survivor: number): Promise<void> {
    for (const id of [1, 2]) cluster.crash(id)
    await cluster.time.waitFor(cluster.node(survivor).recoverPlacement(true), 'recovery')
    await cluster.start(survivor)
  }

  it('starts one epoch, however often it is inspected or requested', async () => {
    for (const id of [1, 2, 3]) cluster.crash(id)
    const node = cluster.node(3)
    const inspected = await cluster.time.waitFor(node.recoverPlacement(false), 'an inspection')
    const begun = await cluster.time.waitFor(node.recoverPlacement(true), 'recovery')
    assert.equal(begun.lastIndex, inspected.lastIndex)
    await assert.rejects(
      cluster.time.waitFor(node.recoverPlacement(true), 'recovery'),
      /node 3 is already the only member of the placement group/,
    )
    await cluster.start(3)
    cluster.crash(3)
    await cluster.start(3)
    await cluster.time.until(() => node.node.store.placement?.serving === true, 'a leader')
    assert.equal(recoveryEpochOn(node), EPOCH)
  })
})

describe('placement recovered from an old map', () => {
  it('learns of splits whose halves have moved apart', async () => {
    const settings = { initialShards: 1, replicas: 1, nodeDownAfter: DOWN_AFTER }
    const cluster = await RigCluster.started({ nodes: 3, settings, seed: 5 })
    for (const id of [4, 5]) {
      const node = cluster.addJoiningNode(`127.0.0.1:${7400 + id}`, ['127.0.0.1:7401'])
      await cluster.time.waitFor(node.start(), 'a start')
    }
    const { node } = cluster.node(4)
    const move = async (shard: ShardId, to: NodeId): Promise<void> => {
      const place = (): ReplicaPlace => node.cluster.view.shards.byShard(shard)!.replicas[0]!
      if (place().node === to) return
      const request = { kind: 'replace', add: to, remove: place().replica } as const
      await cluster.waitFor(
        node.membership.placement.propose({
          kind: 'operator-add',
          at: node.clock.now(),
          shard,
          reason: 'asked',
          timeoutMs: 0,
          request,
        }),
      )
      const isThere = (): boolean => {
        const { replicas, settled: waitFor } = node.cluster.view.shards.byShard(shard)!
        return waitFor && replicas.length === 1 && place().node === to
      }
      await cluster.time.until(isThere, `shard ${shard} on node ${to}`, 60_000)
    }
    const shard = cluster.shards[0]!
    await move(shard, nodeId(4))
    cluster.crash(3)
    await cluster.time.pass(5_000)
    const child = await splitShard(cluster, shard)
    await move(child, nodeId(5))
    for (const id of [1, 2]) cluster.crash(id)
    await cluster.time.waitFor(cluster.node(3).recoverPlacement(true), 'recovery')
    await cluster.start(3)
    const onMap = (): boolean =>
      cluster.running.every((each) => {
        const { view } = each.node.cluster
        return recoveryEpochOf(view.placement) === EPOCH && view.shards.byShard(child) !== undefined
      })
    await cluster.time.until(onMap, 'both halves on all maps', 60_000)
    cluster.assertHealthy()
  })
})
