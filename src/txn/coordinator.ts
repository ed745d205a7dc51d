/**
 * The gateway's coordinator for a cross-shard transaction: two-phase commit with parallel commits.
 * A transfer between shards A and B runs like this:
 *
 * 1. The coordinator sends A and B their `prepare`, both at once.
 * 2. Each shard commits a prepare record through Raft (participant.ts), which locks its keys, and
 *    responds `prepared` with a timestamp. That is its yes vote.
 * 3. The two records are the decision (votes.ts): the transaction *is* committed, at the higher
 *    timestamp. The client gets its response now, after one round of consensus.
 * 4. Each shard gets a `commit`, writes its versions, unlocks and acknowledges.
 * 5. Each shard gets a `forget`, which lets it drop its record of the outcome.
 *
 * A shard that votes no logs an abort record in step 2, and the others get an `abort` in step 4.
 * This class collects the votes. It then hands them to a `Recovery` (recovery.ts), which reports
 * and delivers the decision, also when nothing has failed.
 *
 * A shard with a contended key can go last instead, and then commits with its vote (last-step.ts).
 *
 * The coordinator has no durable state. If it dies, any node reads the records and decides the
 * same:
 *
 * | it dies        | that leaves                      | and recovery                           |
 * | -------------- | -------------------------------- | -------------------------------------- |
 * | in step 1      | a prepare record on A, none on B | fences B's prepare, and aborts on A    |
 * | in step 2 or 3 | prepare records on both          | commits on both                        |
 * | in step 4      | A committed, B prepared          | commits on B, at A's timestamp         |
 * | in step 5      | an outcome that a shard retains  | lets the shard drop it                 |
 *
 * A live coordinator never guesses either. Unless all participants voted yes or one logged a no,
 * recovery decides from the participants' records. That covers:
 *
 * - a late vote;
 * - a rejection that was not logged (full queue, wait-die, stale route);
 * - an id whose outcome is no longer retained;
 * - a record under a different participant list;
 * - a split that has separated one participant's keys.
 *
 * Votes that arrive during recovery still count, because they are records too.
 *
 * A request that is sent twice has two coordinators, which need not know about each other. They may
 * have read at different times and chosen different branches, so their participant lists and plans
 * may differ. Some participants are in every list; there the second coordinator finds the first
 * one's record and recovers by it. If each has prepared some participants, neither can collect all
 * votes. Prepares are idempotent: a participant responds to a duplicate with its recorded vote.
 *
 * Responses may arrive in any order and carry the ticket of any earlier request.
 * `CoordinatorActions` are called from within event handlers and must not re-enter the coordinator.
 */
import { assert, unreachable } from '../base/assert.ts'
import { ERROR_TABLE } from '../base/errors.ts'
import { LazyMap } from '../base/lazy-map.ts'
import type { LastStep } from './last-step.ts'
import { abortRecordOf, Recovery, UNCONFIRMED_REJECTION, type RecoveryOptions } from './recovery.ts'
import type { RecoveryActions } from './recovery-actions.ts'
import { Round } from './round.ts'
import type {
  NoVote,
  Participant,
  ParticipantResponse,
  Plan,
  Rejection,
  RejectedWrite,
  Vote,
  WriteResult,
} from './types.ts'
import { isFinalRejection, sameParticipants, Votes } from './votes.ts'

/** The votes with a final rejection, by participant index. */
export type FinalRejections = ReadonlyMap<number, NoVote>

export interface CoordinatorActions extends RecoveryActions {
  /**
   * Sends participant `index` its prepare: the id, the age, the full participant list, and its
   * reads, ranges and writes.
   */
  prepare(ticket: number, index: number): void
  /** Like `prepare`, for the participant `last`, as a last step. */
  prepareLast(ticket: number, step: LastStep, rejections: FinalRejections): void
  /**
   * The prepare of participant `index` reached a shard that does not own its keys. Refresh the
   * shard map, then call either `rerouted`, stating whether the keys are still in a single shard,
   * or `failed`.
   */
  reroute(ticket: number, index: number): void
}

export interface CoordinatorOptions extends Omit<RecoveryOptions, 'lookupBy'> {
  /**
   * At least two, because a single shard needs no coordinator. Tickets and results follow this
   * order.
   */
  readonly participants: readonly Participant[]
  /** The plan that the prepares carry. */
  readonly plan: Plan
  /** The hash that the prepares carry. */
  readonly requestHash?: number | undefined
  /** The index of the participant that gets its prepare after all others have voted, if any. */
  readonly last?: number | undefined
}

/**
 * How long, in milliseconds, to wait for the remaining votes after the first final rejection. They
 * may report more conflicts, which the client should receive at once, and show that its reads held.
 */
const EXPLAIN_MS = 200

/** After this many failed attempts a prepare is not resent, and recovery determines the outcome. */
const PREPARE_ATTEMPTS_MAX = 4

