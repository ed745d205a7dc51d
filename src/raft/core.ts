/**
 * The Raft state machine of one replica. Its inputs are `tick` and `step`, and its output is a
 * `Ready` (ready.ts). Replicas A, B and C start as followers in term 1, with equal logs that end at
 * index 5. They elect a leader like this:
 *
 * 1. A's randomized election timeout elapses first. It sends `MsgPreVote`, which asks whether it
 *    could win and changes no term (election.ts).
 * 2. B agrees, which makes a majority with A. A becomes a candidate in term 2, persists that term
 *    and its own vote, and sends `MsgVote`.
 * 3. B has not voted in term 2, and A's log is as up to date as its own. It persists its vote, and
 *    responds with `MsgVoteResp`.
 * 4. A has two of three votes (candidate.ts), and becomes the leader. It appends an empty entry at
 *    index 6, whose commit also commits all earlier entries (leader.ts).
 *
 * A write is then replicated like this:
 *
 * 5. A appends it at index 7 (proposals.ts). While it writes the entry to its disk, it sends it to
 *    B and C in a `MsgApp`, with the index and term of entry 6 (replication.ts).
 * 6. B has that entry 6, so its log matches A's. It persists entry 7, and responds with
 *    `MsgAppResp` (follower.ts).
 * 7. Entry 7 is on the disks of A and B, a majority, so A commits it without waiting for C. A's
 *    caller applies it, and responds to the client.
 * 8. B and C learn the commit index from A's next message, and apply the entry too.
 *
 * If A now dies, C cannot win without entry 7: it needs B's vote, and B refuses a candidate whose
 * log is behind its own. Every later leader therefore has every committed entry.
 *
 * `step` follows the order of the thesis: first the term check, which may make this replica a
 * follower or fully determine the response; then the messages that all roles handle alike (storage
 * responses, votes); then the role-specific rules.
 */
import { stepCandidate } from './candidate.ts'
import { describeConf, hexId } from './describe.ts'
import {
  handleStaleVoteRequest,
  handleVoteRequest,
  compareCommits,
  learnCommit,
  mustIgnoreVoteRequest,
  startElection,
} from './election.ts'
import { dataBytes, entriesBytes } from './entry-size.ts'
import { stepFollower } from './follower.ts'
import { stepLeader, tickLeader } from './leader.ts'
import { allVoters } from './membership.ts'
import { message, NONE, type Message, type Snapshot } from './messages.ts'
import { proposeEntries } from './proposals.ts'
import { appliedTo } from './reconfigure.ts'
import { becomeFollower } from './roles.ts'
import type { RaftState } from './state.ts'

/** Initializes a new state as a follower without a leader. */
export function start(state: RaftState): void {
  state.info(() => `${hexId(state.id)} switched to configuration ${describeConf(state.conf)}`)
  becomeFollower(state, state.term, NONE)
  const { log } = state
  state.info(
    () =>
      `newRaft ${hexId(state.id)} [peers: [${allVoters(state.conf).map(hexId).join(',')}], ` +
      `term: ${state.term}, commit: ${log.committed}, applied: ${log.applied}, ` +
      `lastindex: ${log.lastIndex}, lastterm: ${log.lastTerm}]`,
  )
}

export function tick(state: RaftState): void {
  if (state.isLeader) tickLeader(state)
  else state.electionElapsed++
}

/** Whether the election timeout has elapsed and this replica may campaign. */
export function isTimedOut(state: RaftState): boolean {
  if (state.isLeader || state.electionElapsed < electionTicksOf(state)) return false
  return state.promotable && state.nowMs >= state.promisedUntilMs
}

export function campaignAfterTimeout(state: RaftState): void {
  state.electionElapsed = 0
  const hasKnownLeader = state.lead !== NONE || state.previousLead !== NONE
  startElection(state, hasKnownLeader ? 'timeout' : 'startup')
}

/** A low-priority replica waits longer, so that any other electable replica wins first. */
function electionTicksOf({ lowPriority, randomizedElectionTicks, config }: RaftState): number {
  return lowPriority ? randomizedElectionTicks + 2 * config.electionTicks : randomizedElectionTicks
}

