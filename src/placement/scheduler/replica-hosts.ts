/**
 * Classifies the nodes for one scheduling round: whether a node's replicas are lost, must move or
 * may stay, and whether it accepts new ones. A _host_ here is a node that is eligible to hold
 * replicas. Unless the failure-domain rule is enforced, the limits (failure-domains.ts) are
 * computed from all hosts, including those that temporarily accept no new replicas.
 */
import type { NodeId, Timestamp } from '../../base/ids.ts'
import { DomainRoom, type DomainRule } from '../balance/domain-rule.ts'
import { FailureDomains } from '../balance/failure-domains.ts'
import { isLost } from '../state/lost-shards.ts'
import { hasLabels, mayHoldReplicas, type NodeRecord } from '../state/nodes.ts'
import type { Observations } from './observations.ts'

export class ReplicaHosts {
  /**
   * The hosts, sorted by id. `domains` and all load arrays refer to a host by its index in this
   * list.
   */
  readonly list: readonly NodeRecord[]
  readonly domains: FailureDomains
  /** Achievable replication factor: at most one replica per host. */
  readonly wanted: number
  /** The enforced failure-domain rule; undefined = distinct domains are only preferred. */
  readonly rule: DomainRule | undefined
  private readonly room: DomainRoom | undefined
  private readonly indexes = new Map<NodeId, number>()
  private readonly successors = new Map<NodeId, NodeId>()
  private readonly records: ReadonlyMap<NodeId, NodeRecord>
  private readonly observations: Pick<Observations, 'nodes' | 'maintenance'>

  /** @param replicas the configured replication factor */
  constructor(
    nodes: readonly NodeRecord[],
    observations: Pick<Observations, 'nodes' | 'maintenance'>,
    replicas: number,
    rule: DomainRule | undefined,
  ) {
    this.records = new Map(nodes.map((node) => [node.id, node]))
    this.observations = observations
    this.list = nodes.filter((node) => mayHoldReplicas(node) && !this.hasDeadDisk(node.id))
    this.list.forEach(({ id }, index) => this.indexes.set(id, index))
    for (const { id, intent, successor } of nodes)
      if (successor && intent === 'draining') this.successors.set(id, successor)
    this.domains = new FailureDomains(this.list, replicas, rule)
    this.rule = rule
    this.room = rule && new DomainRoom(rule, [...this.indexes.keys()])
    this.wanted = Math.min(replicas, this.list.length)
  }

  /** The node's index in `list`; undefined if it is not a host. */
  indexOf(node: NodeId): number | undefined {
    return this.indexes.get(node)
  }

  /** See `DomainRoom.blockingLabel`. */
  blockingLabel(members: readonly NodeId[]): string | undefined {
    return this.room?.blockingLabel(members)
  }

  /** Whether the node's replicas count as lost. */
  hasLost(node: NodeId): boolean {
    return isLost(this.records.get(node)) || this.hasDeadDisk(node)
  }

  /** Whether a voter on the node is currently available. */
  isLive(node: NodeId): boolean {
    return this.records.get(node)?.liveness === 'up' && !this.hasLost(node)
  }

  isDraining(node: NodeId): boolean {
    return this.records.get(node)?.intent === 'draining'
  }

  /** The node that is to get all replicas of this one; undefined if none has joined. */
  successorOf(node: NodeId): NodeId | undefined {
    return this.successors.get(node)
  }

  /** Whether the node is receiving the replicas of one that it replaces. */
  isSuccessor(node: NodeId | 0): boolean {
    return [...this.successors.values()].some((successor) => successor === node)
  }

  get hasSuccessors(): boolean {
    return this.successors.size > 0
  }

  get hasDraining(): boolean {
    return [...this.records.values()].some(({ intent }) => intent === 'draining')
  }

  /** Whether the node has been permanently removed, or is unknown. */
  isRemoved(node: NodeId): boolean {
    return (this.records.get(node)?.intent ?? 'removed') === 'removed'
  }

  /** Whether the node currently accepts new replicas. */
  acceptsReplicas(node: NodeId): boolean {
    const isFull = (this.observations.nodes.get(node)?.disk ?? 'good') !== 'good'
    return this.indexes.has(node) && this.isLive(node) && !isFull
  }

  /** The bytes that the node can receive; `Infinity` if it has not reported its disk. */
  freeBytes(node: NodeId): number {
    return this.observations.nodes.get(node)?.freeBytes ?? Infinity
  }

  /** Whether the node is a member in an active maintenance window, and so is expected to return. */
  isInMaintenance(node: NodeId, now: Timestamp): boolean {
    const record = this.records.get(node)
    if (record?.intent !== 'member') return false
    return this.observations.maintenance.some(
      ({ until, labels }) => until > now && hasLabels(record.labels, labels),
    )
  }

  /**
   * A string that changes when the hosts, their capacities, their acceptance of replicas or the
   * limits change.
   */
  fingerprint(): string {
    const hosts = this.list.map(
      ({ id, capacity }) => `${id}${this.acceptsReplicas(id) ? '+' : '-'}${capacity}`,
    )
    return [...hosts, this.wanted, ...this.domains.limits].join(' ')
  }

  private hasDeadDisk(node: NodeId): boolean {
    return this.observations.nodes.get(node)?.disk === 'dead'
  }
}
