/** Credentials for clients that authenticate without a certificate. */
import { invalid } from '../../../base/errors.ts'

/**
 * A user name and password, or a token. With neither, the client authenticates by its certificate
 * alone.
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

/** Throws `INVALID_ARGUMENT` for an incomplete or contradictory combination. */
export function checkLogin({ user, password, token }: LoginOptions): void {
  if ((user === undefined) !== (password === undefined)) {
    const missing = user === undefined ? 'user' : 'password'
    throw invalid(`login requires a user and a password: the ${missing} is missing`)
  }
  if (user !== undefined && token !== undefined) {
    throw invalid('specify a password or a token, not both')
  }
}
