/** Network events to record in a node's log. The owner decides how to format them. */
export type NetEvent =
  /** A node of another cluster called or responded: two clusters share an address by mistake. */
  | { readonly kind: 'foreign-cluster'; readonly peer: string; readonly clusterId: string }
  /** A caller without a node certificate called a node-to-node service. */
  | { readonly kind: 'not-a-node'; readonly peer: string; readonly name: string }
  /** A caller presented a revoked node certificate. Logged at most once a minute. */
  | { readonly kind: 'revoked-certificate'; readonly peer: string; readonly serial: string }
  /** A TLS handshake failed, or the connection did not use TLS. */
  | { readonly kind: 'handshake-failed'; readonly peer: string; readonly reason: string }
  /** An address has reached its connection limit; new connections are closed. */
  | { readonly kind: 'too-many-connections'; readonly peer: string }
  /** A client did not read its responses, and was disconnected. */
  | { readonly kind: 'slow-reader'; readonly peer: string }
  /** A stream from or to a peer node is up. */
  | { readonly kind: 'peer-connected'; readonly node: number; readonly stream: string }
  /** A stream to or from a peer node ended; it is redialed after a backoff. */
  | {
      readonly kind: 'peer-disconnected'
      readonly node: number
      readonly stream: string
      readonly reason: string
    }
  /** A peer has not accepted a connection for `forMs`; once a minute for each address. */
  | {
      readonly kind: 'peer-unreachable'
      readonly node: number
      readonly address: string
      readonly reason: string
      readonly forMs: number
    }
  /** A peer that was logged as unreachable has accepted a connection. */
  | { readonly kind: 'peer-reachable'; readonly node: number; readonly address: string }
  /** A peer sent bytes that are not a valid frame in this version. */
  | { readonly kind: 'malformed-frame'; readonly peer: string; readonly reason: string }
  /** A request handler threw: a bug. */
  | { readonly kind: 'handler-failed'; readonly where: string; readonly error: unknown }

export type NetLog = (event: NetEvent) => void
