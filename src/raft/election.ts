/**
 * Elections (Raft, section 5.2; pre-vote: thesis, section 9.6): starting one, and answering
 * requests for votes.
 *
 * Two rules, which etcd does not have, keep lease reads safe. A replica that has answered a
 * leader's heartbeat elects no other replica for an election timeout of real time
 * (`promisedUntilMs`), even if a higher term has made it forget the leader. A restarted replica
 * behaves as if it had answered a heartbeat just before. Elections ordered by a leader transfer are
 * exempt, because the leader gives up its lease before it orders one.
 *
 * A candidate asks for votes only when its term, its own vote and the log that it names are durable
 * (Raft, figure 2; thesis, section 3.8). The votes of other replicas can be a quorum without its
 * own. If they elected it before its disk has the term, a crash could make it forget that term. It
 * could then be elected again in the same term, and write other entries at the same indexes. A
 * crash could also shorten the log for which it got the votes.
 *
 * A membership takes effect when it is applied. So a candidate may need the vote of a replica that
 * does not count itself as a voter: one that knows of its removal before the candidate does, or one
 * that does not know yet that it was added. Such a replica never campaigns, so a refused vote is
 * the occasion to exchange news. The refusal, sent whatever the terms are, tells the candidate the
 * term and what is committed. The answer to it (`MsgCommitted`) tells the refusing replica what the
 * candidate knows to be committed.
 */
import type { ReplicaId } from '../base/ids.ts'
import { hexId } from './describe.ts'
import { allVoters, isVoter } from './membership.ts'
import { message, NONE, type Message, type MessageType } from './messages.ts'
import { passOverHeir } from './rest.ts'
import { becomeCandidate, becomeFollower, becomePreCandidate } from './roles.ts'
import type { RaftState } from './state.ts'

export type CampaignKind = 'pre-vote' | 'election' | 'transfer'

/** Entry bytes read at a time in the search for an unapplied membership change. */
const SCAN_BYTES = 1 << 20

/** Starts an election if this replica may. */
export function startElection(state: RaftState, isTransfer: boolean): void {
  if (state.isLeader) {
    state.debug(() => `${hexId(state.id)} ignoring MsgHup because already leader`)
    return
  }
  if (!isTransfer && state.nowMs < state.promisedUntilMs) return
  if (!state.promotable) {
    state.warn(() => `${hexId(state.id)} is unpromotable and can not campaign`)
    return
  }
  if (hasUnappliedConfChange(state)) {
    state.warn(
      () =>
        `${hexId(state.id)} cannot campaign at term ${state.term} since there are still ` +
        `pending configuration changes to apply`,
    )
    return
  }
  state.info(() => `${hexId(state.id)} is starting a new election at term ${state.term}`)
  if (isTransfer) campaign(state, 'transfer')
  else campaign(state, state.config.preVote ? 'pre-vote' : 'election')
}

/** Becomes (pre-)candidate and asks every voter of both halves. */
export function campaign(state: RaftState, kind: CampaignKind): void {
  if (kind === 'pre-vote') becomePreCandidate(state)
  else becomeCandidate(state)
  if (state.campaigns++ < state.config.shortCampaigns) shortenTimeout(state)
  const isPreVote = kind === 'pre-vote'
  const term = isPreVote ? state.term + 1 : state.term
  const type = isPreVote ? 'MsgPreVote' : 'MsgVote'
  const { lastIndex, lastTerm } = state.log
  for (const voter of allVoters(state.conf)) {
    if (voter === state.id) {
      // The candidate's own vote counts once it is durable, like any other.
      state.sendAfterAppend(message(responseType(type), { from: state.id, to: state.id, term }))
      continue
    }
    state.info(
      () =>
        `${hexId(state.id)} [logterm: ${lastTerm}, index: ${lastIndex}] sent ${type} request ` +
        `to ${hexId(voter)} at term ${state.term}`,
    )
    const request = message(type, {
      from: state.id,
      to: voter,
      term,
      index: lastIndex,
      logTerm: lastTerm,
      transfer: kind === 'transfer',
    })
    // A pre-vote request promises nothing, so it need not wait for the disk.
    if (isPreVote || state.config.requestVotesAtOnce) state.sendNow(request)
    else state.sendAfterAppend(request)
  }
}

/**
 * Draws a timeout of two to four fifths of an election timeout: long enough for votes to arrive,
 * and random, so that two candidates seldom campaign again at the same time.
 */
function shortenTimeout(state: RaftState): void {
  const { electionTicks, random } = state.config
  const least = Math.ceil(0.4 * electionTicks)
  state.randomizedElectionTicks = random.integer(
    least,
    Math.max(least, Math.ceil(0.8 * electionTicks) - 1),
  )
}

/**
 * Whether this replica must ignore the request, because a leader may still hold a lease that this
 * replica has granted.
 */
export function mustIgnoreVoteRequest(state: RaftState, request: Message): boolean {
  if (request.transfer) return false
  if (state.nowMs < state.promisedUntilMs) return true
  const { electionTicks, checkQuorum } = state.config
  if (request.term <= state.term || !checkQuorum || state.lead === NONE) return false
  const remaining = electionTicks - state.electionElapsed
  if (remaining <= 0) return false
  state.info(
    () =>
      `${describeVoter(state)} ignored ${describeRequest(request)} at term ${state.term}: ` +
      `lease is not expired (remaining ticks: ${remaining})`,
  )
  return true
}

