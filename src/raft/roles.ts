/** Role transitions (Raft, figure 4), except the transition to leader, which is in leader.ts. */
import { assert } from '../base/assert.ts'
import type { ReplicaId } from '../base/ids.ts'
import { hexId } from './describe.ts'
import { NONE } from './messages.ts'
import type { RaftState } from './state.ts'

/** Clears all role-specific state, and the vote if `term` is new. */
export function reset(state: RaftState, term: number): void {
  assert(term >= state.term, () => `term went backward from ${state.term} to ${term}`)
  if (term !== state.term) {
    state.term = term
    state.vote = NONE
  }
  forgetLead(state)
  state.electionElapsed = 0
  state.heartbeatElapsed = 0
  const { electionTicks, random } = state.config
  state.randomizedElectionTicks = random.integer(electionTicks, 2 * electionTicks - 1)
  state.leadTransferee = NONE
  state.votes.clear()
  state.pendingConfIndex = 0
  state.termStartIndex = 0
  state.uncommittedBytes = 0
  state.rounds.reset()
  state.roundQueued = false
  const { lastIndex } = state.log
  for (const peer of state.peers) peer.reset(peer.id === state.id ? lastIndex : 0, lastIndex + 1)
}

export function forgetLead(state: RaftState): void {
  if (state.lead !== NONE) state.previousLead = state.lead
  state.lead = NONE
}

export function becomeFollower(state: RaftState, term: number, lead: ReplicaId): void {
  reset(state, term)
  state.role = 'follower'
  state.lead = lead
  if (lead !== NONE) state.campaigns = 0
  state.info(() => `${hexId(state.id)} became follower at term ${state.term}`)
}

export function becomeCandidate(state: RaftState): void {
  assert(state.role !== 'leader', 'invalid transition from leader to candidate')
  reset(state, state.term + 1)
  state.role = 'candidate'
  state.vote = state.id
  state.info(() => `${hexId(state.id)} became candidate at term ${state.term}`)
}

/**
 * A pre-vote changes neither the term nor the vote, and the timers keep running (thesis, section
 * 9.6).
 */
export function becomePreCandidate(state: RaftState): void {
  assert(state.role !== 'leader', 'invalid transition from leader to pre-candidate')
  state.votes.clear()
  forgetLead(state)
  state.role = 'pre-candidate'
  state.info(() => `${hexId(state.id)} became pre-candidate at term ${state.term}`)
}
