/**
 * The view of a key-value replica that its request-serving components depend on, and the rejections
 * that redirect a request.
 */
import type { NodeId, ReplicaId, ShardId } from '../../base/ids.ts'
import type { RawNode } from '../../raft/index.ts'
import type { ShardMachine } from '../../shard/machine.ts'
import { rejected, type CallRejection } from '../calls/calls.ts'
import type { ReplicaEnvironment } from './environment.ts'

/** The subset of the Raft core that a leader uses. */
export type LeaderCore = Pick<
  RawNode,
  | 'confState'
  | 'hasLease'
  | 'id'
  | 'isLeader'
  | 'lastIndex'
  | 'leadTransferee'
  | 'progress'
  | 'propose'
  | 'proposeConfChange'
  | 'readIndex'
  | 'term'
  | 'transferLeader'
>

export interface ReplicaContext {
  readonly shard: ShardId
  readonly raft: LeaderCore
  readonly machine: ShardMachine
  readonly environment: ReplicaEnvironment
  /** The leader's node, as far as this replica knows. */
  readonly leaderNode: NodeId | undefined
  nodeOf(replica: ReplicaId): NodeId | undefined
}

/** The rejection for a request that arrives while the replica is not a serving leader. */
export function notLeader({ shard, raft, leaderNode, environment }: ReplicaContext): CallRejection {
  // Wake a hibernating follower, so that it checks whether the shard still has a leader.
  environment.wake(shard)
  const leader = raft.isLeader ? 0 : (leaderNode ?? 0)
  return rejected('NOT_LEADER', `this node is not the leader of shard ${shard}`, { leader })
}

/** The rejection for a pending request whose leader has stepped down. */
export function leadershipLost({ leaderNode }: Pick<ReplicaContext, 'leaderNode'>): CallRejection {
  return rejected('NOT_LEADER', 'the shard leader has changed', { leader: leaderNode ?? 0 })
}

/** The rejection for a request that was routed with a stale range epoch. */
export function rangeChanged({ shard }: Pick<ReplicaContext, 'shard'>): CallRejection {
  return rejected('STALE_EPOCH', `the token range of shard ${shard} has changed`)
}
