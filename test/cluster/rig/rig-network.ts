/**
 * A simulated network between nodes in one process. It implements the transport interface that gRPC
 * implements in production (net/peer/transport.ts).
 *
 * `tap` can inspect, hold or drop every packet; links can be cut and nodes can go down. As on a
 * stream, the packets of a link arrive in order after `latencyMs`, unless `behavior` overrides
 * that. A cut link delays forwarded requests and their responses until it is restored, as TCP does
 * (rig-forward.ts), and loses all other packets. A link can also block only new connections
 * (rig-dials.ts).
 */
import assert from 'node:assert/strict'
import type { Contacts } from '../../../src/base/contacts.ts'
import { RingKvError } from '../../../src/base/errors.ts'
import type { NodeId, Timestamp } from '../../../src/base/ids.ts'
import { localRejection } from '../../../src/net/peer/forward-codec.ts'
import { FIRST_DIAL_WAIT_MS } from '../../../src/net/peer/forward-client.ts'
import { PEER_RPCS } from '../../../src/net/peer/peer-calls.ts'
import type {
  ClusterReports,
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
  SnapshotRequest,
  SnapshotSource,
  StoredHeadsMessage,
  Transport,
} from '../../../src/net/peer/transport.ts'
import { CallNotSent } from '../../../src/net/peer/transport.ts'
import { RigDials, type DialBlock } from './rig-dials.ts'
import { RigForwardConnection } from './rig-forward.ts'
import type { NodeTime, RigTime } from './rig-time.ts'

type PacketKind =
  | 'raft'
  | 'forward'
  | 'forward-answer'
  | 'call'
  | 'answer'
  | 'snapshot-chunk'
  | 'map-update'
  /** Between a client and a node. */
  | 'session'

/** A message on the network. */
export interface Packet {
  readonly from: NodeId
  readonly to: NodeId
  readonly kind: PacketKind
  /** The messages of a Raft frame; empty for other packets. */
  readonly envelopes: readonly RaftEnvelope[]
  /** The peer heartbeats of a Raft frame. */
  readonly heartbeats?: readonly PeerHeartbeat[]
  /** The stored heads of a Raft frame. A `tap` may remove them. */
  readonly storedHeads?: StoredHeadsMessage[]
  /** Set for a forwarded request. */
  readonly request?: ForwardRequest
}

/** A packet with its delivery callbacks. */
interface Sending extends Packet {
  readonly arrived: (at: Endpoint) => void
  /** Called if the packet will never arrive. */
  readonly lost: () => void
}

export type Verdict = 'pass' | 'drop' | 'hold'

/** How a network treats one packet. */
export interface Treatment {
  readonly lost: boolean
  /** Delay of a duplicate, or undefined for none. Only Raft frames are duplicated. */
  readonly copyAfterMs: number | undefined
  /** Whether the packet may overtake earlier ones on its link. */
  readonly overtakes: boolean
}

const NORMAL_DELIVERY: Treatment = { lost: false, copyAfterMs: undefined, overtakes: false }

/** A network endpoint: one boot of a node, or a client, which has no handlers. */
export interface Endpoint {
  readonly handlers: NodeHandlers | undefined
  readonly time: NodeTime
  /** The listen address, for a node. */
  readonly address: string
  /** The addresses that this endpoint has learned for other nodes. */
  readonly peers: ReadonlyMap<NodeId, Set<string>>
}

const CALL_TIMEOUT_MS = 5_000
/** Upper bound on node and client ids. */
export const NODES_MAX = 2 ** 16
/** Time until a stream that lost a packet breaks. */
const BREAK_MS = 1_000
/**
 * Bytes that the gRPC transport sends to a peer that does not read: its HTTP/2 window and frames.
 */
export const FORWARD_WINDOW_BYTES = 5 << 20

