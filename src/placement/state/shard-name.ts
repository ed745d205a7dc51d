/** How messages refer to a shard. Administrators know shard 0 only as the placement group. */
import { PLACEMENT_SHARD, type ShardId } from '../../base/ids.ts'

export function shardName(shard: ShardId): string {
  return shard === PLACEMENT_SHARD ? 'the placement group' : `shard ${shard}`
}

/** Maximum number of shards that `shardsText` lists. */
const LISTED_SHARDS_MAX = 5

/** For example `shards 1, 2, 3, 4, 5 and 7 more`. */
export function shardsText(shards: readonly ShardId[]): string {
  const ids = shards.filter((shard) => shard !== PLACEMENT_SHARD).sort((a, b) => a - b)
  const parts: string[] = []
  if (ids.length > 0) {
    const listed = ids.slice(0, LISTED_SHARDS_MAX).join(', ')
    parts.push(`${ids.length === 1 ? 'shard' : 'shards'} ${listed}`)
  }
  if (ids.length > LISTED_SHARDS_MAX) parts.push(`${ids.length - LISTED_SHARDS_MAX} more`)
  if (ids.length < shards.length) parts.push(shardName(PLACEMENT_SHARD))
  return parts.join(' and ')
}
