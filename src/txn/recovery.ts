/**
 * Transaction recovery for parallel commits: determines the outcome of a transaction and completes
 * it. There is no coordinator log; the participants' records are the decision. Suppose that a
 * coordinator died after shards A and B had prepared, and a reader is blocked by a lock on A:
 *
 * 1. Recovery takes the participant list from A's prepare record, and sends A and B a `resolve`.
 * 2. Each responds with its record, through its Raft log. Here both are `prepared`.
 * 3. votes.ts derives the decision, a commit at the higher timestamp, and recovery reports it.
 * 4. Recovery sends `commit` to every participant, until each has acknowledged it.
 *
 * A crash at another step of the commit (coordinator.ts) leaves other responses in step 2:
 *
 * - B has no record, because its prepare never arrived. B writes an abort record, so the query also
 *   fences a delayed prepare. The decision is an abort, and A gets an `abort` in step 4.
 * - B has already committed. The decision is that commit, at its timestamp.
 *
 * A coordinator that has all votes starts at step 3. A leader whose lock is overdue, a
 * client that lost its response and the coordinator itself all run this state machine.
 * They may race or die at any step, because each decides from durable records only.
 *
 * Safety rules:
 *
 * - `Abort` drops a prepare record, so it is sent only after the decision. An unlogged rejection is
 *   fenced with `resolve`, which leaves a yes vote in place, and never with `Abort`: all
 *   participants may have voted yes.
 * - *Aborted* is reported only with proof: an abort record was found, an `Abort` removed a prepare
 *   record, or the votes put the commit timestamp past an expiry. `gone` alone proves nothing,
 *   because a commit may have been applied everywhere and forgotten.
 * - An outcome is valid under any participant list. A prepare record under a different list is not
 *   a vote; recovery restarts with that list.
 * - A list that was abandoned in this way can never commit, because one of its members has a record
 *   under another list. Whatever was prepared under it is aborted at the end; otherwise its locks
 *   would stay until the id expires. No other list is aborted, even once the id is decided:
 *   requests that reuse an id can both commit, on different shards.
 * - An abort record proves that its list can never commit. Only the anchor participant
 *   (recovery-actions.ts) can prove that the id as a whole is aborted.
 *
 * The machine is deterministic: each event carries the time, and the cluster time and the jitter
 * are injected. Call `tick` at `wakeAtMs`. `RecoveryActions` are called from within event handlers
 * and must not re-enter the machine.
 *
 * The file is long because the meaning of a response in one phase depends on the lists and proofs
 * found in the others.
 */
import { assert, unreachable } from '../base/assert.ts'
import type { OperationId, Timestamp } from '../base/ids.ts'
import { LazySet } from '../base/lazy-map.ts'
import type { Random } from '../base/random.ts'
import { ABORT_CODES } from './abort-codes.ts'
import type {
  AbortRecord,
  Outcome,
  RecoveryActions,
  AnchorParticipant,
} from './recovery-actions.ts'
import { Round, type TransactionTiming } from './round.ts'
import {
  withFacts,
  type Participant,
  type ParticipantResponse,
  type Plan,
  type Rejection,
  type RequestFacts,
} from './types.ts'
import {
  isFinalRejection,
  sameParticipants,
  Votes,
  type LookupBy,
  type DurableResponse,
} from './votes.ts'

export interface RecoveryOptions {
  readonly id: OperationId
  /**
   * The participant list or, if `lookupBy` is `keys`, one entry per token of the keys that the
   * client gave.
   */
  readonly participants: readonly Participant[]
  /** Defaults to `list`. */
  readonly lookupBy?: LookupBy
  readonly anchor: AnchorParticipant
  /** The request that is being decided, if the caller knows it. */
  readonly requestHash?: number | undefined
  /** The plan whose reads the caller validates after a final rejection, if it is a coordinator. */
  readonly plan?: Plan
  /** An upper bound on the timestamps that any shard has issued so far. */
  readonly latestTimestamp: () => number
  /** When the caller must receive an outcome, even if it is `unknown`. */
  readonly deadlineMs: number
  readonly timing: TransactionTiming
  readonly random: Random
}