/** Handles one message. Returns false if a proposal was dropped. */
export function step(state: RaftState, incoming: Message): boolean {
  if (isVoteRequest(incoming) && mustIgnoreVoteRequest(state, incoming)) return true
  if (incoming.term > state.term) {
    followHigherTerm(state, incoming)
  } else if (incoming.term < state.term && incoming.term !== 0) {
    handleLowerTerm(state, incoming)
    return true
  }
  switch (incoming.type) {
    case 'MsgStorageAppendResp':
      if (incoming.index !== 0) state.log.unstable.stableTo(incoming.index, incoming.logTerm)
      if (incoming.snapshot !== undefined) snapshotInstalled(state, incoming.snapshot)
      return true
    case 'MsgStorageApplyResp':
      entriesApplied(state, incoming)
      return true
    case 'MsgVote':
    case 'MsgPreVote':
      handleVoteRequest(state, incoming)
      return true
    case 'MsgVoteResp':
    case 'MsgPreVoteResp':
      if (incoming.reject) compareCommits(state, incoming)
      return stepRole(state, incoming)
    case 'MsgCommitted':
      learnCommit(state, incoming)
      return true
    default:
      return stepRole(state, incoming)
  }
}

function stepRole(state: RaftState, incoming: Message): boolean {
  switch (state.role) {
    case 'follower':
      return stepFollower(state, incoming)
    case 'candidate':
    case 'pre-candidate':
      return stepCandidate(state, incoming)
    case 'leader':
      if (incoming.type === 'MsgProp') {
        return proposeEntries(state, incoming.entries) === undefined
      }
      stepLeader(state, incoming)
      return true
  }
}

function isVoteRequest(incoming: Message): boolean {
  return incoming.type === 'MsgVote' || incoming.type === 'MsgPreVote'
}

function followHigherTerm(state: RaftState, incoming: Message): void {
  const { type, from, term } = incoming
  // A pre-vote request or grant carries a future term that no replica has entered yet.
  if (type === 'MsgPreVote' || (type === 'MsgPreVoteResp' && !incoming.reject)) return
  state.info(
    () =>
      `${hexId(state.id)} [term: ${state.term}] received a ${type} message with higher term ` +
      `from ${hexId(from)} [term: ${term}]`,
  )
  const fromLeader = type === 'MsgApp' || type === 'MsgHeartbeat' || type === 'MsgSnap'
  becomeFollower(state, term, fromLeader ? from : NONE)
}

function handleLowerTerm(state: RaftState, incoming: Message): void {
  const { type, from, term } = incoming
  const { checkQuorum, preVote } = state.config
  if ((checkQuorum || preVote) && (type === 'MsgHeartbeat' || type === 'MsgApp')) {
    // The leader's followers ignore vote requests, so this replica's campaigns would never tell the
    // leader about the higher term. This response does: the leader steps down, and one election
    // brings all replicas to the same term.
    state.sendAfterAppend(message('MsgAppResp', { from: state.id, to: from, term: state.term }))
  } else if (isVoteRequest(incoming)) {
    handleStaleVoteRequest(state, incoming)
  } else if ((type === 'MsgVoteResp' || type === 'MsgPreVoteResp') && incoming.reject) {
    // The rejection is too late to affect an election, but its commit index is still valid.
    compareCommits(state, incoming)
  } else if (type === 'MsgStorageAppendResp') {
    if (incoming.index !== 0) {
      // Another leader's entries may have replaced those indexes and may not be durable yet.
      state.info(
        () =>
          `${hexId(state.id)} [term: ${state.term}] ignored entry appends from a ` +
          `MsgStorageAppendResp message with lower term [term: ${term}]`,
      )
    }
    // A snapshot holds only committed entries: its installation is valid in every term.
    if (incoming.snapshot !== undefined) snapshotInstalled(state, incoming.snapshot)
  } else {
    state.info(
      () =>
        `${hexId(state.id)} [term: ${state.term}] ignored a ${type} message with lower term ` +
        `from ${hexId(from)} [term: ${term}]`,
    )
  }
}

function snapshotInstalled(state: RaftState, snapshot: Snapshot): void {
  state.log.unstable.stableSnapshotTo(snapshot.index)
  appliedTo(state, snapshot.index, 0)
}

function entriesApplied(state: RaftState, { entries }: Message): void {
  const last = entries[entries.length - 1]
  if (last === undefined) return
  // Entries of earlier terms were never counted: the sum must not fall below zero.
  state.uncommittedBytes = Math.max(0, state.uncommittedBytes - dataBytes(entries))
  appliedTo(state, last.index, entriesBytes(entries))
  releaseSnapshot(state)
}

/**
 * Steps the deferred snapshot as if it had just arrived, because the term and leader may have
 * changed.
 */
function releaseSnapshot(state: RaftState): void {
  const { deferredSnapshot, log } = state
  if (deferredSnapshot === undefined || log.isApplyingConfChange) return
  state.deferredSnapshot = undefined
  log.blockApply(false)
  step(state, deferredSnapshot)
}
