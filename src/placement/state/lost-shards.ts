/**
 * Records of shards that have permanently lost their quorum, and the condition under which a shard
 * counts as lost. The recovery procedure is in apply-lost-shards.ts.
 *
 * The records are never deleted: a node that returns after a long absence must learn that its
 * replica is obsolete.
 */
import type { NodeId, ReplicaId, ShardId, Timestamp } from '../../base/ids.ts'
import type { Descriptor, ReplicaPlace } from '../../shard/descriptor.ts'
import type { NodeRecord } from './nodes.ts'

export interface LostShard {
  readonly shard: ShardId
  /** Id of the replacement shard. */
  readonly heir: ShardId
  /** The replica whose log seeds the replacement; 0 = the lost shard was never in the map. */
  readonly replica: ReplicaId | 0
  readonly node: NodeId | 0
  /** When the shard was abandoned or, once `isReplaced` is set, replaced. */
  readonly at: Timestamp
  /** Whether the replacement shard has taken over the token range. */
  readonly isReplaced: boolean
}

/**
 * Why the shard cannot be treated as lost: it may still have, or regain, a quorum. Undefined if the
 * quorum is lost.
 */
export function majorityProblem(
  { shard, replicas }: Pick<Descriptor, 'shard' | 'replicas'>,
  nodeOf: (node: NodeId) => NodeRecord | undefined,
): string | undefined {
  const isOnLostNode = ({ node }: ReplicaPlace): boolean => isLost(nodeOf(node))
  const halves = [
    replicas.filter(({ role }) => role === 'voter' || role === 'incoming'),
    replicas.filter(({ role }) => role === 'voter' || role === 'outgoing'),
  ]
  if (halves.some((half) => half.filter(isOnLostNode).length * 2 >= half.length)) return undefined
  const nodes = replicas.filter((place) => !isOnLostNode(place)).map(({ node }) => node)
  return `shard ${shard} has not lost its majority: nodes ${nodes.join(', ')} are not down`
}

/**
 * Whether a node counts as lost and can safely be replaced. A process that was unreachable long
 * enough to be declared down does not act on its old map when it returns, and a removed node is
 * rejected.
 */
export function isLost(record: NodeRecord | undefined): boolean {
  return record === undefined || record.liveness === 'down' || record.intent === 'removed'
}
