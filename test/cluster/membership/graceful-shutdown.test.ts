/**
 * Graceful shutdown: a node transfers its leaderships first, so clients of all gateways are
 * unaffected.
 */
import assert from 'node:assert/strict'
import { nodeId } from '../../../src/base/ids.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'

/** Maximum write latency, in simulated time. */
const LONGEST_MS = 100
const PROBE_MS = 10

async function started(seed: number, nodes = 3): Promise<RigCluster> {
  const settings = { initialShards: 3, stopGrace: '5s' }
  // The affected node must lead some shards, and follow others.
  return RigCluster.started({ nodes, spreadLeaders: true, seed, settings })
}

function ledBy(cluster: RigCluster, id: number): number {
  return [...cluster.node(id).node.driver.replicas()].filter(({ raft }) => raft.isLeader).length
}

/** Writes to all shards, one put at a time per gateway, and records the longest latency. */
class Probes {
  longestMs = 0
  completed = 0
  private readonly cluster: RigCluster
  private readonly loops: Promise<void>[] = []
  private running = true

  constructor(cluster: RigCluster, gateways: readonly number[]) {
    this.cluster = cluster
    for (const key of keysOfShards(cluster).values()) {
      for (const id of gateways) this.loops.push(this.loop(id, key))
    }
  }

  async stop(): Promise<void> {
    this.running = false
    await this.cluster.waitFor(Promise.all(this.loops))
  }

  private async loop(id: number, key: string): Promise<void> {
    const { time } = this.cluster
    const client = this.cluster.client(id)
    while (this.running) {
      const sinceMs = time.nowMs
      await client.put(key, `${this.completed}`)
      this.completed++
      this.longestMs = Math.max(this.longestMs, time.nowMs - sinceMs)
      await new Promise<void>((resolve) => time.after(PROBE_MS, resolve))
    }
  }
}

describe('a graceful shutdown', () => {
  for (const id of [1, 2, 3]) {
    it(`of node ${id} delays no write over ${LONGEST_MS} ms, nor does moving leaders back`, async () => {
      const cluster = await started(id)
      await cluster.time.until(
        () => cluster.running.every((node) => ledBy(cluster, node.id) >= 1),
        'leaders where they are meant to be',
        60_000,
      )
      const others = cluster.all.filter((it) => it.id !== id).map((it) => it.id)
      const probes = new Probes(cluster, others)
      await cluster.time.pass(200)
      await cluster.waitFor(cluster.node(id).shutDown())
      await cluster.time.pass(1_000)
      await cluster.start(id)
      await cluster.time.until(() => ledBy(cluster, id) >= 1, 'its leaders back', 60_000)
      await probes.stop()
      assert(probes.completed > 500, `only ${probes.completed} writes`)
      assert(probes.longestMs <= LONGEST_MS, `a write took ${probes.longestMs} ms`)
      cluster.assertHealthy()
    })
  }

  it('also moves placement and hibernating shards, and reports not ready immediately', async () => {
    const cluster = await started(4)
    await cluster.time.until(
      () => cluster.running.every(({ node }) => node.driver.awakeCount <= 1),
      'all shards to hibernate',
      30_000,
    )
    const { id, node } = cluster.running.find((it) => it.node.store.placement?.serving)!
    let mayCompact = true
    node.environment.engine.stopCompactions = () => void (mayCompact = false)
    const leaving = node.prepareShutdown(5_000)
    assert.equal(mayCompact, false)
    assert.equal(node.ready, false)
    assert.equal(node.notReadyBecause, 'the node is stopping')
    const sinceMs = cluster.time.nowMs
    await cluster.waitFor(leaving)
    assert(cluster.time.nowMs - sinceMs < 1_000, `it took ${cluster.time.nowMs - sinceMs} ms`)
    assert.equal(ledBy(cluster, id), 0)
    cluster.assertHealthy()
  })

  it('of the target of a leader transfer in progress leaves the leader serving', async () => {
    const cluster = await started(5)
    const shard = cluster.shards[0]!
    const { node, replica } = cluster.leader(shard)
    const transferee = replica.raft.confState.voters.find((it) => replica.nodeOf(it) !== node.id)!
    const place = cluster.node(replica.nodeOf(transferee)!)
    // The message to campaign never arrives; then the transferee announces its shutdown.
    cluster.network.tap = ({ envelopes }) =>
      envelopes.some(({ message }) => message.type === 'MsgTimeoutNow') ? 'drop' : 'pass'
    replica.raft.transferLeader(transferee)
    node.node.driver.touch(shard)
    const put = cluster.client(node.id).put(keysOfShards(cluster).get(shard)!, 'meanwhile')
    const sinceMs = cluster.time.nowMs
    void place.node.prepareShutdown(5_000)
    await cluster.waitFor(put)
    const tookMs = cluster.time.nowMs - sinceMs
    assert(tookMs <= LONGEST_MS, `the write waited for ${tookMs} ms`)
    cluster.assertHealthy()
  })

  it('of all nodes at once does not wait', async () => {
    const cluster = await started(6)
    const sinceMs = cluster.time.nowMs
    await cluster.waitFor(Promise.all(cluster.all.map((node) => node.shutDown())))
    assert(cluster.time.nowMs - sinceMs < 1_000, `it took ${cluster.time.nowMs - sinceMs} ms`)
  })

  it('completes without any other live node, with or without requests', async () => {
    const cluster = await started(7)
    cluster.crash(1)
    cluster.crash(2)
    const [key] = keysOfShards(cluster).values()
    const put = cluster
      .client(3)
      .put(key!, 'never')
      .catch(() => undefined)
    await cluster.time.pass(5_000)
    const sinceMs = cluster.time.nowMs
    await cluster.waitFor(cluster.node(3).node.prepareShutdown(5_000, () => 1))
    assert(cluster.time.nowMs - sinceMs < 1_000, `it took ${cluster.time.nowMs - sinceMs} ms`)
    await cluster.waitFor(put)
    assert.equal(cluster.node(3).node.peers.isLive(nodeId(1)), false)
  })

  it('takes no longer when requested twice', async () => {
    const cluster = await started(8)
    const { node } = cluster.node(1)
    const leaving = node.prepareShutdown(60_000, () => 1)
    await cluster.time.pass(2_000)
    const sinceMs = cluster.time.nowMs
    void node.prepareShutdown(0)
    await cluster.waitFor(leaving)
    assert(cluster.time.nowMs - sinceMs < 100, 'it went on waiting')
  })
})
