/**
 * The state of one client transaction from request to response, shared by all execution strategies.
 *
 * The request may be a duplicate, possibly of one sent through another gateway, whether or not it
 * is marked `resent`. The response must then repeat the original one or report that its results are
 * no longer available. This class therefore keeps everything that the response needs, for every
 * branch that another attempt may have taken.
 */
import { hasCode, rejectionError, RingKvError } from '../../../base/errors.ts'
import type { Timestamp, Token } from '../../../base/ids.ts'
import type { Requester } from '../../../net/session/request-handler.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import {
  RESPONSE_BYTES_MAX,
  responseTooLarge,
  withPopped,
} from '../../../net/wire/response-size.ts'
import {
  encodeTransactOutcome,
  returnedResults,
  type TransactOutcome,
} from '../codec/transaction-codec.ts'
import type { Participant, RequestFacts } from '../../../txn/types.ts'
import { isFinalRejection } from '../../../txn/votes.ts'
import type { WriteOutcome } from '../../../versions/version.ts'
import { oversizedKey, resultsBytes, resultsBytesMax } from '../../common/calls/row-bytes.ts'
import type { GatewayContext, WriteIdentity } from '../shared/context.ts'
import { locateCommit } from './locate-commit.ts'
import { validateReads } from './read-only-validation.ts'
import { participantsOf } from '../shared/shard-fragments.ts'
import { explainConflicts } from '../write/explain-conflicts.ts'
import { ResultRebuilder, type CommittedTransaction } from './result-rebuilder.ts'
import { errorOfOutcome, isWrite, unknownOutcome } from './transaction-results.ts'
import { isReadOnly, planValidation, type Transaction } from './transaction-plan.ts'
import { asNewest } from '../shared/row-contexts.ts'
import { addContexts } from './write-contexts.ts'
import { idReused, isOtherRequest } from '../shared/request-hash.ts'
import { findEarlierAttempt } from '../shared/earlier-attempt.ts'

/** A decoded transaction request. */
export interface TransactionRequest {
  readonly transaction: Transaction
  /** The tokens (ring positions) of every key that any branch compares, reads or writes. */
  readonly tokens: readonly Token[]
  /** Start time of the first attempt, which is the transaction's wait-die priority; 0 = now. */
  readonly age: Timestamp
}

type ReadSet = Pick<Transaction, 'reads' | 'ranges'>

/** The record of a committed transaction. */
interface CommitRecord extends RequestFacts {
  readonly at: Timestamp
  readonly succeeded: boolean
  /** Empty for a one-phase commit. */
  readonly participants: readonly Participant[]
}

const UNCONFIRMED = 'a write was refused, and the reads that led to it could not be validated'

export class TransactionCall {
  readonly context: GatewayContext
  readonly writeIdentity: WriteIdentity
  readonly request: TransactionRequest
  readonly deadlineMs: number
  /** Called before the response is sent, with the error if there is one. */
  onResponse: ((error: unknown) => void) | undefined = undefined
  /** Set while the transaction has a turn (one-shot-turns.ts). */
  endTurn: (() => void) | undefined = undefined
  private readonly from: Requester
  private readonly message: wire.Request

  constructor(
    context: GatewayContext,
    from: Requester,
    message: wire.Request,
    writeIdentity: WriteIdentity,
    request: TransactionRequest,
  ) {
    this.context = context
    this.from = from
    this.message = message
    this.writeIdentity = writeIdentity
    this.request = request
    this.deadlineMs = context.deadlineOf(message)
  }

  succeed(outcome: TransactOutcome): void {
    this.onResponse?.(undefined)
    this.endTurn?.()
    const { message, writeIdentity } = this
    const transact = encodeTransactOutcome(outcome, writeIdentity.minted, message.transact)
    const hasPops = this.bytesMaxOf(outcome) > RESPONSE_BYTES_MAX
    this.from.respond(message.id, hasPops ? withPopped({ transact }) : { transact })
  }

  fail(error: unknown): void {
    this.onResponse?.(error)
    this.endTurn?.()
    this.context.respondError(this.from, this.message.id, error, this.writeIdentity.id)
  }

  /** Continues after a wait, during which a keyspace may have been dropped. */
  resume(step: () => void): void {
    try {
      step()
    } catch (error) {
      this.fail(error)
    }
  }

  /** Calls `run` unless an earlier attempt may have committed in a keyspace that lost its name. */
  unlessAttempted(run: () => void): void {
    const { id, former } = this.writeIdentity
    const { transaction, tokens } = this.request
    if (former.length === 0 || isReadOnly(transaction)) {
      run()
      return
    }
    const { deadlineMs } = this
    findEarlierAttempt(this.context, { id, tokens, former, deadlineMs }, (attempt) => {
      this.resume(attempt === undefined ? run : () => this.recoverOutcome())
    })
  }

  /** Responds with success. Results that exceed the response size limit are omitted. */
  respondCommitted(outcome: TransactOutcome): void {
    if (outcome.resultsTooLarge !== true && this.fits(outcome)) {
      const operations = this.operationsOf(outcome)
      const { context, from, deadlineMs } = this
      const results = outcome.results.map((row, i) =>
        'outcome' in row ? row : asNewest(operations[i]!.keyspace, row, false),
      )
      const shown = { ...outcome, results }
      if (this.message.transact?.returnContexts !== true) this.succeed(shown)
      else addContexts(context, from, operations, shown, deadlineMs, (all) => this.succeed(all))
      return
    }
    // A read-only branch has no effect, so without its rows there is no success to report.
    if (this.operationsOf(outcome).some(isWrite)) {
      this.succeed({ ...outcome, results: [], resultsTooLarge: true })
    } else this.fail(responseTooLarge(undefined, oversizedKey(outcome.results)))
  }

