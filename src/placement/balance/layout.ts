/**
 * A mutable assignment of shards to nodes, with each node's load. Initial placement and balancing
 * both operate on one. Nodes are identified by their index in the ring, and shards by their
 * position in ring order.
 *
 * Load is a replica count, compared with the node's target (see failure-domains.ts). New replicas
 * go only to nodes below their target. This is consistent hashing with bounded loads, with ε = 0
 * apart from rounding, which costs no extra moves because plans keep existing replicas in place. An
 * existing replica moves only if a node deviates from its target by more than the tolerance. The
 * gap between the two bounds is the hysteresis that makes balancing converge.
 */
import type { DiskSpace } from './disk-space.ts'
import type { DomainRule } from './domain-rule.ts'
import { FailureDomains } from './failure-domains.ts'
import type { NodeId } from '../../base/ids.ts'
import type { Ring } from '../map/ring.ts'
import type { PeerCounts } from './peer-counts.ts'
import { WorkBudget } from './slices.ts'

/** Targets are sums of fractions. A target this close to an integer is treated as that integer. */
const ROUNDING = 1e-6

export class Layout {
  readonly ring: Ring
  readonly domains: FailureDomains
  readonly targets: Float64Array
  readonly loads: Int32Array
  /** Work done on the layout since the last yield. */
  readonly effort = new WorkBudget()
  /** Nodes of each shard. */
  readonly members: number[][]
  /** The first token of each shard's range, ascending. */
  readonly starts: readonly number[]
  /** Whether the node accepts new replicas. A node that does not may still give replicas away. */
  readonly acceptsReplicas: (node: number) => boolean
  /** Undefined = every replica fits on every node. */
  space: DiskSpace | undefined
  /** Undefined = moves are chosen without regard to the scatter width. */
  peers: PeerCounts | undefined
  private readonly fill: Int32Array
  private readonly high: Int32Array
  private readonly low: Int32Array
  private replaced = 0

  /**
   * @param starts range starts, ascending
   * @param members nodes of each shard; the layout takes ownership and mutates them
   * @param tolerance allowed deviation from a node's target, as a fraction
   * @param acceptsReplicas whether a node accepts new replicas
   * @param rule the failure-domain rule, if it is enforced
   */
  constructor(
    ring: Ring,
    starts: readonly number[],
    members: number[][],
    replicas: number,
    tolerance: number,
    acceptsReplicas: (node: NodeId) => boolean = () => true,
    rule?: DomainRule,
  ) {
    this.ring = ring
    this.starts = starts
    this.members = members
    this.domains = new FailureDomains(ring.nodes, replicas, rule)
    this.targets = this.domains.targets(starts.length, replicas)
    this.loads = new Int32Array(ring.nodes.length)
    for (const nodes of members) for (const node of nodes) this.loads[node]!++
    // Replica counts are integers, so both integers adjacent to the target are always within
    // bounds.
    this.fill = Int32Array.from(this.targets, (target) => Math.ceil(target - ROUNDING))
    this.high = Int32Array.from(this.targets, (target, node) =>
      Math.max(this.fill[node]!, Math.floor(target * (1 + tolerance))),
    )
    this.low = Int32Array.from(this.targets, (target) =>
      Math.min(Math.floor(target + ROUNDING), Math.ceil(target * (1 - tolerance))),
    )
    const open = ring.nodes.map(({ id }) => acceptsReplicas(id))
    this.acceptsReplicas = (node) => open[node]!
  }

  /** Number of replicas moved so far. */
  get moves(): number {
    return this.replaced
  }

  isOverloaded(node: number): boolean {
    return this.loads[node]! > this.high[node]!
  }

  isUnderloaded(node: number): boolean {
    return this.loads[node]! < this.low[node]! && this.acceptsReplicas(node)
  }

  /** The number of replicas that the node must give away to be within bounds. */
  overload(node: number): number {
    return Math.max(0, this.loads[node]! - this.high[node]!)
  }

  /** Whether the node accepts replicas, and has the disk space for this one. */
  canReceive(shard: number, node: number): boolean {
    return this.acceptsReplicas(node) && this.space?.fits(shard, node) !== false
  }

  /** Whether the node's replica count stays within bounds after changing by `change`. */
  staysInBalance(node: number, change: -1 | 1): boolean {
    const load = this.loads[node]! + change
    return load >= this.low[node]! && load <= this.high[node]!
  }

  /** Whether the node can take one more replica without exceeding its target. */
  hasCapacity(node: number): boolean {
    return this.loads[node]! + 1 <= this.targets[node]! + ROUNDING
  }

  isAboveTarget(node: number): boolean {
    return this.loads[node]! > this.targets[node]!
  }

  /** Load divided by target, with `change` added to the load. */
  pressure(node: number, change = 0): number {
    return (this.loads[node]! + change) / Math.max(this.targets[node]!, 1e-9)
  }

  /**
   * The best node for an additional replica of `shard`: the first one clockwise that the failure
   * domains allow and that is not full. Failure domains take precedence over load: if all allowed
   * nodes are full, the least loaded is chosen. A level is relaxed, narrowest first, only if it
   * allows no node at all. Undefined if every node already has a replica.
   */
  choose(shard: number): number | undefined {
    for (let levels = this.domains.limits.length; levels >= 0; levels--) {
      const node = this.firstWithCapacity(shard, -1, levels) ?? this.leastLoaded(shard, levels)
      if (node !== undefined) return node
    }
    return undefined
  }

  /**
   * The first node clockwise from the shard's start that is not full, and that the failure domains
   * allow as a replacement for the member at `position` (−1 = in addition to all members).
   */
  firstWithCapacity(
    shard: number,
    position: number,
    levels = this.domains.limits.length,
  ): number | undefined {
    const { loads, fill } = this
    const members = this.members[shard]!
    const accepts = (node: number): boolean =>
      loads[node]! < fill[node]! &&
      this.canReceive(shard, node) &&
      this.domains.allows(members, position, node, levels)
    return this.ring.firstNode(this.starts[shard]!, accepts, this.effort)
  }

  add(shard: number, node: number): void {
    this.members[shard]!.push(node)
    this.loads[node]!++
  }

  replace(shard: number, position: number, node: number): void {
    const members = this.members[shard]!
    this.space?.move(shard, members[position]!, node)
    this.peers?.replace(members, position, node)
    this.loads[members[position]!]!--
    members[position] = node
    this.replaced++
    this.loads[node]!++
  }

  private leastLoaded(shard: number, levels: number): number | undefined {
    const members = this.members[shard]!
    this.effort.add(this.loads.length)
    let best: number | undefined
    for (let node = 0; node < this.loads.length; node++) {
      if (best !== undefined && this.pressure(node, 1) >= this.pressure(best, 1)) continue
      if (this.domains.allows(members, -1, node, levels)) best = node
    }
    return best
  }
}
