/**
 * The gRPC Admin service. Any node serves it: reads use the node's copy of the cluster state and
 * the placement leader's reports, and changes are proposed to the placement group.
 */
import { responseMarginMs } from '../../../base/response-margin.ts'
import type { Clock, Scheduler } from '../../../base/clock.ts'
import { RingKvError } from '../../../base/errors.ts'
import { MIGRATING } from '../../../migrations/cluster.ts'
import {
  ADMIN_CALLS,
  type AdminMethod,
  type AdminRead,
  type AdminRequest,
} from '../../../net/wire/admin-calls.ts'
import { asRingKvError, encodeError, statusOfError } from '../../../net/wire/error-codec.ts'
import { UndecodableRequest } from '../../../net/wire/request-check.ts'
import { ADMIN_SERVICE, type Handlers } from '../../../net/grpc/services.ts'
import { NO_MAP } from '../../common/cluster/cluster-state.ts'
import { adoptClock } from './clocks.ts'
import type { Audit } from './audit.ts'
import { backupMethods } from './backup-handlers.ts'
import { clusterStatus, listNodes } from './cluster-status.ts'
import { finalizeVersion, showVersion } from './cluster-version.ts'
import { listCollections, showCollection } from './collection-info.ts'
import { Collections } from './collections.ts'
import {
  listProtectedTimestamps,
  releaseProtectedTimestamp,
  renewProtectedTimestamp,
  protectTimestamp,
} from './protected-timestamps.ts'
import { diagnosticsMethods } from './diagnostics/handlers.ts'
import { Invitations } from './invitations.ts'
import {
  alterKeyspace,
  createKeyspace,
  dropKeyspace,
  listKeyspaces,
  showKeyspace,
} from './keyspaces.ts'
import { listMaintenance, setMaintenance } from './maintenance.ts'
import { moveReplica, transferLeader } from './moves.ts'
import type { Node } from '../../node/node.ts'
import { checkRemoval, drainNode, evictLeaders, undrainNode } from './node-tasks.ts'
import { replaceNode } from './node-replacement.ts'
import { Rebalancing } from './rebalancing.ts'
import { setReplicas } from './replication-factor.ts'
import { checkShard } from './shard-checks.ts'
import { callerOf, guarded, hostOf, type Handler } from './guard.ts'
import { listShards } from './list-shards.ts'
import { changeSettings, listSettings } from './settings.ts'
import { listRevoked, revokeCertificates } from './revocation.ts'
import { recoverShard } from './shard-recovery.ts'
import { splitShard } from './splits.ts'
import { cancelTask, listEvents, listOperators, listTasks } from './tasks.ts'
import {
  addRole,
  addUser,
  changeRole,
  changeUser,
  dropRole,
  dropUser,
  listRoles,
  listUsers,
  login,
  setPassword,
  whoAmI,
} from './users.ts'
import { decideTransaction, listUndecided } from './undecided.ts'

/** @param timeoutMs the time until the call must respond */
type Handle<Request> = (request: Request, timeoutMs: number) => object | Promise<object>
type Methods = { readonly [Name in AdminMethod]: Handle<AdminRequest<Name>> }

/** Timeout for calls that have a later deadline or none. */
const TIMEOUT_MS_MAX = 30_000

export interface AdminServiceOptions {
  readonly clock: Clock
  readonly scheduler: Scheduler
  /** The audit log for changes; undefined = no auditing. */
  readonly audit?: Audit | undefined
}

/** How long a change waits for the migration of the cluster, which may need an administrator. */
const MIGRATION_WAIT_MS = 5_000

/**
 * The reads that would mistake a missing shard map for an answer. Like changes, they wait for the
 * map. The others describe a node that has none, or check for it themselves.
 */
const READS_OF_MAP: ReadonlySet<AdminMethod> = new Set<AdminRead>([
  'CheckShard',
  'ListBackups',
  'ListCollections',
  'ListHolds',
  'ListImports',
  'ListKeyspaces',
  'ListSettings',
  'ListUndecided',
  'ShowCollection',
  'ShowKeyspace',
  'ShowVersion',
])

