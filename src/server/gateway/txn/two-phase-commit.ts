/**
 * Two-phase commit for a transaction that spans several shards: builds one prepare per participant,
 * hands them to the coordinator and converts its outcome to the client's response.
 */
import { RingKvError } from '../../../base/errors.ts'
import { withFacts, type Plan } from '../../../txn/types.ts'
import { isOtherRequest } from '../shared/request-hash.ts'
import { isSingleShard, type ShardFragment } from '../shared/shard-fragments.ts'
import {
  errorOfOutcome,
  gatherWriteResults,
  lacksValues,
  isWrite,
  resultsOf,
} from './transaction-results.ts'
import type { TransactionCall } from './transaction-call.ts'
import type { MultiShardPlan } from './transaction-plan.ts'
import type {
  PlannedTransaction,
  ParticipantPrepare,
  TransactionResult,
} from '../shared/transaction-runner.ts'

/** @throws RingKvError TXN_TOO_LARGE */
export function commitTwoPhase(call: TransactionCall, plan: MultiShardPlan): void {
  const { context, writeIdentity, request } = call
  const { fragments, anchor } = plan
  const { transactionParticipants: max } = context.cluster.limits
  if (fragments.length > max) {
    throw new RingKvError(
      'TXN_TOO_LARGE',
      `${fragments.length} shards in one transaction, more than the limit of ${max} (the setting transactionParticipants)`,
    )
  }
  context.options.meters.transactionStarted(fragments.length)
  const age = request.age > 0 ? request.age : context.options.clock.peek()
  const participants = fragments.map(({ participant }) => participant)
  const { requestHash } = writeIdentity
  const wroteNothing = request.transaction.compares.length > 0 && !plan.operations.some(isWrite)
  const facts = wroteNothing ? { requestHash, wroteNothing } : writeIdentity
  const { id, mapVersion, lowWater, author } = writeIdentity
  const { succeeded } = plan
  const digest = planOf(writeIdentity, plan)
  const { self: node, bootCounter } = context.options
  const coordinator = { node, bootCounter }
  const prepares = fragments.map(
    ({ participant, tokens, reads, ranges, writes }): ParticipantPrepare => ({
      participant,
      prepare: withFacts(
        {
          kind: 'prepare' as const,
          id,
          lowWater,
          author,
          age,
          coordinator,
          succeeded,
          plan: digest,
          participants,
          reads,
          ranges,
          writes,
        },
        facts,
      ),
      isSingleShard: () => isSingleShard(context.shards, tokens),
    }),
  )
  const planned: PlannedTransaction = {
    id,
    mapVersion,
    participants,
    plan: digest,
    anchor,
    prepares,
  }
  context.options.transactions.commit(planned, call.deadlineMs, (result) =>
    respond(call, plan, result),
  )
}

/**
 * Votes must not be combined across expiries either: the abort records that end one attempt may
 * expire while a prepare of the other is still valid. Gateways that send no hash omit the expiry.
 */
function planOf(
  { id, requestHash }: TransactionCall['writeIdentity'],
  { digest }: MultiShardPlan,
): Plan {
  return requestHash === undefined ? digest : digest + id.expiry
}

/**
 * The fragments whose reads were neither validated with a final rejection nor locked up to it.
 * Validating the others would starve the transaction on a hot key, which has gone to its next
 * writer by now.
 */
function unprotected(
  { context }: TransactionCall,
  { fragments }: MultiShardPlan,
  { results, readsHeldUntil = 0, validatedRejecters }: TransactionResult,
): readonly ShardFragment[] {
  const latest = context.options.transactions.options.latestTimestamp()
  const wasUnlocked = (i: number) => readsHeldUntil <= latest || results[i] === undefined
  return fragments.filter((_, i) => wasUnlocked(i) && !validatedRejecters.includes(i))
}

function respond(call: TransactionCall, plan: MultiShardPlan, result: TransactionResult): void {
  const { outcome, results, conflicts } = result
  if (outcome.kind !== 'committed') {
    const error = errorOfOutcome(outcome, conflicts)
    if (outcome.kind !== 'aborted') call.fail(error)
    else call.respondAborted(error, unprotected(call, plan, result))
    return
  }
  const { fragments, succeeded, operations, rows } = plan
  const { at } = outcome
  const written = gatherWriteResults(fragments, results)
  // Some votes were not seen, or belong to another attempt. This attempt's reads may not be the
  // ones that committed, so the results are rebuilt from the record. So are those that did not fit.
  if (
    written === undefined ||
    isOtherRequest(call.writeIdentity, outcome) ||
    lacksValues(operations, written)
  ) {
    call.respondFromRecord(outcome)
  } else {
    const operationResults = resultsOf(operations, written, rows, at)
    call.respondCommitted({ succeeded, results: operationResults, timestamp: at })
  }
}
