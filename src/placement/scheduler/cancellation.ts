/**
 * Finds obsolete operators that can still be cancelled: the target node is no longer eligible, or
 * the node whose replica is being replaced has returned. Continuing would copy data needlessly or
 * never finish. The same applies to a shard that has lost its quorum, whose operator also occupies
 * a snapshot slot that other shards need.
 */
import type { NodeId } from '../../base/ids.ts'
import { mayCancel, type Operator } from '../state/operator.ts'
import type { ShardMap } from '../map/shard-map.ts'
import type { ReplicaHosts } from './replica-hosts.ts'
import type { Observations } from './observations.ts'

/**
 * Why the operator should be cancelled; undefined if it should continue.
 * @param broken the broken replicas; undefined until every live node has reported
 */
export function cancellationReason(
  operator: Operator,
  shards: ShardMap,
  hosts: ReplicaHosts,
  broken: Observations['broken'] | undefined,
): string | undefined {
  const { action, reason, shard } = operator
  const descriptor = shards.byShard(shard)
  if (action.kind !== 'replace' || !mayCancel(operator, descriptor)) return undefined
  const { add, remove } = action
  if (add !== 0 && hosts.indexOf(add) === undefined) return `node ${add} is not accepting replicas`
  const voters = (descriptor?.replicas ?? []).filter(({ role }) => role === 'voter')
  const lost = voters.filter(({ node }) => hosts.hasLost(node))
  if (lost.length > 0 && lost.length * 2 >= voters.length) return 'the shard has lost its quorum'
  // The enlarged shard may need the lost replica for a quorum, in which case this operator could
  // only time out.
  if (lost.length > 0 && reason === 'repair' && remove === 0)
    return 'a lost replica must be replaced first'
  const leaving = descriptor?.replicas.find(({ replica }) => replica === remove)
  if (leaving === undefined || broken?.get(shard)?.includes(leaving.replica) === true) {
    return undefined
  }
  const { node } = leaving
  const isLeaving = (id: NodeId): boolean => hosts.hasLost(id) || hosts.isDraining(id)
  if (reason === 'repair' && broken !== undefined && !hosts.hasLost(node))
    return `node ${node} is back`
  if (reason === 'vacate' && !isLeaving(node)) return `node ${node} is no longer draining`
  return undefined
}
