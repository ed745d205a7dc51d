/**
 * A minimal HTTP/1.1 client, so that a benchmark on two cores measures the server and not the
 * client. Each connection has at most one request in flight.
 */
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'

/**
 * @param status 0 if the connection has ended
 * @param response as it arrived, with its headers
 */
type OnResponse = (status: number, response: string) => void

const CONTENT_LENGTH = /^content-length: (\d+)/im
const LAST_CHUNK = /\r\n0\r\n(.+\r\n)*\r\n$/
/** Enough for the last chunk and its trailers. */
const TAIL_BYTES = 1024
const NO_RESPONSE = { received: '', size: undefined, tail: '', onResponse: undefined }

export function httpRequest(method: string, path: string, body = ''): string {
  return `${method} ${path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${body.length}\r\n\r\n${body}`
}

interface Connection {
  readonly socket: Socket
  received: string
  /** The size of the response with its headers, once they have arrived. Infinity if chunked. */
  size: number | undefined
  /** The end of `received`. To search all of it would copy it for every packet. */
  tail: string
  onResponse: OnResponse | undefined
}

export class HttpPool {
  private readonly sockets: Socket[] = []
  /** The least recently used first, so that none reaches the server's idle timeout. */
  private readonly idle: Connection[] = []

  /** Connects to the loopback ports in turn. */
  static async connect(ports: readonly number[], connections: number): Promise<HttpPool> {
    const pool = new HttpPool()
    for (let i = 0; i < connections; i++) {
      await pool.add(ports[i % ports.length]!)
      // A node closes a connection that sends no request.
      await new Promise((responded) =>
        pool.sendOn(
          pool.idle.pop()!,
          httpRequest('GET', '/v1/keyspaces/default/keys/none'),
          responded,
        ),
      )
    }
    return pool
  }

  /** Returns false, and sends nothing, if every connection is busy. */
  send(request: string, onResponse: OnResponse): boolean {
    const connection = this.idle.shift()
    if (connection !== undefined) this.sendOn(connection, request, onResponse)
    return connection !== undefined
  }

  close(): void {
    for (const socket of this.sockets) socket.destroy()
  }

  private sendOn(connection: Connection, request: string, onResponse: OnResponse): void {
    connection.onResponse = onResponse
    if (connection.socket.destroyed) setImmediate(onResponse, 0, '')
    else connection.socket.write(request, 'latin1')
  }

  private async add(port: number): Promise<void> {
    const socket = connect(port, '127.0.0.1').setNoDelay(true)
    const connection: Connection = { socket, ...NO_RESPONSE }
    const finish = (status: number): void => {
      const { onResponse, received } = connection
      Object.assign(connection, NO_RESPONSE)
      if (status !== 0) this.idle.push(connection)
      onResponse?.(status, received)
    }
    socket.on('data', (bytes: Buffer) => {
      const text = bytes.toString('latin1')
      const received = (connection.received += text)
      const size = (connection.size ??= sizeOf(received))
      if (size === undefined) return
      if (size === Infinity) connection.tail = (connection.tail + text).slice(-TAIL_BYTES)
      if (received.length >= size || LAST_CHUNK.test(connection.tail))
        finish(Number(received.slice(9, 12)))
    })
    socket.on('close', () => finish(0)).on('error', () => undefined)
    this.sockets.push(socket)
    await once(socket, 'connect')
    this.idle.push(connection)
  }
}

function sizeOf(text: string): number | undefined {
  const end = text.indexOf('\r\n\r\n')
  if (end < 0) return undefined
  return end + 4 + Number(CONTENT_LENGTH.exec(text.slice(0, end))?.[1] ?? Infinity)
}
