/**
 * Typed wrappers for the Admin service. Admin calls are rare, so they are plain unary calls
 * (admin-caller.ts).
 */
import type { AdminMethod, AdminResponse } from '../../net/wire/admin-calls.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import { summarizedShards } from '../../net/wire/shard-summaries.ts'
import { AdminCaller, type AdminOptions } from './admin-caller.ts'

/** Makes admin calls to a cluster. Connections are opened on demand; `close` closes them. */
export class AdminClient {
  private readonly caller: AdminCaller

  constructor(addresses: readonly string[], options: AdminOptions) {
    this.caller = new AdminCaller(addresses, options)
  }

  /** The id of the cluster that this client is bound to; undefined before the first contact. */
  get clusterId(): string | undefined {
    return this.caller.clusterId
  }

  status(): Promise<wire.StatusResponse> {
    return this.call('Status', {})
  }

  async listNodes(): Promise<wire.NodeInfo.$Properties[]> {
    return (await this.call('ListNodes', {})).nodes
  }

  async listShards(): Promise<wire.ShardInfo.$Properties[]> {
    return (await this.call('ListShards', {})).shards
  }

  /** Faster than `listShards`, but may omit epochs, applied indexes and replica ids. */
  async listShardSummaries(): Promise<wire.ShardInfo.$Properties[]> {
    const { shards, summaries } = await this.call('ListShards', { summarize: true })
    return summaries.length > 0 ? summarizedShards(summaries) : shards
  }

  /**
   * Starts a shard split and returns its operator; `plan` makes it a dry run. Throws `NOT_FOUND`,
   * `CONFLICT` if the token does not divide the shard, and `ALREADY_EXISTS` while another operator
   * runs on the shard.
   */
  splitShard(request: wire.SplitShardRequest.$Properties): Promise<wire.SplitShardResponse> {
    return this.call('SplitShard', request)
  }

  /**
   * Moves all replicas off a node; with `remove`, then removes the node permanently. Returns the
   * task, or the reason why there is nothing to do. Throws `NOT_FOUND`, and `CONFLICT` if the drain
   * cannot complete.
   */
  drainNode(request: wire.DrainNodeRequest.$Properties): Promise<wire.PlannedTask> {
    return this.call('DrainNode', request)
  }

  /** Throws `NOT_FOUND`, and `CONFLICT` for a node that has been removed. */
  undrainNode(request: wire.UndrainNodeRequest.$Properties): Promise<wire.UndrainNodeResponse> {
    return this.call('UndrainNode', request)
  }

  /**
   * Evicts leaders from the node for `forMs`; 0 ends the eviction. Throws `NOT_FOUND`, and
   * `CONFLICT` for a node that has been removed.
   */
  evictLeaders(request: wire.RestNodeRequest.$Properties): Promise<wire.RestNodeResponse> {
    return this.call('RestNode', request)
  }

  /** Returns the reasons why these nodes cannot all be removed now; empty = they can. */
  async checkRemoval(nodes: number[]): Promise<wire.RemovalProblem.$Properties[]> {
    return (await this.call('CheckRemoval', { nodes })).problems
  }

  /**
   * Like `drainNode`, for a change of the replication factor. Throws `CONFLICT` if there are too
   * few nodes or hosts, and `UNIMPLEMENTED` below cluster version 5.
   */
  setReplicas(request: wire.SetReplicasRequest.$Properties): Promise<wire.PlannedTask> {
    return this.call('SetReplicas', request)
  }

  /** Like `drainNode`, for one replica. */
  moveReplica(request: wire.MoveReplicaRequest.$Properties): Promise<wire.PlannedTask> {
    return this.call('MoveReplica', request)
  }

  /**
   * Plans the moves that spread replicas evenly. With `apply`, executes the plan with that id; if
   * the plan is out of date, does nothing and sets `changed`.
   */
  rebalance(request: wire.RebalanceRequest.$Properties): Promise<wire.RebalanceResponse> {
    return this.call('Rebalance', request)
  }

  /**
   * Transfers the shard's leadership and resolves when the target leads. Throws `NOT_FOUND`,
   * `NO_QUORUM`, and `CONFLICT` if the target node cannot lead the shard.
   */
  transferLeader(
    request: wire.TransferLeaderRequest.$Properties,
  ): Promise<wire.TransferLeaderResponse> {
    return this.call('TransferLeader', request)
  }

