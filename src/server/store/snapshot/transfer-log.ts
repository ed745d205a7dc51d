/**
 * Bounds the Raft log that a node keeps beyond `logMax` for followers that catch up by snapshot.
 *
 * Log files are shared and freed oldest first, so such a follower holds back the entries of all
 * shards. The log may exceed its budget by an _allowance_. While the first half of it fills, the
 * snapshot throttle is lifted. In the second half the node's leaders admit writes only at the rate
 * at which the rest of the allowance outlasts the transfers. The entries that the node receives as
 * a follower cannot be slowed: if they use up the allowance, the transfer is aborted.
 */
import type { ShardId } from '../../../base/ids.ts'
import { PAGE_BYTES } from '../../../storage/wal-format.ts'
import type { NodeContext } from '../../common/context/node-context.ts'
import type { LogTruncator } from '../multiraft/log-truncator.ts'
import type { CatchUp, CatchUps } from './catch-ups.ts'

/** The greatest rate of slowed writes, as a fraction of the transfer rate. */
const WRITE_SHARE_MAX = 1 / 4
/** The transfer rate that is assumed where none is configured, in bytes per second. */
const ASSUMED_BYTES_PER_SECOND = 64 << 20
/** Unused credit for writes accumulates for this long, in seconds. */
const BURST_SECONDS = 0.25

export interface TransferLogOptions extends Pick<NodeContext, 'raftLog' | 'clock' | 'log'> {
  readonly truncator: Pick<LogTruncator, 'enforceBudget'>
  readonly catchUps: Pick<CatchUps, 'all'>
  /** The allowance on a disk with enough space, in bytes. */
  readonly allowanceBytes: number
  /** Free disk space above the reserve. */
  readonly spareBytes: () => number
  /** The setting `snapshotRate`; 0 = unlimited. */
  readonly bytesPerSecond: () => number
  /** Ends a catch-up and its transfer. */
  readonly abort: (catchUp: CatchUp) => void
}

export class TransferLog {
  /** From 0 while no catch-up holds the log above its budget, to 1 once writes are slowed. */
  pressure = 0
  private readonly options: TransferLogOptions
  /** The catch-ups that have kept a log file from being freed. */
  private readonly pinning = new WeakSet<CatchUp>()
  /** The rate of admitted writes in bytes per second; undefined = they are not slowed. */
  private writeRate: number | undefined
  /** Token bucket for writes, in bytes. A large write makes it negative. */
  private credit = 0
  private creditMs = 0

  constructor(options: TransferLogOptions) {
    this.options = options
  }

  /** Call once a second. Truncates the log as far as the catch-ups allow, and sets the limits. */
  tick(): void {
    const { raftLog, truncator, catchUps, allowanceBytes, spareBytes, abort, log } = this.options
    const pinningNow = truncator.enforceBudget(neededAfter(catchUps.all))
    const excessBytes = raftLog.bytesOverBudget
    const allowance = Math.max(0, Math.min(allowanceBytes, (spareBytes() + excessBytes) / 2))
    for (const catchUp of catchUps.all) {
      if (!pinningNow.includes(catchUp.shard)) continue
      this.pinning.add(catchUp)
      if (excessBytes < allowance) continue
      const message =
        'aborted a snapshot transfer because the Raft log has outgrown its allowance: raise snapshotRate or logMax, or free disk space'
      log('warn', message, { shard: catchUp.shard, replica: catchUp.to, excessBytes })
      abort(catchUp)
    }
    const isPinned = excessBytes > 0 && catchUps.all.some((each) => this.pinning.has(each))
    this.pressure = isPinned ? Math.min(1, (2 * excessBytes) / allowance) : 0
    this.setWriteRate(this.pressure < 1 ? undefined : this.rateWithin(allowance - excessBytes))
  }

  /** Admission control for a write of `bytes` to a shard that this node leads. */
  admits(bytes: number): boolean {
    const { writeRate } = this
    if (writeRate === undefined) return true
    const nowMs = this.options.clock.monotonicMs()
    const earned = (writeRate * (nowMs - this.creditMs)) / 1000
    this.credit = Math.min(this.credit + earned, writeRate * BURST_SECONDS)
    this.creditMs = nowMs
    if (this.credit < 0) return false
    // A write that is alone in its log frame is padded to a page.
    this.credit -= bytes + PAGE_BYTES
    return true
  }

  /**
   * The write rate that fills half of `roomBytes` by the time that the catch-ups are expected to
   * end. If they are slower than expected, the room shrinks and later ticks lower the rate.
   */
  private rateWithin(roomBytes: number): number {
    const { raftLog, catchUps, bytesPerSecond } = this.options
    let unsentBytes = 1
    for (const { shard, sentBytes, totalBytes } of catchUps.all)
      unsentBytes += totalBytes - sentBytes + raftLog.liveBytes(shard)
    const share = Math.min(WRITE_SHARE_MAX, Math.max(0, roomBytes) / 2 / unsentBytes)
    return share * (bytesPerSecond() || ASSUMED_BYTES_PER_SECOND)
  }

  private setWriteRate(rate: number | undefined): void {
    const { clock, raftLog, log } = this.options
    if (rate !== undefined && this.writeRate === undefined) {
      this.credit = 0
      this.creditMs = clock.monotonicMs()
      const fields = { excessBytes: raftLog.bytesOverBudget, bytesPerSecond: Math.round(rate) }
      log('warn', 'writes are slowed until a replica has caught up by snapshot', fields)
    }
    if (rate === undefined && this.writeRate !== undefined)
      log('info', 'writes are no longer slowed for a snapshot', {})
    this.writeRate = rate
  }
}

/** For each shard with a catch-up, the index after which its entries are needed. */
function neededAfter(catchUps: readonly CatchUp[]): Map<ShardId, number> {
  const indexes = new Map<ShardId, number>()
  for (const { shard, index } of catchUps)
    indexes.set(shard, Math.min(index, indexes.get(shard) ?? Infinity))
  return indexes
}
