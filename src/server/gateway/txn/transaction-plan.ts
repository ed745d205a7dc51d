/**
 * Chooses the execution strategy of a transaction from the shards that currently own its keys. Pure
 * functions: the returned plan is exactly what is executed.
 *
 * - `one-shard`: one shard owns all keys. A one-phase commit runs the transaction in one Raft
 *   entry.
 * - `resolve`: the transaction spans shards, may write, and is marked as resent. The outcome of the
 *   earlier attempt becomes the response.
 * - `read-first`: the transaction spans shards and has compares or gets. A read phase determines
 *   the branch, which then gets its own plan.
 * - `multi-shard`: two-phase commit.
 * - `confirm`: the transaction is read-only. Its reads are validated to have been the latest
 *   versions at one point in time.
 */
import { timestamp, type KeyRef, type Timestamp, type Token } from '../../../base/ids.ts'
import { type AnchorParticipant } from '../../../txn/recovery-actions.ts'
import type { TransactOutcome } from '../codec/transaction-codec.ts'
import { evaluateCompare } from '../../../shard/evaluation/compare.ts'
import type { CommandOf, Compare, TransactOperation } from '../../../shard/messages/command.ts'
import type { ReadRow } from '../../../shard/messages/request.ts'
import { NO_PLAN, type Plan, type RangeCheck, type ReadCheck } from '../../../txn/types.ts'
import {
  isSingleShard,
  qualifiedKey,
  groupByShard,
  tokensOf,
  type ShardFragment,
  type KeyLocator,
} from '../shared/shard-fragments.ts'
import { isWrite, resultsOf, type Rows } from './transaction-results.ts'
import type { EvaluationRules } from '../../../versions/evaluation-rules.ts'

/** The body of a transaction, in the form that a single shard can execute as one command. */
export type Transaction = Pick<
  CommandOf<'transact'>,
  'reads' | 'ranges' | 'compares' | 'then' | 'otherwise' | 'expected'
>

export interface OneShardPlan {
  readonly kind: 'one-shard'
  readonly transaction: Transaction
  /** The tokens of all keys involved; never empty. */
  readonly tokens: readonly Token[]
}

export interface MultiShardPlan {
  readonly kind: 'multi-shard'
  readonly fragments: readonly ShardFragment[]
  /** Whether the `then` branch was chosen; always true without compares. */
  readonly succeeded: boolean
  /** Digest of the reads from which the branch was chosen. */
  readonly digest: Plan
  readonly anchor: AnchorParticipant
  /** The operations of the chosen branch. */
  readonly operations: readonly TransactOperation[]
  /** The rows read for the branch's gets. */
  readonly rows: Rows
}

export interface ValidationPlan {
  readonly kind: 'confirm'
  readonly fragments: readonly ShardFragment[]
  /** The client's result if validation succeeds. Its timestamp is that of the newest read. */
  readonly outcome: TransactOutcome
}

export type TransactionPlan =
  | OneShardPlan
  | MultiShardPlan
  | ValidationPlan
  | { readonly kind: 'resolve' | 'read-first' }

/** The result of the read phase: the latest rows needed to choose the branch. */
export interface ReadPhaseResult {
  readonly rows: Rows
  /** The greatest read timestamp of these rows. */
  readonly readAt: Timestamp
  /**
   * A timestamp at or below all of the reads. A key's absence can be validated only if nothing has
   * been garbage collected since.
   */
  readonly since: Timestamp
}

const NO_ROWS: Rows = new Map<string, ReadRow>()

/** Whether neither branch writes. Such a transaction may be executed any number of times. */
export function isReadOnly({ then, otherwise }: Pick<Transaction, 'then' | 'otherwise'>): boolean {
  return !then.some(isWrite) && !otherwise.some(isWrite)
}

/**
 * @param tokens the tokens of every key that any branch compares, reads or writes
 * @throws RingKvError KEYSPACE_UNKNOWN
 */
export function planTransaction(
  locator: KeyLocator,
  transaction: Transaction,
  tokens: readonly Token[],
  resent: boolean,
): TransactionPlan {
  if (isSingleShard(locator.shards, tokens)) return { kind: 'one-shard', transaction, tokens }
  if (resent && !isReadOnly(transaction)) return { kind: 'resolve' }
  const { reads, ranges, compares, then } = transaction
  const writes = then.filter(isWrite)
  if (compares.length > 0 || writes.length < then.length) return { kind: 'read-first' }
  return {
    kind: 'multi-shard',
    fragments: groupByShard(locator, reads, ranges, writes),
    succeeded: true,
    digest: NO_PLAN,
    anchor: 'any',
    operations: writes,
    rows: NO_ROWS,
  }
}

