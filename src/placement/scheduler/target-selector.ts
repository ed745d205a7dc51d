/**
 * Selects the node for a new replica: the least loaded host, relative to its share, that the
 * failure domains allow. The enforced rule is never relaxed. Without one, a level is relaxed,
 * narrowest first, only if no host at all satisfies it. It is never relaxed because the suitable
 * hosts are full or busy, since a misplaced replica would have to move again. Only the level of
 * machines, which no administrator has asked for, never delays a replica.
 *
 * While the scatter width is bounded, a host that already shares shards with the remaining replicas
 * is preferred, as long as the replica does not overload it.
 */
import { assert } from '../../base/assert.ts'
import type { NodeId } from '../../base/ids.ts'
import { FAILURE_DOMAIN_LABELS } from '../balance/domain-rule.ts'
import { PeerCounts } from '../balance/peer-counts.ts'
import { replicaOn } from '../../shard/descriptor.ts'
import type { ShardMap } from '../map/shard-map.ts'
import { isCopying, type Operator } from '../state/operator.ts'
import type { ReplicaHosts } from './replica-hosts.ts'

/** Factor of its share up to which a host is filled if it is a peer, or a better host is busy. */
const SHARE_TOLERANCE = 1.05

export type Target =
  | { readonly kind: 'node'; readonly node: NodeId }
  /** A suitable host exists, but is at its limit of incoming snapshots. */
  | { readonly kind: 'busy' }
  /** The replica is too large for every suitable host, such as `node`. */
  | { readonly kind: 'no-space'; readonly node: NodeId }
  /**
   * `domain`, such as `zone=a`, is the failure domain that lacks an available host; empty if there
   * is none.
   */
  | { readonly kind: 'none'; readonly domain: string }

/** Why a specific node cannot accept a replica. */
interface Obstacle {
  readonly code: 'NODE_DOWN' | 'NO_TARGET' | 'NO_SPACE' | 'SHARED_DOMAIN'
  readonly detail: string
}

export interface TargetPolicy {
  /** Satisfy every failure-domain level. */
  readonly strict: boolean
  /** Wait for a busy host instead of filling another beyond its share, or making it a new peer. */
  readonly preferWaiting: boolean
  /** The size of the replica; default 0. */
  readonly bytes?: number
  /** Nodes that count as having no space for the replica, whatever they report. */
  readonly refused?: readonly NodeId[]
}

export class TargetSelector {
  /** The average number of replicas that a host should have. */
  readonly meanShare: number
  private readonly hosts: ReplicaHosts
  private readonly shares: Float64Array
  private readonly loads: Int32Array
  /** The bytes of the replicas that each node is about to receive. */
  private readonly incoming = new Map<NodeId, number>()
  private readonly mayReceive: (node: NodeId) => boolean
  /** The map whose peers are preferred; undefined = the scatter width is not bounded. */
  private peerMap: ShardMap | undefined
  /** Counted on first use, because most rounds choose no target. */
  private peers: PeerCounts | undefined

  /**
   * @param loads replica count per host; updated as targets are reserved
   * @param shards total number of shards
   */
  constructor(
    hosts: ReplicaHosts,
    loads: Int32Array,
    shards: number,
    replicas: number,
    mayReceive: (node: NodeId) => boolean,
  ) {
    assert(loads.length === hosts.list.length, 'loads must have one entry per host')
    this.hosts = hosts
    this.loads = loads
    this.shares = hosts.domains.targets(shards, replicas)
    this.meanShare = this.shares.reduce((sum, share) => sum + share, 0) / Math.max(1, loads.length)
    this.mayReceive = mayReceive
  }

  /** Makes `choose` prefer the hosts that are peers in this map. */
  preferPeersIn(shards: ShardMap): void {
    this.peerMap = shards
  }

  /**
   * @param staying nodes of the shard's replicas that remain
   * @param excluded nodes that have or had a replica of the shard, and so cannot be chosen
   */
  choose(staying: readonly NodeId[], excluded: readonly NodeId[], policy: TargetPolicy): Target {
    const { list, domains, rule } = this.hosts
    const { bytes = 0, refused = [] } = policy
    const indexes = this.indexesOf(staying)
    const least = policy.strict ? domains.limits.length : rule ? domains.labeledLevels : 0
    for (let levels = domains.limits.length; levels >= least; levels--) {
      const suitable: number[] = []
      let closed = -1
      let small = -1
      for (let index = 0; index < list.length; index++) {
        const { id } = list[index]!
        if (excluded.includes(id) || !domains.allows(indexes, -1, index, levels)) continue
        // Unlike `domains`, the rule also counts replicas on nodes that are down or draining.
        if (rule?.conflict(staying, id) !== undefined) continue
        if (!this.hosts.acceptsReplicas(id)) closed = index
        else if (this.fits(bytes, id) && !refused.includes(id)) suitable.push(index)
        else small = index
      }
      if (suitable.length > 0) return this.chooseAmong(suitable, indexes, policy)
      if (levels > Math.max(least, domains.labeledLevels)) continue
      if (small >= 0) return { kind: 'no-space', node: list[small]!.id }
      if (closed >= 0) return { kind: 'none', domain: domainOf(list[closed]!.labels) }
    }
    return { kind: 'none', domain: '' }
  }

  private chooseAmong(
    suitable: readonly number[],
    staying: readonly number[],
    { preferWaiting }: TargetPolicy,
  ): Target {
    const { list } = this.hosts
    const idle = suitable.filter((index) => this.mayReceive(list[index]!.id))
    if (idle.length === 0) return { kind: 'busy' }
    const closest = this.closestPeer(preferWaiting ? suitable : idle, staying)
    if (closest !== undefined) {
      return idle.includes(closest) ? { kind: 'node', node: list[closest]!.id } : { kind: 'busy' }
    }
    const best = idle.reduce((a, b) => (this.pressure(b) < this.pressure(a) ? b : a))
    const isFull = this.loads[best]! >= this.shares[best]! * SHARE_TOLERANCE
    return preferWaiting && isFull && idle.length < suitable.length
      ? { kind: 'busy' }
      : { kind: 'node', node: list[best]!.id }
  }

