/**
 * Protects a server from resource exhaustion before any request is authenticated. It limits
 * connections per address, connections that never complete the HTTP/2 handshake, and messages that
 * are never finished (slowloris). grpc-js limits streams and message size, but not the number of
 * partial messages.
 *
 * Connections of nodes are recognized by their certificates and exempt from all limits, so clients
 * cannot starve Raft or placement traffic. Without TLS, nodes and clients cannot be distinguished.
 */
import type { ServerHttp2Session } from 'node:http2'
import type { Server as NetServer, Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'
import type { Server, ServerInterceptingCallInterface, ServerInterceptor } from '@grpc/grpc-js'
import type { Scheduler, Timer } from '../../base/clock.ts'
import { EvictingBudget } from '../../base/evicting-budget.ts'
import { isNodeCertificate } from '../../security/subject.ts'
import { socketName } from './connection-limiter.ts'
import {
  cutOff,
  http2ServersOf,
  isWithinMessage,
  receivingOf,
  unfinishedBytesOf,
  type Receiving,
} from './grpc-internals.ts'
import type { NetLog } from './net-log.ts'
import type { Revocations } from './revocations.ts'

export interface ConnectionLimits {
  /** Maximum client connections per address. The same number again may be in their handshake. */
  readonly perAddress: number
  /** Maximum bytes of partially received messages, across all clients. */
  readonly unfinishedBytes: number
}

export interface ConnectionGuardOptions {
  readonly limits: ConnectionLimits
  readonly scheduler: Scheduler
  readonly log: NetLog
  readonly revocations: Revocations
}

/**
 * Time limit for the HTTP/2 handshake, in milliseconds. The preceding TLS handshake has its own
 * limit.
 */
const HANDSHAKE_MS = 5_000
/** A call whose first message stalls is cut off after one to two times this many milliseconds. */
const STALL_MS = 10_000
const LOG_EVERY_MS = 60_000

type Stage = 'handshake' | 'client' | 'node'

export class ConnectionGuard {
  private readonly options: ConnectionGuardOptions
  private readonly counts = new Map<string, number>()
  /** The stage of each connection, by its `socketName`. */
  private readonly connections = new Map<string, Stage>()
  private readonly unfinished: EvictingBudget<Receiving>
  /** Calls without a complete message that are new or have received data since the last check. */
  private progressing = new Set<Receiving>()
  /** Calls without a complete message that have received nothing since the last check. */
  private stalled = new Set<Receiving>()
  private stallTimer: Timer | undefined
  private isLogged = false

  constructor(options: ConnectionGuardOptions) {
    this.options = options
    this.unfinished = new EvictingBudget<Receiving>(options.limits.unfinishedBytes, cutOff)
  }

  /** The number of connections in all stages. */
  get connectionCount(): number {
    return this.connections.size
  }

  /** Whether the connection with this name has presented a node certificate. */
  isNode(name: string): boolean {
    return this.connections.get(name) === 'node'
  }

  /** Pass this to the server's constructor. */
  readonly interceptor = ((_method: unknown, call: ServerInterceptingCallInterface) => {
    const receiving = receivingOf(call)
    const { stream } = receiving
    // The connection may have ended right after the headers of this call.
    if (stream.session === undefined) return call
    if (!this.isNode(socketName(stream.session.socket))) {
      stream.on('data', () => this.received(receiving))
      stream.once('close', () => {
        this.unfinished.setUsage(receiving, 0)
        this.untrack(receiving)
      })
      this.progressing.add(receiving)
      this.stallTimer ??= this.options.scheduler.after(STALL_MS, () => this.cutOffStalled())
    }
    // Return the call itself: a wrapper would add a cost to every message.
    return call
  }) as unknown as ServerInterceptor

  /** Call this once the server is listening. */
  watch(server: Server): void {
    for (const listener of http2ServersOf(server)) {
      this.watchSockets(listener)
      listener.on('session', (session: ServerHttp2Session) => this.onSession(session))
    }
  }

  /** Counts the connections of a server. Unless it serves gRPC, it must call `admitClient`. */
  watchSockets(listener: NetServer): void {
    listener.on('connection', (socket: Socket) => this.connected(socket))
    listener.on('secureConnection', (socket: TLSSocket) => {
      // The TLS handshake also accepts untrusted certificates, whose contents mean nothing.
      if (!socket.authorized) return
      const { revocations } = this.options
      const certificate = socket.getPeerCertificate()
      // A connection with a revoked certificate counts as a client, and gets an error at its
      // first call.
      if (revocations.has(certificate)) return
      revocations.watch(socket)
      if (isNodeCertificate(certificate)) this.move(socket, 'node')
    })
    listener.on('tlsClientError', (error: Error, { remoteAddress = '' }: TLSSocket) => {
      this.options.log({ kind: 'handshake-failed', peer: remoteAddress, reason: error.message })
    })
  }

  /**
   * Ends the handshake of a connection. Returns false if its address has too many, and the caller
   * must close it.
   */
  admitClient(socket: Socket): boolean {
    if (this.connections.get(socketName(socket)) !== 'handshake') return true
    this.move(socket, 'client')
    return this.isWithinLimit(socket.remoteAddress ?? '', 'client')
  }

  private connected(socket: Socket): void {
    const name = socketName(socket)
    const address = socket.remoteAddress ?? ''
    this.connections.set(name, 'handshake')
    this.count(address, 'handshake', 1)
    socket.once('close', () => {
      this.count(address, this.connections.get(name)!, -1)
      this.connections.delete(name)
    })
    if (this.isWithinLimit(address, 'handshake')) return
    // Deferred: grpc-js is about to set up the connection, and fails on a closed socket.
    this.options.scheduler.endOfTurn(() => socket.destroy())
  }

  private onSession(session: ServerHttp2Session): void {
    const { socket } = session
    const timer = this.options.scheduler.after(HANDSHAKE_MS, () => session.destroy())
    session.once('close', () => timer.cancel())
    session.once('remoteSettings', () => {
      timer.cancel()
      if (!this.admitClient(socket)) session.destroy()
    })
  }

  private move(socket: Socket, to: Stage): void {
    const name = socketName(socket)
    const from = this.connections.get(name)
    if (from === undefined) return
    const address = socket.remoteAddress ?? ''
    this.count(address, from, -1)
    this.count(address, to, 1)
    this.connections.set(name, to)
  }

  private isWithinLimit(address: string, stage: Stage): boolean {
    const { limits, log, scheduler } = this.options
    const count = this.counts.get(`${stage} ${address}`) ?? 0
    if (count <= limits.perAddress) return true
    if (!this.isLogged) {
      // Rate-limited, so that clients cannot flood the log.
      this.isLogged = true
      scheduler.after(LOG_EVERY_MS, () => (this.isLogged = false))
      log({ kind: 'too-many-connections', peer: address })
    }
    return false
  }

  private count(address: string, stage: Stage, by: number): void {
    const key = `${stage} ${address}`
    const count = (this.counts.get(key) ?? 0) + by
    if (count === 0) this.counts.delete(key)
    else this.counts.set(key, count)
  }

  private received(receiving: Receiving): void {
    // It may have been cut off.
    if (receiving.stream.closed) return
    this.unfinished.setUsage(receiving, unfinishedBytesOf(receiving))
    if (!this.progressing.has(receiving) && !this.stalled.has(receiving)) return
    if (!isWithinMessage(receiving)) this.untrack(receiving)
    else if (this.stalled.delete(receiving)) this.progressing.add(receiving)
  }

  private untrack(receiving: Receiving): void {
    this.progressing.delete(receiving)
    this.stalled.delete(receiving)
    if (this.progressing.size + this.stalled.size > 0) return
    this.stallTimer?.cancel()
    this.stallTimer = undefined
  }

  /** Each stalled call costs memory, and a client can open very many. */
  private cutOffStalled(): void {
    for (const receiving of this.stalled) cutOff(receiving)
    this.stalled = this.progressing
    this.progressing = new Set()
    this.stallTimer = this.options.scheduler.after(STALL_MS, () => this.cutOffStalled())
  }
}
