/** The target number of voters in the placement group. */
import { FAILURE_DOMAIN_LABELS } from '../balance/failure-domains.ts'
import type { NodeRecord } from './nodes.ts'

const FIVE = 5
const THREE = 3

/**
 * Five if there are at least five failure domains, otherwise three, or one if there are fewer than
 * three nodes. Nodes that are down still count, so that the group does not resize with every
 * outage.
 */
export function groupSize(nodes: readonly Pick<NodeRecord, 'intent' | 'labels'>[]): number {
  const members = nodes.filter(({ intent }) => intent === 'member')
  const domains = domainCount(members)
  return domains >= FIVE ? FIVE : members.length >= THREE ? THREE : 1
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
