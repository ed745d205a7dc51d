/**
 * Failures around a split: both halves are written atomically, no replica is created twice, and
 * early messages are ignored.
 */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { DEFAULT_KEYSPACE, replicaId, shardId, type ShardId } from '../../../src/base/ids.ts'
import type { RaftEnvelope } from '../../../src/net/peer/transport.ts'
import { encodeCommand } from '../../../src/shard/entries/command-codec.ts'
import {
  metaKey,
  shardTableBounds,
  underShard,
  versionRangesOf,
} from '../../../src/shard/rows/keys.ts'
import { WriteBatch } from '../../../src/storage/write-batch.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import type { RigNode } from '../rig/rig-node.ts'
import { beginSplit, splitShard } from '../rig/split-shard.ts'

const ONE_SHARD = { initialShards: 1 }
const names = Array.from({ length: 24 }, (_, i) => `key-${i}`)

async function filled(nodes: number, seed: number, settings = {}): Promise<RigCluster> {
  const all = { ...ONE_SHARD, ...settings }
  const cluster = await RigCluster.started({ nodes, seed, settings: all })
  const client = cluster.client(1)
  await cluster.waitFor(Promise.all(names.map((name) => client.put(name, name))))
  return cluster
}

/** Crashes a follower of the shard, avoiding node 1 if possible. */
function crashFollower(cluster: RigCluster, shard: ShardId): RigNode {
  const { node: leader } = cluster.leader(shard)
  const node = cluster.running.find(({ id }) => id !== leader.id && id !== 1) ?? cluster.node(1)
  cluster.crash(node.id)
  return node
}

describe('a crash around a split', () => {
  it('leaves both halves in the engine or neither, and no older value over a newer one', async () => {
    for (let round = 0; round < 8; round++) {
      const cluster = await filled(1, 100 + round, { checkpointInterval: '100ms' })
      const [shard] = cluster.shards
      const child = await beginSplit(cluster, shard!)
      const client = cluster.client(1)
      const latest = new Map<string, string>()
      const write = async (value: number): Promise<void> => {
        for (const name of names) {
          await cluster.waitFor(client.put(name, String(value)))
          latest.set(name, String(value))
        }
      }
      await write(0)
      await cluster.time.until(() => cluster.node(1).node.store.replica(child) !== undefined, 'it')
      const endMs = cluster.time.nowMs + 40 * round
      for (let value = 1; cluster.time.nowMs < endMs; value++) await write(value)
      cluster.crash(1)
      await cluster.start(1)
      await cluster.time.until(() => cluster.shards.length === 2, 'both halves on the map')
      await cluster.ready()
      const reader = cluster.client(1)
      for (const [name, value] of latest) {
        assert.equal(await cluster.waitFor(reader.get(name)), value, name)
      }
      cluster.assertHealthy()
    }
  })

  it('on a slow disk leaves a child that has never acted, and starts it', async () => {
    const cluster = await filled(1, 150, { checkpointInterval: '100ms' })
    const [shard] = cluster.shards
    const node = cluster.node(1)
    const child = await beginSplit(cluster, shard!)
    // Stall the creation of the child's log, but not the engine.
    node.diskLatencyMs = (operation) =>
      operation === 'write' && node.node.cluster.view.shards.byShard(child) !== undefined
        ? 5_000
        : 0.2
    await cluster.time.until(
      () => node.node.cluster.view.shards.byShard(child) !== undefined,
      'the split applied',
    )
    await cluster.time.pass(1_000)
    assert.equal(node.node.store.replica(child)?.id, undefined)
    cluster.crash(1)
    node.diskLatencyMs = () => 0.2
    await cluster.start(1)
    await cluster.time.until(() => cluster.shards.length === 2, 'both halves on the map')
    await cluster.ready()
    const reader = cluster.client(1)
    for (const name of names) assert.equal(await cluster.waitFor(reader.get(name)), name)
    cluster.assertHealthy()
  })
})

