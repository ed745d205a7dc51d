/**
 * A network between nodes in one process, behind the interface that gRPC implements in production
 * (net/peer/transport.ts). Every packet can be watched, held, dropped or delayed by `tap`; links
 * can be cut and nodes go down. Packets of one link keep their order and arrive after `latencyMs`,
 * as on a stream, unless `behaviour` says otherwise. A cut link delays forwarded requests and their
 * responses until it is mended, as TCP does (rig-forward.ts); it loses all other packets.
 */
import assert from 'node:assert/strict'
import type { Contacts } from '../../../src/base/contacts.ts'
import { RingKvError } from '../../../src/base/errors.ts'
import type { NodeId, ShardId, Timestamp } from '../../../src/base/ids.ts'
import { localRefusal } from '../../../src/net/peer/forward-codec.ts'
import type {
  ForwardAnswer,
  ForwardRequest,
  MapUpdate,
  MembersRequest,
  NodeBeat,
  NodeHandlers,
  RaftEnvelope,
  SnapshotRequest,
  SnapshotSource,
  Transport,
} from '../../../src/net/peer/transport.ts'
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

/** What travels. */
export interface Packet {
  readonly from: NodeId
  readonly to: NodeId
  readonly kind: PacketKind
  /** Of a Raft frame; empty otherwise. */
  readonly envelopes: readonly RaftEnvelope[]
  /** Of a Raft frame. */
  readonly beats?: readonly NodeBeat[]
  /** Of a forwarded request. */
  readonly request?: ForwardRequest
}

/** A packet, and what becomes of it. */
interface Sending extends Packet {
  readonly arrived: (at: Endpoint) => void
  /** It did not arrive, and never will. */
  readonly lost: () => void
}

export type Verdict = 'pass' | 'drop' | 'hold'

/** How a network treats one packet. */
export interface Treatment {
  readonly lost: boolean
  /**
   * A second copy arrives so much later; undefined = there is none. Only Raft frames are ever
   * doubled.
   */
  readonly copyAfterMs: number | undefined
  /** It may overtake others of its link. */
  readonly overtakes: boolean
}

const AS_IT_SHOULD: Treatment = { lost: false, copyAfterMs: undefined, overtakes: false }

/** What can be reached: a node in one of its lives, or a client, which has no handlers. */
export interface Endpoint {
  readonly handlers: NodeHandlers | undefined
  readonly time: NodeTime
  /** Of a node. */
  readonly address: string
  /** Where other nodes were said to be. */
  readonly peers: ReadonlyMap<NodeId, Set<string>>
}

const CALL_TIMEOUT_MS = 5_000
/** Ids of nodes and clients are below. */
const NODES_MAX = 2 ** 16
/** When a stream that lost a piece is given up. */
const BREAK_MS = 1_000
/** What the gRPC transport hands to a peer that does not read: its HTTP/2 window and frames. */
export const FORWARD_WINDOW_BYTES = 5 << 20

export class RigNetwork {
  /** Decides about each packet as it is sent. */
  tap: (packet: Packet) => Verdict = () => 'pass'
  /** Milliseconds on the way. */
  latencyMs: (packet: Packet) => number = () => 1
  /** What else happens to a packet that is on its way. */
  behaviour: (packet: Packet) => Treatment = () => AS_IT_SHOULD
  /** Told of every packet that arrives at a living node or client. */
  arriving: (packet: Packet) => void = () => undefined
  /** How long others believe in the streams to a node that went down, milliseconds. */
  noticeMs: (node: NodeId) => number = () => 1
  /** Bytes of forwarded requests that may be unread on one connection. */
  forwardWindowBytes = FORWARD_WINDOW_BYTES
  private readonly time: RigTime
  private readonly endpoints = new Map<NodeId, Endpoint>()
  private readonly cutLinks = new Set<number>()
  /** When the last packet of a link arrives. */
  private readonly linkClearMs = new Map<number, number>()
  private held: Sending[] = []
  /** Packets that are retransmitted when their link is mended, oldest first. */
  private stalled: Sending[] = []
  private readonly breaks = new Set<{
    readonly nodes: readonly NodeId[]
    readonly run: () => void
  }>()

