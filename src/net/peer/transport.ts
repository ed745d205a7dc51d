/**
 * How nodes talk to each other, as the server sees it. The real transport is gRPC
 * (grpc-transport.ts); the simulator puts a network of its own behind the same interface. Messages
 * may be lost, delayed, repeated and, across reconnections, reordered: the layers above rely on
 * nothing more.
 *
 * Nothing here blocks. If a queue is full, a Raft message is dropped, as Raft repairs itself, and a
 * forwarded request is refused at once.
 */
import { REVOKED } from '../grpc/revocations.ts'
import type { Contacts } from '../../base/contacts.ts'
import type { ErrorCode } from '../../base/errors.ts'
import type { KeyspaceId, NodeId, ReplicaId, ShardId, Timestamp } from '../../base/ids.ts'
import type { VersionRange } from '../../base/release.ts'
import type { NodeBoot, NodeProfile } from '../../placement/nodes.ts'
import type { ConfState, Message } from '../../raft/messages.ts'
import type { Epoch } from '../../shard/descriptor.ts'
import type { MembershipChange } from '../../shard/membership.ts'
import type { DigestRequest } from '../../shard/range-digest.ts'
import type { KeyspaceUse } from '../../shard/state/usage.ts'
import type { CheckReport, CheckRequest, DigestAnswer, ReplicaAlarm } from './check-codec.ts'
import type { Survivor } from './survivor-codec.ts'

export interface RaftEnvelope {
  readonly shard: ShardId
  readonly message: Message
}

/**
 * Heartbeats, or answers to them, in columns: the elements at one place of all lists belong
 * together. Replica ids, terms and rounds are those of the Raft messages that they replace. All
 * lists have equal length; in answers `closed` and `closedIndexes` are empty.
 */
export interface HeartbeatColumns {
  readonly shards: readonly ShardId[]
  readonly from: readonly ReplicaId[]
  readonly to: readonly ReplicaId[]
  readonly terms: readonly number[]
  /** 0 in answers. */
  readonly commits: readonly number[]
  /** 0 in an answer to no heartbeat: it only says that the replica is awake. */
  readonly rounds: readonly number[]
  /** In a heartbeat: the shard may sleep. In an answer: it sleeps. */
  readonly asleep: readonly boolean[]
  /**
   * The leader's closed timestamp, microseconds; 0 = none (docs/design/05-transactions.md "Closed
   * timestamps").
   */
  readonly closed: readonly number[]
  /** A follower may use the closed timestamp once it has applied the entry at this index. */
  readonly closedIndexes: readonly number[]
}

/** Why a node should lead nothing that another node can lead. Each node reports its own. */
export interface Standing {
  /** It is about to stop. */
  readonly stopping: boolean
  /** Less is free on its data disk than its reserve. */
  readonly diskFull: boolean
  /** The disk of its log takes no writes. */
  readonly diskStalled: boolean
  /** A person wants it to lead nothing for a while. */
  readonly resting: boolean
}

/**
 * The shards that the sender leads and that the receiver may not know about, and how much of the
 * receiver's news has arrived (leader-news.ts).
 */
export interface LeadershipNews {
  /** The sender leads and serves them in the terms at the same places. */
  readonly shards: readonly ShardId[]
  readonly terms: readonly number[]
  /** Number of the last piece; 0 = there is none. */
  readonly upTo: number
  /** Number of the last piece of the receiver's news that arrived; 0 = not said. */
  readonly heard: number
  /** Boot id of the receiver's process that sent that news. */
  readonly heardOf: string
}

/**
 * The time at the sender of a beat. Receivers learn from it how far the sender's wall clock is off
 * (0029).
 */
export interface ClockStamp {
  /** The sender's own wall clock, microseconds since 1970. */
  readonly wallMicros: number
  /** The agreed time that the sender uses, at the same moment; 0 = not known yet. */
  readonly agreedMicros: number
  /** A majority of nodes has agreed on that time. */
  readonly confirmed: boolean
  /** The sender's monotonic clock, for the echo. */
  readonly sentMicros: number
  /** `sentMicros` of the last stamp that came from the receiver; 0 = none. */
  readonly echoMicros: number
  /** How long ago that stamp came. */
  readonly heldMicros: number
}

/** What one node sends another at every heartbeat interval, even if they share no shards. */
export interface NodeBeat {
  /** Boot id of the sender's process. */
  readonly bootId: string
  readonly standing: Standing
  readonly heartbeats: HeartbeatColumns
  readonly answers: HeartbeatColumns
  readonly news: LeadershipNews | undefined
  /** Once per heartbeat interval. */
  readonly clock?: ClockStamp | undefined
  /** The next beat comes after at most so many heartbeat intervals; 0 = as said before. */
  readonly pause: number
  /** With `pause`: the sender watches the receiver closely, and wants a beat at every interval. */
  readonly close: boolean
  /** Of placement (placement/era.ts), as far as the sender knows. */
  readonly era: number
}

