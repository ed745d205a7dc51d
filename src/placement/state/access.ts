/**
 * The RBAC model of a secure cluster: users, roles, and the keys that sign login tokens. An
 * insecure cluster has none of these. A user authenticates with a client certificate that carries
 * its name (mTLS), or with a token obtained by password login. Access is denied unless a role
 * grants it.
 *
 * These records are stored and replicated as JSON, so their field names are a disk format. The
 * field `right` holds a permission.
 */
import { isRecord } from '../../base/is-record.ts'
import { describeValue } from '../../base/describe-value.ts'
import { userNameProblem } from '../../base/user-name.ts'
import {
  admissionProblem,
  isAdmissionChange,
  timeProblem,
  type AdmissionChange,
  type Invitation,
  type RevokedCertificate,
} from './invitations.ts'
import { isHex, tokenKeyProblem, type TokenKey } from './token-keys.ts'

/**
 * Permissions on the keys of a keyspace. `admin` allows creating, altering and dropping the
 * keyspace, and protecting its history from garbage collection.
 */
export const KEY_PERMISSIONS = ['read', 'write', 'admin'] as const
export type KeyPermission = (typeof KEY_PERMISSIONS)[number]

/**
 * Cluster-wide permissions. `operate` covers nodes, shards and settings. `security` covers users
 * and roles, so its holder can grant itself anything. `observe` covers status and listings.
 * `backup` allows reading all data and password hashes, and `restore` replacing any keyspace.
 */
export const CLUSTER_PERMISSIONS = ['operate', 'security', 'observe', 'backup', 'restore'] as const
export type ClusterPermission = (typeof CLUSTER_PERMISSIONS)[number]

export interface KeyGrant {
  readonly right: KeyPermission
  /** A keyspace name, or `EVERY_KEYSPACE`. */
  readonly keyspace: string
  /** Key prefix, one Latin-1 character per byte; empty = all keys. */
  readonly prefix: string
}

export type Grant = KeyGrant | { readonly right: ClusterPermission }

/** Wildcard for all keyspaces. It is not a valid keyspace name. */
export const EVERY_KEYSPACE = '*'

/** The built-in role with all permissions. It is not stored in `roles` and cannot be changed. */
export const ROOT = 'root'

export interface Role {
  readonly name: string
  readonly grants: readonly Grant[]
}

/** A scrypt hash and its salt, both hexadecimal. */
export interface PasswordHash {
  readonly salt: string
  readonly hash: string
}

export interface User {
  readonly name: string
  /** Role names, sorted. */
  readonly roles: readonly string[]
  /** Undefined = the user can authenticate only by certificate. */
  readonly password: PasswordHash | undefined
  /**
   * Revision at which the user was created or its password was last set. Tokens issued before it
   * are invalid.
   */
  readonly since: number
  /** Timestamp. Certificates that were issued before it belong to an earlier user of this name. */
  readonly certificatesFrom?: number | undefined
}

export interface DroppedUser {
  readonly name: string
  /** Timestamp of the drop. */
  readonly at: number
}

/** The administrator that every secure cluster starts with. It authenticates by certificate. */
export const INITIAL_USER: User = { name: 'admin', roles: [ROOT], password: undefined, since: 1 }

export interface AccessRules {
  /** Incremented by every change. */
  readonly revision: number
  /** Sorted by name. */
  readonly users: readonly User[]
  /** Sorted by name. */
  readonly roles: readonly Role[]
  /** Token keys, newest first. The newest signs; older ones only verify. */
  readonly tokenKeys: readonly TokenKey[]
  /** Invitations in creation order, possibly including expired ones. */
  readonly invitations: readonly Invitation[]
  /** Revoked certificates in revocation order. */
  readonly revoked: readonly RevokedCertificate[]
  /** The last drop of each name, oldest first. At most `USERS_MAX`. */
  readonly dropped?: readonly DroppedUser[] | undefined
}

/** The rules with only the initial user. */
export const INITIAL_RULES: AccessRules = {
  revision: 0,
  users: [INITIAL_USER],
  roles: [],
  tokenKeys: [],
  invitations: [],
  revoked: [],
}

export type AccessChange =
  | AdmissionChange
  /** Creates the initial rules: one user with the root role. No-op if rules exist. */
  | { readonly kind: 'begin'; readonly admin: string; readonly key: TokenKey }
  /**
   * Rotates the token key. Compare-and-swap: applies only if the newest key's id is `after` (empty
   * = no key).
   */
  | { readonly kind: 'new-key'; readonly after: string; readonly key: TokenKey }
  /** Idempotent: adding an identical user again is a no-op. */
  | ({ readonly kind: 'add-user' } & Pick<User, 'name' | 'roles' | 'password'>)
  /** With the timestamp `at`, the user's certificates stay invalid for a later user of the name. */
  | { readonly kind: 'drop-user'; readonly name: string; readonly at?: number }
  | ({
      readonly kind: 'set-password'
      /**
       * Hash of the old password that the user proved, which must still be current. Undefined = an
       * administrator resets the password.
       */
      readonly was?: PasswordHash
    } & Pick<User, 'name' | 'password'>)
  | {
      readonly kind: 'change-user'
      readonly name: string
      readonly grant: readonly string[]
      readonly revoke: readonly string[]
    }
  /** Idempotent: adding an identical role again is a no-op. */
  | ({ readonly kind: 'add-role' } & Role)
  /** Adds or overwrites these users and roles, except the requesting user. Idempotent. */
  | {
      readonly kind: 'import'
      readonly users: readonly Omit<User, 'since'>[]
      readonly roles: readonly Role[]
      readonly dropped?: readonly DroppedUser[] | undefined
    }
  /** Also removes the role from all users. */
  | { readonly kind: 'drop-role'; readonly name: string }
  | {
      readonly kind: 'change-role'
      readonly name: string
      readonly grant: readonly Grant[]
      readonly revoke: readonly Grant[]
    }

