/**
 * The connections of the API: their limits, the order of their requests, and their protocol errors.
 */
import type { Server, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { TLSSocket } from 'node:tls'
import type { RingKvError } from '../../base/errors.ts'
import { verifiedPeerOn, type VerifiedPeer } from '../../net/grpc/verified-peer.ts'
import type { ApiOptions } from './options.ts'
import { badRequest, COMMON_HEADERS, httpError, problemOf, problemReply } from './replies.ts'
import { LINGER_MS } from './responder.ts'

export const HEADER_BYTES_MAX = 32 << 10
/** Maximum requests that wait behind another on their connection (pipelining). */
const PIPELINED_MAX = 64

export interface Connection {
  /** The remote address and port. */
  readonly peer: string
  readonly certificate: VerifiedPeer | undefined
  readonly isAdmitted: boolean
  /** The response to the request that is being served, or was served last. */
  response: ServerResponse | undefined
  pipelined: number
}

export class Connections {
  private readonly options: ApiOptions
  private readonly bySocket = new WeakMap<Socket, Connection>()
  /** Includes those within their TLS handshake, which the HTTP server does not know yet. */
  private readonly sockets = new Set<Socket>()

  constructor(options: ApiOptions) {
    this.options = options
  }

  watch(server: Server): void {
    const { connectionLimits, meters } = this.options
    for (const limit of connectionLimits) limit.watchSockets(server)
    server.on('connection', (socket: Socket) => {
      meters.httpConnections = this.sockets.add(socket).size
      socket.once('close', () => {
        this.sockets.delete(socket)
        meters.httpConnections = this.sockets.size
      })
    })
  }

  destroyAll(): void {
    for (const socket of this.sockets) socket.destroy()
  }

  /** The first request on a connection decides whether it gets a client slot. */
  of(socket: Socket): Connection {
    let connection = this.bySocket.get(socket)
    if (connection === undefined) {
      const { connectionLimits } = this.options
      connection = {
        peer: `${socket.remoteAddress ?? ''}:${socket.remotePort ?? 0}`,
        certificate: socket instanceof TLSSocket ? verifiedPeerOn(socket) : undefined,
        isAdmitted: connectionLimits.every((limit) => limit.admitClient(socket)),
        response: undefined,
        pipelined: 0,
      }
      this.bySocket.set(socket, connection)
    }
    return connection
  }

  /**
   * Waits until the earlier requests of the connection have their responses. Node.js would run
   * pipelined requests concurrently, and a read could overtake the write before it.
   * @throws RingKvError OVERLOADED
   */
  async awaitTurn(connection: Connection, response: ServerResponse): Promise<void> {
    if (!connection.isAdmitted)
      throw tooMany(
        'this node has as many connections from clients or from this address as it allows',
      )
    if (response.socket === null) {
      if (connection.pipelined >= PIPELINED_MAX)
        throw tooMany(`more than ${PIPELINED_MAX} requests are pipelined`)
      connection.pipelined++
      await new Promise((assigned) => response.once('socket', assigned))
      connection.pipelined--
    }
    connection.response = response
  }

  /** Responds to input that is not HTTP, is too large or is too slow, and closes the connection. */
  protocolError(error: NodeJS.ErrnoException, socket: Socket): void {
    // The parser reports every further chunk too.
    if (socket.writableEnded) return
    const { response } = this.bySocket.get(socket) ?? {}
    // The client would take the error for the outcome of that request, which may be a write.
    const isServing =
      response?.writableFinished === false && (response.req.complete || response.headersSent)
    if (!socket.writable || isServing) {
      socket.destroy()
      return
    }
    const problem = errorOfParser(error)
    const { status, headers, body } = problemReply(problem)
    const all = {
      ...COMMON_HEADERS,
      ...headers,
      'content-length': body!.length,
      connection: 'close',
    }
    const lines = Object.entries(all).map(([name, value]) => `${name}: ${value}\r\n`)
    this.options.meters.httpResponded(status)
    socket.end(
      `HTTP/1.1 ${status} ${problemOf(problem).title}\r\n${lines.join('')}\r\n${body!.toString()}`,
    )
    const timer = this.options.scheduler.after(LINGER_MS, () => socket.destroy())
    socket.once('close', () => timer.cancel())
  }
}

function errorOfParser({
  code,
  reason,
}: {
  code?: string | undefined
  reason?: string
}): RingKvError {
  if (code === 'HPE_HEADER_OVERFLOW') {
    return badRequest(
      431,
      `the URL and the headers are larger than the limit of ${HEADER_BYTES_MAX} bytes`,
    )
  }
  if (code === 'ERR_HTTP_REQUEST_TIMEOUT')
    return badRequest(408, 'the request did not arrive in time')
  // After a space in the URL, the parser expects the constant "HTTP/".
  const cause =
    code === 'HPE_INVALID_URL' || code === 'HPE_INVALID_CONSTANT'
      ? 'percent-encode the spaces, control characters and non-ASCII characters of the URL'
      : reason
  return badRequest(400, `the request is not valid HTTP/1.1${cause ? `: ${cause}` : ''}`)
}

function tooMany(message: string): RingKvError {
  return httpError('OVERLOADED', message, { headers: { connection: 'close' } })
}
