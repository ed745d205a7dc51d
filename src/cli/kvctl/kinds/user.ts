/** Output layouts for RBAC users, roles and permissions. */
import { keyOfBytes, keyText } from '../../../base/ids.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { Kind, Output } from '../output.ts'
import { formatTimestamp } from '../times.ts'

type User = wire.UserInfo.$Properties
type Role = wire.RoleInfo.$Properties
type Right = wire.Right.$Properties

const ROOT = 'root'

export const USERS: Kind<User> = {
  columns: [
    { title: 'user', text: ({ name }) => name ?? '' },
    { title: 'roles', text: ({ roles }) => (roles ?? []).join(', ') || 'none' },
    { title: 'authentication', text: ({ hasPassword }) => shownBy(hasPassword === true) },
  ],
  data: (user) => ({
    name: user.name,
    roles: user.roles ?? [],
    hasPassword: user.hasPassword ?? false,
  }),
  name: ({ name }) => name ?? '',
  empty: 'no users',
}

export const ROLES: Kind<Role> = {
  columns: [
    { title: 'role', text: ({ name }) => name ?? '' },
    { title: 'permissions', text: rightsText },
    { title: 'users', text: ({ users }) => (users ?? []).join(', ') || 'none' },
  ],
  data: ({ name, rights, users }) => ({
    name,
    rights: (rights ?? []).map(rightData),
    users: users ?? [],
  }),
  name: ({ name }) => name ?? '',
  empty: 'no roles',
}

export function printUser(output: Output, user: User): void {
  if (output.structured) output.data(USERS.data(user))
  else if (output.format === 'name') output.line(USERS.name(user))
  else {
    output.fields([
      ['user', user.name ?? ''],
      ['roles', (user.roles ?? []).join(', ') || 'none'],
      ['authentication', shownBy(user.hasPassword === true)],
    ])
  }
}

export function printRole(output: Output, role: Role): void {
  if (output.structured) output.data(ROLES.data(role))
  else if (output.format === 'name') output.line(ROLES.name(role))
  else {
    output.fields([
      ['role', role.name ?? ''],
      ['permissions', rightsText(role)],
      ['users', (role.users ?? []).join(', ') || 'none'],
    ])
  }
}

/** Prints the caller's identity as the cluster sees it. */
export function printCaller(output: Output, caller: wire.WhoAmIResponse): void {
  const { user, roles, rights, shown, expiresAt } = caller
  if (output.structured) {
    output.data({ user, roles, rights: rights.map(rightData), shown, expiresAt })
  } else if (output.format === 'name') output.line(user)
  else if (user === '') {
    output.line('anonymous: this cluster is insecure, and every client has full access')
  } else {
    output.fields([
      ['user', user],
      ['roles', roles.join(', ') || 'none'],
      ['permissions', roles.includes(ROOT) ? 'all' : rights.map(rightText).join(', ') || 'none'],
      ['authentication', `${shown}, valid until ${formatTimestamp(expiresAt)}`],
    ])
  }
}

function shownBy(hasPassword: boolean): string {
  return hasPassword ? 'password or certificate' : 'certificate'
}

function rightsText({ name, rights }: Role): string {
  return name === ROOT ? 'all' : (rights ?? []).map(rightText).join(', ') || 'none'
}

function rightText({ name, keyspace, prefix }: Right): string {
  if (!keyspace) return name ?? ''
  const keys = prefixText(prefix)
  const where = keyspace === '*' ? 'all keyspaces' : keyspace
  return `${name ?? ''} on ${where}${keys === '' ? '' : ` ${keys}…`}`
}

function rightData({ name, keyspace, prefix }: Right): object {
  return keyspace ? { right: name, keyspace, prefix: prefixText(prefix) } : { right: name }
}

function prefixText(prefix: Uint8Array | null | undefined): string {
  return keyText(keyOfBytes(prefix ?? new Uint8Array(0)))
}