/**
 * Maximum number of participant lists that one recovery follows. An id normally has one list, or
 * two in the worst race. More indicates a client that violates the protocol.
 */
const LISTS_MAX = 8

/** Tickets reserved per list. It exceeds the number of keys that one request can contain. */
const TICKETS_PER_LIST = 65_536

type Committed = Extract<ParticipantResponse, { kind: 'committed' }>
type CommitFacts = Omit<Committed, 'kind' | 'outcomes'> & Partial<Pick<Committed, 'outcomes'>>

const NO_PARTICIPANTS: readonly Participant[] = []

/**
 * The abort record for prepares that another attempt left under a losing list. The messages in this
 * file are stored in abort records (see stored-messages.ts).
 */
const SUPERSEDED: AbortRecord = {
  code: 'RETRY',
  message: 'another sending of the same transaction went another way',
}

const ABANDONED: Rejection = {
  code: 'RETRY',
  message: 'the transaction was given up: a participant had not prepared it in time',
  conflicts: [],
}

export const UNCONFIRMED_REJECTION: Rejection = {
  code: 'RETRY',
  message: 'a write was refused, but what the transaction had read may have changed before that',
  conflicts: [],
}

export class Recovery {
  private readonly options: RecoveryOptions
  private readonly actions: RecoveryActions
  private phase: 'querying' | 'committing' | 'aborting' | 'cleaning-up' | 'over' = 'querying'
  private list: readonly Participant[]
  private lookupBy: LookupBy
  private anchor: AnchorParticipant
  private votes: Votes
  private round: Round
  /** Incremented whenever responses to earlier requests can no longer be matched by index. */
  private generation = 0
  private listCount = 1
  /** The list that recovery used before it found a record under the current one. */
  private previousList: readonly Participant[] | undefined
  /** Set when two participants hold records under lists that exclude each other. */
  private crossedList: readonly Participant[] | undefined
  private readonly underCrossedList = new LazySet<number>()
  /** Lists that can never commit, but may have prepares. */
  private readonly abandonedLists: (readonly Participant[])[] = []
  /** The list under which the id was decided. */
  private decidedList = NO_PARTICIPANTS
  private at: Timestamp
  private requestHash: number | undefined
  /** Whether the abort is proven and may be reported. */
  private proven = false
  private reported = false
  /**
   * Whether the commit was found in a record. It may be that of an earlier use of the id, and a
   * `forget` under this expiry could erase the commit of a later one. The recovery that saw the
   * votes sends it, or else the shards do after the expiry.
   */
  private isCommitFromRecord = false
  /**
   * The unlogged rejection that triggered the recovery. It is reported if the records give no more
   * specific reason than `RETRY`.
   */
  private readonly hint: Rejection | undefined
  private rejection: Rejection = ABANDONED

  /**
   * `known.votes` are the votes that a coordinator has already collected under the same list.
   * `known.hint` is the unlogged rejection that triggered the recovery.
   */
  constructor(
    options: RecoveryOptions,
    actions: RecoveryActions,
    nowMs: number,
    known?: { readonly votes: Votes; readonly hint: Rejection | undefined },
  ) {
    const { participants, lookupBy = 'list' } = options
    assert(participants.length > 0, 'recovery needs at least one participant')
    assert(
      participants.length < TICKETS_PER_LIST,
      () => `too many participants to recover: ${participants.length}`,
    )
    this.options = options
    this.actions = actions
    this.list = participants
    this.lookupBy = lookupBy
    this.anchor = lookupBy === 'keys' ? 'all' : options.anchor
    this.votes = known?.votes ?? new Votes(participants.length, lookupBy)
    this.hint = known?.hint
    this.at = this.votes.at
    this.requestHash = options.requestHash
    this.round = this.newRound(nowMs)
    for (let index = 0; index < participants.length; index++) {
      if (this.votes.isKnown(index)) this.round.close(index)
    }
  }

  /** Whether `done` was called. */
  get isDone(): boolean {
    return this.phase === 'over'
  }

  /** When `tick` must be called next; `Infinity` once finished. */
  get wakeAtMs(): number {
    if (this.phase === 'over') return Infinity
    const { deadlineMs, timing } = this.options
    const limit = this.reported ? deadlineMs + timing.giveUpAfterMs : deadlineMs
    return Math.min(limit, this.round.wakeAtMs)
  }

