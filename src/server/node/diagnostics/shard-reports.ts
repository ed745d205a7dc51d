/** Describes a replica for the diagnostics calls: its progress and its locks. */
import { operationKey, type NodeId } from '../../../base/ids.ts'
import { isCompanion } from '../../../model/receipts.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { replicaOn } from '../../../shard/descriptor.ts'
import type { ClusterState } from '../../common/cluster/cluster-state.ts'
import type { KvReplica } from '../../store/replica/kv-replica.ts'
import { observedKey } from './observed-key.ts'

const LOCKS_MAX = 100

export function replicaReport(
  cluster: ClusterState,
  node: NodeId,
  { id, raft, machine, appliedIndex, descriptor }: KvReplica,
): wire.ShowShardResponse.$Properties {
  const isLearner = replicaOn(descriptor, node)?.role === 'learner'
  const role = isLearner ? 'learner' : raft.role.replace('pre-', '')
  const held = [...machine.locks.entries()]
  held.sort((a, b) => a.holder.prepareTimestamp - b.holder.prepareTimestamp)
  const locks = held.slice(0, LOCKS_MAX).map(({ holder, footprint }) => {
    const { reads, ranges } = footprint
    const writes = footprint.writes.filter(({ keyspace }) => !isCompanion(keyspace))
    const first = writes[0] ?? reads[0]
    return {
      transaction: operationKey(holder.id),
      preparedAt: holder.prepareTimestamp,
      writes: writes.length,
      reads: reads.length,
      ranges: ranges.length,
      key: first === undefined ? null : observedKey(cluster, first),
    }
  })
  const state = { node, replica: id, role, term: raft.term, commitIndex: raft.commit, appliedIndex }
  return { replicas: [state], locks, lockHolders: held.length }
}
