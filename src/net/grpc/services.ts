/**
 * The gRPC services of proto/ as method tables, built from the generated codecs. Streams that carry
 * frames pass bytes through untouched in both directions: the owner of the stream encodes each
 * frame once and decodes it by its own rules.
 */
import type { MethodDefinition, UntypedServiceImplementation } from '@grpc/grpc-js'
import { REQUEST_BYTES_MAX } from './channel.ts'
import { encodeMessage, wire, type MessageType } from '../wire/protobuf.ts'
import { decodeChecked } from '../wire/request-check.ts'

/** A method whose messages are typed on both sides. */
export type Method<Request, Response> = MethodDefinition<Request, Response>

interface Streams {
  readonly requestStream?: boolean
  readonly responseStream?: boolean
}

function method<In, DecodedIn extends In, Out, DecodedOut extends Out>(
  path: string,
  request: MessageType<In, DecodedIn>,
  response: MessageType<Out, DecodedOut>,
  streams: Streams = {},
): MethodDefinition<DecodedIn, DecodedOut> {
  return {
    path,
    requestStream: streams.requestStream ?? false,
    responseStream: streams.responseStream ?? false,
    requestSerialize: (message) => encodeMessage(request, message),
    requestDeserialize: (bytes) => request.decode(bytes),
    responseSerialize: (message) => encodeMessage(response, message),
    responseDeserialize: (bytes) => response.decode(bytes),
  }
}

/**
 * A method that clients call. Its requests are validated, and an invalid one gets a regular error
 * response.
 */
function checked<In, DecodedIn extends In, Out, DecodedOut extends Out>(
  path: string,
  request: MessageType<In, DecodedIn>,
  response: MessageType<Out, DecodedOut>,
  streams: Streams = {},
): MethodDefinition<DecodedIn, DecodedOut> {
  const decode = (bytes: Uint8Array) => request.decode(bytes)
  return {
    ...method(path, request, response, streams),
    // A response that the handler has already encoded, to measure its size, is passed through.
    responseSerialize: (message: unknown) =>
      message instanceof EncodedResponse ? message.bytes : encodeMessage(response, message as Out),
    // Must not throw, because gRPC would respond without an error code. The handler reports the
    // error.
    requestDeserialize: (bytes) =>
      decodeChecked(path, decode, bytes, REQUEST_BYTES_MAX) as DecodedIn,
  }
}

/** Responses are frames that are encoded already. */
function framesOut<In, DecodedIn extends In>(
  path: string,
  request: MessageType<In, DecodedIn>,
): MethodDefinition<DecodedIn, Buffer> {
  return {
    ...method(path, request, wire.RaftFrame, { responseStream: true }),
    responseSerialize: asIs,
    responseDeserialize: asIs,
  }
}

/** Both directions are frames that are encoded already. */
function framesBothWays(path: string): MethodDefinition<Buffer, Buffer> {
  return {
    path,
    requestStream: true,
    responseStream: true,
    requestSerialize: asIs,
    requestDeserialize: asIs,
    responseSerialize: asIs,
    responseDeserialize: asIs,
  }
}

/** A response that is already encoded. */
export class EncodedResponse {
  readonly bytes: Buffer

  constructor(bytes: Buffer) {
    this.bytes = bytes
  }
}

function asIs(frame: Buffer): Buffer {
  return frame
}

const KV = '/ringkv.v1.Kv'

