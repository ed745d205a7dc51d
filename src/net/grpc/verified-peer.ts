/**
 * The client certificate of a call, if a trusted CA has signed it. The server completes the TLS
 * handshake with any certificate, because password users have none. So the result of the
 * verification is read from the socket here: `getAuthContext` of grpc-js returns unverified
 * certificates in some releases.
 */
import type { Http2Session } from 'node:http2'
import type { PeerCertificate, TLSSocket } from 'node:tls'
import { certificateIdOf, type CertificateId } from '../../security/certificate-id.ts'
import { expiryOf, issueTimeOf } from '../../security/subject.ts'
import { streamOf } from './grpc-internals.ts'

export interface VerifiedPeer {
  readonly certificate: PeerCertificate
  readonly id: CertificateId
  /** When it was issued and when it expires, in milliseconds since 1970. */
  readonly issuedMs: number
  readonly untilMs: number
}

/** TLS 1.3 has no renegotiation, so the certificate of a connection is parsed only once. */
const PEERS = new WeakMap<Http2Session, VerifiedPeer | undefined>()

/**
 * Undefined without TLS, without a trusted certificate, and after the connection has closed.
 * @param call as passed to its handler
 */
export function verifiedPeerOf(call: object): VerifiedPeer | undefined {
  const session = streamOf(call)?.session
  if (session === undefined || session.destroyed) return undefined
  if (!PEERS.has(session)) PEERS.set(session, verifiedPeerOn(session.socket as TLSSocket))
  return PEERS.get(session)
}

/** Undefined without a trusted certificate. */
export function verifiedPeerOn(socket: TLSSocket): VerifiedPeer | undefined {
  if (!socket.authorized) return undefined
  const certificate = socket.getPeerCertificate()
  const id = idOfPeer(certificate)
  return (
    id && { certificate, id, issuedMs: issueTimeOf(certificate), untilMs: expiryOf(certificate) }
  )
}

/**
 * Node.js returns an empty object if the peer sent no certificate, and null for a closed socket. A
 * resumed TLS session without a certificate even counts as `authorized`.
 */
export function idOfPeer(certificate: PeerCertificate | null): CertificateId | undefined {
  return certificate?.raw === undefined ? undefined : certificateIdOf(certificate)
}
