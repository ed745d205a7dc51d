/**
 * The Admin RPCs for login, users and roles. Every change is proposed to placement. The response
 * waits briefly until this node enforces the change; other nodes follow within seconds.
 */
import { closestMatch } from 'leven'
import { keyBytes, keyOfBytes, type Key } from '../../../base/ids.ts'
import type { Identity } from '../../../net/grpc/caller.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { bytesOf } from '../../../net/wire/request-context.ts'
import {
  EVERY_KEYSPACE,
  ROOT,
  type AccessChange,
  type AccessRules,
  type ClusterPermission,
  type Grant,
  type KeyPermission,
  type Role,
  type User,
} from '../../../placement/state/access.ts'
import type { Node } from '../../node/node.ts'
import { changeRules, rulesOf } from './access-rules.ts'
import { acceptChange, callerOf } from './guard.ts'

type UserInfo = wire.UserInfo.$Properties
type RoleInfo = wire.RoleInfo.$Properties

/** Maximum edit distance for suggesting an existing keyspace name. */
const TYPOS_MAX = 2

/**
 * @param from the caller's address, without its port
 * @throws RingKvError UNAUTHENTICATED, OVERLOADED, INVALID_ARGUMENT in an insecure cluster
 */
export function login(
  node: Node,
  { user, password }: wire.LoginRequest,
  from = '',
): Promise<wire.LoginResponse.$Properties> {
  return node.requests.access.login(user, password, from)
}

/** @throws RingKvError UNAUTHENTICATED */
export function whoAmI(
  node: Node,
  identity: Identity | undefined,
): wire.WhoAmIResponse.$Properties {
  if (!node.requests.access.isSecure) return {}
  const { user } = node.requests.access.authorizerFor(identity).permissions
  const roles = rulesOf(node).roles.filter(({ name }) => user.roles.includes(name))
  return {
    user: user.name,
    roles: [...user.roles],
    rights: roles.flatMap(({ grants }) => grants.map(encodePermission)),
    shown: identity!.since === undefined ? 'certificate' : 'token',
    expiresAt: Math.floor(identity!.untilMs * 1000),
  }
}

export function listUsers(node: Node): UserInfo[] {
  return rulesOf(node).users.map(userInfo)
}

/** @throws RingKvError ALREADY_EXISTS, NOT_FOUND for a role, INVALID_ARGUMENT */
export async function addUser(node: Node, request: wire.AddUserRequest): Promise<UserInfo> {
  const { name, roles, password } = request
  const hashed = await node.requests.access.hashOf(password)
  await change(node, request, { kind: 'add-user', name, roles, password: hashed })
  return userNamed(node, name)
}

/** @throws RingKvError NOT_FOUND, CONFLICT for the last user with the root role */
export async function dropUser(node: Node, request: wire.DropUserRequest): Promise<object> {
  const { name } = request
  await change(node, request, { kind: 'drop-user', name, at: node.clock.peek() })
  return {}
}

/**
 * @param from the caller's address, without its port
 * @throws RingKvError NOT_FOUND, INVALID_ARGUMENT. With an old password: PERMISSION_DENIED if it is
 *   incorrect, CONFLICT if it was changed concurrently, OVERLOADED
 */
export async function setPassword(
  node: Node,
  request: wire.SetPasswordRequest,
  from = '',
): Promise<UserInfo> {
  const { name, password, oldPassword } = request
  const verified =
    oldPassword === ''
      ? {}
      : { was: await node.requests.access.verifiedHashOf(name, oldPassword, from) }
  const hashed = await node.requests.access.hashOf(password)
  acceptChange(request)
  await change(node, request, { kind: 'set-password', name, password: hashed, ...verified })
  return userNamed(node, name)
}

/** @throws RingKvError NOT_FOUND, CONFLICT if no user would have the root role */
export async function changeUser(node: Node, request: wire.ChangeUserRequest): Promise<UserInfo> {
  const { name, grant, revoke } = request
  await change(node, request, { kind: 'change-user', name, grant, revoke })
  return userNamed(node, name)
}

export function listRoles(node: Node): RoleInfo[] {
  const rules = rulesOf(node)
  return [{ name: ROOT, grants: [] }, ...rules.roles].map((role) => roleInfo(rules, role))
}

/** @throws RingKvError ALREADY_EXISTS, INVALID_ARGUMENT */
export async function addRole(node: Node, request: wire.AddRoleRequest): Promise<RoleInfo> {
  const { name, rights } = request
  const grants = rights.map(decodePermission)
  await change(node, request, { kind: 'add-role', name, grants })
  return { ...roleNamed(node, name), warnings: warningsOf(node, grants) }
}

/** @throws RingKvError NOT_FOUND, INVALID_ARGUMENT */
export async function dropRole(node: Node, request: wire.DropRoleRequest): Promise<object> {
  const { name } = request
  await change(node, request, { kind: 'drop-role', name })
  return {}
}

/** @throws RingKvError NOT_FOUND, INVALID_ARGUMENT */
export async function changeRole(node: Node, request: wire.ChangeRoleRequest): Promise<RoleInfo> {
  const { name, grant, revoke } = request
  const [granted, revoked] = [grant.map(decodePermission), revoke.map(decodePermission)]
  await change(node, request, { kind: 'change-role', name, grant: granted, revoke: revoked })
  return { ...roleNamed(node, name), warnings: warningsOf(node, granted) }
}

/**
 * A permission on an unknown keyspace is only a warning, because the keyspace may be created later.
 */
function warningsOf({ cluster }: Node, granted: readonly Grant[]): string[] {
  const known = cluster.view.keyspaces().map(({ name }) => name)
  const named = new Set(granted.flatMap((grant) => ('keyspace' in grant ? grant.keyspace : [])))
  const missing = [...named].filter((name) => name !== EVERY_KEYSPACE && !known.includes(name))
  return missing.map((name) => {
    const nearest = closestMatch(name, known, { maxDistance: TYPOS_MAX })
    const advice = nearest === undefined ? '' : `; did you mean "${nearest}"?`
    return `there is no keyspace "${name}" yet${advice}`
  })
}

async function change(node: Node, request: object, wanted: AccessChange): Promise<void> {
  await changeRules(node, wanted, callerOf(request)?.user)
}

function userNamed(node: Node, name: string): UserInfo {
  const user = rulesOf(node).users.find((each) => each.name === name)
  return user === undefined ? { name } : userInfo(user)
}

function userInfo({ name, roles, password }: User): UserInfo {
  return { name, roles: [...roles], hasPassword: password !== undefined }
}

function roleNamed(node: Node, name: string): RoleInfo {
  const rules = rulesOf(node)
  const role = rules.roles.find((each) => each.name === name)
  return role === undefined ? { name } : roleInfo(rules, role)
}

function roleInfo({ users }: AccessRules, { name, grants }: Role): RoleInfo {
  const holders = users.filter(({ roles }) => roles.includes(name))
  return { name, rights: grants.map(encodePermission), users: holders.map((user) => user.name) }
}

function encodePermission(grant: Grant): wire.Right.$Properties {
  if (!('keyspace' in grant)) return { name: grant.right }
  const { right, keyspace, prefix } = grant
  return { name: right, keyspace, prefix: keyBytes(prefix as Key) }
}

/** The result is validated with the command that contains it. */
function decodePermission({ name, keyspace, prefix }: wire.Right.$Properties): Grant {
  if (!keyspace) return { right: (name ?? '') as ClusterPermission }
  return { right: (name ?? '') as KeyPermission, keyspace, prefix: keyOfBytes(bytesOf(prefix)) }
}