/**
 * Chooses the branch of a one-shot transaction from the result of its read phase, and plans it.
 * @param checksResults whether shards can check that conditions still have their result
 * @throws RingKvError KEYSPACE_UNKNOWN
 */
export function planBranch(
  locator: KeyLocator,
  { compares, then, otherwise }: Transaction,
  readPhase: ReadPhaseResult,
  evaluation?: EvaluationRules,
  checksResults = false,
): OneShardPlan | MultiShardPlan | ValidationPlan {
  const { rows } = readPhase
  const succeeded = compares.every((compare) =>
    evaluateCompare(compare, rows.get(qualifiedKey(compare.keyspace, compare.key)), evaluation),
  )
  const operations = succeeded ? then : otherwise
  const checks = readSetOf(compares, operations, readPhase)
  // If either branch writes, the outcome must be recorded, even when the chosen branch only reads.
  if (isReadOnly({ then, otherwise })) {
    const results = resultsOf(operations, [], rows, readPhase.readAt)
    const outcome = { succeeded, results, timestamp: readPhase.readAt }
    return { kind: 'confirm', fragments: groupByShard(locator, checks, [], []), outcome }
  }
  const tokens = tokensOf(locator, [...compares, ...operations])
  if (isSingleShard(locator.shards, tokens)) {
    // The chosen branch fits in one shard although the whole transaction does not, so one entry
    // decides the operation id. The shard rejects it unless the conditions select the same
    // branch, and records that.
    const chosen = succeeded ? { then, otherwise: [] } : { then: [], otherwise }
    const guard = checksResults
      ? { reads: [], expected: succeeded }
      : { reads: readSetOf(compares, [], readPhase) }
    return { kind: 'one-shard', transaction: { ...guard, ranges: [], compares, ...chosen }, tokens }
  }
  return {
    kind: 'multi-shard',
    fragments: groupByShard(locator, checks, [], operations.filter(isWrite)),
    succeeded,
    digest: digestOf(checks, rows, succeeded),
    // The first check is for a compared key, so the first participant is that key's shard, which
    // every branch includes. It is identified by the key's token, which stays correct after a
    // split.
    anchor: compares.length > 0 ? 0 : 'any',
    operations,
    rows,
  }
}

/**
 * Plans the validation of an interactive transaction that has no writes.
 * @throws RingKvError KEYSPACE_UNKNOWN
 */
export function planValidation(
  locator: KeyLocator,
  reads: readonly ReadCheck[],
  ranges: readonly RangeCheck[],
): ValidationPlan {
  const outcome = { succeeded: true, results: [], timestamp: latestTimestampOf(reads, ranges) }
  return { kind: 'confirm', fragments: groupByShard(locator, reads, ranges, []), outcome }
}

/** The read set to validate at commit: every key that was compared or returned by a get. */
function readSetOf(
  compares: readonly Compare[],
  operations: readonly TransactOperation[],
  { rows, since }: ReadPhaseResult,
): ReadCheck[] {
  const checks = new Map<string, ReadCheck>()
  const check = ({ keyspace, key }: KeyRef): void => {
    const name = qualifiedKey(keyspace, key)
    const row = rows.get(name)!
    checks.set(name, { keyspace, key, timestamp: row.timestamp, readAt: since })
  }
  compares.forEach(check)
  for (const operation of operations) if (operation.op === 'get') check(operation)
  return [...checks.values()]
}

/**
 * Digest of the reads from which a one-shot transaction chose its branch: each version's timestamp
 * and whether it had a value. Two gateways that run the same request compute the same digest only
 * if they read the same versions.
 */
function digestOf(checks: readonly ReadCheck[], rows: Rows, succeeded: boolean): Plan {
  if (checks.length === 0) return NO_PLAN
  let high = succeeded ? 1 : 2
  let low = checks.length
  const mix = (word: number): void => {
    high = Math.imul(high ^ word, 0x85ebca6b)
    high ^= high >>> 13
    low = Math.imul(low ^ word, 0xc2b2ae35) + high
    low ^= low >>> 16
  }
  for (const { keyspace, key, timestamp: version } of checks) {
    mix(version % 2 ** 32)
    mix(Math.floor(version / 2 ** 32))
    mix(rows.get(qualifiedKey(keyspace, key))?.value === undefined ? 1 : 0)
  }
  return (high >>> 12) * 2 ** 32 + (low >>> 0) + 1
}

/** The maximum over all version timestamps and read timestamps in the read set. */
function latestTimestampOf(reads: readonly ReadCheck[], ranges: readonly RangeCheck[]): Timestamp {
  let latest = 0
  for (const read of reads) latest = Math.max(latest, read.readAt, read.timestamp)
  for (const { readAt, rows } of ranges) {
    latest = Math.max(latest, readAt)
    for (const row of rows) latest = Math.max(latest, row.timestamp)
  }
  return timestamp(latest)
}
