/**
 * Adaptive throttling of snapshot transfers, so that replica moves do not hurt request latency. In
 * every second in which the node serves requests and its event loop lags or its disk is slow, the
 * rate is halved; otherwise it recovers gradually. An idle node sends at the full rate. A snapshot
 * that replaces a lost replica keeps at least a quarter of the rate, because until it completes,
 * one more failure may cost the shard its quorum.
 */
import type { LoadLevel } from '../context/node-load.ts'

const SHARE_MIN = 1 / 64
const REPAIR_SHARE_MIN = 1 / 4
/** Growth factor per second. The rate doubles in about seven seconds. */
const RECOVERY_FACTOR = 1.1

export class SnapshotThrottle {
  private share = 1

  /** Call once per second. */
  update(level: LoadLevel): void {
    if (level === 'idle') this.share = 1
    else if (level === 'serving') this.share = Math.min(1, this.share * RECOVERY_FACTOR)
    else this.share = Math.max(SHARE_MIN, this.share / 2)
  }

  /** The fraction of the full rate that a transfer may use now; always above 0. */
  shareOf(isRepair: boolean): number {
    return isRepair ? Math.max(REPAIR_SHARE_MIN, this.share) : this.share
  }
}
