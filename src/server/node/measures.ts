/**
 * What metrics and `kvctl cluster status` read of a node. Nothing is counted for it: each figure is
 * computed when it is asked for.
 */
import type { NodeId, ShardId } from '../../base/ids.ts'
import type { KeyspaceMeasures, NodeMeasures } from '../../metrics/definitions.ts'
import type { Descriptor } from '../../shard/descriptor.ts'
import type { RaftLog } from '../../storage/raft-log.ts'
import type { ClusterState } from '../cluster/cluster-state.ts'
import type { RaftDriver } from '../multiraft/raft-driver.ts'
import { leadershipOf, type Leadership } from '../routing/leadership.ts'
import type { ShardRouter } from '../routing/shard-router.ts'
import type { AgreedClock } from './agreed-clock.ts'
import type { Resources } from './environment.ts'
import type { ReplicaHost } from './replica-host.ts'

export interface MeasuresOptions {
  readonly self: NodeId
  readonly time: AgreedClock
  readonly cluster: ClusterState
  readonly driver: RaftDriver
  readonly host: ReplicaHost
  readonly router: ShardRouter
  readonly raftLog: RaftLog
  readonly resources: () => Resources
}

export class Measures {
  private readonly options: MeasuresOptions

  constructor(options: MeasuresOptions) {
    this.options = options
  }

  ofNode(): NodeMeasures {
    const { host, cluster, raftLog, resources } = this.options
    let leaders = 0
    let locksHeld = 0
    let outcomeBytes = 0
    let replicas = 0
    for (const { serving, machine } of host.replicas()) {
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
    const { host, cluster, time } = this.options
    const led = [...host.replicas()].filter(({ serving }) => serving)
    const uses = led.flatMap(({ machine }) => machine.liveUsage(time.wallMicros()).usage)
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
    for (const replica of this.options.host.replicas()) lag = Math.max(lag, replica.closedLagMicros)
    return Math.round(lag / 1000)
  }

  /**
   * The replica here whose log is ahead of cluster time by most, and by how much. Undefined if no
   * log is ahead, or the time is not known.
   */
  logsAhead(): { readonly shard: ShardId; readonly aheadMicros: number } | undefined {
    const { time, host } = this.options
    if (!time.known) return undefined
    const now = time.wallMicros()
    let most: { shard: ShardId; aheadMicros: number } | undefined
    for (const { shard, machine } of host.replicas()) {
      const aheadMicros = Math.max(machine.lastStamp, machine.clockFloor, machine.ceiling) - now
      if (aheadMicros > (most?.aheadMicros ?? 0)) most = { shard, aheadMicros }
    }
    return most
  }

  /** Which node leads the shard, as far as this one can tell. */
  leadership(descriptor: Descriptor): Leadership {
    const { self, driver, host, router } = this.options
    const holds = (shard: ShardId) => host.replica(shard) !== undefined
    const hears = (node: NodeId) => driver.hears(node)
    return leadershipOf({ self, router, local: host, holds, hears }, descriptor)
  }
}
