/**
 * Leader balancing: chooses leadership transfers that spread request load across nodes. Leaders
 * first move off broken replicas, and off nodes that are draining or should not lead. A shard with
 * a running operator is skipped, because its leader is executing that operator.
 */
import type { NodeId, ReplicaId, ShardId } from '../../base/ids.ts'
import { addTo } from '../../base/maps.ts'
import { isJointMembership, replicaOn, type Descriptor } from '../../shard/descriptor.ts'
import type { Operator } from '../state/operator.ts'
import type { ClusterView } from '../map/cluster-view.ts'
import type { ReplicaHosts } from './replica-hosts.ts'
import { unfitReplicas, type Observations } from './observations.ts'

export interface LeaderMove {
  readonly shard: ShardId
  readonly from: NodeId
  readonly to: NodeId
  readonly replica: ReplicaId
  /** Whether the leader is broken or its node should not lead; false = the move only balances. */
  readonly mustLeave: boolean
}

/** Base load of every shard, in requests per second, which accounts for its heartbeats. */
const IDLE_LOAD = 1
/** A node counts as balanced while its load is within this factor of its share. */
const TOLERANCE = 1.1
/**
 * Factor by which a shard's load is overestimated at the destination. Load figures are noisy, and
 * without this margin a few busy shards would move back and forth indefinitely.
 */
const HYSTERESIS = 1.5
/** Maximum transfers of busy shards per round. Each delays clients by a few milliseconds. */
const MOVES_MAX = 16
/**
 * Maximum transfers of idle shards per round. Clients do not notice them, and there may be
 * thousands.
 */
const IDLE_MOVES_MAX = 128

export interface LeadersInput {
  readonly shards: ClusterView['shards']
  readonly hosts: ReplicaHosts
  readonly operators: readonly Operator[]
  readonly observations: Observations
  /**
   * Shards for which a transfer was recently requested. A transfer that did not happen is probably
   * blocked, and must not starve the others.
   */
  readonly asked?: ReadonlySet<ShardId>
}

/** The nodes that are eligible to lead. */
function ableToLead(hosts: ReplicaHosts, { nodes }: Observations): ReplicaHosts['list'] {
  return hosts.list.filter(({ id }) => {
    return (
      hosts.indexOf(id) !== undefined && hosts.isLive(id) && nodes.get(id)?.shouldNotLead !== true
    )
  })
}

/**
 * The most useful transfers right now. Each reduces the imbalance of two nodes, so balancing
 * converges.
 */
export function leaderMoves(input: LeadersInput): readonly LeaderMove[] {
  const { shards, hosts, observations, asked = new Set() } = input
  const leading = new LeaderLoads(ableToLead(hosts, observations))
  const busy = new Set(
    input.operators.filter(({ state }) => state === 'running').map(({ shard }) => shard),
  )
  for (const [shard, { leader, load }] of observations.shards) {
    if (leader !== 0) leading.add(shard, leader, load + IDLE_LOAD)
  }
  const isBroken = (shard: ShardId, node: NodeId): boolean => {
    const broken = observations.broken.get(shard)
    const descriptor = broken && shards.byShard(shard)
    const place = descriptor && replicaOn(descriptor, node)
    return place !== undefined && broken!.includes(place.replica)
  }
  const moves: LeaderMove[] = []
  const budget = { busy: MOVES_MAX, idle: IDLE_MOVES_MAX }
  const kindOf = (load: number): keyof typeof budget => (load > IDLE_LOAD ? 'busy' : 'idle')
  const move = (shard: ShardId, from: NodeId, load: number, mustLeave: boolean): boolean => {
    const descriptor = busy.has(shard) ? undefined : shards.byShard(shard)
    if (descriptor === undefined || isJointMembership(descriptor)) return false
    const to = successorOf(descriptor, from, load, unfitReplicas(observations, shard), leading)
    if (to === undefined || !(mustLeave || leading.helps(load, from, to.node))) return false
    leading.move(load, from, to.node)
    budget[kindOf(load)]--
    moves.push({ shard, from, to: to.node, replica: to.replica, mustLeave })
    return true
  }
  for (const shard of observations.broken.keys()) {
    const { leader, load } = observations.shards.get(shard) ?? { leader: 0, load: 0 }
    if (leader !== 0 && isBroken(shard, leader)) move(shard, leader, load + IDLE_LOAD, true)
  }
  for (const [node, led] of leading.misplaced()) {
    // The node may be unreachable only from placement. If it really cannot lead, its followers will
    // elect another leader.
    if (hosts.indexOf(node) !== undefined && !hosts.isLive(node)) continue
    const [again, first] = [true, false].map((was) => {
      return led.filter(({ shard }) => asked.has(shard) === was)
    })
    for (const { shard, load } of [...first!, ...again!]) {
      if (budget[kindOf(load)] > 0) move(shard, node, load, true)
    }
  }
  for (const node of leading.overloaded()) {
    for (const { shard, load } of leading.largestFirst(node)) {
      if (!leading.isOverloaded(node)) break
      if (budget[kindOf(load)] > 0 && !asked.has(shard)) move(shard, node, load, false)
    }
  }
  return moves
}

