/**
 * Wire encoding of errors: the closed set of codes in base/errors.ts, by number and name, with
 * machine-readable details. On unary calls the same message is sent in a trailer, along with the
 * corresponding gRPC status.
 */
import { type status, Metadata } from '@grpc/grpc-js'
import { ERROR_TABLE, errorCodeOfWire, RingKvError } from '../../base/errors.ts'
import type { OperationId } from '../../base/ids.ts'
import { truncated } from '../../base/text.ts'
import type { RejectedWrite } from '../../txn/types.ts'
import { encodeRejectedWrites, type KeyspaceNames } from './conflict-codec.ts'
import { encodeOperationId } from './operation-id-codec.ts'
import { encodeMessage, wire } from './protobuf.ts'
import { statusDetails } from './status-details.ts'

/** The contents of `RingKvError.details` on a server; all fields are optional. */
interface ErrorDetails {
  /** For `CONFLICT`: one explanation per key that could not be resolved. */
  readonly conflicts?: readonly RejectedWrite[]
  /** For `OVERLOADED`: the suggested retry delay, in milliseconds. */
  readonly retryAfterMs?: number
  /** For `OUTCOME_UNKNOWN`: the id to resolve, if the gateway generated it. */
  readonly operation?: OperationId
  /** For a refused transaction: its reads held on all shards. */
  readonly readsValidated?: true
}

/** Trailer of a failed unary call: the encoded `Error`. */
export const ERROR_TRAILER = 'ringkv-error-bin'
/** Maximum bytes of the trailer before base64, which adds a third. */
const TRAILER_BYTES_MAX = 4096
/**
 * Maximum UTF-16 code units of the message, which is sent twice: in the trailer and in the status.
 */
const MESSAGE_CHARACTERS_MAX = 512

/**
 * Converts any thrown value to a coded error. Anything but a `RingKvError` is a bug, and its text
 * appears only in the server's log.
 */
export function asRingKvError(error: unknown): RingKvError {
  return error instanceof RingKvError
    ? error
    : new RingKvError('INTERNAL', "the server failed on this request; see the node's log")
}

/** `keyspaceName` is needed only if the error may have conflicts. */
export function encodeError(
  error: RingKvError,
  keyspaceName: KeyspaceNames = () => '',
): wire.Error.$Properties {
  const details = (error.details ?? {}) as ErrorDetails
  const { conflicts, retryAfterMs, operation, readsValidated } = details
  return {
    code: ERROR_TABLE[error.code].wire,
    name: error.code,
    // A protobuf string must be valid UTF-8, or the client cannot decode the whole frame.
    message: error.message.toWellFormed(),
    conflicts: conflicts === undefined ? null : encodeRejectedWrites(conflicts, keyspaceName),
    retryAfterMs: retryAfterMs === undefined ? 0 : Math.ceil(retryAfterMs),
    id: operation === undefined ? null : encodeOperationId(operation),
    ...(readsValidated && { readsValidated }),
  }
}

/** The status of a unary call that failed. */
export interface CallStatus {
  readonly code: status
  readonly details: string
  readonly metadata: Metadata
}

/** The gRPC status for a unary call that fails with `error`. */
export function statusOfError(error: wire.Error.$Properties): CallStatus {
  const metadata = new Metadata()
  metadata.set(ERROR_TRAILER, encodeTrailer(error))
  const code = errorCodeOfWire(error.code ?? 0)
  // The table holds gRPC's numbers without importing gRPC.
  const grpcStatus = ERROR_TABLE[code].grpc as unknown as status
  return {
    code: grpcStatus,
    details: statusDetails(`${code}: ${cutText(error.message ?? '')}`),
    metadata,
  }
}

/**
 * gRPC libraries accept 8 KiB of trailers in total, and fail the call or connection beyond that.
 * Conflicts can be fetched again (`Conflicts`), so their values are dropped first, and then whole
 * conflicts.
 */
function encodeTrailer(error: wire.Error.$Properties): Buffer {
  const message = cutText(error.message ?? '')
  const whole = encodeMessage(wire.Error, { ...error, message })
  if (whole.length <= TRAILER_BYTES_MAX) return whole
  let conflicts = (error.conflicts ?? []).map((conflict) => ({
    ...conflict,
    base: withoutValue(conflict.base),
    theirs: withoutValue(conflict.theirs),
    mine: withoutValue(conflict.mine),
  }))
  for (;;) {
    const bytes = encodeMessage(wire.Error, { ...error, message, conflicts })
    if (bytes.length <= TRAILER_BYTES_MAX || conflicts.length === 0) return bytes
    conflicts = conflicts.slice(0, Math.floor(conflicts.length / 2))
  }
}

function withoutValue(side: wire.ConflictSide.$Properties | null | undefined) {
  if ((side?.value ?? side?.preview) == null) return side ?? null
  return { ...side, value: null, preview: {}, truncated: true }
}

function cutText(text: string): string {
  return truncated(text, MESSAGE_CHARACTERS_MAX)
}

/**
 * Returns the remote error if the failed call carries one. Conflicts are omitted: node-to-node
 * calls have none.
 */
export function errorOfStatus(failed: { readonly metadata?: Metadata }): RingKvError | undefined {
  const [trailer] = failed.metadata?.get(ERROR_TRAILER) ?? []
  if (trailer === undefined || typeof trailer === 'string') return undefined
  const { code, message, retryAfterMs } = wire.Error.decode(trailer)
  return new RingKvError(
    errorCodeOfWire(code),
    message,
    retryAfterMs > 0 ? { retryAfterMs } : undefined,
  )
}

/** The suggested retry delay, in milliseconds; 0 = none. */
export function retryAfterMsOf({ details }: RingKvError): number {
  return (details as ErrorDetails | undefined)?.retryAfterMs ?? 0
}
