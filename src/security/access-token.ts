/**
 * Access tokens, with which a user authenticates instead of a certificate. A token is a set of
 * claims signed with HMAC-SHA256, so any node can verify it locally.
 */
import { createHmac, timingSafeEqual } from 'node:crypto'
import { RingKvError } from '../base/errors.ts'

export interface TokenClaims {
  readonly cluster: string
  readonly user: string
  /** The revision of the RBAC state at which the password was set. */
  readonly since: number
  readonly untilMs: number
}

/** The claims of a verified token. */
export interface VerifiedClaims extends TokenClaims {
  /** The id of the signing key. */
  readonly key: string
}

export interface SigningKey {
  readonly id: string
  readonly secret: string
}

const FORMAT = 'rkv1'
/** Far longer than any token from `signToken`. */
const TOKEN_CHARS_MAX = 1024

export function signToken(claims: TokenClaims, key: SigningKey): string {
  const { cluster, user, since, untilMs } = claims
  const text = JSON.stringify([cluster, user, since, Math.floor(untilMs), key.id])
  const signed = `${FORMAT}.${Buffer.from(text, 'utf8').toString('base64url')}`
  return `${signed}.${signatureOf(signed, key).toString('base64url')}`
}

/** Verifies the token's signature and expiry, and returns its claims. Throws `UNAUTHENTICATED`. */
export function readToken(
  token: string,
  keys: readonly SigningKey[],
  cluster: string,
  nowMs: number,
): VerifiedClaims {
  const [format, body, signature, ...rest] = token.slice(0, TOKEN_CHARS_MAX).split('.')
  if (format !== FORMAT || body === undefined || signature === undefined || rest.length > 0) {
    throw unauthenticated('not a RingKV token')
  }
  const [of, user, since, untilMs, keyId] = fieldsOf(body)
  if (of !== cluster) throw unauthenticated('the token belongs to another cluster')
  const key = keys.find(({ id }) => id === keyId)
  if (key === undefined)
    throw unauthenticated('the token is too old, or was not issued by this cluster')
  const expected = signatureOf(`${FORMAT}.${body}`, key)
  const presented = Buffer.from(signature, 'base64url')
  if (presented.length !== expected.length || !timingSafeEqual(presented, expected)) {
    throw unauthenticated('the token has an invalid signature')
  }
  if (Number(untilMs) <= nowMs) throw unauthenticated('the token has expired: log in again')
  const claims = { user: String(user), since: Number(since), untilMs: Number(untilMs) }
  return { cluster, ...claims, key: key.id }
}

/** The user that a token names, without verifying it. Throws `UNAUTHENTICATED` for other text. */
export function claimedUser(token: string): string {
  return String(fieldsOf(token.split('.')[1] ?? '')[1])
}

function fieldsOf(body: string): readonly unknown[] {
  try {
    const fields: unknown = JSON.parse(Buffer.from(body, 'base64url').toString('utf8'))
    if (Array.isArray(fields)) return fields
  } catch {
    // Handled like any other body that is not an array.
  }
  throw unauthenticated('not a RingKV token')
}

function signatureOf(signed: string, { secret }: SigningKey): Buffer {
  return createHmac('sha256', Buffer.from(secret, 'hex')).update(signed).digest()
}

function unauthenticated(message: string): RingKvError {
  return new RingKvError('UNAUTHENTICATED', message)
}
