/**
 * Enforces one user's RBAC permissions: each check throws an error that names the missing
 * permission. Authorization precedes any lookup, so the error reveals neither stored data nor
 * whether the keyspace exists.
 */
import type { Collection } from '../../../model/collections.ts'
import { rejectionError, type RingKvError } from '../../../base/errors.ts'
import { endOfPrefix, keyBytes, keyOfBytes, keyText, type Key } from '../../../base/ids.ts'
import { truncated } from '../../../base/text.ts'
import { bytesOf } from '../../../net/wire/request-context.ts'
import {
  EVERY_KEYSPACE,
  type ClusterPermission,
  type KeyPermission,
} from '../../../placement/state/access.ts'
import type { UserPermissions } from '../../../placement/state/permissions.ts'

type Bytes = Uint8Array | null | undefined
type Name = string | null | undefined

/** All keys with the prefix, or those from start to end; neither = all keys. */
export interface KeyRange {
  readonly keyspace?: Name
  readonly prefix?: Bytes
  readonly start?: Bytes
  readonly end?: Bytes
}

const DEFAULT_KEYSPACE = 'default'
const KEY_PERMISSIONS: readonly KeyPermission[] = ['read', 'write', 'admin']
const NO_BYTES = new Uint8Array(0)
const MESSAGE_CHARS_MAX = 100

export class Authorizer {
  readonly permissions: UserPermissions

  constructor(permissions: UserPermissions) {
    this.permissions = permissions
  }

  /** @throws RingKvError PERMISSION_DENIED, like all checks of this class */
  cluster(permission: ClusterPermission): void {
    if (!this.permissions.allows(permission)) throw this.permissionDenied(permission, 'the cluster')
  }

  key(permission: KeyPermission, keyspace: Name, key: Bytes): void {
    const name = keyspace || DEFAULT_KEYSPACE
    if (this.permissions.coversKey(permission, name, bytesOf(key))) return
    throw this.permissionDenied(
      permission,
      `key ${quotedKey(bytesOf(key))} of keyspace "${truncatedForMessage(name)}"`,
    )
  }

  /** Requires either the read or the write permission on the key. */
  readOrWrite(keyspace: Name, key: Bytes): void {
    if (this.permissions.coversKey('write', keyspace || DEFAULT_KEYSPACE, bytesOf(key))) return
    this.key('read', keyspace, key)
  }

  /** Requires the permission on every key of the range. */
  range(permission: KeyPermission, range: KeyRange): void {
    const name = range.keyspace || DEFAULT_KEYSPACE
    const prefix = bytesOf(range.prefix)
    const from = bytesOf(range.start)
    const to = bytesOf(range.end)
    if (prefix.length === 0) {
      if (this.permissions.coversRange(permission, name, from, to)) return
      const all = from.length === 0 && to.length === 0
      const keys = all ? 'all keys' : `the keys from ${quotedKey(from)} to ${quotedKey(to)}`
      throw this.permissionDenied(permission, `${keys} of keyspace "${truncatedForMessage(name)}"`)
    }
    // A prefix should come without other bounds. A request with both needs the permission on all
    // keys.
    const isPrefixOnly = from.length === 0 && to.length === 0
    const end = isPrefixOnly ? Buffer.from(endOfPrefix(keyOfBytes(prefix)), 'latin1') : NO_BYTES
    if (this.permissions.coversRange(permission, name, isPrefixOnly ? prefix : NO_BYTES, end))
      return
    throw this.permissionDenied(
      permission,
      `the keys ${quotedKey(prefix)}… of keyspace "${truncatedForMessage(name)}"`,
    )
  }

  /** Requires the permission on at least one key of the keyspace. */
  someKey(permission: KeyPermission, keyspace: Name): void {
    const name = keyspace || DEFAULT_KEYSPACE
    if (this.permissions.coversPartOf(permission, name, NO_BYTES)) return
    throw this.permissionDenied(permission, `keyspace "${truncatedForMessage(name)}"`)
  }

  /** Whether the user has the `admin` permission on the keyspace; empty = on all of them. */
  administers(name: Name): boolean {
    return this.permissions.coversRange('admin', name || EVERY_KEYSPACE, NO_BYTES, NO_BYTES)
  }

  /** Requires the `admin` permission on the keyspace; empty = on all of them. */
  keyspace(name: Name): void {
    if (this.administers(name)) return
    const keyspace = name || EVERY_KEYSPACE
    const which =
      keyspace === EVERY_KEYSPACE ? 'all keyspaces' : `keyspace "${truncatedForMessage(keyspace)}"`
    throw this.permissionDenied('admin', which)
  }

  /** Whether the user may read the definition of a collection with this prefix. */
  seesCollection(keyspace: string, prefix = '' as Key): boolean {
    const { permissions } = this
    return (
      permissions.allows('observe') ||
      KEY_PERMISSIONS.some((each) => permissions.coversPartOf(each, keyspace, keyBytes(prefix)))
    )
  }

  /** Requires `seesCollection`. Without a collection, that is a permission on any key. */
  collection(keyspace: string, collection?: Pick<Collection, 'name' | 'prefix'>): void {
    if (this.seesCollection(keyspace, collection?.prefix)) return
    const keys = collection === undefined ? 'the keys' : `collection "${collection.name}"`
    throw this.permissionDenied('read', `${keys} of keyspace "${truncatedForMessage(keyspace)}"`)
  }

  private permissionDenied(
    permission: KeyPermission | ClusterPermission,
    what: string,
  ): RingKvError {
    const { name } = this.permissions.user
    return rejectionError(
      'PERMISSION_DENIED',
      `user "${name}" lacks the permission "${permission}" on ${what}`,
    )
  }
}

function quotedKey(key: Uint8Array): string {
  return `"${truncatedForMessage(keyText(keyOfBytes(key.subarray(0, MESSAGE_CHARS_MAX))))}"`
}

function truncatedForMessage(text: string): string {
  return truncated(text, MESSAGE_CHARS_MAX)
}
