/**
 * The gRPC Admin service. Any node serves it: reads use the node's copy of the cluster state and
 * the placement leader's reports, and changes are proposed to the placement group.
 */
import type { sendUnaryData, ServerUnaryCall } from '@grpc/grpc-js'
import { responseMarginMs } from '../../base/response-margin.ts'
import type { Clock, Scheduler } from '../../base/clock.ts'
import { RingKvError } from '../../base/errors.ts'
import { VERSION } from '../../base/version.ts'
import { asRingKvError, encodeError, statusOfError } from '../../net/wire/error-codec.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import type { ClusterReports } from '../../net/peer/transport.ts'
import { UndecodableRequest } from '../../net/wire/request-check.ts'
import { ADMIN_SERVICE, type Handlers } from '../../net/grpc/services.ts'
import { isEvictingLeaders, type NodeRecord } from '../../placement/state/nodes.ts'
import { isVoting } from '../../shard/descriptor.ts'
import { adoptClock, furthestLogAhead, clockOf, skewedClocks } from './clocks.ts'
import type { Audit } from './audit.ts'
import { backupMethods } from './backup-handlers.ts'
import { clusterProblems, isNotice } from './cluster-problems.ts'
import { finalizeVersion, showVersion } from './cluster-version.ts'
import {
  listProtectedTimestamps,
  releaseProtectedTimestamp,
  renewProtectedTimestamp,
  protectTimestamp,
} from './protected-timestamps.ts'
import { diagnosticsMethods } from './diagnostics/handlers.ts'
import { domainStatus } from './failure-domains.ts'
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
import type { Node } from '../node/node.ts'
import { checkRemoval, drainNode, evictLeaders, undrainNode } from './node-tasks.ts'
import { Rebalancing } from './rebalancing.ts'
import { setReplicas } from './replication-factor.ts'
import { checkShard } from './shard-checks.ts'
import { callerOf, guarded, hostOf } from './guard.ts'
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

type Unary<In, Out> = (call: ServerUnaryCall<In, Out>, callback: sendUnaryData<Out>) => void

/** Timeout for calls that have a later deadline or none. */
const TIMEOUT_MS_MAX = 30_000

export interface AdminServiceOptions {
  readonly clock: Clock
  readonly scheduler: Scheduler
  /** The audit log for changes; undefined = no auditing. */
  readonly audit?: Audit | undefined
}

/**
 * How long a change waits for bootstrap, which normally takes a second or two but can be blocked by
 * missing nodes.
 */
const BOOTSTRAP_WAIT_MS = 5_000

