/**
 * The retry loop of an interactive transaction. The first attempt is optimistic, unless the program
 * names keys to lock. Each later one first reserves the keys and ranges that the lost
 * attempts used.
 */
import { describeTyped } from '../../../base/describe-value.ts'
import { hasCode, invalid, RingKvError, type ErrorCode } from '../../../base/errors.ts'
import { keyOfBytes } from '../../../base/ids.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { WireResponse } from '../../dispatch/session.ts'
import { isOutcomeUnknown, isValidatedRefusal, type OperationKey } from '../../wire/errors.ts'
import type { NonStringIterable } from '../../wire/iterables.ts'
import { withCallerStack } from '../caller-stack.ts'
import type { ClientCore } from '../client-core.ts'
import { operationKeys } from '../writes/operations.ts'
import { actorOf, type ActorOption, type CallOptions } from '../options/options.ts'
import { snapshotMode, strictMode } from './attempt-mode.ts'
import {
  idempotencyKeyOf,
  withRepeatAdvice,
  type IdempotencyKey,
  type IdempotencyOptions,
} from './idempotency.ts'
import type { Reservation, TransactionContext } from './reservation.ts'
import { RetryState } from './retry-state.ts'
import type { Snapshot } from './snapshot.ts'
import { TransactionCalls, type Failure } from './transaction-calls.ts'
import { TransactionReads } from './transaction-reads.ts'
import { abortedInDoubt, resolveDoubt } from './transaction-retries.ts'
import { Transaction } from './transaction.ts'
import { lockedKeys, type KeyUse, type LockedKey } from './wanted-keys.ts'

/** Options of `transact`. */
export interface TransactOptions extends CallOptions, ActorOption, IdempotencyOptions {
  /**
   * Keys to reserve before `body` runs, at most 1,024. Transactions that lock the same key take
   * turns, oldest first. Needs the `write` permission on the keys. Default: none.
   */
  readonly lock?: NonStringIterable<LockedKey> | undefined
  /**
   * With `'snapshot'`, a `body` that only reads runs once, sees the state at one timestamp, is not
   * validated, and has no limit on its reads. That state includes this client's writes, and may
   * trail those of others by the clock skew between nodes. A `body` that writes or reserves a key
   * runs again as a strict transaction. Default: `'strict'`.
   */
  readonly consistency?: 'strict' | 'snapshot' | undefined
}

/** The result of `transactWithTimestamp`. */
export interface Committed<Result> {
  /** What `body` returned. */
  readonly result: Result
  /**
   * The commit timestamp, in microseconds, which every version that the transaction wrote has. If
   * it only read, a timestamp at which its reads were current; 0 if it did not read either. A
   * call that finds a result under its idempotency key returns the timestamp of that commit.
   */
  readonly timestamp: number
}

type Body<Result> = (transaction: Transaction) => Promise<Result> | Result

const WRITES = 'its function writes, or reads with forUpdate'
const NO_USES: readonly KeyUse[] = []
/** Milliseconds for confirming the reads of a body that has thrown after the deadline. */
const LATE_CONFIRM_MS = 1000
/** The errors with which a node can refuse a commit before any read is validated. */
const REQUEST_ERRORS: readonly ErrorCode[] = [
  'TXN_TOO_LARGE',
  'VALUE_TOO_LARGE',
  'KEY_INVALID',
  'INVALID_ARGUMENT',
  'KEYSPACE_UNKNOWN',
  'PERMISSION_DENIED',
]

/** See `RingKvClient.transact`. */
export async function transact<Result>(
  core: ClientCore,
  body: Body<Result>,
  options: TransactOptions,
): Promise<Result> {
  return (await run(core, body, options, false)).result
}

/** See `RingKvClient.transactWithTimestamp`. */
export function transactWithTimestamp<Result>(
  core: ClientCore,
  body: Body<Result>,
  options: TransactOptions,
): Promise<Committed<Result>> {
  return run(core, body, options, true)
}

async function run<Result>(
  core: ClientCore,
  body: Body<Result>,
  options: TransactOptions,
  returnsTimestamp: boolean,
): Promise<Committed<Result>> {
  const { lock, signal } = options
  const actor = actorOf(options)
  const deadlineMs = core.deadline(options)
  // Older transactions go first. The age is kept across attempts to prevent starvation.
  const age = core.dispatcher.clusterClock.now()
  const context = { core, age, deadlineMs, signal, returnsTimestamp }
  const locked = lock === undefined ? NO_USES : lockedKeys(core, lock)
  const key = idempotencyKeyOf(core, options)
  if (!isSnapshot(options)) return await runUntilCommitted(context, body, actor, locked, key)
  const option = key ? 'idempotencyKey' : locked.length > 0 ? 'lock' : undefined
  const report = option === undefined ? await runOnSnapshot(context, body, actor) : undefined
  const cause = option === undefined ? WRITES : `it has the option ${option}`
  return report ?? (await runUntilCommitted(context, body, actor, locked, key, cause))
}

