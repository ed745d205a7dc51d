/**
 * What grpc-js has, and does not offer: its HTTP/2 servers and streams, and the sockets of clients.
 * Without them a server can neither see how much a client sends that is never a whole message, nor
 * get rid of one that does not read; and a client cannot end a connection whose other side is no
 * longer trusted. All uses of such fields are here; test/net/grpc/guests.test.ts and
 * test/net/peer/node-certificates.test.ts fail when they change.
 */
import { constants, type Http2Server, type Http2Session, type ServerHttp2Stream } from 'node:http2'
import type { Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'
import type { ChannelCredentials, Server, ServerInterceptingCallInterface } from '@grpc/grpc-js'

/** A call while its messages come. */
export interface Receiving {
  readonly stream: ServerHttp2Stream
  /** Takes messages out of the bytes that come. */
  readonly decoder: {
    /** 0 = between two messages. */
    readonly readState: number
    readonly readMessageSize: number
    readonly readMessageRemaining: number
  }
}

/** Of a server that listens. */
export function http2ServersOf(server: Server): readonly Http2Server[] {
  const { http2Servers } = server as unknown as { readonly http2Servers: Map<Http2Server, unknown> }
  return [...http2Servers.keys()]
}

/** A `grpc-timeout` has at most eight digits, so only these units can overflow. */
const LONG_TIMEOUT = /^(\d{1,8})\s*([HMS])/
const UNIT_MS: Readonly<Record<string, number>> = { H: 3_600_000, M: 60_000, S: 1000 }

/**
 * grpc-js keeps 31 bits of a deadline's milliseconds, so one beyond 24 days wraps around and may
 * expire at once. Such a call is served as one without a deadline; its client still enforces it.
 */
export function acceptLongDeadlines(server: Server): void {
  for (const listener of http2ServersOf(server)) {
    listener.prependListener('stream', (_stream, headers) => {
      const match = LONG_TIMEOUT.exec(String(headers['grpc-timeout']))
      const isLong = match !== null && Number(match[1]) * UNIT_MS[match[2]!]! >= 2 ** 31
      if (isLong) delete headers['grpc-timeout']
    })
  }
}

/** @param call as the first interceptor gets it */
export function receivingOf(call: ServerInterceptingCallInterface): Receiving {
  return call as unknown as Receiving
}

/** Bytes that are here of a message that has not come whole. */
export function unfinishedBytesOf({ decoder }: Receiving): number {
  const { readMessageSize: size, readMessageRemaining: missing } = decoder
  return missing === 0 ? 0 : size - missing
}

/** Whether a message has come in part, be it a single byte. */
export function isWithinMessage({ decoder }: Receiving): boolean {
  return decoder.readState !== 0
}

interface Connector {
  connect(socket: Socket): Promise<{ readonly socket: TLSSocket }>
}

/** Tells of every connection that is secured with these credentials, before it is used. */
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

/** Ends a call at once, whatever waits to be sent on it. The client sees RESOURCE_EXHAUSTED. */
export function cutOff({ stream }: Pick<Receiving, 'stream'>): void {
  stream.close(constants.NGHTTP2_ENHANCE_YOUR_CALM)
}

/**
 * The connection of a call; undefined after its stream has closed.
 * @param call as its handler gets it
 */
export function sessionOfCall(call: object): Http2Session | undefined {
  return (call as { readonly call?: Partial<Receiving> }).call?.stream?.session
}

/** @param call as its handler gets it */
export function cutOffCall(call: object): void {
  cutOff((call as { readonly call: Receiving }).call)
}
