/**
 * Subject names in certificates. All nodes share one common name, which grants access to the
 * node-to-node services, so no user may have it.
 */
import type { PeerCertificate } from 'node:tls'
import { invalid } from '../base/errors.ts'
import { NODE_NAME, userNameProblem } from '../base/user-name.ts'

/** The OID of the extended key usage "TLS server authentication". Client certificates lack it. */
export const SERVER_PURPOSE = '1.3.6.1.5.5.7.3.1'
export const CLIENT_PURPOSE = '1.3.6.1.5.5.7.3.2'

/** Throws `INVALID_ARGUMENT` unless this is a valid user name. */
export function checkUser(user: string): void {
  const problem = userNameProblem(user)
  if (problem !== undefined) throw invalid(problem)
}

/** The expiry of the peer's certificate, in milliseconds since 1970. */
export function expiryOf(certificate: PeerCertificate): number {
  return Date.parse(certificate.valid_to)
}

/** The OID of `dnQualifier`, the subject attribute that tells apart holders of the same name. */
export const NAME_QUALIFIER = '2.5.4.46'

/**
 * When the certificate was issued, in milliseconds since 1970. `issue` backdates the validity, and
 * states the true time as the name qualifier.
 */
export function issueTimeOf({ subject, valid_from }: PeerCertificate): number {
  const stated = /^issued (\d{13})$/.exec(
    String((subject as Record<string, unknown> | undefined)?.['dnQualifier']),
  )
  return stated === null ? Date.parse(valid_from) : Number(stated[1])
}

/** Undefined if the certificate has no subject, no common name, or several. */
export function peerNameOf(certificate: Partial<PeerCertificate> | undefined): string | undefined {
  const name: unknown = certificate?.subject?.CN
  return typeof name === 'string' ? name : undefined
}

/** Whether an already verified peer certificate belongs to a node. */
export function isNodeCertificate(certificate: PeerCertificate | undefined): boolean {
  if (certificate?.subject === undefined) return false
  // Multiple common names would be an array, which fails this comparison.
  return (
    certificate.subject.CN === NODE_NAME &&
    (certificate.ext_key_usage ?? []).includes(SERVER_PURPOSE)
  )
}
