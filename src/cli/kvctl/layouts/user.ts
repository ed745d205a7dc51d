/** Output layouts for RBAC users, roles and permissions. */
import { keyOfBytes, keyText } from '../../../base/ids.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { Layout, Output } from '../output/output.ts'
import { formatTimestamp } from '../../../syntax/times.ts'

type User = wire.UserInfo.$Properties
type Role = wire.RoleInfo.$Properties
type Permission = wire.Right.$Properties

const ROOT = 'root'

export const USERS: Layout<User> = {
  columns: [
    { title: 'user', text: ({ name }) => name ?? '' },
    { title: 'roles', text: ({ roles }) => (roles ?? []).join(', ') || 'none' },
    {
      title: 'authentication',
      text: ({ hasPassword }) => authenticationText(hasPassword === true),
    },
  ],
  data: (user) => ({
    name: user.name,
    roles: user.roles ?? [],
    hasPassword: user.hasPassword ?? false,
  }),
  name: ({ name }) => name ?? '',
  empty: 'no users',
}

export const ROLES: Layout<Role> = {
  columns: [
    { title: 'role', text: ({ name }) => name ?? '' },
    { title: 'permissions', text: permissionsText },
    { title: 'users', text: ({ users }) => (users ?? []).join(', ') || 'none' },
  ],
  data: ({ name, rights, users }) => ({
    name,
    rights: (rights ?? []).map(permissionData),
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
      ['authentication', authenticationText(user.hasPassword === true)],
    ])
  }
}

export function printRole(output: Output, role: Role): void {
  if (output.structured) output.data(ROLES.data(role))
  else if (output.format === 'name') output.line(ROLES.name(role))
  else {
    output.fields([
      ['role', role.name ?? ''],
      ['permissions', permissionsText(role)],
      ['users', (role.users ?? []).join(', ') || 'none'],
    ])
  }
}

/** Prints the caller's identity as the cluster sees it. */
export function printCaller(output: Output, caller: wire.WhoAmIResponse): void {
  const { user, roles, rights, shown, expiresAt } = caller
  if (output.structured) {
    output.data({ user, roles, rights: rights.map(permissionData), shown, expiresAt })
  } else if (output.format === 'name') output.line(user)
  else if (user === '') {
    output.line('anonymous: this cluster is insecure, and every client has full access')
  } else {
    output.fields([
      ['user', user],
      ['roles', roles.join(', ') || 'none'],
      [
        'permissions',
        roles.includes(ROOT) ? 'all' : rights.map(permissionText).join(', ') || 'none',
      ],
      ['authentication', `${shown}, valid until ${formatTimestamp(expiresAt)}`],
    ])
  }
}

function authenticationText(hasPassword: boolean): string {
  return hasPassword ? 'password or certificate' : 'certificate'
}

function permissionsText({ name, rights }: Role): string {
  return name === ROOT ? 'all' : (rights ?? []).map(permissionText).join(', ') || 'none'
}

function permissionText({ name, keyspace, prefix }: Permission): string {
  if (!keyspace) return name ?? ''
  const keys = prefixText(prefix)
  const where = keyspace === '*' ? 'all keyspaces' : keyspace
  return `${name ?? ''} on ${where}${keys === '' ? '' : ` ${keys}…`}`
}

function permissionData({ name, keyspace, prefix }: Permission): object {
  return keyspace ? { right: name, keyspace, prefix: prefixText(prefix) } : { right: name }
}

function prefixText(prefix: Uint8Array | null | undefined): string {
  return keyText(keyOfBytes(prefix ?? new Uint8Array(0)))
}