  /**
   * Starts by querying all participants, or by delivering the decision if the known votes already
   * determine it.
   */
  start(nowMs: number): void {
    this.conclude(nowMs)
    this.tick(nowMs)
  }

  /**
   * Starts by querying only participant `first`. The other prepares are still in flight and have
   * until `othersAtMs`.
   */
  startWith(nowMs: number, first: number, othersAtMs: number): void {
    for (let index = 0; index < this.list.length; index++) {
      if (index !== first) this.round.sendAt(index, othersAtMs)
    }
    this.tick(nowMs)
  }

  /**
   * Starts from a known commit and delivers it to all participants again. A participant that voted
   * yes keeps its record until it applies the commit, so once all have acknowledged, all have
   * applied it.
   */
  deliver(nowMs: number, { at, succeeded }: Omit<CommitFacts, 'participants'>): void {
    this.foundCommit(nowMs, { at, succeeded, participants: this.list })
    this.tick(nowMs)
  }

  /**
   * Handles a response to any request of this transaction. It may arrive late or more than once.
   */
  onResponse(nowMs: number, ticket: number, response: ParticipantResponse): void {
    if (this.phase === 'over') return
    const index = this.indexOf(ticket)
    if (index < 0) {
      // The response is for an earlier list. A commit is valid under any list; everything else is
      // queried again. The sender need not be in the current list, which may therefore commit too.
      if (response.kind === 'committed') this.foundCommit(nowMs, response, false)
    } else if (response.kind === 'locked' || response.kind === 'stale-epoch') {
      this.round.failed(index, nowMs)
    } else {
      this.handleResponse(nowMs, index, response)
    }
    this.sendDue(nowMs)
  }

  /** A participant has applied the `Commit`. The acknowledgment carries no other information. */
  acknowledged(nowMs: number, ticket: number): void {
    const index = this.indexOf(ticket)
    if (index < 0 || this.phase !== 'committing') return
    this.participantDone(nowMs, index)
    this.sendDue(nowMs)
  }

  /** A request was not delivered, got no response, or was rejected without being logged. */
  failed(nowMs: number, ticket: number): void {
    const index = this.indexOf(ticket)
    if (index >= 0 && this.phase !== 'over') this.round.failed(index, nowMs)
  }

  tick(nowMs: number): void {
    if (this.phase === 'over') return
    const { deadlineMs, timing } = this.options
    if (nowMs >= deadlineMs) this.report({ kind: 'unknown' })
    if (nowMs >= deadlineMs + timing.giveUpAfterMs) this.finish()
    this.sendDue(nowMs)
  }

  private handleResponse(
    nowMs: number,
    index: number,
    response: Exclude<ParticipantResponse, { kind: 'locked' | 'stale-epoch' }>,
  ): void {
    switch (this.phase) {
      case 'querying':
        this.handleWhileQuerying(nowMs, index, response)
        break
      case 'committing':
        this.handleWhileCommitting(nowMs, index, response)
        break
      case 'aborting':
        this.handleWhileAborting(nowMs, index, response)
        break
      case 'cleaning-up':
        this.participantDone(nowMs, index)
        break
      case 'over':
        break
      default:
        unreachable(this.phase)
    }
  }

  private handleWhileQuerying(
    nowMs: number,
    index: number,
    response: DurableResponse | Extract<ParticipantResponse, { kind: 'other-list' }>,
  ): void {
    if (response.kind === 'committed') {
      this.round.close(index)
      this.foundCommit(nowMs, response)
      return
    }
    if (
      response.kind === 'other-list' ||
      (response.kind === 'prepared' &&
        (this.lookupBy === 'keys' || !sameParticipants(response.participants, this.list)))
    ) {
      this.startOver(nowMs, index, response.participants)
      return
    }
    this.round.close(index)
    this.votes.record(index, response)
    this.conclude(nowMs)
  }