export class RigNetwork {
  /** Decides the fate of each packet as it is sent. */
  tap: (packet: Packet) => Verdict = () => 'pass'
  /** One-way latency of a packet. */
  latencyMs: (packet: Packet) => number = () => 1
  /** Loss, duplication and reordering of a packet in flight. */
  behavior: (packet: Packet) => Treatment = () => NORMAL_DELIVERY
  /** Called for every packet that arrives at a live node or client. */
  arriving: (packet: Packet) => void = () => undefined
  /** Time until peers notice that their streams to a downed node are broken. */
  noticeMs: (node: NodeId) => number = () => 1
  /** Bytes of forwarded requests that may be unread on one connection. */
  forwardWindowBytes = FORWARD_WINDOW_BYTES
  private readonly time: RigTime
  private readonly endpoints = new Map<NodeId, Endpoint>()
  private readonly cutLinks = new Set<number>()
  private readonly dialBlocks = new Map<number, DialBlock>()
  /** The connections of each node's latest boot. */
  private readonly dials = new Map<NodeId, RigDials>()
  /** Arrival time of the last packet on each link. */
  private readonly linkClearMs = new Map<number, number>()
  private held: Sending[] = []
  /** Packets to retransmit when their link is restored, oldest first. */
  private stalled: Sending[] = []
  private readonly breaks = new Set<{
    readonly nodes: readonly NodeId[]
    readonly run: () => void
  }>()

  constructor(time: RigTime) {
    this.time = time
  }

  /** Creates the transport for one boot of a node. */
  connect(
    self: NodeId,
    address: string,
    time: NodeTime,
    handlers: NodeHandlers,
    clockReading: () => Timestamp,
  ): Transport {
    const transport = new RigTransport(this, self, time, clockReading, handlers)
    this.dials.set(self, transport.dials)
    this.endpoints.set(self, { handlers, time, address, peers: transport.peers })
    return transport
  }

  /** Attaches a client to the network. */
  connectClient(self: NodeId, time: NodeTime): void {
    this.endpoints.set(self, { handlers: undefined, time, address: '', peers: new Map() })
  }

  /** Detaches a client. */
  clientDown(self: NodeId): void {
    this.endpoints.delete(self)
  }

  /** Takes the node off the network, which breaks the streams to it. */
  down(node: NodeId): void {
    this.endpoints.delete(node)
    const noticeMs = this.noticeMs(node)
    for (const broken of [...this.breaks]) {
      if (!broken.nodes.includes(node)) continue
      this.breaks.delete(broken)
      this.time.after(noticeMs, broken.run)
    }
    for (const { handlers, time } of this.endpoints.values()) {
      time.after(noticeMs, () => handlers?.peerLost(node))
    }
  }

  /** Cuts the links between `nodes` and all others, in both directions. */
  isolate(...nodes: NodeId[]): void {
    for (const [other] of this.endpoints) {
      if (nodes.includes(other)) continue
      for (const node of nodes) {
        this.cutLinks.add(linkBetween(node, other))
        this.cutLinks.add(linkBetween(other, node))
      }
    }
  }

  /** Cuts one link in one direction. */
  cut(from: NodeId, to: NodeId): void {
    this.cutLinks.add(linkBetween(from, to))
  }

  restore(from: NodeId, to: NodeId): void {
    this.cutLinks.delete(linkBetween(from, to))
    this.retransmit()
  }

  /** Like a stateful firewall: open connections stay, and the other direction is free. */
  blockDials(from: NodeId, to: NodeId, block: DialBlock): void {
    this.dialBlocks.set(linkBetween(from, to), block)
  }

  unblockDials(from: NodeId, to: NodeId): void {
    this.dialBlocks.delete(linkBetween(from, to))
  }

  dialBlockOf(from: NodeId, to: NodeId): DialBlock | undefined {
    return this.dialBlocks.get(linkBetween(from, to))
  }

  /** Closes the connections that `from` has dialed on demand. */
  closeConnections(from: NodeId, to: NodeId): void {
    this.dials.get(from)?.close(to)
  }

  heal(): void {
    this.dialBlocks.clear()
    this.cutLinks.clear()
    this.retransmit()
  }

  /** Packets that `tap` holds, oldest first. */
  get heldPackets(): readonly Packet[] {
    return this.held
  }

  /** Sends the held packets that `choose` selects. */
  release(choose: (packet: Packet) => boolean = () => true): void {
    const released = this.held.filter(choose)
    this.held = this.held.filter((packet) => !choose(packet))
    for (const packet of released) this.travel(packet)
  }

