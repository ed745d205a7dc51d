/**
 * The RBAC table of the Admin service: the permission that each RPC requires, and whether the RPC
 * mutates state.
 */
import { keyspaceId } from '../../base/ids.ts'
import { isReplacedName } from '../../base/replaced-name.ts'
import type { ADMIN_SERVICE } from '../../net/grpc/services.ts'
import type { ClusterView } from '../../placement/map/cluster-view.ts'
import type { Authorizer } from './authorizer.ts'

type Service = typeof ADMIN_SERVICE
type RequestOf<Name extends keyof Service> = ReturnType<Service[Name]['requestDeserialize']>

/** @throws RingKvError PERMISSION_DENIED */
type Check<Request> = (authorizer: Authorizer, request: Request, view: ClusterView) => void

interface Rule<Request> {
  /** Undefined = the RPC is open to unauthenticated callers. */
  readonly check: Check<Request> | undefined
  /** Whether the RPC can mutate state, and is therefore recorded in the audit log. */
  readonly changes: boolean
  /**
   * Audits the RPC even if it is a read. `sampled` = once a minute, because a backup or restore
   * repeats it.
   */
  readonly audit?: 'always' | 'sampled'
}

const observeRule = {
  check: (authorizer: Authorizer) => authorizer.cluster('observe'),
  changes: false,
}
const operateRule = {
  check: (authorizer: Authorizer) => authorizer.cluster('operate'),
  changes: true,
}
const securityRule = {
  check: (authorizer: Authorizer) => authorizer.cluster('security'),
  changes: true,
}
const backupRule = {
  check: (authorizer: Authorizer) => authorizer.cluster('backup'),
  changes: true,
}
const restoreRule = {
  check: (authorizer: Authorizer) => authorizer.cluster('restore'),
  changes: true,
}
const observeOr = (permission: 'backup' | 'restore') => ({
  check: (authorizer: Authorizer) => {
    if (!authorizer.permissions.allows('observe')) authorizer.cluster(permission)
  },
  changes: false,
})
const keyspaceRule = {
  check: (authorizer: Authorizer, { name }: { readonly name: string }) => authorizer.keyspace(name),
  changes: true,
}
const protectedTimestampRule = {
  check: (authorizer: Authorizer, { id }: { readonly id: number }, view: ClusterView) => {
    const record = view.protectedTimestamps.find((each) => each.id === id)
    // A protected timestamp that no longer exists has no keyspace. The handler then changes
    // nothing.
    if (record === undefined && authorizer.permissions.coversSome('admin')) return
    authorizer.keyspace(
      record === undefined ? '' : view.keyspace(keyspaceId(record.keyspace))?.name,
    )
  },
  changes: true,
}

export const ADMIN_PERMISSIONS: { readonly [Name in keyof Service]: Rule<RequestOf<Name>> } = {
  Status: observeRule,
  ListNodes: observeRule,
  ListShards: observeRule,
  CheckRemoval: observeRule,
  ListTasks: observeRule,
  ListEvents: observeRule,
  ListMaintenance: observeRule,
  ListKeyspaces: observeRule,
  ShowKeyspace: {
    check: (authorizer, { name }) => {
      if (!authorizer.administers(name)) authorizer.cluster('observe')
    },
    changes: false,
  },
  ListHolds: observeRule,
  ListSettings: observeRule,
  ShowVersion: observeRule,
  // The handlers of the next RPCs hide the keys that the caller may not read.
  ListNodeMetrics: observeRule,
  ShowHistory: observeRule,
  ListSlowRequests: observeRule,
  ListHotKeys: observeRule,
  ListConflicts: observeRule,
  ListOperators: observeRule,
  ListShardLoads: observeRule,
  ShowShard: observeRule,
  ListSymptoms: observeRule,
  // Logs name users and client addresses, and a profile slows the node down.
  ListLogLines: { ...operateRule, changes: false },
  ShowConfig: { ...operateRule, changes: false },
  ShowProfile: { ...operateRule, changes: false, audit: 'always' },
  SplitShard: operateRule,
  DrainNode: operateRule,
  RestNode: operateRule,
  UndrainNode: operateRule,
  MoveReplica: operateRule,
  Rebalance: operateRule,
  SetReplicas: operateRule,
  TransferLeader: operateRule,
  CancelTask: operateRule,
  SetMaintenance: operateRule,
  // The next three RPCs reveal keys, so `observe` is not enough.
  CheckShard: operateRule,
  RecoverShard: operateRule,
  ListUndecided: { ...operateRule, changes: false },
  DecideTransaction: operateRule,
  AdoptClock: operateRule,
  ChangeSettings: operateRule,
  FinalizeVersion: operateRule,
  CreateKeyspace: keyspaceRule,
  AlterKeyspace: keyspaceRule,
  DropKeyspace: keyspaceRule,
  TakeHold: { check: (authorizer, { keyspace }) => authorizer.keyspace(keyspace), changes: true },
  RenewHold: protectedTimestampRule,
  ReleaseHold: protectedTimestampRule,
  // Open to unauthenticated callers. Failures are rate-limited, and the guard audits the result.
  Login: { check: undefined, changes: false },
  WhoAmI: { check: () => undefined, changes: false },
  ListUsers: { ...securityRule, changes: false },
  AddUser: securityRule,
  DropUser: securityRule,
  SetPassword: {
    // The handler verifies the old password.
    check: (authorizer, { name, oldPassword }) => {
      if (oldPassword === '' || name !== authorizer.permissions.user.name)
        authorizer.cluster('security')
    },
    changes: true,
  },
  ChangeUser: securityRule,
  ListRoles: { ...securityRule, changes: false },
  AddRole: securityRule,
  DropRole: securityRule,
  ChangeRole: securityRule,
  InviteNode: securityRule,
  ListInvitations: { ...securityRule, changes: false },
  WithdrawInvitation: securityRule,
  // Open to unauthenticated callers, and audited like Login. A 256-bit secret needs no rate limit.
  TakeInvitation: { check: undefined, changes: false },
  RevokeCertificates: securityRule,
  ListRevoked: { ...securityRule, changes: false },
  ProtectBackup: { ...backupRule, audit: 'sampled' },
  ReleaseBackup: backupRule,
  ListBackups: observeOr('backup'),
  ExportMetadata: { ...backupRule, changes: false, audit: 'sampled' },
  ExportRows: { ...backupRule, changes: false, audit: 'sampled' },
  BeginImport: restoreRule,
  NoteImport: { ...restoreRule, audit: 'sampled' },
  ListImports: observeOr('restore'),
  AbortImport: restoreRule,
  ImportRows: { ...restoreRule, audit: 'sampled' },
  FinishImport: { ...restoreRule, audit: 'sampled' },
  PublishImports: {
    check: (authorizer, { keyspaces }) => {
      authorizer.cluster('restore')
      // A name of the caller's choice could be one that the caller may read.
      for (const { name, replacedName } of keyspaces) {
        if (!replacedName || isReplacedName(name ?? '', replacedName)) continue
        checkRename(authorizer, name ?? '', replacedName)
      }
    },
    changes: true,
  },
  ImportAccess: {
    check: (authorizer) => {
      authorizer.cluster('restore')
      authorizer.cluster('security')
    },
    changes: true,
  },
  RenameKeyspace: {
    check: (authorizer, { name, newName }) => checkRename(authorizer, name, newName),
    changes: true,
  },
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
