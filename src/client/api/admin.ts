/** Calls of the Admin service. They are rare, so they are plain unary calls (admin-caller.ts). */
import type { wire } from '../../net/wire/protobuf.ts'
import { AdminCaller, type AdminOptions } from './admin-caller.ts'
import type { AdminAnswer, AdminMethod } from './admin-connections.ts'

/** Admin calls to a cluster. Connections are opened as needed; `close` ends them. */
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

  /**
   * Has placement split a shard, and returns the operator that does it; with `plan` only says what
   * would happen. Throws `NOT_FOUND`, `CONFLICT` where the token does not divide the shard, and
   * `ALREADY_EXISTS` while something else is done to it.
   */
  splitShard(request: wire.SplitShardRequest.$Properties): Promise<wire.SplitShardResponse> {
    return this.call('SplitShard', request)
  }

  /**
   * Has a node become empty, and with `remove` leave for good. Returns the task that does it, or
   * says that nothing is left to do. Throws `NOT_FOUND`, and `CONFLICT` where it cannot work.
   */
  drainNode(request: wire.DrainNodeRequest.$Properties): Promise<wire.PlannedTask> {
    return this.call('DrainNode', request)
  }

  /** Throws `NOT_FOUND`, and `CONFLICT` for a node that has been removed. */
  undrainNode(request: wire.UndrainNodeRequest.$Properties): Promise<wire.UndrainNodeResponse> {
    return this.call('UndrainNode', request)
  }

  /**
   * For `forMs` the node leads nothing that another one can lead; 0 = it may lead again. Throws
   * `NOT_FOUND`, and `CONFLICT` for a node that was removed.
   */
  restNode(request: wire.RestNodeRequest.$Properties): Promise<wire.RestNodeResponse> {
    return this.call('RestNode', request)
  }

  /** Why these nodes could not go now, all at once and for good; empty = they can. */
  async checkRemoval(nodes: number[]): Promise<wire.RemovalProblem.$Properties[]> {
    return (await this.call('CheckRemoval', { nodes })).problems
  }

  /** As `drainNode`, for one replica. */
  moveReplica(request: wire.MoveReplicaRequest.$Properties): Promise<wire.PlannedTask> {
    return this.call('MoveReplica', request)
  }

  /**
   * Plans how replicas are spread evenly. With `apply` it carries out the plan of that name; where
   * another one has become due it does nothing, and says so by `changed`.
   */
  rebalance(request: wire.RebalanceRequest.$Properties): Promise<wire.RebalanceResponse> {
    return this.call('Rebalance', request)
  }

  /**
   * Has another replica lead the shard, and answers when it does. Throws `NOT_FOUND`, `CONFLICT`
   * where that node cannot lead it, `NO_QUORUM`.
   */
  transferLeader(
    request: wire.TransferLeaderRequest.$Properties,
  ): Promise<wire.TransferLeaderResponse> {
    return this.call('TransferLeader', request)
  }

  /** The version of the cluster, and who keeps it from rising. */
  showVersion(): Promise<wire.VersionInfo> {
    return this.call('ShowVersion', {})
  }

  /**
   * Raises the cluster's version to the newest that every node speaks, or holds it where it is.
   * Throws `CONFLICT` where a node speaks no newer one, and names it.
   */
  finalizeVersion(request: wire.FinalizeVersionRequest.$Properties): Promise<wire.VersionInfo> {
    return this.call('FinalizeVersion', request)
  }

  /** Throws `NOT_FOUND` where no node has these labels. */
  setMaintenance(
    request: wire.SetMaintenanceRequest.$Properties,
  ): Promise<wire.SetMaintenanceResponse> {
    return this.call('SetMaintenance', request)
  }

  async listMaintenance(): Promise<wire.MaintenanceInfo.$Properties[]> {
    return (await this.call('ListMaintenance', {})).windows
  }

  /** In order of id. */
  async listTasks(): Promise<wire.TaskInfo.$Properties[]> {
    return (await this.call('ListTasks', {})).tasks
  }

  /** One that has ended already stays as it is. Throws `NOT_FOUND`. */
  cancelTask(request: wire.CancelTaskRequest.$Properties): Promise<wire.TaskInfo.$Properties> {
    return this.call('CancelTask', request)
  }

  /** What has been done to nodes and shards lately, the oldest first. */
  async listEvents(): Promise<wire.EventInfo.$Properties[]> {
    return (await this.call('ListEvents', {})).events
  }

  /**
   * Has the leader of a shard compare its replicas, and answers at once. Ask again with the `check`
   * of the answer until its state is not `running`. Throws `NOT_FOUND`, `NO_QUORUM`.
   */
  checkShard(request: wire.CheckShardRequest.$Properties): Promise<wire.CheckShardResponse> {
    return this.call('CheckShard', request)
  }

  /**
   * Puts a new shard in the place of one that has lost its majority for good, with what one
   * surviving replica has; with `plan` only says what is left. Ask again until the answer says
   * `replaced`. Throws `NOT_FOUND`, and `CONFLICT` where the shard may have a majority.
   */
  recoverShard(request: wire.RecoverShardRequest.$Properties): Promise<wire.RecoverShardResponse> {
    return this.call('RecoverShard', request)
  }

  /**
   * Transactions that only a person can decide: they were prepared in a shard that lost its
   * majority. `silent` names shards that may have more.
   */
  listUndecided(): Promise<wire.ListUndecidedResponse> {
    return this.call('ListUndecided', {})
  }

  /** Commits or aborts such a transaction. Throws `NOT_FOUND`, `NO_QUORUM`. */
  decideTransaction(
    request: wire.DecideTransactionRequest.$Properties,
  ): Promise<wire.DecideTransactionResponse> {
    return this.call('DecideTransaction', request)
  }

  /**
   * Moves cluster time on to the furthest stamp in any log that the answering node has, where that
   * is ahead (docs/decisions/0029). Without `apply` only says what would be done. It cannot be
   * undone.
   */
  adoptClock(apply: boolean): Promise<wire.AdoptClockResponse> {
    return this.call('AdoptClock', { apply })
  }

  async listKeyspaces(): Promise<wire.KeyspaceInfo.$Properties[]> {
    return (await this.call('ListKeyspaces', {})).keyspaces
  }

  /**
   * Creates a keyspace, or finds (`existed`) the one that has this name and exactly these rules.
   * Throws `ALREADY_EXISTS`, naming the differences, if it has others.
   */
  createKeyspace(
    request: wire.CreateKeyspaceRequest.$Properties,
  ): Promise<wire.KeyspaceInfo.$Properties> {
    return this.call('CreateKeyspace', request)
  }

  /** Changes what the request gives. Throws `KEYSPACE_UNKNOWN`, `INVALID_ARGUMENT`. */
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
   * Drops a keyspace with everything in it; there is no way back. With an `id`, only if the name
   * still means the keyspace with this id. Throws `KEYSPACE_UNKNOWN`, and `INVALID_ARGUMENT` for
   * `default`.
   */
  dropKeyspace(name: string, id = 0): Promise<wire.KeyspaceInfo.$Properties> {
    return this.call('DropKeyspace', { name, id })
  }

  /**
   * Keeps history readable from `readAt` (default now) on, in a keyspace or all of them, until the
   * hold is released or expires. Throws `SNAPSHOT_TOO_OLD` if that time is out of the retention
   * already.
   */
  takeHold(request: wire.TakeHoldRequest.$Properties): Promise<wire.HoldInfo.$Properties> {
    return this.call('TakeHold', request)
  }

  /** Throws `NOT_FOUND` if the hold has expired: the history that it kept may be gone. */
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
   * Changes all these settings of the cluster or none; with `plan` only says what would change.
   * Throws `INVALID_ARGUMENT`, naming setting, value and bounds.
   */
  async changeSettings(
    request: wire.ChangeSettingsRequest.$Properties,
  ): Promise<wire.SettingChange.$Properties[]> {
    return (await this.call('ChangeSettings', request)).changes
  }

  /** Who this client is to the cluster, and what it may do. Throws `UNAUTHENTICATED`. */
  whoAmI(): Promise<wire.WhoAmIResponse> {
    return this.call('WhoAmI', {})
  }

  /** Keeps a sealed packet for a new machine. Throws `OVERLOADED`. */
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
   * Without `force` throws `CONFLICT` for the certificates of the caller and of the node that
   * answers.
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

  /** Without a password the user shows a certificate. Throws `ALREADY_EXISTS`, `NOT_FOUND`. */
  addUser(request: wire.AddUserRequest.$Properties): Promise<wire.UserInfo> {
    return this.call('AddUser', request)
  }

  /** Throws `NOT_FOUND`, and `CONFLICT` for the last user with all rights. */
  async dropUser(name: string): Promise<void> {
    await this.call('DropUser', { name })
  }

  /**
   * An empty password = none from now on. Users give the old one to change their own. Throws
   * `NOT_FOUND`, and `PERMISSION_DENIED` if the old one is wrong.
   */
  setPassword(name: string, password: string, oldPassword = ''): Promise<wire.UserInfo> {
    return this.call('SetPassword', { name, password, oldPassword })
  }

  /** Gives roles to a user, and takes some. Throws `NOT_FOUND`, `CONFLICT`. */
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

  /** Whoever has the role loses it. Throws `NOT_FOUND`. */
  async dropRole(name: string): Promise<void> {
    await this.call('DropRole', { name })
  }

  /** Gives rights to a role, and takes some. Throws `NOT_FOUND`. */
  changeRole(request: wire.ChangeRoleRequest.$Properties): Promise<wire.RoleInfo> {
    return this.call('ChangeRole', request)
  }

  /** Ends all calls in flight and their connections. A later call connects again. */
  close(): void {
    this.caller.close()
  }

  private call<Name extends AdminMethod>(name: Name, request: object): Promise<AdminAnswer<Name>> {
    return this.caller.call(name, request)
  }
}
