/**
 * The client's end of a session: one bidirectional stream to one node. Requests of one event-loop
 * turn leave in one frame, answers are matched by id. A request costs one callback object, no
 * promise and no timer.
 *
 * A session does not reconnect. When it breaks, every open request is reported as `broken`: the
 * node may have received it or not. The session's owner decides what to do then, and when to dial
 * again.
 */
import { BusyMap } from '../../base/busy-map.ts'
import { Metadata, status, type ChannelCredentials, type ClientDuplexStream } from '@grpc/grpc-js'
import type { Client } from '@grpc/grpc-js'
import type { Scheduler, Timer } from '../../base/clock.ts'
import { ERROR_TABLE, RingKvError } from '../../base/errors.ts'
import { dial, REQUEST_BYTES_MAX } from '../grpc/channel.ts'
import { showToken } from '../grpc/caller.ts'
import { FrameQueue } from '../grpc/frame-queue.ts'
import { wire } from '../wire/protobuf.ts'
import { invalid } from '../wire/request-context.ts'
import { KV_SERVICE } from '../grpc/services.ts'

/** Gets the answer to one request: exactly one of the two is called, once, never inside `send`. */
export interface SessionReceiver {
  /** Byte strings in `response` are views into its frame. */
  answered(response: wire.Response.$Properties): void
  /** The session ended first. The request may have reached the node, or not. */
  broken(): void
}

/** What a session reports besides answers. Never called inside the call that dials. */
export interface SessionEvents {
  /** The node has accepted the session: requests can be sent. */
  opened(): void
  /** Hybrid clock reading of the node, microseconds; with every frame. */
  clock(reading: number): void
  routes(routes: wire.Routes.$Properties): void
  /** The node stops soon: it should be asked nothing more. */
  leaving(): void
  /** Most other nodes do not answer it, or do again. Called when that changes. */
  cutOff(isCutOff: boolean): void
  /** The session failed or never came up; called once, after every open request is `broken`. */
  closed(reason: string): void
}

export interface SessionHello {
  /** 16 random bytes. */
  readonly client: Uint8Array
  readonly actor: string
}

/** The token that a client shows, as it is now; empty = none. */
export interface TokenSource {
  readonly token: string
  /** Returns how to stop it. */
  onRenewed(listener: (token: string) => void): () => void
  /** A node does not take the token, though it should still be good. */
  refused(): void
}

export interface SessionDialOptions {
  readonly scheduler: Scheduler
  readonly credentials: ChannelCredentials
  /** How long a session may take to come up, milliseconds. */
  readonly connectTimeoutMs: number
  /** Undefined = the client shows a certificate, or nothing. */
  readonly login?: TokenSource | undefined
}

export interface ClientSession {
  /**
   * Sends in the frame of this turn, under an id of its own (`request.id` is overwritten). The
   * request is encoded before this returns.
   * @throws RingKvError INVALID_ARGUMENT if it cannot be encoded, OVERLOADED if the node takes
   *   nothing and too much waits
   */
  send(request: wire.Request.$Properties, receiver: SessionReceiver): void
  /** Ends the session; open requests are `broken`. No event follows. Safe to call twice. */
  close(): void
}

const FRAME_BYTES = 1 << 18
/** Requests that wait because the node does not read; beyond this `send` refuses. */
const UNSENT_BYTES_MAX = 64 << 20
/** Largest single request: the rest of its frame must fit beside it. */
const ONE_REQUEST_BYTES_MAX = REQUEST_BYTES_MAX - 2 * FRAME_BYTES
/** Bytes that the node may send before it waits for us to read. */
const WINDOW_BYTES = 1 << 20

const CLIENT_FRAME_HELLO = 1
const CLIENT_FRAME_REQUESTS = 2
const CLIENT_FRAME_RENEWAL = 3

/**
 * Makes the function that dials sessions with these options. Requests may be sent from `opened` on.
 */
export function sessionDialer(
  options: SessionDialOptions,
): (address: string, hello: SessionHello, events: SessionEvents) => ClientSession {
  return (address, hello, events) => new GrpcSession(address, hello, events, options)
}

type Call = ClientDuplexStream<Buffer, Buffer>

class GrpcSession implements ClientSession {
  private readonly events: SessionEvents
  private readonly client: Client
  private readonly call: Call
  private readonly connectTimer: Timer
  private readonly waiting = new BusyMap<number, SessionReceiver>()
  private readonly requests: FrameQueue
  private readonly login: TokenSource | undefined
  private readonly stopRenewing: (() => void) | undefined
  private lastId = 0
  private up = false
  private ended = false
  private isCutOff = false

  constructor(
    address: string,
    hello: SessionHello,
    events: SessionEvents,
    options: SessionDialOptions,
  ) {
    this.events = events
    this.login = options.login
    this.client = dial(address, options.credentials, WINDOW_BYTES)
    const { path, requestSerialize, responseDeserialize } = KV_SERVICE.Session
    this.call = this.client.makeBidiStreamRequest(
      path,
      requestSerialize,
      responseDeserialize,
      showToken(new Metadata(), options.login?.token ?? ''),
    )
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
    this.requests.add(CLIENT_FRAME_HELLO, wire.Hello, { ...hello, wantRoutes: true })
  }

  send(request: wire.Request.$Properties, receiver: SessionReceiver): void {
    if (this.ended) throw new Error('a session was used after it ended')
    if (this.requests.unsentBytes > UNSENT_BYTES_MAX) {
      throw new RingKvError('OVERLOADED', 'the node takes no more requests; wait for answers')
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
      throw invalid(`the request cannot be sent: ${error instanceof Error ? error.message : ''}`)
    }
  }

  private listen(): void {
    const { call } = this
    call.on('metadata', () => this.opened())
    call.on('data', (frame: Buffer) => this.received(frame))
    call.on('error', (error: Error) => this.fail(error.message))
    call.on('end', () => this.fail('the node ended the session'))
    call.on('status', (result) => this.fail(`the node ended the session: ${status[result.code]}`))
  }

  private opened(): void {
    if (this.ended || this.up) return
    this.up = true
    this.connectTimer.cancel()
    this.events.opened()
  }

  private received(bytes: Buffer): void {
    if (this.ended) return
    let frame: wire.ServerFrame
    try {
      frame = wire.ServerFrame.decode(bytes)
    } catch (error) {
      this.fail(`the node sent a malformed frame: ${error instanceof Error ? error.message : ''}`)
      return
    }
    if (frame.leaving) this.events.leaving()
    if (frame.cutOff !== this.isCutOff) {
      this.isCutOff = frame.cutOff
      this.events.cutOff(frame.cutOff)
    }
    if (frame.clock !== 0) this.events.clock(frame.clock)
    if (frame.routes !== null && frame.routes !== undefined) this.events.routes(frame.routes)
    for (const response of frame.responses) {
      const id = response.id ?? 0
      const receiver = this.waiting.get(id)
      if (receiver === undefined) continue
      this.waiting.delete(id)
      if (response.error?.code === ERROR_TABLE.UNAUTHENTICATED.wire) this.login?.refused()
      receiver.answered(response)
    }
  }

  private fail(reason: string): void {
    if (this.ended) return
    this.end()
    this.breakWaiting()
    this.events.closed(reason)
  }

  private end(): void {
    this.ended = true
    this.stopRenewing?.()
    this.connectTimer.cancel()
    this.requests.stop()
    this.call.cancel()
    this.client.close()
  }

  private breakWaiting(): void {
    const receivers = [...this.waiting.values()]
    this.waiting.clear()
    for (const receiver of receivers) receiver.broken()
  }
}
