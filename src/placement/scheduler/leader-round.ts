/**
 * Collects the leadership transfers of one balancing round, within its limits. A shard with a
 * running operator is skipped, because its leader is executing that operator.
 */
import type { NodeId, ReplicaId, ShardId } from '../../base/ids.ts'
import { isJointMembership, replicaOn } from '../../shard/descriptor.ts'
import type { ClusterView } from '../map/cluster-view.ts'
import type { Operator } from '../state/operator.ts'
import type { CpuLoad } from './cpu-load.ts'
import { IDLE_LOAD, LeaderLoads, type LedShard } from './leader-loads.ts'
import { unfitReplicas, type Observations } from './observations.ts'
import type { ReplicaHosts } from './replica-hosts.ts'

/** Maximum transfers of busy shards per round. Each delays clients by a few milliseconds. */
const MOVES_MAX = 16
/** Maximum transfers of idle shards per round. Clients do not notice them. */
const IDLE_MOVES_MAX = 128

export type Cause = 'evict' | 'spread' | 'gather' | 'balance'

export interface LeaderMove {
  readonly shard: ShardId
  readonly from: NodeId
  readonly to: NodeId
  readonly replica: ReplicaId
  readonly cause: Cause
}

export interface LeadersInput {
  readonly shards: ClusterView['shards']
  readonly hosts: ReplicaHosts
  readonly operators: readonly Operator[]
  readonly observations: Observations
  /**
   * Shards for which a transfer was recently requested, with their leader at that time. A transfer
   * that did not happen is probably blocked, and must not starve the others.
   */
  readonly asked?: ReadonlyMap<ShardId, { readonly from: NodeId }>
}

export class LeaderRound {
  readonly input: LeadersInput
  readonly loads: LeaderLoads
  readonly operated: ReadonlySet<ShardId>
  /** The nodes that give away load in this round. */
  readonly relieved = new Set<NodeId>()
  private readonly planned = new Map<ShardId, LeaderMove>()
  private readonly budget = { busy: MOVES_MAX, idle: IDLE_MOVES_MAX }

  constructor(input: LeadersInput) {
    const { hosts, observations, operators } = input
    const led: LedShard[] = []
    observations.shards.forEach(({ leader, load }, shard) => {
      if (leader !== 0) led.push({ shard, leader, load: load + IDLE_LOAD })
    })
    const mayLead = (node: NodeId): boolean =>
      hosts.isLive(node) && observations.nodes.get(node)?.shouldNotLead !== true
    this.input = input
    this.loads = new LeaderLoads(hosts, mayLead, led)
    this.operated = new Set(
      operators.filter(({ state }) => state === 'running').map(({ shard }) => shard),
    )
  }

  get moves(): readonly LeaderMove[] {
    return [...this.planned.values()]
  }

  /** Undefined if the shard has no known leader. */
  ledShard(shard: ShardId): LedShard | undefined {
    const { leader, load } = this.input.observations.shards.get(shard) ?? { leader: 0, load: 0 }
    return leader === 0 ? undefined : { shard, leader, load: load + IDLE_LOAD }
  }

  /** Undefined if the node has no measurement, or may not lead. */
  cpuOf(node: NodeId): CpuLoad | undefined {
    return this.loads.has(node) ? this.input.observations.nodes.get(node)?.cpuLoad : undefined
  }

  hasBudgetFor({ load }: LedShard): boolean {
    return this.budget[kindOf(load)] > 0
  }

  wasAsked({ shard }: LedShard): boolean {
    return this.input.asked?.has(shard) === true
  }

  /** Whether the shard's leader has recently ignored a request. */
  isBlocked({ shard, leader }: LedShard): boolean {
    return this.input.asked?.get(shard)?.from === leader
  }

  /** Whether an operator or an administrator decides where the shard is led. */
  isFixed({ shard }: LedShard): boolean {
    return this.operated.has(shard) || this.input.observations.shards.get(shard)!.isPinned === true
  }

  /** The nodes to which the shard's leadership can move in this round. */
  candidates({ shard, leader }: LedShard): NodeId[] {
    if (this.operated.has(shard) || this.planned.has(shard)) return []
    const descriptor = this.input.shards.byShard(shard)
    if (descriptor === undefined || isJointMembership(descriptor)) return []
    const unfit = unfitReplicas(this.input.observations, shard)
    return descriptor.replicas
      .filter(({ role, replica }) => role === 'voter' && !unfit.includes(replica))
      .map(({ node }) => node)
      .filter((node) => node !== leader && this.loads.has(node))
  }

  /** @param to one of the shard's `candidates` */
  move({ shard, leader: from, load }: LedShard, to: NodeId, cause: Cause): void {
    const { replica } = replicaOn(this.input.shards.byShard(shard)!, to)!
    this.loads.move(load, from, to)
    this.budget[kindOf(load)]--
    this.planned.set(shard, { shard, from, to, replica, cause })
    if (cause === 'spread' || load > IDLE_LOAD) this.relieved.add(from)
  }
}

function kindOf(load: number): 'busy' | 'idle' {
  return load > IDLE_LOAD ? 'busy' : 'idle'
}
