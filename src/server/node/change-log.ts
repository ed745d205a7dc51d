/** Logs changes of leadership, of the members of shards, and of the members of the cluster. */
import { PLACEMENT_SHARD, type NodeId } from '../../base/ids.ts'
import type { NodeIntent } from '../../placement/state/nodes.ts'
import type { ElectionCause } from '../../raft/index.ts'
import type { ClusterState } from '../common/cluster/cluster-state.ts'
import type { NodeLog } from '../../base/node-log.ts'
import type { Election } from '../store/multiraft/raft-driver.ts'
import type { ReplicaEvent } from '../store/replica/replica-event.ts'

const CAUSES: Record<ElectionCause, string> = {
  timeout: 'the previous leader was lost',
  transfer: 'leadership was transferred',
  startup: 'it had no leader since this replica started',
  'new-shard': 'it is new',
}

const INTENTS: Record<NodeIntent, string> = {
  member: 'is a member of the cluster',
  draining: 'is draining',
  removed: 'was removed from the cluster',
}

/** The message names no shard, so that the lines of one cause can be aggregated. */
export function logElection(log: NodeLog, { previousLeader, ...fields }: Election): void {
  const group = fields.shard === PLACEMENT_SHARD ? 'the placement group' : 'a shard'
  const message = `elected leader of ${group}: ${CAUSES[fields.cause]}`
  log('info', message, { ...fields, previousLeader })
}

/** Every replica applies the change, but only the leader logs it. */
export function logShardChange(
  log: NodeLog,
  event: Extract<ReplicaEvent, { kind: 'split' | 'members-changed' }>,
): void {
  if (!event.isLeader) return
  if (event.kind === 'split') {
    log('info', 'a shard was split', { shard: event.parent.shard, newShard: event.child.shard })
    return
  }
  // A move passes through several memberships; only the final one is of interest.
  const { shard, replicas, settled } = event.descriptor
  if (!settled || replicas.some(({ role }) => role !== 'voter')) return
  log('info', 'the replicas of a shard changed', { shard, nodes: replicas.map(({ node }) => node) })
}

/** Logs the nodes that join, drain or leave after this node has received its first cluster map. */
export function logMembership(log: NodeLog, cluster: ClusterState): void {
  const intents = new Map<NodeId, NodeIntent>()
  cluster.onChange(({ nodes }) => {
    const isFirstMap = intents.size === 0
    for (const { id, intent, addresses } of nodes) {
      if (intents.get(id) === intent) continue
      intents.set(id, intent)
      if (isFirstMap) continue
      log('info', `node ${id} ${INTENTS[intent]}`, { peerNode: id, address: addresses.rpc })
    }
  })
}
