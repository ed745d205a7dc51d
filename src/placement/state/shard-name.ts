/** How messages refer to a shard. Administrators know shard 0 only as the placement group. */
import { PLACEMENT_SHARD, type ShardId } from '../../base/ids.ts'

export function shardName(shard: ShardId): string {
  return shard === PLACEMENT_SHARD ? 'the placement group' : `shard ${shard}`
}