/** The implementation to add to a server together with `ADMIN_SERVICE`. */
export function adminService(
  node: Node,
  options: AdminServiceOptions,
): Handlers<typeof ADMIN_SERVICE> {
  const reads = <In, Out>(handle: (request: In, timeoutMs: number) => Out | Promise<Out>) =>
    unary(options, node, handle, false)
  // Before bootstrap completes there is nothing to change, so early requests wait for it.
  const isBootstrapped = (): boolean => node.cluster.view.shards.size > 0
  const changes = <In, Out>(handle: (request: In, timeoutMs: number) => Out | Promise<Out>) =>
    unary(
      options,
      node,
      async (request: In, timeoutMs) => {
        if (!isBootstrapped())
          await node.membership.placement.waitForMap(isBootstrapped, BOOTSTRAP_WAIT_MS)
        return await handle(request, timeoutMs)
      },
      true,
    )
  const rebalancing = new Rebalancing(node)
  const invitations = new Invitations(node)
  const diagnostics = diagnosticsMethods(node)
  const backup = backupMethods(node)
  const handlers: Handlers<typeof ADMIN_SERVICE> = {
    Status: reads(() => clusterStatus(node)),
    ListNodes: reads(async () => ({ nodes: await listNodes(node) })),
    ListShards: reads((request: wire.ListShardsRequest) => listShards(node, request)),
    CheckShard: reads((request: wire.CheckShardRequest) => checkShard(node, request)),
    RecoverShard: changes((request: wire.RecoverShardRequest) => recoverShard(node, request)),
    ListUndecided: reads(() => listUndecided(node)),
    DecideTransaction: changes((request: wire.DecideTransactionRequest) =>
      decideTransaction(node, request),
    ),
    AdoptClock: changes((request: wire.AdoptClockRequest) => adoptClock(node, request)),
    SplitShard: changes((request: wire.SplitShardRequest) => splitShard(node, request)),
    DrainNode: changes((request: wire.DrainNodeRequest) => drainNode(node, request)),
    RestNode: changes((request: wire.RestNodeRequest) => evictLeaders(node, request)),
    UndrainNode: changes((request: wire.UndrainNodeRequest) => undrainNode(node, request)),
    CheckRemoval: reads((request: wire.CheckRemovalRequest) => checkRemoval(node, request)),
    MoveReplica: changes((request: wire.MoveReplicaRequest) => moveReplica(node, request)),
    Rebalance: changes((request: wire.RebalanceRequest) => rebalancing.handle(request)),
    SetReplicas: changes((request: wire.SetReplicasRequest) => setReplicas(node, request)),
    TransferLeader: changes((request: wire.TransferLeaderRequest) => transferLeader(node, request)),
    SetMaintenance: changes((request: wire.SetMaintenanceRequest) => setMaintenance(node, request)),
    ListMaintenance: reads(async () => ({ windows: await listMaintenance(node) })),
    ListTasks: reads(async () => ({ tasks: await listTasks(node) })),
    CancelTask: changes((request: wire.CancelTaskRequest) => cancelTask(node, request)),
    ListEvents: reads(async () => ({ events: await listEvents(node) })),
    ListKeyspaces: reads(async () => ({ keyspaces: await listKeyspaces(node) })),
    CreateKeyspace: changes((request: wire.CreateKeyspaceRequest) => createKeyspace(node, request)),
    AlterKeyspace: changes((request: wire.AlterKeyspaceRequest) => alterKeyspace(node, request)),
    ShowKeyspace: reads((request: wire.ShowKeyspaceRequest) => showKeyspace(node, request)),
    DropKeyspace: changes((request: wire.DropKeyspaceRequest) => dropKeyspace(node, request)),
    TakeHold: changes((request: wire.TakeHoldRequest) => protectTimestamp(node, request)),
    RenewHold: changes((request: wire.RenewHoldRequest) => renewProtectedTimestamp(node, request)),
    ReleaseHold: changes((request: wire.ReleaseHoldRequest) =>
      releaseProtectedTimestamp(node, request),
    ),
    ListHolds: reads(() => ({ holds: listProtectedTimestamps(node) })),
    ShowVersion: reads(() => showVersion(node)),
    FinalizeVersion: changes((request: wire.FinalizeVersionRequest) =>
      finalizeVersion(node, request),
    ),
    ListSettings: reads(() => ({ settings: listSettings(node) })),
    ChangeSettings: changes((request: wire.ChangeSettingsRequest) => changeSettings(node, request)),
    Login: reads((request: wire.LoginRequest) => login(node, request, hostOf(request))),
    WhoAmI: reads((request: wire.WhoAmIRequest) => whoAmI(node, callerOf(request))),
    ListUsers: reads(() => ({ users: listUsers(node) })),
    AddUser: changes((request: wire.AddUserRequest) => addUser(node, request)),
    DropUser: changes((request: wire.DropUserRequest) => dropUser(node, request)),
    SetPassword: changes((request: wire.SetPasswordRequest) =>
      setPassword(node, request, hostOf(request)),
    ),
    ChangeUser: changes((request: wire.ChangeUserRequest) => changeUser(node, request)),
    ListRoles: reads(() => ({ roles: listRoles(node) })),
    AddRole: changes((request: wire.AddRoleRequest) => addRole(node, request)),
    DropRole: changes((request: wire.DropRoleRequest) => dropRole(node, request)),
    ChangeRole: changes((request: wire.ChangeRoleRequest) => changeRole(node, request)),
    InviteNode: changes((request: wire.InviteNodeRequest) => invitations.invite(request)),
    ListInvitations: reads(() => ({ invitations: invitations.list() })),
    WithdrawInvitation: changes((request: wire.WithdrawInvitationRequest) =>
      invitations.withdraw(request),
    ),
    TakeInvitation: changes((request: wire.TakeInvitationRequest) => invitations.redeem(request)),
    RevokeCertificates: changes((request: wire.RevokeCertificatesRequest) =>
      revokeCertificates(node, request),
    ),
    ListRevoked: reads(() => ({ certificates: listRevoked(node) })),
    ProtectBackup: changes(backup.ProtectBackup),
    ReleaseBackup: changes(backup.ReleaseBackup),
    ListBackups: reads(backup.ListBackups),
    ExportMetadata: reads(backup.ExportMetadata),
    ExportRows: reads(backup.ExportRows),
    BeginImport: changes(backup.BeginImport),
    NoteImport: changes(backup.NoteImport),
    ListImports: reads(backup.ListImports),
    AbortImport: changes(backup.AbortImport),
    ImportRows: changes(backup.ImportRows),
    FinishImport: changes(backup.FinishImport),
    PublishImports: changes(backup.PublishImports),
    ImportAccess: changes(backup.ImportAccess),
    RenameKeyspace: changes(backup.RenameKeyspace),
    ListNodeMetrics: reads(diagnostics.ListNodeMetrics),
    ShowHistory: reads(diagnostics.ShowHistory),
    ListSlowRequests: reads(diagnostics.ListSlowRequests),
    ListHotKeys: reads(diagnostics.ListHotKeys),
    ListConflicts: reads(diagnostics.ListConflicts),
    ListOperators: reads(async () => ({ operators: await listOperators(node) })),
    ListShardLoads: reads(diagnostics.ListShardLoads),
    ShowShard: reads(diagnostics.ShowShard),
    ListSymptoms: reads(diagnostics.ListSymptoms),
    ListLogLines: reads(diagnostics.ListLogLines),
    ShowConfig: reads(diagnostics.ShowConfig),
    ShowProfile: reads(diagnostics.ShowProfile),
  }
  return guarded(node, handlers, options.audit)
}

