/**
 * The gRPC implementation of the node-to-node transport. Per direction, each pair of nodes has one
 * stream for Raft messages (dialed by the receiver), one for forwarded requests (dialed by the
 * sender), and a temporary one for each snapshot transfer. They use separate connections, so that
 * bulk data cannot cause head-of-line blocking for heartbeats.
 *
 * The caller injects the clock, timers and log. Nothing blocks, all queues are bounded, and this
 * layer never resends a request.
 */
import { Metadata, type ChannelCredentials, type Client, type Server } from '@grpc/grpc-js'
import { assert } from '../../base/assert.ts'
import type { Clock, Scheduler, Timer } from '../../base/clock.ts'
import type { Contacts } from '../../base/contacts.ts'
import type { NodeId, ShardId } from '../../base/ids.ts'
import { dial } from '../grpc/channel.ts'
import { localRejection } from './forward-codec.ts'
import { ForwardClient } from './forward-client.ts'
import type { NetLog } from '../grpc/net-log.ts'
import type { Revocations } from '../grpc/revocations.ts'
import { exchangeContacts, probeNode } from './join-client.ts'
import { addNodeServices } from './node-services.ts'
import { PeerAddresses } from './peer-addresses.ts'
import { PeerRpcClient } from './peer-rpc-client.ts'
import { RaftListener, RaftSender, type ListenCall } from './raft-streams.ts'
import { RAFT_SERVICE } from '../grpc/services.ts'
import type { DigestRequest } from '../../shard/range-digest.ts'
import type { CheckReport, CheckRequest, DigestResponse } from './check-codec.ts'
import { encodeSnapshotRequest, receiveSnapshot } from './snapshot-stream.ts'
import type { Survivor } from './survivor-codec.ts'
import { wire } from '../wire/protobuf.ts'
import type {
  ClusterReports,
  ForwardResponse,
  ForwardRequest,
  Inspection,
  InspectionResult,
  StatusReportResponse,
  MapUpdate,
  MembersResponse,
  MembersRequest,
  PeerHeartbeat,
  NodeHandlers,
  StatusReport,
  PlacementResponse,
  RaftEnvelope,
  StoredHeadsMessage,
  SnapshotRequest,
  SnapshotSource,
  Transport,
} from './transport.ts'

export interface GrpcTransportOptions {
  readonly clusterId: string
  readonly node: NodeId
  /** Random id of this process run. */
  readonly bootId: string
  /** This node's advertised address; empty = not set. */
  readonly address: string
  /** Whether the cluster uses mTLS. If so, only callers with a node certificate are served. */
  readonly secure: boolean
  readonly revocations: Revocations
  readonly clock: Clock
  readonly scheduler: Scheduler
  /** The node's hybrid clock, read once per frame. */
  readonly clockReading: () => number
  /** Credentials for dialing peers. Read for each connection, because certificates are rotated. */
  readonly credentials: ChannelCredentials
  readonly log: NetLog
}

/** Cumulative counters, for metrics. */
export interface TransportCounters {
  /** Raft messages dropped because the peer was not connected, or too slow. */
  readonly raftDropped: number
}

/** How often deadlines of forwarded requests are checked, milliseconds. */
const SWEEP_MS = 20
const SNAPSHOT_WINDOW_BYTES = 4 << 20

interface Peer {
  readonly addresses: PeerAddresses
  readonly listener: RaftListener
  readonly forward: ForwardClient
  readonly placement: PeerRpcClient
}

export class GrpcTransport implements Transport {
  private readonly options: GrpcTransportOptions
  private readonly handlers: NodeHandlers
  private readonly peers = new Map<NodeId, Peer>()
  private readonly senders = new Map<NodeId, RaftSender>()
  private readonly snapshotClients = new Set<Client>()
  /** Runs while a forwarded request is open. */
  private sweep: Timer | undefined
  private raftDropped = 0
  private closed = false

  constructor(options: GrpcTransportOptions, handlers: NodeHandlers) {
    this.options = options
    this.handlers = handlers
  }

  get counters(): TransportCounters {
    return { raftDropped: this.raftDropped }
  }

  /** Adds the services that peers call to a server that has not been started yet. */
  register(server: Server): void {
    addNodeServices(server, {
      options: this.options,
      handlers: this.handlers,
      secure: this.options.secure,
      revocations: this.options.revocations,
      listening: (peer, call) => this.listening(peer, call),
    })
  }

  setPeer(node: NodeId, address: string): void {
    assert(node !== this.options.node, 'a node cannot be its own peer')
    const known = this.peers.get(node)
    if (this.closed) return
    if (known !== undefined) {
      if (!known.addresses.learn(address)) return
      known.listener.redialNow()
      known.forward.redialNow()
      return
    }
    const addresses = new PeerAddresses(address)
    const peer: Peer = {
      addresses,
      listener: new RaftListener(node, addresses, this.options, this.handlers),
      forward: new ForwardClient(node, addresses, this.options, this.handlers),
      placement: new PeerRpcClient(node, addresses, this.options),
    }
    this.peers.set(node, peer)
    peer.listener.start()
    peer.forward.start()
  }

  peerRemoved(node: NodeId): void {
    this.peers.get(node)?.listener.failures.mute()
  }

