/**
 * Selects the node for a new replica: the least loaded host, relative to its share, that the
 * failure domains allow. The enforced rule is never relaxed. Without one, a level is relaxed,
 * narrowest first, only if no host at all satisfies it. It is never relaxed because the suitable
 * hosts are full or busy, since a misplaced replica would have to move again.
 */
import { assert } from '../../base/assert.ts'
import type { NodeId } from '../../base/ids.ts'
import { FAILURE_DOMAIN_LABELS } from '../balance/domain-rule.ts'
import { replicaOn } from '../../shard/descriptor.ts'
import type { ShardMap } from '../map/shard-map.ts'
import type { Operator } from '../state/operator.ts'
import type { ReplicaHosts } from './replica-hosts.ts'

/** Factor of its share up to which a host is filled when a better host is merely busy. */
const SHARE_TOLERANCE = 1.05

export type Target =
  | { readonly kind: 'node'; readonly node: NodeId }
  /** A suitable host exists, but is at its limit of incoming snapshots. */
  | { readonly kind: 'busy' }
  /**
   * `domain`, such as `zone=a`, is the failure domain that lacks an available host; empty if there
   * is none.
   */
  | { readonly kind: 'none'; readonly domain: string }

/** Why a specific node cannot accept a replica. */
interface Obstacle {
  readonly code: 'NODE_DOWN' | 'NO_TARGET' | 'SHARED_DOMAIN'
  readonly detail: string
}

export class TargetSelector {
  private readonly hosts: ReplicaHosts
  private readonly shares: Float64Array
  private readonly loads: Int32Array
  private readonly mayReceive: (node: NodeId) => boolean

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
    this.mayReceive = mayReceive
  }

  /**
   * @param staying nodes of the shard's replicas that remain
   * @param excluded nodes that have or had a replica of the shard, and so cannot be chosen
   * @param policy `strict`: satisfy every failure-domain level; `preferWaiting`: wait for a busy
   *   host instead of filling another beyond its share
   */
  choose(
    staying: readonly NodeId[],
    excluded: readonly NodeId[],
    policy: { readonly strict: boolean; readonly preferWaiting: boolean },
  ): Target {
    const { list, domains, rule } = this.hosts
    const indexes = this.indexesOf(staying)
    const least = policy.strict || rule !== undefined ? domains.limits.length : 0
    for (let levels = domains.limits.length; levels >= least; levels--) {
      let best = -1
      let closed = -1
      let isBusy = false
      for (let index = 0; index < list.length; index++) {
        const { id } = list[index]!
        if (excluded.includes(id) || !domains.allows(indexes, -1, index, levels)) continue
        // Unlike `domains`, the rule also counts replicas on nodes that are down or draining.
        if (rule?.conflict(staying, id) !== undefined) continue
        if (!this.hosts.acceptsReplicas(id)) closed = index
        else if (!this.mayReceive(id)) isBusy = true
        else if (best < 0 || this.pressure(index) < this.pressure(best)) best = index
      }
      const isFull = best >= 0 && this.loads[best]! >= this.shares[best]! * SHARE_TOLERANCE
      if (policy.preferWaiting && isBusy && isFull) return { kind: 'busy' }
      if (best >= 0) return { kind: 'node', node: list[best]!.id }
      if (isBusy) return { kind: 'busy' }
      if (closed >= 0) return { kind: 'none', domain: domainOf(list[closed]!.labels) }
    }
    return { kind: 'none', domain: '' }
  }

  /** Why `node` cannot hold a replica alongside those on `staying`; undefined if it can. */
  obstacle(staying: readonly NodeId[], node: NodeId): Obstacle | undefined {
    const { domains, list, rule } = this.hosts
    const index = this.hosts.indexOf(node)
    if (index === undefined || !this.hosts.acceptsReplicas(node))
      return { code: 'NODE_DOWN', detail: `${node}` }
    if (rule !== undefined) {
      const level = rule.conflict(staying, node)
      return level && { code: 'SHARED_DOMAIN', detail: level.label }
    }
    const indexes = this.indexesOf(staying)
    for (let levels = domains.limits.length; levels >= 0; levels--) {
      if (domains.allows(indexes, -1, index, levels)) return undefined
      // A narrower level is enforced only if some host satisfies it.
      const better = list.find((_, other) => domains.allows(indexes, -1, other, levels))
      if (better !== undefined) return { code: 'NO_TARGET', detail: domainOf(better.labels) }
    }
    return undefined
  }

  /** Adjusts the loads as if the running operator had completed. */
  projectOperator({ shard, action }: Operator, shards: ShardMap): void {
    const descriptor = shards.byShard(shard)
    if (action.kind !== 'replace' || descriptor === undefined) return
    const leaving = descriptor.replicas.find(({ replica }) => replica === action.remove)
    const index = leaving && this.hosts.indexOf(leaving.node)
    if (index !== undefined) this.loads[index]!--
    if (action.add !== 0 && replicaOn(descriptor, action.add) === undefined)
      this.reserve(action.add)
  }

  /** Counts a replica that is about to be added to the node. */
  reserve(node: NodeId): void {
    const index = this.hosts.indexOf(node)
    if (index !== undefined) this.loads[index]!++
  }

  private indexesOf(nodes: readonly NodeId[]): number[] {
    return nodes.map((node) => this.hosts.indexOf(node)).filter((index) => index !== undefined)
  }

  /** The host's load relative to its share, after adding one replica. */
  private pressure(index: number): number {
    return (this.loads[index]! + 1) / Math.max(this.shares[index]!, 1e-9)
  }
}

/** The widest failure domain of a node with these labels, formatted as `label=value`. */
export function domainOf(labels: Readonly<Record<string, string>>): string {
  const label = FAILURE_DOMAIN_LABELS.find((name) => name in labels)
  return label === undefined ? '' : `${label}=${labels[label]!}`
}
