/**
 * Narrows a routed result to the expected shard reply, or converts it to the error for the client.
 */
import { rejectionError, RingKvError, type ErrorCode } from '../../base/errors.ts'
import type { CommandReply, ReadReply } from '../../shard/messages/request.ts'
import { clientMessageOf } from '../../txn/stored-messages.ts'
import type { Rejection } from '../../txn/types.ts'
import type { RoutedResult } from './routed-request.ts'

type Reply = CommandReply | ReadReply

/**
 * Returns the reply if it has one of the expected kinds, and otherwise the error for the client.
 * The kinds are separate parameters to avoid allocating an array per request.
 */
export function expectReply<Kind extends Reply['kind']>(
  result: RoutedResult,
  kind: Kind,
  second: Kind = kind,
  third: Kind = kind,
  fourth: Kind = kind,
): Extract<Reply, { readonly kind: Kind }> | RingKvError {
  if (result.kind === 'failed') return errorOfResult(result)
  if (result.kind === 'spans-shards') return unexpectedReply(result.kind)
  const { reply } = result
  const actual = reply.kind
  return actual === kind || actual === second || actual === third || actual === fourth
    ? (reply as Extract<Reply, { readonly kind: Kind }>)
    : unexpectedReply(actual)
}

export function errorOfRejection(rejection: Rejection): RingKvError {
  const { code, message, conflicts } = rejection
  const details = conflicts.length > 0 ? { conflicts } : undefined
  return rejectionError(code, clientMessageOf(message), details)
}

function errorOfResult(result: Extract<RoutedResult, { kind: 'failed' }>): RingKvError {
  const { code, message, retryAfterMs } = result
  return rejectionError(code, message, retryAfterMs > 0 ? { retryAfterMs } : undefined)
}

/** A reply of any other kind indicates a bug. */
function unexpectedReply(kind: string): RingKvError {
  return new RingKvError<unknown>('INTERNAL' satisfies ErrorCode, `unexpected reply ${kind}`)
}
