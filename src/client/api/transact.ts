/**
 * The retry loop for transactions. An attempt that lost to a concurrent transaction is retried
 * under a new id. An in-doubt attempt is resolved first, and retried only if it is certain that it
 * did not and will not commit. A transaction therefore commits exactly once or not at all, or the
 * caller receives `OUTCOME_UNKNOWN`.
 */
import { RingKvError } from '../../base/errors.ts'
import { keyOfBytes } from '../../base/ids.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import type { ClientCore } from './client-core.ts'
import { decodeRow, decodeWritten, type Entry, type WriteResult } from '../wire/entries.ts'
import {
  isOutcomeUnknown,
  outcomeUnknown,
  type OperationKey,
  type UnresolvedOperation,
} from '../wire/errors.ts'
import { KnownKeys } from './known-keys.ts'
import {
  encodeCompare,
  encodeOperation,
  operationKeys,
  type Compare,
  type Operation,
} from './operations.ts'
import type { CallOptions } from './options.ts'
import type { WireResponse } from '../dispatch/session.ts'
import { pauseAfterLossMs } from './transaction-backoff.ts'
import { resolveOperation, type Resolution } from './resolve.ts'
import { Transaction } from './transaction.ts'

const RESOLVE_PAUSE_MS = 100

// ---- interactive --------------------------------------------------------------------------------

/** Runs `body` until an attempt commits; see `RingKvClient.transact`. */
export async function transact<Result>(
  core: ClientCore,
  body: (transaction: Transaction) => Promise<Result> | Result,
  options: CallOptions,
): Promise<Result> {
  const deadlineMs = core.deadline(options)
  // Wait-die: older transactions win. The age is kept across attempts to prevent starvation.
  const age = core.dispatcher.clusterClock.now()
  let lost: RingKvError | undefined
  for (let attempt = 1; ; attempt++) {
    const sinceMs = core.dispatcher.nowMs()
    const transaction = new Transaction(core, deadlineMs, options.signal)
    const bodyResult = await runBody(transaction, body)
    transaction.end()
    try {
      lost = await finishAttempt(core, transaction, bodyResult, age, deadlineMs, options.signal)
    } catch (error) {
      throw starvedOr(error, lost, attempt)
    }
    if (lost === undefined) {
      if (bodyResult.error !== undefined) throw bodyResult.error.thrown
      return bodyResult.result as Result
    }
    await pauseBeforeRetry(core, attempt, sinceMs, lost, deadlineMs, options.signal)
  }
}

interface BodyResult<Result> {
  readonly result: Result | undefined
  readonly error: { readonly thrown: unknown } | undefined
}

async function runBody<Result>(
  transaction: Transaction,
  body: (transaction: Transaction) => Promise<Result> | Result,
): Promise<BodyResult<Result>> {
  try {
    return { result: await body(transaction), error: undefined }
  } catch (thrown) {
    return { result: undefined, error: { thrown } }
  }
}

/** Finishes one attempt. Returns the reason to retry, or `undefined` if `bodyResult` is final. */
async function finishAttempt(
  core: ClientCore,
  transaction: Transaction,
  bodyResult: BodyResult<unknown>,
  age: number,
  deadlineMs: number,
  signal: AbortSignal | undefined,
): Promise<RingKvError | undefined> {
  const thrown = bodyResult.error?.thrown
  if (thrown instanceof RingKvError && thrown.retry !== 'no') {
    if (thrown.retry === 'new-id') return thrown
    throw thrown
  }
  // Even a decision to throw is based on the reads, so it is valid only if they are still current.
  const request = transaction.commitRequest(bodyResult.error === undefined)
  const { reads, ranges, writes } = request
  if (reads?.length === 0 && ranges?.length === 0 && writes?.length === 0) return undefined
  request.age = age
  try {
    await commit(core, request, deadlineMs, signal)
    return undefined
  } catch (error) {
    if (error instanceof RingKvError && error.retry === 'new-id') return error
    if (bodyResult.error !== undefined) return undefined
    throw error
  }
}

