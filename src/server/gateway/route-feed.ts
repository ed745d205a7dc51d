/**
 * Pushes the shard map and leader changes to sessions, so that clients can send each request
 * directly to the shard leader. These are only hints: the gateway still routes the requests of a
 * client whose routes are stale or that does not subscribe. The routes also tell a client the
 * current prefixes of collections.
 */
import { maxSkewMicros } from '../../base/clock-skew.ts'
import type { Scheduler, Timer } from '../../base/clock.ts'
import { keyBytes, token, type NodeId, type ShardId } from '../../base/ids.ts'
import { collectionDigest } from '../../net/wire/collection-digest.ts'
import { encodePartition } from '../../net/wire/partition-codec.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import type { SessionRequester } from '../../net/session/request-handler.ts'
import { replicaOn, type Descriptor } from '../../shard/descriptor.ts'
import type { ClusterState } from '../common/cluster/cluster-state.ts'
import type { ShardRouter } from '../common/routing/shard-router.ts'

/**
 * How long changes are coalesced before a push, in milliseconds. Elections move many leaders at
 * once.
 */
const PUSH_DELAY_MS = 50

/** Whether a session's user may learn of the collections of a keyspace. */
type KeyspaceFilter = (keyspace: string) => boolean

export class RouteFeed {
  private readonly cluster: ClusterState
  private readonly router: ShardRouter
  private readonly scheduler: Scheduler
  private readonly sessions = new Map<SessionRequester, KeyspaceFilter>()
  private readonly changedShards = new Set<ShardId>()
  private mapChanged = false
  /** The version of the map that last changed a collection. */
  private collectionsVersion = 0
  private timer: Timer | undefined

  constructor(cluster: ClusterState, router: ShardRouter, scheduler: Scheduler) {
    this.cluster = cluster
    this.router = router
    this.scheduler = scheduler
    cluster.onChange(() => {
      this.mapChanged = true
      // A client writes under a collection's former prefix until it has the new one.
      if (this.noteCollections()) this.pushAtOnce()
      else this.schedule()
    })
  }

  add(session: SessionRequester, seesCollections: KeyspaceFilter): void {
    this.sessions.set(session, seesCollections)
    session.pushRoutes(filtered(this.fullUpdate(), seesCollections))
  }

  remove(session: SessionRequester): void {
    this.sessions.delete(session)
  }

  leaderChanged(shard: ShardId): void {
    if (this.cluster.isMigrating) return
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

  /** Returns whether a collection has changed since the previous call. */
  private noteCollections(): boolean {
    const before = this.collectionsVersion
    for (const { collectionsVersion = 0 } of this.cluster.view.keyspaces())
      this.collectionsVersion = Math.max(this.collectionsVersion, collectionsVersion)
    return this.collectionsVersion > before
  }

  private pushAtOnce(): void {
    this.timer?.cancel()
    this.timer = undefined
    this.schedule(0)
  }

  private schedule(delayMs = PUSH_DELAY_MS): void {
    if (this.timer !== undefined || this.sessions.size === 0) return
    this.timer = this.scheduler.after(delayMs, () => {
      this.timer = undefined
      this.push()
    })
  }

  private push(): void {
    const routes = this.mapChanged ? this.fullUpdate() : this.incrementalUpdate()
    this.mapChanged = false
    this.changedShards.clear()
    for (const [session, sees] of this.sessions) session.pushRoutes(filtered(routes, sees))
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
      mapVersion: view.version,
      // To a client, a cluster that is migrating is still starting.
      shards: this.cluster.isMigrating ? [] : shards,
      nodes: view.nodes().map(({ id, addresses }) => ({ id, address: addresses.rpc })),
      keyspaces: view.keyspaces().map(({ id, name, partition, collections = [] }) => ({
        id,
        name,
        partition: encodePartition(partition),
        collections: collections.map((each) => collectionDigest(each.name, keyBytes(each.prefix))),
      })),
    }
  }

  private route(slot: number): wire.RouteShard.$Properties {
    const descriptor = this.cluster.view.shards.descriptorAt(slot)
    const { shard, range, replicas } = descriptor
    const leader = this.router.leaderOf(shard)
    const { start, end } = range
    return {
      shard,
      start,
      end,
      leader: leader?.node ?? this.likelyLeader(descriptor),
      leaderTerm: leader?.term ?? 0,
      replicas: replicas.map(({ node }) => node),
    }
  }

  /**
   * The parent's leader campaigns first in the right-hand shard of a split. Without this hint,
   * clients would scatter their requests over all nodes, which would all forward them to it.
   */
  private likelyLeader(descriptor: Descriptor): NodeId | 0 {
    const { shards } = this.cluster.view
    const { start } = descriptor.range
    const slot = start === 0 ? -1 : shards.slotOf(token(start - 1))
    const node = slot < 0 ? undefined : this.router.leaderOf(shards.shardAt(slot))?.node
    return node !== undefined && replicaOn(descriptor, node) !== undefined ? node : 0
  }
}

function filtered(routes: wire.Routes.$Properties, sees: KeyspaceFilter): wire.Routes.$Properties {
  if (!routes.keyspaces) return routes
  const keyspaces = routes.keyspaces.map((each) =>
    each.collections?.length && !sees(each.name!) ? { ...each, collections: [] } : each,
  )
  return { ...routes, keyspaces }
}