function isSnapshot({ consistency = 'strict' }: TransactOptions): boolean {
  if (['strict', 'snapshot'].includes(consistency)) return consistency === 'snapshot'
  throw invalid(
    `the consistency of transact must be "strict" or "snapshot", not ${describeTyped(consistency)}`,
  )
}

/** Returns undefined if the body needs a strict transaction. Its run is then discarded. */
async function runOnSnapshot<Result>(
  context: TransactionContext,
  body: Body<Result>,
  actor: string,
): Promise<Committed<Result> | undefined> {
  const { core } = context
  const reads = new TransactionReads(context, snapshotMode(context))
  const calls = new TransactionCalls(core.dispatcher.scheduler)
  const transaction = new Transaction(core, reads, calls, actor, WRITES)
  const { result, error } = await runBody(transaction, calls, body)
  if (transaction.intendsToWrite) return undefined
  if (error !== undefined) throw error.thrown
  return { result: result as Result, timestamp: reads.snapshot.at }
}

async function runUntilCommitted<Result>(
  context: TransactionContext,
  body: Body<Result>,
  actor: string,
  locked: readonly KeyUse[],
  key: IdempotencyKey | undefined,
  strictCause?: string,
): Promise<Committed<Result>> {
  const { core } = context
  const retries = new RetryState(context, locked)
  for (;;) {
    const { attempt, wanted } = retries
    const reads = new TransactionReads(context, strictMode(context, retries))
    const calls = new TransactionCalls(core.dispatcher.scheduler)
    const transaction = new Transaction(core, reads, calls, actor, strictCause)
    let bodyResult: BodyResult<Result>
    let ending: number | RingKvError | undefined
    let committing: string | undefined
    try {
      const refusal = wanted.length === 0 ? undefined : await reserveFirst(reads, wanted)
      bodyResult = refusal ?? (await runBody(transaction, calls, body, key))
      const updated = bodyResult.error === undefined ? transaction.updatedKey : undefined
      // In a burst, all attempts read before the leader knows that the key is contended.
      const hasRival = updated !== undefined && core.committing.has(updated)
      const expectsToLose = bodyResult.error === undefined && transaction.expectsToLose(hasRival)
      ending = retries.skipCommit(transaction.intendsToWrite, expectsToLose, reads.firstRead)
      if (ending === undefined && updated !== undefined && !hasRival)
        core.committing.add((committing = updated))
      ending ??= await finishAttempt(context, transaction, reads, bodyResult, attempt)
    } catch (error) {
      throw retries.failure(key === undefined ? error : withRepeatAdvice(error))
    } finally {
      if (committing !== undefined) core.committing.delete(committing)
      reads.end()
    }
    if (typeof ending === 'number') {
      const { result, error, committedAt } = bodyResult
      if (error !== undefined) throw error.thrown
      if (committedAt !== undefined) core.dispatcher.ownWrites.adopt(committedAt)
      return { result: result as Result, timestamp: committedAt ?? ending }
    }
    await retries.next(ending, reads.reservation, transaction.uses())
  }
}

/**
 * Returns the error that ends the attempt before its body, if any. Keys that the program did not
 * name must not add a way to fail, so the attempt goes on without them if they are rejected.
 */
async function reserveFirst(
  reads: TransactionReads,
  wanted: readonly KeyUse[],
): Promise<BodyResult<never> | undefined> {
  try {
    await reads.reserveFirst(wanted)
    return undefined
  } catch (thrown) {
    const explicit = wanted.filter(({ isExplicit }) => isExplicit)
    const isRejected = thrown instanceof RingKvError && thrown.retry === 'no'
    if (!isRejected || explicit.length === wanted.length)
      return { result: undefined, error: { thrown } }
    return explicit.length === 0 ? undefined : reserveFirst(reads, explicit)
  }
}

interface BodyResult<Result> {
  readonly result: Result | undefined
  readonly error: Failure | undefined
  /** Set if the result is that of an earlier call with the same idempotency key. */
  readonly committedAt?: number
}

async function runBody<Result>(
  transaction: Transaction,
  calls: TransactionCalls,
  body: Body<Result>,
  key?: IdempotencyKey,
): Promise<BodyResult<Result>> {
  try {
    const earlier = key && (await key.lookUp(transaction))
    if (earlier !== undefined)
      return { result: earlier.result as Result, error: undefined, committedAt: earlier.timestamp }
    const result = await body(transaction)
    const error = await calls.drain()
    if (error === undefined) {
      transaction.checkPartitions()
      key?.store(transaction, result)
    }
    withCallerStack(error?.thrown)
    return { result, error }
  } catch (thrown) {
    calls.end()
    return { result: undefined, error: { thrown } }
  }
}

