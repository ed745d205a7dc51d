/** The replicas that shards must gain or lose to reach a replication factor. */
import type { ShardId } from '../../base/ids.ts'
import type { ShardMap } from '../map/shard-map.ts'

/**
 * The shard of each replica that is still to be added or removed. A shard in the middle of a
 * membership change is listed at least once.
 */
export function shardsToResize(shards: ShardMap, replicas: number): ShardId[] {
  const left: ShardId[] = []
  for (const { shard, replicas: places, settled } of shards.descriptors()) {
    const voters = places.filter(({ role }) => role === 'voter').length
    const steps = Math.max(Math.abs(voters - replicas), settled ? 0 : 1)
    for (let step = 0; step < steps; step++) left.push(shard)
  }
  return left
}
