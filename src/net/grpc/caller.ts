/** What a caller shows of itself: the certificate of its connection, or a token. */
import type { Metadata, ServerUnaryCall } from '@grpc/grpc-js'
import type { RingKvError } from '../../base/errors.ts'
import type { CertificateId } from '../../security/certificate-id.ts'
import { expiryOf, peerNameOf } from '../../security/subject.ts'
import { verifiedPeerOf } from './verified-peer.ts'

export interface Shown {
  /** One that a trusted CA has signed. Its name; undefined = there is none. */
  readonly certificate: string | undefined
  /** When the certificate ends, milliseconds since 1970. */
  readonly untilMs: number
  readonly certificateId?: CertificateId | undefined
  /** Empty = none. */
  readonly token: string
}

/** Who is at the other end, in a secure cluster. */
export interface Identity {
  /** Empty = nobody, see `problem`. */
  readonly user: string
  /** When the certificate or the token ends, milliseconds since 1970. */
  readonly untilMs: number
  /** Undefined = a token. */
  readonly certificateId?: CertificateId | undefined
  /** What the token says of the password that it was given for; undefined = a certificate. */
  readonly since: number | undefined
  /** Id of the key that has signed the token. */
  readonly key?: string | undefined
  /** Why it is nobody. */
  readonly problem: RingKvError | undefined
}

export type Identify = (shown: Shown) => Identity

const AUTHORIZATION = 'authorization'
const BEARER = 'Bearer '
/** The name of an HTTP authentication scheme is case-insensitive. */
const BEARER_TOKEN = /^bearer +(.*)/i

/** A call of any kind, before it ends. */
export type Call = Pick<ServerUnaryCall<unknown, unknown>, 'metadata'>

export function shownBy(call: Call): Shown {
  const peer = verifiedPeerOf(call)
  const [authorization = ''] = call.metadata.get(AUTHORIZATION)
  const text = String(authorization)
  return {
    certificate: peerNameOf(peer?.certificate),
    untilMs: peer === undefined ? 0 : expiryOf(peer.certificate),
    certificateId: peer?.id,
    token: BEARER_TOKEN.exec(text)?.[1] ?? '',
  }
}

/** Shows a token with every call that has this metadata. */
export function showToken(metadata: Metadata, token: string): Metadata {
  if (token !== '') metadata.set(AUTHORIZATION, BEARER + token)
  return metadata
}
