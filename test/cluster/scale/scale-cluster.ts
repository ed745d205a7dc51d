/** A rig cluster of many nodes in three zones, and what the scale scenario observes of it. */
import assert from 'node:assert/strict'
import type { NodeId, ShardId } from '../../../src/base/ids.ts'
import { SeededRandom } from '../../../src/base/random.ts'
import type { ClusterView } from '../../../src/placement/map/cluster-view.ts'
import { RigAdmin } from '../rig/rig-admin.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import type { RigNode } from '../rig/rig-node.ts'
import { Traffic, type Rates } from './traffic.ts'

/** All nodes are on one host, or placement would treat each host as a machine. */
const JOINING_PORTS = 20_000
const ZONES = 3
/** The conditions visit every node, so they are not checked after every task. */
const CHECK_EVERY_MS = 100
const SETTLES_WITHIN_MS = 120_000
/**
 * Each node starts after one of these delays, so that not all timers are aligned. More of them
 * would slow the simulation: it runs faster if a node handles many packets in a row.
 */
const START_DELAYS_MS = [0, 23, 61, 87]

export class ScaleCluster {
  readonly rig: RigCluster
  readonly random = new SeededRandom(1)

  constructor(nodes: number, initialShards: number | 'default' = 'default') {
    const settings = { initialShards, logMax: 2 ** 26 }
    this.rig = new RigCluster({ nodes, settings, labels: labelsOf })
    this.rig.network.latencyMs = () => 1 + this.random.integer(0, 2) / 2
  }

  /** The nodes that have started and are not lost. */
  get alive(): readonly RigNode[] {
    return this.rig.running.filter(({ time }) => time.isAlive)
  }

  get placementLeader(): RigNode | undefined {
    return this.alive.find(({ node }) => node.store.placement?.serving === true)
  }

  /** The newest map. */
  get view(): ClusterView {
    const views = this.alive.map(({ node }) => node.cluster.view)
    return views.reduce((newest, view) => (view.version > newest.version ? view : newest))
  }

  /** Whether all nodes are up and ready, and every shard has a serving leader. */
  get isWhole(): boolean {
    const { alive } = this
    if (alive.length < this.rig.all.length) return false
    if (!alive.every(({ node }) => node.ready && !node.peers.isInMinority)) return false
    const { view } = this
    const led = new Set<ShardId>()
    for (const { node } of alive) {
      for (const { shard, serving } of node.store.replicas()) if (serving) led.add(shard)
    }
    return led.size >= view.shards.size && alive.every(({ id }) => view.node(id)?.liveness === 'up')
  }

  get isFullyConnected(): boolean {
    const { alive } = this
    return alive.every(
      ({ node }) => node.peers.heartbeats.failureDetector.reachableCount === alive.length - 1,
    )
  }

  zoneOf({ config }: RigNode): string {
    return config.labels['zone']!
  }

  /** Starts nodes that are new or lost. */
  async start(nodes: readonly RigNode[]): Promise<void> {
    const { time } = this.rig
    const starts = nodes.map(async (node) => {
      await this.pause(START_DELAYS_MS[this.random.integer(0, START_DELAYS_MS.length - 1)]!)
      if (node.isUp) node.crash()
      await node.start()
    })
    await time.waitFor(Promise.all(starts), 'the start', SETTLES_WITHIN_MS)
  }

  /** Makes the node lead one of its shards, as an administrator would. */
  async giveShardTo({ id, node }: RigNode): Promise<void> {
    const [replica] = node.store.replicas()
    await this.wait(
      new RigAdmin(this.rig).call('TransferLeader', { shard: replica!.shard, to: id }),
    )
  }

  /** A power failure. No connection is reset, so only timeouts reveal it. */
  lose(nodes: readonly RigNode[]): void {
    for (const { time } of nodes) time.kill()
  }

  addNodes(count: number): RigNode[] {
    const { rig } = this
    const seeds = rig.all.slice(0, ZONES).map(({ address }) => address)
    return Array.from({ length: count }, () => {
      const number = rig.all.length + 1
      return rig.addJoiningNode(`127.0.0.1:${JOINING_PORTS + number}`, seeds, {
        labels: labelsOf(number),
      })
    })
  }

  /** One key of each shard that has a replica on these nodes. */
  keysOn(nodes: readonly RigNode[]): string[] {
    const ids = new Set<NodeId>(nodes.map(({ id }) => id))
    const missing = new Set<ShardId>()
    for (const { shard, replicas } of this.view.shards.descriptors()) {
      if (replicas.some(({ node }) => ids.has(node))) missing.add(shard)
    }
    const [any] = this.alive
    const keys: string[] = []
    for (let number = 0; missing.size > 0; number++) {
      const key = `probe:${number}`
      if (missing.delete(any!.shardOf(key))) keys.push(key)
    }
    return keys
  }

  pause(ms: number): Promise<void> {
    return new Promise((resolve) => this.rig.time.after(ms, resolve))
  }

  wait<Value>(promise: Promise<Value>): Promise<Value> {
    return this.rig.waitFor(promise, SETTLES_WITHIN_MS)
  }

  async until(condition: () => boolean, what: string): Promise<void> {
    const { time } = this.rig
    const endMs = time.nowMs + SETTLES_WITHIN_MS
    while (!condition()) {
      assert(time.nowMs < endMs, `${what}: not within ${SETTLES_WITHIN_MS} ms`)
      await time.pass(CHECK_EVERY_MS)
    }
  }

  /** Starts counting. The result gives the rates since then, of the nodes that are still alive. */
  countPackets(): () => Rates {
    const traffic = new Traffic(this.rig)
    return () =>
      traffic.rates(
        this.alive.map(({ id }) => id),
        this.view.placementNodes,
      )
  }
}

function labelsOf(node: number): string {
  return `zone=z${node % ZONES}`
}
