/**
 * A shard count at which every node has several shards. Development clusters use it, so that
 * applications meet cross-shard transactions. It is also the default of the releases before cluster
 * version 12, and so of a cluster that bootstraps with such a member.
 */
const SHARDS_PER_MEMBER = 4

export function severalShardsEach(initialMembers: number): number {
  return SHARDS_PER_MEMBER * Math.max(1, initialMembers)
}
