/**
 * One-phase commit: a transaction whose keys all belong to one shard runs as a single command in
 * one Raft entry, without a prepare phase. This object is itself the request that the router
 * delivers to the shard's leader.
 */
import { RingKvError } from '../../../base/errors.ts'
import type { Token } from '../../../base/ids.ts'
import { STARVATION_MICROS } from '../../../base/reservation-limits.ts'
import type { Command } from '../../../shard/messages/command.ts'
import type { CommandReply } from '../../../shard/messages/request.ts'
import type { RoutedRequest, RoutedResult } from '../../routing/routed-request.ts'
import { isSingleShard } from '../shared/shard-fragments.ts'
import { errorOfRejection, expectReply } from '../../routing/replies.ts'
import type { TransactionCall, TransactionExecutor } from './transaction-call.ts'
import { isReadOnly, type OneShardPlan, type Transaction } from './transaction-plan.ts'

export class OnePhaseCommit implements RoutedRequest {
  readonly read = undefined
  readonly isCommitStep = false
  readonly token: Token
  readonly command: Extract<Command, { kind: 'transact' }>
  readonly deadlineMs: number
  readonly resent: boolean
  readonly age: number | undefined
  private readonly executor: TransactionExecutor
  private readonly call: TransactionCall
  /** The ring positions of the transaction's keys. */
  private readonly tokens: readonly Token[]

  constructor(executor: TransactionExecutor, call: TransactionCall, plan: OneShardPlan) {
    const { id, lowWater, author, resent } = call.writeIdentity
    this.executor = executor
    this.call = call
    this.tokens = plan.tokens
    this.token = plan.tokens[0]!
    this.command = { kind: 'transact', id, lowWater, author, ...plan.transaction }
    this.deadlineMs = call.caller.deadlineMs
    this.resent = resent
    const { age } = call.request
    const isStarving = age > 0 && age + STARVATION_MICROS < call.context.options.clock.peek()
    this.age = isStarving ? age : undefined
  }

  start(): void {
    const { router, options } = this.call.context
    options.meters.transactionStarted(1)
    router.send(this)
  }

  isSingleShard(): boolean {
    return isSingleShard(this.call.context.shards, this.tokens)
  }

  /** Called by the router with the shard's reply, or with the reason why there is none. */
  done(result: RoutedResult): void {
    if (result.kind === 'spans-shards') {
      this.onSplit(result.maybeLogged)
      return
    }
    const reply = expectReply(result, 'transacted', 'recorded', 'participant', 'rejected')
    if (reply instanceof RingKvError) this.onFailure(reply)
    else if (reply.kind === 'rejected') this.call.respondRejected(errorOfRejection(reply.rejection))
    else if (reply.kind === 'transacted') {
      const { succeeded, results, timestamp } = reply
      const resultsTooLarge = areResultsOmitted(reply, this.command)
      this.call.respondCommitted({ succeeded, results, timestamp, resultsTooLarge })
    } else this.onDuplicate(reply)
  }

  /**
   * A leader rejects a commit of a reserved key without a log entry. The id is fenced before the
   * client starts over, or a delayed copy of the request could still commit.
   */
  private onFailure(error: RingKvError): void {
    if (error.code === 'RETRY') this.call.recoverOutcome({ fallbackError: error })
    else this.call.caller.fail(error)
  }

  /**
   * Handles a split that has spread the keys over several shards. If a write may already be in the
   * Raft log, its recorded outcome decides. Otherwise the transaction is planned again.
   */
  private onSplit(maybeLogged: boolean): void {
    if (maybeLogged && !isReadOnly(this.call.request.transaction)) {
      this.call.recoverOutcome()
      return
    }
    try {
      this.executor.start(this.call)
    } catch (error) {
      this.call.caller.fail(error)
    }
  }

  /**
   * Handles a retry that the shard has deduplicated: it has an outcome (`recorded`) or two-phase
   * commit state (`participant`) for the operation id. The local record is enough only if this
   * shard owns the keys of both branches, because an earlier attempt may have taken the other
   * branch. Otherwise transaction recovery determines the outcome.
   */
  private onDuplicate(reply: Extract<CommandReply, { kind: 'recorded' | 'participant' }>): void {
    const { context, request } = this.call
    if (reply.kind === 'recorded' && isSingleShard(context.shards, request.tokens)) {
      const { at, succeeded, outcomes } = reply
      this.call.respondFromRecord({ at, succeeded, participants: [] }, outcomes)
    } else this.call.recoverOutcome()
  }
}

/**
 * Whether a remote leader omitted the results because they were too large to send. It then returns
 * an empty list although the branch that ran has operations.
 */
function areResultsOmitted(
  { succeeded, results }: Extract<CommandReply, { kind: 'transacted' }>,
  { then, otherwise }: Pick<Transaction, 'then' | 'otherwise'>,
): boolean {
  return results.length === 0 && (succeeded ? then : otherwise).length > 0
}
