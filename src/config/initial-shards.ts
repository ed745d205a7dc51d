/**
 * The default initial shard count. Commands that reach a shard during one Raft round share a log
 * entry, so fewer shards make each command cheaper. Four shards per initial member still spread
 * evenly, even after a few more nodes join. Shards split later as they grow.
 */
const SHARDS_PER_FOUNDER = 4

export function defaultInitialShards(founders: number): number {
  return SHARDS_PER_FOUNDER * Math.max(1, founders)
}
