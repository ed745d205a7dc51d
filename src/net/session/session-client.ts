/**
 * The client side of a session: one multiplexed bidirectional stream to one node. The requests of
 * one event loop turn are batched into a frame, and responses are matched by id. A request costs
 * one callback object, and no promise or timer.
 *
 * A session does not reconnect. When it breaks, every open request is reported to `onBroken`: the
 * node may or may not have received it. The session's owner decides whether to retry and when to
 * redial.
 *
 * A session accepts no requests and reports no frames until its node is known to belong to the
 * expected cluster.
 */
import { messageOf } from '../../base/message-of.ts'
import { HighChurnMap } from '../../base/high-churn-map.ts'
import { Metadata, status, type ChannelCredentials, type ClientDuplexStream } from '@grpc/grpc-js'
import type { Scheduler, Timer } from '../../base/clock.ts'
import { ERROR_TABLE, invalid, RingKvError } from '../../base/errors.ts'
import { dial, REQUEST_BYTES_MAX } from '../grpc/channel.ts'
import { withBearerToken } from '../grpc/caller.ts'
import { clusterIn } from '../grpc/cluster-id.ts'
import type { Connection } from '../grpc/connection.ts'
import { useDirectClientFrames } from '../grpc/direct-frames.ts'
import { joinChunksIn } from '../grpc/grpc-internals.ts'
import { FrameQueue } from '../grpc/frame-queue.ts'
import { encodeError } from '../wire/error-codec.ts'
import { wire } from '../wire/protobuf.ts'
import { KV_SERVICE } from '../grpc/services.ts'
import { FrameBuffers } from './frame-buffers.ts'

/**
 * Receives the response to one request. Exactly one method is called, once, and never inside
 * `send`.
 */
export interface SessionReceiver {
  /** Whether it keeps no view of a successful response, so that the frame may be overwritten. */
  readonly copiesResponse?: boolean
  /** Byte strings in `response` are views into its frame. */
  onResponse(response: wire.Response.$Properties): void
  /** The session ended first. The request may or may not have reached the node. */
  onBroken(): void
}

/** Session events other than responses. They are never emitted synchronously while dialing. */
export interface SessionEvents {
  /** The node has accepted the session: requests can be sent. */
  opened(): void
  /** The node's hybrid clock reading in microseconds, reported with every frame. */
  clock(reading: number): void
  routes(routes: wire.Routes.$Properties): void
  /** The node is shutting down, and should get no further requests. */
  leaving(): void
  /** The node has become partitioned from most other nodes, or has reconnected to them. */
  cutOff(isCutOff: boolean): void
  /** The node has reported how busy it is. Without this callback, it is not asked to. */
  cpuState?(state: wire.CpuState): void
  /**
   * The session failed or never opened. Called once, after `onBroken` of every open request.
   * @param isForeign the node belongs to another cluster
   */
  closed(reason: string, isForeign?: boolean): void
}

export interface SessionHello {
  /** 16 random bytes. */
  readonly client: Uint8Array
  readonly actor: string
  /** Whether the node should push routes. Default: true. */
  readonly wantRoutes?: boolean
}

/** Provides a client's current bearer token; empty = none. */
export interface TokenSource {
  readonly token: string
  /** Subscribes to token renewals. Returns a function that unsubscribes. */
  onRenewed(listener: (token: string) => void): () => void
  /** A node has rejected the token. Returns whether a new one is being fetched. */
  onRejected(): boolean
}

/** Decides whether a node belongs to the client's cluster. */
export interface ClusterCheck {
  /** Rejects with `WRONG_CLUSTER` if not. `id` is undefined if the node reports none. */
  admit(address: string, id: string | undefined): Promise<void>
  /** A session to this address has ended. */
  unreachable(address: string): void
}

export interface SessionDialOptions {
  readonly scheduler: Scheduler
  /** Read for every connection. A different object means that the credentials were rotated. */
  readonly credentials: ChannelCredentials
  /** Timeout for opening a session, in milliseconds. */
  readonly connectTimeoutMs: number
  /** Undefined = the client authenticates by certificate, or not at all. */
  readonly login?: TokenSource | undefined
  /** Undefined = a node of any cluster is accepted. */
  readonly cluster?: ClusterCheck
  /** Each open session lists its connection here by address, for other calls to share. */
  readonly connections?: Map<string, SessionConnection>
}