  /** Returns the cluster version, and the nodes that block an upgrade of it. */
  showVersion(): Promise<wire.VersionInfo> {
    return this.call('ShowVersion', {})
  }

  /**
   * Raises the cluster version to the newest one that every node supports, or pins it. Throws
   * `CONFLICT`, naming the node, if a node supports no newer version.
   */
  finalizeVersion(request: wire.FinalizeVersionRequest.$Properties): Promise<wire.VersionInfo> {
    return this.call('FinalizeVersion', request)
  }

  /** Throws `NOT_FOUND` if no node has these labels. */
  setMaintenance(
    request: wire.SetMaintenanceRequest.$Properties,
  ): Promise<wire.SetMaintenanceResponse> {
    return this.call('SetMaintenance', request)
  }

  async listMaintenance(): Promise<wire.MaintenanceInfo.$Properties[]> {
    return (await this.call('ListMaintenance', {})).windows
  }

  /** Returns the tasks ordered by id. */
  async listTasks(): Promise<wire.TaskInfo.$Properties[]> {
    return (await this.call('ListTasks', {})).tasks
  }

  /** A finished task is not changed. Throws `NOT_FOUND`. */
  cancelTask(request: wire.CancelTaskRequest.$Properties): Promise<wire.TaskInfo.$Properties> {
    return this.call('CancelTask', request)
  }

  /** Returns the running replica moves and splits. */
  async listOperators(): Promise<wire.RunningOperator.$Properties[]> {
    return (await this.call('ListOperators', {})).operators
  }

  /** Returns recently finished tasks and operators, oldest first. */
  async listEvents(): Promise<wire.EventInfo.$Properties[]> {
    return (await this.call('ListEvents', {})).events
  }

  /**
   * Starts a consistency check of a shard's replicas and returns immediately. Poll with the
   * returned `check` until its state is not `running`. Throws `NOT_FOUND`, `NO_QUORUM`.
   */
  checkShard(request: wire.CheckShardRequest.$Properties): Promise<wire.CheckShardResponse> {
    return this.call('CheckShard', request)
  }

  /**
   * Replaces a shard that has permanently lost its quorum with a new shard built from one surviving
   * replica; with `plan`, only reports the survivors. Poll until the response has `replaced`.
   * Throws `NOT_FOUND`, and `CONFLICT` if the shard may still have a quorum.
   */
  recoverShard(request: wire.RecoverShardRequest.$Properties): Promise<wire.RecoverShardResponse> {
    return this.call('RecoverShard', request)
  }

  /**
   * Lists in-doubt transactions, which an administrator must decide because they were prepared in a
   * shard that lost its quorum. `silent` lists unresponsive shards that may have more.
   */
  listUndecided(): Promise<wire.ListUndecidedResponse> {
    return this.call('ListUndecided', {})
  }

  /** Commits or aborts an in-doubt transaction. Throws `NOT_FOUND`, `NO_QUORUM`. */
  decideTransaction(
    request: wire.DecideTransactionRequest.$Properties,
  ): Promise<wire.DecideTransactionResponse> {
    return this.call('DecideTransaction', request)
  }

  /**
   * Advances cluster time to the newest timestamp in any of the responding node's logs, if that is
   * in the future. Irreversible. Without `apply` it is a dry run.
   */
  adoptClock(apply: boolean): Promise<wire.AdoptClockResponse> {
    return this.call('AdoptClock', { apply })
  }

  async listKeyspaces(): Promise<wire.KeyspaceInfo.$Properties[]> {
    return (await this.call('ListKeyspaces', {})).keyspaces
  }

  /**
   * Creates a keyspace, or returns the existing one (`existed`) if it has exactly these rules.
   * Otherwise throws `ALREADY_EXISTS`, naming the differences.
   */
  createKeyspace(
    request: wire.CreateKeyspaceRequest.$Properties,
  ): Promise<wire.KeyspaceInfo.$Properties> {
    return this.call('CreateKeyspace', request)
  }

