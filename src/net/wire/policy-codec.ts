/** Conflict policies on the wire. */
import { invalid } from '../../base/errors.ts'
import { POLICIES, type Policy } from '../../versions/version.ts'
import { wire } from './protobuf.ts'

export const WIRE_POLICIES = {
  auto: wire.ConflictPolicy.CONFLICT_POLICY_AUTO,
  lww: wire.ConflictPolicy.CONFLICT_POLICY_LWW,
  abort: wire.ConflictPolicy.CONFLICT_POLICY_ABORT,
  text: wire.ConflictPolicy.CONFLICT_POLICY_TEXT,
} as const satisfies Record<Policy, wire.ConflictPolicy>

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
  return WIRE_POLICIES[policy]
}
