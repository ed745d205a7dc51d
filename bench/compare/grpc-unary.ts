/**
 * A minimal client for one unary gRPC method, so that a benchmark on two cores measures the server
 * and not the client. gRPC libraries allocate an object, events and a stream per call. This client
 * writes HTTP/2 frames directly, and batches all calls of an event-loop turn into one write.
 *
 * It implements only the parts of RFC 9113 and RFC 7541 that it needs: one plaintext connection,
 * and identical headers on every request. A response without a message counts as an error.
 */
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'

const PREFACE = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n')
const FRAME_HEADER = 9
const GRPC_HEADER = 5
const WINDOW_MAX = 2 ** 31 - 1
const INITIAL_WINDOW = 65_535
/** The largest frame payload that every server accepts, in bytes. */
const PAYLOAD_MAX = 16_384

const DATA = 0
const HEADERS = 1
const RST_STREAM = 3
const SETTINGS = 4
const PING = 6
const GOAWAY = 7
const WINDOW_UPDATE = 8

const END_STREAM = 1
const ACK = 1
const END_HEADERS = 4

const SETTING_INITIAL_WINDOW = 4

export type ResponseCallback = (message: Buffer | undefined) => void

interface Call {
  readonly onResponse: ResponseCallback
  message: Buffer | undefined
}

export class GrpcUnary {
  private readonly socket: Socket
  private readonly firstHeaders: Buffer
  private readonly calls = new Map<number, Call>()
  private readonly waiting: {
    readonly request: Uint8Array
    readonly onResponse: ResponseCallback
  }[] = []
  private outbox: Buffer[] = []
  private rest: Buffer = Buffer.alloc(0)
  private nextStream = 1
  /** The remaining flow-control window of the connection, in bytes. */
  private window = INITIAL_WINDOW
  /** How much of its own window the server has used, in bytes. */
  private receivedBytes = 0

  private constructor(socket: Socket, address: string, path: string) {
    this.socket = socket
    this.firstHeaders = headersOf(address, path)
    socket.setNoDelay(true)
    socket.on('data', (bytes: Buffer) => this.received(bytes))
    // An error closes the socket, which fails the calls.
    socket.on('error', () => undefined)
    socket.on('close', () => this.closed())
    const settings = Buffer.alloc(6)
    settings.writeUInt16BE(SETTING_INITIAL_WINDOW, 0)
    settings.writeUInt32BE(WINDOW_MAX, 2)
    this.write(PREFACE, frame(SETTINGS, 0, 0, settings), windowUpdate(WINDOW_MAX - INITIAL_WINDOW))
  }

  /** @param path the method's path, such as `/package.Service/Method` */
  static async connect(address: string, path: string): Promise<GrpcUnary> {
    const [host, port] = address.split(':')
    const socket = connect(Number(port), host)
    await once(socket, 'connect')
    return new GrpcUnary(socket, address, path)
  }

  /** Sends a request. `onResponse` receives the message, or undefined if the call failed. */
  call(request: Uint8Array, onResponse: ResponseCallback): void {
    const size = GRPC_HEADER + request.length
    if (size > INITIAL_WINDOW) throw new RangeError("the request exceeds a stream's window")
    if (this.socket.destroyed) {
      setImmediate(onResponse, undefined)
      return
    }
    if (size > this.window) {
      this.waiting.push({ request, onResponse })
      return
    }
    this.window -= size
    const stream = this.nextStream
    this.nextStream += 2
    this.calls.set(stream, { onResponse, message: undefined })
    const prefix = Buffer.alloc(GRPC_HEADER)
    prefix.writeUInt32BE(request.length, 1)
    // The first request fills the server's HPACK dynamic table; later requests refer to it by
    // index.
    const headers = stream === 1 ? this.firstHeaders : INDEXED_HEADERS
    this.write(frame(HEADERS, END_HEADERS, stream, headers))
    if (size <= PAYLOAD_MAX) {
      this.write(frame(DATA, END_STREAM, stream, prefix, request))
      return
    }
    const body = Buffer.concat([prefix, request])
    for (let at = 0; at < size; at += PAYLOAD_MAX) {
      const end = at + PAYLOAD_MAX
      this.write(frame(DATA, end >= size ? END_STREAM : 0, stream, body.subarray(at, end)))
    }
  }

