/**
 * The user's permissions, for choosing what to ask. The nodes enforce them, but every denied call
 * would be written to the audit log.
 */
import { keyOfBytes, keyText } from '../../base/ids.ts'
import type { wire } from '../../net/wire/protobuf.ts'

type User = Pick<wire.WhoAmIResponse, 'user' | 'roles' | 'rights'>

function isUnrestricted({ user, roles }: User): boolean {
  return user === '' || roles.includes('root')
}

export function allows(user: User, permission: 'observe' | 'operate'): boolean {
  return isUnrestricted(user) || user.rights.some(({ name }) => name === permission)
}

/** The key prefixes that the user may read in a keyspace; `''` = all keys. */
export function readablePrefixes(user: User, keyspace: string): string[] {
  if (isUnrestricted(user)) return ['']
  const prefixes = user.rights
    .filter((right) => right.name === 'read' && [keyspace, '*'].includes(right.keyspace ?? ''))
    .map(({ prefix }) => keyText(keyOfBytes(prefix ?? new Uint8Array())))
  return prefixes.includes('') ? [''] : [...new Set(prefixes)].sort()
}

/** The keyspaces that the user's read permissions name, for a user who may not list keyspaces. */
export function namedKeyspaces({ rights }: User): string[] {
  const names = rights.flatMap(({ name, keyspace }) => (name === 'read' ? [keyspace ?? ''] : []))
  return [...new Set(names.map((name) => (name === '*' ? 'default' : name)))].sort()
}