/**
 * One request of a gateway to a shard leader on another node. Exactly one of `command` and `read`
 * is set.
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
   * Only a recorded answer counts: the leader must not refuse outside the log
   * (docs/design/05-transactions.md "When an answer is final").
   */
  readonly log: boolean
  /**
   * True if this node cannot reach the leader: the node that gets the request may pass it on to the
   * leader, once.
   */
  readonly relay: boolean
}

/**
 * `leaderTerm`: the term in which the node that answers, or `leader`, leads the shard; 0 = unknown.
 */
export type ForwardAnswer =
  | { readonly kind: 'reply'; readonly reply: Uint8Array; readonly leaderTerm: number }
  | { readonly kind: 'read-reply'; readonly reply: Uint8Array; readonly leaderTerm: number }
  | {
      readonly kind: 'error'
      /** Wire number of the code, see `ERROR_TABLE`. */
      readonly code: number
      readonly message: string
      readonly retryAfterMs: number
      /**
       * With NOT_LEADER: the leader's node, 0 = unknown. If it is the node that answers, that node
       * was elected and does not serve yet.
       */
      readonly leader: NodeId
      readonly leaderTerm: number
      /** Whether the command may have entered the log in spite of the error. */
      readonly maybeLogged: boolean
    }

export interface SnapshotHeader {
  readonly index: number
  readonly term: number
  readonly confState: ConfState
  readonly meta: Uint8Array
  /** The first chunk that comes, counted from 0: the receiver has those before it. */
  readonly firstChunk: number
}

export interface SnapshotRequest {
  readonly shard: ShardId
  readonly replica: ReplicaId
  /** For a transfer that broke off: the index of its snapshot, and how many chunks have arrived. */
  readonly resume: { readonly index: number; readonly chunks: number } | undefined
}

/**
 * A snapshot as it arrives: the header, then chunks of encoded rows, each as the sender made it;
 * checksums are verified by the transport.
 */
export interface SnapshotSource {
  readonly header: SnapshotHeader
  readonly chunks: AsyncIterable<Uint8Array>
}

export interface ShardReport {
  readonly shard: ShardId
  readonly leading: boolean
  readonly term: number
  readonly appliedIndex: number
  readonly approximateBytes: number
  readonly configEpoch: number
  readonly rangeEpoch: number
  /** Half of the bytes lie below this token; 0 = not known, or all on one token. */
  readonly byteMiddle: number
  /** Requests per second, rounded; 0 unless leading. */
  readonly load: number
  /** As `byteMiddle`, for requests. */
  readonly loadMiddle: number
  /** What each keyspace has in the shard; empty unless leading. */
  readonly usage: readonly KeyspaceUse[]
}

export interface NodeHeartbeat {
  readonly node: NodeId
  /**
   * Identity of the node's data directory, made once: a node that lost its data must not be taken
   * for the old one.
   */
  readonly identity: string
  readonly address: string
  /** Where metrics and health are served; empty = nowhere. */
  readonly httpAddress: string
  readonly labels: Readonly<Record<string, string>>
  readonly capacity: number
  readonly version: string
  readonly bootId: string
  /** Rises with every start of the node; kept in its data directory. */
  readonly bootCounter: number
  /** `PROTOCOL` of its software. */
  readonly protocol: number
  /** The cluster versions that it speaks. */
  readonly speaks: VersionRange
  readonly diskFreeBytes: number
  readonly diskTotalBytes: number
  readonly memoryBytes: number
  /** Of the node's machine; 0 = not said. */
  readonly processors: number
  readonly uptimeSeconds: number
  readonly shards: readonly ShardReport[]
  readonly full: boolean
  /** If less than this is free, the node transfers its leaderships to other nodes. */
  readonly diskReserveBytes: number
  /** Memory that the process should not exceed; 0 = not said. */
  readonly memoryLimitBytes: number
  readonly standing: Standing
  /** What this node has found when it compared replicas. */
  readonly alarms: readonly ReplicaAlarm[]
  /** Version of the node's copy of the map; 0 or missing = not reported. */
  readonly mapVersion?: number
}

