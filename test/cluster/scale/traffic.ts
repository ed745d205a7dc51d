/** Counts the packets between the nodes of a rig cluster. */
import type { NodeId } from '../../../src/base/ids.ts'
import type { RigCluster } from '../rig/rig-cluster.ts'
import { NODES_MAX } from '../rig/rig-network.ts'

/** Packets a second that one node sends. */
export interface Rates {
  readonly mean: number
  /** The most of any node outside the placement group. */
  readonly busiest: number
  /** The most of any member of the placement group. */
  readonly placement: number
  /** The mean of the Raft frames that have no Raft message. */
  readonly heartbeats: number
  /** The most of these from any node. */
  readonly mostHeartbeats: number
}

/** Measures from its creation, and ends the measurement of any earlier one. */
export class Traffic {
  private readonly cluster: RigCluster
  private readonly startMs: number
  /** By the id of the sender. */
  private readonly packets = new Uint32Array(NODES_MAX)
  private readonly heartbeats = new Uint32Array(NODES_MAX)

  constructor(cluster: RigCluster) {
    this.cluster = cluster
    this.startMs = cluster.time.nowMs
    cluster.network.tap = ({ kind, from, envelopes }) => {
      if (kind !== 'session') this.packets[from]!++
      if (kind === 'raft' && envelopes.length === 0) this.heartbeats[from]!++
      return 'pass'
    }
  }

  rates(nodes: readonly NodeId[], placementNodes: readonly NodeId[]): Rates {
    const seconds = (this.cluster.time.nowMs - this.startMs) / 1000
    const ratesOf = (counts: Uint32Array, ids: readonly NodeId[]): number[] =>
      ids.map((id) => counts[id]! / seconds)
    const meanOf = (counts: Uint32Array): number =>
      ratesOf(counts, nodes).reduce((sum, rate) => sum + rate) / nodes.length
    const others = nodes.filter((id) => !placementNodes.includes(id))
    return {
      mean: meanOf(this.packets),
      busiest: Math.max(...ratesOf(this.packets, others)),
      placement: Math.max(...ratesOf(this.packets, placementNodes)),
      heartbeats: meanOf(this.heartbeats),
      mostHeartbeats: Math.max(...ratesOf(this.heartbeats, nodes)),
    }
  }
}
