/**
 * Operators that nobody needs any more, as long as they can be cancelled: the node that should take
 * the replica has gone itself, or the one whose replica is replaced has come back. To go on would
 * copy data for nothing, or wait for ever. So would a shard that has lost its majority meanwhile,
 * and other shards need the places that it takes at the receiving node.
 */
import type { NodeId } from '../../base/ids.ts'
import { mayCancel, type Operator } from '../operator.ts'
import type { ShardMap } from '../map.ts'
import type { Hosts } from './hosts.ts'
import type { Observations } from './observations.ts'

/**
 * Why the operator should be cancelled; undefined = it shall go on.
 * @param broken undefined while some node has not said yet which replicas are
 */
export function withdrawal(
  operator: Operator,
  shards: ShardMap,
  hosts: Hosts,
  broken: Observations['broken'] | undefined,
): string | undefined {
  const { action, reason, shard } = operator
  const descriptor = shards.byShard(shard)
  if (action.kind !== 'replace' || !mayCancel(operator, descriptor)) return undefined
  const { add, remove } = action
  if (add !== 0 && hosts.placeOf(add) === undefined) return `node ${add} takes no replicas now`
  const voters = (descriptor?.replicas ?? []).filter(({ role }) => role === 'voter')
  const lost = voters.filter(({ node }) => hosts.hasLost(node))
  if (lost.length > 0 && lost.length * 2 >= voters.length) return 'the shard has lost its majority'
  // The larger shard may need the lost one for its majority: then its growth could only time out.
  if (lost.length > 0 && reason === 'repair' && remove === 0)
    return 'a lost replica is replaced first'
  const leaving = descriptor?.replicas.find(({ replica }) => replica === remove)
  if (leaving === undefined || broken?.get(shard)?.includes(leaving.replica) === true) {
    return undefined
  }
  const { node } = leaving
  const isGoing = (id: NodeId): boolean => hosts.hasLost(id) || hosts.isDraining(id)
  if (reason === 'repair' && broken !== undefined && !hosts.hasLost(node))
    return `node ${node} is back`
  if (reason === 'vacate' && !isGoing(node)) return `node ${node} is not drained any more`
  return undefined
}
