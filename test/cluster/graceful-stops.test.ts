/**
 * A node that is stopped in good order hands over first: its clients, and those of other gateways,
 * notice nothing.
 */
import assert from 'node:assert/strict'
import { nodeId } from '../../src/base/ids.ts'
import { keysOfShards, RigCluster } from './rig/rig-cluster.ts'

/** No write takes longer than this, in simulated time. */
const LONGEST_MS = 100
const PROBE_MS = 10

async function started(seed: number, nodes = 3): Promise<RigCluster> {
  const settings = { initialShards: 3, stopGrace: '5s' }
  return RigCluster.started({ nodes, seed, settings })
}

function ledBy(cluster: RigCluster, id: number): number {
  return [...cluster.node(id).node.driver.replicas()].filter(({ node }) => node.isLeader).length
}

/** Puts to all shards through these gateways, one each at a time, and how long the longest took. */
class Probes {
  longestMs = 0
  answered = 0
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
    await this.cluster.settled(Promise.all(this.loops))
  }

  private async loop(id: number, key: string): Promise<void> {
    const { time } = this.cluster
    const client = this.cluster.client(id)
    while (this.running) {
      const sinceMs = time.nowMs
      await client.put(key, `${this.answered}`)
      this.answered++
      this.longestMs = Math.max(this.longestMs, time.nowMs - sinceMs)
      await new Promise<void>((resolve) => time.after(PROBE_MS, resolve))
    }
  }
}

describe('a graceful stop', () => {
  for (const id of [1, 2, 3]) {
    it(`of node ${id} costs no write more than ${LONGEST_MS} ms, nor do leaders that come home`, async () => {
      const cluster = await started(id)
      await cluster.time.until(
        () => cluster.running.every((node) => ledBy(cluster, node.id) >= 1),
        'leaders where they are meant to be',
        60_000,
      )
      const others = cluster.all.filter((it) => it.id !== id).map((it) => it.id)
      const probes = new Probes(cluster, others)
      await cluster.time.pass(200)
      await cluster.settled(cluster.node(id).shutDown())
      await cluster.time.pass(1_000)
      await cluster.start(id)
      await cluster.time.until(() => ledBy(cluster, id) >= 1, 'its leaders back', 60_000)
      await probes.stop()
      assert(probes.answered > 500, `only ${probes.answered} writes`)
      assert(probes.longestMs <= LONGEST_MS, `a write took ${probes.longestMs} ms`)
      cluster.assertHealthy()
    })
  }

  it('moves placement and what sleeps, too, and says at once that it is not ready', async () => {
    const cluster = await started(4)
    await cluster.time.until(
      () => cluster.running.every(({ node }) => node.driver.awakeCount <= 1),
      'all shards asleep',
      30_000,
    )
    const { id, node } = cluster.running.find((it) => it.node.store.placement?.serving)!
    const leaving = node.leave(5_000)
    assert.equal(node.ready, false)
    assert.equal(node.notReadyBecause, 'the node is stopping')
    const sinceMs = cluster.time.nowMs
    await cluster.settled(leaving)
    assert(cluster.time.nowMs - sinceMs < 1_000, `it took ${cluster.time.nowMs - sinceMs} ms`)
    assert.equal(ledBy(cluster, id), 0)
    cluster.assertHealthy()
  })

  it('of a follower whose transfer is under way leaves the leader at work', async () => {
    const cluster = await started(5)
    const shard = cluster.shards[0]!
    const { node, replica } = cluster.leader(shard)
    const heir = replica.node.confState.voters.find((it) => replica.nodeOf(it) !== node.id)!
    const place = cluster.node(replica.nodeOf(heir)!)
    // The order to campaign never arrives; then the heir says that it stops.
    cluster.network.tap = ({ envelopes }) =>
      envelopes.some(({ message }) => message.type === 'MsgTimeoutNow') ? 'drop' : 'pass'
    replica.node.transferLeader(heir)
    node.node.driver.touch(shard)
    const put = cluster.client(node.id).put(keysOfShards(cluster).get(shard)!, 'meanwhile')
    const sinceMs = cluster.time.nowMs
    void place.node.leave(5_000)
    await cluster.settled(put)
    const tookMs = cluster.time.nowMs - sinceMs
    assert(tookMs <= LONGEST_MS, `the write waited for ${tookMs} ms`)
    cluster.assertHealthy()
  })

  it('of all nodes at once waits for nobody', async () => {
    const cluster = await started(6)
    const sinceMs = cluster.time.nowMs
    await cluster.settled(Promise.all(cluster.all.map((node) => node.shutDown())))
    assert(cluster.time.nowMs - sinceMs < 1_000, `it took ${cluster.time.nowMs - sinceMs} ms`)
  })

  it('without any other node alive ends, requests or not', async () => {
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
    await cluster.settled(cluster.node(3).node.leave(5_000, () => 1))
    assert(cluster.time.nowMs - sinceMs < 1_000, `it took ${cluster.time.nowMs - sinceMs} ms`)
    await cluster.settled(put)
    assert.equal(cluster.node(3).node.peers.isLive(nodeId(1)), false)
  })

  it('asked for twice waits no longer', async () => {
    const cluster = await started(8)
    const { node } = cluster.node(1)
    const leaving = node.leave(60_000, () => 1)
    await cluster.time.pass(2_000)
    const sinceMs = cluster.time.nowMs
    void node.leave(0)
    await cluster.settled(leaving)
    assert(cluster.time.nowMs - sinceMs < 100, 'it went on waiting')
  })
})
