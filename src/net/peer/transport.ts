/**
 * The node-to-node transport interface and its message types. The production implementation is gRPC
 * (grpc-transport.ts); the simulator provides its own. Messages may be lost, delayed, duplicated
 * and, across reconnections, reordered. The layers above assume nothing stronger.
 *
 * No method blocks. If a queue is full, a Raft message is dropped, which Raft tolerates, and a
 * forwarded request is rejected immediately.
 */
import { REVOKED } from '../grpc/revocations.ts'
import type { Contacts } from '../../base/contacts.ts'
import type { ErrorCode } from '../../base/errors.ts'
import type { KeyspaceId, NodeId, ReplicaId, ShardId, Timestamp } from '../../base/ids.ts'
import type { VersionRange } from '../../base/release.ts'
import type { ReplicaTimes } from '../../base/request-timing.ts'
import type { WaitQueueOptions } from '../../flow/wait-queue.ts'
import type { CpuLoad } from '../../placement/scheduler/cpu-load.ts'
import type { NodeBoot, NodeProfile } from '../../placement/state/nodes.ts'
import type { ConfState, Message } from '../../raft/messages.ts'
import type { Epoch } from '../../shard/descriptor.ts'
import type { MembershipChange } from '../../shard/membership.ts'
import type { DigestRequest } from '../../shard/range-digest.ts'
import type { ReportedUse } from '../../shard/state/usage.ts'
import type { wire } from '../wire/protobuf.ts'
import type { CheckReport, CheckRequest, DigestResponse, ReplicaAlarm } from './check-codec.ts'
import type { Survivor } from './survivor-codec.ts'

export interface RaftEnvelope {
  readonly shard: ShardId
  readonly message: Message
}

/** The heads that a leader has read from its engine for the entry with this index and term. */
export interface StoredHeadsMessage {
  readonly shard: ShardId
  readonly to: ReplicaId
  readonly index: number
  readonly term: number
  /** Encoded by shard/entries/stored-heads.ts. */
  readonly heads: Uint8Array
}

/**
 * Coalesced Raft heartbeats or heartbeat responses, as parallel arrays: the elements at one index
 * form one message. Replica ids, terms and rounds are those of the Raft messages that they replace.
 * All arrays have the same length, except that `closed` and `closedIndexes` are empty in responses.
 */
export interface HeartbeatColumns {
  readonly shards: readonly ShardId[]
  readonly from: readonly ReplicaId[]
  readonly to: readonly ReplicaId[]
  readonly terms: readonly number[]
  /** 0 in responses. */
  readonly commits: readonly number[]
  /** 0 in an unsolicited response, which only reports that the replica is awake. */
  readonly rounds: readonly number[]
  /** In a heartbeat: the shard may hibernate. In a response: the follower is hibernating. */
  readonly asleep: readonly boolean[]
  /** The leader's closed timestamp, in microseconds; 0 = none. */
  readonly closed: readonly number[]
  /** A follower may use the closed timestamp once it has applied the entry at this index. */
  readonly closedIndexes: readonly number[]
}

/**
 * Reasons why a node should not lead a shard that another node can lead. Each node reports its own.
 */
export interface HealthFlags {
  /** The node is shutting down. */
  readonly stopping: boolean
  /** The free space on its data disk is below the reserve. */
  readonly diskFull: boolean
  /** Writes to its Raft log's disk are stalled. */
  readonly diskStalled: boolean
  /** An administrator has evicted its leaders for a while, or it lacks an index of its peers. */
  readonly resting: boolean
  /** Why it is much slower than its peers; absent if it is not. */
  readonly slow?: SlowCause
}

/** `distance`: the node's links have been slow since it started. */
export type SlowCause = 'disk' | 'link' | 'distance'

/** The latencies that a node has measured in the last few seconds; 0 = not measured yet. */
export interface Latencies {
  /** A small write to its Raft log. */
  readonly diskMicros: number
  /** The round trip to a quorum. */
  readonly linkMicros: number
}

