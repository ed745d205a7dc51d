/**
 * The way that a transaction takes, chosen by where its keys lie at this moment
 * (docs/design/05-transactions.md "Commit"). Pure functions: what they return is what is run.
 *
 * - _one-shard_: one shard owns all keys. One command does it, in one log entry.
 * - _resolve_: it can write, and says that it was sent before. What became of that sending is the
 *   answer.
 * - _read-first_: several shards own the keys, and what is read decides or is asked for. Then the
 *   branch is known, and gets a plan of its own.
 * - _several_: several shards prepare and commit it.
 * - _confirm_: it only reads. All that was read must have been the newest at one moment.
 */
import { timestamp, type Timestamp, type Token } from '../../base/ids.ts'
import type { RingKvError } from '../../base/errors.ts'
import type { TransactOutcome } from '../../net/wire/transaction-codec.ts'
import { compareHolds } from '../../shard/evaluation/compare.ts'
import type { Command, Compare, TransactOperation } from '../../shard/messages/command.ts'
import type { ReadRow } from '../../shard/messages/request.ts'
import type { Witness } from '../../txn/recovery.ts'
import { NO_PLAN, type Plan, type RangeCheck, type ReadCheck } from '../../txn/types.ts'
import {
  areTogether,
  locatedKey,
  partsOf,
  tokensOf,
  type Located,
  type Part,
  type Places,
} from './parts.ts'
import { isWrite, resultsOf, type Rows } from './transaction-answers.ts'

/** All that a client asks for in one transaction, and what one shard can do as one command. */
export type Transaction = Pick<
  Extract<Command, { kind: 'transact' }>,
  'reads' | 'ranges' | 'compares' | 'then' | 'otherwise'
>

export interface OneShardPlan {
  readonly kind: 'one-shard'
  readonly transaction: Transaction
  /** Of everything that takes part; at least one. */
  readonly tokens: readonly Token[]
}

export interface SeveralPlan {
  readonly kind: 'several'
  readonly parts: readonly Part[]
  /** Which branch it is; true for everything without a condition. */
  readonly succeeded: boolean
  /** Of what was read to choose the branch. */
  readonly digest: Plan
  readonly witness: Witness
  /** Of the branch. */
  readonly operations: readonly TransactOperation[]
  /** What the gets among them have found. */
  readonly rows: Rows
}

export interface ConfirmPlan {
  readonly kind: 'confirm'
  readonly parts: readonly Part[]
  /** What the client gets if nothing has changed. Its timestamp is that of the newest read. */
  readonly answer: TransactOutcome
}

export interface ResolvePlan {
  readonly kind: 'resolve'
  /** The answer if no earlier sending has left anything. */
  readonly otherwise?: RingKvError
}

export type TransactionPlan =
  OneShardPlan | SeveralPlan | ConfirmPlan | ResolvePlan | { readonly kind: 'read-first' }

/** The newest rows that a transaction needs to choose its branch. */
export interface FoundRows {
  readonly rows: Rows
  /** Greatest clock reading by which any of them was read. */
  readonly readAt: Timestamp
  /** Not above any of the reads: absence is valid only while nothing was collected since. */
  readonly since: Timestamp
}

const NO_ROWS: Rows = new Map<string, ReadRow>()

/** Whether neither branch writes. Such a transaction may be executed any number of times. */
export function isReadOnly({ then, otherwise }: Pick<Transaction, 'then' | 'otherwise'>): boolean {
  return !then.some(isWrite) && !otherwise.some(isWrite)
}

/**
 * @param tokens of everything that the transaction compares, reads or writes in any branch
 * @throws RingKvError KEYSPACE_UNKNOWN
 */
export function planTransaction(
  places: Places,
  transaction: Transaction,
  tokens: readonly Token[],
  resent: boolean,
): TransactionPlan {
  if (areTogether(places.shards, tokens)) return { kind: 'one-shard', transaction, tokens }
  if (resent && !isReadOnly(transaction)) return { kind: 'resolve' }
  const { reads, ranges, compares, then } = transaction
  const writes = then.filter(isWrite)
  if (compares.length > 0 || writes.length < then.length) return { kind: 'read-first' }
  return {
    kind: 'several',
    parts: partsOf(places, reads, ranges, writes),
    succeeded: true,
    digest: NO_PLAN,
    witness: 'any',
    operations: writes,
    rows: NO_ROWS,
  }
}

