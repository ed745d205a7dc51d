/**
 * One row per RPC of the Admin service: the permission that it requires, and whether it changes
 * state. A change is audited, waits for bootstrap, and has an unknown outcome if it times out. A
 * client repeats a read on the next node after a share of its timeout.
 */
import type { Admin } from '../../gen/methods.js'

export type AdminMethod = keyof typeof Admin
export type AdminRequest<Name extends AdminMethod> = (typeof Admin)[Name]['request']['prototype']
/** A request as its caller writes it. */
export type AdminFields<Name extends AdminMethod> = Parameters<
  (typeof Admin)[Name]['request']['encode']
>[0]
export type AdminResponse<Name extends AdminMethod> = (typeof Admin)[Name]['response']['prototype']

/**
 * A cluster permission, or:
 * - `none`: open to unauthenticated callers. The audit log records the result.
 * - `login`: open to every user.
 * - `by-request`: src/server/gateway/access/admin-permissions.ts has a check of the request.
 */
type Permission =
  | 'observe'
  | 'operate'
  | 'security'
  | 'backup'
  | 'restore'
  | 'none'
  | 'login'
  | 'by-request'

/** `sampled` = once a minute, because a backup or restore repeats the call. */
type Auditing = 'never' | 'always' | 'sampled'

interface Row<Needs extends Permission, Changes = boolean> {
  readonly permission: Needs
  readonly changes: Changes
  readonly audit: Auditing
}

function read<Needs extends Permission>(
  permission: Needs,
  audit: Auditing = 'never',
): Row<Needs, false> {
  return { permission, changes: false, audit }
}

function change<Needs extends Permission>(
  permission: Needs,
  audit: Auditing = 'always',
): Row<Needs> {
  return { permission, changes: true, audit }
}

export const ADMIN_CALLS = {
  Status: read('observe'),
  ListNodes: read('observe'),
  ListShards: read('observe'),
  CheckRemoval: read('observe'),
  ListTasks: read('observe'),
  ListEvents: read('observe'),
  ListMaintenance: read('observe'),
  ListKeyspaces: read('observe'),
  ShowKeyspace: read('by-request'),
  ListHolds: read('observe'),
  ListSettings: read('observe'),
  ShowVersion: read('observe'),
  // The handlers of the next RPCs hide the keys that the caller may not read.
  ListNodeMetrics: read('observe'),
  ShowHistory: read('observe'),
  ListSlowRequests: read('observe'),
  ListHotKeys: read('observe'),
  ListConflicts: read('observe'),
  ListOperators: read('observe'),
  ListShardLoads: read('observe'),
  ShowShard: read('observe'),
  ListSymptoms: read('observe'),
  // Logs name users and client addresses, and a profile slows the node down.
  ListLogLines: read('operate'),
  ShowConfig: read('operate'),
  ShowProfile: read('operate', 'always'),
  SplitShard: change('operate'),
  DrainNode: change('operate'),
  ReplaceNode: change('operate'),
  RestNode: change('operate'),
  UndrainNode: change('operate'),
  MoveReplica: change('operate'),
  Rebalance: change('operate'),
  SetReplicas: change('operate'),
  TransferLeader: change('operate'),
  CancelTask: change('operate'),
  SetMaintenance: change('operate'),
  // The next three RPCs reveal keys, so `observe` is not enough.
  CheckShard: read('operate', 'always'),
  RecoverShard: change('operate'),
  ListUndecided: read('operate'),
  DecideTransaction: change('operate'),
  AdoptClock: change('operate'),
  ChangeSettings: change('operate'),
  FinalizeVersion: change('operate'),
  CreateKeyspace: change('by-request'),
  AlterKeyspace: change('by-request'),
  DropKeyspace: change('by-request'),
  DefineCollection: change('by-request'),
  DropCollection: change('by-request'),
  DropIndex: change('by-request'),
  ListCollections: read('by-request'),
  ShowCollection: read('by-request'),
  TakeHold: change('by-request'),
  RenewHold: change('by-request'),
  ReleaseHold: change('by-request'),
  // Failures are rate-limited.
  Login: read('none'),
  WhoAmI: read('login'),
  ListUsers: read('security'),
  AddUser: change('security'),
  DropUser: change('security'),
  SetPassword: change('by-request'),
  ChangeUser: change('security'),
  ListRoles: read('security'),
  AddRole: change('security'),
  DropRole: change('security'),
  ChangeRole: change('security'),
  InviteNode: change('security'),
  ListInvitations: read('security'),
  WithdrawInvitation: change('security'),
  // A 256-bit secret needs no rate limit.
  TakeInvitation: change('none', 'never'),
  RevokeCertificates: change('security'),
  ListRevoked: read('security'),
  ProtectBackup: change('backup', 'sampled'),
  ReleaseBackup: change('backup'),
  ListBackups: read('by-request'),
  ExportMetadata: read('backup', 'sampled'),
  ExportRows: read('backup', 'sampled'),
  BeginImport: change('restore'),
  NoteImport: change('restore', 'sampled'),
  ListImports: read('by-request'),
  AbortImport: change('restore'),
  ImportRows: change('restore', 'sampled'),
  FinishImport: change('restore', 'sampled'),
  PublishImports: change('by-request'),
  ImportAccess: change('by-request'),
  RenameKeyspace: change('by-request'),
} satisfies Record<AdminMethod, Row<Permission>>

/** The RPCs that change nothing. */
export type AdminRead = {
  [Name in AdminMethod]: (typeof ADMIN_CALLS)[Name]['changes'] extends false ? Name : never
}[AdminMethod]
