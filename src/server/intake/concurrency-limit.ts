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

export class ConcurrencyLimit {
  private limit = CONCURRENCY_MAX
  private interval = { startMs: 0, finished: 0 }

  get value(): number {
    return this.limit
  }

  recordFinish(): void {
    this.interval.finished++
  }

  advance(nowMs: number, load: { readonly isOverloaded: boolean }): void {
    const { interval } = this
    const elapsedMs = nowMs - interval.startMs
    if (elapsedMs < INTERVAL_MS) return
    const target = load.isOverloaded
      ? (interval.finished * INTERVAL_MS) / elapsedMs
      : CONCURRENCY_MAX
    // Calls finish in batches, so one interval moves the limit only halfway.
    const weight = 1 - 0.5 ** Math.floor(elapsedMs / INTERVAL_MS)
    const next = Math.ceil(this.limit + (target - this.limit) * weight)
    this.limit = Math.min(CONCURRENCY_MAX, Math.max(CONCURRENCY_MIN, next))
    this.interval = { startMs: nowMs, finished: 0 }
  }
}
