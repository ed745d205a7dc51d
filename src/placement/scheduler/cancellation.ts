/**
 * Finds obsolete operators that can still be cancelled: the target node is no longer eligible or
 * would violate the failure-domain rule, or the node whose replica is being replaced has returned.
 * Continuing would copy data needlessly or never finish. The same applies to a shard that has lost
 * its quorum, whose operator also occupies a snapshot slot that other shards need.
 */
import type { NodeId } from '../../base/ids.ts'
import { isMoreUrgent, mayCancel, type Operator } from '../state/operator.ts'
import type { Descriptor } from '../../shard/descriptor.ts'
import type { ReplicaHosts } from './replica-hosts.ts'
import type { Observations } from './observations.ts'
import type { RoundContext } from './round.ts'
import { refusedTargetOf } from './waiting.ts'

/**
 * Why the operator should be cancelled; undefined if it should continue.
 * @param replicas the replication factor
 * @param broken the broken replicas; undefined until every live node has reported
 */
export function cancellationReason(
  operator: Operator,
  descriptor: Descriptor | undefined,
  hosts: ReplicaHosts,
  replicas: number,
  broken: Observations['broken'] | undefined,
): string | undefined {
  const { action, reason, shard } = operator
  if (action.kind !== 'replace' || !mayCancel(operator, descriptor)) return undefined
  const { add, remove } = action
  if (add !== 0 && hosts.indexOf(add) === undefined) return `node ${add} is not accepting replicas`
  if (reason === 'balance' && hosts.isSuccessor(add)) return `node ${add} replaces another node`
  const voters = (descriptor?.replicas ?? []).filter(({ role }) => role === 'voter')
  // Labels or settings may have changed since the operator started.
  const staying = voters.filter(({ replica }) => replica !== remove).map(({ node }) => node)
  // The other voters have left since the operator was created, so the replica needs a successor.
  if (add === 0 && voters.length > 0 && staying.length === 0) return 'no other voter is left'
  const shared = add === 0 ? undefined : hosts.rule?.conflict(staying, add)
  if (shared !== undefined) return `node ${add} would share a ${shared.label} with another replica`
  const lost = voters.filter(({ node }) => hosts.hasLost(node))
  if (lost.length > 0 && lost.length * 2 >= voters.length) return 'the shard has lost its quorum'
  // The enlarged shard may need the lost replica for a quorum, in which case this operator could
  // only time out.
  if (lost.length > 0 && reason === 'repair' && remove === 0)
    return 'a lost replica must be replaced first'
  const isUnwantedGrowth = reason === 'repair' && remove === 0 && voters.length >= replicas
  const isUnwantedShrink = reason === 'domains' && add === 0 && voters.length <= replicas
  // A removal that the map already shows only has to be finalized.
  const isPending = remove === 0 || staying.length < voters.length
  if (descriptor !== undefined && (isUnwantedGrowth || isUnwantedShrink) && isPending)
    return 'the replication factor has changed'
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

/**
 * Why a fix should start over on another node: the shard's leader has refused the snapshot because
 * the target has filled up, and another node has room. Undefined if it should continue.
 */
export function retargetReason(
  operator: Operator,
  { shards, targets, backoff, bytesOf }: RoundContext,
  hosts: ReplicaHosts,
): string | undefined {
  const { action, reason, shard } = operator
  if (action.kind !== 'replace' || !isMoreUrgent(reason, 'asked')) return undefined
  if (refusedTargetOf(operator) === undefined) return undefined
  const descriptor = shards.byShard(shard)
  if (descriptor === undefined || !mayCancel(operator, descriptor)) return undefined
  if (reason === 'vacate' && hosts.isSuccessor(action.add)) return undefined
  // The full target is refused rather than excluded, so that no failure domain is relaxed.
  const present = descriptor.replicas.filter(({ node }) => node !== action.add)
  const staying = present.filter(({ replica }) => replica !== action.remove)
  const target = targets.choose(
    staying.map(({ node }) => node),
    present.map(({ node }) => node),
    {
      strict: reason === 'domains',
      preferWaiting: false,
      bytes: bytesOf(shard),
      refused: backoff.refusedTargets(shard),
    },
  )
  const hasOther = target.kind === 'busy' || target.kind === 'node'
  return hasOther ? `node ${action.add} has no room for the replica` : undefined
}
