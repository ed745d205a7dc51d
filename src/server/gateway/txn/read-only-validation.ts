/**
 * Commits a read-only transaction by validation, as in optimistic concurrency control: each shard
 * confirms that the versions read from it were still the latest at one common point in time.
 * Nothing is locked, and the transaction writes no record to the Raft log.
 */
import { RingKvError } from '../../../base/errors.ts'
import { keyText } from '../../../base/ids.ts'
import { describeValue } from '../../../base/describe-value.ts'
import type { GatewayContext } from '../shared/context.ts'
import { isSingleShard, groupByShard, type ShardFragment } from '../shared/shard-fragments.ts'
import type { ResultOf } from '../../common/routing/replies.ts'
import type { ValidationPlan } from './transaction-plan.ts'

/** @param done called once, with undefined if every read is confirmed */
export function validateReads(
  context: GatewayContext,
  plan: ValidationPlan,
  deadlineMs: number,
  done: (error: unknown) => void,
): void {
  let pending = plan.fragments.length
  let isDone = false
  const finish = (error: unknown): void => {
    if (isDone) return
    isDone = true
    done(error)
  }
  const onReply = (reply: ResultOf<'confirm'>): void => {
    if (reply instanceof RingKvError) finish(reply)
    else if (reply.changed !== undefined) {
      const name = describeValue(keyText(reply.changed))
      finish(new RingKvError('RETRY', `key "${name}" has changed since the transaction read it`))
    } else if (--pending === 0) finish(undefined)
  }
  const validate = ({ participant, reads, ranges, tokens }: ShardFragment): void => {
    const onSplit = (): void => {
      try {
        const fragments = groupByShard(context, reads, ranges, [])
        pending += fragments.length - 1
        fragments.forEach(validate)
      } catch (error) {
        // A keyspace has been dropped in the meantime.
        finish(error)
      }
    }
    const read = { kind: 'confirm', at: plan.outcome.timestamp, reads, ranges } as const
    const span = { isSingleShard: () => isSingleShard(context.shards, tokens), onSplit }
    context.router.read(participant.token, read, deadlineMs, onReply, { span })
  }
  plan.fragments.forEach(validate)
}
