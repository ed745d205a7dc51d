/** Chooses the node that campaigns first in each initial shard. */
import type { NodeId, ShardId } from '../../../base/ids.ts'
import { addTo } from '../../../base/maps.ts'
import { GATHERED_SHARDS_MAX, replicaSetKey } from '../../../placement/state/replica-sets.ts'
import type { Descriptor } from '../../../shard/descriptor.ts'

/**
 * The bootstrap spreads the first replicas of the descriptors evenly. A gathered replica set takes
 * that of its first shard.
 * @param descriptors in token order
 */
export function initialLeaders(
  descriptors: readonly Descriptor[],
  gathers: boolean,
): ReadonlyMap<ShardId, NodeId> {
  const sets = new Map<number, Descriptor[]>()
  for (const descriptor of descriptors) {
    addTo(sets, replicaSetKey(descriptor.replicas.map(({ node }) => node)), descriptor)
  }
  const leaders = new Map<ShardId, NodeId>()
  for (const set of sets.values()) {
    const isGathered = gathers && set.length <= GATHERED_SHARDS_MAX
    for (const own of set) leaders.set(own.shard, (isGathered ? set[0]! : own).replicas[0]!.node)
  }
  return leaders
}