  /** Of the hosts that the replica would not overload, the one that scatters the layout least. */
  private closestPeer(hosts: readonly number[], staying: readonly number[]): number | undefined {
    if (this.peerMap === undefined) return undefined
    const peers = (this.peers ??= peersIn(this.peerMap, this.hosts))
    let best: number | undefined
    let least = Infinity
    for (const index of hosts) {
      const isFull = this.loads[index]! >= this.shares[index]!
      if (isFull && this.pressure(index) > SHARE_TOLERANCE) continue
      // Between equal peers, the emptier host wins.
      const cost = peers.costOfReplacing(staying, -1, index) + this.pressure(index) / 1000
      if (cost < least) [best, least] = [index, cost]
    }
    return best
  }

  /** Why `node` cannot hold a replica alongside those on `staying`; undefined if it can. */
  obstacle(staying: readonly NodeId[], node: NodeId, bytes: number): Obstacle | undefined {
    const obstacle = this.placeObstacle(staying, node)
    if (obstacle !== undefined || this.fits(bytes, node)) return obstacle
    return { code: 'NO_SPACE', detail: `${node}` }
  }

  private placeObstacle(staying: readonly NodeId[], node: NodeId): Obstacle | undefined {
    const { domains, list, rule } = this.hosts
    const index = this.hosts.indexOf(node)
    if (index === undefined || !this.hosts.acceptsReplicas(node))
      return { code: 'NODE_DOWN', detail: `${node}` }
    if (rule !== undefined) {
      const level = rule.conflict(staying, node)
      return level && { code: 'SHARED_DOMAIN', detail: level.label }
    }
    const indexes = this.indexesOf(staying)
    for (let levels = domains.labeledLevels; levels >= 0; levels--) {
      if (domains.allows(indexes, -1, index, levels)) return undefined
      // A narrower level is enforced only if some host satisfies it.
      const better = list.find((_, other) => domains.allows(indexes, -1, other, levels))
      if (better !== undefined) return { code: 'NO_TARGET', detail: domainOf(better.labels) }
    }
    return undefined
  }

  /**
   * Adjusts the loads as if the running operator had completed.
   * @param bytes the size of its shard
   */
  projectOperator(operator: Operator, shards: ShardMap, bytes: number): void {
    const { shard, action } = operator
    const descriptor = shards.byShard(shard)
    if (descriptor === undefined) return
    if (action.kind === 'split') {
      if (shards.slotOfShardId(action.child) >= 0) return
      for (const { node } of descriptor.replicas) this.reserve(node)
      return
    }
    const leaving = descriptor.replicas.find(({ replica }) => replica === action.remove)
    const index = leaving && this.hosts.indexOf(leaving.node)
    if (index !== undefined) this.loads[index]!--
    if (action.add === 0) return
    if (replicaOn(descriptor, action.add) === undefined) this.reserve(action.add)
    if (isCopying(operator)) this.reserveCopy(action.add, bytes, [])
  }

  /** Counts a replica that is about to be added to the node. */
  reserve(node: NodeId): void {
    const index = this.hosts.indexOf(node)
    if (index !== undefined) this.loads[index]!++
  }

  /** Counts the bytes and the peers of a replica that is copied to `node`, beside `staying`. */
  reserveCopy(node: NodeId, bytes: number, staying: readonly NodeId[]): void {
    this.incoming.set(node, (this.incoming.get(node) ?? 0) + bytes)
    const index = this.hosts.indexOf(node)
    if (index !== undefined) this.peers?.replace(this.indexesOf(staying), -1, index)
  }

  /**
   * The node's replica count, scaled to a host with the average share; 0 if it is not a host. Hosts
   * that have their shares all get the same number, whatever their capacities.
   */
  scaledLoad(node: NodeId): number {
    const index = this.hosts.indexOf(node)
    if (index === undefined) return 0
    return Math.round((this.loads[index]! * this.meanShare) / Math.max(this.shares[index]!, 1e-9))
  }

  private fits(bytes: number, node: NodeId): boolean {
    return bytes <= Math.max(0, this.hosts.freeBytes(node) - (this.incoming.get(node) ?? 0))
  }

  private indexesOf(nodes: readonly NodeId[]): number[] {
    return nodes.map((node) => this.hosts.indexOf(node)).filter((index) => index !== undefined)
  }

  /** The host's load relative to its share, after adding one replica. */
  private pressure(index: number): number {
    return (this.loads[index]! + 1) / Math.max(this.shares[index]!, 1e-9)
  }
}

/** The peers among the hosts, by their indexes. */
function peersIn(shards: ShardMap, hosts: ReplicaHosts): PeerCounts {
  const peers = new PeerCounts(hosts.list.length)
  const members: number[] = []
  for (const slot of shards.slots()) {
    members.length = 0
    for (let position = 0; position < shards.replicaCountAt(slot); position++) {
      const index = hosts.indexOf(shards.nodeAt(slot, position))
      if (index !== undefined) members.push(index)
    }
    peers.addShard(members)
  }
  return peers
}

/** The widest failure domain of a node with these labels, formatted as `label=value`. */
export function domainOf(labels: Readonly<Record<string, string>>): string {
  const label = FAILURE_DOMAIN_LABELS.find((name) => name in labels)
  return label === undefined ? '' : `${label}=${labels[label]!}`
}
