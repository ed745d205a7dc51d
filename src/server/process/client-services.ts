/**
 * The services that clients call, over gRPC and HTTP, and the admission control that they share.
 */
import type { Server } from '@grpc/grpc-js'
import { hostOfAddress } from '../../base/address.ts'
import { ByteBudget } from '../../base/byte-budget.ts'
import { systemClock, systemScheduler } from '../../base/clock.ts'
import { REQUEST_BYTES_MAX } from '../../net/grpc/channel.ts'
import { acceptLongDeadlines } from '../../net/grpc/grpc-internals.ts'
import type { NetLog } from '../../net/grpc/net-log.ts'
import { ADMIN_SERVICE, KV_SERVICE } from '../../net/grpc/services.ts'
import { Admission } from '../../net/session/admission.ts'
import { kvService } from '../../net/session/kv-service.ts'
import { OpenRequests } from '../../net/session/open-requests.ts'
import { UnaryGate } from '../../net/session/unary-gate.ts'
import { asRingKvError } from '../../net/wire/error-codec.ts'
import { adminService } from '../admin/admin-service.ts'
import { auditLogin } from '../admin/audit-login.ts'
import type { Audit } from '../admin/audit.ts'
import { FIXED_TIMEOUTS, type ApiOptions } from '../api/options.ts'
import type { ApiServer } from '../api/server.ts'
import type { Node } from '../node/node.ts'
import type { ClientLimits } from './client-limits.ts'
import type { TransportSecurity } from './transport-security.ts'

interface ClientServicesOptions {
  readonly limits: ClientLimits
  readonly security: TransportSecurity
  readonly audit: Audit | undefined
  readonly log: NetLog
}

const TIME = { clock: systemClock, scheduler: systemScheduler }

export class ClientServices {
  /** The memory for the requests of all clients. */
  readonly budget: ByteBudget
  private readonly node: Node
  private readonly server: Server
  private readonly options: ClientServicesOptions
  private readonly load = new OpenRequests()
  private readonly admission: Admission
  private api: ApiServer | undefined

  /** Adds the gRPC services to `server`, which must not be listening yet. */
  constructor(node: Node, server: Server, options: ClientServicesOptions) {
    const { requestsMax } = node.config
    const { gateway, access } = node.requests
    this.node = node
    this.server = server
    this.options = options
    this.budget = new ByteBudget(requestsMax)
    this.admission = new Admission({ ...TIME, load: node.load, bytesMax: requestsMax / 2 })
    const identify = access.isSecure ? access.identify : undefined
    server.addService(
      KV_SERVICE,
      kvService(gateway, { ...this.shared(), identify, limits: options.limits.limits }),
    )
    server.addService(ADMIN_SERVICE, adminService(node, { ...TIME, audit: options.audit }))
  }

  /** The number of client requests that have no response yet. */
  get openRequests(): number {
    return this.load.count + this.admission.waiting
  }

  /** Call this once the gRPC server is listening. */
  applyLimits(): void {
    const { server, admission, node } = this
    const { clusterId, requestTimeout: timeoutMs } = node.config
    const { guard, limiter, windows } = this.options.limits
    const { traffic } = node.requests
    new UnaryGate({ ...TIME, admission, clusterId, timeoutMs, traffic }).watch(server)
    acceptLongDeadlines(server)
    for (const limit of [guard, limiter, windows]) limit.watch(server)
  }

  /** Starts the HTTP API, if the node has an address for it. @throws FatalError `address-in-use` */
  async startApi(): Promise<void> {
    const { config, cluster, requests } = this.node
    if (config.api === '') return
    const { limits, security } = this.options
    // A node without the API does not pay for loading it.
    const { startApi } = await import('../api/server.ts')
    this.api = await startApi(config.api, {
      ...this.shared(),
      cluster,
      gateway: requests.gateway,
      access: requests.access,
      meters: requests.meters,
      login: this.login,
      followTls: security.secure ? (use) => security.followMaterial(use) : undefined,
      ownNames: [config.api, config.advertise].map((address) =>
        hostOfAddress(address).toLowerCase(),
      ),
      timeouts: {
        ...FIXED_TIMEOUTS,
        requestMs: config.requestTimeout,
        slowReaderMs: config.slowReaderTimeout,
      },
      connectionLimits: [limits.guard, limits.limiter],
      uploads: new ByteBudget(Math.max(config.requestsMax, 2 * REQUEST_BYTES_MAX)),
    })
  }

  /** Accepts no new connections or calls. Those in flight can finish. */
  stopListening(): void {
    this.server.tryShutdown(() => undefined)
    this.api?.stopListening()
  }

  async close(): Promise<void> {
    this.server.forceShutdown()
    this.options.limits.windows.close()
    await this.api?.close()
  }

  private shared() {
    const { node, load, budget, admission } = this
    const { log, limits } = this.options
    const { traffic } = node.requests
    const clockReading = (): number => node.peers.clockReading
    return {
      ...TIME,
      log,
      load,
      budget,
      admission,
      traffic,
      clockReading,
      unsentResponses: limits.unsentResponses,
    }
  }

  private readonly login: ApiOptions['login'] = async (user, password, address) => {
    const { access } = this.node.requests
    const { audit } = this.options
    try {
      const granted = await access.login(user, password, address.replace(/:\d+$/, ''))
      auditLogin(audit, access.denials, { user, address, code: 'ok' })
      return granted
    } catch (error) {
      auditLogin(audit, access.denials, { user, address, code: asRingKvError(error).code })
      throw error
    }
  }
}