/** Finishes one attempt. Returns the reason to retry, or a timestamp if `bodyResult` is final. */
async function finishAttempt(
  context: TransactionContext,
  transaction: Transaction,
  { reservation, snapshot }: TransactionReads,
  bodyResult: BodyResult<unknown>,
  attempt: number,
): Promise<RingKvError | number> {
  const thrown = bodyResult.error?.thrown
  if (thrown instanceof RingKvError && thrown.retry !== 'no') {
    if (thrown.retry === 'new-id') return thrown
    throw thrown
  }
  // Even a decision to throw is based on the reads, so it is valid only if they are still current.
  const request = transaction.commitRequest(bodyResult.error === undefined)
  const { reads, ranges, writes } = request
  if (reads?.length === 0 && ranges?.length === 0 && writes?.length === 0) return 0
  request.age = context.age
  if (writes?.length === 0 && !context.returnsTimestamp) {
    // Every shard's read-timestamp bound covers this timestamp, so none has to log an entry.
    const readAt = snapshot.until
    request.reads = reads!.map((read) => ({ ...read, readAt }))
  }
  try {
    if (bodyResult.error !== undefined) {
      await confirmError(context, request, snapshot, thrown)
      return 0
    }
    try {
      return await commit(context, request, reservation)
    } catch (error) {
      if (mayStemFromOldReads(request, error, attempt))
        await confirmError(context, { ...request, writes: [] }, snapshot, error)
      throw error
    }
  } catch (error) {
    if (error instanceof RingKvError && error.retry === 'new-id') return error
    throw error
  }
}

/** Whether the cluster may have refused the writes of a commit without validating its reads. */
function mayStemFromOldReads(
  request: wire.CommitRequest.$Properties,
  error: unknown,
  attempt: number,
): boolean {
  const { reads, ranges, writes } = request
  if (writes!.length === 0 || reads!.length + ranges!.length === 0) return false
  if (isValidatedRefusal(error)) return false
  // Shards use these codes too, and a hot key could fail every check. Retries read final rows.
  return attempt === 1 && hasCode(error, ...REQUEST_ERRORS)
}

/**
 * Returns if the attempt's error may be thrown. Reads that can never be validated, such as too
 * many, must at least be final as of the read timestamp: a deposed leader's can be of any age.
 */
async function confirmError(
  context: TransactionContext,
  request: wire.CommitRequest.$Properties,
  snapshot: Snapshot,
  thrown: unknown,
): Promise<void> {
  const nowMs = context.core.dispatcher.nowMs()
  const deadlineMs = nowMs < context.deadlineMs ? context.deadlineMs : nowMs + LATE_CONFIRM_MS
  try {
    await commit({ ...context, deadlineMs }, request, undefined).catch((error: unknown) => {
      if (error instanceof RingKvError && error.retry !== 'no') throw error
      return snapshot.finalize()
    })
  } catch (failure) {
    if (failure instanceof RingKvError && failure !== thrown) failure.cause ??= thrown
    throw failure
  }
}

/** Returns the commit timestamp. */
async function commit(
  { core, deadlineMs, signal }: TransactionContext,
  request: wire.CommitRequest.$Properties,
  reservation: Reservation | undefined,
): Promise<number> {
  const keys = commitKeys(request)
  const first = keys[0]!
  // The remaining keys were read, so nodes have already done work for this attempt.
  const completes = reservation !== undefined || keys.length > (request.writes?.length ?? 0)
  if (request.writes?.length === 0) {
    // A read-only commit is idempotent, so it is retried like a read.
    const key = keyOfBytes(first.key)
    const confirm = { request: { commit: request }, keyspace: first.keyspace, key, completes }
    return core.invoke({ ...confirm, kind: 'read' }, deadlineMs, signal, timestampOf)
  }
  const header = reservation?.headerForCommit() ?? core.newHeader(deadlineMs)
  try {
    return await core.invoke(
      {
        kind: 'transaction',
        request: { commit: { ...request, header } },
        header,
        keyspace: first.keyspace,
        key: keyOfBytes(first.key),
        keys,
        completes,
      },
      deadlineMs,
      signal,
      (response) => {
        reservation?.committed(keys)
        return timestampOf(response)
      },
    )
  } catch (error) {
    if (!isOutcomeUnknown(error) || signal?.aborted === true) throw error
    const resolution = await resolveDoubt(core, error, deadlineMs, signal)
    core.dispatcher.ids.acknowledge(header.id)
    if (resolution.outcome === 'aborted') throw abortedInDoubt()
    return resolution.timestamp
  }
}

function timestampOf({ transact: committed }: WireResponse): number {
  return committed?.timestamp ?? 0
}

function commitKeys(request: wire.CommitRequest.$Properties): OperationKey[] {
  const { reads, ranges, writes } = request
  const keys = operationKeys(writes ?? [])
  for (const { keyspace, key } of reads ?? []) keys.push({ keyspace: keyspace!, key: key! })
  for (const { keyspace, partitionOf } of ranges ?? []) {
    keys.push({ keyspace: keyspace!, key: partitionOf! })
  }
  return keys
}
