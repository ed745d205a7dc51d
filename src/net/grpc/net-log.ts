/** Network events that deserve a line in a node's log. The owner decides how they are written. */
export type NetEvent =
  /** A node of another cluster called or answered: two clusters share an address by mistake. */
  | { readonly kind: 'foreign-cluster'; readonly peer: string; readonly clusterId: string }
  /** A caller without the certificate of a node asked for what is between nodes. */
  | { readonly kind: 'not-a-node'; readonly peer: string; readonly name: string }
  /** A caller with the certificate of a node that is revoked; once a minute. */
  | { readonly kind: 'revoked-certificate'; readonly peer: string; readonly serial: string }
  /** A connection without a certificate that is trusted here, or one that speaks no TLS. */
  | { readonly kind: 'handshake-failed'; readonly peer: string; readonly reason: string }
  /** One address has as many connections as it may have; new ones are closed. */
  | { readonly kind: 'too-many-connections'; readonly peer: string }
  /** A client did not take its answers, and was cut off. */
  | { readonly kind: 'slow-reader'; readonly peer: string }
  /** A stream from or to a peer node is up. */
  | { readonly kind: 'peer-connected'; readonly node: number; readonly stream: string }
  /** A stream to or from a peer node ended; it is dialled again after a pause. */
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
  /** Bytes that no peer of this version sends. */
  | { readonly kind: 'malformed-frame'; readonly peer: string; readonly reason: string }
  /** A request handler threw: a bug. */
  | { readonly kind: 'handler-failed'; readonly where: string; readonly error: unknown }

export type NetLog = (event: NetEvent) => void
