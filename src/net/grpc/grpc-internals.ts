/**
 * Access to private parts of grpc-js: its HTTP/2 servers and streams, and the sockets of clients. A
 * server needs them to measure partially received messages and to drop a client that does not read.
 * A client needs them to close a connection whose peer is no longer trusted. The tests in
 * test/net/grpc and test/net/peer/node-certificates.test.ts fail if these private fields change.
 */
import {
  constants,
  type Http2Server,
  type Http2Session,
  type IncomingHttpHeaders,
  type ServerHttp2Stream,
} from 'node:http2'
import type { Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'
import type { ChannelCredentials, Server, ServerInterceptingCallInterface } from '@grpc/grpc-js'
import { assert } from '../../base/assert.ts'

/** The receiving side of a server call. */
export interface Receiving {
  readonly stream: ServerHttp2Stream
  /** Splits the incoming bytes into messages. */
  readonly decoder: {
    /** 0 = between two messages. */
    readonly readState: number
    readonly readMessageSize: number
    readonly readMessageRemaining: number
  }
}

/** The HTTP/2 servers of a listening gRPC server. */
export function http2ServersOf(server: Server): readonly Http2Server[] {
  const { http2Servers } = server as unknown as { readonly http2Servers: Map<Http2Server, unknown> }
  return [...http2Servers.keys()]
}

const TIMEOUT = /^(\d{1,8})\s*([HMSmun])/
const UNIT_MS: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1000,
  m: 1,
  u: 1e-3,
  n: 1e-6,
}

/** The timeout of a call, in milliseconds; undefined if it has none, or an invalid one. */
export function grpcTimeoutMs(headers: IncomingHttpHeaders): number | undefined {
  const match = TIMEOUT.exec(String(headers['grpc-timeout']))
  return match === null ? undefined : Number(match[1]) * UNIT_MS[match[2]!]!
}

/** Passes each new stream to `intercept`. grpc-js sees it only when `serve` is called. */
export function interceptStreams(
  server: Server,
  intercept: (stream: ServerHttp2Stream, headers: IncomingHttpHeaders, serve: () => void) => void,
): void {
  for (const listener of http2ServersOf(server)) {
    const own = listener.listeners('stream') as ((...event: unknown[]) => void)[]
    assert(own.length === 1, 'only grpc-js may listen for streams yet')
    listener.removeAllListeners('stream').on('stream', (stream, headers) => {
      intercept(stream, headers, () => own[0]!(stream, headers))
    })
  }
}

/**
 * Stops or resumes reading from a connection. An HTTP/2 session reads directly from the handle of
 * its socket, and has no public way to pause.
 */
export function setReading(session: Http2Session, isReading: boolean): void {
  if (session.destroyed) return
  const { _handle: handle } = session.socket as {
    _handle?: Record<'readStart' | 'readStop', () => void> | null
  }
  if (isReading) handle?.readStart()
  else handle?.readStop()
}

/**
 * grpc-js keeps 31 bits of a deadline's milliseconds, so one beyond 24 days wraps around and may
 * expire at once. Such a call is served as one without a deadline; its client still enforces it.
 */
export function acceptLongDeadlines(server: Server): void {
  for (const listener of http2ServersOf(server)) {
    listener.prependListener('stream', (_stream, headers) => {
      if ((grpcTimeoutMs(headers) ?? 0) >= 2 ** 31) delete headers['grpc-timeout']
    })
  }
}

/** @param call as passed to the first interceptor */
export function receivingOf(call: ServerInterceptingCallInterface): Receiving {
  return call as unknown as Receiving
}

/** Bytes received so far of an incomplete message. */
export function unfinishedBytesOf({ decoder }: Receiving): number {
  const { readMessageSize: size, readMessageRemaining: missing } = decoder
  return missing === 0 ? 0 : size - missing
}

/** Whether at least one byte of an incomplete message has been received. */
export function isWithinMessage({ decoder }: Receiving): boolean {
  return decoder.readState !== 0
}

interface Connector {
  connect(socket: Socket): Promise<{ readonly socket: TLSSocket }>
}

/** Calls `secured` for every connection established with these credentials, before it is used. */
export function watchSecured(
  credentials: ChannelCredentials,
  secured: (socket: TLSSocket) => void,
): ChannelCredentials {
  const internal = credentials as unknown as {
    _createSecureConnector: (...all: readonly unknown[]) => Connector
  }
  const create = internal._createSecureConnector.bind(credentials)
  internal._createSecureConnector = (...all) => {
    const connector = create(...all)
    const connect = connector.connect.bind(connector)
    connector.connect = async (socket) => {
      const connected = await connect(socket)
      secured(connected.socket)
      return connected
    }
    return connector
  }
  return credentials
}

/** Resets a call's stream immediately, dropping unsent data. The client sees RESOURCE_EXHAUSTED. */
export function cutOff({ stream }: Pick<Receiving, 'stream'>): void {
  stream.close(constants.NGHTTP2_ENHANCE_YOUR_CALM)
}

/**
 * The connection of a call; undefined after its stream has closed.
 * @param call as passed to its handler
 */
export function sessionOfCall(call: object): Http2Session | undefined {
  return (call as { readonly call?: Partial<Receiving> }).call?.stream?.session
}

/** @param call as passed to its handler */
export function cutOffCall(call: object): void {
  cutOff((call as { readonly call: Receiving }).call)
}
