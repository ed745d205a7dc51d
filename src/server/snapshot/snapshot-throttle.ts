/**
 * Adaptive throttling of snapshot transfers, so that replica moves do not hurt request latency. In
 * every second in which the node serves requests and its event loop lags or its disk is slow, the
 * rate is halved; otherwise it recovers gradually. An idle node sends at the full rate. A snapshot
 * that replaces a lost replica keeps at least a quarter of the rate, because until it completes,
 * one more failure may cost the shard its quorum.
 */
import { totalOf, type Meters } from '../../metrics/meters.ts'

/** A tick is late if it lags by more than this, in milliseconds. */
const LAG_MAX_MS = 20
/** Late ticks per second that are tolerated. A single one is usually a garbage collection. */
const LATE_TICKS_MAX = 1
/** The disk is slow if log writes take more than this multiple of their usual time. */
const SLOWNESS_MAX = 3
/** Operations per second up to which a node is idle. Placement and status polls cause a few. */
const IDLE_OPERATIONS_MAX = 16
const SHARE_MIN = 1 / 64
const REPAIR_SHARE_MIN = 1 / 4
/** Growth factor per second. The rate doubles in about seven seconds. */
const RECOVERY_FACTOR = 1.1

export class SnapshotThrottle {
  private share = 1
  private lateTicks = 0
  private operations = 0

  /** Call at every tick of the node. */
  recordLag(lagMs: number): void {
    if (lagMs > LAG_MAX_MS) this.lateTicks++
  }

  /**
   * Call once per second.
   * @param operations the result of `operationCount`
   * @param slowness the current log write latency as a multiple of its usual value
   */
  update(operations: number, slowness: number): void {
    const isIdle = operations - this.operations <= IDLE_OPERATIONS_MAX
    const isBusy = this.lateTicks > LATE_TICKS_MAX || slowness > SLOWNESS_MAX
    this.operations = operations
    this.lateTicks = 0
    if (isIdle) this.share = 1
    else if (isBusy) this.share = Math.max(SHARE_MIN, this.share / 2)
    else this.share = Math.min(1, this.share * RECOVERY_FACTOR)
  }

  /** The fraction of the full rate that a transfer may use now; always above 0. */
  shareOf(isRepair: boolean): number {
    return isRepair ? Math.max(REPAIR_SHARE_MIN, this.share) : this.share
  }
}

/** The node's foreground work so far, as a gateway, a leader and a follower. */
export function operationCount({ requests, cacheReads, logBatches }: Meters): number {
  let count = totalOf(cacheReads) + logBatches.sum
  for (const { succeeded } of Object.values(requests.kinds)) count += succeeded
  return count
}
