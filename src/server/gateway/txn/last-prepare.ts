/**
 * Builds the command of a transaction's last step (txn/last-step.ts).
 *
 * A last step that commits evaluates the conditions again, at the commit timestamp. One that
 * follows a final rejection cannot rely on that: they may have had another result at the moment of
 * the rejection, which no serial order would then give. Their keys have usually changed since, too.
 * So the gateway looks for a later moment at which both hold. It reads the conditions, and then
 * confirms that the rejected keys have not changed since their rejection. The other shards still
 * hold their locks. If that fails, the last step validates the conditions by their versions.
 * Otherwise it checks their result once more, since only then are its own conflicts real.
 */
import { timestamp, type KeyRef, type Timestamp } from '../../../base/ids.ts'
import { evaluateCompare } from '../../../shard/evaluation/compare.ts'
import type { CommandOf, Compare } from '../../../shard/messages/command.ts'
import type { ReadRow } from '../../../shard/messages/request.ts'
import type { FinalRejections } from '../../../txn/coordinator.ts'
import type { LastStep } from '../../../txn/last-step.ts'
import type { NoVote } from '../../../txn/types.ts'
import { readKeys } from '../read/read-keys.ts'
import { returnError, type ShardCaller } from '../shared/shard-caller.ts'
import { keysByKeyspace, qualifiedKey, type ShardFragment } from '../shared/shard-fragments.ts'
import type { LastFragment } from './commit-order.ts'
import { validateReads } from './read-only-validation.ts'
import { planValidation, type MultiShardPlan } from './transaction-plan.ts'

type Prepare = CommandOf<'prepare'>

/** @param prepare the plain prepare of the last participant */
export function lastPrepareOf(
  call: ShardCaller,
  plan: MultiShardPlan,
  { compares, reads }: LastFragment,
  prepare: Prepare,
  step: LastStep,
  rejections: FinalRejections,
): Prepare | Promise<Prepare> {
  const byResult = { ...prepare, reads, last: { ...step, compares } }
  if (step.abortRecord === undefined || compares.length === 0) return byResult
  return holdsWithRejections(call, plan, compares, rejections)
    .catch(returnError)
    .then((holds) => (holds === true ? byResult : { ...prepare, last: { ...step, compares: [] } }))
}

/** @throws RingKvError RETRY if a rejected key has changed, or the error of a read */
async function holdsWithRejections(
  call: ShardCaller,
  { fragments, succeeded }: MultiShardPlan,
  compares: readonly Compare[],
  rejections: FinalRejections,
): Promise<boolean> {
  // The record of an earlier copy does not say when it was rejected.
  if (rejections.values().some(({ at }) => at === undefined)) return false
  const rows = await readRows(call, compares, timestamp(0))
  const holds = (compare: Compare): boolean =>
    evaluateCompare(compare, rows.get(qualifiedKey(compare.keyspace, compare.key)))
  if (compares.every(holds) !== succeeded) return false
  await Promise.all([...rejections].map(([i, vote]) => confirmRejection(call, fragments[i]!, vote)))
  return true
}

async function confirmRejection(
  call: ShardCaller,
  { reads, writes }: ShardFragment,
  { at, rejection: { conflicts } }: NoVote,
): Promise<void> {
  const keys = [...reads, ...(conflicts.length > 0 ? conflicts : writes)]
  const rows = await readRows(call, keys, at!, true)
  const checks = keys.map(({ keyspace, key }) => {
    const row = rows.get(qualifiedKey(keyspace, key))!
    return { keyspace, key, timestamp: row.timestamp, readAt: at! }
  })
  await validateReads(call, planValidation(call.context, checks, []))
}

/** Reads keys of one shard at one timestamp. @param since that timestamp; 0 = now */
async function readRows(
  call: ShardCaller,
  refs: readonly KeyRef[],
  since: Timestamp,
  sizesOnly = false,
): Promise<ReadonlyMap<string, ReadRow>> {
  const rows = new Map<string, ReadRow>()
  let at = since
  for (const [keyspace, keys] of keysByKeyspace(refs)) {
    const read = { kind: 'get', keyspace, keys: [...keys], at } as const
    const found = await readKeys(call, sizesOnly ? { ...read, sizesOnly } : read)
    for (const row of found.rows) rows.set(qualifiedKey(keyspace, row.key), row)
    if (at === 0) at = found.readAt
  }
  return rows
}
