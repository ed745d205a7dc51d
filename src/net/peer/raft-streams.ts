/**
 * The two ends of a stream of Raft frames (raft-links.ts). Whenever the queue for a slow peer is
 * full, messages are dropped and counted. Raft tolerates message loss, and an unbounded queue would
 * only deliver stale messages.
 */
import type { Writable } from 'node:stream'
import type { ClientReadableStream } from '@grpc/grpc-js'
import { replicaId, shardId, timestamp, type NodeId } from '../../base/ids.ts'
import { dial } from '../grpc/channel.ts'
import type { Connection } from '../grpc/connection.ts'
import { FrameQueue } from '../grpc/frame-queue.ts'
import { DialFailures } from './dial-failures.ts'
import type { ForwardClientOptions } from './forward-client.ts'
import type { PeerAddresses } from './peer-addresses.ts'
import { encodeMessage, wire } from '../wire/protobuf.ts'
import { decodePeerHeartbeat, encodePeerHeartbeat } from './peer-heartbeat-codec.ts'
import { decodeRaft, encodeRaft } from './raft-codec.ts'
import { Redialer } from './redialer.ts'
import { RAFT_SERVICE } from '../grpc/services.ts'
import type { PeerHeartbeat, NodeHandlers, RaftEnvelope, StoredHeadsMessage } from './transport.ts'

/**
 * A frame is closed at this many bytes: large enough for throughput, small enough not to delay
 * heartbeats.
 */
const FRAME_BYTES = 1 << 20
/** Maximum queued bytes per peer; beyond it new messages are dropped. */
const UNSENT_BYTES_MAX = 32 << 20
/** Entries are dropped sooner, or a backlog of them would stop heartbeats and cause elections. */
const ENTRIES_UNSENT_BYTES_MAX = 24 << 20
/** Queued bytes beyond which stored heads are dropped, to leave a slow link to the log. */
const STORED_HEADS_UNSENT_BYTES_MAX = 1 << 20
/** The HTTP/2 receive window, in bytes. */
export const WINDOW_BYTES = 4 << 20

const FRAME_MESSAGES = 1
const FRAME_CLOCK = 2
const FRAME_BOOT_ID = 3
const FRAME_HEARTBEATS = 4
const FRAME_STORED_HEADS = 5

export interface RaftStreamOptions extends ForwardClientOptions {
  readonly bootId: string
  /** This node's advertised address; empty = not set. */
  readonly address: string
}

interface ListenerPolicy {
  /** Asked at each dial. */
  readonly wantsExchange: () => boolean
  /** Whether the peer's exchange makes the own stream unnecessary. */
  readonly mayBePassive: () => boolean
}

/** Sends this node's Raft messages and peer heartbeats to one peer. */
export class RaftSender {
  private readonly call: Writable
  private readonly queue: FrameQueue

  constructor(call: Writable, options: RaftStreamOptions) {
    this.call = call
    let first = true
    this.queue = new FrameQueue(call, {
      scheduler: options.scheduler,
      frameBytes: FRAME_BYTES,
      bytesInFlight: WINDOW_BYTES,
      finish: (frame) => {
        frame.addUint64(FRAME_CLOCK, options.clockReading())
        if (first) frame.addString(FRAME_BOOT_ID, options.bootId)
        first = false
      },
    })
    // The first frame carries the boot id, so send it even if there is no message yet.
    this.queue.addEmptyFrame()
  }

  /** Whether the message was queued; false = dropped. */
  send(envelope: RaftEnvelope): boolean {
    const limit = envelope.message.entries.length > 0 ? ENTRIES_UNSENT_BYTES_MAX : UNSENT_BYTES_MAX
    if (this.queue.unsentBytes >= limit) return false
    this.queue.add(FRAME_MESSAGES, wire.RaftMessage, encodeRaft(envelope))
    return true
  }

  /**
   * As `send`, but flushes at once. A frame that is flushed at the end of an event-loop turn
   * reaches the socket only in the next one, which on a busy node can be too late for a heartbeat.
   */
  sendPeerHeartbeat(heartbeat: PeerHeartbeat): boolean {
    if (this.queue.unsentBytes >= UNSENT_BYTES_MAX) return false
    this.queue.add(FRAME_HEARTBEATS, wire.RaftBeat, encodePeerHeartbeat(heartbeat))
    this.queue.flush()
    return true
  }

  /**
   * A follower learns from a later message that the entry is committed, so the heads are in time if
   * they wait for the next frame.
   */
  sendStoredHeads(message: StoredHeadsMessage): void {
    if (this.queue.unsentBytes >= STORED_HEADS_UNSENT_BYTES_MAX) return
    this.queue.piggyback(FRAME_STORED_HEADS, wire.StoredHeads, message)
  }

  end(): void {
    this.queue.stop()
    this.call.end()
  }
}

/**
 * Receives one peer's Raft stream and redials it when it breaks. This also determines at which
 * address the peer responds.
 */
