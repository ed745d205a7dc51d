/**
 * Applies `ConnectionSlots` to a gRPC server. A connection is classified by its calls: the Kv
 * service needs a client slot, and the node-to-node services grant a peer slot. Health checks,
 * logins and admin calls are also served on pending connections, so they work when the client slots
 * are full.
 */
import type { ServerHttp2Session } from 'node:http2'
import type { Server as NetServer, Socket } from 'node:net'
import type { Server, ServerInterceptingCallInterface, ServerInterceptor } from '@grpc/grpc-js'
import type { Scheduler, Timer } from '../../base/clock.ts'
import { RingKvError } from '../../base/errors.ts'
import { encodeError, statusOfError } from '../wire/error-codec.ts'
import { ConnectionSlots, type SlotLimits } from './connection-slots.ts'
import { http2ServersOf, receivingOf } from './grpc-internals.ts'
import { INTERNAL_SERVICE, KV_SERVICE, RAFT_SERVICE } from './services.ts'

export interface ConnectionLimiterOptions {
  readonly limits: SlotLimits
  readonly scheduler: Scheduler
  /** Whether the connection with this name (`socketName`) may call the node-to-node services. */
  readonly mayBePeer: (name: string) => boolean
  /** A connection was rejected or evicted for lack of a slot. */
  readonly rejected: () => void
  readonly acceptFailed: (error: Error) => void
}

interface Connection {
  readonly socket: Socket
  session?: ServerHttp2Session
  expiry?: Timer
}

/**
 * A connection that has no slot after this many milliseconds is closed once its calls have ended.
 */
export const PENDING_MS = 10_000
const RETRY_AFTER_MS = 1_000

const KV_PATHS = pathsOf(KV_SERVICE)
const PEER_PATHS = pathsOf({ ...RAFT_SERVICE, ...INTERNAL_SERVICE })

export class ConnectionLimiter {
  private readonly options: ConnectionLimiterOptions
  private readonly slots: ConnectionSlots<Connection>
  private readonly byName = new Map<string, Connection>()
  private readonly bySession = new WeakMap<object, Connection>()

  constructor(options: ConnectionLimiterOptions) {
    this.options = options
    this.slots = new ConnectionSlots(options.limits, ({ socket, session }) => {
      options.rejected()
      session?.destroy()
      socket.destroy()
    })
  }

  /** Pass this to the server's constructor. */
  readonly interceptor = (({ path }: { path: string }, call: ServerInterceptingCallInterface) => {
    const { session } = receivingOf(call).stream
    const connection = session && this.bySession.get(session)
    if (connection === undefined) return call
    if (PEER_PATHS.has(path) && this.options.mayBePeer(socketName(connection.socket))) {
      this.slots.admitPeer(connection)
    } else if (!this.slots.admitClient(connection) && KV_PATHS.has(path)) {
      if (path === KV_SERVICE.Session.path) this.admitAtFirstMessage(connection, call)
      else this.reject(connection, call)
    }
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
    // Prepended, because without TLS the library's own listener emits `session` synchronously.
    listener.prependListener('connection', (socket: Socket) => this.connected(socket))
    listener.on('error', this.options.acceptFailed)
  }

  /** Returns whether the connection has a client slot now. If not, the caller must close it. */
  admitClient(socket: Socket): boolean {
    const connection = this.byName.get(socketName(socket))
    if (connection !== undefined && this.slots.admitClient(connection)) return true
    this.options.rejected()
    return false
  }

  private connected(socket: Socket): void {
    const name = socketName(socket)
    const connection: Connection = { socket }
    this.byName.set(name, connection)
    this.slots.accept(connection)
    socket.once('close', () => {
      connection.expiry?.cancel()
      this.slots.release(connection)
      if (this.byName.get(name) === connection) this.byName.delete(name)
    })
  }

  private onSession(session: ServerHttp2Session): void {
    const connection = this.byName.get(socketName(session.socket))
    if (connection === undefined) return
    connection.session = session
    this.bySession.set(session, connection)
    connection.expiry = this.options.scheduler.after(PENDING_MS, () => {
      // A client may connect long before its first call.
      if (this.slots.admitClient(connection)) return
      this.options.rejected()
      session.close()
    })
  }

  /** Admin clients and logins open an empty session to learn the cluster id. It needs no slot. */
  private admitAtFirstMessage(connection: Connection, call: ServerInterceptingCallInterface): void {
    const start = call.start.bind(call)
    call.start = (listener) => {
      start({
        ...listener,
        onReceiveMessage: (message) => {
          if (this.slots.admitClient(connection)) listener.onReceiveMessage(message)
          else this.reject(connection, call)
        },
      })
    }
  }

  private reject(connection: Connection, call: ServerInterceptingCallInterface): void {
    const message =
      'this node has as many client connections as its limit on open files allows; use another node, or try again later'
    const error = new RingKvError('OVERLOADED', message, { retryAfterMs: RETRY_AFTER_MS })
    // The handler does not run for a call that has its status.
    call.sendStatus(statusOfError(encodeError(error)))
    this.options.rejected()
    connection.expiry?.cancel()
    // A turn later, so that other calls that have arrived on it get their status too.
    this.options.scheduler.endOfTurn(() => connection.session?.close())
  }
}

/** Identifies a connection. A client may use one of its ports for several ports of this node. */
export function socketName({ remoteAddress, remotePort, localPort }: Socket): string {
  return `${remoteAddress}:${remotePort} ${localPort}`
}

function pathsOf(service: Readonly<Record<string, { readonly path: string }>>): Set<string> {
  return new Set(Object.values(service).map(({ path }) => path))
}
