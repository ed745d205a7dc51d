/**
 * Bounds a server's total number of connections, with a reserve for peers.
 *
 * A new connection is pending, because it is not yet known whether it comes from a client, a peer
 * or a health probe. It is always accepted, evicting the oldest pending connection if necessary. It
 * then gets a client slot if one is free, or a peer slot. Otherwise it stays pending for a short
 * time.
 */

/** Limits, in file descriptors. */
export interface SlotLimits {
  readonly clientConnections: number
  /** Reserved for connections to and from peers. Any excess reduces the clients' share. */
  readonly peerConnections: number
  /** Reserved for pending connections when clients use their whole share. */
  readonly pendingConnections: number
  /** The connections that this node has dialed. */
  readonly dialedToPeers: () => number
}

export class ConnectionSlots<Connection> {
  private readonly limits: SlotLimits
  private readonly evict: (connection: Connection) => void
  /** Oldest first. */
  private readonly pending = new Set<Connection>()
  private readonly clients = new Set<Connection>()
  private readonly peers = new Set<Connection>()

  /** `evict` must close the connection. */
  constructor(limits: SlotLimits, evict: (connection: Connection) => void) {
    this.limits = limits
    this.evict = evict
  }

  /** The number of connections to and from peers. */
  get peerCount(): number {
    return this.peers.size + this.limits.dialedToPeers()
  }

  accept(connection: Connection): void {
    const capacity = this.freeClientSlots + this.limits.pendingConnections
    // Never less than half, so that peers which have outgrown their reserve can still reconnect.
    const pendingMax = Math.max(capacity, this.limits.pendingConnections / 2)
    for (const oldest of this.pending) {
      if (this.pending.size < pendingMax) break
      this.pending.delete(oldest)
      this.evict(oldest)
    }
    this.pending.add(connection)
  }

  /** Returns whether the connection has a slot now. */
  admitClient(connection: Connection): boolean {
    if (this.freeClientSlots > 0 && this.pending.delete(connection)) this.clients.add(connection)
    return this.clients.has(connection) || this.peers.has(connection)
  }

  admitPeer(connection: Connection): void {
    if (this.pending.delete(connection) || this.clients.delete(connection)) {
      this.peers.add(connection)
    }
  }

  release(connection: Connection): void {
    for (const set of [this.pending, this.clients, this.peers]) set.delete(connection)
  }

  private get freeClientSlots(): number {
    const { clientConnections, peerConnections } = this.limits
    return clientConnections - this.clients.size - Math.max(0, this.peerCount - peerConnections)
  }
}