  /** A call from a process without a node id to whichever node listens at the address. */
  callAt<Response>(
    address: string,
    time: NodeTime,
    run: (handlers: NodeHandlers) => Promise<Response>,
  ): Promise<Response> {
    return new Promise((resolve, reject) => {
      const lost = (): void => reject(new RingKvError('NO_QUORUM', `no node listens at ${address}`))
      time.after(CALL_TIMEOUT_MS, lost)
      time.after(1, () => {
        const endpoint = this.nodeAt(address)?.endpoint
        if (endpoint === undefined) {
          lost()
          return
        }
        void run(handlersOf(endpoint)).then((response) => {
          if (endpoint.time.isAlive) time.after(1, () => resolve(response))
        })
      })
    })
  }

  nodeAt(address: string): { readonly node: NodeId; readonly endpoint: Endpoint } | undefined {
    for (const [node, endpoint] of this.endpoints) {
      if (endpoint.handlers !== undefined && endpoint.address === address) return { node, endpoint }
    }
    return undefined
  }

  // ---- for transports

  send(packet: Sending): void {
    switch (this.tap(packet)) {
      case 'pass':
        this.travel(packet)
        break
      case 'hold':
        this.held.push(packet)
        break
      case 'drop':
        packet.lost()
        break
    }
  }

  get clients(): NodeId[] {
    const all = [...this.endpoints]
    return all.filter(([, { handlers }]) => handlers === undefined).map(([id]) => id)
  }

  /** The running process of the node; undefined if it is down. */
  processOf(node: NodeId): NodeTime | undefined {
    return this.endpoints.get(node)?.time
  }

  isUp(node: NodeId): boolean {
    return this.endpoints.has(node)
  }

  isReachable(from: NodeId, to: NodeId): boolean {
    return this.finds(from, to) && !this.isCut({ from, to })
  }

  /**
   * Whether `to` is up and either node knows the other's address, which suffices to connect them.
   */
  finds(from: NodeId, to: NodeId): boolean {
    const [asking, asked] = [this.endpoints.get(from), this.endpoints.get(to)]
    if (asking?.handlers === undefined || asked?.handlers === undefined) return asked !== undefined
    const known = asking.peers.get(to)
    if (known?.has(asked.address) === true) return true
    const isFound = asked.peers.get(from)?.has(asking.address) === true
    if (isFound) known?.add(asked.address)
    return isFound
  }

  /** Calls `run` if one of the nodes goes down. Returns a function that unsubscribes. */
  onBreak(nodes: readonly NodeId[], run: () => void): () => void {
    const entry = { nodes, run }
    this.breaks.add(entry)
    return () => this.breaks.delete(entry)
  }

  private isCut({ from, to }: Pick<Packet, 'from' | 'to'>): boolean {
    return this.cutLinks.has(linkBetween(from, to))
  }

  private retransmit(): void {
    const { stalled } = this
    this.stalled = stalled.filter((packet) => this.isCut(packet))
    for (const packet of stalled) if (!this.isCut(packet)) this.travel(packet)
  }

  private travel(packet: Sending): void {
    const { lost, copyAfterMs, overtakes } = this.behavior(packet)
    if (lost) {
      packet.lost()
      return
    }
    const link = linkBetween(packet.from, packet.to)
    let arrivesMs = this.time.nowMs + this.latencyMs(packet)
    if (!overtakes) {
      arrivesMs = Math.max(arrivesMs, this.linkClearMs.get(link) ?? 0)
      this.linkClearMs.set(link, arrivesMs)
    }
    const arrive = (): void => this.arrive(packet)
    this.time.after(arrivesMs - this.time.nowMs, arrive)
    if (copyAfterMs !== undefined && packet.kind === 'raft') {
      this.time.after(arrivesMs + copyAfterMs - this.time.nowMs, arrive)
    }
  }

  /** The time by which all packets now in flight have arrived. */
  get clearMs(): number {
    return [...this.linkClearMs.values()].reduce((a, b) => Math.max(a, b), 0)
  }

