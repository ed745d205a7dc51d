/**
 * Whom to ask: brings a request to the leader of the shard that owns its token, here or on another
 * node.
 *
 * Terms order what is known of leaders (leader-table.ts). A refusal, an answer and news of other
 * nodes all say in which term a node leads, and only a newer term sends a request elsewhere. So no
 * request goes back to a leader that has a successor. A request may also wait at an old leader that
 * cannot answer, because its process stands still or its network is cut: it moves on when this node
 * hears of the successor.
 *
 * How one request looks for its leader is in attempt.ts, what waits meanwhile in
 * waiting-requests.ts.
 */
import type { NodeId, ShardId } from '../../base/ids.ts'
import { scopedScheduler } from '../../base/request-scope.ts'
import { LeaderTable, type KnownLeader } from '../cluster/leader-table.ts'
import { Attempt, type Routing, type RoutingOptions } from './attempt.ts'
import type { RoutedRequest } from './routed-request.ts'
import { WaitingRequests } from './waiting-requests.ts'

export interface ShardRouterOptions extends RoutingOptions {
  /** Another leader of the shard is known now, or none. */
  readonly leaderChanged: (shard: ShardId) => void
}

export class ShardRouter implements Routing {
  readonly options: ShardRouterOptions
  readonly waiting: WaitingRequests
  /** Leaders as heard from other nodes, and from replicas here. */
  private readonly leaders = new LeaderTable()
  private readonly stopListening: () => void

  constructor(options: ShardRouterOptions) {
    // The gateway sets the timers of its requests on this scheduler.
    this.options = { ...options, scheduler: scopedScheduler(options.scheduler) }
    this.waiting = new WaitingRequests(options.clock, options.scheduler)
    this.stopListening = options.cluster.onChange(({ descriptors }) => {
      if (descriptors.length > 0) this.waiting.mapChanged()
    })
  }

  send(request: RoutedRequest): void {
    new Attempt(this, request).go()
  }

  /**
   * A replica here, the leader itself or placement says who leads. Requests that look for the
   * leader, or wait for an older one, go there, also when the leader was known and serves only now.
   */
  leaderFound(shard: ShardId, node: NodeId, term: number): void {
    if (this.leaders.take(shard, node, term)) this.options.leaderChanged(shard)
    this.callTo(shard, node)
  }

  /** A node says which shards it leads. */
  leadersFound(node: NodeId, shards: readonly ShardId[], terms: readonly number[]): void {
    const led = new Set<ShardId>()
    for (const [at, shard] of shards.entries()) {
      if (this.leaders.take(shard, node, terms[at]!)) this.options.leaderChanged(shard)
      if (this.leaderOf(shard)?.node === node) led.add(shard)
    }
    this.waiting.leadersFound(led, node)
  }

  heardOf(shard: ShardId, node: NodeId, term: number): void {
    if (!this.leaders.take(shard, node, term)) return
    this.options.leaderChanged(shard)
    this.callTo(shard, node)
  }

  leave(shard: ShardId, node: NodeId): void {
    if (this.leaders.leave(shard, node)) this.options.leaderChanged(shard)
  }

  /**
   * A stream from the node broke, or the node does not answer. Requests that wait for its answer
   * ask elsewhere. That the node led stays known: it may lead still, and would not say so again.
   */
  peerLost(node: NodeId): void {
    this.waiting.peerLost(node)
  }

  leaderOf(shard: ShardId): KnownLeader | undefined {
    const here = this.options.local.leaderOf(shard)
    const heard = this.leaders.of(shard)
    if (here === undefined) return heard
    return heard === undefined || heard.term <= here.term ? here : heard
  }

  close(): void {
    this.stopListening()
    this.waiting.close()
  }

  private callTo(shard: ShardId, leader: NodeId): void {
    if (this.leaderOf(shard)?.node === leader) this.waiting.leaderFound(shard, leader)
  }
}
