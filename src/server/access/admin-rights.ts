/**
 * The RBAC table of the Admin service: the permission that each RPC requires, and whether the RPC
 * mutates state.
 */
import { keyspaceId } from '../../base/ids.ts'
import type { ADMIN_SERVICE } from '../../net/grpc/services.ts'
import type { ClusterView } from '../../placement/view.ts'
import type { Demand } from './demand.ts'

type Service = typeof ADMIN_SERVICE
type RequestOf<Name extends keyof Service> = ReturnType<Service[Name]['requestDeserialize']>

/** @throws RingKvError PERMISSION_DENIED */
type Check<Request> = (may: Demand, request: Request, view: ClusterView) => void

interface Rule<Request> {
  /** Undefined = the RPC is open to unauthenticated callers. */
  readonly check: Check<Request> | undefined
  /** Whether the RPC can mutate state, and is therefore recorded in the audit log. */
  readonly changes: boolean
}

const observes = { check: (may: Demand) => may.cluster('observe'), changes: false }
const operates = { check: (may: Demand) => may.cluster('operate'), changes: true }
const secures = { check: (may: Demand) => may.cluster('security'), changes: true }
const ofKeyspace = {
  check: (may: Demand, { name }: { readonly name: string }) => may.keyspace(name),
  changes: true,
}
const ofHold = {
  check: (may: Demand, { id }: { readonly id: number }, view: ClusterView) => {
    const hold = view.protectedTimestamps.find((each) => each.id === id)
    // A protected timestamp that no longer exists has no keyspace. The handler then changes
    // nothing.
    if (hold === undefined && may.rights.coversSome('admin')) return
    may.keyspace(hold === undefined ? '' : view.keyspace(keyspaceId(hold.keyspace))?.name)
  },
  changes: true,
}

export const ADMIN_RIGHTS: { readonly [Name in keyof Service]: Rule<RequestOf<Name>> } = {
  Status: observes,
  ListNodes: observes,
  ListShards: observes,
  CheckRemoval: observes,
  ListTasks: observes,
  ListEvents: observes,
  ListMaintenance: observes,
  ListKeyspaces: observes,
  ShowKeyspace: {
    check: (may, { name }) => {
      if (!may.administers(name)) may.cluster('observe')
    },
    changes: false,
  },
  ListHolds: observes,
  ListSettings: observes,
  ShowVersion: observes,
  SplitShard: operates,
  DrainNode: operates,
  RestNode: operates,
  UndrainNode: operates,
  MoveReplica: operates,
  Rebalance: operates,
  TransferLeader: operates,
  CancelTask: operates,
  SetMaintenance: operates,
  // The next three RPCs reveal keys, so `observe` is not enough.
  CheckShard: operates,
  RecoverShard: operates,
  ListUndecided: { ...operates, changes: false },
  DecideTransaction: operates,
  AdoptClock: operates,
  ChangeSettings: operates,
  FinalizeVersion: operates,
  CreateKeyspace: ofKeyspace,
  AlterKeyspace: ofKeyspace,
  DropKeyspace: ofKeyspace,
  TakeHold: { check: (may, { keyspace }) => may.keyspace(keyspace), changes: true },
  RenewHold: ofHold,
  ReleaseHold: ofHold,
  // Open to unauthenticated callers. Failures are rate-limited, and the guard audits the result.
  Login: { check: undefined, changes: false },
  WhoAmI: { check: () => undefined, changes: false },
  ListUsers: { ...secures, changes: false },
  AddUser: secures,
  DropUser: secures,
  SetPassword: {
    // The handler verifies the old password.
    check: (may, { name, oldPassword }) => {
      if (oldPassword === '' || name !== may.rights.user.name) may.cluster('security')
    },
    changes: true,
  },
  ChangeUser: secures,
  ListRoles: { ...secures, changes: false },
  AddRole: secures,
  DropRole: secures,
  ChangeRole: secures,
  InviteNode: secures,
  ListInvitations: { ...secures, changes: false },
  WithdrawInvitation: secures,
  // Open to unauthenticated callers, and audited like Login. A 256-bit secret needs no rate limit.
  TakeInvitation: { check: undefined, changes: false },
  RevokeCertificates: secures,
  ListRevoked: { ...secures, changes: false },
}
