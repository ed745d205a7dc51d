/**
 * The errors that the SDK throws: always a `RingKvError` with a `code` from the closed set in
 * base/errors.ts. This file types their `details`, such as the conflicts of a rejected write or the
 * operation whose outcome is unknown.
 */
import {
  ERROR_TABLE,
  errorCodeOfWire,
  hasCode,
  rejectionError,
  RingKvError,
  type ErrorCode,
} from '../../base/errors.ts'
import type { OperationId } from '../../base/ids.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import { decodeConflict, type Conflict } from './conflicts.ts'

export type WireError = wire.Error.$Properties

/** `details` of an error with code `CONFLICT`. */
export interface ConflictDetails {
  /** One explanation per key that could not be resolved. */
  readonly conflicts: readonly Conflict[]
}

/** A key that an operation reads or writes. */
export interface OperationKey {
  /** Name of the key's keyspace; empty means `default`. */
  readonly keyspace: string
  /** The bytes of the key. */
  readonly key: Uint8Array
}

/**
 * Identifies an operation whose outcome is unknown: the `details` of `OUTCOME_UNKNOWN`, and the
 * argument of `resolve`.
 */
export interface UnresolvedOperation {
  /** The id of the operation. */
  readonly id: OperationId
  /** The keys of the operation, which identify the shards that know its outcome. */
  readonly keys: readonly OperationKey[]
  /**
   * Id of the cluster that the operation was sent to, if known. Only that cluster can resolve it.
   */
  readonly clusterId?: string
  /** In a secure cluster, the user who sent the operation. Only that user can resolve it. */
  readonly user?: string
  /** Set if the operation was a pop, so that `resolve` returns the elements that it took. */
  readonly pop?: { readonly from: 'front' | 'back'; readonly count: number }
  /**
   * Set if the operation was a transaction that writes in only this branch. It took effect only if
   * that branch ran.
   */
  readonly branch?: 'then' | 'else'
  /** Set if the operation is one batch of a deletion, and does not complete it. */
  readonly partial?: true
}

/** `details` of errors that suggest a retry delay, such as `OVERLOADED`. */
export interface RetryAfterDetails {
  /** How long to wait before retrying, in milliseconds. */
  readonly retryAfterMs: number
}

/** Whether `error` is a `CONFLICT` error with the explanations in `error.details.conflicts`. */
export function isConflict(
  error: unknown,
): error is RingKvError<ConflictDetails> & { readonly details: ConflictDetails } {
  return hasCode(error, 'CONFLICT') && error.details !== undefined
}

/**
 * Whether `error` is `OUTCOME_UNKNOWN`, so that the write may have taken effect. `error.details`
 * can then be passed to `resolve`.
 */
export function isOutcomeUnknown(
  error: unknown,
): error is RingKvError<UnresolvedOperation> & { readonly details: UnresolvedOperation } {
  return hasCode(error, 'OUTCOME_UNKNOWN') && error.details !== undefined
}

/** Kept apart from `details`, which programs see. */
const validatedRefusals = new WeakSet<object>()

/** Whether the gateway has stated that the reads of the refused transaction held. */
export function isValidatedRefusal(error: unknown): boolean {
  return error instanceof RingKvError && validatedRefusals.has(error)
}

/** Decodes the error of a response. */
export function decodeError(encoded: WireError): RingKvError {
  const error = errorOf(encoded)
  if (encoded.readsValidated === true) validatedRefusals.add(error)
  return error
}

function errorOf(encoded: WireError): RingKvError {
  const code = errorCodeOfWire(encoded.code ?? 0)
  const message = messageOr(encoded.message, code)
  if (code === 'CONFLICT') {
    const details: ConflictDetails = { conflicts: conflictsOf(encoded) }
    return rejectionError(code, message, details)
  }
  const delayMs = encoded.retryAfterMs ?? 0
  const details: RetryAfterDetails | undefined = delayMs > 0 ? { retryAfterMs: delayMs } : undefined
  return rejectionError(code, message, details)
}

/** Empty if a value has a type of a later release: the write was rejected all the same. */
function conflictsOf({ conflicts, documentConflicts }: WireError): Conflict[] {
  try {
    return [...(conflicts ?? []), ...(documentConflicts ?? [])].map(decodeConflict)
  } catch (error) {
    if (error instanceof RingKvError) return []
    throw error
  }
}

function messageOr(message: string | null | undefined, code: ErrorCode): string {
  return message === null || message === undefined || message === ''
    ? ERROR_TABLE[code].meaning
    : message
}

/**
 * Formats an operation id as `clientId/sequence/expiry`, the form used by administrators and
 * scripts.
 */
export function formatOperationId(id: OperationId): string {
  return `${id.client}/${id.sequence}/${id.expiry}`
}

/** The last sentence of an `OUTCOME_UNKNOWN` error. */
export const RESOLVE_ADVICE = 'Call resolve(error.details) before retrying'

/** The error for a write that may have taken effect. `why` is the cause, without a final period. */
export function outcomeUnknown(
  operation: UnresolvedOperation,
  why: string,
): RingKvError<UnresolvedOperation> {
  return rejectionError(
    'OUTCOME_UNKNOWN',
    `${why}; the operation ${formatOperationId(operation.id)} may or may not have happened. ` +
      RESOLVE_ADVICE,
    operation,
  )
}

/** The retry delay that an error suggests, in milliseconds; 0 = none. */
export function retryAfterMs(error: RingKvError): number {
  const details = error.details as Partial<RetryAfterDetails> | undefined
  return details?.retryAfterMs ?? 0
}

export function closedError(): RingKvError {
  return rejectionError('SHUTTING_DOWN', 'this client was closed')
}
