/** Describes a node's replicas for the diagnostics calls: progress, locks and recent conflicts. */
import { operationKey, type NodeId } from '../../../base/ids.ts'
import { SHARDS_PER_SLICE, type Sliced } from '../../../base/sliced.ts'
import { isCompanion } from '../../../model/receipts.ts'
import { tokenOf } from '../../../model/token.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { rangeContains, replicaOn } from '../../../shard/descriptor.ts'
import type { ClusterState } from '../../common/cluster/cluster-state.ts'
import type { KvReplica } from '../../store/replica/kv-replica.ts'
import { observedKey } from './observed-key.ts'

const LOCKS_MAX = 100
/** The number of conflicts that are read from each shard's log. */
const CONFLICTS_PER_SHARD = 100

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

/** The keys with the latest conflicts in the shards that this node leads, newest first. */
export function* conflictedKeys(
  cluster: ClusterState,
  replicas: Iterable<KvReplica>,
  limit: number,
): Sliced<wire.ConflictedKey.$Properties[]> {
  const latest: { readonly replica: KvReplica; readonly at: number }[] = []
  let visited = 0
  for (const replica of replicas) {
    const [last] = replica.serving ? replica.machine.internals.conflicts.latest(1) : []
    if (last !== undefined) latest.push({ replica, at: last.at })
    if (++visited % SHARDS_PER_SLICE === 0) yield
  }
  return latest
    .sort((a, b) => b.at - a.at)
    .slice(0, limit)
    .flatMap(({ replica }) => conflictedKeysOf(cluster, replica))
    .sort((a, b) => b.at - a.at)
    .slice(0, limit)
}

interface ConflictedKey extends wire.ConflictedKey.$Properties {
  readonly at: number
  count: number
}

function conflictedKeysOf(cluster: ClusterState, replica: KvReplica): ConflictedKey[] {
  const { shard, machine, descriptor } = replica
  const keys = new Map<string, ConflictedKey>()
  for (const conflict of machine.internals.conflicts.latest(CONFLICTS_PER_SHARD)) {
    const { keyspace, key, at } = conflict
    const rules = cluster.rules(keyspace)
    // After a split both shards have the whole log.
    if (!rules || !rangeContains(descriptor.range, tokenOf(keyspace, key, rules.partition)))
      continue
    const name = `${keyspace}/${key}`
    if (!keys.has(name))
      keys.set(name, { key: observedKey(cluster, conflict), shard, at, count: 0 })
    keys.get(name)!.count++
  }
  return [...keys.values()]
}