  constructor(time: RigTime) {
    this.time = time
  }

  /** The node's door to the others, for one of its lives. */
  connect(
    self: NodeId,
    address: string,
    time: NodeTime,
    handlers: NodeHandlers,
    clockReading: () => Timestamp,
  ): Transport {
    const transport = new RigTransport(this, self, time, clockReading)
    this.endpoints.set(self, { handlers, time, address, peers: transport.peers })
    return transport
  }

  /** A client joins. */
  connectClient(self: NodeId, time: NodeTime): void {
    this.endpoints.set(self, { handlers: undefined, time, address: '', peers: new Map() })
  }

  /** A client is gone. */
  clientDown(self: NodeId): void {
    this.endpoints.delete(self)
  }

  /** The node is gone: streams to it break. */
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

  mend(from: NodeId, to: NodeId): void {
    this.cutLinks.delete(linkBetween(from, to))
    this.retransmit()
  }

  heal(): void {
    this.cutLinks.clear()
    this.retransmit()
  }

  /** Packets that `tap` holds, oldest first. */
  get heldPackets(): readonly Packet[] {
    return this.held
  }

  /** Sends held packets on their way, those that are chosen. */
  release(choose: (packet: Packet) => boolean = () => true): void {
    const released = this.held.filter(choose)
    this.held = this.held.filter((packet) => !choose(packet))
    for (const packet of released) this.travel(packet)
  }