/** Grants or refuses a vote or pre-vote whose term is not below the own one. */
export function answerVoteRequest(state: RaftState, request: Message): void {
  const isPreVote = request.type === 'MsgPreVote'
  // A replica has one vote per term (Raft, section 5.2), and none if it knows the term's leader. A
  // repeated request gets the same answer.
  const free =
    state.vote === request.from ||
    (state.vote === NONE && state.lead === NONE) ||
    (isPreVote && request.term > state.term)
  if (!free || !state.log.isUpToDate(request.logTerm, request.index)) {
    if (free) passOverHeir(state)
    refuseVote(state, request)
    return
  }
  state.info(() => `${describeVoter(state)} cast ${describeCandidate(state, request, 'for')}`)
  state.sendAfterAppend(
    message(responseType(request.type), {
      from: state.id,
      to: request.from,
      term: request.term,
    }),
  )
  if (isPreVote) return
  // Only a granted vote restarts the timer (Raft, section 5.2).
  state.electionElapsed = 0
  state.vote = request.from
}

/**
 * Refuses a vote. A replica that is no voter also says what it knows to be committed. It may be a
 * leader that was removed and stepped down before the candidate heard of the removal. The candidate
 * then still asks for this vote, and with the longer log on this side neither could ever be
 * elected.
 */
function refuseVote(state: RaftState, request: Message): void {
  state.info(() => `${describeVoter(state)} rejected ${describeCandidate(state, request, 'from')}`)
  const { log, id, term } = state
  const tells = !isVoter(state.conf, id)
  state.sendAfterAppend(
    message(responseType(request.type), {
      from: id,
      to: request.from,
      term,
      reject: true,
      commit: tells ? log.committed : 0,
      logTerm: tells ? (log.term(log.committed) ?? 0) : 0,
    }),
  )
}

/**
 * Refuses a request of a lower term. It always refuses a pre-vote: silence could leave two replicas
 * waiting for each other.
 *
 * It need not refuse a vote if it will ask the candidate for a vote itself: that request tells the
 * candidate the higher term. A replica that may not campaign never asks, and one that does not know
 * the candidate as a voter asks only others. These two must answer. Otherwise the candidate never
 * catches up with a term that another replica keeps raising.
 */
export function answerOutdatedVoteRequest(state: RaftState, request: Message): void {
  const willAsk = isVoter(state.conf, state.id) && isVoter(state.conf, request.from)
  if (request.type === 'MsgPreVote' || (state.config.compareCommits && !willAsk)) {
    refuseVote(state, request)
  }
}

/**
 * Learns the commit index of a refusal, of whatever term, and sends back a higher one. The refusing
 * replica may not know yet that it is a voter. Its log can be longer than that of the leader that
 * made it one and then crashed, because a leader's appends do not wait for its own disk. Then only
 * the refusing replica can be elected, and without the news it would never campaign. A voter with
 * the longer log does campaign, but may ask a removed replica for its vote, because it has not
 * heard of the removal.
 */
export function compareCommits(state: RaftState, refusal: Message): void {
  learnCommit(state, refusal)
  const { log, id, config } = state
  if (!config.compareCommits || refusal.commit >= log.committed) return
  // The message has no term: it is true in every term, and must not make its receiver enter one.
  state.sendNow(
    message('MsgCommitted', {
      from: id,
      to: refusal.from,
      commit: log.committed,
      logTerm: log.term(log.committed) ?? 0,
    }),
  )
}

/**
 * Learns from another replica what is committed. A log that holds that entry agrees with all logs
 * up to it (log matching). A candidate that learns of a committed membership change in this way
 * stops campaigning, as it could not have begun with it. The change could take away its vote, and
 * the candidate could still win.
 */
export function learnCommit(state: RaftState, { commit, logTerm }: Message): void {
  if (commit <= state.log.committed || state.log.term(commit) !== logTerm) return
  state.log.commitTo(commit)
  const campaigns = state.role === 'candidate' || state.role === 'pre-candidate'
  if (campaigns && hasUnappliedConfChange(state)) becomeFollower(state, state.term, NONE)
}

function responseType(request: MessageType): 'MsgVoteResp' | 'MsgPreVoteResp' {
  return request === 'MsgPreVote' ? 'MsgPreVoteResp' : 'MsgVoteResp'
}

/**
 * A committed membership change that is not applied yet may take this replica's vote away, or
 * change the quorum that it needs.
 */
function hasUnappliedConfChange(state: RaftState): boolean {
  const { log } = state
  // The log remembers a change that it has handed out, even if the entry has left memory.
  if (log.isApplyingConfChange) return true
  let next = log.applying + 1
  while (next <= log.committed) {
    const entries = log.slice(next, log.committed + 1, SCAN_BYTES)
    // Entries that cannot be read now may hold a change. The next election timeout looks again.
    if (entries === 'compacted' || entries === 'fetching') return true
    if (entries.some((entry) => entry.type !== 'normal')) return true
    next += entries.length
  }
  return false
}

function describeVoter(state: RaftState): string {
  const { lastTerm, lastIndex } = state.log
  return (
    `${hexId(state.id)} [logterm: ${lastTerm}, index: ${lastIndex}, ` +
    `vote: ${hexId(state.vote)}]`
  )
}

function describeCandidate(state: RaftState, request: Message, word: 'for' | 'from'): string {
  return `${describeRequest(request, word)} at term ${state.term}`
}

function describeRequest(request: Message, word: 'for' | 'from' = 'from'): string {
  const candidate: ReplicaId = request.from
  return (
    `${request.type} ${word} ${hexId(candidate)} ` +
    `[logterm: ${request.logTerm}, index: ${request.index}]`
  )
}
