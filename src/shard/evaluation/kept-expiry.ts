import type { Timestamp } from '../../base/ids.ts'
import { peekContext, withHiddenExpiry } from '../../versions/context.ts'
import type { WriteOutcome } from '../../versions/version.ts'
import type { WriteOperation } from '../messages/command.ts'

/**
 * Whether a write is a put that took effect and asked for no expiry, but whose result has
 * one. A gateway cannot derive that, because it depends on what the writer had read.
 */
export function hasKeptExpiry(
  operation: WriteOperation,
  outcome: WriteOutcome,
  storedExpiry: Timestamp,
): boolean {
  if (operation.op !== 'put' || storedExpiry === 0) return false
  const { expiry, ttlMicros, keepExpiry, context } = operation
  if (expiry !== 0 || ttlMicros !== undefined || keepExpiry === true) return false
  return outcome === 'APPLIED' ? peekContext(context)?.hidesExpiry === true : outcome !== 'LOST'
}

/** Whether the version of a write has an expiry that its writer has not set. */
export function hidesExpiry(operation: WriteOperation, storedExpiry: Timestamp): boolean {
  if (storedExpiry === 0) return false
  return (
    operation.op !== 'put' ||
    (operation.ttlMicros === undefined && operation.expiry !== storedExpiry)
  )
}

/** The context for the writer of a version, which was read afterwards. */
export function contextForWriter(
  operation: WriteOperation,
  { context, expiry }: { readonly context: Uint8Array; readonly expiry: Timestamp },
): Uint8Array {
  const { keyspace, key } = operation
  return hidesExpiry(operation, expiry) ? withHiddenExpiry(keyspace, key, context) : context
}