  /** A call of a process that is no node yet, to whichever node is at the address. */
  callAt<Answer>(
    address: string,
    time: NodeTime,
    run: (handlers: NodeHandlers) => Promise<Answer>,
  ): Promise<Answer> {
    return new Promise((resolve, reject) => {
      const lost = (): void => reject(new RingKvError('NO_QUORUM', `nobody answers at ${address}`))
      time.after(CALL_TIMEOUT_MS, lost)
      time.after(1, () => {
        const endpoint = this.nodeAt(address)?.endpoint
        if (endpoint === undefined) {
          lost()
          return
        }
        void run(handlersOf(endpoint)).then((answer) => {
          if (endpoint.time.isAlive) time.after(1, () => resolve(answer))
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

  reaches(from: NodeId, to: NodeId): boolean {
    return this.finds(from, to) && !this.isCut({ from, to })
  }

  /** Whether `to` is up and one of the two knows where the other is: it then says where it is. */
  finds(from: NodeId, to: NodeId): boolean {
    const [asking, asked] = [this.endpoints.get(from), this.endpoints.get(to)]
    if (asking?.handlers === undefined || asked?.handlers === undefined) return asked !== undefined
    const known = asking.peers.get(to)
    if (known?.has(asked.address) === true) return true
    const isFound = asked.peers.get(from)?.has(asking.address) === true
    if (isFound) known?.add(asked.address)
    return isFound
  }

  /** Calls `run` if one of the nodes goes down; returns how to stop that. */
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
    const { lost, copyAfterMs, overtakes } = this.behaviour(packet)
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

  /** When the packets that are under way on all links have arrived. */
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
    if (endpoint === undefined || !this.reaches(from, to)) {
      packet.lost()
      return
    }
    endpoint.time.arrive(() => {
      this.arriving(packet)
      packet.arrived(endpoint)
    })
  }
}

/** Leaves at the end of the turn. */
interface RaftFrame {
  readonly envelopes: RaftEnvelope[]
  readonly beats: NodeBeat[]
}

class RigTransport implements Transport {
  private readonly network: RigNetwork
  private readonly self: NodeId
  private readonly time: NodeTime
  private readonly clockReading: () => Timestamp
  readonly peers = new Map<NodeId, Set<string>>()
  private outbox = new Map<NodeId, RaftFrame>()
  /** By the process at the other end. */
  private readonly connections = new Map<NodeTime, RigForwardConnection>()

  constructor(network: RigNetwork, self: NodeId, time: NodeTime, clockReading: () => Timestamp) {
    this.network = network
    this.self = self
    this.time = time
    this.clockReading = clockReading
  }

  setPeer(node: NodeId, address: string): void {
    this.peers.set(node, new Set([...(this.peers.get(node) ?? []), address]))
  }

  sendRaft(to: NodeId, envelope: RaftEnvelope): void {
    this.frameTo(to).envelopes.push(envelope)
  }

  sendBeat(to: NodeId, beat: NodeBeat): void {
    this.frameTo(to).beats.push(beat)
  }

  forward(to: NodeId, request: ForwardRequest, done: (answer: ForwardAnswer) => void): void {
    const process = this.network.processOf(to)
    // A cut link is no reason to refuse: the connection looks healthy from here.
    if (process === undefined || !this.network.finds(this.self, to)) {
      this.time.after(0, () =>
        done(localRefusal('NO_QUORUM', `node ${to} is not connected`, false)),
      )
      return
    }
    const connection = this.connections.get(process) ?? this.connect(to, process)
    connection.forward(request, done)
  }

  async fetchSnapshot(from: NodeId, request: SnapshotRequest): Promise<SnapshotSource> {
    const { header, chunks } = await this.call(from, 'call', (handlers) =>
      handlers.snapshot(request),
    )
    return { header, chunks: this.chunksFrom(from, chunks) }
  }

  heartbeat(to: NodeId, heartbeat: Parameters<NodeHandlers['heartbeat']>[0]) {
    return this.call(to, 'call', (handlers) => Promise.resolve(handlers.heartbeat(heartbeat)))
  }

  changeMembers(to: NodeId, request: MembersRequest) {
    return this.call(to, 'call', (handlers) => Promise.resolve(handlers.changeMembers(request)))
  }

  async meet(address: string, contacts: Contacts): Promise<Contacts> {
    const node = this.network.nodeAt(address)?.node
    if (node === undefined) throw new RingKvError('NO_QUORUM', `nobody answers at ${address}`)
    // Whoever answers there says who it is.
    this.setPeer(node, address)
    return this.call(node, 'call', (handlers) => Promise.resolve(handlers.meet(contacts)))
  }

  async probe(node: NodeId, address: string): Promise<void> {
    const found = this.network.nodeAt(address)?.node
    if (found === undefined) throw new RingKvError('NO_QUORUM', `nobody answers at ${address}`)
    if (found !== node) throw new Error(`this is node ${found}, not node ${node}`)
    this.setPeer(node, address)
    await this.call(node, 'call', () => Promise.resolve())
  }

  reports(to: NodeId) {
    return this.call(to, 'call', (handlers) => Promise.resolve(handlers.reports()))
  }

  work(to: NodeId) {
    return this.call(to, 'call', (handlers) => Promise.resolve(handlers.work()))
  }

  digest(to: NodeId, request: Parameters<NodeHandlers['digest']>[0]) {
    return this.call(to, 'call', (handlers) => Promise.resolve(handlers.digest(request)))
  }

  checkReplicas(to: NodeId, request: Parameters<NodeHandlers['checkReplicas']>[0]) {
    return this.call(to, 'call', (handlers) => Promise.resolve(handlers.checkReplicas(request)))
  }

  survivor(to: NodeId, shard: ShardId) {
    return this.call(to, 'call', (handlers) => Promise.resolve(handlers.survivor(shard)))
  }

  proposePlacement(to: NodeId, command: Uint8Array) {
    return this.call(to, 'call', (handlers) => handlers.proposePlacement(command))
  }

  watchMap(
    from: NodeId,
    since: number,
    onUpdate: (update: MapUpdate) => void,
    cancelled: AbortSignal,
  ): Promise<void> {
    return new Promise((_resolve, reject) => {
      const stop = new AbortController()
      const end = (): void => {
        stop.abort()
        // With the option `signal` instead, Node.js keeps the listener for ever.
        cancelled.removeEventListener('abort', end)
        forgetBreak()
        reject(new RingKvError('NO_QUORUM', `the stream from node ${from} broke`))
      }
      const forgetBreak = this.network.onBreak([from, this.self], () => this.time.after(0, end))
      cancelled.addEventListener('abort', end)
      if (!this.network.reaches(this.self, from)) {
        this.time.after(0, end)
        return
      }
      this.send(from, 'call', {
        arrived: (at) => {
          const take = (update: MapUpdate): void => {
            if (!stop.signal.aborted) onUpdate(update)
          }
          // A stream that loses a piece breaks.
          const broken = (): void => void this.time.after(BREAK_MS, end)
          const push = (update: MapUpdate): void =>
            this.answer(at, from, 'map-update', () => take(update), broken)
          handlersOf(at).watchMap(since, push, stop.signal)
        },
        lost: () => void this.time.after(BREAK_MS, end),
      })
    })
  }

  close(): void {
    // Streams break when the network hears that the node is down.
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
            handlersOf(at).forward(this.self, request, (answer) => {
              this.answer(at, to, 'forward-answer', () => responded(answer))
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
      frame = { envelopes: [], beats: [] }
      this.outbox.set(to, frame)
    }
    return frame
  }

  private sendFrames(): void {
    const frames = this.outbox
    this.outbox = new Map()
    for (const [to, { envelopes, beats }] of frames) {
      const reading = this.clockReading()
      this.send(to, 'raft', {
        envelopes,
        beats,
        arrived: (at) => {
          const handlers = handlersOf(at)
          handlers.clockReading(reading)
          if (envelopes.length > 0) handlers.raft(this.self, envelopes)
          for (const beat of beats) handlers.beat(this.self, beat)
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
        const next = await this.call(from, 'snapshot-chunk', () => iterator.next())
        if (next.done === true) return
        yield next.value
      }
    } finally {
      forgetBreak()
      leave()
    }
  }

  /** One request and its answer. Rejects when either is lost. */
  private call<Answer>(
    to: NodeId,
    kind: PacketKind,
    run: (handlers: NodeHandlers) => Promise<Answer>,
  ): Promise<Answer> {
    return new Promise((resolve, reject) => {
      const lost = (): void => {
        forgetBreak()
        reject(new RingKvError('NO_QUORUM', `node ${to} does not answer`))
      }
      const forgetBreak = this.network.onBreak([to], () => this.time.after(0, lost))
      const timer = this.time.after(CALL_TIMEOUT_MS, lost)
      const settle = (at: Endpoint, finish: () => void): void =>
        this.answer(at, to, 'answer', () => {
          timer.cancel()
          forgetBreak()
          finish()
        })
      if (!this.network.reaches(this.self, to)) {
        this.time.after(0, lost)
        return
      }
      this.send(to, kind, {
        arrived: (at) => {
          run(handlersOf(at)).then(
            (answer) => settle(at, () => resolve(answer)),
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
    // A process that died in the middle of a turn says nothing more.
    if (!this.time.isAlive) return
    // Only a timer notices what is lost, as on a cut wire.
    this.network.send({
      from: this.self,
      to,
      kind,
      envelopes: [],
      lost: () => undefined,
      ...packet,
    })
  }

  /** Something comes back from `to`, in the life in which it was asked. */
  private answer(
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
        // Not for a later life of this node.
        if (time === this.time) arrived()
      },
      lost,
    })
  }
}

function handlersOf({ handlers }: Endpoint): NodeHandlers {
  assert(handlers !== undefined, 'a client serves nobody')
  return handlers
}

/** One number for a link in one direction. */
export function linkBetween(from: NodeId, to: NodeId): number {
  return from * NODES_MAX + to
}
