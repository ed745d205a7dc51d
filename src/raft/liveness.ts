/**
 * How a leader confirms its leadership: numbered heartbeat rounds and CheckQuorum (thesis, sections
 * 6.2 and 6.4).
 */
import { hexId } from './describe.ts'
import { NONE } from './messages.ts'
import { quorumVote } from './quorum.ts'
import { broadcastHeartbeat } from './replication.ts'
import { becomeFollower } from './roles.ts'
import type { RaftState } from './state.ts'

/** Starts a heartbeat round at `state.nowMs`. */
export function beginRound(state: RaftState): void {
  const round = state.rounds.begin(state.nowMs)
  state.overdueIndex = state.lastIndexAtRound
  state.lastIndexAtRound = state.log.lastIndex
  const own = state.ownProgress
  if (own !== undefined) own.ackedRound = round
  if (!state.config.coalescedHeartbeats) broadcastHeartbeat(state, round)
  state.roundQueued = true
  // A leader that is alone in its group is a quorum by itself.
  updateAckedRound(state)
}

/**
 * Recomputes the latest round that a quorum has acknowledged, and releases the reads that were
 * waiting for it.
 */
export function updateAckedRound(state: RaftState): void {
  state.rounds.setAcked(state.quorumRound())
  state.rounds.takeAckedReads(state.readStates)
}

/** Steps down unless a quorum has been active since the last check. */
export function checkQuorum(state: RaftState): void {
  // Only voters count toward the quorum.
  const active = quorumVote(
    state.conf,
    (id) => id === state.id || state.progress.get(id)?.recentlyActive === true,
  )
  if (active !== 'won') {
    state.warn(() => `${hexId(state.id)} stepped down to follower since quorum is not active`)
    becomeFollower(state, state.term, NONE)
  }
  for (const peer of state.peers) {
    if (peer.id !== state.id) peer.recentlyActive = false
  }
}
