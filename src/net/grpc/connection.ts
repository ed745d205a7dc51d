/**
 * A gRPC client that tracks its sockets. grpc-js reports only complete messages, and its `close`
 * leaves a socket open during connect, handshake or a blocked flush, which keeps the process alive.
 */
import { connect, type NetConnectOpts, type Socket } from 'node:net'
import { Duplex } from 'node:stream'
import {
  Client,
  Metadata,
  type ChannelCredentials,
  type ChannelOptions,
  type ClientDuplexStream,
  type ClientReadableStream,
  type MethodDefinition as Method,
} from '@grpc/grpc-js'
import { interceptLookups, isSecure, replaceTcpConnect } from './grpc-internals.ts'
import { hostLookups } from './host-lookups.ts'
import { dialedConnections } from './keepalive.ts'

export class Connection extends Client {
  private readonly sockets = new Set<Socket>()
  private bytesOfClosedSockets = 0
  private lostSocket = false
  private users = 1

  /** `options` must select a local subchannel pool: the global one is shared with other clients. */
  constructor(address: string, credentials: ChannelCredentials, options: ChannelOptions) {
    super(address, credentials, options)
    const needsRelay = (isSecure(credentials) ? 'deno' : 'bun') in process.versions
    replaceTcpConnect(this, (target) =>
      needsRelay ? this.openSocket(target).then(relayed) : this.openSocket(target),
    )
    interceptLookups(this, (name, find) => hostLookups.resolve(name, find))
  }

  /** Bytes received so far, including those of incomplete messages and of flow control. */
  get receivedBytes(): number {
    let bytes = this.bytesOfClosedSockets
    for (const socket of this.sockets) bytes += socket.bytesRead
    return bytes
  }

  /** Whether an established socket has closed. A later call may reach another process. */
  get wasInterrupted(): boolean {
    return this.lostSocket
  }

  /** Rejects with a `ServiceError`. @param deadline in milliseconds since 1970 */
  unary<Request, Response>(
    { path, requestSerialize: encode, responseDeserialize: decode }: Method<Request, Response>,
    request: Request,
    deadline: number,
    metadata = new Metadata(),
    signal?: AbortSignal,
  ): Promise<Response> {
    return new Promise((resolve, reject) => {
      const cancel = (): void => call.cancel()
      const call = this.makeUnaryRequest(
        path,
        encode,
        decode,
        request,
        metadata,
        { deadline },
        (error, response) => {
          signal?.removeEventListener('abort', cancel)
          if (error === null) resolve(response!)
          else reject(error)
        },
      )
      signal?.addEventListener('abort', cancel)
    })
  }

  serverStream<Request, Response>(
    { path, requestSerialize, responseDeserialize }: Method<Request, Response>,
    request: Request,
  ): ClientReadableStream<Response> {
    return this.makeServerStreamRequest(path, requestSerialize, responseDeserialize, request)
  }

  duplex<Request, Response>(
    { path, requestSerialize, responseDeserialize }: Method<Request, Response>,
    metadata = new Metadata(),
  ): ClientDuplexStream<Request, Response> {
    return this.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, metadata)
  }

  /** Adds a user. Each calls `destroy` once, and only the last call has an effect. */
  share(): this {
    this.users++
    return this
  }

  /** Closes the client and its sockets at once. Calls in flight fail, unsent bytes are dropped. */
  destroy(): void {
    if (--this.users > 0) return
    this.close()
    for (const socket of this.sockets) socket.destroy()
  }

  private openSocket(target: NetConnectOpts): Promise<Socket> {
    return new Promise((resolve, reject) => {
      const socket = connect(target, () => resolve(socket))
      this.sockets.add(socket)
      dialedConnections.add(socket)
      socket.on('error', reject)
      socket.once('close', () => {
        this.sockets.delete(socket)
        this.bytesOfClosedSockets += socket.bytesRead
        this.lostSocket ||= socket.bytesRead > 0
        reject(new Error('Socket closed'))
      })
    })
  }
}

/**
 * Bun's HTTP/2 reads a plaintext socket natively and leaves `bytesRead` at 0, so a busy connection
 * would look dead. Deno 2.8 panics if the socket under a TLS connection in use is destroyed.
 * Neither happens behind a plain stream.
 */
function relayed(socket: Socket): Duplex {
  const relay = new Duplex({
    read: () => void socket.resume(),
    write: (chunk: Buffer, _encoding, done) => void socket.write(chunk, done),
    final: (done) => void socket.end(done),
  })
  socket.on('data', (chunk: Buffer) => {
    if (!relay.push(chunk)) socket.pause()
  })
  socket.once('close', () => relay.destroy())
  relay.once('close', () => socket.destroy())
  return Object.assign(relay, {
    setNoDelay: () => socket.setNoDelay(),
    ref: () => socket.ref(),
    unref: () => socket.unref(),
  })
}
