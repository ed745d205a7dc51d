/**
 * Routes a request to the leader of the shard that owns its token, on this node or another one.
 *
 * The leader cache is ordered by Raft term. Rejections, responses and leader announcements all
 * carry the term in which a node leads, and only a higher term redirects a request. A request
 * therefore never returns to a leader that is known to have a successor. A request may also be
 * stuck at an old leader whose process is paused or partitioned; it is resent when this node learns
 * of the successor.
 *
 * The retry loop of one request is in retry-loop.ts, and the set of in-flight requests is in
 * waiting-requests.ts.
 */
import type { NodeId, ShardId } from '../../../base/ids.ts'
import { runInScope, scopedScheduler } from '../../../flow/request-scope.ts'
import type { Command } from '../../../shard/messages/command.ts'
import type { CommandReply, Read } from '../../../shard/messages/request.ts'
import { LeaderTable, type KnownLeader } from '../cluster/leader-table.ts'
import { LeaderSearches } from './leader-search.ts'
import { OverduePeers } from './overdue-peers.ts'
import { RetryLoop, type Routing, type RoutingOptions } from './retry-loop.ts'
import { COMMAND_REPLIES, READ_REPLIES, type ResultOf, type RoutingError } from './replies.ts'
import type { RouteOptions } from './routed-request.ts'
import { WaitingRequests } from './waiting-requests.ts'
import { WrittenShards } from './written-shards.ts'

export interface ShardRouterOptions extends RoutingOptions {
  /** Called when the known leader of a shard changes or becomes unknown. */
  readonly leaderChanged: (shard: ShardId) => void
}

export class ShardRouter implements Routing {
  readonly options: ShardRouterOptions
  readonly waiting: WaitingRequests
  readonly overdue: OverduePeers
  readonly searches: LeaderSearches
  readonly written: WrittenShards
  /** The leader cache, fed by other nodes and by local replicas. */
  private readonly leaders = new LeaderTable()
  private readonly stopListening: () => void

  constructor(options: ShardRouterOptions) {
    // The gateway sets the timers of its requests on this scheduler.
    this.options = { ...options, scheduler: scopedScheduler(options.scheduler) }
    this.waiting = new WaitingRequests(options.clock, options.scheduler)
    this.overdue = new OverduePeers(options, this.waiting)
    this.searches = new LeaderSearches(options)
    this.written = new WrittenShards(options, (token, command, deadlineMs) =>
      runInScope(undefined, () => this.propose(token, command, deadlineMs, () => undefined)),
    )
    this.stopListening = options.cluster.onChange(({ descriptors }) => {
      if (descriptors.length > 0) this.searches.wakeAll()
    })
  }

  read<Kind extends Read['kind']>(
    token: number,
    read: Read & { readonly kind: Kind },
    deadlineMs: number,
    done: (result: ResultOf<Kind>) => void,
    options?: RouteOptions,
  ): void {
    const replies = READ_REPLIES[read.kind]
    new RetryLoop(this, { token, read, replies, deadlineMs, options, done }).dispatch()
  }

  propose<Kind extends keyof typeof COMMAND_REPLIES>(
    token: number,
    command: Command & { readonly kind: Kind },
    deadlineMs: number,
    done: (result: ResultOf<Kind>) => void,
    options?: RouteOptions,
  ): void {
    const replies = COMMAND_REPLIES[command.kind]
    new RetryLoop(this, { token, command, replies, deadlineMs, options, done }).dispatch()
  }

  /**
   * Proposes a step of a two-phase commit or a split. Its sender has its own retry logic, so
   * rejections and range changes are reported immediately instead of being retried.
   */
  proposeStep(
    token: number,
    command: Command,
    deadlineMs: number,
    done: (result: CommandReply | RoutingError) => void,
    options?: RouteOptions,
  ): void {
    new RetryLoop(this, {
      token,
      command,
      deadlineMs,
      isCommitStep: true,
      options,
      done,
    }).dispatch()
  }

  /**
   * Records a leader reported by a local replica, by the leader itself or by the placement group.
   * Requests that are searching for it or waiting on an older leader are sent there. This also
   * applies if the leader was already known but has only now started serving.
   */
  leaderFound(shard: ShardId, node: NodeId, term: number): void {
    if (this.leaders.update(shard, node, term)) this.options.leaderChanged(shard)
    this.redirectWaiting(shard, node)
  }

  /** Records a leader announcement: the shards that `node` leads, and their terms. */
  leadersFound(node: NodeId, shards: readonly ShardId[], terms: readonly number[]): void {
    const led = new Set<ShardId>()
    for (const [at, shard] of shards.entries()) {
      if (this.leaders.update(shard, node, terms[at]!)) this.options.leaderChanged(shard)
      if (this.leaderOf(shard)?.node === node) led.add(shard)
    }
    this.waiting.leadersFound(led, node)
    for (const shard of led) this.searches.find(shard)?.wake()
  }

  observeLeader(shard: ShardId, node: NodeId, term: number): void {
    if (!this.leaders.update(shard, node, term)) return
    this.options.leaderChanged(shard)
    this.redirectWaiting(shard, node)
  }

  forgetLeader(shard: ShardId, node: NodeId): void {
    if (this.leaders.markSteppedDown(shard, node)) this.options.leaderChanged(shard)
  }

  /**
   * Called when a stream from the node breaks or the node is unresponsive. Requests that are
   * waiting for it try other nodes. The leader cache is kept, because the node may still be the
   * leader and would not announce that again.
   */
  peerLost(node: NodeId): void {
    this.waiting.peerLost(node)
  }

  leaderOf(shard: ShardId): KnownLeader | undefined {
    const local = this.options.local.leaderOf(shard)
    const cached = this.leaders.of(shard)
    if (local === undefined) return cached
    return cached === undefined || cached.term <= local.term ? local : cached
  }

  close(): void {
    this.stopListening()
    this.waiting.close()
    this.overdue.close()
  }

  private redirectWaiting(shard: ShardId, leader: NodeId): void {
    if (this.leaderOf(shard)?.node !== leader) return
    this.waiting.leaderFound(shard, leader)
    this.searches.find(shard)?.wake()
  }
}