/** The implementation to add to a server together with `ADMIN_SERVICE`. */
export function adminService(
  node: Node,
  options: AdminServiceOptions,
): Handlers<typeof ADMIN_SERVICE> {
  const rebalancing = new Rebalancing(node)
  const invitations = new Invitations(node)
  const collections = new Collections(node)
  const methods: Methods = {
    ...backupMethods(node),
    ...diagnosticsMethods(node),
    Status: () => clusterStatus(node),
    ListNodes: async () => ({ nodes: await listNodes(node) }),
    ListShards: (request) => listShards(node, request),
    CheckShard: (request) => checkShard(node, request),
    RecoverShard: (request) => recoverShard(node, request),
    ListUndecided: () => listUndecided(node),
    DecideTransaction: (request) => decideTransaction(node, request),
    AdoptClock: (request) => adoptClock(node, request),
    SplitShard: (request) => splitShard(node, request),
    DrainNode: (request) => drainNode(node, request),
    ReplaceNode: (request) => replaceNode(node, request),
    RestNode: (request) => evictLeaders(node, request),
    UndrainNode: (request) => undrainNode(node, request),
    CheckRemoval: (request) => checkRemoval(node, request),
    MoveReplica: (request) => moveReplica(node, request),
    Rebalance: (request) => rebalancing.handle(request),
    SetReplicas: (request) => setReplicas(node, request),
    TransferLeader: (request) => transferLeader(node, request),
    SetMaintenance: (request) => setMaintenance(node, request),
    ListMaintenance: async () => ({ windows: await listMaintenance(node) }),
    ListTasks: async () => ({ tasks: await listTasks(node) }),
    CancelTask: (request) => cancelTask(node, request),
    ListEvents: async () => ({ events: await listEvents(node) }),
    ListKeyspaces: async () => ({ keyspaces: await listKeyspaces(node) }),
    CreateKeyspace: (request) => createKeyspace(node, request),
    AlterKeyspace: (request) => alterKeyspace(node, request),
    ShowKeyspace: (request) => showKeyspace(node, request),
    DropKeyspace: (request) => dropKeyspace(node, request),
    DefineCollection: (request, timeoutMs) => collections.define(request, timeoutMs),
    DropCollection: (request, timeoutMs) => collections.drop(request, undefined, timeoutMs),
    DropIndex: (request, timeoutMs) => collections.drop(request, request.index, timeoutMs),
    ListCollections: (request, timeoutMs) => listCollections(node, request, timeoutMs),
    ShowCollection: (request, timeoutMs) => showCollection(node, request, timeoutMs),
    TakeHold: (request) => protectTimestamp(node, request),
    RenewHold: (request) => renewProtectedTimestamp(node, request),
    ReleaseHold: (request) => releaseProtectedTimestamp(node, request),
    ListHolds: () => ({ holds: listProtectedTimestamps(node) }),
    ShowVersion: () => showVersion(node),
    FinalizeVersion: (request) => finalizeVersion(node, request),
    ListSettings: () => ({ settings: listSettings(node) }),
    ChangeSettings: (request) => changeSettings(node, request),
    Login: (request) => login(node, request, hostOf(request)),
    WhoAmI: (request) => whoAmI(node, callerOf(request)),
    ListUsers: () => ({ users: listUsers(node) }),
    AddUser: (request) => addUser(node, request),
    DropUser: (request) => dropUser(node, request),
    SetPassword: (request) => setPassword(node, request, hostOf(request)),
    ChangeUser: (request) => changeUser(node, request),
    ListRoles: () => ({ roles: listRoles(node) }),
    AddRole: (request) => addRole(node, request),
    DropRole: (request) => dropRole(node, request),
    ChangeRole: (request) => changeRole(node, request),
    InviteNode: (request) => invitations.invite(request),
    ListInvitations: () => ({ invitations: invitations.list() }),
    WithdrawInvitation: (request) => invitations.withdraw(request),
    TakeInvitation: (request) => invitations.redeem(request),
    RevokeCertificates: (request) => revokeCertificates(node, request),
    ListRevoked: () => ({ certificates: listRevoked(node) }),
    ListOperators: async () => ({ operators: await listOperators(node) }),
  }
  const handlers = Object.entries(methods).map(([key, handle]) => {
    const name = key as AdminMethod
    const handler = unary(options, node, handle as Handle<unknown>, name)
    return [name, guarded(node, name, handler, options.audit)]
  })
  return Object.fromEntries(handlers) as Handlers<typeof ADMIN_SERVICE>
}