/** Every change sends the complete rules to every node, so their size is bounded. */
export const USERS_MAX = 1000
export const ROLES_MAX = 250
const GRANTS_MAX = 100
const ROLES_OF_USER_MAX = 20
const PREFIX_MAX = 1024

const KEYSPACE = /^(\*|[A-Za-z][A-Za-z0-9._-]{0,63})$/
const ROLE = /^[A-Za-z][A-Za-z0-9._-]{0,63}$/
const BYTES = /^[\x00-\xff]*$/

/** Validates the shape of a change. Returns the error message, or undefined if it is valid. */
export function accessChangeProblem(change: unknown): string | undefined {
  if (!isRecord(change)) return 'the change is not an object'
  const { kind, name } = change
  if (isAdmissionChange({ kind })) return admissionProblem(change)
  switch (kind) {
    case 'begin':
      return nameProblem(change['admin']) ?? tokenKeyProblem(change['key'])
    case 'new-key':
      return (
        (typeof change['after'] === 'string'
          ? undefined
          : 'the id of the previous token key is missing') ?? tokenKeyProblem(change['key'])
      )
    case 'add-user':
      return (
        nameProblem(name) ??
        rolesProblem(change['roles']) ??
        passwordProblem(change) ??
        timeProblem(change['certificatesFrom'] ?? 0)
      )
    case 'drop-user':
      return nameProblem(name) ?? timeProblem(change['at'] ?? 0)
    case 'set-password':
      return (
        nameProblem(name) ?? passwordProblem(change) ?? passwordProblem({ password: change['was'] })
      )
    case 'change-user':
      return nameProblem(name) ?? rolesProblem(change['grant']) ?? rolesProblem(change['revoke'])
    case 'add-role':
      return roleProblem(name) ?? grantsProblem(change['grants'])
    case 'import':
      return (
        importProblem('add-user', change['users'], USERS_MAX) ??
        importProblem('add-role', change['roles'], ROLES_MAX) ??
        importProblem('drop-user', change['dropped'] ?? [], USERS_MAX)
      )
    case 'drop-role':
      return roleProblem(name)
    case 'change-role':
      return roleProblem(name) ?? grantsProblem(change['grant']) ?? grantsProblem(change['revoke'])
    default:
      return `unknown access control change ${describeValue(kind)}`
  }
}

/** Validates each element like the change that adds it. */
function importProblem(kind: string, list: unknown, max: number): string | undefined {
  if (!Array.isArray(list) || list.length > max || !list.every(isRecord)) {
    return `an import needs lists of at most ${USERS_MAX} users and ${ROLES_MAX} roles`
  }
  return list.map((each) => accessChangeProblem({ ...each, kind })).find(Boolean)
}

function nameProblem(name: unknown): string | undefined {
  return typeof name === 'string' ? userNameProblem(name) : 'the user name must be a string'
}

function roleProblem(name: unknown): string | undefined {
  if (name === ROOT) return `the role ${ROOT} is built in and cannot be changed`
  return isRoleName(name)
    ? undefined
    : `invalid role name ${describeValue(name)}: expected a letter, then up to 63 letters, digits, dots, dashes or underscores`
}

function isRoleName(name: unknown): boolean {
  return typeof name === 'string' && ROLE.test(name)
}

function rolesProblem(roles: unknown): string | undefined {
  if (!Array.isArray(roles) || roles.length > ROLES_OF_USER_MAX) {
    return `a user can have at most ${ROLES_OF_USER_MAX} roles`
  }
  const invalid = roles.find((role) => !isRoleName(role)) as unknown
  return invalid === undefined ? undefined : `invalid role name ${describeValue(invalid)}`
}

function passwordProblem({ password }: Record<string, unknown>): string | undefined {
  if (password === undefined) return undefined
  const isHash = isRecord(password) && isHex(password['salt']) && isHex(password['hash'])
  return isHash ? undefined : 'the password is not hashed'
}

function grantsProblem(grants: unknown): string | undefined {
  if (!Array.isArray(grants) || grants.length > GRANTS_MAX) {
    return `a role can have at most ${GRANTS_MAX} permissions`
  }
  for (const grant of grants as readonly unknown[]) {
    const problem = grantProblem(grant)
    if (problem !== undefined) return problem
  }
  return undefined
}

function grantProblem(grant: unknown): string | undefined {
  if (!isRecord(grant)) return 'a permission is not an object'
  const { right: permission, keyspace, prefix } = grant
  if ((CLUSTER_PERMISSIONS as readonly unknown[]).includes(permission)) return undefined
  if (!(KEY_PERMISSIONS as readonly unknown[]).includes(permission)) {
    const known = [...KEY_PERMISSIONS, ...CLUSTER_PERMISSIONS].join(', ')
    return `unknown permission ${describeValue(permission)}: expected one of ${known}`
  }
  if (typeof keyspace !== 'string' || !KEYSPACE.test(keyspace)) {
    return `invalid keyspace name ${describeValue(keyspace)}`
  }
  const isPrefix = typeof prefix === 'string' && prefix.length <= PREFIX_MAX && BYTES.test(prefix)
  return isPrefix ? undefined : `a key prefix can have at most ${PREFIX_MAX} bytes`
}
