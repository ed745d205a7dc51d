/** Scripted nodes behind the real gRPC server, session protocol and cluster id interceptor. */
import type { Socket } from 'node:net'
import { Server, ServerCredentials } from '@grpc/grpc-js'
import type { sendUnaryData, ServerDuplexStream, ServerUnaryCall } from '@grpc/grpc-js'
import { systemClock } from '../../src/base/clock.ts'
import { RingKvError } from '../../src/base/errors.ts'
import { credentialsOf, type CallerCredentials } from '../../src/net/grpc/caller.ts'
import { SERVER_OPTIONS } from '../../src/net/grpc/channel.ts'
import { clusterIdInterceptor } from '../../src/net/grpc/cluster-id.ts'
import { http2ServersOf } from '../../src/net/grpc/grpc-internals.ts'
import { ADMIN_SERVICE, KV_SERVICE } from '../../src/net/grpc/services.ts'
import { TlsServerCredentials } from '../../src/net/grpc/tls.ts'
import { readCredentials } from '../../src/security/credentials.ts'
import type { SessionHandler } from '../../src/net/session/request-handler.ts'
import { serveSession } from '../../src/server/services/grpc/session-server.ts'
import { encodeError, statusOfError } from '../../src/net/wire/error-codec.ts'
import { wire } from '../../src/net/wire/protobuf.ts'
import { CertificateSandbox, DAY_MS } from '../security/support.ts'
import { serviceOptions, testIntake } from '../server/services/intake/support.ts'

export interface GrpcNodeOptions {
  /** Default: a free one. */
  readonly port?: number
  readonly credentials?: ServerCredentials
  /** Addresses of the cluster's nodes, for routes and `ListNodes`. */
  readonly members?: readonly string[]
  /** Further fields of the routes. */
  readonly routes?: wire.Routes.$Properties
}

const REJECTED = new RingKvError('UNAUTHENTICATED', 'these credentials are not valid')

export class GrpcNode {
  /** Names of the executed requests, without probes, `Status` and `ListNodes`. */
  readonly executed: string[] = []
  readonly sockets = new Set<Socket>()
  /** Requests with these names are executed but get no response. */
  readonly hangs = new Set<string>()
  accepts: (shown: CallerCredentials) => boolean = () => true
  /** The token that `Login` returns; undefined = the password is wrong. */
  token: string | undefined = 'first'
  /** The response of `WhoAmI`. */
  caller: object = {}
  identityChecks = 0
  /** `DropKeyspace` and `Login` fail with this error. */
  failure: RingKvError | undefined
  nodeListings = 0
  connections = 0
  port = 0
  private readonly server: Server
  private readonly options: GrpcNodeOptions

  constructor(clusterId: string, options: GrpcNodeOptions) {
    this.options = options
    const interceptors = [clusterIdInterceptor(clusterId)]
    this.server = new Server({ ...SERVER_OPTIONS, interceptors })
    const service = serviceOptions(testIntake(), { clockReading: () => systemClock.wallMicros() })
    const Session = (call: ServerDuplexStream<Buffer, Buffer>): void => {
      serveSession(call, this.sessionHandler(credentialsOf(call)), service)
    }
    this.server.addService({ Session: KV_SERVICE.Session }, { Session })
    this.server.addService(ADMIN_SERVICE, {
      Status: (_: unknown, reply: sendUnaryData<object>) => reply(null, { clusterId }),
      ListNodes: (_: unknown, reply: sendUnaryData<object>) => {
        this.nodeListings++
        reply(null, { nodes: this.members() })
      },
      WhoAmI: (_: unknown, reply: sendUnaryData<object>) => {
        this.identityChecks++
        reply(null, this.caller)
      },
      DropKeyspace: (call: ServerUnaryCall<unknown, object>, reply: sendUnaryData<object>) =>
        this.unary('DropKeyspace', reply, this.accepts(credentialsOf(call)) ? {} : undefined),
      ShowCollection: (call: ServerUnaryCall<unknown, object>, reply: sendUnaryData<object>) =>
        this.unary('ShowCollection', reply, this.accepts(credentialsOf(call)) ? {} : undefined),
      Login: (_: unknown, reply: sendUnaryData<object>) => {
        const { token } = this
        this.unary('Login', reply, token === undefined ? undefined : { token, lifeMs: 900_000 })
      },
    })
  }