export interface HeartbeatAnswer {
  readonly notLeader: boolean
  readonly leader: NodeId
  readonly wantFull: boolean
  /**
   * True if the answering node has applied its whole copy of the placement log, or never had one.
   */
  readonly certain: boolean
  /**
   * Identity of the data directory under which the answering node knows the asking node; empty = it
   * does not know that node.
   */
  readonly identity: string
  /** Cluster time where the answer comes from, microseconds since 1970; 0 = unknown there. */
  readonly wallMicros: number
  /** Version of the cluster's map; only from the placement leader. */
  readonly mapVersion: number
  /** Why placement does not take the node; undefined = it does. Only from the placement leader. */
  readonly refusal: NodeRefusal | undefined
}

/** Why a cluster does not take a node. */
export interface NodeRefusal {
  readonly error: ErrorCode
  /** One line for people. */
  readonly message: string
}

/** A node that wants to know who it is. */
export interface JoinRequest extends NodeProfile {
  /** The cluster that it wants; empty = whichever answers. */
  readonly clusterId: string
  /** Names its data directory. */
  readonly identity: string
  /** 0 = it needs an id. A founding node has one, and asks only for the id of the cluster. */
  readonly node: NodeId | 0
  readonly boot: NodeBoot
  /** `PROTOCOL` of its software. */
  readonly protocol: number
  /** The cluster versions that it speaks. */
  readonly speaks: VersionRange
  /** Whether it already listens (join-listener.ts), so that the member can check its address. */
  readonly listening: boolean
}

export type JoinAnswer =
  | {
      readonly kind: 'member'
      readonly clusterId: string
      readonly node: NodeId
      readonly contacts: Contacts
    }
  | { readonly kind: 'refused'; readonly refusal: NodeRefusal }

/**
 * What nodes have reported to the placement leader about themselves and their shards, for lists.
 */
export interface ClusterReports {
  /** True if the node that was asked does not lead placement, and so has no reports. */
  readonly notLeader: boolean
  /** Node of the placement leader; 0 = unknown. */
  readonly leader: NodeId
  readonly nodes: readonly NodeReport[]
  readonly shards: readonly ShardSize[]
  /** Nodes that report but that placement refuses. */
  readonly refused: readonly RefusedNode[]
  /** Replicas that each shard should have; 0 = not known. */
  readonly replicasWanted: number
  /** Growth of the keyspaces that were written lately. */
  readonly growth: readonly KeyspaceGrowth[]
}

/** Bytes that were written into a keyspace, and the time in which they were. */
export interface KeyspaceGrowth {
  readonly keyspace: KeyspaceId
  readonly bytes: number
  readonly seconds: number
}

export type NodeReport = Pick<
  NodeHeartbeat,
  | 'node'
  | 'bootCounter'
  | 'speaks'
  | 'diskFreeBytes'
  | 'diskTotalBytes'
  | 'diskReserveBytes'
  | 'memoryBytes'
  | 'memoryLimitBytes'
  | 'uptimeSeconds'
  | 'standing'
  | 'alarms'
>

export interface RefusedNode {
  readonly node: NodeId
  readonly address: string
  readonly reason: string
}

/** The peer refused this node as a stranger. */
export class RefusedByPeer extends Error {
  override readonly name = 'RefusedByPeer'

  /** Whether it refused this node's certificate, and not its cluster. */
  get isRevoked(): boolean {
    return this.message === REVOKED
  }
}

type ShardSize = Pick<ShardReport, 'shard' | 'approximateBytes' | 'usage'>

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

export interface PlacementAnswer {
  readonly reply: Uint8Array
  readonly notLeader: boolean
  readonly leader: NodeId
}

/** One step of a change of a shard's members, for its leader. */
export interface MembersRequest {
  readonly shard: ShardId
  /** That of the map that placement goes by. With any other nothing is done. */
  readonly epoch: Epoch
  readonly step:
    | MembershipChange
    /** Changes nothing, but says how far the replica is. */
    | { readonly kind: 'catch-up'; readonly replica: ReplicaId }
    /**
     * That replica takes the lead; the members stay as they are. `forBalance`: not because a person
     * wants it.
     */
    | { readonly kind: 'lead'; readonly replica: ReplicaId; readonly forBalance: boolean }
}

/** The `note` of a leader that has begun to hand over. Nodes of earlier releases send it too. */
export const TRANSFER_BEGUN = 'the new leader is not elected yet'

export interface MembersAnswer {
  /** The node does not lead the shard, or does not serve yet. */
  readonly notLeader: boolean
  /** The step is done, or needs nothing more than time. */
  readonly done: boolean
  /** What the step waits for, for people; empty = nothing. */
  readonly note: string
  /** Entries that a replica that catches up has, and all that it should have; else 0 of 0. */
  readonly entries: number
  readonly entriesTotal: number
}

