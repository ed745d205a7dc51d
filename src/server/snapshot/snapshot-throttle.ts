/**
 * Adaptive throttling of snapshot transfers, so that replica moves do not hurt request latency. In
 * every second in which the event loop lags or the disk is slow, the rate is halved; otherwise it
 * recovers gradually. A snapshot that replaces a lost replica keeps at least a quarter of the rate,
 * because until it completes, one more failure may cost the shard its quorum.
 */

/** The node is busy if the maximum event loop lag within a second exceeds this, in milliseconds. */
const LAG_MAX_MS = 20
/** The node is busy if log writes take more than this multiple of their usual time. */
const SLOWNESS_MAX = 3
const SHARE_MIN = 1 / 64
const REPAIR_SHARE_MIN = 1 / 4
/** Growth factor per second. The rate doubles in about seven seconds. */
const RECOVERY_FACTOR = 1.1

export class SnapshotThrottle {
  private share = 1

  /**
   * Call once per second.
   * @param slowness the current log write latency as a multiple of its usual value
   */
  update(lagMs: number, slowness: number): void {
    const isBusy = lagMs > LAG_MAX_MS || slowness > SLOWNESS_MAX
    this.share = isBusy
      ? Math.max(SHARE_MIN, this.share / 2)
      : Math.min(1, this.share * RECOVERY_FACTOR)
  }

  /** The fraction of the full rate that a transfer may use now; always above 0. */
  shareOf(isRepair: boolean): number {
    return isRepair ? Math.max(REPAIR_SHARE_MIN, this.share) : this.share
  }
}
