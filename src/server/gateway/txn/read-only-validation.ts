/**
 * Commits a read-only transaction by validation, as in optimistic concurrency control: each shard
 * confirms that the versions read from it were still the latest at one common point in time.
 * Nothing is locked, and the transaction writes no record to the Raft log.
 */
import { RingKvError } from '../../../base/errors.ts'
import { keyText } from '../../../base/ids.ts'
import { describeValue } from '../../../base/describe-value.ts'
import type { RoutedResult } from '../../routing/routed-request.ts'
import type { GatewayContext } from '../shared/context.ts'
import { isSingleShard, groupByShard, type ShardFragment } from '../shared/shard-fragments.ts'
import { expectReply } from '../../routing/replies.ts'
import type { TransactionCaller } from './transaction-caller.ts'
import type { ValidationPlan } from './transaction-plan.ts'

export class ReadOnlyValidation {
  private readonly context: GatewayContext
  private readonly caller: TransactionCaller
  private readonly plan: ValidationPlan
  /** Number of fragments that are not confirmed yet. */
  private pending: number
  private isDone = false

  constructor(context: GatewayContext, caller: TransactionCaller, plan: ValidationPlan) {
    this.context = context
    this.caller = caller
    this.plan = plan
    this.pending = plan.fragments.length
  }

  start(): void {
    for (const fragment of this.plan.fragments) this.validate(fragment)
  }

  private validate(fragment: ShardFragment): void {
    const { reads, ranges, tokens } = fragment
    this.context.router.send({
      token: fragment.participant.token,
      command: undefined,
      read: { kind: 'confirm', at: this.plan.outcome.timestamp, reads, ranges },
      deadlineMs: this.caller.deadlineMs,
      resent: false,
      isCommitStep: false,
      isSingleShard: () => isSingleShard(this.context.shards, tokens),
      done: (result) => this.onResult(fragment, result),
    })
  }

  private onResult(fragment: ShardFragment, result: RoutedResult): void {
    if (result.kind === 'spans-shards') {
      this.regroup(fragment)
      return
    }
    const reply = expectReply(result, 'confirmed')
    if (reply instanceof RingKvError) this.finish(reply)
    else if (reply.changed !== undefined) {
      const name = describeValue(keyText(reply.changed))
      this.finish(
        new RingKvError('RETRY', `key "${name}" has changed since the transaction read it`),
      )
    } else if (--this.pending === 0) this.finish(undefined)
  }

  /** Regroups a fragment that spans several shards after a split. */
  private regroup({ reads, ranges }: ShardFragment): void {
    try {
      const fragments = groupByShard(this.context, reads, ranges, [])
      this.pending += fragments.length - 1
      for (const fragment of fragments) this.validate(fragment)
    } catch (error) {
      // A keyspace has been dropped in the meantime.
      this.finish(error)
    }
  }

  private finish(error: unknown): void {
    if (this.isDone) return
    this.isDone = true
    if (error === undefined) this.caller.succeed(this.plan.outcome)
    else this.caller.fail(error)
  }
}
