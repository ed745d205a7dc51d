/**
 * Applies `Admission` to the unary calls of the Kv service. It works on HTTP/2 streams, before
 * grpc-js sees them, because most of the cost of a call is in that library: a refusal through it
 * would save little.
 */
import type {
  Http2Session,
  IncomingHttpHeaders,
  OutgoingHttpHeaders,
  ServerHttp2Stream,
} from 'node:http2'
import type { Server } from '@grpc/grpc-js'
import type { Scheduler } from '../../base/clock.ts'
import { expectCluster } from '../grpc/cluster-id.ts'
import { grpcTimeoutMs, interceptStreams, setReading } from '../grpc/grpc-internals.ts'
import { KV_SERVICE } from '../grpc/services.ts'
import { encodeError, statusOfError } from '../wire/error-codec.ts'
import type { wire } from '../wire/protobuf.ts'
import { overloaded, type Admission } from './admission.ts'
import type { ClientTraffic } from './client-traffic.ts'
import { UNARY_METHODS } from './kv-service.ts'

export interface UnaryGateOptions {
  readonly admission: Admission
  readonly scheduler: Scheduler
  readonly clusterId: string
  /** The timeout of a call without a deadline, in milliseconds. */
  readonly timeoutMs: number
  readonly traffic: ClientTraffic
}

/**
 * Even refusals take time, and one connection can deliver thousands of calls at once. Beyond this
 * many calls in one turn, each connection that sends another is not read until a later turn.
 */
const ARRIVALS_PER_TURN = 1024

/** A list wait is idle most of the time, and has its own limit. */
const BODY_BY_PATH = new Map<string | undefined, wire.Request['body']>(
  Object.entries(UNARY_METHODS)
    .filter(([, [body]]) => body !== 'listWait')
    .map(([name, [body]]) => [KV_SERVICE[name as keyof typeof UNARY_METHODS].path, body]),
)

export class UnaryGate {
  private readonly options: UnaryGateOptions
  /** The complete response to a refused call. */
  private readonly refusal: OutgoingHttpHeaders
  /** In the order in which they are resumed, each with the calls that it sent beyond the limit. */
  private readonly paused = new Map<Http2Session, number>()
  private arrivals = 0
  private isTurnScheduled = false

  constructor(options: UnaryGateOptions) {
    this.options = options
    const { code, details, metadata } = statusOfError(encodeError(overloaded()))
    this.refusal = {
      ':status': 200,
      'content-type': 'application/grpc+proto',
      'grpc-status': code,
      'grpc-message': encodeURI(details),
      ...expectCluster(metadata, options.clusterId).toHttp2Headers(),
    }
  }

  /** Call this once the server is listening, before anything else listens for its streams. */
  watch(server: Server): void {
    interceptStreams(server, (stream, headers, serve) => {
      const body = BODY_BY_PATH.get(headers[':path'])
      if (body === undefined) serve()
      else this.arrived(stream, headers, body, serve)
    })
  }

  private arrived(
    stream: ServerHttp2Stream,
    headers: IncomingHttpHeaders,
    body: wire.Request['body'],
    serve: () => void,
  ): void {
    const { admission, traffic } = this.options
    const givenMs = grpcTimeoutMs(headers)
    const refuse = (): void => {
      traffic.rejected(body, 'OVERLOADED')
      if (stream.closed || stream.destroyed) stream.destroy()
      else stream.respond(this.refusal, { endStream: true })
      // Node.js itself discards the message of a stream that nothing has touched.
      if (!stream.isPaused()) return
      stream.resume()
      // A reset takes a system call, and is needed only to stop the rest of a message.
      if (stream.state.remoteClose === 0) stream.close()
    }
    // A client may reset its stream at any time.
    stream.on('error', ignore)
    this.limitArrivals(stream.session)
    const { waiting } = admission
    admission.submit({
      timeoutMs: givenMs ?? this.options.timeoutMs,
      bufferedBytes: () => stream.readableLength,
      refuse,
      start: (waitedMs) => {
        // grpc-js would not notice that the stream has already ended.
        if (stream.closed || stream.destroyed || stream.readableEnded) {
          stream.destroy()
          return
        }
        if (givenMs !== undefined && waitedMs >= 1)
          headers['grpc-timeout'] = timeoutText(givenMs - waitedMs)
        serve()
      },
    })
    // Otherwise a listener that only counts its data would make it flow, and the message be lost.
    if (admission.waiting > waiting) stream.pause()
  }

  private limitArrivals(session: Http2Session | undefined): void {
    this.scheduleTurn()
    if (++this.arrivals <= ARRIVALS_PER_TURN || session === undefined) return
    setReading(session, false)
    this.paused.set(session, (this.paused.get(session) ?? 0) + 1)
  }

  private scheduleTurn(): void {
    if (this.isTurnScheduled) return
    this.isTurnScheduled = true
    this.options.scheduler.endOfTurn(() => {
      this.isTurnScheduled = false
      this.arrivals = 0
      if (this.paused.size === 0) return
      this.resumeSome()
      this.scheduleTurn()
    })
  }

  /** Resumes connections for one turn's calls, if each sends as many as it did before. */
  private resumeSome(): void {
    let expected = 0
    for (const [session, calls] of this.paused) {
      this.paused.delete(session)
      setReading(session, true)
      if ((expected += calls) >= ARRIVALS_PER_TURN) return
    }
  }
}

/** A `grpc-timeout` has at most eight digits. */
function timeoutText(ms: number): string {
  return ms < 1e7 ? `${Math.ceil(ms)}m` : `${Math.floor(ms / 1000)}S`
}

function ignore(): void {
  // The stream also emits `close`.
}
