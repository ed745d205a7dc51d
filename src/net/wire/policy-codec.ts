/** Conflict policies on the wire, where their numbers start at 1 in the order of `POLICIES`. */
import { invalid } from '../../base/errors.ts'
import { POLICIES, type Policy } from '../../versions/version.ts'
import type { wire } from './protobuf.ts'

/**
 * Returns undefined for the keyspace's own policy.
 * @throws RingKvError INVALID_ARGUMENT
 */
export function decodePolicy(policy: wire.ConflictPolicy | null | undefined): Policy | undefined {
  const number: number = policy ?? 0
  if (number < 0 || number > POLICIES.length)
    throw invalid(`conflict policy ${number} is not known`)
  return number === 0 ? undefined : POLICIES[number - 1]
}

export function encodePolicy(policy: Policy): wire.ConflictPolicy {
  return POLICIES.indexOf(policy) + 1
}
