/** Directs the replicas of a node that is being replaced to its successor. */
import type { NodeId } from '../../base/ids.ts'
import { replicaOn, type Descriptor } from '../../shard/descriptor.ts'
import type { ReplicaFix } from './replica-checker.ts'
import type { ReplicaHosts } from './replica-hosts.ts'
import type { TargetSelector } from './target-selector.ts'
import type { Waiting } from './waiting.ts'

/**
 * The successor, or what the fix waits for. Undefined if any node may take the replica: there is no
 * successor, a repair has already given it a voter, or it would hold up a repair.
 */
export function successorTarget(
  { leaving, reason }: ReplicaFix,
  descriptor: Descriptor,
  hosts: ReplicaHosts,
  targets: TargetSelector,
  bytes: number,
): NodeId | Pick<Waiting, 'code' | 'detail'> | undefined {
  const successor = leaving && hosts.successorOf(leaving.node)
  if (successor === undefined) return undefined
  const present = replicaOn(descriptor, successor)
  if (present?.role === 'voter') return undefined
  const staying = descriptor.replicas
    .filter(({ node, role }) => role === 'voter' && node !== leaving?.node)
    .map(({ node }) => node)
  const obstacle = targets.obstacle(staying, successor, present === undefined ? bytes : 0)
  if (obstacle !== undefined) return reason === 'repair' ? undefined : obstacle
  if (present === undefined) return successor
  // The learner of an earlier operator is about to be promoted or removed.
  return reason === 'repair' ? undefined : { code: 'SHARD_BUSY', detail: '' }
}
