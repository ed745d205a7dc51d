/**
 * A user's effective RBAC permissions, precomputed for the check on every request. They are rebuilt
 * whenever users or roles change.
 */
import {
  EVERY_KEYSPACE,
  ROOT,
  type AccessRules,
  type ClusterRight,
  type Grant,
  type KeyGrant,
  type KeyRight,
  type User,
} from './access.ts'

/** The keys with the prefix `start`, as the range [`start`, `end`). An empty `end` is unbounded. */
interface Prefix {
  readonly start: Uint8Array
  readonly end: Uint8Array
}

type Prefixes = readonly Prefix[]

/** The prefixes that one permission covers: per named keyspace, and for all other keyspaces. */
interface Reach {
  readonly byKeyspace: ReadonlyMap<string, Prefixes>
  readonly elsewhere: Prefixes
}

export class Rights {
  readonly user: User
  readonly isRoot: boolean
  /** Equal for two instances with the same user name, password and permissions. */
  readonly text: string
  private readonly cluster: ReadonlySet<ClusterRight>
  private readonly keys: Readonly<Record<KeyRight, Reach>>

  constructor(user: User, { roles }: Pick<AccessRules, 'roles'>) {
    this.user = user
    this.isRoot = user.roles.includes(ROOT)
    const grants = roles
      .filter(({ name }) => user.roles.includes(name))
      .flatMap((role) => role.grants)
    this.text = JSON.stringify([user, grants])
    this.cluster = new Set(grants.flatMap((grant) => (isKeyGrant(grant) ? [] : [grant.right])))
    const reachOf = (right: KeyRight): Reach => {
      return reach(grants.filter(isKeyGrant).filter((grant) => grant.right === right))
    }
    this.keys = { read: reachOf('read'), write: reachOf('write'), admin: reachOf('admin') }
  }

  allows(right: ClusterRight): boolean {
    return this.isRoot || this.cluster.has(right)
  }

  coversKey(right: KeyRight, keyspace: string, key: Uint8Array): boolean {
    if (this.isRoot) return true
    for (const { start } of this.prefixes(right, keyspace)) if (startsWith(key, start)) return true
    return false
  }

  /** Whether the permission covers any key at all. */
  coversSome(right: KeyRight): boolean {
    return this.isRoot || this.keys[right].byKeyspace.size > 0
  }

  /** Whether the permission covers all of [`start`, `end`). An empty `end` is unbounded. */
  coversRange(right: KeyRight, keyspace: string, start: Uint8Array, end: Uint8Array): boolean {
    if (this.isRoot) return true
    for (const prefix of this.prefixes(right, keyspace)) {
      if (startsWith(start, prefix.start) && isWithin(end, prefix.end)) return true
    }
    return false
  }

  private prefixes(right: KeyRight, keyspace: string): Prefixes {
    const { byKeyspace, elsewhere } = this.keys[right]
    return byKeyspace.get(keyspace) ?? elsewhere
  }
}

function reach(grants: readonly KeyGrant[]): Reach {
  const prefixesOf = (keyspace: string): Prefixes =>
    grants
      .filter((grant) => grant.keyspace === keyspace || grant.keyspace === EVERY_KEYSPACE)
      .map(({ prefix }) => {
        const start = Buffer.from(prefix, 'latin1')
        return { start, end: endOf(start) }
      })
  const names = new Set(grants.map(({ keyspace }) => keyspace))
  return {
    byKeyspace: new Map([...names].map((name) => [name, prefixesOf(name)])),
    elsewhere: prefixesOf(EVERY_KEYSPACE),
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

/** The smallest key greater than all keys with this prefix; empty if there is none. */
function endOf(prefix: Buffer): Uint8Array {
  let last = prefix.length - 1
  while (last >= 0 && prefix[last] === 0xff) last--
  const end = Buffer.from(prefix.subarray(0, last + 1))
  if (last >= 0) end[last]!++
  return end
}