  /** Changes the rules that the request sets. Throws `KEYSPACE_UNKNOWN`, `INVALID_ARGUMENT`. */
  alterKeyspace(
    request: wire.AlterKeyspaceRequest.$Properties,
  ): Promise<wire.KeyspaceInfo.$Properties> {
    return this.call('AlterKeyspace', request)
  }

  /** Throws `KEYSPACE_UNKNOWN`. */
  showKeyspace(name: string): Promise<wire.ShowKeyspaceResponse.$Properties> {
    return this.call('ShowKeyspace', { name })
  }

  /**
   * Irreversibly drops a keyspace and its data. With an `id`, only if the keyspace still has this
   * id. Throws `KEYSPACE_UNKNOWN`, and `INVALID_ARGUMENT` for `default`.
   */
  dropKeyspace(name: string, id = 0): Promise<wire.KeyspaceInfo.$Properties> {
    return this.call('DropKeyspace', { name, id })
  }

  /**
   * With an `id`, only if the keyspace has this id. Throws `KEYSPACE_UNKNOWN`, `ALREADY_EXISTS`,
   * and `INVALID_ARGUMENT` for `default`.
   */
  renameKeyspace(name: string, newName: string, id = 0): Promise<wire.KeyspaceInfo.$Properties> {
    return this.call('RenameKeyspace', { name, newName, id })
  }

  /** Lists the protected timestamps of backup repositories, including lapsed ones. */
  async listBackups(): Promise<wire.BackupInfo.$Properties[]> {
    return (await this.call('ListBackups', {})).backups
  }

  /** Lists the hidden keyspaces of unfinished restores. */
  listImports(): Promise<wire.ListImportsResponse> {
    return this.call('ListImports', {})
  }

  /**
   * Creates a protected timestamp: history from `readAt` (default now) on stays readable, in one
   * keyspace or all, until it is released or expires. Throws `SNAPSHOT_TOO_OLD` if that time is
   * already outside the retention.
   */
  takeHold(request: wire.TakeHoldRequest.$Properties): Promise<wire.HoldInfo.$Properties> {
    return this.call('TakeHold', request)
  }

  /** Throws `NOT_FOUND` if the protected timestamp has expired; its history may be gone. */
  renewHold(id: number, lifeMs: number): Promise<wire.HoldInfo.$Properties> {
    return this.call('RenewHold', { id, lifeMs })
  }

  async releaseHold(id: number): Promise<void> {
    await this.call('ReleaseHold', { id })
  }

  async listHolds(): Promise<wire.HoldInfo.$Properties[]> {
    return (await this.call('ListHolds', {})).holds
  }

  async listSettings(): Promise<wire.SettingInfo.$Properties[]> {
    return (await this.call('ListSettings', {})).settings
  }

  /**
   * Changes cluster settings atomically; `plan` makes it a dry run. Throws `INVALID_ARGUMENT`,
   * naming the setting, the value and the bounds.
   */
  async changeSettings(
    request: wire.ChangeSettingsRequest.$Properties,
  ): Promise<wire.SettingChange.$Properties[]> {
    return (await this.call('ChangeSettings', request)).changes
  }

  /** Returns the caller's identity and permissions. Throws `UNAUTHENTICATED`. */
  whoAmI(): Promise<wire.WhoAmIResponse> {
    return this.call('WhoAmI', {})
  }

  /** Stores encrypted credentials for a new machine. Throws `OVERLOADED`. */
  inviteNode(request: wire.InviteNodeRequest.$Properties): Promise<wire.InvitationInfo> {
    return this.call('InviteNode', request)
  }

  async listInvitations(): Promise<wire.InvitationInfo.$Properties[]> {
    return (await this.call('ListInvitations', {})).invitations
  }

  /** Throws `NOT_FOUND`. */
  async withdrawInvitation(id: string): Promise<void> {
    await this.call('WithdrawInvitation', { id })
  }

  /**
   * Without `force`, throws `CONFLICT` for the certificates of the caller and the responding node.
   */
  async revokeCertificates(request: wire.RevokeCertificatesRequest.$Properties): Promise<void> {
    await this.call('RevokeCertificates', request)
  }

  async listRevoked(): Promise<wire.RevokedCertificate.$Properties[]> {
    return (await this.call('ListRevoked', {})).certificates
  }

