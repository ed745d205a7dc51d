/**
 * Applies the intake's limits to the HTTP/2 streams of a gRPC server, before grpc-js sees them.
 * Most of the cost of a call is in that library, so a refusal through it would save little.
 */
import type { Http2Session, IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2'
import type { Server } from '@grpc/grpc-js'
import type { Scheduler, Timer } from '../../../base/clock.ts'
import type { RingKvError } from '../../../base/errors.ts'
import { expectCluster } from '../../../net/grpc/cluster-id.ts'
import {
  cutOff,
  http2ServersOf,
  interceptStreams,
  setReading,
} from '../../../net/grpc/grpc-internals.ts'
import { INTERNAL_SERVICE, KV_SERVICE, RAFT_SERVICE } from '../../../net/grpc/services.ts'
import { encodeError, statusOfError } from '../../../net/wire/error-codec.ts'
import type { WaitingCall } from '../intake/call-queue.ts'
import { type Connection, type Connections } from '../intake/connections.ts'
import type { Intake } from '../intake/intake.ts'
import { METHODS, type RequestBody } from './kv-service.ts'
import type { Evictable } from '../../flow/memory/pool.ts'
import { UNCOUNTED_BYTES } from '../../flow/memory/pools.ts'
import { ReceiveWindows } from './receive-windows.ts'
import { admissionClassOf, type AdmissionClass } from '../intake/admission-class.ts'

export interface GrpcStreamOptions {
  readonly intake: Intake
  readonly connections: Connections
  readonly clusterId: string
  /** The timeout of a call without a deadline, in milliseconds. */
  readonly timeoutMs: number
  /** For timers that must not keep the process alive. */
  readonly background: Pick<Scheduler, 'every'>
}

/**
 * Even refusals take time, and one connection can deliver thousands of calls at once. Beyond this
 * many calls in one turn, each connection that sends another is not read until a later turn.
 */
const ARRIVALS_PER_TURN = 1024
/** A call whose first message stalls is evicted after one to two times this many milliseconds. */
const STALL_MS = 10_000
/** The rest of a refused message is discarded for this many milliseconds, and then stopped. */
const RESET_MS = 100
/** A gRPC message starts with a compression flag of one byte and a length of four. */
const PREFIX_BYTES = 5
const TIMEOUT = /^(\d{1,8})\s*([HMSmun])/
const UNIT_MS: Record<string, number> = { H: 3.6e6, M: 6e4, S: 1e3, m: 1, u: 1e-3, n: 1e-6 }

const NODE_PATHS = new Set<string | undefined>(
  Object.values({ ...RAFT_SERVICE, ...INTERNAL_SERVICE }).map(({ path }) => path),
)
/** The methods of the Kv service, except for the session. */
const METHOD_BY_PATH = new Map<string | undefined, { body: RequestBody; isQueued: boolean }>(
  Object.entries(METHODS).map(([name, [body]]) => {
    const { path, responseStream } = KV_SERVICE[name as keyof typeof METHODS]
    // Streams and list waits are idle most of the time.
    return [path, { body, isQueued: !responseStream && body !== 'listWait' }]
  }),
)

export class GrpcStreams {
  readonly intake: Intake
  readonly windows: ReceiveWindows
  /** The response to a call that is refused for lack of time or memory. */
  readonly refusal: Record<string, unknown>
  /** The calls that lack their first message, and whether each was silent since the last check. */
  readonly incomplete = new Map<IncomingStream, boolean>()
  private readonly options: GrpcStreamOptions
  private readonly stallCheck: Timer
  /** In the order in which they are resumed, each with the calls that it sent beyond the limit. */
  private readonly paused = new Map<Http2Session, number>()
  private arrivals = 0
  private isTurnScheduled = false

  /** @param server must be listening, and nothing else may listen for its streams */
  constructor(server: Server, options: GrpcStreamOptions) {
    const { intake, connections, background } = options
    this.options = options
    this.intake = intake
    this.windows = new ReceiveWindows(() => intake.pools.uploads.limit / 2, background)
    this.refusal = this.headersOf(intake.limits.calls.error())
    this.stallCheck = background.every(STALL_MS, () => this.cutOffStalled())
    for (const listener of http2ServersOf(server)) connections.watch(listener)
    interceptStreams(server, (stream, headers, serve) => this.arrived(stream, headers, serve))
  }

  close(): void {
    this.windows.close()
    this.stallCheck.cancel()
  }

  private arrived(
    stream: ServerHttp2Stream,
    headers: IncomingHttpHeaders,
    serve: () => void,
  ): void {
    const { intake, connections } = this.options
    // A client may reset its stream at any time.
    stream.on('error', ignore)
    const connection = connections.ofSession(stream.session)
    // The connection may have ended right after the headers of this call.
    if (connection === undefined) return
    const method = METHOD_BY_PATH.get(headers[':path'])
    if (method === undefined) connections.admitOther(connection, NODE_PATHS.has(headers[':path']))
    const call = new IncomingStream(this, connection, stream, headers, serve, method?.body)
    call.timeoutMs = call.givenMs ?? this.options.timeoutMs
    if (method !== undefined && !connections.admitClient(connection))
      call.refuse(this.headersOf(intake.limits.connections.refuse()))
    else if (method?.isQueued !== true) call.start(0)
    else {
      this.limitArrivals(connection.session!)
      intake.queue.submit(call)
    }
  }

  private headersOf(error: RingKvError): Record<string, unknown> {
    const { code, details, metadata } = statusOfError(encodeError(error))
    return {
      ':status': 200,
      'content-type': 'application/grpc+proto',
      'grpc-status': code,
      'grpc-message': encodeURI(details),
      ...expectCluster(metadata, this.options.clusterId).toHttp2Headers(),
    }
  }

  /** A stalled call costs memory. It may just be behind other uploads, so it can retry. */
  private cutOffStalled(): void {
    this.intake.pools.uploads.evictStalled(2)
    for (const [call, hasStalled] of this.incomplete) {
      if (hasStalled) call.evict()
      else this.incomplete.set(call, true)
    }
  }

  private limitArrivals(session: Http2Session): void {
    this.scheduleTurn()
    if (++this.arrivals <= ARRIVALS_PER_TURN) return
    setReading(session, false)
    this.paused.set(session, (this.paused.get(session) ?? 0) + 1)
  }

  private scheduleTurn(): void {
    if (this.isTurnScheduled) return
    this.isTurnScheduled = true
    this.intake.options.scheduler.endOfTurn(() => {
      this.isTurnScheduled = false
      this.arrivals = 0
      // Resumes connections for one turn's calls, if each sends as many as it did before.
      let expected = 0
      for (const [session, calls] of this.paused) {
        this.scheduleTurn()
        this.paused.delete(session)
        setReading(session, true)
        if ((expected += calls) >= ARRIVALS_PER_TURN) return
      }
    })
  }
}

/** The receiving side of a call. It counts the bytes that have arrived and are not handled yet. */
class IncomingStream implements WaitingCall, Evictable {
  readonly stream: ServerHttp2Stream
  /** The call's own timeout, in milliseconds. */
  readonly givenMs: number | undefined
  timeoutMs = 0
  private readonly streams: GrpcStreams
  private readonly connection: Connection
  private readonly headers: IncomingHttpHeaders
  private readonly serve: () => void
  private readonly body: RequestBody | undefined
  private state: 'waiting' | 'started' | 'refused' = 'waiting'
  private hasMessage = false
  /** The length of the message that is arriving, and its bytes so far, with the prefix. */
  private length = 0
  private received = 0
  /** Undefined until it first holds any. */
  private heldBytes: number | undefined = undefined

  constructor(
    streams: GrpcStreams,
    connection: Connection,
    stream: ServerHttp2Stream,
    headers: IncomingHttpHeaders,
    serve: () => void,
    body: RequestBody | undefined,
  ) {
    this.streams = streams
    this.connection = connection
    this.stream = stream
    this.headers = headers
    this.serve = serve
    this.body = body
    const match = TIMEOUT.exec(String(headers['grpc-timeout']))
    this.givenMs = match === null ? undefined : Number(match[1]) * UNIT_MS[match[2]!]!
    // A stream that is not being read emits no event when data arrives.
    const push = stream.push.bind(stream)
    stream.push = (chunk: Buffer | null) => {
      // A refused message must never become complete.
      if (chunk !== null && this.state === 'refused') return true
      if (chunk !== null) this.parse(chunk)
      const wantsMore = push(chunk)
      if (chunk !== null && !connection.session!.destroyed) {
        streams.windows.received(connection, chunk.length)
        this.account()
      }
      return wantsMore
    }
  }

  get admissionClass(): AdmissionClass {
    return admissionClassOf(this.body)
  }

  start(waitedMs: number): void {
    const { stream, givenMs, headers } = this
    if (this.state === 'refused') return
    this.state = 'started'
    // grpc-js would not notice that the stream has already ended.
    if (stream.closed || stream.destroyed || stream.readableEnded) {
      stream.destroy()
      return
    }
    // grpc-js keeps 31 bits of a timeout. The client still enforces a longer one.
    if (givenMs !== undefined && givenMs >= 2 ** 31) delete headers['grpc-timeout']
    else if (givenMs !== undefined && waitedMs >= 1) {
      // The header has at most eight digits.
      const ms = givenMs - waitedMs
      headers['grpc-timeout'] = ms < 1e7 ? `${Math.ceil(ms)}m` : `${Math.floor(ms / 1000)}S`
    }
    this.serve()
    if (this.hasMessage || this.connection.stage === 'node') return
    this.streams.incomplete.set(this, false)
    stream.on('close', () => this.streams.incomplete.delete(this))
  }

  refuse(response = this.streams.refusal): void {
    const { stream, state } = this
    if (state === 'refused') return
    this.state = 'refused'
    this.streams.intake.rejected(this.body, 'OVERLOADED')
    if (stream.closed || stream.destroyed) stream.destroy()
    else stream.respond(response as IncomingHttpHeaders, { endStream: true })
    // Node.js itself discards the message of a stream that nothing has touched.
    if (state === 'waiting' && this.heldBytes === undefined) return
    // grpc-js must not respond again, and an immediate reset could overtake the response.
    stream.respond = ignore
    this.streams.intake.options.scheduler.after(RESET_MS, () => stream.close())
    stream.resume()
    this.account()
  }

  /** `OVERLOADED` promises that the request had no effect, so no handler may have seen it. */
  evict(): void {
    const isUnhandled = this.state === 'waiting' || !this.hasMessage
    if (isUnhandled && this.body !== undefined && !this.stream.headersSent) {
      if (this.state !== 'refused') this.streams.intake.limits.uploads.refusals++
      this.refuse()
    } else {
      cutOff(this.stream)
      // A closed stream would keep its unread data until it is read.
      this.stream.destroy()
    }
  }

  private parse(chunk: Buffer): void {
    const { incomplete } = this.streams
    const hadMessage = this.hasMessage
    for (let at = 0; at < chunk.length;) {
      const isPrefix = this.received < PREFIX_BYTES
      if (isPrefix && this.received > 0) this.length = this.length * 256 + chunk[at]!
      const missing = PREFIX_BYTES + this.length - this.received
      const bytes = isPrefix ? 1 : Math.min(chunk.length - at, missing)
      at += bytes
      this.received += bytes
      if (this.received < PREFIX_BYTES + this.length) continue
      this.received = this.length = 0
      this.hasMessage = true
    }
    if (!hadMessage && incomplete.delete(this) && !this.hasMessage) incomplete.set(this, false)
  }

  private readonly account = (): void => {
    const { stream, connection } = this
    const unread = Math.max(this.received, stream.readableLength)
    const isOver = stream.closed || this.state === 'refused'
    const bytes = isOver || unread <= UNCOUNTED_BYTES || connection.stage === 'node' ? 0 : unread
    if (this.heldBytes === undefined) {
      if (bytes === 0) return
      // A listener would make the data of a waiting stream flow, and the message be lost.
      if (this.state === 'waiting') stream.pause()
      stream.on('data', this.account).on('close', this.account)
    }
    connection.unreadBytes += bytes - (this.heldBytes ?? 0)
    this.heldBytes = bytes
    this.streams.intake.pools.uploads.hold(this, bytes)
  }
}

function ignore(): void {
  // Nothing is left to do for the stream.
}