/** What a node does with what arrives from other nodes. Handlers must not throw. */
export interface NodeHandlers {
  /** Hybrid clock reading that came with any frame. */
  clockReading(reading: Timestamp): void
  raft(from: NodeId, envelopes: readonly RaftEnvelope[]): void
  beat(from: NodeId, beat: NodeBeat): void
  /** The stream from this peer broke or its boot id changed: it may be dead. */
  peerLost(peer: NodeId): void
  /** Answers by `respond`, once, now or later. */
  forward(from: NodeId, request: ForwardRequest, respond: (answer: ForwardAnswer) => void): void
  snapshot(request: SnapshotRequest): Promise<SnapshotSource>
  heartbeat(heartbeat: NodeHeartbeat): HeartbeatAnswer
  /** Calls `push` for every change until `cancelled` is aborted. */
  watchMap(since: number, push: (update: MapUpdate) => void, cancelled: AbortSignal): void
  proposePlacement(command: Uint8Array): Promise<PlacementAnswer>
  reports(): ClusterReports
  /** What placement has to do and has done (src/placement/work.ts). */
  work(): PlacementAnswer
  changeMembers(request: MembersRequest): MembersAnswer
  /** Makes a new node a member, or says why not. Does not reject. */
  join(request: JoinRequest): Promise<JoinAnswer>
  /** Takes in where another node believes the others to be; returns what this one believes. */
  meet(contacts: Contacts): Contacts
  digest(request: DigestRequest): DigestAnswer
  checkReplicas(request: CheckRequest): CheckReport
  /** What the replica here has; undefined = there is none. */
  survivor(shard: ShardId): Survivor | undefined
}

/** How a node reaches the others. Peers are known by address; addresses may change. */
export interface Transport {
  /**
   * Sets the address of a node; call it again when the node moves. Earlier addresses are tried too,
   * until the node answers. Nothing can be sent to unknown peers.
   */
  setPeer(node: NodeId, address: string): void
  /** The node was removed from the cluster: a transport that logs dial failures stops doing so. */
  peerRemoved?(node: NodeId): void
  /**
   * Queues for the peer's next frame; sent at the end of this turn. Dropped when the peer is
   * unreachable.
   */
  sendRaft(to: NodeId, envelope: RaftEnvelope): void
  /** As `sendRaft`. The beat must not change afterwards. */
  sendBeat(to: NodeId, beat: NodeBeat): void
  /**
   * Sends one request; `done` is called exactly once, at the latest `timeoutMs` from now. On a
   * broken stream the answer is an `error` NO_QUORUM with `maybeLogged` set if the frame may have
   * left.
   */
  forward(to: NodeId, request: ForwardRequest, done: (answer: ForwardAnswer) => void): void
  fetchSnapshot(from: NodeId, request: SnapshotRequest): Promise<SnapshotSource>
  heartbeat(to: NodeId, heartbeat: NodeHeartbeat): Promise<HeartbeatAnswer>
  proposePlacement(to: NodeId, command: Uint8Array): Promise<PlacementAnswer>
  /** Rejects when the node does not answer in time. */
  reports(to: NodeId): Promise<ClusterReports>
  /** Rejects when the node does not answer in time. */
  work(to: NodeId): Promise<PlacementAnswer>
  /** Rejects when the node does not answer in time; the step may have been taken. */
  changeMembers(to: NodeId, request: MembersRequest): Promise<MembersAnswer>
  /** What the replica on that node has in a range. Rejects when the node is silent. */
  digest(to: NodeId, request: DigestRequest): Promise<DigestAnswer>
  /** Has that node, which leads the shard, compare the replicas, or asks how that goes. */
  checkReplicas(to: NodeId, request: CheckRequest): Promise<CheckReport>
  /**
   * What that node's replica of the shard has; undefined = it has none. Rejects when the node is
   * silent.
   */
  survivor(to: NodeId, shard: ShardId): Promise<Survivor | undefined>
  /**
   * Ends (rejects or returns) when the stream breaks; the caller dials again, perhaps elsewhere.
   */
  watchMap(
    from: NodeId,
    since: number,
    onUpdate: (update: MapUpdate) => void,
    cancelled: AbortSignal,
  ): Promise<void>
  /**
   * Exchanges contacts with whichever node of this cluster is at `address`. Rejects when none
   * answers in time.
   */
  meet(address: string, contacts: Contacts): Promise<Contacts>
  /** Rejects unless this very node responds at `address`. */
  probe(node: NodeId, address: string): Promise<void>
  /** Ends every stream; open requests are answered. */
  close(): void
}
