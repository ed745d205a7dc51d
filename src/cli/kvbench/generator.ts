/** Measures the load generator itself, so that its own delays are not blamed on the cluster. */
import type { Histogram } from 'hdr-histogram-js'
import type { Clock, Scheduler } from '../../base/clock.ts'
import {
  encodeHistogram,
  latencyOf,
  mergeHistograms,
  newHistogram,
  recordMicros,
  type LatencyMs,
} from './histogram.ts'

/** Milliseconds between probes of the event loop. */
export const PROBE_MS = 10
/** An event loop that is busy for this share of the time has no room for more load. */
const BUSY_MAX = 0.9
/** Timers and garbage collection cause delays of up to this many microseconds at any load. */
const LATE_MICROS_MIN = 5000
/**
 * A longer delay is the limit if it is this share of the latency at the same percentile. The share
 * is low because a starved generator also delays writing the request and reading the response.
 */
const LATE_SHARE = 0.2
/** A closed loop measures throughput, which rare delays do not change. */
const PERCENTILES = { open: [50, 90, 99], closed: [75] }
/** A tail percentile counts only with more operations than this above it, or one pause decides. */
const TAIL_MIN = 10

export const GENERATOR_REMEDY = 'Raise --workers if this host has idle cores, or add load hosts.'
export const GENERATOR_WARNING = `The generator was the limit, so these figures understate the cluster. ${GENERATOR_REMEDY}`

export interface Runtime {
  readonly clock: Clock
  readonly scheduler: Scheduler
  /** The total time for which the event loop has not been idle. */
  readonly busyMs: () => number
}

export interface GeneratorResult {
  /** Encoded histogram of the microseconds from when an operation was due until it was sent. */
  readonly late: string
  /** The share of the measured time in which the event loop was busy. */
  readonly busy: number
  readonly isLimit: boolean
}

export type GeneratorSummary = Omit<GeneratorResult, 'late'> & { readonly lateMs: LatencyMs }

export class GeneratorMeter {
  private readonly runtime: Runtime
  private readonly isOpenLoop: boolean
  private readonly late = newHistogram()
  /** The readings at the start and the end of the measured time. */
  private first: { readonly atMs: number; readonly busyMs: number }
  private last: typeof this.first

  constructor(runtime: Runtime, isOpenLoop: boolean) {
    this.runtime = runtime
    this.isOpenLoop = isOpenLoop
    this.first = this.last = { atMs: 0, busyMs: runtime.busyMs() }
  }

  sent(lateMs: number): void {
    recordMicros(this.late, lateMs * 1000)
  }

  /** Call it every `PROBE_MS`. Both times count from the start of the measured time. */
  probe(atMs: number, endMs: number): void {
    const previousMs = this.last.atMs
    if (previousMs >= endMs) return
    this.last = { atMs, busyMs: this.runtime.busyMs() }
    if (atMs < 0) this.first = this.last
    else if (!this.isOpenLoop) {
      // A closed loop has no schedule, so the probes stand in, including those that were skipped.
      let dueMs = previousMs + PROBE_MS
      do this.sent(atMs - dueMs)
      while ((dueMs += PROBE_MS) < atMs)
    }
  }

  /** @param latencies of all operations, including failed ones */
  result(latencies: Histogram): GeneratorResult {
    const { first, last, late } = this
    const busy = Math.min(1, (last.busyMs - first.busyMs) / Math.max(1, last.atMs - first.atMs))
    const isLate = PERCENTILES[this.isOpenLoop ? 'open' : 'closed'].some((percentile) => {
      if (percentile > 50 && late.totalCount * (100 - percentile) <= 100 * TAIL_MIN) return false
      const tolerated = LATE_SHARE * latencies.getValueAtPercentile(percentile)
      return late.getValueAtPercentile(percentile) > Math.max(LATE_MICROS_MIN, tolerated)
    })
    return { late: encodeHistogram(late), busy, isLimit: isLate || busy >= BUSY_MAX }
  }
}

/** One starved worker distorts the whole run, so the worst one counts. */
export function summarizeGenerator(workers: readonly GeneratorResult[]): GeneratorSummary {
  return {
    lateMs: latencyOf(mergeHistograms(workers.map(({ late }) => late))),
    busy: Math.max(...workers.map(({ busy }) => busy)),
    isLimit: workers.some(({ isLimit }) => isLimit),
  }
}

export function describeGenerator({ busy, lateMs }: GeneratorSummary): string {
  const late = ['p50', 'p99'].map((name) => `${lateMs[name]!.toFixed(2)} ms (${name})`)
  return `${Math.round(busy * 100)}% busy, late by ${late.join(' and ')}`
}
