/**
 * Detects a slowdown of Raft log writes. Disk latencies differ by a factor of a hundred between
 * machines, so the baseline is the node's own history: the mean latency of the last second is
 * compared with the median of the per-minute means of the last hour.
 */
const SECONDS_KEPT = 60
const MINUTES_KEPT = 60

/** The log writes so far, and their total time in milliseconds. */
interface WriteTotals {
  readonly sum: number
  readonly count: number
}

export class WriteBaseline {
  private readonly writes: WriteTotals
  private taken: WriteTotals = { sum: 0, count: 0 }
  /** Mean latency of each second of the current minute, in milliseconds. */
  private seconds: number[] = []
  /** Mean latency of each earlier minute, newest last. */
  private readonly minutes: number[] = []

  constructor(writes: WriteTotals) {
    this.writes = writes
  }

  /**
   * The ratio of the mean latency since the last call to the baseline; 1 if either is unknown. Call
   * once a second.
   */
  takeSlowness(): number {
    const { writes, taken, minutes } = this
    if (writes.count === taken.count) return 1
    const mean = (writes.sum - taken.sum) / (writes.count - taken.count)
    this.taken = { sum: writes.sum, count: writes.count }
    this.seconds.push(mean)
    if (this.seconds.length === SECONDS_KEPT) {
      minutes.push(meanOf(this.seconds))
      this.seconds = []
      if (minutes.length > MINUTES_KEPT) minutes.shift()
    }
    const baseline = medianOf(minutes)
    return baseline === undefined || baseline === 0 ? 1 : mean / baseline
  }
}

function meanOf(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length
}

function medianOf(values: readonly number[]): number | undefined {
  return [...values].sort((a, b) => a - b)[Math.floor(values.length / 2)]
}