export const KV_SERVICE = {
  Session: framesBothWays(`${KV}/Session`),
  Get: checked(`${KV}/Get`, wire.GetRequest, wire.GetResponse),
  BatchGet: checked(`${KV}/BatchGet`, wire.BatchGetRequest, wire.BatchGetResponse),
  ScanPage: checked(`${KV}/ScanPage`, wire.ScanRequest, wire.ScanResponse),
  Scan: checked(`${KV}/Scan`, wire.ScanRequest, wire.ScanResponse, { responseStream: true }),
  Watch: checked(`${KV}/Watch`, wire.WatchRequest, wire.WatchResponse, { responseStream: true }),
  Put: checked(`${KV}/Put`, wire.PutRequest, wire.WriteResponse),
  Delete: checked(`${KV}/Delete`, wire.DeleteRequest, wire.WriteResponse),
  Increment: checked(`${KV}/Increment`, wire.IncrementRequest, wire.WriteResponse),
  ListAppend: checked(`${KV}/ListAppend`, wire.ListRequest, wire.WriteResponse),
  ListPrepend: checked(`${KV}/ListPrepend`, wire.ListRequest, wire.WriteResponse),
  ListRemove: checked(`${KV}/ListRemove`, wire.ListRequest, wire.WriteResponse),
  ListPop: checked(`${KV}/ListPop`, wire.ListPopRequest, wire.WriteResponse),
  ListLength: checked(`${KV}/ListLength`, wire.GetRequest, wire.ListRangeResponse),
  ListRange: checked(`${KV}/ListRange`, wire.ListRangeRequest, wire.ListRangeResponse),
  ListWait: checked(`${KV}/ListWait`, wire.ListWaitRequest, wire.ListWaitResponse),
  DeleteRange: checked(`${KV}/DeleteRange`, wire.DeleteRangeRequest, wire.DeleteRangeResponse),
  BatchPut: checked(`${KV}/BatchPut`, wire.BatchPutRequest, wire.BatchPutResponse),
  Transact: checked(`${KV}/Transact`, wire.TransactRequest, wire.TransactResponse),
  Begin: checked(`${KV}/Begin`, wire.BeginRequest, wire.BeginResponse),
  Commit: checked(`${KV}/Commit`, wire.CommitRequest, wire.TransactResponse),
  Conflicts: checked(`${KV}/Conflicts`, wire.ConflictsRequest, wire.ConflictsResponse),
  History: checked(`${KV}/History`, wire.HistoryRequest, wire.HistoryResponse),
  Reserve: checked(`${KV}/Reserve`, wire.ReserveRequest, wire.ReserveResponse),
  RenewReservation: checked(
    `${KV}/RenewReservation`,
    wire.ReservationRequest,
    wire.ReservationResponse,
  ),
  ReleaseReservation: checked(
    `${KV}/ReleaseReservation`,
    wire.ReservationRequest,
    wire.ReservationResponse,
  ),
  Resolve: checked(`${KV}/Resolve`, wire.ResolveRequest, wire.ResolveResponse),
}

const ADMIN = '/ringkv.v1.Admin'