  private arrive(packet: Sending): void {
    const { from, to, kind } = packet
    if ((kind === 'forward' || kind === 'forward-answer') && this.isCut(packet)) {
      this.stalled.push(packet)
      return
    }
    const endpoint = this.endpoints.get(to)
    if (endpoint === undefined || !this.isReachable(from, to)) {
      packet.lost()
      return
    }
    endpoint.time.arrive(() => {
      this.arriving(packet)
      packet.arrived(endpoint)
    })
  }
}

/** Messages for one peer, sent together at the end of the event loop turn. */
interface RaftFrame {
  readonly envelopes: RaftEnvelope[]
  readonly heartbeats: PeerHeartbeat[]
}

class RigTransport implements Transport {
  private readonly network: RigNetwork
  private readonly self: NodeId
  private readonly time: NodeTime
  private readonly clockReading: () => Timestamp
  private readonly handlers: NodeHandlers
  readonly dials: RigDials
  readonly peers = new Map<NodeId, Set<string>>()
  private outbox = new Map<NodeId, RaftFrame>()
  /** Waiting for the next frame to each peer. */
  private readonly storedHeads = new Map<NodeId, StoredHeadsMessage[]>()
  /** Keyed by the peer's process. */
  private readonly connections = new Map<NodeTime, RigForwardConnection>()

  constructor(
    network: RigNetwork,
    self: NodeId,
    time: NodeTime,
    clockReading: () => Timestamp,
    handlers: NodeHandlers,
  ) {
    this.network = network
    this.self = self
    this.time = time
    this.clockReading = clockReading
    this.handlers = handlers
    this.dials = new RigDials(time, {
      processOf: (peer) => network.processOf(peer),
      blockOf: (peer) => network.dialBlockOf(self, peer),
    })
  }

  keepConnected(nodes: ReadonlySet<NodeId>): void {
    this.dials.keep(nodes)
  }

  isOpen(node: NodeId, kind: ConnectionKind): boolean {
    return this.dials.isOpen(node, kind)
  }

  setPeer(node: NodeId, address: string): void {
    this.peers.set(node, new Set([...(this.peers.get(node) ?? []), address]))
  }

  sendRaft(to: NodeId, envelope: RaftEnvelope): void {
    this.frameTo(to).envelopes.push(envelope)
  }

  sendPeerHeartbeat(to: NodeId, heartbeat: PeerHeartbeat): void {
    this.frameTo(to).heartbeats.push(heartbeat)
  }

  sendStoredHeads(to: NodeId, message: StoredHeadsMessage): void {
    this.storedHeads.set(to, [...(this.storedHeads.get(to) ?? []), message])
  }

  forward(
    to: NodeId,
    request: ForwardRequest,
    done: (sendResponse: ForwardResponse) => void,
  ): void {
    const process = this.network.processOf(to)
    // A cut link does not fail the call: the connection looks healthy from this side.
    const block = this.network.finds(this.self, to) ? this.dials.use(to, 'forward') : 'refuse'
    if (process === undefined || block !== undefined) {
      const waitMs = block === 'drop' ? FIRST_DIAL_WAIT_MS : 0
      const fail = (): void =>
        done(localRejection('NO_QUORUM', `node ${to} is not connected`, false))
      const expires = request.timeoutMs < waitMs
      if (expires) this.time.after(request.timeoutMs, fail)
      this.time.after(waitMs, () => {
        this.handlers.dialFailed(to)
        if (!expires) fail()
      })
      return
    }
    const connection = this.connections.get(process) ?? this.connect(to, process)
    connection.forward(request, done)
  }

  async fetchSnapshot(from: NodeId, request: SnapshotRequest): Promise<SnapshotSource> {
    const block = this.network.dialBlockOf(this.self, from)
    if (block !== undefined) return this.failDial(from, block)
    const { header, chunks } = await this.unary(from, 'call', (handlers) =>
      handlers.snapshot(request),
    )
    return { header, chunks: this.chunksFrom(from, chunks) }
  }

  call<Name extends PeerCall>(to: NodeId, name: Name, ...[request]: Parameters<PeerCalls[Name]>) {
    const block = this.dials.use(to, 'call')
    if (block !== undefined) return this.failDial(to, block)
    if (this.network.processOf(to) === undefined) return this.failDial(to, 'refuse', false)
    return this.unary(to, 'call', (handlers) => {
      const response = handlers[name](request as never) as ResponseOf<Name>
      if (name === 'reports') assertEncodable(response as ClusterReports)
      return Promise.resolve(response)
    })
  }