  private handleWhileCommitting(
    nowMs: number,
    index: number,
    response: DurableResponse | Extract<ParticipantResponse, { kind: 'other-list' }>,
  ): void {
    switch (response.kind) {
      case 'committed':
      // No record after expiry means applied by all and forgotten, because a yes vote is never
      // dropped before its outcome.
      case 'gone':
      case 'no-vote':
        this.participantDone(nowMs, index)
        break
      case 'rejected':
      case 'other-list':
        this.contradict(
          `committed at ${this.at}, but participant ${index} responded ${response.kind}`,
        )
        this.participantDone(nowMs, index)
        break
      case 'prepared':
        // A late response to an earlier query. The Commit is still in flight.
        break
      default:
        unreachable(response)
    }
  }

  private handleWhileAborting(
    nowMs: number,
    index: number,
    response: DurableResponse | Extract<ParticipantResponse, { kind: 'other-list' }>,
  ): void {
    switch (response.kind) {
      case 'rejected':
        this.votes.record(index, response)
        if (this.isProof(index)) this.proveAborted(response.rejection)
        this.participantDone(nowMs, index)
        break
      case 'gone':
      case 'no-vote':
        this.votes.record(index, response)
        this.participantDone(nowMs, index)
        break
      case 'committed':
        if (this.proven) {
          if (this.isSameRequest(response))
            this.contradict(`aborted, but participant ${index} committed at ${response.at}`)
          this.participantDone(nowMs, index)
        } else {
          this.foundCommit(nowMs, response)
        }
        break
      case 'other-list':
        this.abortUnderCrossedList(nowMs, index, response.participants)
        break
      case 'prepared':
        // A late vote. Its Abort is in flight, but the record shows that nothing else was decided
        // at this participant.
        if (!sameParticipants(response.participants, this.list)) break
        this.votes.record(index, response)
        if (this.votes.verdict === 'abort' && this.isProof(index)) this.proveAborted(this.rejection)
        break
      default:
        unreachable(response)
    }
  }

  /** Acts on the current verdict of the votes. */
  private conclude(nowMs: number): void {
    const { votes } = this
    switch (votes.verdict) {
      case 'open':
        break
      case 'commit': {
        const { at, succeeded, facts } = votes
        this.foundCommit(nowMs, withFacts({ at, succeeded, participants: this.list }, facts))
        if (votes.finished !== undefined) this.participantDone(nowMs, votes.finished)
        break
      }
      case 'abort':
        this.beginAbort(nowMs)
        this.rejection = this.rejectionToReport(votes.rejection ?? ABANDONED)
        if (this.hasAnchorRecord) this.proveAborted(this.rejection)
        this.finishIfAllDone(nowMs)
        break
      case 'abort-unproven':
        this.beginAbort(nowMs)
        this.finishIfAllDone(nowMs)
        break
      case 'undecidable':
        // The record and its locks stay until an administrator decides the outcome.
        this.report({ kind: 'unknown' })
        this.finish()
        break
      case 'expired':
        this.report({ kind: 'expired' })
        this.decidedList = this.list
        this.cleanUpNext(nowMs)
        break
      default:
        unreachable(votes.verdict)
    }
  }

  /** Reports the commit and delivers it to all participants in the transaction's own list. */
  private foundCommit(nowMs: number, commit: CommitFacts, isFromMember = true): void {
    const { at, succeeded, participants } = commit
    if (this.phase === 'committing') {
      if (at !== this.at && this.isSameRequest(commit))
        this.contradict(`committed at ${this.at} and at ${at}`)
      return
    }
    if (this.phase === 'cleaning-up' && !this.proven) return
    if (this.proven) {
      if (this.isSameRequest(commit))
        this.contradict(`aborted, but a participant committed at ${at}`)
      return
    }
    // Responses to requests of another kind or list must not be mistaken for acknowledgments of
    // this Commit.
    const own = participants
    const isOwn = sameParticipants(own, this.list)
    if (this.phase === 'aborting' || !isOwn) this.generation++
    if (!isOwn && isFromMember) this.abandonList()
    this.phase = 'committing'
    this.at = at
    this.requestHash = commit.requestHash
    this.isCommitFromRecord = commit.outcomes !== undefined
    this.list = own
    this.decidedList = own
    this.round = this.newRound(nowMs)
    const outcome = { kind: 'committed', at, succeeded, participants: own } as const
    this.report(withReportedFacts(outcome, commit))
    this.finishIfAllDone(nowMs)
  }

