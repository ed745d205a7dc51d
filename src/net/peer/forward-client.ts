/**
 * The client side of `Internal.Forward`, which carries a gateway's requests to the shards that one
 * peer leads. It uses one stream. The requests of one event loop turn are batched into a frame, and
 * responses are matched by id in any order.
 *
 * The open requests of a connection are in its `ForwardQueue`. One timer in the transport checks
 * the deadlines of all queues.
 */
import type { ChannelCredentials, ClientDuplexStream } from '@grpc/grpc-js'
import type { Clock, Scheduler, Timer } from '../../base/clock.ts'
import { timestamp, type NodeId } from '../../base/ids.ts'
import { dial } from '../grpc/channel.ts'
import { decodeForwardResponse, encodeForwardRequest, localRejection } from './forward-codec.ts'
import { ForwardQueue, type ForwardStream, type OutgoingRequest } from './forward-queue.ts'
import { FrameBuilder, type Frame } from '../grpc/frame-builder.ts'
import { FrameSender } from '../grpc/frame-sender.ts'
import type { NetLog } from '../grpc/net-log.ts'
import type { PeerAddresses } from './peer-addresses.ts'
import type { Identity } from './peer-identity.ts'
import { encodeMessage, wire } from '../wire/protobuf.ts'
import { Redialer } from './redialer.ts'
import { INTERNAL_SERVICE } from '../grpc/services.ts'
import type { ForwardResponse, ForwardRequest, NodeHandlers } from './transport.ts'

const WINDOW_BYTES = 4 << 20

/**
 * How long requests wait for the first dial, in milliseconds. A firewall may drop it silently, and
 * the requests need time left to take another way.
 */
export const FIRST_DIAL_WAIT_MS = 1_000

const FRAME_CLOCK = 3
const FRAME_REQUESTS = 4

export interface ForwardClientOptions extends Identity {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly credentials: ChannelCredentials
  readonly clockReading: () => number
  readonly log: NetLog
}

type Call = ClientDuplexStream<Buffer, Buffer>

export class ForwardClient {
  readonly redialer: Redialer<Call>
  private readonly peer: NodeId
  private readonly options: ForwardClientOptions
  private readonly handlers: NodeHandlers
  private readonly frame = new FrameBuilder()
  /** Undefined while the peer is not connected, unless requests wait for the first dial. */
  private queue: ForwardQueue | undefined
  private sender: FrameSender | undefined
  private firstDialWait: Timer | undefined
  /** Whether a request has arrived since the last call of `takeIdle`. */
  private wasUsed = false

  constructor(
    peer: NodeId,
    addresses: PeerAddresses,
    options: ForwardClientOptions,
    handlers: NodeHandlers,
  ) {
    this.peer = peer
    this.options = options
    this.handlers = handlers
    this.redialer = new Redialer<Call>({
      scheduler: options.scheduler,
      dial: () => dial(addresses.current, options.credentials, WINDOW_BYTES),
      open: (client) => {
        const call = client.duplex(INTERNAL_SERVICE.Forward)
        this.sendHello(call)
        return call
      },
      up: (call) => this.connected(call),
      data: (_call, frame) => this.received(wire.ForwardReplyFrame.decode(frame)),
      down: (reason, wasUp) => (wasUp ? this.disconnected(reason, true) : this.dialFailed(reason)),
    })
  }

  /** @param isPeerUp whether requests wait for this first dial, instead of failing at once */
  start(isPeerUp: boolean): void {
    if (isPeerUp) {
      this.queue = this.newQueue()
      this.firstDialWait = this.options.scheduler.after(FIRST_DIAL_WAIT_MS, () =>
        this.dialFailed(`no connection within ${FIRST_DIAL_WAIT_MS} ms`),
      )
    }
    this.redialer.start()
  }

  /** Fails all open requests. No callback runs afterwards. */
  stop(): void {
    this.redialer.stop()
    this.disconnected('the transport was closed', false)
  }

  forward(request: ForwardRequest, done: (response: ForwardResponse) => void): void {
    this.wasUsed = true
    if (this.queue !== undefined) this.queue.add(request, done)
    else {
      const rejection = localRejection('NO_QUORUM', `node ${this.peer} is not connected`, false)
      // The caller does not expect a response before this call returns.
      this.options.scheduler.endOfTurn(() => done(rejection))
    }
  }

  get isConnected(): boolean {
    return this.sender !== undefined
  }

  /** Whether any request is waiting for its response. */
  get hasOpen(): boolean {
    return this.queue !== undefined && this.queue.size > 0
  }

  /** Whether there has been no request since the last call. */
  takeIdle(): boolean {
    const isIdle = !this.wasUsed && !this.hasOpen
    this.wasUsed = this.hasOpen
    return isIdle
  }

  /** Fails every request whose deadline is not after `nowMs`. */
  expire(nowMs: number): void {
    this.queue?.expire(nowMs)
  }

  /**
   * Sends the first frame immediately: the peer accepts the stream once it has identified the
   * caller.
   */
  private sendHello(call: Call): void {
    const { clusterId, node, clockReading } = this.options
    const hello = { clusterId, node, clock: clockReading(), to: this.peer }
    call.write(encodeMessage(wire.ForwardFrame, hello))
  }

  private connected(call: Call): void {
    this.firstDialWait?.cancel()
    this.options.log({ kind: 'peer-connected', node: this.peer, stream: 'forward' })
    const queue = (this.queue ??= this.newQueue())
    this.sender = new FrameSender(call, () => queue.flush())
    queue.flush()
  }

  private newQueue(): ForwardQueue {
    const stream: ForwardStream = {
      hasCapacity: () => this.sender?.hasCapacity === true,
      send: (requests, nowMs) => this.sender!.send(this.encodeFrame(requests, nowMs)),
    }
    return new ForwardQueue(this.peer, stream, this.options)
  }

  private encodeFrame(requests: readonly OutgoingRequest[], nowMs: number): Frame {
    const { frame } = this
    for (const { id, request, deadlineMs } of requests) {
      const message = encodeForwardRequest(id, request, deadlineMs - nowMs)
      frame.add(FRAME_REQUESTS, wire.ForwardRequest, message)
    }
    frame.addUint64(FRAME_CLOCK, this.options.clockReading())
    return frame.take()
  }

  private received(frame: wire.ForwardReplyFrame): void {
    if (frame.clock !== 0) this.handlers.clockReading(timestamp(frame.clock))
    for (const reply of frame.replies) {
      this.queue?.responded(reply.id ?? 0, decodeForwardResponse(reply))
    }
  }

  private dialFailed(reason: string): void {
    // First, so that the requests which now fail are not sent here again.
    this.handlers.dialFailed(this.peer)
    this.disconnected(reason, false)
  }

  private disconnected(reason: string, wasUp: boolean): void {
    this.firstDialWait?.cancel()
    const { queue } = this
    this.queue = this.sender = undefined
    if (wasUp) {
      this.options.log({ kind: 'peer-disconnected', node: this.peer, stream: 'forward', reason })
    }
    queue?.close(reason)
  }
}
