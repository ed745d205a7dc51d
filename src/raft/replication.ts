/**
 * The sending side of replication: appends, heartbeats, snapshots for peers that need compacted
 * entries, and the commit rule. Peers are always visited in ascending order of id.
 */
import { dataBytes } from './entry-size.ts'
import { describeProgress, hexId } from './describe.ts'
import { message, NO_ENTRIES, type Entry, type EntryType } from './messages.ts'
import type { Progress } from './progress.ts'
import type { RaftState } from './state.ts'

/** An entry that has no index or term yet. */
export interface Proposal {
  readonly type: EntryType
  readonly data: Uint8Array
}

/**
 * Appends to the leader's own log. Returns false, and appends nothing, if that would exceed
 * `maxUncommittedBytes`. The first uncommitted proposal and empty entries always pass.
 */
export function appendOwn(state: RaftState, proposals: readonly Proposal[]): boolean {
  const { log } = state
  let index = log.lastIndex
  const entries: Entry[] = []
  for (const { type, data } of proposals) {
    entries.push({ term: state.term, index: ++index, type, data })
  }
  const bytes = dataBytes(entries)
  const { maxUncommittedBytes } = state.config
  if (bytes > 0 && state.uncommittedBytes > 0) {
    if (state.uncommittedBytes + bytes > maxUncommittedBytes) return false
  }
  state.uncommittedBytes += bytes
  log.append(entries)
  // The leader's own acknowledgment counts only once the entries are on its disk (thesis, section
  // 10.2.1).
  state.sendAfterAppend(
    message('MsgAppResp', { from: state.id, to: state.id, term: state.term, index }),
  )
  return true
}

/** Advances the commit index to what a quorum has stored. Returns whether it advanced. */
export function maybeCommit(state: RaftState): boolean {
  const { log } = state
  const index = state.quorumMatch()
  if (index <= log.committed) return false
  // Entries of earlier terms are committed only indirectly, by an entry of the leader's own term
  // (Raft, section 5.4.2, figure 8).
  if (log.term(index) !== state.term) return false
  log.commitTo(index)
  return true
}

/** Sends every peer an append, an empty one if the peer needs no entries. */
export function broadcastAppend(state: RaftState): void {
  for (const peer of state.peers) {
    if (peer.id !== state.id) sendAppend(state, peer, true)
  }
}

/** Sends `peer` as many entries as its window allows. */
export function sendPending(state: RaftState, peer: Progress): void {
  while (sendAppend(state, peer, false)) {
    // Each append is limited in size.
  }
}

/**
 * Sends one append, or a snapshot if the entries have been compacted. Returns whether anything was
 * sent.
 */
export function sendAppend(state: RaftState, peer: Progress, allowEmpty: boolean): boolean {
  if (peer.paused) return false
  const { log } = state
  const prevIndex = peer.next - 1
  const prevTerm = log.term(prevIndex)
  if (prevTerm === undefined) return sendSnapshot(state, peer)
  const windowFull = peer.state === 'replicate' && peer.inflights.full
  const entries = windowFull ? NO_ENTRIES : log.entriesFrom(peer.next, state.config.maxMessageBytes)
  if (entries === 'compacted') return sendSnapshot(state, peer)
  // Retried on the next heartbeat response, or by `entriesFetched` once the entries are loaded.
  if (entries === 'fetching') return false
  if (entries.length === 0 && !allowEmpty) return false
  const { committed } = log
  state.sendNow(
    message('MsgApp', {
      from: state.id,
      to: peer.id,
      term: state.term,
      index: prevIndex,
      logTerm: prevTerm,
      entries,
      commit: committed,
    }),
  )
  peer.sent(entries.length, dataBytes(entries))
  peer.sentCommit = committed
  return true
}

/** Sends the heartbeats of the latest round to all peers, including learners. */
export function broadcastHeartbeat(state: RaftState, round: number): void {
  for (const peer of state.peers) {
    if (peer.id === state.id) continue
    const commit = heartbeatCommit(state, peer)
    state.sendNow(
      message('MsgHeartbeat', {
        from: state.id,
        to: peer.id,
        term: state.term,
        commit,
        context: round,
      }),
    )
  }
}

/** Returns the commit index for a heartbeat to `peer`, and records it as sent. */
export function heartbeatCommit(state: RaftState, peer: Progress): number {
  // Never exceed the peer's match index: a heartbeat does not check that the logs match.
  const commit = Math.min(peer.match, state.log.committed)
  peer.sentCommit = commit
  return commit
}

function sendSnapshot(state: RaftState, peer: Progress): boolean {
  if (!peer.recentlyActive) {
    state.debug(
      () => `ignore sending snapshot to ${hexId(peer.id)} since it is not recently active`,
    )
    return false
  }
  const { log } = state
  const snapshot = log.snapshot()
  if (snapshot === 'fetching') return false
  state.debug(
    () =>
      `${hexId(state.id)} [firstindex: ${log.firstIndex}, commit: ${log.committed}] ` +
      `sent snapshot[index: ${snapshot.index}, term: ${snapshot.term}] ` +
      `to ${hexId(peer.id)} [${progressText(state, peer)}]`,
  )
  peer.becomeSnapshot(snapshot.index)
  state.debug(
    () =>
      `${hexId(state.id)} paused sending replication messages ` +
      `to ${hexId(peer.id)} [${progressText(state, peer)}]`,
  )
  state.send('MsgSnap', { to: peer.id, snapshot })
  return true
}

export function progressText(state: RaftState, peer: Progress): string {
  return describeProgress(peer, state.conf.learners.includes(peer.id))
}
