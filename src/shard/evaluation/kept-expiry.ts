import type { Timestamp } from '../../base/ids.ts'
import { peekContext, withHiddenExpiry } from '../../versions/context.ts'
import { NEWEST_RULES } from '../../versions/evaluation-rules.ts'
import type { Version, WriteOutcome } from '../../versions/version.ts'
import type { WriteOperation } from '../messages/command.ts'

/**
 * Whether a write is a put that took effect, and has kept the stored expiry instead of the one that
 * it gave. A gateway cannot derive that, because it depends on what the writer had read.
 * @param stored the result of the write
 */
export function hasKeptExpiry(
  operation: WriteOperation,
  outcome: WriteOutcome,
  stored: Pick<Version, 'value' | 'expiry'>,
  { ignoresRepeatedExpiry } = NEWEST_RULES,
): boolean {
  if (operation.op !== 'put' || stored.value === undefined) return false
  const { expiry, ttlMicros, keepExpiry, context } = operation
  if (expiry === stored.expiry || ttlMicros !== undefined || keepExpiry === true) return false
  if (expiry !== 0 && !ignoresRepeatedExpiry) return false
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
