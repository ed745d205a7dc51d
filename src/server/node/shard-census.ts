/**
 * Visits every local replica and every shard of the map, for the metrics. A node may have 10,000 of
 * the former and 100,000 of the latter, so the work is a generator that pauses after each slice.
 * Shards that change meanwhile may be counted in their old or new state.
 */
import type { NodeId, ShardId } from '../../base/ids.ts'
import { SHARDS_PER_SLICE, type Sliced } from '../../base/sliced.ts'
import type { KeyspaceMeasures, ShardMeasures } from '../../metrics/measures.ts'
import type { ShardMap } from '../../placement/map/shard-map.ts'
import type { ClusterView } from '../../placement/map/cluster-view.ts'
import { isVoting } from '../../shard/descriptor.ts'
import type { KvReplica } from '../store/replica/kv-replica.ts'

export function* countReplicas(
  replicas: Iterable<KvReplica>,
): Sliced<Omit<ShardMeasures, keyof MapCounts>> {
  const counts = { replicas: 0, leaders: 0, locksHeld: 0, outcomeBytes: 0, applyLagEntries: 0 }
  let closedLagMicros = 0
  for (const { serving, machine, raft, closedLagMicros: lag } of replicas) {
    if (serving) counts.leaders++
    counts.locksHeld += machine.locks.size
    counts.outcomeBytes += machine.outcomeBytes
    counts.applyLagEntries = Math.max(counts.applyLagEntries, raft.commit - machine.appliedIndex)
    closedLagMicros = Math.max(closedLagMicros, lag)
    if (++counts.replicas % SHARDS_PER_SLICE === 0) yield
  }
  return { ...counts, closedLagSeconds: Math.round(closedLagMicros / 1000) / 1000 }
}

type MapCounts = Pick<ShardMeasures, 'shards' | 'shardsWithoutLeader' | 'shardsUnderReplicated'>

export interface MapHealth {
  readonly upNodes: ReadonlySet<NodeId>
  /** The number of voters that a shard should have; 0 = unknown. */
  readonly votersWanted: number
  readonly hasLeader: (shard: ShardId) => boolean
}

export function* countShards(shards: ShardMap, health: MapHealth): Sliced<MapCounts> {
  let shardsWithoutLeader = 0
  let shardsUnderReplicated = 0
  for (let start = 0; start < shards.size; start += SHARDS_PER_SLICE) {
    if (start > 0) yield
    for (const slot of shards.slots().subarray(start, start + SHARDS_PER_SLICE)) {
      if (!health.hasLeader(shards.shardAt(slot))) shardsWithoutLeader++
      if (isUnderReplicated(shards, slot, health)) shardsUnderReplicated++
    }
  }
  return { shards: shards.size, shardsWithoutLeader, shardsUnderReplicated }
}

function isUnderReplicated(shards: ShardMap, slot: number, health: MapHealth): boolean {
  if (shards.hasLearnerAt(slot)) {
    const voters = shards.descriptorAt(slot).replicas.filter(({ role }) => isVoting(role))
    return (
      voters.length < health.votersWanted || voters.some(({ node }) => !health.upNodes.has(node))
    )
  }
  const count = shards.replicaCountAt(slot)
  for (let position = 0; position < count; position++)
    if (!health.upNodes.has(shards.nodeAt(slot, position))) return true
  return count < health.votersWanted
}

/**
 * The usage of each keyspace at cluster time `now`, summed over the shards that this node leads.
 */
export function* sumKeyspaces(
  view: ClusterView,
  replicas: Iterable<KvReplica>,
  now: number,
): Sliced<KeyspaceMeasures[]> {
  const sums = new Map(
    view
      .keyspaces()
      .map(({ id, name }) => [
        id,
        { id, name, keys: 0, bytes: 0, historyBytes: 0, receiptBytes: 0 },
      ]),
  )
  let work = 0
  for (const { serving, machine } of replicas) {
    const usage = serving ? machine.liveUsage(now).usage : []
    for (const { keyspace, keys, bytes, historyBytes, receiptBytes } of usage) {
      const sum = sums.get(keyspace)
      if (sum === undefined) continue
      sum.keys += keys
      sum.bytes += bytes
      sum.historyBytes += historyBytes
      sum.receiptBytes += receiptBytes
    }
    work += 1 + usage.length
    if (work < SHARDS_PER_SLICE) continue
    work = 0
    yield
  }
  return [...sums.values()]
}
