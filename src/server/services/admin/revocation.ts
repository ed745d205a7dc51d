/** The Admin RPCs for the cluster's certificate revocation list. */
import { invalid, RingKvError } from '../../../base/errors.ts'
import { timestamp } from '../../../base/ids.ts'
import { describeValue } from '../../../base/describe-value.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { parseSerial, RevokedSet } from '../../../security/certificate-id.ts'
import type { Node } from '../../node/node.ts'
import { changeRules, rulesOf } from './access-rules.ts'
import { callerOf } from './guard.ts'

/** Validity assumed for a certificate whose expiry is unknown: 100 years, in microseconds. */
const VALIDITY_MICROS_MAX = 36_500 * 24 * 3_600 * 1_000_000

/**
 * @throws RingKvError INVALID_ARGUMENT, OVERLOADED, and CONFLICT without `force` if the revocation
 *   would lock out the caller, or this node and those that share its certificate
 */
export async function revokeCertificates(
  node: Node,
  request: wire.RevokeCertificatesRequest,
): Promise<object> {
  // Throws in an insecure cluster.
  rulesOf(node)
  const now = node.clock.peek()
  const certificates = request.certificates.map(({ serial, fingerprint, name, endsAt }) => ({
    serial: checkedSerial(serial ?? ''),
    ...(fingerprint ? { fingerprint: fingerprint.toLowerCase() } : {}),
    name: name ?? '',
    until: timestamp(endsAt || now + VALIDITY_MICROS_MAX),
  }))
  if (!request.force) {
    const revoked = new RevokedSet(certificates)
    if (revoked.covers(callerOf(request)?.certificateId)) {
      throw new RingKvError(
        'CONFLICT',
        'you are using this certificate and would be locked out: connect with another one, or pass --force',
      )
    }
    if (revoked.covers(node.environment.certificates?.own)) {
      throw new RingKvError(
        'CONFLICT',
        `node ${node.self} uses this certificate, and other nodes may too: renew their certificates first (kvctl cert renew), or pass --force`,
      )
    }
  }
  const voidsTokens = request.certificates.some(({ ofUser }) => ofUser !== true)
  await changeRules(node, { kind: 'revoke', certificates, voidsTokens }, callerOf(request)?.user)
  return {}
}

export function listRevoked(node: Node): wire.RevokedCertificate.$Properties[] {
  return rulesOf(node).revoked.map(({ serial, fingerprint = '', name, until }) => {
    return { serial, fingerprint, name, endsAt: until }
  })
}

function checkedSerial(text: string): string {
  const serial = parseSerial(text)
  if (serial !== undefined) return serial
  throw invalid(
    `invalid certificate serial number ${describeValue(text)}: expected a hexadecimal integer of up to 32 bytes`,
  )
}