export class Coordinator {
  /**
   * For each participant, the write results from its vote for this plan; undefined if there is no
   * such vote.
   */
  readonly results: (readonly WriteResult[] | undefined)[]
  /** The conflicts that rejecting participants reported. */
  readonly conflicts: RejectedWrite[] = []
  private readonly options: CoordinatorOptions
  private readonly actions: CoordinatorActions
  private readonly votes: Votes
  private readonly round: Round
  private votesByMs: number
  private readonly finalRejections = new LazyMap<number, NoVote>()
  /** The participant that waits for the other votes. */
  private heldBack: number | undefined
  /** Set once that participant is due, unless it gets a plain prepare. */
  private lastStep: LastStep | undefined
  /** Undefined until voting is over. */
  private recovery: Recovery | undefined

  constructor(options: CoordinatorOptions, actions: CoordinatorActions, nowMs: number) {
    const { participants, timing, random } = options
    assert(
      participants.length > 1,
      () => `a coordinator needs at least two participants, not ${participants.length}`,
    )
    this.options = options
    this.actions = actions
    this.votes = new Votes(participants.length, 'list')
    this.round = new Round(participants.length, nowMs, timing, random)
    this.votesByMs = Math.min(nowMs + timing.voteTimeoutMs, options.deadlineMs)
    this.results = new Array<undefined>(participants.length).fill(undefined)
    this.heldBack = options.last
    if (this.heldBack !== undefined) this.round.sendAt(this.heldBack, Infinity)
  }

  /** Whether `done` was called. */
  get isDone(): boolean {
    return this.recovery?.isDone ?? false
  }

  /** See `Votes.readsHeldUntil`. */
  get readsHeldUntil(): number | undefined {
    return this.votes.readsHeldUntil
  }

  /** See `Votes.validatedRejecters`. */
  get validatedRejecters(): readonly number[] {
    return this.votes.validatedRejecters
  }

  /** When `tick` must be called next; `Infinity` once finished. */
  get wakeAtMs(): number {
    if (this.recovery !== undefined) return this.recovery.wakeAtMs
    return Math.min(this.votesByMs, this.round.wakeAtMs)
  }

  /** Sends every prepare but that of the last participant. */
  start(nowMs: number): void {
    this.sendPrepares(nowMs)
  }

  /**
   * Handles a participant's response, produced at apply. It may belong to any request and may
   * arrive late or more than once.
   */
  onResponse(nowMs: number, ticket: number, response: ParticipantResponse): void {
    if (response.kind === 'prepared') this.keepResults(ticket, response)
    if (this.recovery !== undefined) {
      this.recovery.onResponse(nowMs, ticket, response)
      return
    }
    switch (response.kind) {
      case 'prepared':
        if (sameParticipants(response.participants, this.options.participants)) {
          this.recordVote(nowMs, ticket, response)
        } else {
          this.recoverWith(nowMs, ticket, response)
        }
        break
      case 'rejected':
        if (isFinalRejection(response.rejection)) this.recordFinalRejection(nowMs, ticket, response)
        else this.recoverWith(nowMs, ticket, response)
        break
      case 'locked':
        this.failed(nowMs, ticket)
        break
      case 'stale-epoch':
        this.round.sendAt(ticket, Infinity)
        this.actions.reroute(ticket, ticket)
        break
      case 'committed':
      case 'other-list':
      case 'gone':
      case 'no-vote':
        this.recoverWith(nowMs, ticket, response)
        break
      default:
        unreachable(response)
    }
  }

  /**
   * Handles a rejection that a leader made without a log entry (full queue, wait-die,
   * pre-validation). It is only a hint, because an earlier copy of the prepare may be in the log.
   * Recovery therefore fences this participant first and follows its record.
   */
  rejectedUnlogged(nowMs: number, ticket: number, rejection: Rejection): void {
    if (this.recovery !== undefined) {
      this.recovery.failed(nowMs, ticket)
    } else if (this.votes.verdict !== 'open') {
      this.handOver(nowMs, finalRejection(rejection)).start(nowMs)
    } else if (!this.votes.isKnown(ticket)) {
      const recovery = this.handOver(nowMs, finalRejection(rejection))
      recovery.startWith(nowMs, ticket, this.votesByMs)
    }
  }

  /** A request failed, or may not have been delivered. */
  failed(nowMs: number, ticket: number): void {
    if (this.recovery !== undefined) {
      this.recovery.failed(nowMs, ticket)
    } else if (this.round.attemptsOf(ticket) >= PREPARE_ATTEMPTS_MAX) {
      this.recover(nowMs)
    } else {
      this.round.failed(ticket, nowMs)
    }
  }

  /** A participant has applied the `Commit`. */
  acknowledged(nowMs: number, ticket: number): void {
    this.recovery?.acknowledged(nowMs, ticket)
  }

