/**
 * Pushes the shard map and leader changes to sessions, so that clients can send each request
 * directly to the shard leader. These are only hints: the gateway still routes the requests of a
 * client whose routes are stale or that does not subscribe.
 */
import { maxSkewMicros } from '../../base/clock-skew.ts'
import type { Scheduler, Timer } from '../../base/clock.ts'
import type { ShardId } from '../../base/ids.ts'
import { encodePartition } from '../../net/wire/partition-codec.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import type { SessionRequester } from '../../net/session/request-handler.ts'
import type { ClusterState } from '../common/cluster/cluster-state.ts'
import type { ShardRouter } from '../common/routing/shard-router.ts'

/**
 * How long changes are coalesced before a push, in milliseconds. Elections move many leaders at
 * once.
 */
const PUSH_DELAY_MS = 50

export class RouteFeed {
  private readonly cluster: ClusterState
  private readonly router: ShardRouter
  private readonly scheduler: Scheduler
  private readonly sessions = new Set<SessionRequester>()
  private readonly changedShards = new Set<ShardId>()
  private mapChanged = false
  private timer: Timer | undefined

  constructor(cluster: ClusterState, router: ShardRouter, scheduler: Scheduler) {
    this.cluster = cluster
    this.router = router
    this.scheduler = scheduler
    cluster.onChange(() => {
      this.mapChanged = true
      this.schedule()
    })
  }

  add(session: SessionRequester): void {
    this.sessions.add(session)
    session.pushRoutes(this.fullUpdate())
  }

  remove(session: SessionRequester): void {
    this.sessions.delete(session)
  }

  leaderChanged(shard: ShardId): void {
    this.changedShards.add(shard)
    this.schedule()
  }

  /**
   * Every frame to a client carries cluster time. An idle client receives no frames, so this sends
   * one.
   */
  timeChanged(): void {
    this.schedule()
  }

  close(): void {
    this.timer?.cancel()
    this.sessions.clear()
  }

  private schedule(): void {
    if (this.timer !== undefined || this.sessions.size === 0) return
    this.timer = this.scheduler.after(PUSH_DELAY_MS, () => {
      this.timer = undefined
      this.push()
    })
  }

  private push(): void {
    const routes = this.mapChanged ? this.fullUpdate() : this.incrementalUpdate()
    this.mapChanged = false
    this.changedShards.clear()
    for (const session of this.sessions) session.pushRoutes(routes)
  }

  private incrementalUpdate(): wire.Routes.$Properties {
    const { shards } = this.cluster.view
    const changed: wire.RouteShard.$Properties[] = []
    for (const shard of this.changedShards) {
      const slot = shards.slotOfShardId(shard)
      if (slot >= 0) changed.push(this.route(slot))
    }
    return { full: false, shards: changed }
  }

  private fullUpdate(): wire.Routes.$Properties {
    const { view } = this.cluster
    const shards: wire.RouteShard.$Properties[] = []
    for (const slot of view.shards.overlapping({ start: 0, end: 2 ** 32 })) {
      shards.push(this.route(slot))
    }
    return {
      full: true,
      maxSkewMicros: maxSkewMicros(this.cluster.limits),
      clusterVersion: view.clusterVersion.number,
      shards,
      nodes: view.nodes().map(({ id, addresses }) => ({ id, address: addresses.rpc })),
      keyspaces: view
        .keyspaces()
        .map(({ id, name, partition }) => ({ id, name, partition: encodePartition(partition) })),
    }
  }

  private route(slot: number): wire.RouteShard.$Properties {
    const { shard, range, replicas } = this.cluster.view.shards.descriptorAt(slot)
    const leader = this.router.leaderOf(shard)
    const { start, end } = range
    return {
      shard,
      start,
      end,
      leader: leader?.node ?? 0,
      leaderTerm: leader?.term ?? 0,
      replicas: replicas.map(({ node }) => node),
    }
  }
}