export const ADMIN_SERVICE = {
  Status: checked(`${ADMIN}/Status`, wire.StatusRequest, wire.StatusResponse),
  ListNodes: checked(`${ADMIN}/ListNodes`, wire.ListNodesRequest, wire.ListNodesResponse),
  ListShards: checked(`${ADMIN}/ListShards`, wire.ListShardsRequest, wire.ListShardsResponse),
  SplitShard: checked(`${ADMIN}/SplitShard`, wire.SplitShardRequest, wire.SplitShardResponse),
  CheckShard: checked(`${ADMIN}/CheckShard`, wire.CheckShardRequest, wire.CheckShardResponse),
  RecoverShard: checked(
    `${ADMIN}/RecoverShard`,
    wire.RecoverShardRequest,
    wire.RecoverShardResponse,
  ),
  ListUndecided: checked(
    `${ADMIN}/ListUndecided`,
    wire.ListUndecidedRequest,
    wire.ListUndecidedResponse,
  ),
  DecideTransaction: checked(
    `${ADMIN}/DecideTransaction`,
    wire.DecideTransactionRequest,
    wire.DecideTransactionResponse,
  ),
  AdoptClock: checked(`${ADMIN}/AdoptClock`, wire.AdoptClockRequest, wire.AdoptClockResponse),
  DrainNode: checked(`${ADMIN}/DrainNode`, wire.DrainNodeRequest, wire.PlannedTask),
  RestNode: checked(`${ADMIN}/RestNode`, wire.RestNodeRequest, wire.RestNodeResponse),
  UndrainNode: checked(`${ADMIN}/UndrainNode`, wire.UndrainNodeRequest, wire.UndrainNodeResponse),
  CheckRemoval: checked(
    `${ADMIN}/CheckRemoval`,
    wire.CheckRemovalRequest,
    wire.CheckRemovalResponse,
  ),
  MoveReplica: checked(`${ADMIN}/MoveReplica`, wire.MoveReplicaRequest, wire.PlannedTask),
  Rebalance: checked(`${ADMIN}/Rebalance`, wire.RebalanceRequest, wire.RebalanceResponse),
  SetReplicas: checked(`${ADMIN}/SetReplicas`, wire.SetReplicasRequest, wire.PlannedTask),
  SetMaintenance: checked(
    `${ADMIN}/SetMaintenance`,
    wire.SetMaintenanceRequest,
    wire.SetMaintenanceResponse,
  ),
  ListMaintenance: checked(
    `${ADMIN}/ListMaintenance`,
    wire.ListMaintenanceRequest,
    wire.ListMaintenanceResponse,
  ),
  TransferLeader: checked(
    `${ADMIN}/TransferLeader`,
    wire.TransferLeaderRequest,
    wire.TransferLeaderResponse,
  ),
  ListTasks: checked(`${ADMIN}/ListTasks`, wire.ListTasksRequest, wire.ListTasksResponse),
  CancelTask: checked(`${ADMIN}/CancelTask`, wire.CancelTaskRequest, wire.TaskInfo),
  ListEvents: checked(`${ADMIN}/ListEvents`, wire.ListEventsRequest, wire.ListEventsResponse),
  ListKeyspaces: checked(
    `${ADMIN}/ListKeyspaces`,
    wire.ListKeyspacesRequest,
    wire.ListKeyspacesResponse,
  ),
  CreateKeyspace: checked(`${ADMIN}/CreateKeyspace`, wire.CreateKeyspaceRequest, wire.KeyspaceInfo),
  AlterKeyspace: checked(`${ADMIN}/AlterKeyspace`, wire.AlterKeyspaceRequest, wire.KeyspaceInfo),
  ShowKeyspace: checked(
    `${ADMIN}/ShowKeyspace`,
    wire.ShowKeyspaceRequest,
    wire.ShowKeyspaceResponse,
  ),
  DropKeyspace: checked(`${ADMIN}/DropKeyspace`, wire.DropKeyspaceRequest, wire.KeyspaceInfo),
  TakeHold: checked(`${ADMIN}/TakeHold`, wire.TakeHoldRequest, wire.HoldInfo),
  RenewHold: checked(`${ADMIN}/RenewHold`, wire.RenewHoldRequest, wire.HoldInfo),
  ReleaseHold: checked(`${ADMIN}/ReleaseHold`, wire.ReleaseHoldRequest, wire.ReleaseHoldResponse),
  ListHolds: checked(`${ADMIN}/ListHolds`, wire.ListHoldsRequest, wire.ListHoldsResponse),
  ShowVersion: checked(`${ADMIN}/ShowVersion`, wire.ShowVersionRequest, wire.VersionInfo),
  FinalizeVersion: checked(
    `${ADMIN}/FinalizeVersion`,
    wire.FinalizeVersionRequest,
    wire.VersionInfo,
  ),
  ListSettings: checked(
    `${ADMIN}/ListSettings`,
    wire.ListSettingsRequest,
    wire.ListSettingsResponse,
  ),
  ChangeSettings: checked(
    `${ADMIN}/ChangeSettings`,
    wire.ChangeSettingsRequest,
    wire.ChangeSettingsResponse,
  ),
  Login: checked(`${ADMIN}/Login`, wire.LoginRequest, wire.LoginResponse),
  WhoAmI: checked(`${ADMIN}/WhoAmI`, wire.WhoAmIRequest, wire.WhoAmIResponse),
  ListUsers: checked(`${ADMIN}/ListUsers`, wire.ListUsersRequest, wire.ListUsersResponse),
  AddUser: checked(`${ADMIN}/AddUser`, wire.AddUserRequest, wire.UserInfo),
  DropUser: checked(`${ADMIN}/DropUser`, wire.DropUserRequest, wire.DropUserResponse),
  SetPassword: checked(`${ADMIN}/SetPassword`, wire.SetPasswordRequest, wire.UserInfo),
  ChangeUser: checked(`${ADMIN}/ChangeUser`, wire.ChangeUserRequest, wire.UserInfo),
  ListRoles: checked(`${ADMIN}/ListRoles`, wire.ListRolesRequest, wire.ListRolesResponse),
  AddRole: checked(`${ADMIN}/AddRole`, wire.AddRoleRequest, wire.RoleInfo),
  DropRole: checked(`${ADMIN}/DropRole`, wire.DropRoleRequest, wire.DropRoleResponse),
  ChangeRole: checked(`${ADMIN}/ChangeRole`, wire.ChangeRoleRequest, wire.RoleInfo),
  InviteNode: checked(`${ADMIN}/InviteNode`, wire.InviteNodeRequest, wire.InvitationInfo),
  ListInvitations: checked(
    `${ADMIN}/ListInvitations`,
    wire.ListInvitationsRequest,
    wire.ListInvitationsResponse,
  ),
  WithdrawInvitation: checked(
    `${ADMIN}/WithdrawInvitation`,
    wire.WithdrawInvitationRequest,
    wire.WithdrawInvitationResponse,
  ),
  TakeInvitation: checked(
    `${ADMIN}/TakeInvitation`,
    wire.TakeInvitationRequest,
    wire.TakeInvitationResponse,
  ),
  RevokeCertificates: checked(
    `${ADMIN}/RevokeCertificates`,
    wire.RevokeCertificatesRequest,
    wire.RevokeCertificatesResponse,
  ),
  ListRevoked: checked(`${ADMIN}/ListRevoked`, wire.ListRevokedRequest, wire.ListRevokedResponse),
  ProtectBackup: checked(`${ADMIN}/ProtectBackup`, wire.ProtectBackupRequest, wire.BackupInfo),
  ReleaseBackup: checked(
    `${ADMIN}/ReleaseBackup`,
    wire.ReleaseBackupRequest,
    wire.ReleaseBackupResponse,
  ),
  ListBackups: checked(`${ADMIN}/ListBackups`, wire.ListBackupsRequest, wire.ListBackupsResponse),
  ExportMetadata: checked(
    `${ADMIN}/ExportMetadata`,
    wire.ExportMetadataRequest,
    wire.ExportMetadataResponse,
  ),
  ExportRows: checked(`${ADMIN}/ExportRows`, wire.ExportRowsRequest, wire.ExportRowsResponse),
  BeginImport: checked(`${ADMIN}/BeginImport`, wire.BeginImportRequest, wire.ImportInfo),
  NoteImport: checked(`${ADMIN}/NoteImport`, wire.NoteImportRequest, wire.ImportInfo),
  ListImports: checked(`${ADMIN}/ListImports`, wire.ListImportsRequest, wire.ListImportsResponse),
  AbortImport: checked(`${ADMIN}/AbortImport`, wire.AbortImportRequest, wire.AbortImportResponse),
  ImportRows: checked(`${ADMIN}/ImportRows`, wire.ImportRowsRequest, wire.ImportRowsResponse),
  FinishImport: checked(
    `${ADMIN}/FinishImport`,
    wire.FinishImportRequest,
    wire.FinishImportResponse,
  ),
  PublishImports: checked(
    `${ADMIN}/PublishImports`,
    wire.PublishImportsRequest,
    wire.PublishImportsResponse,
  ),
  ImportAccess: checked(
    `${ADMIN}/ImportAccess`,
    wire.ImportAccessRequest,
    wire.ImportAccessResponse,
  ),
  RenameKeyspace: checked(`${ADMIN}/RenameKeyspace`, wire.RenameKeyspaceRequest, wire.KeyspaceInfo),
  ListNodeMetrics: checked(
    `${ADMIN}/ListNodeMetrics`,
    wire.ListNodeMetricsRequest,
    wire.ListNodeMetricsResponse,
  ),
  ShowHistory: checked(`${ADMIN}/ShowHistory`, wire.ShowHistoryRequest, wire.ShowHistoryResponse),
  ListSlowRequests: checked(
    `${ADMIN}/ListSlowRequests`,
    wire.ListSlowRequestsRequest,
    wire.ListSlowRequestsResponse,
  ),
  ListHotKeys: checked(`${ADMIN}/ListHotKeys`, wire.ListHotKeysRequest, wire.ListHotKeysResponse),
  ListConflicts: checked(
    `${ADMIN}/ListConflicts`,
    wire.ListConflictsRequest,
    wire.ListConflictsResponse,
  ),
  ListOperators: checked(
    `${ADMIN}/ListOperators`,
    wire.ListOperatorsRequest,
    wire.ListOperatorsResponse,
  ),
  ListShardLoads: checked(
    `${ADMIN}/ListShardLoads`,
    wire.ListShardLoadsRequest,
    wire.ListShardLoadsResponse,
  ),
  ShowShard: checked(`${ADMIN}/ShowShard`, wire.ShowShardRequest, wire.ShowShardResponse),
  ListSymptoms: checked(
    `${ADMIN}/ListSymptoms`,
    wire.ListSymptomsRequest,
    wire.ListSymptomsResponse,
  ),
  ListLogLines: checked(
    `${ADMIN}/ListLogLines`,
    wire.ListLogLinesRequest,
    wire.ListLogLinesResponse,
  ),
  ShowConfig: checked(`${ADMIN}/ShowConfig`, wire.ShowConfigRequest, wire.ShowConfigResponse),
  ShowProfile: checked(`${ADMIN}/ShowProfile`, wire.ShowProfileRequest, wire.ShowProfileResponse),
}