export interface SessionConnection {
  readonly connection: Connection
  readonly credentials: ChannelCredentials
}

export interface ClientSession {
  /**
   * Bytes received so far. It also increases while a long message is in transit in either
   * direction.
   */
  readonly receivedBytes?: number
  /**
   * Adds the request to this turn's frame under a new id, which overwrites `request.id`. The
   * request is encoded before this returns, but its byte strings must not change afterwards.
   * @throws RingKvError INVALID_ARGUMENT if it cannot be encoded, OVERLOADED if the node is not
   *   reading and the send queue is full
   */
  send(request: wire.Request.$Properties, receiver: SessionReceiver): void
  /** Ends the session; open requests get `onBroken`. No event follows. Idempotent. */
  close(): void
}

const FRAME_BYTES = 1 << 18
/** Maximum bytes queued while the node does not read; beyond it `send` throws. */
const UNSENT_BYTES_MAX = 64 << 20
/** Largest single request, in bytes. The rest of its frame must fit into the same message. */
const ONE_REQUEST_BYTES_MAX = REQUEST_BYTES_MAX - 2 * FRAME_BYTES
/** The HTTP/2 receive window, in bytes. */
const WINDOW_BYTES = 4 << 20

const CLIENT_FRAME_HELLO = 1
const CLIENT_FRAME_REQUESTS = 2
const CLIENT_FRAME_RENEWAL = 3

/**
 * Returns a function that dials sessions with these options. Requests may be sent after the
 * `opened` event.
 */
export function sessionDialer(
  options: SessionDialOptions,
): (address: string, hello: SessionHello, events: SessionEvents) => ClientSession {
  return (address, hello, events) => new GrpcSession(address, hello, events, options)
}

type Call = ClientDuplexStream<Buffer, Buffer>

class GrpcSession implements ClientSession {
  private readonly events: SessionEvents
  private readonly address: string
  private readonly options: SessionDialOptions
  /** The credentials and the token that the session was opened with. */
  private readonly credentials: ChannelCredentials
  private readonly token: string
  private readonly client: Connection
  private readonly call: Call
  private readonly connectTimer: Timer
  private readonly waiting = new HighChurnMap<number, SessionReceiver>()
  private readonly requests: FrameQueue
  private readonly buffers = new FrameBuffers()
  private readonly stopRenewing: (() => void) | undefined
  private lastId = 0
  private ended = false
  private isCutOff = false

  constructor(
    address: string,
    hello: SessionHello,
    events: SessionEvents,
    options: SessionDialOptions,
  ) {
    this.events = events
    this.address = address
    this.options = options
    this.credentials = options.credentials
    this.token = options.login?.token ?? ''
    this.client = dial(address, this.credentials, WINDOW_BYTES)
    this.call = this.client.duplex(KV_SERVICE.Session, withBearerToken(new Metadata(), this.token))
    this.requests = new FrameQueue(this.call, {
      scheduler: options.scheduler,
      frameBytes: FRAME_BYTES,
    })
    this.connectTimer = options.scheduler.after(options.connectTimeoutMs, () => {
      this.fail(`no connection to ${address} within ${options.connectTimeoutMs} ms`)
    })
    this.stopRenewing = options.login?.onRenewed((token) => {
      this.requests.add(CLIENT_FRAME_RENEWAL, wire.Renewal, { token })
    })
    this.listen()
    const wantCpuState = this.events.cpuState !== undefined
    this.requests.add(CLIENT_FRAME_HELLO, wire.Hello, { wantRoutes: true, wantCpuState, ...hello })
  }

  get receivedBytes(): number {
    return this.client.receivedBytes
  }

  send(request: wire.Request.$Properties, receiver: SessionReceiver): void {
    if (this.ended) throw new Error('a session was used after it ended')
    if (this.requests.unsentBytes > UNSENT_BYTES_MAX) {
      throw new RingKvError(
        'OVERLOADED',
        'the node is not reading requests; wait for responses before sending more',
      )
    }
    const id = this.lastId + 1
    request.id = id
    this.encode(request)
    this.lastId = id
    this.waiting.set(id, receiver)
  }