/**
 * Leader announcements: the sender's leaderships that the receiver has not acknowledged, and the
 * acknowledgment of the receiver's own announcements.
 */
export interface LeaderAnnouncements {
  /** The shards that the sender leads and serves; `terms` is a parallel array. */
  readonly shards: readonly ShardId[]
  readonly terms: readonly number[]
  /** Sequence number of the last announcement; 0 = none. */
  readonly upTo: number
  /**
   * Acknowledges the receiver's announcements up to this sequence number; 0 = no acknowledgment.
   */
  readonly heard: number
  /** Boot id of the receiver's process that sent the acknowledged announcements. */
  readonly heardOf: string
}

/**
 * The clocks of a peer heartbeat's sender. As in NTP, the receiver derives the round-trip time and
 * the sender's clock offset from it.
 */
export interface ClockSample {
  /** The sender's own wall clock, microseconds since 1970. */
  readonly wallMicros: number
  /** The sender's cluster time at the same moment; 0 = not known yet. */
  readonly agreedMicros: number
  /** A majority of nodes has agreed on that cluster time. */
  readonly confirmed: boolean
  /** The sender's monotonic clock, which the receiver echoes back. */
  readonly sentMicros: number
  /** `sentMicros` of the last sample from the receiver; 0 = none. */
  readonly echoMicros: number
  /** Time since that sample arrived. */
  readonly heldMicros: number
}

/** The message that a node sends to each peer periodically, even if they share no shards. */
export interface PeerHeartbeat {
  /** Boot id of the sender's process. */
  readonly bootId: string
  readonly healthFlags: HealthFlags
  readonly latencies?: Latencies | undefined
  readonly heartbeats: HeartbeatColumns
  readonly heartbeatResponses: HeartbeatColumns
  readonly announcements: LeaderAnnouncements | undefined
  /** Present once per heartbeat interval. */
  readonly clock?: ClockSample | undefined
  /** The next peer heartbeat follows within this many heartbeat intervals; 0 = unchanged. */
  readonly pause: number
  /**
   * With `pause`: the sender monitors the receiver closely, and requests a peer heartbeat every
   * interval.
   */
  readonly close: boolean
  /** The placement group's recovery epoch, as far as the sender knows. */
  readonly recoveryEpoch: number
  /** The version of the sender's cluster map. */
  readonly mapVersion: number
}

/**
 * A gateway's request to a shard leader on another node. Exactly one of `command` and `read` is
 * set.
 */
export interface ForwardRequest {
  readonly shard: ShardId
  readonly rangeEpoch: number
  readonly timeoutMs: number
  /** Bytes of `encodeCommand`. */
  readonly command: Uint8Array | undefined
  /** Bytes of `encodeRead`. */
  readonly read: Uint8Array | undefined
  /**
   * The leader must not reject the command before proposing it: an earlier send may have taken
   * effect, so only a reply recorded in the log is conclusive.
   */
  readonly log: boolean
  /**
   * True if this node cannot reach the leader, so the recipient may relay the request to it, for
   * one hop.
   */
  readonly relay: boolean
  /** The client has asked for a trace, so the response must have the times. */
  readonly trace?: boolean
  /** The start of a one-phase commit's first attempt, if that was long ago. */
  readonly age?: number | undefined
  /** A version of the cluster map in which the client's names mean the request's keyspaces. */
  readonly mapVersion: number | undefined
}

export type ForwardResponse = ForwardOutcome & {
  /** Set for a traced or slow request. */
  readonly times?: ReplicaTimes
}

/**
 * `leaderTerm` is the term in which the responding node, or `leader`, leads the shard; 0 = unknown.
 */
