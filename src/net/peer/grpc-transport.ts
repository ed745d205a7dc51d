/**
 * The gRPC implementation of the node-to-node transport. Each pair of nodes has permanent streams
 * for Raft messages and heartbeats (raft-links.ts). The sender dials a stream for forwarded
 * requests and a connection for calls when it needs them, and closes them when they are idle.
 * Each snapshot transfer has a temporary stream. All use separate connections, so that bulk data
 * cannot cause head-of-line blocking for heartbeats.
 *
 * The caller injects the clock, timers and log. Nothing blocks, all queues are bounded, and this
 * layer never resends a request.
 */
import { type ChannelCredentials, type Client, type Server, type ServiceError } from '@grpc/grpc-js'
import { assert } from '../../base/assert.ts'
import type { Scheduler, Timer } from '../../base/clock.ts'
import type { Contacts } from '../../base/contacts.ts'
import type { NodeId } from '../../base/ids.ts'
import { dial } from '../grpc/channel.ts'
import { localRejection } from './forward-codec.ts'
import { ForwardClient } from './forward-client.ts'
import { exchangeContacts, probeNode } from './join-client.ts'
import { addNodeServices } from './node-services.ts'
import { PeerAddresses } from './peer-addresses.ts'
import type { PeerChecks } from './peer-identity.ts'
import { isConnectionFailure, PeerRpcClient } from './peer-rpc-client.ts'
import { RaftLinks } from './raft-links.ts'
import type { RaftListener } from './raft-streams.ts'
import { RAFT_SERVICE } from '../grpc/services.ts'
import { encodeSnapshotRequest, receiveSnapshot } from './snapshot-stream.ts'
import { wire } from '../wire/protobuf.ts'
import type {
  ConnectionKind,
  ForwardResponse,
  ForwardRequest,
  MapUpdate,
  PeerCall,
  PeerCalls,
  PeerHeartbeat,
  NodeHandlers,
  RaftEnvelope,
  ResponseOf,
  StoredHeadsMessage,
  SnapshotRequest,
  SnapshotSource,
  Transport,
} from './transport.ts'

export interface GrpcTransportOptions extends PeerChecks {
  /** Random id of this process run. */
  readonly bootId: string
  /** This node's advertised address; empty = not set. */
  readonly address: string
  readonly scheduler: Scheduler
  /** The node's hybrid clock, read once per frame. */
  readonly clockReading: () => number
  /** Credentials for dialing peers. Read for each connection, because certificates are rotated. */
  readonly credentials: ChannelCredentials
}

/** Cumulative counters, for metrics. */
export interface TransportCounters {
  /** Raft messages dropped because the peer was not connected, or too slow. */
  readonly raftDropped: number
}

/** How often deadlines of forwarded requests are checked, milliseconds. */
const SWEEP_MS = 20
const SNAPSHOT_WINDOW_BYTES = 4 << 20
/** A connection that is unused for a whole interval of this many milliseconds is closed. */
const IDLE_INTERVAL_MS = 30_000

interface Peer {
  readonly addresses: PeerAddresses
  readonly listener: RaftListener
}

export class GrpcTransport implements Transport {
  private readonly options: GrpcTransportOptions
  private readonly handlers: NodeHandlers
  private readonly peers = new Map<NodeId, Peer>()
  private readonly forwards = new Map<NodeId, ForwardClient>()
  private readonly calls = new Map<NodeId, PeerRpcClient>()
  /** The peers whose connections stay open while they are idle. */
  private kept: ReadonlySet<NodeId> = new Set()
  private idleCheck: Timer | undefined
  private readonly links: RaftLinks
  private readonly snapshotClients = new Set<Client>()
  /** Runs while a forwarded request is open. */
  private sweep: Timer | undefined
  private raftDropped = 0
  private closed = false

  constructor(options: GrpcTransportOptions, handlers: NodeHandlers) {
    this.options = options
    this.handlers = handlers
    this.links = new RaftLinks(options, handlers, (peer, address) => this.setPeer(peer, address))
  }

  get counters(): TransportCounters {
    return { raftDropped: this.raftDropped }
  }

  get dialedCount(): number {
    return this.links.dialedCount + this.forwards.size + this.calls.size
  }

  /** Adds the services that peers call to a server that has not been started yet. */
  register(server: Server): void {
    addNodeServices(server, this.options, this.handlers, this.links)
  }

  setPeer(node: NodeId, address: string): void {
    assert(node !== this.options.node, 'a node cannot be its own peer')
    const known = this.peers.get(node)
    if (this.closed) return
    if (known !== undefined) {
      if (!known.addresses.learn(address)) return
      known.listener.redialer.redialNow()
      this.forwards.get(node)?.redialer.redialNow()
      return
    }
    const addresses = new PeerAddresses(address)
    this.peers.set(node, { addresses, listener: this.links.add(node, addresses) })
    if (this.kept.has(node)) this.forwardClient(node)
    this.idleCheck ??= this.options.scheduler.every(IDLE_INTERVAL_MS, () => this.closeIdle())
  }

  keepConnected(nodes: ReadonlySet<NodeId>): void {
    this.kept = nodes
    for (const node of nodes) this.forwardClient(node)
    this.links.setNeighbors(nodes)
  }

