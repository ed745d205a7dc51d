/**
 * The node-level state that a replica consults: settings, clock status, disk space and peer health.
 * Values are read at the time of use and must not be cached.
 */
import type { NodeId } from '../../../base/ids.ts'
import type { CoordinatorId } from '../../../txn/types.ts'
import type { ShardSettings } from '../../common/cluster/shard-settings.ts'
import type { Tolerated } from '../../common/peers/peer-health.ts'
import type { OutcomeBudget } from './limits/outcome-budget.ts'
import type { Pipelining } from './pipelining.ts'

export interface NodeConditions {
  /** Cluster limits and keyspace rules. */
  readonly settings: ShardSettings
  /**
   * Whether this node has established cluster time. Until then a leader assigns no timestamps and
   * evaluates no expiry.
   */
  readonly isTimeKnown: boolean
  /** Whether cluster time is only an estimate, so that a later timestamp may be legitimate. */
  readonly isTimeGuessed: boolean
  /** Cluster time on the node whose clock is furthest ahead, in Unix microseconds. */
  readonly latestTimeMicros: number
  readonly pipelining: Readonly<Pick<Pipelining, 'entriesInFlightMax' | 'slowLinkMicros'>>
  /** The memory for outcome (deduplication) tables. */
  readonly outcomes: Pick<OutcomeBudget, 'hasRoom' | 'hasReserve'>
  /** Whether this node's data disk is below its reserve, or a peer reports any health flag. */
  readonly isAnyDiskShort: boolean
  /** Whether this node's data disk has used more than half of its reserve. */
  readonly isDiskNearlyOut: boolean
  /**
   * Monotonic time of the last possible machine suspend. Heartbeat rounds that started before it
   * grant no lease. Infinity while `isResuming`.
   */
  clockStepMs(): number
  /**
   * Whether the machine may have been suspended, and other nodes have not yet confirmed the time
   * or, after a long suspend, the shard map. Leaders hold back writes and strict reads meanwhile,
   * because values may have expired and the shard may have been replaced.
   */
  isResuming(): boolean
  isDiskShort(node: NodeId): boolean
  isLive(node: NodeId): boolean
  /**
   * Whether the coordinator's node has failed, is cut off or has restarted. The node is then
   * monitored for a while, so that a later call sees its failure in time.
   */
  isDown(coordinator: CoordinatorId): boolean
  /** Whether the node is live and eligible for leadership. */
  mayLead(node: NodeId, tolerated?: Tolerated): boolean
}
