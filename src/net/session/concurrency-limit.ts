/**
 * How many unary calls may run at once. An overloaded node spends much of its processor time on
 * refusals. If it still ran as many calls as before, each would take seconds, and they would finish
 * together in turns long enough to cause elections. By Little's law, a limit of as many calls as
 * finish in one interval keeps their latency near that interval.
 */

/** This many commands share one Raft round, so running more calls only adds latency. */
export const CONCURRENCY_MAX = 1024
const CONCURRENCY_MIN = 128
const INTERVAL_MS = 500
/** Fewer refusals in an interval may be those of a few calls with very short timeouts. */
const REFUSALS_MIN = 32
/** With an event loop that is idle for more than this share, running fewer calls gains nothing. */
const IDLE_SHARE_MAX = 0.1

export class ConcurrencyLimit {
  private limit = CONCURRENCY_MAX
  private interval = { startMs: 0, idleMs: 0, finished: 0, refused: 0 }

  get value(): number {
    return this.limit
  }

  recordFinish(): void {
    this.interval.finished++
  }

  recordRefusal(): void {
    this.interval.refused++
  }

  /**
   * Returns whether an interval with refusals and a busy event loop has just ended.
   * @param idleMs the total time for which the event loop has waited for events
   */
  advance(nowMs: number, idleMs: number): boolean {
    const { interval } = this
    const elapsedMs = nowMs - interval.startMs
    if (elapsedMs < INTERVAL_MS) return false
    const isBusy = idleMs - interval.idleMs < elapsedMs * IDLE_SHARE_MAX
    const isSaturated = isBusy && interval.refused >= REFUSALS_MIN
    const target = isSaturated ? (interval.finished * INTERVAL_MS) / elapsedMs : CONCURRENCY_MAX
    // Calls finish in batches, so one interval moves the limit only halfway.
    const weight = 1 - 0.5 ** Math.floor(elapsedMs / INTERVAL_MS)
    const next = Math.ceil(this.limit + (target - this.limit) * weight)
    this.limit = Math.min(CONCURRENCY_MAX, Math.max(CONCURRENCY_MIN, next))
    this.interval = { startMs: nowMs, idleMs, finished: 0, refused: 0 }
    return isSaturated
  }
}