type ForwardOutcome =
  | { readonly kind: 'reply'; readonly reply: Uint8Array; readonly leaderTerm: number }
  | { readonly kind: 'read-reply'; readonly reply: Uint8Array; readonly leaderTerm: number }
  | {
      readonly kind: 'error'
      /** Wire number of the code, see `ERROR_TABLE`. */
      readonly code: number
      readonly message: string
      readonly retryAfterMs: number
      /**
       * With NOT_LEADER: the leader's node; 0 = unknown. If it is the responding node, that node
       * was elected but is not serving yet.
       */
      readonly leader: NodeId
      readonly leaderTerm: number
      /** Whether the command may have been appended to the log despite the error. */
      readonly maybeLogged: boolean
    }

export interface SnapshotHeader {
  readonly index: number
  readonly term: number
  readonly confState: ConfState
  readonly meta: Uint8Array
  /**
   * Zero-based number of the first chunk in this stream; the receiver already has the earlier ones.
   */
  readonly firstChunk: number
}

export interface SnapshotRequest {
  readonly shard: ShardId
  readonly replica: ReplicaId
  /**
   * To resume an interrupted transfer: the index of its snapshot, and the number of chunks
   * received.
   */
  readonly resume: { readonly index: number; readonly chunks: number } | undefined
  /** The disk space that the requester has for the snapshot, in bytes; absent = unknown. */
  readonly roomBytes?: number
}

/**
 * A snapshot stream: the header, then chunks of encoded rows with the sender's chunk boundaries.
 * The transport verifies checksums. An empty chunk is a keepalive: it does not count as a chunk,
 * and need not be delivered.
 */
export interface SnapshotSource {
  readonly header: SnapshotHeader
  readonly chunks: AsyncIterable<Uint8Array>
}

export interface ShardReport {
  readonly shard: ShardId
  readonly leading: boolean
  readonly term: number
  readonly approximateBytes: number
  /**
   * The token that divides the shard's bytes in half; 0 = unknown, or all bytes are on one token.
   */
  readonly byteMiddle: number
  /** Requests per second, rounded; 0 unless leading. */
  readonly load: number
  /** Like `byteMiddle`, for requests. */
  readonly loadMiddle: number
  /** The work that a split there would add in two-phase commits, as a fraction. */
  readonly crossingCost?: number
  /** Whether an administrator chose this leader. */
  readonly pinned?: boolean
  /** One of `ELECTION_CAUSES`; empty unless leading. */
  readonly electionCause?: string
  /** Usage of each keyspace in the shard; empty unless leading. */
  readonly usage: readonly ReportedUse[]
}

/** The status report that every node sends to the placement leader once a second. */
export interface StatusReport {
  readonly node: NodeId
  /**
   * Unique id of the node's data directory, so that a node that lost its data is not mistaken for
   * its former self.
   */
  readonly identity: string
  readonly address: string
  /** Address of the metrics and health endpoints; empty = none. */
  readonly httpAddress: string
  readonly labels: Readonly<Record<string, string>>
  readonly capacity: number
  readonly version: string
  readonly bootId: string
  /** Increases with every start of the node; persisted in its data directory. */
  readonly bootCounter: number
  /** The `PROTOCOL` number of the node's release. */
  readonly protocol: number
  /** The cluster versions that the node supports. */
  readonly speaks: VersionRange
  readonly diskFreeBytes: number
  readonly diskTotalBytes: number
  readonly memoryBytes: number
  readonly uptimeSeconds: number
  readonly shards: readonly ShardReport[]
  readonly full: boolean
  /** If free space falls below this, the node transfers its leaderships to other nodes. */
  readonly diskReserveBytes: number
  /** Memory that the process should not exceed. */
  readonly memoryLimitBytes: number
  readonly healthFlags: HealthFlags
  /** The node's alarms, such as differences found by replica checks. */
  readonly alarms: readonly ReplicaAlarm[]
  /** Version of the node's copy of the map; 0 or missing = it has none. */
  readonly mapVersion?: number
  /** Undefined = not measured yet. */
  readonly cpuLoad?: CpuLoad | undefined
  /** The expected limit of a snapshot, in bytes per second; missing = none. */
  readonly snapshotRate?: number | undefined
}

