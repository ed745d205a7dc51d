import type { Timestamp } from '../../base/ids.ts'
import type { WriteOutcome } from '../../versions/version.ts'
import type { WriteOperation } from '../messages/command.ts'

/**
 * Whether a write is a merged put that asked for no expiry, and whose result has one. A gateway
 * cannot derive that, because it depends on what the writer had read.
 */
export function hasKeptExpiry(
  operation: WriteOperation,
  outcome: WriteOutcome,
  storedExpiry: Timestamp,
): boolean {
  if (outcome !== 'MERGED' || operation.op !== 'put' || storedExpiry === 0) return false
  const { expiry, ttlMicros, keepExpiry } = operation
  return expiry === 0 && ttlMicros === undefined && keepExpiry !== true
}