describe('garbage lists', () => {
  it('that a crash has left without a replica are deleted at the next start', async () => {
    const cluster = await filled(1, 156)
    const [shard] = cluster.shards
    await cluster.waitFor(cluster.client(1).put(names[0]!, 'overwritten'))
    await cluster.time.pass(2_000)
    const { segment } = cluster.node(1).node.store.replica(shard!)!.machine
    const listsOf = (owner: ShardId) =>
      cluster.waitFor(
        cluster
          .node(1)
          .node.environment.engine.iterate(shardTableBounds('garbage', segment, owner)),
      )
    const own = await listsOf(shard!)
    assert(own.length > 0)
    const parent = shardId(shard! + 7)
    const batch = new WriteBatch()
    for (const { key, value } of own) batch.put(underShard(key, parent), value)
    await cluster.waitFor(cluster.node(1).node.environment.engine.write(batch))
    await cluster.waitFor(cluster.node(1).node.environment.engine.flush())
    cluster.crash(1)
    await cluster.start(1)
    assert.deepEqual([await listsOf(parent), await listsOf(shard!)], [[], own])
  })

  it('stay until the child of a child has copied them, too', async () => {
    const cluster = await filled(1, 155)
    const [shard] = cluster.shards
    const { store } = cluster.node(1).node
    const serves = (one: ShardId) => () => store.replica(one)?.serving === true
    const split = (parent: ShardId, child: ShardId, token: number): void => {
      const { epoch } = store.replica(parent)!.descriptor
      const command = { kind: 'split', child, token, epoch, shares: [] } as const
      store.submit(parent, {
        command,
        bytes: encodeCommand(command),
        mustLog: false,
        rangeEpoch: epoch.range,
        mapVersion: undefined,
        deadlineMs: Infinity,
        onOutcome: () => undefined,
      })
    }
    const [child, grandchild] = [shardId(shard! + 1), shardId(shard! + 2)]
    // Split again before the lists are copied.
    split(shard!, child, 2 ** 31)
    await cluster.time.until(serves(child), 'the child')
    split(child, grandchild, 3 * 2 ** 30)
    await cluster.time.until(serves(grandchild), 'its child')
    assert.deepEqual(store.replica(grandchild)!.machine.inherits, [child, shard])
    const { garbage } = store.replica(shard!)!.machine
    garbage.listsCopied(child)
    assert(garbage.isRetainedForSplit)
    garbage.listsCopied(grandchild)
    assert(!garbage.isRetainedForSplit)
  })
})