  /**
   * Responds for an aborted transaction. A shard rejects a write without knowing whether the reads
   * on other shards hold, so the final rejection stands only if those are still valid afterwards.
   * @param unconfirmed the reads that are not known to have been valid at the final rejection
   */
  respondAborted(error: RingKvError, unconfirmed: readonly ReadSet[]): void {
    const reads = unconfirmed.flatMap((each) => each.reads)
    const ranges = unconfirmed.flatMap((each) => each.ranges)
    if (!isFinalRejection(error) || reads.length + ranges.length === 0) {
      this.respondRejected(error, isFinalRejection(error))
      return
    }
    this.resume(() => {
      const plan = planValidation(this.context, reads, ranges)
      validateReads(this.context, plan, this.deadlineMs, (failure) => {
        if (failure === undefined) this.respondRejected(error, true)
        else if (hasCode(failure, 'RETRY', 'KEYSPACE_UNKNOWN')) this.fail(failure)
        else this.fail(new RingKvError('RETRY', UNCONFIRMED))
      })
    })
  }

  /** @param readsValidated tells the SDK that it need not validate the reads itself */
  respondRejected(error: RingKvError, readsValidated = false): void {
    const { then, otherwise } = this.request.transaction
    const writes = [...then, ...otherwise].filter(isWrite)
    const { deadlineMs } = this
    const request = { id: this.writeIdentity.id, writes, deadlineMs }
    explainConflicts(this.context, request, error, (explained) => {
      const { code, message } = explained
      const details = { ...(explained.details as object | undefined), readsValidated }
      this.fail(readsValidated ? rejectionError(code, message, details) : explained)
    })
  }

  /**
   * Determines the outcome of a transaction that was sent before or may be in a Raft log, by
   * running recovery for its operation id. The recorded outcome, which includes the branch that
   * ran, becomes the response. The client may start over only if no attempt has committed.
   * @param fallbackError the error to return if no earlier attempt took effect
   */
  recoverOutcome(fallbackError?: RingKvError): void {
    const { id, former, mapVersion } = this.writeIdentity
    const tokens = [...this.request.tokens, ...former.map(({ token }) => token)]
    const participants = participantsOf(this.context.shards, tokens)
    const { transactions } = this.context.options
    transactions.recover(id, participants, this.deadlineMs, (outcome) => {
      if (outcome.kind === 'committed') this.respondFromRecord(outcome)
      // An earlier attempt may have gone to a keyspace that this gateway did not know by the name.
      else if (this.hasLostName(mapVersion)) this.fail(unknownOutcome())
      else {
        const error = errorOfOutcome(outcome, [])
        if (error.code === 'RETRY') this.fail(fallbackError ?? error)
        else if (outcome.kind !== 'aborted') this.fail(error)
        else if (participants.length === 1) this.respondRejected(error)
        else this.respondAborted(error, [this.request.transaction])
      }
    })
  }

  /**
   * Responds for a transaction that has already committed, rebuilding its results.
   * @param outcomes the outcome of each write, in order; undefined = query the participants
   */
  respondFromRecord(committed: CommitRecord, outcomes?: readonly WriteOutcome[]): void {
    if (isOtherRequest(this.writeIdentity, committed)) {
      this.fail(idReused())
      return
    }
    const { at, succeeded, participants } = committed
    const operations = this.operationsOf(committed)
    const { deadlineMs } = this
    const transaction = { id: this.writeIdentity.id, at, participants, operations, deadlineMs }
    if (this.writeIdentity.former.length === 0) {
      this.respondRebuilt(transaction, succeeded, outcomes)
      return
    }
    locateCommit(this.context, transaction, (located) => {
      if (located !== undefined) this.respondRebuilt(located, succeeded, outcomes)
      else this.respondCommitted({ succeeded, timestamp: at, results: [], resultsForgotten: true })
    })
  }

  private hasLostName(sinceVersion: number): boolean {
    const { reads, ranges, compares, then, otherwise } = this.request.transaction
    return [...reads, ...ranges, ...compares, ...then, ...otherwise].some(({ keyspace }) =>
      this.context.cluster.hasLostName(keyspace, sinceVersion),
    )
  }

  private respondRebuilt(
    transaction: CommittedTransaction,
    succeeded: boolean,
    outcomes: readonly WriteOutcome[] | undefined,
  ): void {
    const { at } = transaction
    this.resume(() => {
      new ResultRebuilder(this.context, transaction, this.bytesMaxOf({ succeeded })).rebuild(
        outcomes,
        (results) => {
          const isKnown = typeof results !== 'string'
          this.respondCommitted({
            succeeded,
            timestamp: at,
            results: isKnown ? results : [],
            resultsForgotten: results === 'forgotten',
            resultsTooLarge: results === 'too-large',
          })
        },
      )
    })
  }

  /** Whether the results are within the response size limit. Lists are cut only if that matters. */
  private fits(outcome: TransactOutcome): boolean {
    const bytesMax = this.bytesMaxOf(outcome)
    return (
      resultsBytes(outcome.results) <= bytesMax ||
      resultsBytes(returnedResults(outcome, this.message.transact)) <= bytesMax
    )
  }

  /** An interactive transaction has read the elements of its pops before it commits. */
  private bytesMaxOf(branch: { readonly succeeded: boolean }): number {
    return this.message.transact ? resultsBytesMax(this.operationsOf(branch)) : RESPONSE_BYTES_MAX
  }

  private operationsOf({ succeeded }: { readonly succeeded: boolean }) {
    const { then, otherwise } = this.request.transaction
    return succeeded ? then : otherwise
  }
}
