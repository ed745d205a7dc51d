/**
 * What metrics and `kvctl cluster status` read of a node. Nothing is counted for it: each figure is
 * computed when it is asked for.
 */
import type { NodeId, ShardId } from '../../base/ids.ts'
import type { KeyspaceMeasures, NodeMeasures } from '../../metrics/definitions.ts'
import type { Descriptor } from '../../shard/descriptor.ts'
import type { NodeContext } from '../context/node-context.ts'
import type { Peers } from '../peers/peers.ts'
import { leadershipOf, type Leadership } from '../routing/leadership.ts'
import type { ShardRouter } from '../routing/shard-router.ts'
import type { Store } from '../store/store.ts'

export interface MeasuresSources {
  readonly peers: Pick<Peers, 'time' | 'isLive'>
  readonly store: Store
  readonly router: ShardRouter
}

export class Measures {
  private readonly context: NodeContext
  private readonly sources: MeasuresSources

  constructor(context: NodeContext, sources: MeasuresSources) {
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
    }
  }

  /** What each keyspace has in the shards that are led here. */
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

  /**
   * By how much the closed timestamp of a replica here trails the entries that it has applied; the
   * greatest of all replicas.
   */
  closedLagMs(): number {
    let lag = 0
    for (const replica of this.sources.store.replicas())
      lag = Math.max(lag, replica.closedLagMicros)
    return Math.round(lag / 1000)
  }

  /**
   * The replica here whose log is ahead of cluster time by most, and by how much. Undefined if no
   * log is ahead, or the time is not known.
   */
  logsAhead(): { readonly shard: ShardId; readonly aheadMicros: number } | undefined {
    const { store } = this.sources
    const { time } = this.sources.peers
    if (!time.known) return undefined
    const now = time.wallMicros()
    let most: { shard: ShardId; aheadMicros: number } | undefined
    for (const { shard, machine } of store.replicas()) {
      const aheadMicros = Math.max(machine.lastStamp, machine.clockFloor, machine.ceiling) - now
      if (aheadMicros > (most?.aheadMicros ?? 0)) most = { shard, aheadMicros }
    }
    return most
  }

  /** Which node leads the shard, as far as this one can tell. */
  leadership(descriptor: Descriptor): Leadership {
    const { self } = this.context
    const { peers, store, router } = this.sources
    const holds = (shard: ShardId) => store.replica(shard) !== undefined
    const hears = (node: NodeId) => peers.isLive(node)
    return leadershipOf({ self, router, local: store, holds, hears }, descriptor)
  }
}
