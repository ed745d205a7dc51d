/**
 * Hibernation of idle Raft groups (like TiKV's hibernated regions or CockroachDB's quiescence):
 * when replicas may stop ticking and exchanging heartbeats, and how they wake up.
 *
 * A hibernating replica receives no ticks. A follower wakes with the election ticks that it had
 * already counted, or with more if its node has detected that the leader's node is unresponsive. A
 * hibernating leader has no lease and does not know whether it is still the leader, so a read needs
 * a heartbeat round, and a write needs a quorum as always.
 */
import type { ReplicaId } from '../base/ids.ts'
import { isJoint } from './membership.ts'
import { NONE } from './messages.ts'
import type { Progress } from './progress.ts'
import { quorumVote } from './quorum.ts'
import type { RaftState } from './state.ts'

/**
 * Whether a leader's group may hibernate: every entry is applied locally and replicated to every
 * member, and no read or transfer is pending. An `unreachable` minority may lack entries; the
 * caller must wake the group when one of those replicas returns.
 */
export function canLeaderHibernate(state: RaftState, unreachable: readonly ReplicaId[]): boolean {
  const { log, id } = state
  if (!state.committedInTerm || state.leadTransferee !== NONE || isJoint(state.conf)) return false
  if (log.applied !== log.lastIndex || log.unstable.length > 0) return false
  if (state.rounds.hasPendingReads) return false
  for (const peer of state.peers) {
    if (peer.id === id || unreachable.includes(peer.id)) continue
    if (!isCaughtUp(peer, log.lastIndex)) return false
  }
  return (
    unreachable.length === 0 ||
    quorumVote(state.conf, (voter) => !unreachable.includes(voter)) === 'won'
  )
}

/** Whether a follower of `leader` may hibernate. `commit` is the last index of the leader's log. */
export function canFollowerHibernate(state: RaftState, leader: ReplicaId, commit: number): boolean {
  const { log } = state
  return (
    state.role === 'follower' &&
    state.lead === leader &&
    log.committed === commit &&
    log.unstable.snapshot === undefined &&
    state.deferredSnapshot === undefined
  )
}

export function hibernate(state: RaftState): void {
  state.rounds.dropLease()
}

/** Resumes after hibernation. Time spent hibernating does not count toward any timeout. */
export function wakeUp(state: RaftState): void {
  if (!state.isLeader) return
  // Give the leader a full election timeout to find out whether it has a quorum.
  state.electionElapsed = 0
  for (const peer of state.peers) {
    if (peer.id !== state.id) peer.recentlyActive = false
  }
}

/**
 * Wakes a follower whose leader's node is down. A node may lead thousands of groups, and with the
 * usual randomized timeouts some of them would split the vote repeatedly. So the designated
 * successor campaigns on the next tick, and the others only if no leader is elected within an
 * election timeout.
 */
export function wakeForFailover(state: RaftState, isSuccessor: boolean): void {
  const { electionTicks, random } = state.config
  // Treat the failed leader's timeout as elapsed, so that this replica may vote for another.
  state.electionElapsed = Math.max(state.electionElapsed, electionTicks)
  state.randomizedElectionTicks = isSuccessor
    ? electionTicks
    : random.integer(2 * electionTicks, 3 * electionTicks - 1)
}

/**
 * Called when a candidate's log is behind this replica's. If this replica was deferring to a
 * designated successor, it stops waiting: it may be the only electable one.
 */
export function stopWaitingForSuccessor(state: RaftState): void {
  const { electionTicks } = state.config
  // Only `wakeForFailover` sets a timeout this long.
  const waitsForSuccessor = state.randomizedElectionTicks >= 2 * electionTicks
  if (waitsForSuccessor) state.randomizedElectionTicks = electionTicks
}

function isCaughtUp(peer: Progress, lastIndex: number): boolean {
  return peer.state === 'replicate' && peer.match === lastIndex && peer.inflights.count === 0
}
