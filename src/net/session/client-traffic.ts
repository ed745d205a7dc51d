/** What the network layer counts for the metrics, because the request handler does not see it. */
import type { wire } from '../wire/protobuf.ts'

export interface ClientTraffic {
  /** Total size of encoded requests and responses. */
  readonly bytes: { received: number; sent: number }
  /** A request was rejected before it reached the handler. */
  rejected(body: wire.Request['body'], code: string): void
}
