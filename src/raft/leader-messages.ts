/**
 * The receiving side of replication: handles appends, heartbeats and snapshots from the current
 * leader (Raft, figures 2 and 13).
 */
import { hexId } from './describe.ts'
import { message, NONE, type Message, type Snapshot } from './messages.ts'
import { restoreMembership } from './reconfigure.ts'
import { becomeFollower } from './roles.ts'
import type { RaftState } from './state.ts'

export function handleAppend(state: RaftState, incoming: Message): void {
  const { log } = state
  const { from, index, logTerm } = incoming
  if (index < log.committed) {
    acknowledge(state, incoming, log.committed)
    return
  }
  const matchIndex = log.appendFromLeader(index, logTerm, incoming.entries, incoming.commit)
  if (matchIndex !== undefined) {
    acknowledge(state, incoming, matchIndex)
    return
  }
  state.debug(
    () =>
      `${hexId(state.id)} [logterm: ${log.term(index) ?? 0}, index: ${index}] rejected MsgApp ` +
      `[logterm: ${logTerm}, index: ${index}] from ${hexId(from)}`,
  )
  // Up to this index the leader has no entries with a term above `logTerm`, so skip all such
  // entries at once.
  const hint = log.conflictHint(Math.min(index, log.lastIndex), logTerm)
  state.sendAfterAppend(
    message('MsgAppResp', {
      from: state.id,
      to: from,
      term: state.term,
      index,
      reject: true,
      rejectHint: hint.index,
      logTerm: hint.term,
    }),
  )
}

export function handleHeartbeat(state: RaftState, incoming: Message): void {
  const { from, commit, context } = incoming
  acceptHeartbeat(state, commit)
  state.sendNow(
    message('MsgHeartbeatResp', { from: state.id, to: from, term: state.term, context }),
  )
}

/** Processes a leader's heartbeat. The caller must send the response. */
export function acceptHeartbeat(state: RaftState, commit: number): void {
  state.log.commitTo(commit)
  if (state.config.readMode === 'lease') {
    // The sender may serve lease reads: do not elect another replica during its lease, even after
    // learning of a higher term and forgetting the leader.
    state.promisedUntilMs = Math.max(
      state.promisedUntilMs,
      state.nowMs + state.config.electionTimeoutMs,
    )
  }
}

export function handleSnapshot(state: RaftState, incoming: Message): void {
  const { log } = state
  const { snapshot } = incoming
  if (snapshot === undefined) return
  if (log.isApplyingConfChange) {
    // A membership change is being applied. If the snapshot were restored now, the change would be
    // applied to the snapshot's membership, which already includes it. Defer the snapshot, and
    // release no more entries for application.
    state.deferredSnapshot = incoming
    log.blockApply(true)
    return
  }
  if (!restore(state, snapshot)) {
    state.info(
      () =>
        `${hexId(state.id)} [commit: ${log.committed}] ignored snapshot ` +
        `[index: ${snapshot.index}, term: ${snapshot.term}]`,
    )
    acknowledge(state, incoming, log.committed)
    return
  }
  state.info(
    () =>
      `${hexId(state.id)} [commit: ${log.committed}] restored snapshot ` +
      `[index: ${snapshot.index}, term: ${snapshot.term}]`,
  )
  acknowledge(state, incoming, log.lastIndex)
}

/**
 * Replaces the log and membership with the snapshot, unless the log already contains its entries.
 * Returns whether it did.
 */
function restore(state: RaftState, snapshot: Snapshot): boolean {
  const { log, id } = state
  const { index, term, confState } = snapshot
  if (index <= log.committed) return false
  const members = [confState.voters, confState.votersOutgoing, confState.learners]
  if (!members.some((ids) => ids.includes(id))) {
    state.warn(
      () => `${hexId(id)} attempted to restore a snapshot whose membership it is not part of`,
    )
    return false
  }
  if (log.term(index) === term) {
    // The log already covers the snapshot: keep the entries after it (Raft, figure 13, step 6).
    state.info(
      () =>
        `${hexId(id)} [commit: ${log.committed}, lastindex: ${log.lastIndex}, lastterm: ` +
        `${log.lastTerm}] fast-forwarded commit to snapshot [index: ${index}, term: ${term}]`,
    )
    log.commitTo(index)
    return false
  }
  // The snapshot is generated after the message that announces it, possibly in a later term. A log
  // must not contain a term that its replica has not entered.
  if (term > state.term) becomeFollower(state, term, NONE)
  log.restore(snapshot)
  restoreMembership(state, confState)
  state.info(
    () =>
      `${hexId(id)} [commit: ${log.committed}, lastindex: ${log.lastIndex}, lastterm: ` +
      `${log.lastTerm}] restored snapshot [index: ${index}, term: ${term}]`,
  )
  return true
}

function acknowledge(state: RaftState, incoming: Message, index: number): void {
  state.sendAfterAppend(
    message('MsgAppResp', { from: state.id, to: incoming.from, term: state.term, index }),
  )
}
