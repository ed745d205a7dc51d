/** Leadership transfer (thesis, section 3.10). */
import type { ReplicaId } from '../base/ids.ts'
import { hexId } from './describe.ts'
import { isVoter } from './membership.ts'
import { NONE } from './messages.ts'
import type { Progress } from './progress.ts'
import { sendAppend } from './replication.ts'
import type { RaftState } from './state.ts'

export function transferLeader(state: RaftState, target: Progress): void {
  if (state.conf.learners.includes(target.id)) {
    state.debug(() => `${hexId(state.id)} is learner. Ignored transferring leadership`)
    return
  }
  if (state.leadTransferee !== NONE) {
    if (state.leadTransferee === target.id) {
      state.info(
        () =>
          `${hexId(state.id)} [term ${state.term}] transfer leadership to ${hexId(target.id)} ` +
          `is in progress, ignores request to same node ${hexId(target.id)}`,
      )
      return
    }
    const previous = state.leadTransferee
    abortTransfer(state)
    state.info(
      () =>
        `${hexId(state.id)} [term ${state.term}] abort previous transferring leadership to ` +
        hexId(previous),
    )
  }
  if (target.id === state.id) {
    state.debug(
      () => `${hexId(state.id)} is already leader. Ignored transferring leadership to self`,
    )
    return
  }
  state.info(
    () =>
      `${hexId(state.id)} [term ${state.term}] starts to transfer leadership to ` +
      hexId(target.id),
  )
  // The transfer has one election timeout from now.
  state.electionElapsed = 0
  state.leadTransferee = target.id
  if (target.match === state.log.lastIndex) {
    sendTimeoutNow(state, target.id)
    state.info(
      () =>
        `${hexId(state.id)} sends MsgTimeoutNow to ${hexId(target.id)} immediately ` +
        `as ${hexId(target.id)} already has up-to-date log`,
    )
  } else {
    sendAppend(state, target, true)
  }
}

/**
 * Accepts proposals again. If `MsgTimeoutNow` was already sent, the leader does not regain its
 * lease.
 */
export function abortTransfer(state: RaftState): void {
  state.leadTransferee = NONE
}

/**
 * Tells the transferee to campaign as soon as it has the entries that are on their way to it. A
 * leader whose round trip is longer than a transfer may take cannot wait for the acknowledgment.
 */
export function hastenTransfer(state: RaftState): void {
  const { lastIndex } = state.log
  for (const peer of state.peers) {
    const isInFlight = peer.state === 'replicate' && peer.match < lastIndex && peer.next > lastIndex
    if (peer.id === state.leadTransferee && isInFlight) sendTimeoutNow(state, peer.id)
  }
}

/**
 * Tells the voter with the highest match index to campaign immediately. The leader cannot wait for
 * it to catch up, because it is receiving no responses. If that voter's log is too short, it loses
 * the election.
 */
export function forceTransfer(state: RaftState): void {
  let transferee: Progress | undefined
  for (const peer of state.peers) {
    if (peer.id === state.id || !isVoter(state.conf, peer.id)) continue
    if (transferee === undefined || peer.match > transferee.match) transferee = peer
  }
  if (transferee !== undefined) sendTimeoutNow(state, transferee.id)
}

/** Tells a follower to campaign immediately. */
export function sendTimeoutNow(state: RaftState, to: ReplicaId): void {
  state.rounds.forfeitLease()
  state.send('MsgTimeoutNow', { to })
}