export interface StatusReportResponse {
  readonly notLeader: boolean
  readonly leader: NodeId
  readonly wantFull: boolean
  /**
   * True if the responding node has applied its entire copy of the placement log, or never had one.
   */
  readonly certain: boolean
  /**
   * The data directory id under which the responding node has registered the sender; empty = the
   * sender is unknown.
   */
  readonly identity: string
  /** Cluster time at the responding node, in microseconds since 1970; 0 = unknown. */
  readonly wallMicros: number
  /** Version of the cluster's map; set only by the placement leader. */
  readonly mapVersion: number
  /** Why placement rejects the node; undefined = accepted. Set only by the placement leader. */
  readonly rejection: NodeRejection | undefined
}

/** Why a cluster rejects a node. */
export interface NodeRejection {
  readonly error: ErrorCode
  /** One human-readable line. */
  readonly message: string
}

/** A node's request for its node id and the cluster id. */
export interface JoinRequest extends NodeProfile {
  /** The cluster that the node expects; empty = any. */
  readonly clusterId: string
  /** Unique id of the node's data directory. */
  readonly identity: string
  /** 0 = the node needs an id. An initial member has one, and requests only the cluster id. */
  readonly node: NodeId | 0
  readonly boot: NodeBoot
  /** The `PROTOCOL` number of the node's release. */
  readonly protocol: number
  /** The cluster versions that the node supports. */
  readonly speaks: VersionRange
  /** Whether it already listens (join-listener.ts), so that the member can check its address. */
  readonly listening: boolean
}

export type JoinResponse =
  | {
      readonly kind: 'member'
      readonly clusterId: string
      readonly node: NodeId
      readonly contacts: Contacts
    }
  | { readonly kind: 'rejected'; readonly rejection: NodeRejection }

/** The latest status reports at the placement leader, used to list nodes and shards. */
export interface ClusterReports {
  /** True if the called node is not the placement leader, and so has no reports. */
  readonly notLeader: boolean
  /** Node of the placement leader; 0 = unknown. */
  readonly leader: NodeId
  readonly nodes: readonly NodeReport[]
  readonly shards: readonly ShardSize[]
  /** Nodes that send status reports, but that placement rejects. */
  readonly refused: readonly RejectedNode[]
  /** The replication factor; 0 = unknown. */
  readonly replicasWanted: number
  /** Growth of the keyspaces with recent writes. */
  readonly growth: readonly KeyspaceGrowth[]
}

/** Bytes written to a keyspace in the last `seconds`. */
export interface KeyspaceGrowth {
  readonly keyspace: KeyspaceId
  readonly bytes: number
  readonly seconds: number
}

export type NodeReport = Pick<
  StatusReport,
  | 'node'
  | 'bootCounter'
  | 'speaks'
  | 'diskFreeBytes'
  | 'diskTotalBytes'
  | 'diskReserveBytes'
  | 'memoryBytes'
  | 'memoryLimitBytes'
  | 'uptimeSeconds'
  | 'healthFlags'
  | 'alarms'
  | 'cpuLoad'
  | 'snapshotRate'
>

export interface RejectedNode {
  readonly node: NodeId
  readonly address: string
  readonly reason: string
}

/** The peer rejected this node because of its cluster id or a revoked certificate. */
export class RejectedByPeer extends Error {
  override readonly name = 'RejectedByPeer'

  /** Whether the reason was this node's certificate rather than its cluster. */
  get isRevoked(): boolean {
    return this.message === REVOKED
  }
}

/** Texts for administrators; see `ShardInfo` in admin.proto. */
export type ShardCauses = Readonly<Record<'leaderCause' | 'splitCause' | 'loadVerdict', string>>

type ShardSize = Pick<ShardReport, 'shard' | 'approximateBytes' | 'usage'> & ShardCauses