/** Of the voters eligible to lead, the one with the lowest load after taking this shard. */
function successorOf(
  { replicas }: Descriptor,
  from: NodeId,
  load: number,
  broken: readonly ReplicaId[],
  leading: LeaderLoads,
): Descriptor['replicas'][number] | undefined {
  return replicas
    .filter(({ role, node, replica }) => {
      return role === 'voter' && node !== from && leading.has(node) && !broken.includes(replica)
    })
    .sort(
      (a, b) => leading.pressure(a.node, load) - leading.pressure(b.node, load) || a.node - b.node,
    )[0]
}

interface LedShard {
  readonly shard: ShardId
  readonly load: number
}

/** Leader load per node. */
class LeaderLoads {
  /** Relative weight of each node that is eligible to lead. */
  private readonly capacities: ReadonlyMap<NodeId, number>
  private readonly capacity: number
  private readonly loads = new Map<NodeId, number>()
  private readonly led = new Map<NodeId, LedShard[]>()
  private total = 0

  constructor(nodes: ReplicaHosts['list']) {
    this.capacities = new Map(nodes.map(({ id, capacity }) => [id, capacity]))
    this.capacity = [...this.capacities.values()].reduce((sum, capacity) => sum + capacity, 0)
  }

  has(node: NodeId): boolean {
    return this.capacities.has(node)
  }

  add(shard: ShardId, node: NodeId, load: number): void {
    addTo(this.led, node, { shard, load })
    this.loads.set(node, (this.loads.get(node) ?? 0) + load)
    this.total += load
  }

  /** The shards led by ineligible nodes, by node. */
  misplaced(): (readonly [NodeId, readonly LedShard[]])[] {
    return [...this.led].filter(([node]) => !this.has(node)).sort(([a], [b]) => a - b)
  }

  overloaded(): NodeId[] {
    return [...this.capacities.keys()]
      .filter((node) => this.isOverloaded(node))
      .sort((a, b) => this.pressure(b) - this.pressure(a) || a - b)
  }

  isOverloaded(node: NodeId): boolean {
    return this.pressure(node) > (this.total / this.capacity) * TOLERANCE
  }

  largestFirst(node: NodeId): readonly LedShard[] {
    return [...(this.led.get(node) ?? [])].sort((a, b) => b.load - a.load || a.shard - b.shard)
  }

  /** The node's load plus `change`, relative to its capacity. */
  pressure(node: NodeId, change = 0): number {
    return ((this.loads.get(node) ?? 0) + change) / this.capacities.get(node)!
  }

  /**
   * Whether the destination's load after the transfer is clearly below the source's load before it.
   */
  helps(load: number, from: NodeId, to: NodeId): boolean {
    return this.pressure(to, load * HYSTERESIS) < this.pressure(from)
  }

  move(load: number, from: NodeId, to: NodeId): void {
    this.loads.set(from, this.loads.get(from)! - load)
    this.loads.set(to, (this.loads.get(to) ?? 0) + load)
  }
}