  private beginAbort(nowMs: number): void {
    this.phase = 'aborting'
    this.decidedList = this.list
    this.round = this.newRound(nowMs)
    for (let index = 0; index < this.list.length; index++) {
      if (this.votes.needsNoAbort(index)) this.round.close(index)
    }
  }

  private proveAborted(found: Rejection): void {
    if (this.proven) return
    this.proven = true
    this.rejection = this.rejectionToReport(found)
    this.report({ kind: 'aborted', rejection: this.rejection })
  }

  private rejectionToReport(found: Rejection): Rejection {
    const isUnconfirmed = isFinalRejection(found) && !this.mayReportFinal
    const rejection = isUnconfirmed ? UNCONFIRMED_REJECTION : found
    return rejection.code === 'RETRY' ? (this.hint ?? rejection) : rejection
  }

  /**
   * A request with one branch carries its reads, so its gateway can validate them afterwards. With
   * conditions, the final rejection may be that of another copy, whose reads only the records can
   * vouch for. A coordinator can also validate the reads of its own plan afterwards.
   */
  private get mayReportFinal(): boolean {
    const { anchor, votes } = this
    if (this.mayCopyFinal) return true
    return anchor !== 'all' && votes.hasOnlyFinalRejections && votes.areFor(this.options.plan)
  }

  /** Whether another copy of the request, which may have read other values, can rely on it. */
  private get mayCopyFinal(): boolean {
    if (this.anchor === 'any') return true
    return (this.votes.readsHeldUntil ?? 0) > this.options.latestTimestamp()
  }

  private get abortRecord(): AbortRecord {
    const { rejection, hint } = this
    const isUnconfirmed = isFinalRejection(rejection) && rejection !== hint && !this.mayCopyFinal
    return abortRecordOf(isUnconfirmed ? UNCONFIRMED_REJECTION : rejection)
  }

  private get hasAnchorRecord(): boolean {
    const { anchor, votes } = this
    if (anchor === 'any') return true
    return anchor === 'all' ? votes.allHaveRecords : votes.hasRecord(anchor)
  }

  /**
   * Whether participant `index` having a record proves that the id being aborted never committed.
   */
  private isProof(index: number): boolean {
    if (this.votes.verdict !== 'abort-unproven') return this.hasAnchorRecord
    // The commit may have been forgotten elsewhere, so only an Abort that found a record counts.
    return this.anchor === 'any' || this.anchor === index
  }

  /** Call only when a member of the current list has a record that is not a vote for it. */
  private abandonList(): void {
    const { abandonedLists, list } = this
    const isKnown = abandonedLists.some((other) => sameParticipants(other, list))
    if (this.lookupBy === 'list' && !isKnown) abandonedLists.push(list)
  }

  /**
   * Runs after the decision has been delivered. Aborts what was prepared under lists that can never
   * commit, one list at a time.
   */
  private cleanUpNext(nowMs: number): void {
    const next = this.abandonedLists.shift()
    if (next === undefined) {
      this.finish()
      return
    }
    if (sameParticipants(next, this.decidedList)) {
      this.cleanUpNext(nowMs)
      return
    }
    this.phase = 'cleaning-up'
    this.generation++
    this.list = next
    this.round = this.newRound(nowMs)
  }

  /** Restarts recovery with the list of a record that was found under a different list. */
  private startOver(nowMs: number, index: number, list: readonly Participant[]): void {
    if (this.previousList !== undefined && sameParticipants(list, this.previousList)) {
      this.abortCrossed(nowMs, index)
      return
    }
    if (this.listCount >= LISTS_MAX) {
      // The lists may form a cycle, whose locks nothing else releases.
      this.report({ kind: 'unknown' })
      this.cleanUpNext(nowMs)
      return
    }
    this.listCount++
    this.generation++
    this.abandonList()
    if (this.lookupBy === 'keys' || this.anchor !== 'any') this.anchor = 'all'
    this.phase = 'querying'
    this.previousList = this.lookupBy === 'list' ? this.list : undefined
    this.lookupBy = 'list'
    this.list = list
    this.votes = new Votes(list.length, 'list')
    this.round = this.newRound(nowMs)
  }

