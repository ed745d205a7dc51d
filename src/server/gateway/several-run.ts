/**
 * Two-phase commit for a transaction that spans several shards: builds one prepare per participant,
 * hands them to the coordinator and converts its outcome to the client's response.
 */
import { RingKvError } from '../../base/errors.ts'
import type { Timestamp } from '../../base/ids.ts'
import type { Participant } from '../../txn/types.ts'
import { areTogether, type Part } from './parts.ts'
import { errorOfOutcome, gather, resultsOf } from './transaction-answers.ts'
import type { TransactionCall } from './transaction-call.ts'
import type { SeveralPlan } from './transaction-plan.ts'
import type {
  PlannedTransaction,
  TransactionPart,
  TransactionResult,
} from './transaction-runner.ts'

export class SeveralRun {
  private readonly call: TransactionCall
  private readonly plan: SeveralPlan

  constructor(call: TransactionCall, plan: SeveralPlan) {
    this.call = call
    this.plan = plan
  }

  /** @throws RingKvError TXN_TOO_LARGE */
  start(): void {
    const { context, identified, request, caller } = this.call
    const { parts, digest, witness } = this.plan
    const { transactionParticipants: max } = context.cluster.limits
    if (parts.length > max) {
      throw new RingKvError(
        'TXN_TOO_LARGE',
        `${parts.length} shards in one transaction, more than the limit of ${max}`,
      )
    }
    const age = request.age > 0 ? request.age : context.options.clock.peek()
    const participants = parts.map(({ participant }) => participant)
    const planned: PlannedTransaction = {
      id: identified.id,
      participants,
      plan: digest,
      witness,
      parts: parts.map((part) => this.partOf(part, participants, age)),
    }
    context.options.transactions.commit(planned, caller.deadlineMs, (result) => this.ended(result))
  }

  private partOf(
    part: Part,
    participants: readonly Participant[],
    age: Timestamp,
  ): TransactionPart {
    const { context, identified } = this.call
    const { id, lowWater, author } = identified
    const { succeeded, digest: plan } = this.plan
    const { participant, tokens, reads, ranges, writes } = part
    return {
      participant,
      prepare: {
        kind: 'prepare',
        id,
        lowWater,
        author,
        age,
        succeeded,
        plan,
        participants,
        reads,
        ranges,
        writes,
      },
      whole: () => areTogether(context.shards, tokens),
    }
  }

  private ended({ outcome, results, conflicts }: TransactionResult): void {
    const { call } = this
    if (outcome.kind !== 'committed') {
      call.refused(errorOfOutcome(outcome, conflicts))
      return
    }
    const { parts, succeeded, operations, rows } = this.plan
    const { at } = outcome
    const written = gather(parts, results)
    // Some votes were not seen, or belong to another attempt. This attempt's reads may not be the
    // ones that committed, so the results are rebuilt from the record.
    if (written === undefined) call.repeat(outcome)
    else {
      const answered = resultsOf(operations, written, rows, at)
      call.happened({ succeeded, results: answered, timestamp: at })
    }
  }
}