async function commit(
  core: ClientCore,
  request: wire.CommitRequest.$Properties,
  deadlineMs: number,
  signal: AbortSignal | undefined,
): Promise<void> {
  const keys = commitKeys(request)
  const first = keys[0]!
  // The remaining keys were read, so nodes have already done work for this attempt.
  const completes = keys.length > (request.writes?.length ?? 0)
  if (request.writes?.length === 0) {
    // A read-only commit is idempotent, so it is retried like a read.
    const key = keyOfBytes(first.key)
    const confirm = { request: { commit: request }, keyspace: first.keyspace, key, completes }
    await core.invoke({ ...confirm, kind: 'read' }, deadlineMs, signal, () => undefined)
    return
  }
  const header = core.newHeader(deadlineMs)
  try {
    await core.invoke(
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
      () => undefined,
    )
  } catch (error) {
    if (!isOutcomeUnknown(error) || signal?.aborted === true) throw error
    const { outcome } = await resolveDoubt(core, error, deadlineMs, signal)
    core.dispatcher.ids.acknowledge(header.id)
    if (outcome === 'aborted') throw abortedInDoubt()
  }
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

// ---- one-shot -----------------------------------------------------------------------------------

/**
 * A one-shot transaction: evaluates the compares, then executes one of two branches, atomically
 * across any number of shards.
 */
export interface OneShot {
  /** The conditions that select the branch. Default: none, so `then` is executed. */
  readonly compare?: readonly Compare[]
  /** The operations to execute if every compare is true. */
  readonly then: readonly Operation[]
  /** The operations to execute otherwise. Default: none. */
  readonly else?: readonly Operation[]
}

const ONE_SHOT_KEYS = new KnownKeys<OneShot>('a transaction', { compare: 1, then: 1, else: 1 })

/**
 * The result of one operation of a one-shot transaction: `written` for a write, `read` for a `get`.
 */
export type OperationResult =
  | ({ readonly kind: 'written' } & WriteResult)
  | { readonly kind: 'read'; readonly entry: Entry | undefined }

/** The result of `transactOnce`. */
export interface OneShotResult {
  /** Whether every compare was true, so that `then` was executed. */
  readonly succeeded: boolean
  /**
   * One result per operation of the executed branch. `undefined` if the first response was lost and
   * the results are no longer stored, or if they exceed the response size limit; read the keys in
   * that case.
   */
  readonly results: readonly OperationResult[] | undefined
  /** The commit timestamp, in microseconds since 1970. */
  readonly timestamp: number
}

/** See `RingKvClient.transactOnce`. */
export async function transactOnce(
  core: ClientCore,
  oneShot: OneShot,
  options: CallOptions,
): Promise<OneShotResult> {
  const deadlineMs = core.deadline(options)
  ONE_SHOT_KEYS.require(oneShot)
  const { keyspace } = core.defaults
  const { clusterClock } = core.dispatcher
  const encode = (operation: Operation): wire.Operation.$Properties =>
    encodeOperation(operation, keyspace, clusterClock)
  const request: wire.TransactRequest.$Properties = {
    compare: (oneShot.compare ?? []).map((compare) => encodeCompare(compare, keyspace)),
    then: oneShot.then.map(encode),
    otherwise: (oneShot.else ?? []).map(encode),
    age: clusterClock.now(),
  }
  let lost: RingKvError | undefined
  for (let attempt = 1; ; attempt++) {
    const sinceMs = core.dispatcher.nowMs()
    try {
      return await attemptOnce(core, request, deadlineMs, options.signal)
    } catch (error) {
      if (!(error instanceof RingKvError) || error.retry !== 'new-id') {
        throw starvedOr(error, lost, attempt)
      }
      lost = error
    }
    await pauseBeforeRetry(core, attempt, sinceMs, lost, deadlineMs, options.signal)
  }
}

async function attemptOnce(
  core: ClientCore,
  request: wire.TransactRequest.$Properties,
  deadlineMs: number,
  signal: AbortSignal | undefined,
): Promise<OneShotResult> {
  const header = core.newHeader(deadlineMs)
  const keys = transactKeys(request)
  const first = keys[0]
  const invocation = {
    request: { transact: { ...request, header } },
    header,
    keys,
    ...(first === undefined ? {} : { keyspace: first.keyspace, key: keyOfBytes(first.key) }),
  }
  const decode = ({ transact: response }: WireResponse): OneShotResult =>
    decodeOneShot(response ?? {}, request)
  try {
    return await core.invoke({ ...invocation, kind: 'transaction' }, deadlineMs, signal, decode)
  } catch (error) {
    if (!isOutcomeUnknown(error) || signal?.aborted === true) throw error
    const resolution = await resolveDoubt(core, error, deadlineMs, signal)
    if (resolution.outcome === 'aborted') {
      core.dispatcher.ids.acknowledge(header.id)
      throw abortedInDoubt()
    }
    // The transaction committed, so the shards have recorded its branch and its results. Resending
    // the same id retrieves them.
    const again = { ...invocation, kind: 'write', sentBefore: true } as const
    try {
      return await core.invoke(again, deadlineMs, signal, decode)
    } catch (failed) {
      if (request.compare?.length !== 0) throw failed
      // Without compares there is only one possible branch, so the outcome is known.
      core.dispatcher.ids.acknowledge(header.id)
      return { succeeded: true, results: undefined, timestamp: resolution.timestamp }
    }
  }
}

function transactKeys(request: wire.TransactRequest.$Properties): OperationKey[] {
  const compares = (request.compare ?? []).map(({ keyspace, key }) => ({
    keyspace: keyspace!,
    key: key!,
  }))
  const { then, otherwise } = request
  return [...compares, ...operationKeys(then ?? []), ...operationKeys(otherwise ?? [])]
}

function decodeOneShot(
  response: wire.TransactResponse.$Properties,
  { then, otherwise }: wire.TransactRequest.$Properties,
): OneShotResult {
  const succeeded = response.succeeded ?? false
  const results = response.results ?? []
  // The response to a retry may have the branch and the timestamp, but not the results.
  const complete = results.length === (succeeded ? then : otherwise)?.length
  return {
    succeeded,
    results: complete ? results.map(decodeOperationResult) : undefined,
    timestamp: response.timestamp ?? 0,
  }
}

function decodeOperationResult(result: wire.OperationResult.$Properties): OperationResult {
  return result.written !== null && result.written !== undefined
    ? { kind: 'written', ...decodeWritten(result.written) }
    : { kind: 'read', entry: decodeRow(result.row) }
}

// ---- shared -------------------------------------------------------------------------------------

/** Polls until the outcome is known. At the deadline, throws `doubt`, the original error. */
async function resolveDoubt(
  core: ClientCore,
  doubt: RingKvError<UnresolvedOperation>,
  deadlineMs: number,
  signal: AbortSignal | undefined,
): Promise<Resolution> {
  const operation = doubt.details!
  // The transaction may have committed, so an abort or a close must not surface as a plain failure.
  const interrupted = (): RingKvError => {
    if (signal?.aborted !== true) return doubt
    return Object.assign(outcomeUnknown(operation, 'the call was aborted'), {
      cause: signal.reason as unknown,
    })
  }
  for (;;) {
    if (core.dispatcher.nowMs() >= deadlineMs) throw doubt
    try {
      return await resolveOperation(core, operation, deadlineMs, signal)
    } catch (error) {
      if (!(error instanceof RingKvError)) throw interrupted()
      if (error.code === 'OUTCOME_EXPIRED' || error.retry === 'no') throw doubt
    }
    await core.pause(RESOLVE_PAUSE_MS, signal).catch(() => Promise.reject(interrupted()))
  }
}

function abortedInDoubt(): RingKvError {
  return new RingKvError(
    'RETRY',
    'the response was lost, and the transaction was found not to have committed',
  )
}

async function pauseBeforeRetry(
  core: ClientCore,
  attempt: number,
  sinceMs: number,
  cause: RingKvError,
  deadlineMs: number,
  signal: AbortSignal | undefined,
): Promise<void> {
  const { dispatcher } = core
  const delayMs = pauseAfterLossMs(attempt, dispatcher.nowMs() - sinceMs, dispatcher.random)
  if (core.dispatcher.nowMs() + delayMs >= deadlineMs) throw starved(cause, attempt, '')
  await core.pause(delayMs, signal)
}

/**
 * The error to throw for an attempt that ended without its own outcome. If earlier attempts lost to
 * other transactions, the deadline cut this one short: the transaction starved, and can be retried.
 */
function starvedOr(error: unknown, lost: RingKvError | undefined, attempts: number): unknown {
  if (lost === undefined || !(error instanceof RingKvError) || error.retry !== 'same-id') {
    return error
  }
  const reported = starved(lost, attempts, `; last error: ${error.message}`)
  reported.cause = error
  return reported
}

function starved(lost: RingKvError, attempts: number, last: string): RingKvError {
  const count = attempts === 1 ? '1 attempt' : `${attempts} attempts`
  return new RingKvError(
    'RETRY',
    `${lost.message} (${count} before the deadline, none took effect${last}). It is safe to retry`,
  )
}