export class RaftListener {
  readonly failures: DialFailures
  readonly redialer: Redialer<ClientReadableStream<Buffer>>
  /** Set while the stream is an exchange, and up. */
  sender: RaftSender | undefined
  private readonly peer: NodeId
  private readonly addresses: PeerAddresses
  private readonly options: RaftStreamOptions
  private readonly handlers: NodeHandlers
  private readonly policy: ListenerPolicy
  /** The last known boot id of the peer; empty = none. */
  private bootId = ''
  /** While it is passive, the peer's frames arrive on the peer's exchange. */
  private state: 'dialing' | 'connected' | 'passive' = 'dialing'

  constructor(
    peer: NodeId,
    addresses: PeerAddresses,
    options: RaftStreamOptions,
    handlers: NodeHandlers,
    policy: ListenerPolicy,
  ) {
    this.peer = peer
    this.addresses = addresses
    this.options = options
    this.handlers = handlers
    this.policy = policy
    this.failures = new DialFailures(peer, options.clock, options.log)
    this.redialer = new Redialer({
      scheduler: options.scheduler,
      dial: () => dial(addresses.current, options.credentials, WINDOW_BYTES),
      open: (client) => this.open(client, policy.wantsExchange()),
      up: (call) => this.connected(call),
      data: (_call, frame) => this.received(wire.RaftFrame.decode(frame)),
      down: (reason, wasUp) => {
        if (wasUp) this.lost(reason)
        else {
          this.failures.failed(addresses.current, reason)
          addresses.lost()
        }
      },
    })
  }

  get isUp(): boolean {
    return this.state !== 'dialing'
  }

  /** Call when the policy's `mayBePassive` may have changed. */
  updatePassive(): void {
    const isAllowed = this.policy.mayBePassive()
    if (isAllowed && this.state === 'connected') {
      this.state = 'passive'
      this.stop()
    } else if (!isAllowed && this.state === 'passive') {
      this.state = 'dialing'
      this.redialer.start()
    }
  }

  /**
   * Call when the peer has dialed an exchange. An own stream to its previous process may still seem
   * open, and must not confirm that address.
   */
  exchangeOpened(bootId: string): void {
    if (this.state !== 'connected' || this.bootId === '' || bootId === this.bootId) return
    this.redialer.stop()
    this.lost('the peer has restarted')
    this.redialer.start()
  }

  /** Call when a stream that the peer has dialed ends. */
  exchangeEnded(): void {
    if (this.state !== 'passive') return
    this.lost('the peer has closed its stream')
    this.redialer.start()
  }

  stop(): void {
    this.redialer.stop()
    this.endSender()
  }

  /**
   * Records the peer's boot id, which may arrive on a stream in either direction. A new id means
   * that the previous process has died.
   */
  recordBootId(bootId: string): void {
    if (bootId === '' || bootId === this.bootId) return
    const restarted = this.bootId !== ''
    this.bootId = bootId
    if (restarted) this.handlers.peerLost(this.peer)
  }

  received(frame: wire.RaftFrame): void {
    this.recordBootId(frame.bootId)
    if (frame.clock !== 0) this.handlers.clockReading(timestamp(frame.clock))
    if (frame.messages.length > 0) this.handlers.raft(this.peer, frame.messages.map(decodeRaft))
    for (const { shard, to, index, term, heads } of frame.storedHeads) {
      this.handlers.storedHeads({
        shard: shardId(shard ?? 0),
        to: replicaId(to ?? 0),
        index: index ?? 0,
        term: term ?? 0,
        heads: heads ?? new Uint8Array(0),
      })
    }
    for (const heartbeat of frame.beats)
      this.handlers.peerHeartbeat(this.peer, decodePeerHeartbeat(heartbeat))
  }

  private open(client: Connection, isExchange: boolean): ClientReadableStream<Buffer> {
    const { clusterId, node, bootId, address } = this.options
    const hello = new wire.RaftHello({ clusterId, node, bootId, to: this.peer, address })
    if (!isExchange) return client.serverStream(RAFT_SERVICE.Listen, hello)
    const call = client.duplex(RAFT_SERVICE.Exchange)
    call.write(encodeMessage(wire.RaftFrame, { hello }))
    return call
  }

  private connected(call: ClientReadableStream<Buffer> | Writable): void {
    this.state = 'connected'
    if ('write' in call) this.sender = new RaftSender(call, this.options)
    this.addresses.reached()
    this.failures.succeeded(this.addresses.current)
    this.options.log({ kind: 'peer-connected', node: this.peer, stream: 'raft' })
    this.updatePassive()
  }

  private lost(reason: string): void {
    this.state = 'dialing'
    this.endSender()
    this.addresses.lost()
    this.options.log({ kind: 'peer-disconnected', node: this.peer, stream: 'raft', reason })
    this.handlers.peerLost(this.peer)
  }

  private endSender(): void {
    this.sender?.end()
    this.sender = undefined
  }
}
