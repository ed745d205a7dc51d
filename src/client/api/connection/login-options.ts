/** Credentials for clients that authenticate without a certificate. */
import { invalid } from '../../../base/errors.ts'
import { claimedUser } from '../../../security/access-token.ts'
import type { ClientFiles, CredentialsProvider } from './tls.ts'

/**
 * A user name and password, or a token. Both need the option `tls`. With neither, the client
 * authenticates by its certificate alone.
 */
export interface LoginOptions {
  /** The user to log in as. Requires `password`. */
  readonly user?: string | undefined
  /**
   * The password of `user`. The client exchanges it for a token, and renews the token
   * automatically.
   */
  readonly password?: string | undefined
  /** A token from an earlier login, instead of `user` and `password`. It is not renewed. */
  readonly token?: string | undefined
}

/** Throws `INVALID_ARGUMENT` for an incomplete or contradictory login, or one without TLS. */
export function checkLogin(
  { user, password, token }: LoginOptions,
  tls: ClientFiles | undefined,
): void {
  if ((user === undefined) !== (password === undefined)) {
    const missing = user === undefined ? 'user' : 'password'
    throw invalid(`login requires a user and a password: the ${missing} is missing`)
  }
  if (user !== undefined && token !== undefined) {
    throw invalid('specify a password or a token, not both')
  }
  if (tls === undefined && (password ?? token) !== undefined)
    throw unencrypted(password === undefined ? 'token' : 'password')
}

/** Throws `INVALID_ARGUMENT` if an admin request would carry a password without TLS. */
export function checkPasswords(request: object, tls: ClientFiles | undefined): void {
  const { password = '', oldPassword = '' } = request as Record<string, unknown>
  if (tls === undefined && (password !== '' || oldPassword !== '')) throw unencrypted('password')
}

function unencrypted(secret: string): Error {
  return invalid(
    `without TLS, the ${secret} would be sent unencrypted: give the cluster's CA (the option tls, or --tls-ca). An insecure cluster has no users, and needs no login`,
  )
}

/** The user whose credentials these are; undefined if there are none. The nodes verify them. */
export function userOf(
  { user, token }: LoginOptions,
  { certifiedUser }: CredentialsProvider,
): string | undefined {
  return token === undefined ? (user ?? certifiedUser) : claimedUser(token)
}