  get address(): string {
    return `127.0.0.1:${this.port}`
  }

  async start(): Promise<this> {
    const { port = 0, credentials = ServerCredentials.createInsecure() } = this.options
    this.port = await new Promise<number>((resolve, reject) => {
      this.server.bindAsync(`127.0.0.1:${port}`, credentials, (error, bound) =>
        error === null ? resolve(bound) : reject(error),
      )
    })
    http2ServersOf(this.server)[0]!.on('connection', (socket: Socket) => {
      this.connections++
      this.sockets.add(socket)
      socket.once('close', () => this.sockets.delete(socket))
    })
    return this
  }

  kill(): void {
    this.server.forceShutdown()
    for (const socket of this.sockets) socket.destroy()
  }

  private members(): { id: number; address: string }[] {
    return (this.options.members ?? []).map((address, index) => ({ id: index + 1, address }))
  }

  private unary(name: string, reply: sendUnaryData<object>, response: object | undefined): void {
    if (response === undefined || this.failure !== undefined) {
      reply({ ...statusOfError(encodeError(this.failure ?? REJECTED)), name: '', message: '' })
      return
    }
    this.executed.push(name)
    if (!this.hangs.has(name)) reply(null, response)
  }

  private sessionHandler(shown: CallerCredentials): SessionHandler {
    return {
      opened: (session) =>
        session.pushRoutes({ full: true, nodes: this.members(), ...this.options.routes }),
      closed: () => undefined,
      request: (from, { id, body = '' }) => {
        const timestamp = systemClock.wallMicros()
        if (!this.accepts(shown)) from.respond(id, { error: encodeError(REJECTED) })
        else if (body === 'begin') from.respond(id, { begin: { timestamp } })
        else {
          this.executed.push(body)
          if (this.hangs.has(body)) return
          if (body === 'watch') from.respond(id, { watch: { token: Uint8Array.of(1) } })
          else if (body === 'put')
            from.respond(id, {
              written: { outcome: wire.WriteOutcome.WRITE_OUTCOME_APPLIED, timestamp },
            })
          else from.respond(id, { batchGet: { rows: [{}], readAt: timestamp } })
        }
      },
    }
  }
}

/** TLS for the calling `describe`: the options of a node, and those of a client that logs in. */
export function useLogin() {
  const sandbox = new CertificateSandbox()
  const secure = {} as { credentials: ServerCredentials }
  before(async () => {
    await sandbox.store().createAuthority('test', DAY_MS)
    await sandbox.store().create({ hosts: ['127.0.0.1'] }, DAY_MS)
    const material = readCredentials(sandbox.files('node-127.0.0.1'), Date.now())
    secure.credentials = new TlsServerCredentials(material)
  })
  after(() => sandbox.remove())
  const tls = { ca: sandbox.files('node-127.0.0.1').ca }
  return { secure, login: { user: 'ada', password: 'correct horse', tls } }
}

/** Starts nodes and closes clients for the tests of the calling `describe`. */
export function useGrpcNodes(): {
  start: (clusterId: string, options?: GrpcNodeOptions) => Promise<GrpcNode>
  closing: <Closable extends { close(): unknown }>(client: Closable) => Closable
} {
  const cleanups: (() => unknown)[] = []
  afterEach(() => {
    for (const cleanup of cleanups.splice(0).reverse()) cleanup()
  })
  return {
    start: (clusterId, options = {}) => {
      const node = new GrpcNode(clusterId, options)
      cleanups.push(() => node.kill())
      return node.start()
    },
    closing: (client) => {
      cleanups.push(() => client.close())
      return client
    },
  }
}
