/**
 * One-phase commit: a transaction whose keys all belong to one shard runs as a single command in
 * one Raft entry, without a prepare phase.
 */
import { RingKvError } from '../../../base/errors.ts'
import { STARVATION_MICROS } from '../../../base/reservation-limits.ts'
import type { CommandReply } from '../../../shard/messages/request.ts'
import { isSingleShard } from '../shared/shard-fragments.ts'
import { errorOfRejection, type ResultOf } from '../../common/routing/replies.ts'
import type { TransactionCall } from './transaction-call.ts'
import { isReadOnly, type OneShardPlan, type Transaction } from './transaction-plan.ts'

/** @param replan called if a split has spread the keys over several shards, and nothing has run */
export function commitOnePhase(
  call: TransactionCall,
  { transaction, tokens }: OneShardPlan,
  replan: () => void,
): void {
  const { context, request, deadlineMs } = call
  const { clock, meters, router } = context.options
  const { id, lowWater, author, requestHash, resent, mapVersion } = call.writeIdentity
  const command = { kind: 'transact', id, lowWater, author, requestHash, ...transaction } as const
  const isStarving = request.age > 0 && request.age + STARVATION_MICROS < clock.peek()
  meters.transactionStarted(1)
  router.propose(tokens[0]!, command, deadlineMs, (reply) => respond(call, transaction, reply), {
    resent,
    mapVersion,
    age: isStarving ? request.age : undefined,
    span: {
      isSingleShard: () => isSingleShard(context.shards, tokens),
      onSplit: (maybeLogged) => {
        // If a write may already be in the Raft log, its recorded outcome decides.
        if (maybeLogged && !isReadOnly(request.transaction)) call.recoverOutcome()
        else call.resume(replan)
      },
    },
  })
}

function respond(call: TransactionCall, sent: Transaction, reply: ResultOf<'transact'>): void {
  if (reply instanceof RingKvError) onFailure(call, reply)
  else if (reply.kind === 'rejected') call.respondRejected(errorOfRejection(reply.rejection))
  else if (reply.kind === 'transacted') {
    const { succeeded, results, timestamp } = reply
    const resultsTooLarge = areResultsOmitted(reply, sent)
    call.respondCommitted({ succeeded, results, timestamp, resultsTooLarge })
  } else onDuplicate(call, reply)
}

/**
 * A leader rejects a commit of a reserved key without a log entry. The id is fenced before the
 * client starts over, or a delayed copy of the request could still commit.
 */
function onFailure(call: TransactionCall, error: RingKvError): void {
  if (error.code === 'RETRY') call.recoverOutcome(error)
  else call.fail(error)
}

/**
 * Handles a retry that the shard has deduplicated: it has an outcome (`recorded`) or two-phase
 * commit state (`participant`) for the operation id. The local record is enough only if this
 * shard owns the keys of both branches, because an earlier attempt may have taken the other
 * branch. Otherwise transaction recovery determines the outcome.
 */
function onDuplicate(
  call: TransactionCall,
  reply: Extract<CommandReply, { kind: 'recorded' | 'participant' }>,
): void {
  const { context, request } = call
  if (reply.kind === 'recorded' && isSingleShard(context.shards, request.tokens)) {
    call.respondFromRecord({ ...reply, participants: [] }, reply.outcomes)
  } else call.recoverOutcome()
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
