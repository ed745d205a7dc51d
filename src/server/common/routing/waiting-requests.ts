/**
 * The set of this gateway's in-flight routed requests. It enforces their deadlines, and notifies
 * them of leader changes, shard map updates and lost peers.
 *
 * Requests that are searching for a leader are counted per shard. A large number of them backs off
 * longer, and the first one that succeeds wakes the others.
 */
import type { Clock, Scheduler } from '../../../base/clock.ts'
import type { NodeId, ShardId } from '../../../base/ids.ts'
import { Deadlines, type Expiring } from '../calls/deadlines.ts'

/**
 * The classes in which searching requests are counted. Commit protocol messages have their own
 * class, so that transactions that cannot finish do not slow down client requests.
 */
export type RequestClass = 'read' | 'write' | 'step'

export interface WaitingRequest extends Expiring {
  /** The shard that owns the request's token according to the shard map. */
  readonly shard: ShardId
  /** The peer whose response is awaited, and the monotonic time at which it was asked. */
  readonly awaited: { readonly node: NodeId; readonly startMs: number } | undefined
  mapChanged(): void
  /** Called when `leader` is known to lead the request's shard. */
  leaderFound(leader: NodeId): void
  /** Called when the leader of `shard` has served a request of the given class. */
  served(shard: ShardId, requestClass: RequestClass): void
  /** Called when `node` may no longer respond. */
  peerLost(node: NodeId): void
}

export class WaitingRequests {
  private readonly pending: Deadlines<WaitingRequest>
  /** The number of requests searching for each shard's leader, by class. */
  private readonly searching: Readonly<Record<RequestClass, Map<ShardId, number>>> = {
    read: new Map(),
    write: new Map(),
    step: new Map(),
  }

  constructor(clock: Clock, scheduler: Scheduler) {
    this.pending = new Deadlines(clock, scheduler)
  }

  add(request: WaitingRequest): void {
    this.pending.add(request)
  }

  remove(request: WaitingRequest): void {
    this.pending.remove(request)
  }

  /** Adjusts the number of requests that are searching for this shard's leader. */
  countSearcher(shard: ShardId, requestClass: RequestClass, change: 1 | -1): void {
    const searching = this.searching[requestClass]
    const count = (searching.get(shard) ?? 0) + change
    if (count === 0) searching.delete(shard)
    else searching.set(shard, count)
  }

  searchersOf(shard: ShardId, requestClass: RequestClass): number {
    return this.searching[requestClass].get(shard) ?? 0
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

  mapChanged(): void {
    this.pending.forEach((request) => request.mapChanged())
  }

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

  /**
   * A served read wakes only other reads, because a leader with a wrong clock serves reads but
   * rejects commands.
   */
  served(shard: ShardId, requestClass: RequestClass): void {
    const { read, write, step } = this.searching
    const isAwaited =
      read.has(shard) || (requestClass !== 'read' && (write.has(shard) || step.has(shard)))
    if (isAwaited) this.pending.forEach((request) => request.served(shard, requestClass))
  }

  peerLost(node: NodeId): void {
    this.pending.forEach((request) => request.peerLost(node))
  }

  /** Expires every request immediately. */
  close(): void {
    this.pending.close()
  }
}
