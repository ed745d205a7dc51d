/**
 * Builds the limits on client connections, streams and buffered bytes from the node's
 * configuration, so that clients cannot exhaust its memory or file descriptors.
 */
import type { ServerOptions } from '@grpc/grpc-js'
import { everyInBackground, systemScheduler } from '../../base/clock.ts'
import { EvictingBudget } from '../../base/evicting-budget.ts'
import type { NodeConfig } from '../../config/config.ts'
import { REQUEST_BYTES_MAX, SERVER_OPTIONS } from '../../net/grpc/channel.ts'
import { clusterIdInterceptor } from '../../net/grpc/cluster-id.ts'
import { ConnectionGuard } from '../../net/grpc/connection-guard.ts'
import { ConnectionLimiter } from '../../net/grpc/connection-limiter.ts'
import type { NetLog } from '../../net/grpc/net-log.ts'
import { ReceiveWindows } from '../../net/grpc/receive-windows.ts'
import type { Reader } from '../../net/session/open-requests.ts'
import type { SessionLimits } from '../../net/session/session-server.ts'
import { errorCodeOf } from '../../storage/file-system.ts'
import type { TransportSecurity } from './transport-security.ts'
import type { FileDescriptors } from './descriptor-shortage.ts'

export interface ClientLimits {
  readonly serverOptions: ServerOptions
  readonly guard: ConnectionGuard
  readonly limiter: ConnectionLimiter
  readonly windows: ReceiveWindows
  readonly limits: SessionLimits
  readonly unsentResponses: EvictingBudget<Reader>
}

export function clientLimitsOf(
  config: NodeConfig,
  log: NetLog,
  { revocations, secure }: Pick<TransportSecurity, 'revocations' | 'secure'>,
  { plan, shortage }: FileDescriptors,
): ClientLimits {
  // One request of the largest size must always fit.
  const bytesMax = Math.max(config.requestsMax, 2 * REQUEST_BYTES_MAX)
  const guard = new ConnectionGuard({
    limits: { perAddress: config.connectionsPerAddress, unfinishedBytes: bytesMax },
    scheduler: systemScheduler,
    log,
    revocations,
  })
  const limiter = new ConnectionLimiter({
    limits: plan,
    scheduler: systemScheduler,
    // Without TLS, only the calls that it makes distinguish a peer from a client.
    mayBePeer: (name) => !secure || guard.isNode(name),
    rejected: () => shortage.connectionRejected('client', plan.clientConnections),
    acceptFailed: (error) => shortage.callFailed(errorCodeOf(error) || error.message),
  })
  return {
    guard,
    limiter,
    windows: new ReceiveWindows({
      bytesMax: bytesMax / 2,
      isNode: (name) => guard.isNode(name),
      scheduler: { every: everyInBackground },
    }),
    serverOptions: {
      ...SERVER_OPTIONS,
      'grpc.max_concurrent_streams': config.connectionMaxStreams,
      interceptors: [
        guard.interceptor,
        limiter.interceptor,
        clusterIdInterceptor(config.clusterId),
      ],
    },
    limits: {
      openRequests: config.sessionMaxRequests,
      openBytes: config.sessionMaxBytes,
      unsentBytes: config.sessionMaxBytes / 4,
      slowReaderMs: config.slowReaderTimeout,
    },
    unsentResponses: new EvictingBudget(bytesMax, (reader) => reader.cutOff()),
  }
}