  /**
   * Handles crossed lists: under list A recovery found a record of B, and under B a record of A,
   * each at a member of both. A shard has one record per id and drops it only with an outcome, so
   * neither list can ever collect all votes. Each record is aborted under its own list.
   */
  private abortCrossed(nowMs: number, index: number): void {
    this.crossedList = this.previousList
    this.beginAbort(nowMs)
    this.underCrossedList.add(index)
  }

  private abortUnderCrossedList(nowMs: number, index: number, list: readonly Participant[]): void {
    if (this.crossedList !== undefined && sameParticipants(list, this.crossedList)) {
      this.underCrossedList.add(index)
      this.round.sendAt(index, nowMs)
    } else if (!this.reported && this.crossedList === undefined) {
      this.startOver(nowMs, index, list)
    } else {
      // The id is aborted under every list. The sweep that finds that record will recover by its
      // list and reach the same outcome.
      this.participantDone(nowMs, index)
    }
  }

  private participantDone(nowMs: number, index: number): void {
    this.round.close(index)
    this.finishIfAllDone(nowMs)
  }

  private finishIfAllDone(nowMs: number): void {
    if (this.phase === 'over' || this.round.openCount > 0) return
    if (this.phase === 'committing') {
      if (!this.isCommitFromRecord) this.actions.applied(this.list)
    } else if (!this.proven) {
      this.report({ kind: 'expired' })
    }
    this.cleanUpNext(nowMs)
  }

  private sendDue(nowMs: number): void {
    if (this.phase === 'over') return
    const { round } = this
    for (let index = round.nextDue(nowMs); index >= 0; index = round.nextDue(nowMs)) {
      this.send(index)
    }
  }

  private send(index: number): void {
    const ticket = this.generation * TICKETS_PER_LIST + index
    const participant = this.list[index]!
    switch (this.phase) {
      case 'querying': {
        const list = this.lookupBy === 'keys' ? NO_PARTICIPANTS : this.list
        this.actions.resolve(ticket, participant, list)
        break
      }
      case 'committing':
        this.actions.commit(ticket, participant, this.at)
        break
      case 'aborting': {
        const list = this.underCrossedList.has(index) ? this.crossedList! : this.list
        this.actions.abort(ticket, participant, list, this.abortRecord)
        break
      }
      case 'cleaning-up':
        this.actions.abort(ticket, participant, this.list, SUPERSEDED)
        break
      case 'over':
        break
      default:
        unreachable(this.phase)
    }
  }

  private report(outcome: Outcome): void {
    if (this.reported) return
    this.reported = true
    this.actions.decided(outcome)
  }

  private finish(): void {
    if (this.phase === 'over') return
    assert(this.reported, 'a recovery must report an outcome before it finishes')
    this.phase = 'over'
    this.actions.done()
  }

  /** A reused id can leave the commit of another request, which contradicts nothing. */
  private isSameRequest({ requestHash }: RequestFacts): boolean {
    return (
      requestHash === undefined ||
      requestHash === (this.requestHash ?? this.votes.facts.requestHash)
    )
  }

  private contradict(message: string): void {
    // The records of one use can expire on one shard while another shard still reports them.
    this.actions.contradiction(`${message}; harmless only if the id was reused with another expiry`)
  }

  private indexOf(ticket: number): number {
    const index = ticket - this.generation * TICKETS_PER_LIST
    return index >= 0 && index < this.list.length ? index : -1
  }

  private newRound(nowMs: number): Round {
    return new Round(this.list.length, nowMs, this.options.timing, this.options.random)
  }
}

/** A stored record may have no facts, but on one shard it lists every write. */
function withReportedFacts(
  outcome: Extract<Outcome, { kind: 'committed' }>,
  commit: CommitFacts,
): Outcome {
  const { succeeded, participants, outcomes } = commit
  const isEmptyBranch = !succeeded && participants.length === 0 && outcomes?.length === 0
  return withFacts(isEmptyBranch ? { ...outcome, wroteNothing: true as const } : outcome, commit)
}

export function abortRecordOf(rejection: Rejection): AbortRecord {
  const { message } = rejection
  return { code: ABORT_CODES.find((code) => code === rejection.code) ?? 'RETRY', message }
}