  close(): void {
    this.socket.destroy()
  }

  private write(...parts: readonly Buffer[]): void {
    if (this.outbox.length === 0) {
      process.nextTick(() => {
        const bytes = Buffer.concat(this.outbox)
        this.outbox = []
        this.socket.write(bytes)
      })
    }
    this.outbox.push(...parts)
  }

  private received(bytes: Buffer): void {
    let rest = this.rest.length === 0 ? bytes : Buffer.concat([this.rest, bytes])
    while (rest.length >= FRAME_HEADER) {
      const end = FRAME_HEADER + rest.readUIntBE(0, 3)
      if (rest.length < end) break
      const stream = rest.readUInt32BE(5) & WINDOW_MAX
      this.frame(rest[3]!, rest[4]!, stream, rest.subarray(FRAME_HEADER, end))
      rest = rest.subarray(end)
    }
    this.rest = rest
  }

  private frame(type: number, flags: number, stream: number, body: Buffer): void {
    if (type === DATA && (this.receivedBytes += body.length) > WINDOW_MAX / 2) {
      this.write(windowUpdate(this.receivedBytes))
      this.receivedBytes = 0
    }
    const call = this.calls.get(stream)
    if (type === DATA && call !== undefined) {
      call.message = call.message === undefined ? body : Buffer.concat([call.message, body])
    } else if (type === SETTINGS && (flags & ACK) === 0) this.write(frame(SETTINGS, ACK, 0))
    else if (type === PING && (flags & ACK) === 0) this.write(frame(PING, ACK, 0, body))
    else if (type === WINDOW_UPDATE && stream === 0) {
      this.window += body.readUInt32BE(0)
      const { waiting } = this
      for (const { request, onResponse } of waiting.splice(0)) this.call(request, onResponse)
    } else if (type === GOAWAY) this.socket.destroy()
    const isOver = type === RST_STREAM || (flags & END_STREAM) !== 0
    if (call === undefined || !isOver || (type !== HEADERS && type !== RST_STREAM)) return
    this.calls.delete(stream)
    call.onResponse(type === RST_STREAM ? undefined : call.message?.subarray(GRPC_HEADER))
  }

  private closed(): void {
    for (const { onResponse } of this.calls.values()) onResponse(undefined)
    this.calls.clear()
    for (const { onResponse } of this.waiting.splice(0)) onResponse(undefined)
  }
}

function frame(
  type: number,
  flags: number,
  stream: number,
  ...body: readonly Uint8Array[]
): Buffer {
  const length = body.reduce((sum, part) => sum + part.length, 0)
  const header = Buffer.alloc(FRAME_HEADER)
  header.writeUIntBE(length, 0, 3)
  header[3] = type
  header[4] = flags
  header.writeUInt32BE(stream, 5)
  return Buffer.concat([header, ...body])
}

function windowUpdate(bytes: number): Buffer {
  const increment = Buffer.alloc(4)
  increment.writeUInt32BE(bytes)
  return frame(WINDOW_UPDATE, 0, 0, increment)
}

/** `:method POST` and `:scheme http`, from the HPACK static table. */
const STATIC = [0x83, 0x86]
/** Indexes of the four headers that the first request adds to the dynamic table, newest first. */
const INDEXED_HEADERS = Buffer.from([...STATIC, 0x80 | 65, 0x80 | 64, 0x80 | 63, 0x80 | 62])

function headersOf(address: string, path: string): Buffer {
  const text = (value: string): Buffer =>
    Buffer.concat([Buffer.from([value.length]), Buffer.from(value)])
  const named = (index: number, value: string): Buffer =>
    Buffer.concat([Buffer.from([0x40 | index]), text(value)])
  const [pathName, authorityName, contentTypeName] = [4, 1, 31] as const
  return Buffer.concat([
    Buffer.from(STATIC),
    named(pathName, path),
    named(authorityName, address),
    named(contentTypeName, 'application/grpc'),
    Buffer.from([0x40]),
    text('te'),
    text('trailers'),
  ])
}
