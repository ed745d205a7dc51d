/**
 * Commits a read-only transaction by validation, as in optimistic concurrency control: each shard
 * confirms that the versions read from it were still the latest at one common point in time.
 * Nothing is locked, and the transaction writes no record to the Raft log.
 */
import { RingKvError } from '../../base/errors.ts'
import { keyText } from '../../base/ids.ts'
import { describeValue } from '../../base/shown.ts'
import type { RoutedResult } from '../routing/routed-request.ts'
import type { GatewayContext } from './context.ts'
import { areTogether, partsOf, type Part } from './parts.ts'
import { expectReply } from './replies.ts'
import type { TransactionCaller } from './transaction-caller.ts'
import type { ConfirmPlan } from './transaction-plan.ts'

export class ConfirmRun {
  private readonly context: GatewayContext
  private readonly caller: TransactionCaller
  private readonly plan: ConfirmPlan
  /** Number of fragments that are not confirmed yet. */
  private open: number
  private over = false

  constructor(context: GatewayContext, caller: TransactionCaller, plan: ConfirmPlan) {
    this.context = context
    this.caller = caller
    this.plan = plan
    this.open = plan.parts.length
  }

  start(): void {
    for (const part of this.plan.parts) this.ask(part)
  }

  private ask(part: Part): void {
    const { reads, ranges, tokens } = part
    this.context.router.send({
      token: part.participant.token,
      command: undefined,
      read: { kind: 'confirm', at: this.plan.answer.timestamp, reads, ranges },
      deadlineMs: this.caller.deadlineMs,
      resent: false,
      step: false,
      whole: () => areTogether(this.context.shards, tokens),
      done: (result) => this.asked(part, result),
    })
  }

  private asked(part: Part, result: RoutedResult): void {
    if (result.kind === 'spans-shards') {
      this.askAgain(part)
      return
    }
    const reply = expectReply(result, 'confirmed')
    if (reply instanceof RingKvError) this.end(reply)
    else if (reply.changed !== undefined) {
      const name = describeValue(keyText(reply.changed))
      this.end(new RingKvError('RETRY', `key "${name}" has changed since the transaction read it`))
    } else if (--this.open === 0) this.end(undefined)
  }

  /** Regroups a fragment that spans several shards after a split. */
  private askAgain({ reads, ranges }: Part): void {
    try {
      const parts = partsOf(this.context, reads, ranges, [])
      this.open += parts.length - 1
      for (const part of parts) this.ask(part)
    } catch (error) {
      // A keyspace has been dropped in the meantime.
      this.end(error)
    }
  }

  private end(error: unknown): void {
    if (this.over) return
    this.over = true
    if (error === undefined) this.caller.succeed(this.plan.answer)
    else this.caller.fail(error)
  }
}
