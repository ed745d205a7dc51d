/**
 * A user's effective RBAC permissions, precomputed for the check on every request. They are rebuilt
 * whenever users or roles change.
 */
import { endOfPrefix, keyBytes, keyOfBytes } from '../../base/ids.ts'
import {
  EVERY_KEYSPACE,
  ROOT,
  type AccessRules,
  type ClusterPermission,
  type Grant,
  type KeyGrant,
  type KeyPermission,
  type User,
} from './access.ts'

/** The keys with the prefix `start`, as the range [`start`, `end`). An empty `end` is unbounded. */
interface Prefix {
  readonly start: Uint8Array
  readonly end: Uint8Array
}

type Prefixes = readonly Prefix[]

/** The prefixes that one permission covers: per named keyspace, and for all other keyspaces. */
interface Scope {
  readonly byKeyspace: ReadonlyMap<string, Prefixes>
  readonly wildcard: Prefixes
}

export class UserPermissions {
  readonly user: User
  readonly isRoot: boolean
  /** Equal for two instances with the same user name, password and permissions. */
  readonly fingerprint: string
  private readonly cluster: ReadonlySet<ClusterPermission>
  private readonly keys: Readonly<Record<KeyPermission, Scope>>

  constructor(user: User, { roles }: Pick<AccessRules, 'roles'>) {
    this.user = user
    this.isRoot = user.roles.includes(ROOT)
    const grants = roles
      .filter(({ name }) => user.roles.includes(name))
      .flatMap((role) => role.grants)
    this.fingerprint = JSON.stringify([user, grants])
    this.cluster = new Set(grants.flatMap((grant) => (isKeyGrant(grant) ? [] : [grant.right])))
    const scopeOf = (permission: KeyPermission): Scope => {
      return scope(grants.filter(isKeyGrant).filter((grant) => grant.right === permission))
    }
    this.keys = { read: scopeOf('read'), write: scopeOf('write'), admin: scopeOf('admin') }
  }

  allows(permission: ClusterPermission): boolean {
    return this.isRoot || this.cluster.has(permission)
  }

  coversKey(permission: KeyPermission, keyspace: string, key: Uint8Array): boolean {
    if (this.isRoot) return true
    for (const { start } of this.prefixes(permission, keyspace))
      if (startsWith(key, start)) return true
    return false
  }

  /** Whether the permission covers any key at all. */
  coversSome(permission: KeyPermission): boolean {
    return this.isRoot || this.keys[permission].byKeyspace.size > 0
  }

  /** Whether the permission covers any key with this prefix. */
  coversPartOf(permission: KeyPermission, keyspace: string, prefix: Uint8Array): boolean {
    const overlaps = ({ start }: Prefix): boolean =>
      startsWith(prefix, start) || startsWith(start, prefix)
    return this.isRoot || this.prefixes(permission, keyspace).some(overlaps)
  }

  /** Whether the permission covers all of [`start`, `end`). An empty `end` is unbounded. */
  coversRange(
    permission: KeyPermission,
    keyspace: string,
    start: Uint8Array,
    end: Uint8Array,
  ): boolean {
    if (this.isRoot) return true
    for (const prefix of this.prefixes(permission, keyspace)) {
      if (startsWith(start, prefix.start) && isWithin(end, prefix.end)) return true
    }
    return false
  }

  private prefixes(permission: KeyPermission, keyspace: string): Prefixes {
    const { byKeyspace, wildcard } = this.keys[permission]
    return byKeyspace.get(keyspace) ?? wildcard
  }
}

function scope(grants: readonly KeyGrant[]): Scope {
  const prefixesOf = (keyspace: string): Prefixes =>
    grants
      .filter((grant) => grant.keyspace === keyspace || grant.keyspace === EVERY_KEYSPACE)
      .map(({ prefix }) => {
        const start = Buffer.from(prefix, 'latin1')
        return { start, end: keyBytes(endOfPrefix(keyOfBytes(start))) }
      })
  const names = new Set(grants.map(({ keyspace }) => keyspace))
  return {
    byKeyspace: new Map([...names].map((name) => [name, prefixesOf(name)])),
    wildcard: prefixesOf(EVERY_KEYSPACE),
  }
}

function isKeyGrant(grant: Grant): grant is KeyGrant {
  return 'keyspace' in grant
}

function startsWith(key: Uint8Array, prefix: Uint8Array): boolean {
  if (key.length < prefix.length) return false
  for (let i = 0; i < prefix.length; i++) if (key[i] !== prefix[i]) return false
  return true
}

function isWithin(end: Uint8Array, bound: Uint8Array): boolean {
  return bound.length === 0 || (end.length > 0 && Buffer.compare(end, bound) <= 0)
}