describe('a node', () => {
  it("directs clients to the parent's leader until the right-hand shard has one", async () => {
    const cluster = await filled(3, 152)
    const { id } = cluster.leader(cluster.shards[0]!).node
    for (const node of cluster.running) {
      node.engineLatencyMs = (operation) => (operation === 'sync' ? 60_000 : 0.3)
    }
    await splitShard(cluster, cluster.shards[0]!)
    for (const node of cluster.running) {
      const pushRoutes = sinon.spy()
      const client = Object.assign(cluster.client(node.id), { wantsRoutes: true, pushRoutes })
      node.node.requests.gateway.opened(client)
      const { leader, leaderTerm } = pushRoutes.firstCall.args[0].shards[1]
      assert.deepEqual([leader, leaderTerm], [id, 0])
    }
  })

  it('serves the right-hand shard without waiting for a flush', async () => {
    const cluster = await filled(3, 151)
    for (const node of cluster.running) {
      node.engineLatencyMs = (operation) => (operation === 'flush' ? 60_000 : 0.3)
    }
    const child = await beginSplit(cluster, cluster.shards[0]!)
    const isServed = () => cluster.running.some(({ node }) => node.store.replica(child)?.serving)
    await cluster.time.until(isServed, 'the child has a leader', 500)
  })

  it('that has only the log of the child gets a new replica, and serves its other shards', async () => {
    const cluster = await filled(3, 165)
    const [shard] = cluster.shards
    const { node: leader } = cluster.leader(shard!)
    const node = cluster.running.find(({ id }) => id !== leader.id && id !== 1) ?? cluster.node(1)
    const child = await splitShard(cluster, shard!)
    await cluster.ready()
    const client = cluster.client(leader.id)
    await cluster.waitFor(Promise.all(names.map((name) => client.put(name, 'newer'))))
    await cluster.waitFor(node.node.driver.pump.checkpoint())
    // As after a crash while a snapshot advanced the parent past a split that the engine did not
    // have yet.
    const { engine } = node.directory
    await cluster.waitFor(engine.write(new WriteBatch().delete(metaKey(child))))
    await cluster.waitFor(engine.flush())
    cluster.crash(node.id)
    await cluster.start(node.id)
    const before = node.directory.raftLog.shard(child).replica
    await cluster.time.until(
      () => (node.node.store.replica(child)?.id ?? before) > before,
      'a replica with an id of its own',
      120_000,
    )
    for (const name of names) assert.equal(await cluster.waitFor(client.get(name)), 'newer')
    cluster.assertHealthy()
  })

  it('from which the child was removed does not recreate it, and keeps none of its rows', async () => {
    const cluster = await filled(3, 160)
    const [shard] = cluster.shards
    const { node: leader } = cluster.leader(shard!)
    const node = cluster.running.find(({ id }) => id !== leader.id)!
    const expected = shardId(shard! + 1)
    await cluster.waitFor(node.directory.raftLog.drop(expected, replicaId(1_000)))
    assert.equal(await splitShard(cluster, shard!), expected)
    await cluster.ready()
    const client = cluster.client(leader.id)
    for (const name of names) assert.equal(await cluster.waitFor(client.get(name)), name)
    assert.equal(node.node.store.replica(expected)?.id, undefined)
    await cluster.waitFor(node.node.driver.pump.caughtUp())
    const { machine } = node.node.store.replica(shard!)!
    const { range } = cluster.running[0]!.node.cluster.view.shards.byShard(expected)!
    for (const bounds of versionRangesOf(machine.segment, [DEFAULT_KEYSPACE], range)) {
      assert.deepEqual(await cluster.waitFor(node.directory.engine.iterate(bounds)), [])
    }
    cluster.assertHealthy()
  })

  it('on which the parent has not shrunk yet accepts no messages for the child', async () => {
    const cluster = await filled(3, 170)
    const [shard] = cluster.shards
    const node = crashFollower(cluster, shard!)
    const child = await splitShard(cluster, shard!)
    await cluster.ready()
    let isDelayed = true
    cluster.network.tap = ({ to, envelopes }) => {
      if (!isDelayed || to !== node.id) return 'pass'
      const kept = envelopes.filter((envelope) => envelope.shard !== shard)
      ;(envelopes as RaftEnvelope[]).splice(0, envelopes.length, ...kept)
      return 'pass'
    }
    await cluster.start(node.id)
    await cluster.time.until(
      () => node.node.cluster.view.shards.byShard(child) !== undefined,
      'the child on its map',
    )
    await cluster.time.pass(5_000)
    assert.equal(node.node.store.replica(child)?.id, undefined)
    isDelayed = false
    for (const one of [shard!, child]) await cluster.assertEqualReplicas(one)
    const segments = [shard!, child].map((one) => node.node.store.replica(one)!.machine.segment)
    assert.equal(segments[0], segments[1])
    cluster.assertHealthy()
  })

  it('that is still creating the child accepts no messages for the grandchild', async () => {
    const cluster = await filled(3, 175)
    const [shard] = cluster.shards
    const node = crashFollower(cluster, shard!)
    const child = await splitShard(cluster, shard!)
    await cluster.ready()
    const grandchild = await splitShard(cluster, child)
    await cluster.ready()
    // The child waits for the engine, while the grandchild already has a leader elsewhere.
    node.engineLatencyMs = (operation) => (operation === 'sync' ? 5_000 : 0.3)
    await cluster.start(node.id)
    const shards = [shard!, child, grandchild]
    for (const one of shards) await cluster.assertEqualReplicas(one)
    const segments = shards.map((one) => node.node.store.replica(one)!.machine.segment)
    assert.equal(new Set(segments).size, 1, 'all came by splits')
    cluster.assertHealthy()
  })
})