/** Wraps a handler so that the call gets a response, or an error shortly before its deadline. */
function unary(
  { clock, scheduler }: AdminServiceOptions,
  node: Node,
  handle: Handle<unknown>,
  name: AdminMethod,
): Handler {
  const { cluster } = node
  // If a change times out, its outcome is unknown.
  const { changes } = ADMIN_CALLS[name]
  const needsMap = changes || READS_OF_MAP.has(name)
  const hasMap = (): boolean => cluster.view.shards.size > 0
  return (call, callback) => {
    let hasResponded = false
    const respondOnce = (send: () => void): void => {
      if (hasResponded) return
      hasResponded = true
      timer.cancel()
      send()
    }
    const fail = (error: unknown): void => {
      const isBug = !(error instanceof RingKvError)
      if (isBug)
        node.environment.log('error', 'a request failed with an unexpected error', { error })
      const encoded = encodeError(isBug && changes ? unknownChangeOutcome() : asRingKvError(error))
      const status = {
        ...statusOfError(encoded),
        name: 'RingKvError',
        message: encoded.message ?? '',
      }
      respondOnce(() => callback(status))
    }
    const remainingMs = Number(call.getDeadline()) - clock.wallMicros() / 1000
    const timeoutMs = Math.min(remainingMs - responseMarginMs(remainingMs), TIMEOUT_MS_MAX)
    const endMs = clock.monotonicMs() + timeoutMs
    let awaitsMap = needsMap && !hasMap()
    const timer = scheduler.after(Math.max(0, timeoutMs), () =>
      fail(awaitsMap ? new RingKvError('NO_QUORUM', NO_MAP) : timeoutError(node, changes)),
    )
    Promise.resolve()
      .then(async () => {
        const { request } = call
        if (request instanceof UndecodableRequest) throw request.error
        const { placement } = node.membership
        if (awaitsMap) {
          await placement.waitForMap(hasMap, Math.max(0, timeoutMs))
          // A change must not run after its caller was told that it has not.
          if (hasResponded || !hasMap()) throw new RingKvError('NO_QUORUM', NO_MAP)
          awaitsMap = false
        }
        if (changes && cluster.isMigrating)
          await placement.waitForMap(() => !cluster.isMigrating, MIGRATION_WAIT_MS)
        if (changes && cluster.isMigrating) throw new RingKvError('NO_QUORUM', MIGRATING)
        return handle(request, endMs - clock.monotonicMs())
      })
      .then((response) => respondOnce(() => callback(null, response)), fail)
      .catch(fail)
  }
}

function unknownChangeOutcome(): RingKvError {
  const message =
    "an internal error occurred, and the change may have been applied; see the node's log"
  return new RingKvError('OUTCOME_UNKNOWN', message)
}

function timeoutError({ self, membership, peers }: Node, changes: boolean): RingKvError {
  const { leader } = membership.placement
  const why =
    leader !== undefined && (leader === self || peers.isReachable(leader))
      ? `node ${self} did not complete the call in time`
      : 'the placement group did not respond in time; it may have no leader'
  return changes
    ? new RingKvError(
        'OUTCOME_UNKNOWN',
        `${why}. The change may still be applied: check before you retry`,
      )
    : new RingKvError('NO_QUORUM', why)
}
