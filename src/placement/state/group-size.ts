/** The target number of voters in the placement group, and the rule for where they may be. */
import { hasRule } from './version-rules.ts'
import { DomainRule, FAILURE_DOMAIN_LABELS } from '../balance/domain-rule.ts'
import type { ClusterView } from '../map/cluster-view.ts'
import { isBeingReplaced, type NodeRecord } from './nodes.ts'

const FIVE = 5
const THREE = 3

/**
 * Five if there are five failure domains, or five hosts and at least five replicas per shard, so
 * that placement survives what the shards survive. Otherwise three, or one if there are fewer than
 * three nodes. Nodes that are down still count, so that the group does not resize with every
 * outage.
 * @param replicas the replication factor
 */
export function groupSize(
  view: Pick<ClusterView, 'nodes' | 'clusterVersion' | 'placement'>,
  replicas: number,
): number {
  const members = view.nodes().filter(({ intent }) => intent === 'member')
  // While the nodes of a host are replaced one by one, both hosts have members.
  const mayGrow = !view.nodes().some(isBeingReplaced)
  const voters = view.placement?.replicas.filter(({ role }) => role === 'voter').length ?? 0
  if (!mayGrow && voters <= THREE) return members.length >= THREE ? THREE : 1
  if (domainCount(members) >= FIVE) return FIVE
  if (replicas >= FIVE && hasRule(view.clusterVersion, 'followsReplicationFactor')) {
    const hosts = DomainRule.of(members, FIVE)?.capacity ?? members.length
    if (hosts >= FIVE) return FIVE
  }
  return members.length >= THREE ? THREE : 1
}

/**
 * The part of a rule for `groupSize` replicas that binds the placement group. An administrator does
 * not choose the group's size, so on two hosts its three members may share.
 */
export function groupRule(rule: DomainRule | undefined): DomainRule | undefined {
  return rule !== undefined && rule.capacity >= THREE ? rule : undefined
}

/**
 * Counts domains at the widest level in use. If no node has a domain label, each node is its own
 * domain.
 */
function domainCount(nodes: readonly Pick<NodeRecord, 'labels'>[]): number {
  const widest = FAILURE_DOMAIN_LABELS.find((name) => nodes.some(({ labels }) => name in labels))
  return widest === undefined
    ? nodes.length
    : new Set(nodes.map(({ labels }) => labels[widest] ?? '')).size
}
