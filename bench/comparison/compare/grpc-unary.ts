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
const SETTING_BYTES = 6

export type ResponseCallback = (message: Buffer | undefined) => void

interface Call {
  readonly onResponse: ResponseCallback
  /** The payloads of the response's frames so far. */
  readonly received: Buffer[]
  /** The part of the request that flow control still holds back. */
  unsent: Uint8Array
  /** The stream's window updates, less the bytes that were sent. */
  credit: number
}

export class GrpcUnary {
  private readonly socket: Socket
  private readonly firstHeaders: Buffer
  private readonly calls = new Map<number, Call>()
  /** The calls with unsent bytes, by stream. */
  private readonly sending = new Map<number, Call>()
  private readonly waiting: {
    readonly request: Uint8Array
    readonly onResponse: ResponseCallback
  }[] = []
  private outbox: Uint8Array[] = []
  private rest: Buffer = Buffer.alloc(0)
  private nextStream = 1
  /** The remaining flow-control window of the connection, in bytes. */
  private window = INITIAL_WINDOW
  /** The initial window of each stream, in bytes. */
  private streamWindow = INITIAL_WINDOW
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
    const settings = Buffer.alloc(SETTING_BYTES)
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
    const size = Math.min(GRPC_HEADER + request.length, PAYLOAD_MAX)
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
    const unsent = request.subarray(size - GRPC_HEADER)
    const call: Call = { onResponse, received: [], unsent, credit: -size }
    this.calls.set(stream, call)
    const prefix = Buffer.alloc(GRPC_HEADER)
    prefix.writeUInt32BE(request.length, 1)
    // The first request fills the server's HPACK dynamic table; later requests refer to it by
    // index.
    const headers = stream === 1 ? this.firstHeaders : INDEXED_HEADERS
    this.write(frame(HEADERS, END_HEADERS, stream, headers))
    const isWhole = unsent.length === 0
    const first = isWhole ? request : request.subarray(0, size - GRPC_HEADER)
    this.write(frameHeader(DATA, isWhole ? END_STREAM : 0, stream, size), prefix, first)
    if (isWhole) return
    this.sending.set(stream, call)
    this.sendRest()
  }

  close(): void {
    this.socket.destroy()
  }

  /** Sends as much of the started requests as the windows allow. */
  private sendRest(): void {
    for (const [stream, call] of this.sending) {
      for (;;) {
        const { unsent, credit } = call
        const size = Math.min(unsent.length, PAYLOAD_MAX, this.window, this.streamWindow + credit)
        if (size <= 0) break
        const flags = size === unsent.length ? END_STREAM : 0
        this.write(frameHeader(DATA, flags, stream, size), unsent.subarray(0, size))
        call.unsent = unsent.subarray(size)
        call.credit -= size
        this.window -= size
      }
      if (call.unsent.length === 0) this.sending.delete(stream)
    }
  }

  private write(...parts: readonly Uint8Array[]): void {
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
    if (type === DATA) call?.received.push(body)
    else if (type === SETTINGS && (flags & ACK) === 0) this.applySettings(body)
    else if (type === PING && (flags & ACK) === 0) this.write(frame(PING, ACK, 0, body))
    else if (type === WINDOW_UPDATE) {
      if (stream === 0) this.window += body.readUInt32BE(0)
      else if (call !== undefined) call.credit += body.readUInt32BE(0)
      this.sendRest()
      const { waiting } = this
      for (const { request, onResponse } of waiting.splice(0)) this.call(request, onResponse)
    } else if (type === GOAWAY) this.socket.destroy()
    const isOver = type === RST_STREAM || (flags & END_STREAM) !== 0
    if (call === undefined || !isOver || (type !== HEADERS && type !== RST_STREAM)) return
    this.calls.delete(stream)
    this.sending.delete(stream)
    const message = call.received.length > 1 ? Buffer.concat(call.received) : call.received[0]
    call.onResponse(type === RST_STREAM ? undefined : message?.subarray(GRPC_HEADER))
  }

  private applySettings(body: Buffer): void {
    for (let at = 0; at < body.length; at += SETTING_BYTES) {
      if (body.readUInt16BE(at) === SETTING_INITIAL_WINDOW)
        this.streamWindow = body.readUInt32BE(at + 2)
    }
    this.write(frame(SETTINGS, ACK, 0))
    this.sendRest()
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
  body: Buffer = Buffer.alloc(0),
): Buffer {
  return Buffer.concat([frameHeader(type, flags, stream, body.length), body])
}

function frameHeader(type: number, flags: number, stream: number, length: number): Buffer {
  const header = Buffer.allocUnsafe(FRAME_HEADER)
  header.writeUIntBE(length, 0, 3)
  header[3] = type
  header[4] = flags
  header.writeUInt32BE(stream, 5)
  return header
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
