/** What HTTP/1.1 itself needs: the order of pipelined requests, and errors of the parser. */
import type { ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import type { RingKvError } from '../../../base/errors.ts'
import type { Limit } from '../../../flow/limits.ts'
import type { Connection } from '../intake/connections.ts'
import type { ApiOptions } from './options.ts'
import { badRequest, COMMON_HEADERS, httpError, problemOf, problemReply } from './replies.ts'
import { LINGER_MS } from './responder.ts'

export const HEADER_BYTES_MAX = 32 << 10
/** Maximum requests that wait behind another on their connection (pipelining). */
const PIPELINED_MAX = 64

/**
 * Waits until the earlier requests of the connection have their responses. Node.js would run
 * pipelined requests concurrently, and a read could overtake the write before it.
 * @throws RingKvError OVERLOADED
 */
export async function awaitTurn(
  { connections, intake }: ApiOptions,
  connection: Connection,
  response: ServerResponse,
): Promise<void> {
  if (!connections.admitClient(connection))
    throw tooMany(
      intake.limits.connections,
      'this node has as many connections from clients or from this address as it allows',
    )
  if (response.socket === null) {
    if (connection.pipelined >= PIPELINED_MAX)
      throw tooMany(intake.limits.session, `more than ${PIPELINED_MAX} requests are pipelined`)
    connection.pipelined++
    await new Promise((assigned) => response.once('socket', assigned))
    connection.pipelined--
  }
  connection.response = response
}

/** Responds to input that is not HTTP, is too large or is too slow, and closes the connection. */
export function protocolError(
  options: ApiOptions,
  error: NodeJS.ErrnoException,
  socket: Socket,
): void {
  // The parser reports every further chunk too.
  if (socket.writableEnded) return
  const { response } = options.connections.of(socket)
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
  options.meters.httpResponded(status)
  socket.end(
    `HTTP/1.1 ${status} ${problemOf(problem).title}\r\n${lines.join('')}\r\n${body!.toString()}`,
  )
  const timer = options.scheduler.after(LINGER_MS, () => socket.destroy())
  socket.once('close', () => timer.cancel())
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

function tooMany(limit: Limit, message: string): RingKvError {
  limit.refusals++
  return httpError('OVERLOADED', limit.describe(message), { headers: { connection: 'close' } })
}
