/**
 * One record for each connection to the gRPC port or the HTTP API, and the limits on their number:
 * for each address, and in total (connection-slots.ts). They apply before any request is
 * authenticated. Nodes are exempt, so that clients cannot starve Raft or placement.
 */
import type { ServerResponse } from 'node:http'
import type { ServerHttp2Session } from 'node:http2'
import type { Server, Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'
import type { Scheduler } from '../../../base/clock.ts'
import type { NetLog } from '../../../net/grpc/net-log.ts'
import type { Revocations } from '../../../net/grpc/revocations.ts'
import { verifiedPeerOn, type VerifiedPeer } from '../../../net/grpc/verified-peer.ts'
import { isNodeCertificate } from '../../../security/subject.ts'
import { ConnectionSlots, type SlotLimits } from './connection-slots.ts'

export interface ConnectionOptions {
  readonly slots: SlotLimits
  /** Maximum client connections per address. The same number again may be in their handshake. */
  readonly perAddress: number
  /** Without TLS, only the calls that it makes distinguish a node from a client. */
  readonly secure: boolean
  readonly revocations: Revocations
  readonly scheduler: Scheduler
  readonly log: NetLog
  /** A connection was rejected or evicted for lack of a slot. */
  readonly rejected: () => void
  readonly acceptFailed: (error: Error) => void
}

/** Time limit for the HTTP/2 handshake, in milliseconds. The TLS handshake has its own. */
const HANDSHAKE_MS = 5_000
/** A connection without a slot after this many milliseconds is closed once its calls have ended. */
const PENDING_MS = 10_000
const LOG_EVERY_MS = 60_000
/** The resident memory of an idle connection with a peer, in bytes (`npm run bench -- peers`). */
export const PEER_CONNECTION_BYTES = { plain: 64 << 10, secure: 128 << 10 }

export class Connection {
  readonly socket: Socket
  readonly address: string
  /** The remote address and port. */
  readonly peer: string
  stage: 'handshake' | 'client' | 'refused' | 'node' | 'closed' = 'closed'
  certificate: VerifiedPeer | undefined = undefined
  /** gRPC only. */
  session: ServerHttp2Session | undefined = undefined
  /** What its streams have received and not handled yet. */
  unreadBytes = 0
  /** The receive window of the connection as a whole; 0 = the initial one. */
  windowBytes = 0
  /** HTTP only: the current or last response, and the requests behind it. */
  response: ServerResponse | undefined = undefined
  pipelined = 0

  constructor(socket: Socket) {
    this.socket = socket
    this.address = socket.remoteAddress ?? ''
    this.peer = `${this.address}:${socket.remotePort ?? 0}`
  }
}

export class Connections {
  private readonly options: ConnectionOptions
  private readonly slots: ConnectionSlots<Connection>
  /** TLS and HTTP/2 wrap the socket, so its addresses identify a connection. */
  private readonly byName = new Map<string, Connection>()
  private readonly known = new WeakMap<Socket | ServerHttp2Session, Connection>()
  /** By stage and address. */
  private readonly counts = new Map<string, number>()
  private isLogged = false

  constructor(options: ConnectionOptions) {
    this.options = options
    this.slots = new ConnectionSlots(options.slots, ({ socket, session }) => {
      options.rejected()
      session?.destroy()
      socket.destroy()
    })
  }

  get size(): number {
    return this.byName.size
  }

  /** The estimated memory of the connections to and from peers. */
  get peerBytes(): number {
    return this.slots.peerCount * PEER_CONNECTION_BYTES[this.options.secure ? 'secure' : 'plain']
  }

  watch(server: Server): void {
    // Prepended, because without TLS the library's own listener emits `session` synchronously.
    server.prependListener('connection', (socket: Socket) => this.connected(socket))
    server.on('secureConnection', (socket: TLSSocket) => this.secured(socket))
    server.on('session', (session: ServerHttp2Session) => this.greeted(session))
    server.on('error', this.options.acceptFailed)
    server.on('tlsClientError', (error: Error, { remoteAddress = '' }: TLSSocket) => {
      this.options.log({ kind: 'handshake-failed', peer: remoteAddress, reason: error.message })
    })
  }

  of(socket: Socket): Connection {
    let connection = this.known.get(socket)
    if (connection !== undefined) return connection
    connection = this.byName.get(nameOf(socket)) ?? new Connection(socket)
    this.known.set(socket, connection)
    return connection
  }

  ofSession(session: object | undefined): Connection | undefined {
    return this.known.get(session as ServerHttp2Session)
  }

  /** Whether the connection may carry a client's requests. If not, it is closed after its calls. */
  admitClient(connection: Connection): boolean {
    if (!this.endHandshake(connection)) return false
    if (this.slots.admitClient(connection)) return true
    this.options.rejected()
    // A turn later, so that other calls that have arrived on it get their status too.
    this.options.scheduler.endOfTurn(() => connection.session?.close())
    return false
  }

  /** Health checks, logins and admin calls are served without a slot too, but take a free one. */
  admitOther(connection: Connection, isNodeService: boolean): void {
    if (isNodeService && !this.options.secure) this.move(connection, 'node')
    if (isNodeService && connection.stage === 'node') this.slots.admitPeer(connection)
    else this.slots.admitClient(connection)
  }

  private connected(socket: Socket): void {
    const name = nameOf(socket)
    const connection = new Connection(socket)
    this.byName.set(name, connection)
    this.slots.accept(connection)
    socket.once('close', () => {
      this.move(connection, 'closed')
      this.slots.release(connection)
      if (this.byName.get(name) === connection) this.byName.delete(name)
    })
    connection.stage = 'handshake'
    // Deferred: grpc-js is about to set up the connection, and fails on a closed socket.
    if (!this.isWithinLimit(connection, this.count(connection, 1)))
      this.options.scheduler.endOfTurn(() => socket.destroy())
  }

  private secured(socket: TLSSocket): void {
    // The TLS handshake also accepts untrusted certificates, whose contents mean nothing.
    if (!socket.authorized) return
    const { revocations } = this.options
    const connection = this.of(socket)
    connection.certificate = verifiedPeerOn(socket)
    const certificate = socket.getPeerCertificate()
    // A connection with a revoked certificate counts as a client, and its first call fails.
    if (revocations.has(certificate)) return
    revocations.watch(socket)
    if (isNodeCertificate(certificate)) this.move(connection, 'node')
  }

  private greeted(session: ServerHttp2Session): void {
    const { scheduler } = this.options
    const connection = this.of(session.socket)
    connection.session = session
    this.known.set(session, connection)
    let timer = scheduler.after(HANDSHAKE_MS, () => session.destroy())
    session.once('close', () => timer.cancel())
    session.once('remoteSettings', () => {
      timer.cancel()
      // A client may connect long before its first call.
      timer = scheduler.after(PENDING_MS, () => void this.admitClient(connection))
      if (!this.endHandshake(connection)) session.destroy()
    })
  }

  /** Returns false if the connection's address has too many. */
  private endHandshake(connection: Connection): boolean {
    if (connection.stage !== 'handshake') return connection.stage !== 'refused'
    if (this.isWithinLimit(connection, this.move(connection, 'client'))) return true
    this.move(connection, 'refused')
    return false
  }

  /** Returns how many connections of its address are in that stage now. */
  private move(connection: Connection, stage: Connection['stage']): number {
    if (connection.stage === 'closed') return 0
    this.count(connection, -1)
    connection.stage = stage
    return stage === 'closed' ? 0 : this.count(connection, 1)
  }

  private count({ stage, address }: Connection, change: number): number {
    const key = `${stage} ${address}`
    const count = (this.counts.get(key) ?? 0) + change
    if (count === 0) this.counts.delete(key)
    else this.counts.set(key, count)
    return count
  }

  private isWithinLimit({ address }: Connection, count: number): boolean {
    const { perAddress, log, scheduler } = this.options
    if (count <= perAddress) return true
    if (!this.isLogged) {
      this.isLogged = true
      scheduler.after(LOG_EVERY_MS, () => (this.isLogged = false))
      log({ kind: 'too-many-connections', peer: address })
    }
    return false
  }
}

/** A client may use one of its ports for several ports of this node. */
function nameOf({ remoteAddress, remotePort, localPort }: Socket): string {
  return `${remoteAddress}:${remotePort} ${localPort}`
}
