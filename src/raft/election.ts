/**
 * Leader election (Raft, section 5.2) with pre-vote (thesis, section 9.6): starting campaigns and
 * handling vote requests.
 *
 * Two rules that etcd/raft lacks keep lease reads safe. A replica that has acknowledged a leader's
 * heartbeat elects no other replica for one election timeout of real time (`promisedUntilMs`), even
 * if a higher term has made it forget the leader. A restarted replica behaves as if it had just
 * acknowledged a heartbeat. Elections triggered by a leader transfer are exempt, because the leader
 * forfeits its lease first.
 *
 * A candidate requests votes only once its term, its own vote and the log that it advertises are
 * durable (Raft, figure 2; thesis, section 3.8). The other replicas can form a quorum without it.
 * If they elected it before the term was on its disk, a crash could make it forget that term; it
 * could then be elected again in the same term and write different entries at the same indexes. A
 * crash could also shorten the log on which the votes were based.
 *
 * A membership takes effect when it is applied. A candidate may therefore need the vote of a
 * replica that does not consider itself a voter: one that learned of its removal before the
 * candidate did, or one that does not yet know that it was added. Such a replica never campaigns,
 * so a vote rejection is used to exchange commit indexes. The rejection, sent regardless of the
 * terms, gives the candidate the current term and commit index. The candidate's response
 * (`MsgCommitted`) gives the rejecting replica the candidate's commit index.
 */
import type { ElectionCause } from '../base/election-cause.ts'
import type { ReplicaId } from '../base/ids.ts'
import { hexId } from './describe.ts'
import { allVoters, isVoter } from './membership.ts'
import { message, NONE, type Message, type MessageType } from './messages.ts'
import { stopWaitingForSuccessor } from './hibernation.ts'
import { becomeCandidate, becomeFollower, becomePreCandidate } from './roles.ts'
import type { RaftState } from './state.ts'

export type CampaignKind = 'pre-vote' | 'election' | 'transfer'

/** Bytes of entries to read per step when scanning for an unapplied membership change. */
const SCAN_BYTES = 1 << 20

/** Starts an election if this replica is eligible. */
export function startElection(state: RaftState, cause: ElectionCause): void {
  const isTransfer = cause === 'transfer'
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
  state.electionCause = cause
  if (isTransfer) campaign(state, 'transfer')
  else campaign(state, state.config.preVote ? 'pre-vote' : 'election')
}

