/**
 * The streams of Raft messages and heartbeats between this node and its peers. There is one stream
 * per direction. The receiver dials and messages flow as responses, because in grpc-js only a
 * client can give one stream a fixed, large window. A node can therefore send to a peer only after
 * the peer's call has arrived.
 *
 * Peers that share no shard exchange only heartbeats, and most of what they cost is their
 * connections. In a larger cluster, the one with the lower id therefore dials a bidirectional
 * stream, an _exchange_. The other closes its own stream for as long as that is open, and they
 * share no shard.
 */
import { Metadata, type ServerDuplexStream, type ServerWritableStream } from '@grpc/grpc-js'
import { nodeId, type NodeId } from '../../base/ids.ts'
import { useDirectServerFrames } from '../grpc/direct-frames.ts'
import { wire } from '../wire/protobuf.ts'
import type { PeerAddresses } from './peer-addresses.ts'
import { readFrame } from './peer-frames.ts'
import { rejectMisdirected } from './peer-identity.ts'
import { RaftListener, RaftSender, WINDOW_BYTES, type RaftStreamOptions } from './raft-streams.ts'
import type { NodeHandlers } from './transport.ts'

/** With fewer peers, most share a shard, and the others cost little. */
export const EXCHANGE_PEERS_MIN = 8

export type ListenCall = ServerWritableStream<wire.RaftHello, Buffer>
export type ExchangeCall = ServerDuplexStream<Buffer, Buffer>

/** A stream that a peer has dialed. */
interface Accepted {
  readonly sender: RaftSender
  readonly isExchange: boolean
}

export class RaftLinks {
  private readonly options: RaftStreamOptions
  private readonly handlers: NodeHandlers
  private readonly onAddress: (peer: NodeId, address: string) => void
  private readonly listeners = new Map<NodeId, RaftListener>()
  private readonly accepted = new Map<NodeId, Accepted>()
  /** The peers whose exchange makes the own stream unnecessary. */
  private readonly passive = new Set<NodeId>()
  private neighbors: ReadonlySet<NodeId> = new Set()

  /** @param onAddress is called when a known peer has stated its address */
  constructor(
    options: RaftStreamOptions,
    handlers: NodeHandlers,
    onAddress: RaftLinks['onAddress'],
  ) {
    this.options = options
    this.handlers = handlers
    this.onAddress = onAddress
  }

  get dialedCount(): number {
    return this.listeners.size - this.passive.size
  }

  /** Dials a new peer. */
  add(peer: NodeId, addresses: PeerAddresses): RaftListener {
    const { options, listeners } = this
    const listener = new RaftListener(peer, addresses, options, this.handlers, {
      wantsExchange: () => options.node < peer && listeners.size >= EXCHANGE_PEERS_MIN,
      mayBePassive: () => this.passive.has(peer),
    })
    listeners.set(peer, listener)
    listener.redialer.start()
    this.update(peer)
    return listener
  }

  /** Names the peers that share a shard with this node. */
  setNeighbors(neighbors: ReadonlySet<NodeId>): void {
    const before = this.neighbors
    this.neighbors = neighbors
    for (const peer of [...before, ...neighbors]) this.update(peer)
  }

  /** Undefined while there is no stream to the peer. */
  senderTo(peer: NodeId): RaftSender | undefined {
    return this.accepted.get(peer)?.sender ?? this.listeners.get(peer)?.sender
  }

  listen(call: ListenCall): void {
    useDirectServerFrames(call, WINDOW_BYTES)
    this.accept(call.request, call, false)
  }

  exchange(call: ExchangeCall): void {
    const { options } = this
    let peer: NodeId | undefined
    const receive = (bytes: Buffer): void => {
      const frame = wire.RaftFrame.decode(bytes)
      if (peer !== undefined) {
        this.listeners.get(peer)?.received(frame)
        return
      }
      const hello = new wire.RaftHello(frame.hello ?? {})
      const rejection = rejectMisdirected(options, hello, call.getPeer(), options.log)
      if (rejection === undefined) peer = this.accept(hello, call, true)
      else call.emit('error', rejection)
    }
    useDirectServerFrames(call, WINDOW_BYTES)
    call.on('data', (bytes: Buffer) => {
      if (!call.writableEnded) readFrame(call, options.log, 'RaftFrame', bytes, receive)
    })
    // A caller that sends no more would be taken for dead, but still be listened to here.
    call.on('end', () => call.emit('error', new Error('the caller has ended its frames')))
  }

  close(): void {
    for (const listener of this.listeners.values()) listener.stop()
    for (const { sender } of this.accepted.values()) sender.end()
    this.listeners.clear()
    this.accepted.clear()
    this.passive.clear()
  }

  private accept(
    hello: wire.RaftHello,
    call: ListenCall | ExchangeCall,
    isExchange: boolean,
  ): NodeId {
    const peer = nodeId(hello.node)
    this.end(peer)
    if (isExchange) this.listeners.get(peer)?.exchangeOpened(hello.bootId)
    this.listeners.get(peer)?.recordBootId(hello.bootId)
    // A node that restarts at a new address announces it directly: without its vote, placement may
    // lack the quorum to record the address.
    if (hello.address !== '' && this.listeners.has(peer)) this.onAddress(peer, hello.address)
    call.sendMetadata(new Metadata())
    const accepted = { sender: new RaftSender(call, this.options), isExchange }
    this.accepted.set(peer, accepted)
    const gone = (): void => {
      if (this.accepted.get(peer) === accepted) this.end(peer)
    }
    call.on('cancelled', gone)
    call.on('error', gone)
    this.update(peer)
    return peer
  }

  private end(peer: NodeId): void {
    this.accepted.get(peer)?.sender.end()
    this.passive.delete(peer)
    if (this.accepted.delete(peer)) this.listeners.get(peer)?.exchangeEnded()
  }

  private update(peer: NodeId): void {
    const listener = this.listeners.get(peer)
    if (listener === undefined) return
    const isPassive = this.accepted.get(peer)?.isExchange === true && !this.neighbors.has(peer)
    if (isPassive) this.passive.add(peer)
    else this.passive.delete(peer)
    listener.updatePassive()
  }
}
