/**
 * The interface between the Raft driver and a local replica, which is a Raft core plus its state
 * machine. The driver performs all I/O; a replica uses no sockets, files or timers.
 */
import type { NodeId, ReplicaId, ShardId } from '../../../base/ids.ts'
import type { RawNode, ReadState } from '../../../raft/index.ts'
import type { Entry } from '../../../raft/messages.ts'
import type { ReplicatedState } from './replicated-state.ts'

/** Implemented by the replicas of key-value shards and of the placement group. */
export interface Replica {
  readonly shard: ShardId
  readonly id: ReplicaId
  readonly raft: RawNode
  readonly state: ReplicatedState
  /** Whether it leads by an administrator's choice. */
  readonly isLeaderPinned?: boolean
  /** The node that hosts a member of the group; undefined if it is not known. */
  nodeOf(member: ReplicaId): NodeId | undefined
  /**
   * Records the node from which a replica's message arrived. The sender may be a new or a removed
   * member that is not in the descriptor, and responses must still reach it.
   */
  recordSender(member: ReplicaId, from: NodeId): void
  /** Proposes the commands batched in this turn. Called at the end of the turn. */
  closeBatch(): void
  /** Called when the role, the term or the known leader has changed. */
  roleChanged(): void
  /** Called when a quorum has confirmed these ReadIndex rounds. */
  readsConfirmed(states: readonly ReadState[]): void
  /** Called when the local log has the entries up to `index`, and when those are committed. */
  entriesReached?(state: 'durable' | 'committed', index: number): void
  /** Called after an entry is applied, to release callers that wait for the applied index. */
  applied(entry: Entry): void
  /** Applies a committed membership change to the Raft core and the state machine. */
  applyConfChange(entry: Entry): void
  /** Called once per tick, after the Raft core's tick, unless the group is hibernating. */
  tick(nowMs: number): void
  /**
   * On a leader: whether the group may hibernate. It may if no timer is pending and no request has
   * arrived since the last call.
   */
  canHibernate(): boolean
  /**
   * On a leader: closes a timestamp and returns it; 0 = none. No write after the current last log
   * entry will get a timestamp at or below it.
   */
  closeTimestamp(): number
  /**
   * On a follower: the leader has closed timestamp `at`, which holds once entry `index` is applied.
   */
  receiveClosedTimestamp(at: number, index: number): void
  /**
   * Called when everything up to this index is durable in the engine, so the log may be truncated.
   */
  durablyApplied(index: number): void
  /** Called when the replica is removed or the node stops. Completes all waiting calls. */
  close(): void
}
