/**
 * The minimum number of live voters that a shard must keep when a replica is removed without
 * replacement.
 */
import type { NodeId } from '../../base/ids.ts'
import type { DomainRule } from '../balance/domain-rule.ts'
import type { NodeRecord } from './nodes.ts'

/**
 * Whether a voter on the node counts as live. A removed node's liveness is no longer tracked, so it
 * never does.
 */
export function countsAsLive({
  liveness,
  intent,
}: Pick<NodeRecord, 'liveness' | 'intent'>): boolean {
  return liveness === 'up' && intent !== 'removed'
}

/**
 * The required number of live voters: the replication factor, or one per live node if there are
 * fewer nodes.
 * @param replicas the replication factor
 * @param lost the node whose replica is being removed because it is lost or broken; 0 = none
 * @param rule the enforced failure-domain rule. Nodes that it forbids cannot replace the replica on
 *   `lost`, so they do not count.
 */
export function votersWanted(
  nodes: readonly NodeRecord[],
  replicas: number,
  lost: NodeId | 0 = 0,
  rule?: DomainRule,
): number {
  const available = nodes.filter((node) => node.id !== lost && countsAsLive(node))
  if (lost !== 0 && rule !== undefined) return rule.spread(available.map(({ id }) => id))
  return Math.min(replicas, available.length)
}
