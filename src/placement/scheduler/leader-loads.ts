/** The request load that each node leads, as the transfers of one balancing round change it. */
import type { NodeId, ShardId } from '../../base/ids.ts'
import { addTo } from '../../base/maps.ts'
import type { ReplicaHosts } from './replica-hosts.ts'

/** Base load of every shard, in requests per second, which accounts for its heartbeats. */
export const IDLE_LOAD = 1
/** A node counts as balanced while its load is within this factor of its share. */
const TOLERANCE = 1.1
/**
 * Factor by which a shard's load is overestimated at the destination. Load figures are noisy, and
 * without this margin a few busy shards would move back and forth indefinitely.
 */
export const HYSTERESIS = 1.5

export interface LedShard {
  readonly shard: ShardId
  readonly leader: NodeId
  /** Requests per second, including `IDLE_LOAD`. */
  readonly load: number
}

/** The load and the relative weight of a node, or of a failure domain. */
interface Total {
  load: number
  capacity: number
}

export class LeaderLoads {
  /** For each node that is eligible to lead: its own total, then its domains', the widest first. */
  private readonly totals = new Map<NodeId, readonly Total[]>()
  private readonly cluster: Total = { load: 0, capacity: 0 }
  private readonly led = new Map<NodeId, LedShard[]>()

  constructor(hosts: ReplicaHosts, mayLead: (node: NodeId) => boolean, shards: Iterable<LedShard>) {
    const levels = hosts.domains.limits.map((): Total[] => [])
    hosts.list.forEach(({ id, capacity }, index) => {
      if (!mayLead(id)) return
      const domains = levels.map((level, at) => {
        return (level[hosts.domains.domainOf(index, at)] ??= { load: 0, capacity: 0 })
      })
      for (const total of [this.cluster, ...domains]) total.capacity += capacity
      this.totals.set(id, [{ load: 0, capacity }, ...domains])
    })
    for (const shard of shards) {
      addTo(this.led, shard.leader, shard)
      this.add(shard.leader, shard.load)
      this.cluster.load += shard.load
    }
  }

  /** Whether the node is eligible to lead. */
  has(node: NodeId): boolean {
    return this.totals.has(node)
  }

  loadOf(node: NodeId): number {
    return this.totals.get(node)![0]!.load
  }

  /** The shards led by ineligible nodes, by node. */
  misplaced(): (readonly [NodeId, readonly LedShard[]])[] {
    return [...this.led].filter(([node]) => !this.has(node)).sort(([a], [b]) => a - b)
  }

  overloaded(): NodeId[] {
    return [...this.totals.keys()]
      .filter((node) => this.isOverloaded(node))
      .sort((a, b) => this.pressure(b) - this.pressure(a) || a - b)
  }

  isOverloaded(node: NodeId): boolean {
    return this.exceedsShare(this.totals.get(node)![0]!)
  }

  /** Whether the node or one of its failure domains is overloaded. */
  isCrowded(node: NodeId): boolean {
    return this.totals.get(node)?.some((total) => this.exceedsShare(total)) === true
  }

  /** The shards that the node led at the start of the round. */
  largestFirst(node: NodeId): readonly LedShard[] {
    return (this.led.get(node) ?? []).toSorted((a, b) => b.load - a.load || a.shard - b.shard)
  }

  /** The node with the lowest load after taking this much more. Ties go to the emptier domain. */
  leastLoaded(nodes: readonly NodeId[], load: number): NodeId | undefined {
    const compare = (a: NodeId, b: NodeId): number => {
      const others = this.totals.get(b)!
      for (const [level, total] of this.totals.get(a)!.entries()) {
        const difference = pressureOf(total, load) - pressureOf(others[level]!, load)
        if (difference !== 0) return difference
      }
      return a - b
    }
    return nodes.toSorted(compare)[0]
  }

  /**
   * Whether the destination's load after the transfer is clearly below the source's load before it.
   */
  helps(load: number, from: NodeId, to: NodeId): boolean {
    return this.pressure(to, load * HYSTERESIS) < this.pressure(from)
  }

  /** Whether the transfer relieves an overloaded domain, at no cost to nodes or wider domains. */
  helpsDomains(load: number, from: NodeId, to: NodeId): boolean {
    const sources = this.totals.get(from)!
    const targets = this.totals.get(to)!
    for (let level = 0; level < sources.length; level++) {
      const source = sources[level]!
      const target = targets[level]!
      if (target === source) continue
      if (pressureOf(target, load) > pressureOf(source)) return false
      if (level === 0 || !this.exceedsShare(source)) continue
      if (pressureOf(target, load * HYSTERESIS) < pressureOf(source)) return true
    }
    return false
  }

  move(load: number, from: NodeId, to: NodeId): void {
    this.add(from, -load)
    this.add(to, load)
  }

  private add(node: NodeId, load: number): void {
    for (const total of this.totals.get(node) ?? []) total.load += load
  }

  private exceedsShare(total: Total): boolean {
    return pressureOf(total) > pressureOf(this.cluster) * TOLERANCE
  }

  private pressure(node: NodeId, change = 0): number {
    return pressureOf(this.totals.get(node)![0]!, change)
  }
}

/** The load plus `change`, relative to the capacity. */
function pressureOf({ load, capacity }: Total, change = 0): number {
  return (load + change) / capacity
}