export interface MapUpdate {
  readonly version: number
  /** Encoded placement delta; empty = none. */
  readonly delta: Uint8Array
  readonly leaders: readonly {
    readonly shard: ShardId
    readonly leader: NodeId
    readonly term: number
  }[]
}

export interface PlacementResponse {
  readonly reply: Uint8Array
  readonly notLeader: boolean
  readonly leader: NodeId
}

/** One step of a shard's membership change, sent to its leader. */
export interface MembersRequest {
  readonly shard: ShardId
  /** The shard's epoch in placement's map. Nothing is changed if the shard has another epoch. */
  readonly epoch: Epoch
  readonly step:
    | MembershipChange
    /** Changes nothing, but reports the replica's progress. */
    | { readonly kind: 'catch-up'; readonly replica: ReplicaId }
    /**
     * Transfers leadership to the replica. `forBalance`: for load balancing, not at an
     * administrator's request.
     */
    | { readonly kind: 'lead'; readonly replica: ReplicaId; readonly forBalance: boolean }
}

/**
 * The `note` of a leader that has started a leadership transfer. It is compared across releases, so
 * it must not change.
 */
export const TRANSFER_BEGUN = 'the new leader is not elected yet'

export interface MembersResponse {
  /** The node does not lead the shard, or is not serving yet. */
  readonly notLeader: boolean
  /** The step is done, or will complete without further action. */
  readonly done: boolean
  /** Human-readable description of what the step is waiting for; empty = nothing. */
  readonly note: string
  /**
   * Catch-up progress: the log entries that the replica has, out of `entriesTotal`. While a
   * snapshot is being sent, both count its bytes. For other steps both are 0.
   */
  readonly entries: number
  readonly entriesTotal: number
  /** Catch-up progress: the replica is receiving a snapshot, and the transfer has not stalled. */
  readonly transferring?: boolean
}

/** The unary calls that one node makes to another. peer-calls.ts has their encoding. */
export interface PeerCalls {
  statusReport(statusReport: StatusReport): StatusReportResponse
  proposePlacement(command: Uint8Array): Promise<PlacementResponse>
  reports(): ClusterReports
  /** Returns placement's running and finished tasks and operators. */
  work(): PlacementResponse
  changeMembers(request: MembersRequest): MembersResponse
  /** Returns the digest of a range of the local replica. */
  digest(request: DigestRequest): DigestResponse
  /** Starts or polls a consistency check on the shard's leader. */
  checkReplicas(request: CheckRequest): CheckReport
  /** Returns the state of the local replica; undefined = there is none. */
  survivor(shard: ShardId): Survivor | undefined
  inspect(request: Inspection): Promise<InspectionResult>
}

export type PeerCall = keyof PeerCalls
export type RequestOf<Name extends PeerCall> = Parameters<PeerCalls[Name]>[0]
export type ResponseOf<Name extends PeerCall> = Awaited<ReturnType<PeerCalls[Name]>>

/** A node's handlers for messages from other nodes. They must not throw. */
export interface NodeHandlers extends PeerCalls {
  /** Receives the hybrid clock reading that accompanies every frame. */
  clockReading(reading: Timestamp): void
  raft(from: NodeId, envelopes: readonly RaftEnvelope[]): void
  peerHeartbeat(from: NodeId, peerHeartbeat: PeerHeartbeat): void
  /** @throws MalformedBytes */
  storedHeads(message: StoredHeadsMessage): void
  /** The stream from this peer broke or its boot id changed, so it may be dead. */
  peerLost(peer: NodeId): void
  /** A connection that is dialed on demand could not be opened. */
  dialFailed(peer: NodeId): void
  /** Calls `respond` exactly once, synchronously or later. */
  forward(from: NodeId, request: ForwardRequest, respond: (response: ForwardResponse) => void): void
  /** For the queue of the replies to forwarded requests that their stream has no room for. */
  replyWaits(): WaitQueueOptions
  snapshot(request: SnapshotRequest): Promise<SnapshotSource>
  /** Calls `push` for every change until `cancelled` is aborted. */
  watchMap(since: number, push: (update: MapUpdate) => void, cancelled: AbortSignal): void
  /**
   * Registers a joining node, or returns the reason for rejecting it. The promise never rejects.
   */
  join(request: JoinRequest): Promise<JoinResponse>
  /** Merges another node's address book, and returns this node's. */
  exchangeContacts(contacts: Contacts): Contacts
}

