/** What the HTTP API needs from its node and process. */
import type { NetLog } from '../../../net/grpc/net-log.ts'
import type { LocalAdmin } from '../../../net/session/local-admin.ts'
import type { RequestHandler } from '../../../net/session/request-handler.ts'
import type { TlsMaterial } from '../../../security/tls-options.ts'
import { type NodeContext } from '../../common/context/node-context.ts'
import type { AccessControl } from '../../gateway/access/access-control.ts'
import type { Connections } from '../intake/connections.ts'
import type { Intake } from '../intake/intake.ts'

/** In milliseconds. */
export interface ApiTimeouts {
  /** Of a request that specifies none. */
  readonly requestMs: number
  /** For a client that does not read its response or its events. */
  readonly slowReaderMs: number
  readonly headersMs: number
  /** For a body of which nothing more arrives. */
  readonly bodySilenceMs: number
  /** Between the comments that keep the connection of a watch open. */
  readonly commentMs: number
}

export const FIXED_TIMEOUTS = { headersMs: 10_000, bodySilenceMs: 30_000, commentMs: 15_000 }

export interface ApiOptions extends Pick<
  NodeContext,
  'cluster' | 'clock' | 'scheduler' | 'meters'
> {
  readonly gateway: RequestHandler
  readonly admin: LocalAdmin
  readonly access: AccessControl
  readonly clusterId: string
  /** Calls `use` with the TLS files, now and after every reload. Undefined = plaintext. */
  readonly followTls: ((use: (material: TlsMaterial) => void) => void) | undefined
  /** The host names, besides `localhost`, under which an insecure node may be addressed. */
  readonly ownNames: readonly string[]
  /** Cluster time; 0 = not known yet. */
  readonly clockReading: () => number
  readonly timeouts: ApiTimeouts
  readonly log: NetLog
  readonly intake: Intake
  readonly connections: Connections
}
