/**
 * Dialing on demand, as the gRPC transport does it. A connection for requests or calls is opened at
 * its first use, and closed when it is idle, unless the two nodes share a shard. A dial that
 * succeeds takes no time. Raft messages and heartbeats have permanent streams, and need no dial.
 */
import type { NodeId } from '../../../src/base/ids.ts'
import type { ConnectionKind } from '../../../src/net/peer/transport.ts'
import type { NodeTime } from './rig-time.ts'

/** How a firewall treats a new connection: it responds with a reset, or not at all. */
export type DialBlock = 'refuse' | 'drop'

const IDLE_MS = 30_000

/** What dialing needs from the network. */
export interface DialTargets {
  /** Undefined if the node is down. */
  processOf(peer: NodeId): NodeTime | undefined
  blockOf(peer: NodeId): DialBlock | undefined
}

interface OpenConnection {
  /** A connection does not outlive the process that accepted it. */
  readonly process: NodeTime
  usedMs: number
}

export class RigDials {
  private readonly time: NodeTime
  private readonly targets: DialTargets
  private readonly open: Record<ConnectionKind, Map<NodeId, OpenConnection>> = {
    forward: new Map(),
    call: new Map(),
  }
  private kept: ReadonlySet<NodeId> = new Set()

  constructor(time: NodeTime, targets: DialTargets) {
    this.time = time
    this.targets = targets
  }

  isOpen(peer: NodeId, kind: ConnectionKind): boolean {
    const open = this.open[kind].get(peer)
    if (open === undefined || open.process !== this.targets.processOf(peer)) return false
    return this.kept.has(peer) || this.time.monotonicMs() - open.usedMs < IDLE_MS
  }

  /** Dials unless the connection is open. Returns how the dial has failed, if it has. */
  use(peer: NodeId, kind: ConnectionKind): DialBlock | undefined {
    const process = this.targets.processOf(peer)
    if (process === undefined) return 'refuse'
    const block = this.isOpen(peer, kind) ? undefined : this.targets.blockOf(peer)
    if (block === undefined) this.open[kind].set(peer, { process, usedMs: this.time.monotonicMs() })
    return block
  }

  keep(peers: ReadonlySet<NodeId>): void {
    const added = [...peers].filter((peer) => !this.kept.has(peer))
    for (const peer of added) this.use(peer, 'forward')
    this.kept = peers
  }

  /** Closes the connections to the peer, as idleness does. Requests in flight still complete. */
  close(peer: NodeId): void {
    for (const open of Object.values(this.open)) open.delete(peer)
  }
}