  async exchangeContacts(address: string, contacts: Contacts): Promise<Contacts> {
    const node = this.network.nodeAt(address)?.node
    if (node === undefined) throw new RingKvError('NO_QUORUM', `no node listens at ${address}`)
    const block = this.network.dialBlockOf(this.self, node)
    if (block !== undefined) return this.failDial(node, block, false)
    // The node at that address identifies itself.
    this.setPeer(node, address)
    return this.unary(node, 'call', (handlers) =>
      Promise.resolve(handlers.exchangeContacts(contacts)),
    )
  }

  async probe(node: NodeId, address: string): Promise<void> {
    const found = this.network.nodeAt(address)?.node
    if (found === undefined) throw new RingKvError('NO_QUORUM', `no node listens at ${address}`)
    if (found !== node) throw new Error(`this is node ${found}, not node ${node}`)
    const block = this.network.dialBlockOf(this.self, node)
    if (block !== undefined) return this.failDial(node, block, false)
    this.setPeer(node, address)
    await this.unary(node, 'call', () => Promise.resolve())
  }

  watchMap(
    from: NodeId,
    since: number,
    onUpdate: (update: MapUpdate) => void,
    cancelled: AbortSignal,
  ): Promise<void> {
    const block = this.dials.use(from, 'call')
    if (block !== undefined) return this.failDial(from, block)
    return new Promise((_resolve, reject) => {
      const stop = new AbortController()
      const end = (): void => {
        stop.abort()
        // With the `signal` option instead, Node.js would leak the listener.
        cancelled.removeEventListener('abort', end)
        forgetBreak()
        reject(new RingKvError('NO_QUORUM', `the stream from node ${from} broke`))
      }
      const forgetBreak = this.network.onBreak([from, this.self], () => this.time.after(0, end))
      cancelled.addEventListener('abort', end)
      if (!this.network.isReachable(this.self, from)) {
        this.time.after(0, end)
        return
      }
      this.send(from, 'call', {
        arrived: (at) => {
          const take = (update: MapUpdate): void => {
            if (!stop.signal.aborted) onUpdate(update)
          }
          // A stream that loses a packet breaks.
          const broken = (): void => void this.time.after(BREAK_MS, end)
          const push = (update: MapUpdate): void =>
            this.sendResponse(at, from, 'map-update', () => take(update), broken)
          handlersOf(at).watchMap(since, push, stop.signal)
        },
        lost: () => void this.time.after(BREAK_MS, end),
      })
    })
  }

  close(): void {
    // Streams break when the network learns that the node is down.
  }

  /** @param isReported false for a dead node, and for an address that may not be that of a peer */
  private failDial(to: NodeId, block: DialBlock, isReported = true): Promise<never> {
    return new Promise((_resolve, reject) => {
      this.time.after(block === 'drop' ? CALL_TIMEOUT_MS : 0, () => {
        if (isReported) this.handlers.dialFailed(to)
        const message = `node ${to} does not respond`
        reject(block === 'drop' ? new RingKvError('NO_QUORUM', message) : new CallNotSent(message))
      })
    })
  }

  private connect(to: NodeId, process: NodeTime): RigForwardConnection {
    const connection = new RigForwardConnection(to, this.time, {
      windowBytes: () => this.network.forwardWindowBytes,
      send: (request, consumed, responded) =>
        this.send(to, 'forward', {
          request,
          lost: consumed,
          arrived: (at) => {
            // A connection does not outlive the process that accepted it.
            if (at.time !== process) return
            consumed()
            handlersOf(at).forward(this.self, request, (sendResponse) => {
              this.sendResponse(at, to, 'forward-answer', () => responded(sendResponse))
            })
          },
        }),
    })
    this.connections.set(process, connection)
    this.network.onBreak([to], () => {
      this.connections.delete(process)
      this.time.after(0, () => connection.close())
    })
    return connection
  }