/** Becomes a candidate or pre-candidate, and requests votes from the voters of both halves. */
export function campaign(state: RaftState, kind: CampaignKind): void {
  if (kind === 'pre-vote') becomePreCandidate(state)
  else becomeCandidate(state)
  // A transfer has no rival, so if its votes are late, giving up early only delays it.
  if (state.campaigns++ < state.config.shortCampaigns && kind !== 'transfer') shortenTimeout(state)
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
 * Picks a timeout of 40% to 80% of the election timeout: long enough for votes to arrive, and
 * randomized so that two candidates rarely collide again.
 */
function shortenTimeout(state: RaftState): void {
  const { electionTicks, random } = state.config
  const minTicks = Math.ceil(0.4 * electionTicks)
  state.randomizedElectionTicks = random.integer(
    minTicks,
    Math.max(minTicks, Math.ceil(0.8 * electionTicks) - 1),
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

/** Grants or rejects a vote or pre-vote request whose term is at least this replica's. */
export function handleVoteRequest(state: RaftState, request: Message): void {
  const isPreVote = request.type === 'MsgPreVote'
  // A replica has one vote per term (Raft, section 5.2), and none if it knows the term's leader. A
  // repeated request gets the same response.
  const canVote =
    state.vote === request.from ||
    (state.vote === NONE && state.lead === NONE) ||
    (isPreVote && request.term > state.term)
  if (!canVote || !state.log.isUpToDate(request.logTerm, request.index)) {
    if (canVote) stopWaitingForSuccessor(state)
    rejectVote(state, request)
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
 * Rejects a vote request. A non-voter includes its commit index. It may be a leader that was
 * removed and stepped down before the candidate learned of the removal. The candidate then still
 * needs this vote, and because this replica has the longer log, neither could ever be elected.
 */
function rejectVote(state: RaftState, request: Message): void {
  state.info(() => `${describeVoter(state)} rejected ${describeCandidate(state, request, 'from')}`)
  const { log, id, term } = state
  const includesCommit = !isVoter(state.conf, id)
  state.sendAfterAppend(
    message(responseType(request.type), {
      from: id,
      to: request.from,
      term,
      reject: true,
      commit: includesCommit ? log.committed : 0,
      logTerm: includesCommit ? (log.term(log.committed) ?? 0) : 0,
    }),
  )
}

/**
 * Handles a vote request from a lower term. A pre-vote is always rejected explicitly: ignoring it
 * could leave two replicas waiting for each other.
 *
 * A vote request needs no response if this replica will request the candidate's vote itself,
 * because that request carries the higher term. A replica that may not campaign never sends one,
 * and a replica that does not know the candidate as a voter sends them only to others. These two
 * must respond. Otherwise the candidate never catches up with a term that another replica keeps
 * incrementing.
 */
export function handleStaleVoteRequest(state: RaftState, request: Message): void {
  const willRequestVote = isVoter(state.conf, state.id) && isVoter(state.conf, request.from)
  if (request.type === 'MsgPreVote' || (state.config.compareCommits && !willRequestVote)) {
    rejectVote(state, request)
  }
}

/**
 * Adopts the commit index of a vote rejection from any term, and responds with this replica's if
 * that is higher.
 *
 * The rejecting replica may not yet know that it is a voter. Its log can be longer than that of the
 * leader that promoted it and then crashed, because a leader sends appends without waiting for its
 * own disk. In that case only the rejecting replica is electable, and without the commit index it
 * would never campaign. A voter with the longer log does campaign, but may depend on the vote of a
 * replica whose removal it has not yet learned.
 */
export function compareCommits(state: RaftState, rejection: Message): void {
  learnCommit(state, rejection)
  const { log, id, config } = state
  if (!config.compareCommits || rejection.commit >= log.committed) return
  // The message carries no term: it is valid in every term, and must not change the receiver's.
  state.sendNow(
    message('MsgCommitted', {
      from: id,
      to: rejection.from,
      commit: log.committed,
      logTerm: log.term(log.committed) ?? 0,
    }),
  )
}

/**
 * Adopts another replica's commit index. By the Log Matching property, a log that contains the
 * committed entry also contains all entries before it. A candidate that learns of a committed
 * membership change this way abandons its campaign, which it could not have started with that
 * knowledge: the change might remove it as a voter, yet it could still win.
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
 * Whether a membership change is committed but not applied. Such a change may remove this replica
 * as a voter, or alter the quorum that it needs.
 */
function hasUnappliedConfChange(state: RaftState): boolean {
  const { log } = state
  // The log tracks a change that is being applied, even if its entry is no longer in memory.
  if (log.isApplyingConfChange) return true
  let next = log.applying + 1
  while (next <= log.committed) {
    const entries = log.slice(next, log.committed + 1, SCAN_BYTES)
    // Entries that are unavailable now may contain a change. The next election timeout checks
    // again.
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

function describeCandidate(
  state: RaftState,
  request: Message,
  preposition: 'for' | 'from',
): string {
  return `${describeRequest(request, preposition)} at term ${state.term}`
}

function describeRequest(request: Message, preposition: 'for' | 'from' = 'from'): string {
  const candidate: ReplicaId = request.from
  return (
    `${request.type} ${preposition} ${hexId(candidate)} ` +
    `[logterm: ${request.logTerm}, index: ${request.index}]`
  )
}
