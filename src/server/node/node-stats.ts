/**
 * Node statistics for the metrics endpoint and `kvctl cluster status`. Each value is computed on
 * demand, so they add no cost to the request path.
 */
import type { NodeId, ShardId } from '../../base/ids.ts'
import type { KeyspaceMeasures, NodeMeasures } from '../../metrics/definitions.ts'
import type { Descriptor } from '../../shard/descriptor.ts'
import type { NodeContext } from '../context/node-context.ts'
import type { Peers } from '../peers/peers.ts'
import { leadershipOf, type Leadership } from '../routing/leadership.ts'
import type { ShardRouter } from '../routing/shard-router.ts'
import type { Store } from '../store/store.ts'

export interface NodeStatsSources {
  readonly peers: Pick<Peers, 'time' | 'isLive'>
  readonly store: Store
  readonly router: ShardRouter
}

export class NodeStats {
  private readonly context: NodeContext
  private readonly sources: NodeStatsSources

  constructor(context: NodeContext, sources: NodeStatsSources) {
    this.context = context
    this.sources = sources
  }

  ofNode(): NodeMeasures {
    const { store } = this.sources
    const { cluster } = this.context
    const { raftLog, resources } = this.context.environment
    let leaders = 0
    let locksHeld = 0
    let outcomeBytes = 0
    let replicas = 0
    for (const { serving, machine } of store.replicas()) {
      replicas++
      if (serving) leaders++
      locksHeld += machine.locks.size
      outcomeBytes += machine.outcomeBytes
    }
    const { shards } = cluster.view
    let shardsWithoutLeader = 0
    for (const slot of shards.overlapping({ start: 0, end: 2 ** 32 })) {
      if (this.leadership(shards.descriptorAt(slot)).kind !== 'led') shardsWithoutLeader++
    }
    return {
      replicas,
      leaders,
      shards: shards.size,
      shardsWithoutLeader,
      locksHeld,
      outcomeBytes,
      logBytes: raftLog.totalBytes,
      diskFreeBytes: resources().diskFreeBytes,
      closedLagSeconds: this.closedLagMs() / 1000,
      ...this.ofBackups(),
    }
  }

  private ofBackups(): Pick<NodeMeasures, 'backupAgeSeconds' | 'backupProtectionRatio'> {
    const now = this.sources.peers.time.wallMicros()
    let [ageMicros, ratio] = [0, 0]
    for (const { backup, readAt, expiresAt } of this.context.cluster.view.protectedTimestamps) {
      if (backup === undefined) continue
      if (backup.backedUpTo > 0) ageMicros = Math.max(ageMicros, now - backup.backedUpTo)
      ratio = Math.max(ratio, (now - readAt) / (expiresAt - readAt))
    }
    return { backupAgeSeconds: ageMicros / 1e6, backupProtectionRatio: ratio }
  }

  /** The usage of each keyspace, summed over the shards that this node leads. */
  ofKeyspaces(): KeyspaceMeasures[] {
    const { store, peers } = this.sources
    const { cluster } = this.context
    const led = [...store.replicas()].filter(({ serving }) => serving)
    const uses = led.flatMap(({ machine }) => machine.liveUsage(peers.time.wallMicros()).usage)
    return cluster.view.keyspaces().map(({ id, name }) => {
      const own = uses.filter(({ keyspace }) => keyspace === id)
      const sum = (what: 'keys' | 'bytes' | 'historyBytes') =>
        own.reduce((total, use) => total + use[what], 0)
      return { name, keys: sum('keys'), bytes: sum('bytes'), historyBytes: sum('historyBytes') }
    })
  }

  /** The largest lag of a local replica's closed timestamp behind its applied entries. */
  closedLagMs(): number {
    let lag = 0
    for (const replica of this.sources.store.replicas())
      lag = Math.max(lag, replica.closedLagMicros)
    return Math.round(lag / 1000)
  }

  /**
   * The local replica whose timestamps are furthest ahead of cluster time, and by how much.
   * Undefined if none is ahead, or cluster time is unknown.
   */
  replicaFurthestAhead(): { readonly shard: ShardId; readonly aheadMicros: number } | undefined {
    const { store } = this.sources
    const { time } = this.sources.peers
    if (!time.known) return undefined
    const now = time.wallMicros()
    let furthest: { shard: ShardId; aheadMicros: number } | undefined
    for (const { shard, machine } of store.replicas()) {
      const aheadMicros =
        Math.max(machine.lastTimestamp, machine.maxCommitTimestamp, machine.readBound) - now
      if (aheadMicros > (furthest?.aheadMicros ?? 0)) furthest = { shard, aheadMicros }
    }
    return furthest
  }

  /** Which node leads the shard, as far as this node knows. */
  leadership(descriptor: Descriptor): Leadership {
    const { self } = this.context
    const { peers, store, router } = this.sources
    const hasReplica = (shard: ShardId) => store.replica(shard) !== undefined
    const isLive = (node: NodeId) => peers.isLive(node)
    return leadershipOf({ self, router, local: store, hasReplica, isLive }, descriptor)
  }
}