  private frameTo(to: NodeId): RaftFrame {
    if (this.outbox.size === 0) this.time.afterTurn(() => this.sendFrames())
    let frame = this.outbox.get(to)
    if (frame === undefined) {
      frame = { envelopes: [], heartbeats: [] }
      this.outbox.set(to, frame)
    }
    return frame
  }

  private sendFrames(): void {
    const frames = this.outbox
    this.outbox = new Map()
    for (const [to, { envelopes, heartbeats }] of frames) {
      const reading = this.clockReading()
      const storedHeads = this.storedHeads.get(to) ?? []
      this.storedHeads.delete(to)
      this.send(to, 'raft', {
        envelopes,
        heartbeats,
        storedHeads,
        arrived: (at) => {
          const handlers = handlersOf(at)
          handlers.clockReading(reading)
          if (envelopes.length > 0) handlers.raft(this.self, envelopes)
          for (const message of storedHeads) handlers.storedHeads(message)
          for (const heartbeat of heartbeats) handlers.peerHeartbeat(this.self, heartbeat)
        },
      })
    }
  }

  private async *chunksFrom(
    from: NodeId,
    chunks: AsyncIterable<Uint8Array>,
  ): AsyncGenerator<Uint8Array> {
    const iterator = chunks[Symbol.asyncIterator]()
    const leave = (): void => void iterator.return?.()
    const forgetBreak = this.network.onBreak([this.self], leave)
    try {
      for (;;) {
        const next = await this.unary(from, 'snapshot-chunk', () => iterator.next())
        if (next.done === true) return
        yield next.value
      }
    } finally {
      forgetBreak()
      leave()
    }
  }

  /** A unary call. Rejects if the request or the response is lost. */
  private unary<Response>(
    to: NodeId,
    kind: PacketKind,
    run: (handlers: NodeHandlers) => Promise<Response>,
  ): Promise<Response> {
    return new Promise((resolve, reject) => {
      const lost = (): void => {
        forgetBreak()
        reject(new RingKvError('NO_QUORUM', `node ${to} does not respond`))
      }
      const forgetBreak = this.network.onBreak([to], () => this.time.after(0, lost))
      const timer = this.time.after(CALL_TIMEOUT_MS, lost)
      const settle = (at: Endpoint, finish: () => void): void =>
        this.sendResponse(at, to, 'answer', () => {
          timer.cancel()
          forgetBreak()
          finish()
        })
      if (!this.network.isReachable(this.self, to)) {
        this.time.after(0, lost)
        return
      }
      this.send(to, kind, {
        arrived: (at) => {
          run(handlersOf(at)).then(
            (sendResponse) => settle(at, () => resolve(sendResponse)),
            (error: unknown) =>
              settle(at, () => reject(error instanceof Error ? error : new Error(String(error)))),
          )
        },
      })
    })
  }

  private send(
    to: NodeId,
    kind: PacketKind,
    packet: Pick<Sending, 'arrived'> & Partial<Sending>,
  ): void {
    // A process that died during a turn sends nothing more.
    if (!this.time.isAlive) return
    // As on a cut wire, only a timeout detects the loss.
    this.network.send({
      from: this.self,
      to,
      kind,
      envelopes: [],
      lost: () => undefined,
      ...packet,
    })
  }

  /** Sends a response from the boot of `to` that received the request. */
  private sendResponse(
    at: Endpoint,
    to: NodeId,
    kind: PacketKind,
    arrived: () => void,
    lost: () => void = () => undefined,
  ): void {
    if (!at.time.isAlive) return
    this.network.send({
      from: to,
      to: this.self,
      kind,
      envelopes: [],
      arrived: ({ time }) => {
        // Do not deliver to a later boot of this node.
        if (time === this.time) arrived()
      },
      lost,
    })
  }
}

/** The rig passes messages as objects, which would hide a figure that the wire cannot carry. */
function assertEncodable(reports: ClusterReports): void {
  const { method, response } = PEER_RPCS.reports
  method.responseSerialize(response[0](reports))
}

function handlersOf({ handlers }: Endpoint): NodeHandlers {
  assert(handlers !== undefined, 'a client serves no requests')
  return handlers
}

/** A unique number for a directed link. */
export function linkBetween(from: NodeId, to: NodeId): number {
  return from * NODES_MAX + to
}
