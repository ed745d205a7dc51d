/**
 * What one user may do, in the form in which it is asked for every request: made once for each
 * change of users and roles.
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

/** All keys that begin with `start`: up to and without `end`, where an empty one is no bound. */
interface Prefix {
  readonly start: Uint8Array
  readonly end: Uint8Array
}

type Prefixes = readonly Prefix[]

/** Of one right: the prefixes for each keyspace, and for those that are not in the map. */
interface Reach {
  readonly byKeyspace: ReadonlyMap<string, Prefixes>
  readonly elsewhere: Prefixes
}

export class Rights {
  readonly user: User
  readonly isRoot: boolean
  /** The same for users with the same name, password and rights. */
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

  /** Keys from `start` on, up to and without `end`; an empty `end` = no bound. */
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

/** The least key above all that begin with `prefix`; empty if there is none. */
function endOf(prefix: Buffer): Uint8Array {
  let last = prefix.length - 1
  while (last >= 0 && prefix[last] === 0xff) last--
  const end = Buffer.from(prefix.subarray(0, last + 1))
  if (last >= 0) end[last]!++
  return end
}
