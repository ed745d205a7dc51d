/**
 * When the replicas of an idle group may rest, without ticks and heartbeats, and how they wake up
 * (docs/design/02-raft.md "Hibernation").
 *
 * A resting replica gets no ticks. A follower wakes with the silent ticks that it had counted
 * before, or with more if its node noticed that the leader's node is silent. A resting leader has
 * no lease, and does not know whether it still leads. So a read needs a heartbeat round, and a
 * write needs a quorum as always.
 */
import type { ReplicaId } from '../base/ids.ts'
import { isJoint } from './membership.ts'
import { NONE } from './messages.ts'
import type { Progress } from './progress.ts'
import { quorumVote } from './quorum.ts'
import type { RaftState } from './state.ts'

/**
 * Whether a leader's group may rest: every entry is applied here and known to be on every member,
 * and no read or transfer is pending. A minority that is away may lack entries: the caller must
 * wake the group when one of them is back.
 */
export function leaderMayRest(state: RaftState, away: readonly ReplicaId[]): boolean {
  const { log, id } = state
  if (!state.committedInTerm || state.leadTransferee !== NONE || isJoint(state.conf)) return false
  if (log.applied !== log.lastIndex || log.unstable.length > 0) return false
  if (state.rounds.hasPendingReads) return false
  for (const peer of state.peers) {
    if (peer.id === id || away.includes(peer.id)) continue
    if (!hasEverything(peer, log.lastIndex)) return false
  }
  return away.length === 0 || quorumVote(state.conf, (voter) => !away.includes(voter)) === 'won'
}

/** Whether a follower of `leader` may rest. `commit` is the last index of the leader's log. */
export function followerMayRest(state: RaftState, leader: ReplicaId, commit: number): boolean {
  const { log } = state
  return (
    state.role === 'follower' &&
    state.lead === leader &&
    log.committed === commit &&
    log.unstable.snapshot === undefined &&
    state.heldSnapshot === undefined
  )
}

export function fallAsleep(state: RaftState): void {
  state.rounds.dropLease()
}

/** The time asleep is no silence of the leader. */
export function wakeUp(state: RaftState): void {
  if (!state.isLeader) return
  // Give the leader a full election timeout to find out whether it has a quorum.
  state.electionElapsed = 0
  for (const peer of state.peers) {
    if (peer.id !== state.id) peer.recentlyActive = false
  }
}

/**
 * Wakes a follower whose leader's node is dead. A node may lead thousands of groups: if their
 * replicas drew lots as usual, some would campaign at the same time again and again. So the heir
 * campaigns with the next tick, and the others only if nobody was elected in an election timeout.
 */
export function succeed(state: RaftState, isHeir: boolean): void {
  const { electionTicks, random } = state.config
  // It owes the dead leader nothing any more, and may vote for another one.
  state.electionElapsed = Math.max(state.electionElapsed, electionTicks)
  state.randomizedElectionTicks = isHeir
    ? electionTicks
    : random.integer(2 * electionTicks, 3 * electionTicks - 1)
}

/**
 * A candidate has a shorter log than this replica. If this one has left the first try to an heir,
 * it waits no longer: it may be the only one that can be elected.
 */
export function passOverHeir(state: RaftState): void {
  const { electionTicks } = state.config
  // Only `succeed` sets so long a timeout.
  const waitsForHeir = state.randomizedElectionTicks >= 2 * electionTicks
  if (waitsForHeir) state.randomizedElectionTicks = electionTicks
}

function hasEverything(peer: Progress, lastIndex: number): boolean {
  return peer.state === 'replicate' && peer.match === lastIndex && peer.inflights.count === 0
}
