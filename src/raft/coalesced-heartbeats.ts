/**
 * Coalesced heartbeats for multi-Raft. A node that hosts many groups starts their heartbeat rounds
 * together, and sends all heartbeats and responses for a peer in one columnar message. Neither side
 * allocates an object per group.
 *
 * Only the two common cases are handled here: a follower hears from its known leader, and a leader
 * receives a response in its own term. In any other case (a different term or role, an unknown
 * replica) the functions return false, and the caller passes the equivalent `Message` to `step`.
 */
import type { ReplicaId } from '../base/ids.ts'
import { acceptHeartbeat } from './leader-messages.ts'
import { handleHeartbeatResponse } from './leader.ts'
import { heartbeatCommit } from './replication.ts'
import type { RaftState } from './state.ts'

/** Collects the heartbeats of one group's round. */
export interface HeartbeatSink {
  /** Receives the heartbeat for one peer, with the commit index for that peer. */
  heartbeat(to: ReplicaId, commit: number): void
}

/** Emits the heartbeats of the queued round to `sink`. */
export function takeHeartbeats(state: RaftState, sink: HeartbeatSink): void {
  state.roundQueued = false
  for (const peer of state.peers) {
    if (peer.id !== state.id) sink.heartbeat(peer.id, heartbeatCommit(state, peer))
  }
}

/**
 * Processes a heartbeat. If this returns true, the caller must respond with the heartbeat's round.
 */
export function receiveHeartbeat(
  state: RaftState,
  from: ReplicaId,
  term: number,
  commit: number,
): boolean {
  if (term !== state.term || state.role !== 'follower' || state.lead !== from) return false
  state.electionElapsed = 0
  acceptHeartbeat(state, commit)
  return true
}

/** Processes a heartbeat response. Returns whether it was counted. */
export function receiveHeartbeatResponse(
  state: RaftState,
  from: ReplicaId,
  term: number,
  round: number,
): boolean {
  const peer = state.progress.get(from)
  if (term !== state.term || !state.isLeader || peer === undefined) return false
  handleHeartbeatResponse(state, peer, round)
  return true
}
