/**
 * Measures the latency of the Raft log's disk so that nodes can compare it, whatever their load.
 * Only small writes count, without their wait for earlier ones. A node that has none, because it is
 * idle or all its writes are large, probes the disk.
 */
import type { Clock } from '../../../base/clock.ts'
import type { RaftLog } from '../../../storage/raft-log.ts'
import type { WriteObserver } from '../../../storage/wal.ts'

/** The time of a larger write depends on the disk's throughput. */
const SMALL_WRITE_BYTES = 256 * 1024
/** Interval between the probes of a disk that is not suspect. */
const PROBE_SECONDS = 4
const SECOND_MS = 1_000

export class DiskLatency implements WriteObserver {
  private readonly clock: Pick<Clock, 'monotonicMs'>
  private readonly log: Pick<RaftLog, 'probe'>
  /** The start of the small write in flight; Infinity if there is none. */
  private startedMs = Infinity
  private sumMs = 0
  private count = 0
  /** Whether a small write other than a probe has started in this second. */
  private hasWritten = false
  private secondsSinceWrite = Infinity

  constructor(clock: Pick<Clock, 'monotonicMs'>, log: Pick<RaftLog, 'probe'>) {
    this.clock = clock
    this.log = log
  }

  writeStarted(bytes: number, isProbe: boolean): void {
    if (bytes > SMALL_WRITE_BYTES) return
    this.startedMs = this.clock.monotonicMs()
    this.secondsSinceWrite = 0
    this.hasWritten ||= !isProbe
  }

  writeDone(): void {
    if (this.startedMs === Infinity) return
    this.sumMs += this.clock.monotonicMs() - this.startedMs
    this.count++
    this.startedMs = Infinity
  }

  /** The mean latency since the last call, in milliseconds; undefined if nothing was measured. */
  takeMs(): number | undefined {
    const { sumMs, count } = this
    this.sumMs = this.count = 0
    if (count > 0) return sumMs / count
    const pendingMs = this.clock.monotonicMs() - this.startedMs
    return pendingMs >= SECOND_MS / 2 ? pendingMs : undefined
  }

  /** Call once a second. */
  probeIfDue(isSuspect: boolean): void {
    const isDue = ++this.secondsSinceWrite >= PROBE_SECONDS || (isSuspect && !this.hasWritten)
    this.hasWritten = false
    if (isDue && this.startedMs === Infinity) this.log.probe()
  }
}
