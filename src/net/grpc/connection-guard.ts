/**
 * Limits what strangers cost a server before a request is looked at: connections from one address,
 * connections that do not begin to speak, and messages that are never finished. grpc-js limits
 * streams and the size of a message, but not how many unfinished ones there are.
 *
 * Connections of nodes are known by their certificates, and count for no limit. So clients cannot
 * keep Raft and placement from talking. Without TLS nobody can be told apart.
 */
import type { ServerHttp2Session } from 'node:http2'
import type { Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'
import type { Server, ServerInterceptingCallInterface, ServerInterceptor } from '@grpc/grpc-js'
import type { Scheduler, Timer } from '../../base/clock.ts'
import { SharedRoom } from '../../base/shared-room.ts'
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
  /** Connections of clients from one address; as many more may be in their handshake. */
  readonly perAddress: number
  /** Bytes of messages that have not come whole, of all clients together. */
  readonly unfinishedBytes: number
}

export interface ConnectionGuardOptions {
  readonly limits: ConnectionLimits
  readonly scheduler: Scheduler
  readonly log: NetLog
  readonly revocations: Revocations
}

/** Time for a connection to say which protocol it speaks; TLS has a limit of its own before. */
const GREETING_MS = 5_000
/** A call whose first message does not go on for so long is cut off, at twice that at last. */
const SILENT_MS = 10_000
const LOG_EVERY_MS = 60_000

type Stage = 'greeting' | 'client' | 'node'

export class ConnectionGuard {
  private readonly options: ConnectionGuardOptions
  private readonly counts = new Map<string, number>()
  /** By address and port of the other side. */
  private readonly connections = new Map<string, Stage>()
  private readonly unfinished: SharedRoom<Receiving>
  /** Calls without a whole message that have brought something since the last look, or are new. */
  private begun = new Set<Receiving>()
  /** Those that have brought nothing since. */
  private silent = new Set<Receiving>()
  private look: Timer | undefined
  private isLogged = false

  constructor(options: ConnectionGuardOptions) {
    this.options = options
    this.unfinished = new SharedRoom<Receiving>(options.limits.unfinishedBytes, cutOff)
  }

  /** Of all kinds. */
  get connectionCount(): number {
    return this.connections.size
  }

  /** Whether the connection of this name has shown the certificate of a node. */
  isNode(name: string): boolean {
    return this.connections.get(name) === 'node'
  }

  /** Give this to the server when it is made. */
  readonly interceptor = ((_method: unknown, call: ServerInterceptingCallInterface) => {
    const receiving = receivingOf(call)
    const { stream } = receiving
    // The connection may have ended right after the headers of this call.
    if (stream.session === undefined) return call
    if (!this.isNode(socketName(stream.session.socket))) {
      stream.on('data', () => this.received(receiving))
      stream.once('close', () => {
        this.unfinished.holds(receiving, 0)
        this.spoke(receiving)
      })
      this.begun.add(receiving)
      this.look ??= this.options.scheduler.after(SILENT_MS, () => this.cutOffSilent())
    }
    // The call goes on as it is: a wrapper would cost every message something.
    return call
  }) as unknown as ServerInterceptor

  /** Call this when the server listens. */
  watch(server: Server): void {
    for (const listener of http2ServersOf(server)) {
      listener.on('connection', (socket: Socket) => this.connected(socket))
      listener.on('secureConnection', (socket: TLSSocket) => {
        // Strangers are let in too, with whatever they have written into their certificates.
        if (!socket.authorized) return
        const { revocations } = this.options
        const certificate = socket.getPeerCertificate()
        // Who shows a revoked one hears so at its first call, as a guest.
        if (revocations.has(certificate)) return
        revocations.watch(socket)
        if (isNodeCertificate(certificate)) this.move(socket, 'node')
      })
      listener.on('tlsClientError', (error: Error, { remoteAddress = '' }: TLSSocket) => {
        this.options.log({ kind: 'handshake-failed', peer: remoteAddress, reason: error.message })
      })
      listener.on('session', (session: ServerHttp2Session) => this.began(session))
    }
  }

  private connected(socket: Socket): void {
    const name = socketName(socket)
    const address = socket.remoteAddress ?? ''
    this.connections.set(name, 'greeting')
    this.count(address, 'greeting', 1)
    socket.once('close', () => {
      this.count(address, this.connections.get(name)!, -1)
      this.connections.delete(name)
    })
    // The library is about to set the connection up, and cannot do that with a closed one.
    const close = () => this.options.scheduler.endOfTurn(() => socket.destroy())
    this.checkCount(address, 'greeting', close)
  }

  private began(session: ServerHttp2Session): void {
    const { socket } = session
    const timer = this.options.scheduler.after(GREETING_MS, () => session.destroy())
    session.once('close', () => timer.cancel())
    session.once('remoteSettings', () => {
      timer.cancel()
      if (this.connections.get(socketName(socket)) !== 'greeting') return
      this.move(socket, 'client')
      this.checkCount(socket.remoteAddress ?? '', 'client', () => session.destroy())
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

  private checkCount(address: string, stage: Stage, close: () => void): void {
    const { limits, log, scheduler } = this.options
    const count = this.counts.get(`${stage} ${address}`) ?? 0
    if (count <= limits.perAddress) return
    if (!this.isLogged) {
      // Guests shall not fill the log, either.
      this.isLogged = true
      scheduler.after(LOG_EVERY_MS, () => (this.isLogged = false))
      log({ kind: 'too-many-connections', peer: address })
    }
    close()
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
    this.unfinished.holds(receiving, unfinishedBytesOf(receiving))
    if (!this.begun.has(receiving) && !this.silent.has(receiving)) return
    if (!isWithinMessage(receiving)) this.spoke(receiving)
    else if (this.silent.delete(receiving)) this.begun.add(receiving)
  }

  private spoke(receiving: Receiving): void {
    this.begun.delete(receiving)
    this.silent.delete(receiving)
    if (this.begun.size + this.silent.size > 0) return
    this.look?.cancel()
    this.look = undefined
  }

  /** Each costs some memory, and a client can open very many. */
  private cutOffSilent(): void {
    for (const receiving of this.silent) cutOff(receiving)
    this.silent = this.begun
    this.begun = new Set()
    this.look = this.options.scheduler.after(SILENT_MS, () => this.cutOffSilent())
  }
}
