/**
 * The placement group at bootstrap: which initial members are its voters, and its first descriptor.
 */
import { replicaId, PLACEMENT_SHARD, type NodeId } from '../../base/ids.ts'
import type { Descriptor } from '../../shard/descriptor.ts'

/**
 * The first five members if there are at least five, otherwise the first three, or only the first
 * if there are fewer than three.
 */
export function initialVotersOf<Member>(members: readonly Member[]): readonly Member[] {
  const count = members.length >= 5 ? 5 : members.length >= 3 ? 3 : 1
  return members.slice(0, count)
}

/**
 * The placement group's initial descriptor. The group owns no tokens. Each initial voter must
 * derive the descriptor before contacting the others, so its replica id equals its node id. Later
 * members get higher ids, as in any shard.
 */
export function initialGroup(clusterId: string, voters: readonly NodeId[]): Descriptor {
  return {
    shard: PLACEMENT_SHARD,
    range: { start: 0, end: 0 },
    epoch: { config: 1, range: 1 },
    replicas: voters.map((node) => ({ replica: replicaId(node), node, role: 'voter' })),
    incarnation: clusterId,
    nextReplica: Math.max(0, ...voters) + 1,
    settled: true,
  }
}
