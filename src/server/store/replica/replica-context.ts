/**
 * The interface through which the request-serving components of a key-value replica (proposals,
 * reads, watches, splits) access it. This module also builds the rejections that make the router
 * retry a request elsewhere.
 */
import type { NodeId, ReplicaId, ShardId } from '../../../base/ids.ts'
import type { RawNode } from '../../../raft/index.ts'
import type { ShardMachine } from '../../../shard/machine.ts'
import { rejected, type CallRejection } from '../../common/calls/calls.ts'
import type { ReplicaEnvironment } from './environment.ts'
import type { LoadMeter } from './load-meter.ts'

/** The subset of the Raft core that a leader uses. */
export type LeaderRaft = Pick<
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
  readonly raft: LeaderRaft
  /** The shard's replicated state machine. */
  readonly machine: ShardMachine
  /** The node-wide services that all replicas share. */
  readonly environment: ReplicaEnvironment
  readonly load: Pick<LoadMeter, 'lockWait'>
  /** The leader's node, as far as this replica knows. */
  readonly leaderNode: NodeId | undefined
  nodeOf(replica: ReplicaId): NodeId | undefined
  /**
   * For a reader that the state machine cannot serve yet. Calls `retry` once an entry has ended or
   * a batch is written, or when the replica is closed.
   */
  afterApply(retry: () => void): void
}

/**
 * The rejection for a request that arrives while the replica is not a serving leader. It names the
 * leader, or 0 if that is unknown or is this replica, which is not ready to serve yet.
 */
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

/**
 * The rejection for a request that was routed with a stale range epoch, such as one from before a
 * split.
 */
export function rangeChanged({ shard }: Pick<ReplicaContext, 'shard'>): CallRejection {
  return rejected('STALE_EPOCH', `the token range of shard ${shard} has changed`)
}