const RAFT = '/ringkv.v1.Raft'

export const RAFT_SERVICE = {
  Listen: framesOut(`${RAFT}/Listen`, wire.RaftHello),
  FetchSnapshot: method(`${RAFT}/FetchSnapshot`, wire.SnapshotRequest, wire.SnapshotChunk, {
    responseStream: true,
  }),
}

const INTERNAL = '/ringkv.v1.Internal'

export const INTERNAL_SERVICE = {
  Forward: framesBothWays(`${INTERNAL}/Forward`),
  WatchMap: method(`${INTERNAL}/WatchMap`, wire.WatchMapRequest, wire.MapUpdate, {
    responseStream: true,
  }),
  Heartbeat: method(`${INTERNAL}/Heartbeat`, wire.HeartbeatRequest, wire.HeartbeatResponse),
  ProposePlacement: method(
    `${INTERNAL}/ProposePlacement`,
    wire.PlacementRequest,
    wire.PlacementResponse,
  ),
  Reports: method(`${INTERNAL}/Reports`, wire.ReportsRequest, wire.ReportsResponse),
  Work: method(`${INTERNAL}/Work`, wire.ReportsRequest, wire.PlacementResponse),
  ChangeMembers: method(
    `${INTERNAL}/ChangeMembers`,
    wire.ChangeMembersRequest,
    wire.ChangeMembersResponse,
  ),
  Join: method(`${INTERNAL}/Join`, wire.JoinRequest, wire.JoinResponse),
  Meet: method(`${INTERNAL}/Meet`, wire.MeetRequest, wire.MeetResponse),
  DigestRange: method(`${INTERNAL}/DigestRange`, wire.DigestRequest, wire.DigestResponse),
  CheckReplicas: method(
    `${INTERNAL}/CheckReplicas`,
    wire.CheckReplicasRequest,
    wire.CheckShardResponse,
  ),
  Survivor: method(`${INTERNAL}/Survivor`, wire.SurvivorRequest, wire.SurvivingReplica),
  Inspect: method(`${INTERNAL}/Inspect`, wire.InspectRequest, wire.InspectResponse),
}

/** Handlers for a service: one per method of its table. */
export type Handlers<Service> = {
  readonly [Name in keyof Service]: UntypedServiceImplementation[string]
}
