/**
 * The leader role (Raft, figure 2, "Leaders"): taking office, and handling ticks and peers'
 * responses.
 */
import { assert } from '../base/assert.ts'
import { hexId } from './describe.ts'
import { beginRound, checkQuorum, updateAckedRound } from './liveness.ts'
import { NONE, type Message } from './messages.ts'
import type { Progress } from './progress.ts'
import { EMPTY_ENTRY, leaveJointIfDue } from './proposals.ts'
import {
  appendOwn,
  broadcastAppend,
  maybeCommit,
  progressText,
  sendAppend,
  sendPending,
} from './replication.ts'
import { reset } from './roles.ts'
import type { RaftState } from './state.ts'
import { abortTransfer, sendTimeoutNow, transferLeader } from './transfer.ts'

export function becomeLeader(state: RaftState): void {
  assert(state.role !== 'follower', 'invalid transition from follower to leader')
  reset(state, state.term)
  state.lead = state.id
  state.role = 'leader'
  state.campaigns = 0
  const own = state.ownProgress
  assert(own !== undefined, 'the leader is not in its own membership')
  own.becomeReplicate()
  own.recentlyActive = true
  // Any unapplied entry may be a membership change, so conservatively assume that one is pending.
  state.pendingConfIndex = state.log.lastIndex
  state.termStartIndex = state.log.lastIndex + 1
  // An entry of its own term lets the leader commit those of earlier terms (Raft, section 8: "a
  // blank no-op entry").
  appendOwn(state, [EMPTY_ENTRY])
  state.info(() => `${hexId(state.id)} became leader at term ${state.term}`)
}

export function tickLeader(state: RaftState): void {
  const { config } = state
  state.heartbeatElapsed++
  state.electionElapsed++
  if (state.electionElapsed >= config.electionTicks) {
    state.electionElapsed = 0
    if (config.checkQuorum) checkQuorum(state)
    // A transfer that takes an election timeout has failed (thesis, section 3.10).
    if (state.isLeader && state.leadTransferee !== NONE) {
      abortTransfer(state)
      // Leaving a joint membership may have become due while the transfer blocked proposals.
      leaveJointIfDue(state)
    }
  }
  const isDue = !config.coalescedHeartbeats && state.heartbeatElapsed >= config.heartbeatTicks
  if (state.isLeader && isDue) {
    state.heartbeatElapsed = 0
    beginRound(state)
  }
}

export function stepLeader(state: RaftState, incoming: Message): void {
  const peer = state.progress.get(incoming.from)
  if (peer === undefined) {
    state.debug(() => `${hexId(state.id)} no progress available for ${hexId(incoming.from)}`)
    return
  }
  switch (incoming.type) {
    case 'MsgAppResp':
      peer.recentlyActive = true
      if (incoming.reject) handleAppendRejection(state, peer, incoming)
      else handleAppendAck(state, peer, incoming.index)
      return
    case 'MsgHeartbeatResp': {
      handleHeartbeatResponse(state, peer, incoming.context)
      return
    }
    case 'MsgSnapStatus': {
      handleSnapshotStatus(state, peer, incoming.reject)
      return
    }
    case 'MsgUnreachable':
      // Appends in flight are probably lost: stop pipelining.
      if (peer.state === 'replicate') peer.becomeProbe()
      state.debug(
        () =>
          `${hexId(state.id)} failed to send message to ${hexId(peer.id)} ` +
          `because it is unreachable [${progressText(state, peer)}]`,
      )
      return
    case 'MsgTransferLeader': {
      transferLeader(state, peer)
      return
    }
    default:
      // No other message of its own term concerns a leader.
      return
  }
}

function handleAppendRejection(state: RaftState, peer: Progress, incoming: Message): void {
  const { index, rejectHint, logTerm } = incoming
  state.debug(
    () =>
      `${hexId(state.id)} received MsgAppResp(rejected, hint: (index ${rejectHint}, ` +
      `term ${logTerm})) from ${hexId(peer.id)} for index ${index}`,
  )
  // `logTerm` is the follower's term at `rejectHint`. Skip all of the leader's entries with higher
  // terms at once (Raft, section 5.3).
  const probe = logTerm > 0 ? state.log.conflictHint(rejectHint, logTerm).index : rejectHint
  if (!peer.reject(index, probe)) return
  state.debug(
    () =>
      `${hexId(state.id)} decreased progress of ${hexId(peer.id)} to ` +
      `[${progressText(state, peer)}]`,
  )
  if (peer.state === 'replicate') peer.becomeProbe()
  sendAppend(state, peer, true)
}

function handleAppendAck(state: RaftState, peer: Progress, index: number): void {
  const advanced = peer.acknowledge(index)
  if (!advanced && !(index === peer.match && peer.state === 'probe')) return
  resumeReplication(state, peer, index)
  const isSelf = peer.id === state.id
  const committed = maybeCommit(state)
  if (!state.config.lazyCommitNotice) {
    if (committed) broadcastAppend(state)
    else if (!isSelf && peer.mayBumpCommit(state.log.committed)) sendAppend(state, peer, true)
  }
  if (isSelf) return
  sendPending(state, peer)
  if (peer.id === state.leadTransferee && peer.match === state.log.lastIndex) {
    sendTimeoutNow(state, peer.id)
  }
}

function resumeReplication(state: RaftState, peer: Progress, index: number): void {
  if (peer.state === 'replicate') {
    peer.inflights.freeUpTo(index)
  } else if (peer.state === 'probe') {
    peer.becomeReplicate()
  } else if (peer.match + 1 >= state.log.firstIndex) {
    // The log contains everything that the peer still needs, whether or not the snapshot has
    // arrived.
    state.debug(
      () =>
        `${hexId(state.id)} recovered from needing snapshot, resumed sending replication ` +
        `messages to ${hexId(peer.id)} [${progressText(state, peer)}]`,
    )
    peer.becomeProbe()
    peer.becomeReplicate()
  }
}

/**
 * Handles the peer's response to heartbeat `round` of this term. `round` is 0 if the response
 * carries none.
 */
export function handleHeartbeatResponse(state: RaftState, peer: Progress, round: number): void {
  peer.recentlyActive = true
  peer.resume()
  if (needsAppend(state, peer)) sendAppend(state, peer, true)
  if (round > peer.ackedRound) {
    peer.ackedRound = round
    updateAckedRound(state)
  }
}

/** Whether the peer has unsent entries, or an append or its response may have been lost. */
function needsAppend(state: RaftState, peer: Progress): boolean {
  const { lastIndex } = state.log
  if (peer.state === 'probe' || peer.next <= lastIndex) return true
  return peer.match < lastIndex && (!state.config.lazyProbes || peer.match < state.overdueIndex)
}

function handleSnapshotStatus(state: RaftState, peer: Progress, failed: boolean): void {
  if (peer.state !== 'snapshot') return
  // After a failure, probe from the entry after `match`; otherwise from the entry after the
  // snapshot.
  if (failed) peer.pendingSnapshot = 0
  peer.becomeProbe()
  state.debug(
    () =>
      `${hexId(state.id)} snapshot ${failed ? 'failed' : 'succeeded'}, resumed sending ` +
      `replication messages to ${hexId(peer.id)} [${progressText(state, peer)}]`,
  )
  // Installing the snapshot takes time: wait for the peer to respond to the snapshot or to a
  // heartbeat.
  peer.pause()
}