  /**
   * Called when the shard map has been refreshed after `reroute`. If `whole` is true, the
   * participant's keys are still in one shard, and the same prepare is sent there under the same
   * list. Otherwise the list no longer fits. An id can never change its list, so the transaction is
   * recovered, and the client gets `RETRY` only if recovery aborts it.
   */
  rerouted(nowMs: number, ticket: number, whole: boolean): void {
    if (this.recovery !== undefined) {
      this.recovery.failed(nowMs, ticket)
    } else if (whole && this.round.attemptsOf(ticket) < PREPARE_ATTEMPTS_MAX) {
      this.round.sendAt(ticket, nowMs)
      this.sendPrepares(nowMs)
    } else {
      this.recover(nowMs)
    }
  }

  tick(nowMs: number): void {
    if (this.recovery !== undefined) this.recovery.tick(nowMs)
    else if (nowMs >= this.votesByMs) this.recover(nowMs)
    else this.sendPrepares(nowMs)
  }

  private sendPrepares(nowMs: number): void {
    const { round } = this
    for (let index = round.nextDue(nowMs); index >= 0; index = round.nextDue(nowMs)) {
      // A prepare may be waiting for locks, so a missing response is no reason to resend it.
      round.sendAt(index, Infinity)
      const step = index === this.options.last ? this.lastStep : undefined
      if (step === undefined) this.actions.prepare(index, index)
      else this.actions.prepareLast(index, step, new Map(this.finalRejections))
    }
  }

  private recordVote(nowMs: number, ticket: number, vote: Vote | NoVote): void {
    this.round.close(ticket)
    this.votes.record(ticket, vote)
    // After a final rejection, wait for the other votes too, up to `votesByMs`.
    const { verdict, rejection } = this.votes
    const decided = verdict !== 'open' && (rejection === undefined || !isFinalRejection(rejection))
    if (decided || this.votes.complete) this.recover(nowMs)
    else if (this.heldBack !== undefined && this.votes.lacksOnly(this.heldBack)) {
      this.lastStep = this.planLastStep()
      this.round.sendAt(this.heldBack, nowMs)
      this.heldBack = undefined
      this.sendPrepares(nowMs)
    }
  }

  /**
   * Returns undefined if the yes votes are for another copy of the request, which has planned other
   * writes. Only a plain prepare may then follow, whose vote decides nothing by itself.
   */
  private planLastStep(): LastStep | undefined {
    const { votes } = this
    const { plan, requestHash, anchor, latestTimestamp } = this.options
    if (!votes.areFor(plan) || !votes.areForRequest(requestHash)) return undefined
    const step = { after: votes.at, leastExpiry: votes.earliestExpiry }
    if (votes.rejection === undefined) return step
    // The rule of `Recovery.mayCopyFinal`. The last step itself validates the remaining reads.
    const mayCopy = anchor === 'any' || (votes.knownReadsHeldUntil ?? 0) > latestTimestamp()
    return {
      ...step,
      abortRecord: abortRecordOf(mayCopy ? votes.rejection : UNCONFIRMED_REJECTION),
    }
  }

  private recordFinalRejection(nowMs: number, ticket: number, vote: NoVote): void {
    if (this.votes.isKnown(ticket)) return
    // With conditions, a final rejection is reported only together with all other votes.
    if (this.options.anchor === 'any') this.votesByMs = Math.min(this.votesByMs, nowMs + EXPLAIN_MS)
    this.conflicts.push(...vote.rejection.conflicts)
    this.finalRejections.set(ticket, vote)
    this.recordVote(nowMs, ticket, vote)
  }

  private keepResults(ticket: number, vote: Vote): void {
    const { plan, participants } = this.options
    if (ticket >= this.results.length || vote.plan !== plan) return
    if (sameParticipants(vote.participants, participants)) this.results[ticket] = vote.results
  }

  private recover(nowMs: number): void {
    this.handOver(nowMs, undefined).start(nowMs)
  }

  /** Ends voting and passes the response to a recovery. */
  private recoverWith(nowMs: number, ticket: number, response: ParticipantResponse): void {
    this.handOver(nowMs, undefined).onResponse(nowMs, ticket, response)
  }

  private handOver(nowMs: number, hint: Rejection | undefined): Recovery {
    this.recovery = new Recovery(this.options, this.actions, nowMs, {
      votes: this.votes,
      hint,
    })
    return this.recovery
  }
}

/**
 * The rejection that the client receives for a fenced transaction. The fence has consumed the id,
 * so a code that advises retrying with the same id becomes `RETRY`, which advises a new one.
 */
function finalRejection(rejection: Rejection): Rejection {
  const advice = ERROR_TABLE[rejection.code].retry
  if (advice === 'no' || advice === 'new-id') return rejection
  return { code: 'RETRY', message: rejection.message, conflicts: rejection.conflicts }
}
