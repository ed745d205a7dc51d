/**
 * The retry rules that both kinds of transactions share. An attempt that lost to a concurrent
 * transaction is retried under a new id. An in-doubt attempt is resolved first, and retried only if
 * it is certain that it did not and will not commit. A transaction therefore commits exactly once
 * or not at all, or the caller receives `OUTCOME_UNKNOWN`.
 */
import { RingKvError } from '../../../base/errors.ts'
import { outcomeUnknown, type UnresolvedOperation } from '../../wire/errors.ts'
import type { ClientCore } from '../client-core.ts'
import { resolveOperation, type Resolution } from '../writes/resolve.ts'
import { pauseAfterLossMs } from './transaction-backoff.ts'

const RESOLVE_PAUSE_MS = 100

/** Polls until the outcome is known. At the deadline, throws `doubt`, the original error. */
export async function resolveDoubt(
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

export function abortedInDoubt(): RingKvError {
  return new RingKvError(
    'RETRY',
    'the response was lost, and the transaction was found not to have committed',
  )
}

export async function pauseBeforeRetry(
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
export function starvedOr(
  error: unknown,
  lost: RingKvError | undefined,
  attempts: number,
): unknown {
  if (lost === undefined || !(error instanceof RingKvError) || error.retry !== 'same-id') {
    return error
  }
  const reported = starved(lost, attempts, `; last error: ${error.message}`)
  reported.cause = error
  return reported
}

export function starved(lost: RingKvError, attempts: number, last: string): RingKvError {
  const count = attempts === 1 ? '1 attempt' : `${attempts} attempts`
  return new RingKvError(
    'RETRY',
    `${lost.message} (${count} before the deadline, none took effect${last}). It is safe to retry`,
  )
}
