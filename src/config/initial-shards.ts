/**
 * The default initial shard count. Commands that reach a shard during one Raft round share a log
 * entry, so fewer shards make each command cheaper. Four shards per initial member still spread
 * evenly, even after a few more nodes join. Shards split later as they grow.
 */
const SHARDS_PER_MEMBER = 4

export function defaultInitialShards(initialMembers: number): number {
  return SHARDS_PER_MEMBER * Math.max(1, initialMembers)
}
