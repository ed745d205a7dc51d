/** Chooses the replicas that take over from a leader whose node has failed or should not lead. */
import { PLACEMENT_SHARD, type NodeId, type ReplicaId } from '../../../base/ids.ts'
import { addTo } from '../../../base/maps.ts'
import {
  GATHERED_SHARDS_MAX,
  replicaSetKey,
  successorIn,
} from '../../../placement/state/replica-sets.ts'
import type { Replica } from './replica.ts'

/**
 * For groups that one node leads: the successor of each, which is the same node for all shards of a
 * replica set. Omits the placement group, sets that stay spread, and groups without a candidate.
 */
export function commonSuccessors(
  replicas: readonly Replica[],
  mayLead: (node: NodeId) => boolean,
): Map<Replica, ReplicaId> {
  const sets = new Map<number, Replica[]>()
  for (const replica of replicas) {
    if (replica.shard !== PLACEMENT_SHARD) addTo(sets, replicaSetKey(voterNodes(replica)), replica)
  }
  const successors = new Map<Replica, ReplicaId>()
  for (const [key, set] of sets) {
    if (set.length > GATHERED_SHARDS_MAX) continue
    for (const replica of set) {
      const { leader, confState } = replica.raft
      const others = voterNodes(replica).filter((node) => node !== replica.nodeOf(leader))
      const node = successorIn(key, others.filter(mayLead))
      const successor = confState.voters.find((id) => replica.nodeOf(id) === node)
      if (node !== undefined && successor !== undefined) successors.set(replica, successor)
    }
  }
  return successors
}

function voterNodes(replica: Replica): NodeId[] {
  return replica.raft.confState.voters.flatMap((id) => replica.nodeOf(id) ?? [])
}