/**
 * Wraps a handler so that the call gets a response, or an error shortly before its deadline.
 * @param changes whether the request mutates state, in which case a timeout leaves its outcome
 *   unknown
 */
function unary<In, Out>(
  { clock, scheduler }: AdminServiceOptions,
  node: Node,
  handle: (request: In, timeoutMs: number) => Out | Promise<Out>,
  changes: boolean,
): Unary<In, Out> {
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
    const timer = scheduler.after(Math.max(0, timeoutMs), () => fail(timeoutError(changes)))
    Promise.resolve()
      .then(() => {
        const { request } = call
        if (request instanceof UndecodableRequest) throw request.error
        return handle(request, timeoutMs)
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

function timeoutError(changes: boolean): RingKvError {
  const why = 'the placement group did not respond in time; it may have no leader'
  return changes
    ? new RingKvError(
        'OUTCOME_UNKNOWN',
        `${why}. The change may still be applied: check before you retry`,
      )
    : new RingKvError('NO_QUORUM', why)
}

async function clusterStatus(node: Node): Promise<wire.StatusResponse.$Properties> {
  const reports = await node.membership.placement.reports()
  const { view } = node.cluster
  const nodes = view.nodes().filter(({ intent }) => intent !== 'removed')
  let led = 0
  let unknown = 0
  let underReplicated = 0
  const members = nodes.filter(({ intent }) => intent === 'member')
  const votersWanted = Math.min(reports.replicasWanted, members.length)
  const up = nodes.filter((each) => livenessOf(node, each, reports) === 'up')
  const isUp = new Set(up.map(({ id }) => id))
  for (const slot of view.shards.overlapping({ start: 0, end: 2 ** 32 })) {
    const descriptor = view.shards.descriptorAt(slot)
    const { kind } = node.stats.leadership(descriptor)
    if (kind === 'led') led++
    else if (kind === 'unknown') unknown++
    const { replicas } = descriptor
    const lacksVoters = replicas.filter(({ role }) => isVoting(role)).length < votersWanted
    if (lacksVoters || replicas.some((replica) => !isUp.has(replica.node))) underReplicated++
  }
  const { domains, problems: domainProblems } = domainStatus(view, reports.replicasWanted)
  const problems = clusterProblems({
    self: node.self,
    rejection: node.membership.registration.rejection,
    knowsMap: view.shards.size > 0,
    reports,
    up: isUp,
  })
  return {
    clusterId: node.config.clusterId,
    nodeId: node.self,
    version: VERSION,
    nodes: nodes.length,
    nodesUp: isUp.size,
    shards: view.shards.size,
    shardsWithLeader: led,
    shardsLeaderUnknown: unknown,
    replicasWanted: reports.replicasWanted,
    problems: [...problems.filter((each) => !isNotice(each)), ...domainProblems],
    notices: problems.filter((each) => isNotice(each) && each.node !== 0 && isUp.has(each.node)),
    domains,
    underReplicated,
    placementLeader: node.membership.placement.leader ?? 0,
    placementNodes: [...view.placementNodes],
    clock: node.clock.peek(),
    closedLagMs: node.stats.closedLagMs(),
    wrongClocks: skewedClocks(node.peers.time),
    timeAgreed: node.peers.time.confirmed,
    ...furthestLogAhead(node),
    clockShiftMs: node.cluster.view.settings.clockShiftMs,
  }
}

/**
 * A node's liveness for listings, normally as recorded by placement. If placement is unavailable
 * its record may be stale, so this node's own failure detector is used. Placement also takes a few
 * seconds to notice a failure, so a node that is unresponsive from here is shown as suspect right
 * away.
 */
function livenessOf(
  node: Node,
  { id, liveness }: NodeRecord,
  { notLeader }: ClusterReports,
): string {
  if (notLeader) {
    return id === node.self || node.peers.isLive(id) ? 'up' : 'unknown'
  }
  return liveness === 'up' && node.peers.isUnresponsive(id) ? 'suspect' : liveness
}

async function listNodes(node: Node): Promise<wire.NodeInfo.$Properties[]> {
  const reports = await node.membership.placement.reports()
  const reported = new Map(reports.nodes.map((report) => [report.node, report]))
  const { view } = node.cluster
  const replicas = new Map<number, number>()
  const leaders = new Map<number, number>()
  const count = (map: Map<number, number>, id: number) => map.set(id, (map.get(id) ?? 0) + 1)
  for (const slot of view.shards.overlapping({ start: 0, end: 2 ** 32 })) {
    const descriptor = view.shards.descriptorAt(slot)
    for (const place of descriptor.replicas) count(replicas, place.node)
    const leadership = node.stats.leadership(descriptor)
    if (leadership.kind === 'led') count(leaders, leadership.by)
  }
  return view.nodes().map((each) => {
    const { id, addresses, labels, version, intent, restsUntil = 0 } = each
    const report = reported.get(id)
    const liveness = livenessOf(node, each, reports)
    return {
      id,
      address: addresses.rpc,
      labels,
      liveness,
      intent,
      state: intent === 'member' ? liveness : intent,
      restsUntil: isEvictingLeaders(each, node.clock.peek()) ? restsUntil : 0,
      version,
      replicas: replicas.get(id) ?? 0,
      leaders: leaders.get(id) ?? 0,
      diskFreeBytes: report?.diskFreeBytes ?? 0,
      diskTotalBytes: report?.diskTotalBytes ?? 0,
      memoryBytes: report?.memoryBytes ?? 0,
      uptimeSeconds: report?.uptimeSeconds ?? 0,
      ...clockOf(node.peers.time, id),
    }
  })
}