/**
 * The branch to which a one-shot transaction comes by what was read.
 * @throws RingKvError KEYSPACE_UNKNOWN
 */
export function planBranch(
  places: Places,
  { compares, then, otherwise }: Transaction,
  found: FoundRows,
): OneShardPlan | SeveralPlan | ConfirmPlan {
  const { rows } = found
  const succeeded = compares.every((compare) =>
    compareHolds(compare, rows.get(locatedKey(compare.keyspace, compare.key))),
  )
  const operations = succeeded ? then : otherwise
  const checks = checksOf(compares, operations, found)
  // A branch that could have written leaves a record, also if the one that runs only reads.
  if (isReadOnly({ then, otherwise })) {
    const results = resultsOf(operations, [], rows, found.readAt)
    const answer = { succeeded, results, timestamp: found.readAt }
    return { kind: 'confirm', parts: partsOf(places, checks, [], []), answer }
  }
  const tokens = tokensOf(places, [...compares, ...operations])
  if (areTogether(places.shards, tokens)) {
    // The branch lies in one shard although the whole did not. The id still belongs to one entry.
    // That comes to the same branch, as everything that was compared is validated, and records it.
    const reads = checksOf(compares, [], found)
    const chosen = succeeded ? { then, otherwise: [] } : { then: [], otherwise }
    return { kind: 'one-shard', transaction: { reads, ranges: [], compares, ...chosen }, tokens }
  }
  return {
    kind: 'several',
    parts: partsOf(places, checks, [], operations.filter(isWrite)),
    succeeded,
    digest: digestOf(checks, rows, succeeded),
    // The first check is of a compared key. So the first participant is its shard, named by its
    // token: after a split that still finds the shard to which every branch comes.
    witness: compares.length > 0 ? 0 : 'any',
    operations,
    rows,
  }
}

/**
 * An interactive transaction that has written nothing.
 * @throws RingKvError KEYSPACE_UNKNOWN
 */
export function planConfirmation(
  places: Places,
  reads: readonly ReadCheck[],
  ranges: readonly RangeCheck[],
): ConfirmPlan {
  const answer = { succeeded: true, results: [], timestamp: latestOf(reads, ranges) }
  return { kind: 'confirm', parts: partsOf(places, reads, ranges, []), answer }
}

/** Everything that was compared or asked for must still be so at commit. */
function checksOf(
  compares: readonly Compare[],
  operations: readonly TransactOperation[],
  { rows, since }: FoundRows,
): ReadCheck[] {
  const checks = new Map<string, ReadCheck>()
  const check = ({ keyspace, key }: Located): void => {
    const name = locatedKey(keyspace, key)
    const row = rows.get(name)!
    checks.set(name, { keyspace, key, timestamp: row.timestamp, readAt: since })
  }
  compares.forEach(check)
  for (const operation of operations) if (operation.op === 'get') check(operation)
  return [...checks.values()]
}

/**
 * Digest of what a one-shot transaction had read when it chose its branch: versions and whether
 * they were alive. Two gateways that run the same request come to the same number only if they have
 * read the same.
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
    mix(rows.get(locatedKey(keyspace, key))?.value === undefined ? 1 : 0)
  }
  return (high >>> 12) * 2 ** 32 + (low >>> 0) + 1
}

/** Greatest timestamp of anything that was read, and of the times at which it was read. */
function latestOf(reads: readonly ReadCheck[], ranges: readonly RangeCheck[]): Timestamp {
  let latest = 0
  for (const read of reads) latest = Math.max(latest, read.readAt, read.timestamp)
  for (const { readAt, rows } of ranges) {
    latest = Math.max(latest, readAt)
    for (const row of rows) latest = Math.max(latest, row.timestamp)
  }
  return timestamp(latest)
}