  isOpen(node: NodeId, kind: ConnectionKind): boolean {
    return (kind === 'forward' ? this.forwards : this.calls).get(node)?.isConnected === true
  }

  peerRemoved(node: NodeId): void {
    this.peers.get(node)?.listener.failures.mute()
  }

  sendRaft(to: NodeId, envelope: RaftEnvelope): void {
    const sender = this.links.senderTo(to)
    if (sender?.send(envelope) !== true) this.raftDropped++
  }

  sendPeerHeartbeat(to: NodeId, heartbeat: PeerHeartbeat): void {
    const sender = this.links.senderTo(to)
    if (sender?.sendPeerHeartbeat(heartbeat) !== true) this.raftDropped++
  }

  sendStoredHeads(to: NodeId, message: StoredHeadsMessage): void {
    this.links.senderTo(to)?.sendStoredHeads(message)
  }

  forward(to: NodeId, request: ForwardRequest, done: (response: ForwardResponse) => void): void {
    const client = this.forwardClient(to)
    if (client !== undefined) {
      client.forward(request, done)
      this.scheduleSweep()
    } else {
      const why = this.closed ? 'this node is stopping' : `the address of node ${to} is not known`
      const response = localRejection('NO_QUORUM', why, false)
      this.options.scheduler.endOfTurn(() => done(response))
    }
  }

  async fetchSnapshot(from: NodeId, request: SnapshotRequest): Promise<SnapshotSource> {
    const { clusterId, node, credentials, scheduler } = this.options
    const client = dial(this.peer(from).addresses.current, credentials, SNAPSHOT_WINDOW_BYTES)
    this.snapshotClients.add(client)
    const message = new wire.SnapshotRequest(encodeSnapshotRequest(clusterId, node, from, request))
    const call = client.serverStream(RAFT_SERVICE.FetchSnapshot, message)
    call.on('error', (error: ServiceError) => {
      if (client.receivedBytes === 0 && isConnectionFailure(error)) this.handlers.dialFailed(from)
    })
    call.on('close', () => {
      this.snapshotClients.delete(client)
      client.close()
    })
    return receiveSnapshot(call, scheduler)
  }

  call<Name extends PeerCall>(
    to: NodeId,
    name: Name,
    ...[request]: Parameters<PeerCalls[Name]>
  ): Promise<ResponseOf<Name>> {
    return this.rpcClient(to).call(name, request)
  }

  watchMap(
    from: NodeId,
    since: number,
    onUpdate: (update: MapUpdate) => void,
    cancelled: AbortSignal,
  ): Promise<void> {
    return this.rpcClient(from).watchMap(since, onUpdate, cancelled)
  }

  exchangeContacts(address: string, contacts: Contacts): Promise<Contacts> {
    return exchangeContacts(address, this.options.clusterId, contacts, this.options)
  }

  async probe(node: NodeId, address: string): Promise<void> {
    await probeNode(node, address, this.options.clusterId, this.options)
    // Requests now return to the node, and must not wait for the backoff of its stream.
    this.forwards.get(node)?.redialer.redialNow()
  }

  close(): void {
    if (this.closed) return
    this.closed = true
    this.sweep?.cancel()
    this.idleCheck?.cancel()
    this.links.close()
    for (const client of this.calls.values()) client.close()
    for (const client of this.forwards.values()) client.stop()
    for (const client of this.snapshotClients) client.close()
  }

  private peer(node: NodeId): Peer {
    const peer = this.peers.get(node)
    if (peer === undefined) throw new Error(`the address of node ${node} is not known`)
    return peer
  }

  /** Dials the peer unless that has been done. Undefined if it cannot be dialed. */
  private forwardClient(node: NodeId): ForwardClient | undefined {
    let client = this.forwards.get(node)
    if (client !== undefined || this.closed) return client
    const peer = this.peers.get(node)
    if (peer === undefined) return undefined
    client = new ForwardClient(node, peer.addresses, this.options, this.handlers)
    this.forwards.set(node, client)
    client.start(peer.listener.isUp)
    return client
  }

  private rpcClient(node: NodeId): PeerRpcClient {
    const client =
      this.calls.get(node) ??
      new PeerRpcClient(node, this.peer(node).addresses, this.options, () =>
        this.handlers.dialFailed(node),
      )
    this.calls.set(node, client)
    return client
  }

  private closeIdle(): void {
    for (const [node, client] of this.calls) {
      if (this.kept.has(node) || !client.takeIdle()) continue
      this.calls.delete(node)
      client.close()
    }
    for (const [node, client] of this.forwards) {
      if (this.kept.has(node) || !client.takeIdle()) continue
      this.forwards.delete(node)
      client.stop()
    }
  }

  private scheduleSweep(): void {
    if (this.closed) return
    this.sweep ??= this.options.scheduler.after(SWEEP_MS, () => {
      this.sweep = undefined
      // Expire slightly early rather than late: a caller must have its response by its deadline.
      const nowMs = this.options.clock.monotonicMs() + SWEEP_MS
      for (const client of this.forwards.values()) client.expire(nowMs)
      for (const client of this.forwards.values()) if (client.hasOpen) this.scheduleSweep()
    })
  }
}