  close(): void {
    if (this.ended) return
    this.end()
    this.breakWaiting()
  }

  private encode(request: wire.Request.$Properties): void {
    try {
      this.requests.add(CLIENT_FRAME_REQUESTS, wire.Request, request, ONE_REQUEST_BYTES_MAX)
    } catch (error) {
      throw invalid(`the request cannot be sent: ${messageOf(error)}`)
    }
  }

  private listen(): void {
    const { call } = this
    useDirectClientFrames(call)
    call.once('metadata', (headers: Metadata) => this.accepted(headers))
    call.on('error', (error: Error) => this.fail(error.message))
    call.on('end', () => this.fail('the node ended the session'))
    call.on('status', (result) => this.fail(`the node ended the session: ${status[result.code]}`))
  }

  private accepted(headers: Metadata): void {
    const { cluster } = this.options
    if (this.ended) return
    joinChunksIn(this.call, (size) => this.buffers.allocate(size))
    if (cluster === undefined) {
      this.opened()
      return
    }
    cluster.admit(this.address, clusterIn(headers)).then(
      () => this.opened(),
      (error: unknown) => this.fail((error as Error).message, true),
    )
  }

  private opened(): void {
    if (this.ended) return
    this.connectTimer.cancel()
    this.call.on('data', (frame: Buffer) => this.received(frame))
    const { address, client: connection, credentials } = this
    this.options.connections?.set(address, { connection, credentials })
    this.events.opened()
  }

  private received(bytes: Buffer): void {
    if (this.ended) return
    let frame: wire.ServerFrame
    try {
      frame = wire.ServerFrame.decode(bytes)
    } catch (error) {
      this.fail(`the node sent a malformed frame: ${messageOf(error)}`)
      return
    }
    if (frame.leaving) this.events.leaving()
    if (frame.cutOff !== this.isCutOff) {
      this.isCutOff = frame.cutOff
      this.events.cutOff(frame.cutOff)
    }
    if (frame.cpuState) this.events.cpuState?.(frame.cpuState)
    if (frame.clock !== 0) this.events.clock(frame.clock)
    if (frame.routes !== null && frame.routes !== undefined) this.events.routes(frame.routes)
    let isRejected = false
    let isCopied = !frame.routes
    for (const response of frame.responses) {
      const id = response.id ?? 0
      const receiver = this.waiting.get(id)
      if (receiver === undefined) continue
      if (response.error?.code === ERROR_TABLE.UNAUTHENTICATED.wire) {
        // Checked once per frame, as it reads files. The owner resends on a new session.
        if (!isRejected && this.hasNewerCredentials()) {
          this.fail('the credentials were renewed')
          return
        }
        isRejected = true
        if (this.options.login?.onRejected() === true) response.error = loggingIn(response.error)
      }
      this.waiting.delete(id)
      isCopied &&= receiver.copiesResponse === true && !response.error && !response.trace
      receiver.onResponse(response)
    }
    if (isCopied) this.buffers.release(bytes)
  }

  private hasNewerCredentials(): boolean {
    const { credentials, login } = this.options
    return credentials !== this.credentials || (login?.token ?? '') !== this.token
  }

  private fail(reason: string, isForeign = false): void {
    if (this.ended) return
    this.end()
    this.breakWaiting()
    this.events.closed(reason, isForeign)
  }

  private end(): void {
    this.ended = true
    this.stopRenewing?.()
    this.connectTimer.cancel()
    this.requests.stop()
    this.call.cancel()
    const { connections } = this.options
    if (connections?.get(this.address)?.connection === this.client) connections.delete(this.address)
    this.client.destroy()
    this.options.cluster?.unreachable(this.address)
  }

  private breakWaiting(): void {
    const receivers = [...this.waiting.values()]
    this.waiting.clear()
    for (const receiver of receivers) receiver.onBroken()
  }
}

/** Makes the rejection of a token retryable while the client fetches a new one. */
function loggingIn({ message }: wire.Error.$Properties): wire.Error.$Properties {
  return encodeError(
    new RingKvError('NO_QUORUM', `${message ?? ''}; the new login is not done yet`),
  )
}
