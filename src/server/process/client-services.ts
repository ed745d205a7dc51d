/** The services that clients call, over gRPC and HTTP, behind the intake that they share. */
import type { Server } from '@grpc/grpc-js'
import { hostOfAddress } from '../../base/address.ts'
import { everyInBackground, systemClock, systemScheduler } from '../../base/clock.ts'
import { addCheckedService } from '../../net/grpc/checked-service.ts'
import type { NetLog } from '../../net/grpc/net-log.ts'
import { ADMIN_SERVICE, KV_SERVICE } from '../../net/grpc/services.ts'
import type { LocalAdmin } from '../../net/session/local-admin.ts'
import { errorCodeOf } from '../../storage/file-system.ts'
import { adminService } from '../services/admin/admin-service.ts'
import type { Audit } from '../services/admin/audit.ts'
import { localAdmin } from '../services/admin/local-call.ts'
import { FIXED_TIMEOUTS } from '../services/http/options.ts'
import type { ApiServer } from '../services/http/server.ts'
import { Connections } from '../services/intake/connections.ts'
import { GrpcStreams } from '../services/grpc/grpc-streams.ts'
import { Intake } from '../services/intake/intake.ts'
import { kvService } from '../services/grpc/kv-service.ts'
import { RequestChecks } from '../services/grpc/request-checks.ts'
import type { Node } from '../node/node.ts'
import type { FileDescriptors } from './descriptor-shortage.ts'
import type { TransportSecurity } from './transport-security.ts'

interface ClientServicesOptions {
  readonly descriptors: FileDescriptors
  readonly security: TransportSecurity
  readonly audit: Audit | undefined
  readonly log: NetLog
}

const TIME = { clock: systemClock, scheduler: systemScheduler }

export class ClientServices {
  readonly intake: Intake
  readonly connections: Connections
  private readonly node: Node
  private readonly server: Server
  private readonly options: ClientServicesOptions
  private readonly admin: LocalAdmin
  private streams: GrpcStreams | undefined
  private api: ApiServer | undefined

  /** Adds the gRPC services to `server`, which must not be listening yet. */
  constructor(node: Node, server: Server, options: ClientServicesOptions) {
    const { config, pools, load, work } = node
    const { gateway, access, meters } = node.requests
    const { log, security, audit } = options
    const { plan, shortage } = options.descriptors
    this.node = node
    this.server = server
    this.options = options
    this.intake = new Intake({ ...TIME, pools, load, meters, work, log })
    this.connections = new Connections({
      slots: { ...plan, dialedToPeers: () => node.transport.dialedCount ?? 0 },
      perAddress: config.connectionsPerAddress,
      secure: security.secure,
      revocations: security.revocations,
      scheduler: systemScheduler,
      log,
      rejected: () => shortage.connectionRejected('client', plan.clientConnections),
      acceptFailed: (error) => shortage.callFailed(errorCodeOf(error) || error.message),
    })
    const limits = {
      openRequests: config.sessionMaxRequests,
      openBytes: config.sessionMaxBytes,
      slowReaderMs: config.slowReaderTimeout,
    }
    const identify = access.isSecure ? access.identify : undefined
    const checks = new RequestChecks(access, node.cluster, this.intake)
    const kv = kvService(gateway, { ...this.shared, identify, checks, limits })
    addCheckedService(server, KV_SERVICE, kv, checks.kv)
    const admin = adminService(node, { ...TIME, audit })
    addCheckedService(server, ADMIN_SERVICE, admin, checks.admin)
    this.admin = localAdmin(admin)
  }

  /** Call this once the gRPC server is listening. */
  applyLimits(): void {
    const { clusterId, requestTimeout: timeoutMs } = this.node.config
    const background = { every: everyInBackground }
    this.streams = new GrpcStreams(this.server, {
      ...this.shared,
      clusterId,
      timeoutMs,
      background,
    })
  }

  /** Starts the HTTP API, if the node has an address for it. @throws FatalError `address-in-use` */
  async startApi(): Promise<void> {
    const { config, cluster, requests } = this.node
    if (config.api === '') return
    const { security, log } = this.options
    // A node without the API does not pay for loading it.
    const { startApi } = await import('../services/http/server.ts')
    this.api = await startApi(config.api, {
      ...TIME,
      ...this.shared,
      log,
      cluster,
      clusterId: config.clusterId,
      gateway: requests.gateway,
      access: requests.access,
      meters: requests.meters,
      admin: this.admin,
      followTls: security.secure ? (use) => security.followMaterial(use) : undefined,
      ownNames: [config.api, config.advertise].map((address) =>
        hostOfAddress(address).toLowerCase(),
      ),
      timeouts: {
        ...FIXED_TIMEOUTS,
        requestMs: config.requestTimeout,
        slowReaderMs: config.slowReaderTimeout,
      },
    })
  }

  /** Accepts no new connections or calls. Those in flight can finish. */
  stopListening(): void {
    this.server.tryShutdown(() => undefined)
    this.api?.stopListening()
  }

  async close(): Promise<void> {
    this.server.forceShutdown()
    this.streams?.close()
    await this.api?.close()
  }

  private get shared() {
    const { intake, connections, node } = this
    return { intake, connections, clockReading: (): number => node.peers.clockReading }
  }
}
