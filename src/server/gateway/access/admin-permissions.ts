/** Enforces the permissions that `ADMIN_CALLS` states for the RPCs of the Admin service. */
import { keyspaceId } from '../../../base/ids.ts'
import { isReplacedName } from '../../../base/replaced-name.ts'
import { ADMIN_CALLS, type AdminMethod, type AdminRequest } from '../../../net/wire/admin-calls.ts'
import { DEFAULT_KEYSPACE_NAME } from '../../../net/wire/request-context.ts'
import type { ClusterView } from '../../../placement/map/cluster-view.ts'
import { collectionNamed } from '../../../placement/state/collections.ts'
import type { Authorizer } from './authorizer.ts'

type Check<Request> = (authorizer: Authorizer, request: Request, view: ClusterView) => void

type RequestChecks = {
  readonly [
    Name in AdminMethod as (typeof ADMIN_CALLS)[Name]['permission'] extends 'by-request'
      ? Name
      : never
  ]: Check<AdminRequest<Name>>
}

const REQUEST_CHECKS: RequestChecks = {
  ShowKeyspace: (authorizer, { name }) => {
    if (!authorizer.administers(name)) authorizer.cluster('observe')
  },
  CreateKeyspace: (authorizer, { name }) => authorizer.keyspace(name),
  AlterKeyspace: (authorizer, { name }) => authorizer.keyspace(name),
  DropKeyspace: (authorizer, { name }) => authorizer.keyspace(name),
  RenameKeyspace: (authorizer, { name, newName }) => checkRename(authorizer, name, newName),
  // The handler lets a user without `admin` only repeat the stored definition.
  DefineCollection: checkCollection,
  ShowCollection: checkCollection,
  // The handler leaves out the collections that the user may not see.
  ListCollections: (authorizer, { keyspace, allKeyspaces }) => {
    if (!allKeyspaces) authorizer.collection(keyspace || DEFAULT_KEYSPACE_NAME)
  },
  DropCollection: checkDrop,
  DropIndex: checkDrop,
  TakeHold: (authorizer, { keyspace }) => authorizer.keyspace(keyspace),
  RenewHold: checkProtectedTimestamp,
  ReleaseHold: checkProtectedTimestamp,
  // The handler verifies the old password.
  SetPassword: (authorizer, { name, oldPassword }) => {
    if (oldPassword === '' || name !== authorizer.permissions.user.name)
      authorizer.cluster('security')
  },
  ListBackups: (authorizer) => checkObserveOr(authorizer, 'backup'),
  ListImports: (authorizer) => checkObserveOr(authorizer, 'restore'),
  PublishImports: (authorizer, { keyspaces }) => {
    authorizer.cluster('restore')
    // A name of the caller's choice could be one that the caller may read.
    for (const { name, replacedName } of keyspaces) {
      if (!replacedName || isReplacedName(name ?? '', replacedName)) continue
      checkRename(authorizer, name ?? '', replacedName)
    }
  },
  ImportAccess: (authorizer) => {
    authorizer.cluster('restore')
    authorizer.cluster('security')
  },
}

/**
 * Returns `provisional` if the handler may still deny the call. Ordinary users can make such calls,
 * so they count as changes only once the handler has accepted them.
 * @throws RingKvError PERMISSION_DENIED
 */
export function checkAdminCall(
  name: AdminMethod,
  authorizer: Authorizer,
  request: unknown,
  view: ClusterView,
): 'allowed' | 'provisional' {
  const { permission } = ADMIN_CALLS[name]
  if (permission === 'none' || permission === 'login') return 'allowed'
  if (permission !== 'by-request') authorizer.cluster(permission)
  else (REQUEST_CHECKS[name as keyof RequestChecks] as Check<unknown>)(authorizer, request, view)
  return isProvisional(name, authorizer, request) ? 'provisional' : 'allowed'
}

function isProvisional(name: AdminMethod, authorizer: Authorizer, request: unknown): boolean {
  if (name === 'SetPassword') return !authorizer.permissions.allows('security')
  if (name !== 'DefineCollection') return false
  const { keyspace } = request as AdminRequest<typeof name>
  return !authorizer.administers(keyspace || DEFAULT_KEYSPACE_NAME)
}

function checkCollection(
  authorizer: Authorizer,
  request: { readonly keyspace: string; readonly name: string },
  view: ClusterView,
): void {
  const keyspace = request.keyspace || DEFAULT_KEYSPACE_NAME
  authorizer.collection(keyspace)
  authorizer.collection(keyspace, collectionNamed(view.keyspaceNamed(keyspace) ?? {}, request.name))
}

function checkDrop(authorizer: Authorizer, { keyspace }: { keyspace: string }): void {
  authorizer.keyspace(keyspace || DEFAULT_KEYSPACE_NAME)
}

function checkObserveOr(authorizer: Authorizer, permission: 'backup' | 'restore'): void {
  if (!authorizer.permissions.allows('observe')) authorizer.cluster(permission)
}

function checkProtectedTimestamp(
  authorizer: Authorizer,
  { id }: { readonly id: number },
  view: ClusterView,
): void {
  const record = view.protectedTimestamps.find((each) => each.id === id)
  // A protected timestamp that no longer exists has no keyspace. The handler then changes nothing.
  if (record === undefined && authorizer.permissions.coversSome('admin')) return
  authorizer.keyspace(record === undefined ? '' : view.keyspace(keyspaceId(record.keyspace))?.name)
}

/**
 * Permissions are granted on names, so a rename changes who can read the keys. The caller must not
 * gain anything by it.
 */
function checkRename(authorizer: Authorizer, name: string, newName: string): void {
  authorizer.keyspace(name)
  authorizer.keyspace(newName)
  authorizer.range('read', { keyspace: name })
  authorizer.range('write', { keyspace: name })
}