  sendRaft(to: NodeId, envelope: RaftEnvelope): void {
    const sender = this.senders.get(to)
    if (sender?.send(envelope) !== true) this.raftDropped++
  }

  sendPeerHeartbeat(to: NodeId, heartbeat: PeerHeartbeat): void {
    const sender = this.senders.get(to)
    if (sender?.sendPeerHeartbeat(heartbeat) !== true) this.raftDropped++
  }

  sendStoredHeads(to: NodeId, message: StoredHeadsMessage): void {
    this.senders.get(to)?.sendStoredHeads(message)
  }

  forward(to: NodeId, request: ForwardRequest, done: (response: ForwardResponse) => void): void {
    const peer = this.peers.get(to)
    if (peer !== undefined) {
      peer.forward.forward(request, done)
      this.scheduleSweep()
    } else {
      const response = localRejection('NO_QUORUM', `the address of node ${to} is not known`, false)
      this.options.scheduler.endOfTurn(() => done(response))
    }
  }

  async fetchSnapshot(from: NodeId, request: SnapshotRequest): Promise<SnapshotSource> {
    const { clusterId, node, credentials, scheduler } = this.options
    const client = dial(this.peer(from).addresses.current, credentials, SNAPSHOT_WINDOW_BYTES)
    this.snapshotClients.add(client)
    const { path, requestSerialize, responseDeserialize } = RAFT_SERVICE.FetchSnapshot
    const call = client.makeServerStreamRequest(
      path,
      requestSerialize,
      responseDeserialize,
      new wire.SnapshotRequest(encodeSnapshotRequest(clusterId, node, from, request)),
      new Metadata(),
    )
    call.on('close', () => {
      this.snapshotClients.delete(client)
      client.close()
    })
    return receiveSnapshot(call, scheduler)
  }

  reportStatus(to: NodeId, report: StatusReport): Promise<StatusReportResponse> {
    return this.peer(to).placement.reportStatus(report)
  }

  proposePlacement(to: NodeId, command: Uint8Array): Promise<PlacementResponse> {
    return this.peer(to).placement.propose(command)
  }

  changeMembers(to: NodeId, request: MembersRequest): Promise<MembersResponse> {
    return this.peer(to).placement.changeMembers(request)
  }

  reports(to: NodeId): Promise<ClusterReports> {
    return this.peer(to).placement.reports()
  }

  work(to: NodeId): Promise<PlacementResponse> {
    return this.peer(to).placement.work()
  }

  digest(to: NodeId, request: DigestRequest): Promise<DigestResponse> {
    return this.peer(to).placement.digest(request)
  }

  checkReplicas(to: NodeId, request: CheckRequest): Promise<CheckReport> {
    return this.peer(to).placement.checkReplicas(request)
  }

  survivor(to: NodeId, shard: ShardId): Promise<Survivor | undefined> {
    return this.peer(to).placement.survivor(shard)
  }

  inspect(to: NodeId, request: Inspection): Promise<InspectionResult> {
    return this.peer(to).placement.inspect(request)
  }

  watchMap(
    from: NodeId,
    since: number,
    onUpdate: (update: MapUpdate) => void,
    cancelled: AbortSignal,
  ): Promise<void> {
    return this.peer(from).placement.watchMap(since, onUpdate, cancelled)
  }

  exchangeContacts(address: string, contacts: Contacts): Promise<Contacts> {
    return exchangeContacts(address, this.options.clusterId, contacts, this.options)
  }

  probe(node: NodeId, address: string): Promise<void> {
    return probeNode(node, address, this.options.clusterId, this.options)
  }

  close(): void {
    if (this.closed) return
    this.closed = true
    this.sweep?.cancel()
    for (const peer of this.peers.values()) this.disconnect(peer)
    for (const sender of this.senders.values()) sender.end()
    for (const client of this.snapshotClients) client.close()
    this.senders.clear()
  }

  private peer(node: NodeId): Peer {
    const peer = this.peers.get(node)
    if (peer === undefined) throw new Error(`the address of node ${node} is not known`)
    return peer
  }

  private disconnect({ listener, forward, placement }: Peer): void {
    listener.stop()
    forward.stop()
    placement.close()
  }

  private listening(peer: NodeId, call: ListenCall): void {
    const { bootId, address } = call.request
    this.peers.get(peer)?.listener.recordBootId(bootId)
    // A node that restarts at a new address announces it directly: without its vote, placement may
    // lack the quorum to record the address.
    if (address !== '' && this.peers.has(peer)) this.setPeer(peer, address)
    this.senders.get(peer)?.end()
    const sender = new RaftSender(call, this.options)
    this.senders.set(peer, sender)
    const gone = () => {
      if (this.senders.get(peer) !== sender) return
      this.senders.delete(peer)
      sender.end()
    }
    call.on('cancelled', gone)
    call.on('error', gone)
  }

  private expire(): void {
    // Expire slightly early rather than late: a caller must have its response by its deadline.
    const nowMs = this.options.clock.monotonicMs() + SWEEP_MS
    for (const peer of this.peers.values()) peer.forward.expire(nowMs)
  }

  private scheduleSweep(): void {
    if (this.closed) return
    this.sweep ??= this.options.scheduler.after(SWEEP_MS, () => {
      this.sweep = undefined
      this.expire()
      for (const { forward } of this.peers.values()) if (forward.hasOpen) this.scheduleSweep()
    })
  }
}
