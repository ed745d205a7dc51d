/**
 * Applies membership changes. As in etcd/raft, they take effect when they are *applied*, not when
 * they are appended as in the thesis. For safety, a replica does not campaign while a committed
 * change is unapplied.
 */
import { AssertionError } from '../base/assert.ts'
import type { ConfChange } from './conf-change.ts'
import { describeConf, hexId } from './describe.ts'
import { updateAckedRound } from './liveness.ts'
import { changeMembership, isVoter, membershipOf, type Membership } from './membership.ts'
import { NONE, type ConfState } from './messages.ts'
import { leaveJointIfDue } from './proposals.ts'
import { broadcastAppend, maybeCommit, sendAppend } from './replication.ts'
import { becomeFollower } from './roles.ts'
import type { RaftState } from './state.ts'
import { abortTransfer } from './transfer.ts'

/**
 * Applies a committed change. An invalid one must have been proposed without validation, which is a
 * bug and fails identically on every replica.
 */
export function applyConfChange(state: RaftState, change: ConfChange): ConfState {
  const result = changeMembership(state, change, (id) => state.newProgress(id))
  if (result.kind === 'rejected') {
    throw new AssertionError(`membership change cannot be applied: ${result.reason}`)
  }
  switchMembership(state, result.membership)
  return state.conf
}

/** Adopts the membership of a received snapshot. */
export function restoreMembership(state: RaftState, conf: ConfState): void {
  switchMembership(
    state,
    membershipOf(conf, (id) => state.newProgress(id)),
  )
}

/**
 * Records that everything up to `index` is applied. `bytes` is the size of the released entries
 * that this covers.
 */
export function appliedTo(state: RaftState, index: number, bytes: number): void {
  // The apply thread may respond after a snapshot has advanced the applied index further.
  state.log.appliedTo(Math.max(index, state.log.applied), bytes)
  leaveJointIfDue(state)
}

function switchMembership(state: RaftState, membership: Membership): void {
  state.setMembership(membership)
  state.info(() => `${hexId(state.id)} switched to configuration ${describeConf(state.conf)}`)
  if (!state.isLeader) return
  // Recount the heartbeat responses: those of removed voters no longer count, and are no longer
  // needed.
  updateAckedRound(state)
  if (!isVoter(state.conf, state.id)) {
    // A leader that is no longer a voter may lead until the other replicas know of the change, but
    // no longer than necessary (thesis, section 4.2.2).
    if (state.config.stepDownOnRemoval) becomeFollower(state, state.term, NONE)
    return
  }
  if (maybeCommit(state)) {
    // The new quorum may be smaller.
    broadcastAppend(state)
  } else {
    for (const peer of state.peers) {
      if (peer.id !== state.id) sendAppend(state, peer, false)
    }
  }
  if (state.leadTransferee !== NONE && !isVoter(state.conf, state.leadTransferee)) {
    abortTransfer(state)
  }
}
