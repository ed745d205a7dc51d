/**
 * The credentials that a caller presents (the client certificate of its connection, or a bearer
 * token), and the identity that they establish.
 */
import type { Metadata, ServerUnaryCall } from '@grpc/grpc-js'
import type { RingKvError } from '../../base/errors.ts'
import type { CertificateId } from '../../security/certificate-id.ts'
import { peerNameOf } from '../../security/subject.ts'
import { verifiedPeerOf, type VerifiedPeer } from './verified-peer.ts'

export interface CallerCredentials {
  /** The name in the client certificate, if a trusted CA has signed it; otherwise undefined. */
  readonly certificate: string | undefined
  /** Expiry of the certificate, in milliseconds since 1970. */
  readonly untilMs: number
  readonly certificateId?: CertificateId | undefined
  /** When the certificate was issued, in milliseconds since 1970. */
  readonly issuedMs?: number | undefined
  /** Empty = none. */
  readonly token: string
}

/** The authenticated identity of a caller in a secure cluster. */
export interface Identity {
  /** Empty = unauthenticated; see `problem`. */
  readonly user: string
  /** Expiry of the certificate or token, in milliseconds since 1970. */
  readonly untilMs: number
  /** Undefined if the caller used a token. */
  readonly certificateId?: CertificateId | undefined
  /** When the certificate was issued, in milliseconds since 1970. */
  readonly issuedMs?: number | undefined
  /**
   * Identifies the password for which the token was issued; undefined if the caller used a
   * certificate.
   */
  readonly since: number | undefined
  /** Id of the key that signed the token. */
  readonly key?: string | undefined
  /** Why authentication failed. */
  readonly problem: RingKvError | undefined
}

export type Identify = (credentials: CallerCredentials) => Identity

const AUTHORIZATION = 'authorization'
const BEARER = 'Bearer '
/** The name of an HTTP authentication scheme is case-insensitive. */
const BEARER_TOKEN = /^bearer +(.*)/i

/** An unfinished call of any kind. */
export type Call = Pick<ServerUnaryCall<unknown, unknown>, 'metadata'> & {
  /** Set once the caller has been authenticated. */
  identity?: Identity
}

export function credentialsOf(call: Call): CallerCredentials {
  const [authorization = ''] = call.metadata.get(AUTHORIZATION)
  return credentialsFrom(verifiedPeerOf(call), String(authorization))
}

/** @param authorization the value of the header of that name; empty = none */
export function credentialsFrom(
  peer: VerifiedPeer | undefined,
  authorization: string,
): CallerCredentials {
  return {
    certificate: peerNameOf(peer?.certificate),
    untilMs: peer?.untilMs ?? 0,
    certificateId: peer?.id,
    issuedMs: peer?.issuedMs,
    token: BEARER_TOKEN.exec(authorization)?.[1] ?? '',
  }
}

/** Adds the bearer token, if there is one, to the call metadata. */
export function withBearerToken(metadata: Metadata, token: string): Metadata {
  if (token !== '') metadata.set(AUTHORIZATION, BEARER + token)
  return metadata
}
