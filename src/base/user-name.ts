/** Validation of user names, which appear in certificates, placement state and file names. */
import { textPrefix } from './text.ts'

/** The name in node certificates. It is reserved: no user may have it. */
export const NODE_NAME = 'node'

const USER = /^[A-Za-z0-9][A-Za-z0-9._@-]{0,63}$/

/**
 * Returns why `user` is not a valid user name, or undefined if it is valid. A name has 1 to 64
 * letters, digits and `._@-`, which are also safe in file names.
 */
export function userNameProblem(user: string): string | undefined {
  if (user.toLowerCase() === NODE_NAME)
    return `the user name "${user}" is reserved for nodes: choose another one`
  if (USER.test(user)) return undefined
  return `"${textPrefix(user, 100)}" is not a valid user name: use 1 to 64 letters, digits and ._@-, starting with a letter or digit`
}