  async listUsers(): Promise<wire.UserInfo.$Properties[]> {
    return (await this.call('ListUsers', {})).users
  }

  /**
   * A user without a password authenticates by certificate. Throws `ALREADY_EXISTS`, `NOT_FOUND`.
   */
  addUser(request: wire.AddUserRequest.$Properties): Promise<wire.UserInfo> {
    return this.call('AddUser', request)
  }

  /** Throws `NOT_FOUND`, and `CONFLICT` for the last user with all permissions. */
  async dropUser(name: string): Promise<void> {
    await this.call('DropUser', { name })
  }

  /**
   * An empty password removes it. Users supply the old password to change their own. Throws
   * `NOT_FOUND`, and `PERMISSION_DENIED` if the old password is wrong.
   */
  setPassword(name: string, password: string, oldPassword = ''): Promise<wire.UserInfo> {
    return this.call('SetPassword', { name, password, oldPassword })
  }

  /** Grants and revokes roles of a user. Throws `NOT_FOUND`, `CONFLICT`. */
  changeUser(request: wire.ChangeUserRequest.$Properties): Promise<wire.UserInfo> {
    return this.call('ChangeUser', request)
  }

  async listRoles(): Promise<wire.RoleInfo.$Properties[]> {
    return (await this.call('ListRoles', {})).roles
  }

  /** Throws `ALREADY_EXISTS`. */
  addRole(request: wire.AddRoleRequest.$Properties): Promise<wire.RoleInfo> {
    return this.call('AddRole', request)
  }

  /** Drops the role and revokes it from all users. Throws `NOT_FOUND`. */
  async dropRole(name: string): Promise<void> {
    await this.call('DropRole', { name })
  }

  /** Grants and revokes permissions of a role. Throws `NOT_FOUND`. */
  changeRole(request: wire.ChangeRoleRequest.$Properties): Promise<wire.RoleInfo> {
    return this.call('ChangeRole', request)
  }

  /** This and the following calls return partial results, which name the `missing` nodes. */
  listNodeMetrics(nodes: number[] = []): Promise<wire.ListNodeMetricsResponse> {
    return this.call('ListNodeMetrics', { nodes })
  }

  /** Throws `INVALID_ARGUMENT` for an unknown series. */
  showHistory(request: wire.ShowHistoryRequest.$Properties): Promise<wire.ShowHistoryResponse> {
    return this.call('ShowHistory', request)
  }

  listSlowRequests(
    request: wire.ListSlowRequestsRequest.$Properties,
  ): Promise<wire.ListSlowRequestsResponse> {
    return this.call('ListSlowRequests', request)
  }

  listHotKeys(request: wire.ListHotKeysRequest.$Properties): Promise<wire.ListHotKeysResponse> {
    return this.call('ListHotKeys', request)
  }

  listConflicts(limit = 0): Promise<wire.ListConflictsResponse> {
    return this.call('ListConflicts', { limit })
  }

  listShardLoads(): Promise<wire.ListShardLoadsResponse> {
    return this.call('ListShardLoads', {})
  }

  /** Throws `NOT_FOUND`. */
  showShard(shard: number): Promise<wire.ShowShardResponse> {
    return this.call('ShowShard', { shard })
  }

  listSymptoms(request: wire.ListSymptomsRequest.$Properties): Promise<wire.ListSymptomsResponse> {
    return this.call('ListSymptoms', request)
  }

  /**
   * This and the next two calls throw `NOT_FOUND`, and `NO_QUORUM` if the node does not respond.
   */
  async listLogLines(node: number): Promise<string[]> {
    return (await this.call('ListLogLines', { node })).lines
  }

  async showConfig(node: number): Promise<Record<string, string>> {
    return (await this.call('ShowConfig', { node })).settings
  }

  /** Returns a gzipped CPU profile. The client's timeout must be longer than `seconds`. */
  async showProfile(node: number, seconds: number): Promise<Uint8Array> {
    return (await this.call('ShowProfile', { node, seconds })).profile
  }

  /** Ends all calls in flight and their connections. A later call connects again. */
  close(): void {
    this.caller.close()
  }

  protected call<Name extends AdminMethod>(
    name: Name,
    request: object,
  ): Promise<AdminResponse<Name>> {
    return this.caller.call(name, request)
  }
}
