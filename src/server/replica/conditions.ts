/** What a replica asks its node, at the moment when it needs to know. */
import type { NodeId } from '../../base/ids.ts'
import type { ShardSettings } from '../cluster/shard-settings.ts'

export interface Conditions {
  /** Limits, and the rules of keyspaces. */
  readonly settings: ShardSettings
  /**
   * Whether this node knows how late it is: nothing is stamped or judged before
   * (docs/design/05-transactions.md "Timestamps").
   */
  readonly isTimeKnown: boolean
  /** Whether it only guesses, so that a later time may be right. */
  readonly isTimeGuessed: boolean
  /** The outcome table of one shard may take so many bytes. */
  readonly outcomeBytesMax: number
  /** Whether some data disk of the cluster has less free than its reserve. */
  readonly isAnyDiskShort: boolean
  /** Whether this node's data disk has used up a good part of its reserve. */
  readonly isDiskNearlyOut: boolean
  /**
   * Monotonic time of the last possible suspend of the machine: heartbeat rounds up to then grant
   * no lease. Infinity while `isResuming`.
   */
  clockStepMs(): number
  /**
   * Whether the machine may have been suspended, and other nodes have not yet confirmed the time
   * or, after a long suspend, the map. Leaders hold back writes and strict reads meanwhile: values
   * may have expired, and the shard may have been replaced.
   */
  isResuming(): boolean
  isDiskShort(node: NodeId): boolean
  lives(node: NodeId): boolean
  /** Whether the node lives and could lead. */
  mayLead(node: NodeId): boolean
}
