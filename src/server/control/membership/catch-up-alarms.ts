/**
 * Alarms for voters that are behind their leader's truncated log. Such a voter acknowledges no
 * write until it has installed a snapshot, even though its node is up.
 */
import { PLACEMENT_SHARD, type NodeId, type ShardId } from '../../../base/ids.ts'
import { addTo } from '../../../base/maps.ts'
import type { ReplicaAlarm } from '../../../net/peer/check-codec.ts'
import { shardsText } from '../../../placement/state/shard-name.ts'
import type { ProgressView } from '../../../raft/index.ts'
import { isVoting } from '../../../shard/descriptor.ts'
import type { KvReplica } from '../../store/replica/kv-replica.ts'

/**
 * One alarm for each node that lags in shards which this node leads. Dead nodes are included, so
 * that the alarm is already there when they return.
 * @param firstIndexOf the index of the oldest entry in this node's log of a shard
 */
export function catchUpAlarms(
  replicas: Iterable<Pick<KvReplica, 'raft' | 'shard' | 'descriptor'>>,
  firstIndexOf: (shard: ShardId) => number,
): ReplicaAlarm[] {
  const lagging = new Map<NodeId, ShardId[]>()
  for (const { raft, shard, descriptor } of replicas) {
    if (!raft.isLeader) continue
    for (const { replica, node, role } of descriptor.replicas) {
      const progress = raft.progress.get(replica)
      if (!isVoting(role) || !progress || !needsSnapshot(progress, firstIndexOf(shard))) continue
      addTo(lagging, node, shard)
    }
  }
  return [...lagging].map(([node, shards]) => {
    const text = `node ${node} is catching up: it waits for a snapshot of ${shardsText(shards)}`
    // Placement would replace the replica if the alarm named its shard.
    return { kind: 'catching-up', shard: PLACEMENT_SHARD, node, text }
  })
}

/** `match` is 0 until the voter has accepted an append of the current leader. */
function needsSnapshot({ state, match, next }: ProgressView, firstIndex: number): boolean {
  return state === 'snapshot' || (match === 0 ? next : match + 1) < firstIndex
}
