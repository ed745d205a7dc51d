/**
 * The names in certificates. Nodes all have the same one, and no user may take it: the services
 * between nodes are open to whoever has it.
 */
import type { PeerCertificate } from 'node:tls'
import { RingKvError } from '../base/errors.ts'
import { NODE_NAME, userNameProblem } from '../base/user-name.ts'

/** The purpose "TLS server". Certificates of users lack it. */
const SERVER_PURPOSE = '1.3.6.1.5.5.7.3.1'

/** Throws `INVALID_ARGUMENT` unless this can be a user. */
export function checkUser(user: string): void {
  const problem = userNameProblem(user)
  if (problem !== undefined) throw new RingKvError('INVALID_ARGUMENT', problem)
}

/** When the certificate of the other side ends, milliseconds since 1970. */
export function expiryOf(certificate: PeerCertificate): number {
  return Date.parse(certificate.valid_to)
}

/** Undefined if the certificate has no subject, no common name, or several. */
export function peerNameOf(certificate: Partial<PeerCertificate> | undefined): string | undefined {
  const name: unknown = certificate?.subject?.CN
  return typeof name === 'string' ? name : undefined
}

/** Whether the other side of a connection, whose certificate has been verified, is a node. */
export function isNodeCertificate(certificate: PeerCertificate | undefined): boolean {
  if (certificate?.subject === undefined) return false
  // Several names would come as an array: such a certificate is none of ours.
  return (
    certificate.subject.CN === NODE_NAME &&
    (certificate.ext_key_usage ?? []).includes(SERVER_PURPOSE)
  )
}
