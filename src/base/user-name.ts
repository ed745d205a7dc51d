/** The names of users, as certificates, placement and files know them. */
import { textPrefix } from './text.ts'

/** Nodes have this name in their certificates: no user may have it. */
export const NODE_NAME = 'node'

const USER = /^[A-Za-z0-9][A-Za-z0-9._@-]{0,63}$/

/**
 * Why this cannot be a user, as a phrase; undefined = it can: 1 to 64 letters, digits and `._@-`,
 * which are harmless in names of files too.
 */
export function userNameProblem(user: string): string | undefined {
  if (user.toLowerCase() === NODE_NAME) return `"${user}" is the name of nodes: choose another one`
  if (USER.test(user)) return undefined
  return `"${textPrefix(user, 100)}" cannot be a user: a name has 1 to 64 letters, digits and ._@-, and begins with a letter or digit`
}
