/**
 * The set of this gateway's in-flight routed requests. It enforces their deadlines, and notifies
 * them of leader changes and lost peers.
 */
import type { Clock, Scheduler } from '../../../base/clock.ts'
import type { NodeId, ShardId } from '../../../base/ids.ts'
import { Deadlines, type Expiring } from '../../../base/deadlines.ts'

export interface WaitingRequest extends Expiring {
  /** The shard that owns the request's token according to the shard map. */
  readonly shard: ShardId
  /** The peer whose response is awaited, and the monotonic time at which it was asked. */
  readonly awaited: { readonly node: NodeId; readonly startMs: number } | undefined
  /** Called when `leader` is known to lead the request's shard. */
  leaderFound(leader: NodeId): void
  /** Called when `node` may no longer respond. */
  peerLost(node: NodeId): void
}

export class WaitingRequests {
  private readonly pending: Deadlines<WaitingRequest>

  constructor(clock: Clock, scheduler: Scheduler) {
    this.pending = new Deadlines(clock, scheduler)
  }

  add(request: WaitingRequest): void {
    this.pending.add(request)
  }

  remove(request: WaitingRequest): void {
    this.pending.remove(request)
  }

  /** The peers that owe a response, each with the monotonic time of its oldest request. */
  awaitedPeers(): ReadonlyMap<NodeId, number> {
    const peers = new Map<NodeId, number>()
    this.pending.forEach(({ awaited }) => {
      if (awaited === undefined) return
      const { node, startMs } = awaited
      peers.set(node, Math.min(startMs, peers.get(node) ?? Infinity))
    })
    return peers
  }

  // ---- routing updates

  leaderFound(shard: ShardId, leader: NodeId): void {
    this.pending.forEach((request) => {
      if (request.shard === shard) request.leaderFound(leader)
    })
  }

  leadersFound(shards: ReadonlySet<ShardId>, leader: NodeId): void {
    this.pending.forEach((request) => {
      if (shards.has(request.shard)) request.leaderFound(leader)
    })
  }

  peerLost(node: NodeId): void {
    this.pending.forEach((request) => request.peerLost(node))
  }

  /** Expires every request immediately. */
  close(): void {
    this.pending.close()
  }
}
