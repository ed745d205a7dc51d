/**
 * What administrators are told about the failure-domain rule: the shards that violate it, and those
 * whose repair it blocks.
 */
import type { NodeId, ShardId } from '../../base/ids.ts'
import { addTo } from '../../base/maps.ts'
import type { Descriptor } from '../../shard/descriptor.ts'
import type { DomainRule } from '../balance/domain-rule.ts'
import type { ClusterView } from '../map/cluster-view.ts'
import { clusterRule, enforcedRule } from '../state/enforced-rule.ts'
import { groupRule, groupSize } from '../state/group-size.ts'
import { NOTHING_OBSERVED } from './observations.ts'
import { ReplicaHosts } from './replica-hosts.ts'

/** Shards by the label concerned, such as `host`. Shard 0 is the placement group. */
export type ShardsByLabel = ReadonlyMap<string, readonly ShardId[]>

/**
 * The shards with more replicas in one domain than the rule permits, even if sharing is allowed.
 */
export function sharedDomains(view: ClusterView, replicas: number): ShardsByLabel {
  const found = new Map<string, ShardId[]>()
  const check = (descriptors: Iterable<Descriptor>, rule: DomainRule | undefined): void => {
    if (rule === undefined) return
    for (const descriptor of descriptors) {
      const voters = nextVoters(descriptor)
      const label = rule.violation(voters)?.label
      // The limits of zones and racks have no room for surplus replicas that await their removal.
      const isSurplus = voters.length > rule.wanted && rule.spread(voters) === rule.wanted
      if (label === 'host' || !isSurplus) recordShard(found, label, descriptor.shard)
    }
  }
  check(groupOf(view), groupRule(clusterRule(view, groupSize(view, replicas))))
  check(view.shards.descriptors(), clusterRule(view, replicas))
  return found
}

/** The shards that lack a replica, and for which only the rule forbids the available nodes. */
export function blockedRepairs(view: ClusterView, replicas: number): ShardsByLabel {
  const found = new Map<string, ShardId[]>()
  const check = (all: Iterable<Descriptor>, size: number, rule: DomainRule | undefined): void => {
    if (rule === undefined) return
    const hosts = new ReplicaHosts(view.nodes(), NOTHING_OBSERVED, size, rule)
    for (const descriptor of all) {
      const kept = nextVoters(descriptor).filter((node) => !hosts.hasLost(node))
      if (kept.length < size) recordShard(found, hosts.blockingLabel(kept), descriptor.shard)
    }
  }
  const size = groupSize(view, replicas)
  check(groupOf(view), size, groupRule(enforcedRule(view, size)))
  check(view.shards.descriptors(), replicas, enforcedRule(view, replicas))
  return found
}

/** The nodes of the voters; during joint consensus, those of the incoming configuration. */
export function nextVoters({ replicas }: Descriptor): NodeId[] {
  return replicas
    .filter(({ role }) => role === 'voter' || role === 'incoming')
    .map(({ node }) => node)
}

function groupOf({ placement }: ClusterView): readonly Descriptor[] {
  return placement === undefined ? [] : [placement]
}

/** Adds the shard under `label`, if there is one. */
export function recordShard(
  found: Map<string, ShardId[]>,
  label: string | undefined,
  shard: ShardId,
): void {
  if (label !== undefined) addTo(found, label, shard)
}