/** The node is running and has received the call, but could not produce a response. */
export class CallFailed extends Error {}

/** The node has certainly not received the call, because no connection could be opened. */
export class CallNotSent extends Error {}

/** One subject of `Internal.Inspect`. Diagnostics pass wire messages through, up to the caller. */
export type Inspection = Omit<wire.InspectRequest.$Properties, 'clusterId' | 'to'>
/** Empty if the node does not support the subject. */
export type InspectionResult = wire.InspectResponse.$Properties

/** The connections that are dialed on demand: for `forward`, and for `call` and `watchMap`. */
export type ConnectionKind = 'forward' | 'call'

/** Sends messages to other nodes. A peer's address may change. */
export interface Transport {
  /**
   * Sets the address of a node; call it again when the address changes. Earlier addresses are also
   * tried until the node responds. Nothing can be sent to unknown peers.
   */
  setPeer(node: NodeId, address: string): void
  /** The node was removed from the cluster: a transport that logs dial failures stops doing so. */
  peerRemoved?(node: NodeId): void
  /**
   * Names the peers that share a shard with this node. A transport that dials on demand stays
   * connected to them, so that no request waits for a dial when one of them becomes a leader.
   */
  keepConnected?(nodes: ReadonlySet<NodeId>): void
  /** Whether the connection is established, so that using it needs no dial. */
  isOpen(node: NodeId, kind: ConnectionKind): boolean
  /** The connections that this node has dialed for Raft messages, requests and calls. */
  readonly dialedCount?: number
  /**
   * Queues the message for the peer's next frame, which is sent at the end of this event loop turn.
   * It is dropped if the peer is unreachable.
   */
  sendRaft(to: NodeId, envelope: RaftEnvelope): void
  /** Like `sendRaft`. The caller must not modify the heartbeat afterwards. */
  sendPeerHeartbeat(to: NodeId, heartbeat: PeerHeartbeat): void
  /**
   * Adds the message to the peer's next frame, without causing one. It is dropped if the peer is
   * unreachable or slow.
   */
  sendStoredHeads(to: NodeId, message: StoredHeadsMessage): void
  /**
   * Sends one request. `done` is called exactly once, within `timeoutMs`. If the stream breaks, the
   * response is a NO_QUORUM error, with `maybeLogged` set if the frame may have been sent.
   */
  forward(to: NodeId, request: ForwardRequest, done: (response: ForwardResponse) => void): void
  fetchSnapshot(from: NodeId, request: SnapshotRequest): Promise<SnapshotSource>
  /**
   * Rejects if the node does not respond in time. It may still have executed the call.
   * @throws CallFailed, RejectedByPeer if the node has responded with an error; CallNotSent
   */
  call<Name extends PeerCall>(
    to: NodeId,
    name: Name,
    ...request: Parameters<PeerCalls[Name]>
  ): Promise<ResponseOf<Name>>
  /**
   * Resolves or rejects when the stream ends. The caller then resubscribes, possibly at another
   * node.
   */
  watchMap(
    from: NodeId,
    since: number,
    onUpdate: (update: MapUpdate) => void,
    cancelled: AbortSignal,
  ): Promise<void>
  /**
   * Exchanges address books with any node of this cluster at `address`. Rejects if none responds in
   * time.
   */
  exchangeContacts(address: string, contacts: Contacts): Promise<Contacts>
  /** Rejects unless this specific node responds at `address`, on a new connection. */
  probe(node: NodeId, address: string): Promise<void>
  /** Closes all streams, and fails the open requests. */
  close(): void
}
