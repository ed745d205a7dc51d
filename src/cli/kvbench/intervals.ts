/**
 * Divides a worker's run into intervals of one second. An operation belongs to the interval in
 * which it completes. The start and the end of the measured time are always interval boundaries,
 * and a second in which nothing completes has its interval too.
 */
import type { Histogram } from 'hdr-histogram-js'
import { encodeHistogram, newHistogram, recordMicros } from './histogram.ts'
import type { BenchPlan } from './plan.ts'

export const INTERVAL_MS = 1000

export interface Interval {
  /** Milliseconds from the start of the measured time; negative during the warm-up. */
  readonly startMs: number
  readonly lengthMs: number
  /** The wall-clock time of the start, in milliseconds since the epoch. */
  readonly dateMs: number
  /** Latencies of the operations that succeeded, in microseconds. */
  readonly latencies: Histogram
  /** Number of operations that failed or were skipped. */
  readonly errors: number
}

/** An interval in the compact form in which it is sent between processes and kept. */
export type EncodedInterval = Omit<Interval, 'latencies'> & { readonly latencies: string }

export function encodeInterval(interval: Interval): EncodedInterval {
  return { ...interval, latencies: encodeHistogram(interval.latencies) }
}

/** All times are milliseconds from the start of the measured time. */
export class IntervalRecorder {
  private readonly durationMs: number
  private readonly originDateMs: number
  private readonly onInterval: (interval: Interval) => void
  private startMs: number
  private endMs: number
  private latencies = newHistogram()
  private errors = 0

  /** @param dateMs the wall-clock time at which the warm-up starts */
  constructor(
    { warmUpMs, durationMs }: Pick<BenchPlan, 'warmUpMs' | 'durationMs'>,
    dateMs: number,
    onInterval: (interval: Interval) => void,
  ) {
    this.durationMs = durationMs
    this.originDateMs = dateMs + warmUpMs
    this.onInterval = onInterval
    this.startMs = 0 - warmUpMs
    this.endMs = this.boundaryAfter(this.startMs)
  }

  succeeded(atMs: number, micros: number): void {
    this.advance(atMs)
    recordMicros(this.latencies, micros)
  }

  failed(atMs: number): void {
    this.advance(atMs)
    this.errors++
  }

  /** Reports the intervals that have ended. */
  advance(atMs: number): void {
    while (atMs >= this.endMs) this.report(this.endMs)
  }

  /** Also reports the incomplete last interval, unless it is empty. */
  finish(atMs: number): void {
    this.advance(atMs)
    if (this.latencies.totalCount + this.errors > 0) this.report(Math.floor(atMs) + 1)
  }

  private report(endMs: number): void {
    const { startMs, latencies, errors } = this
    this.startMs = endMs
    this.endMs = this.boundaryAfter(endMs)
    this.latencies = newHistogram()
    this.errors = 0
    const dateMs = this.originDateMs + startMs
    this.onInterval({ startMs, lengthMs: endMs - startMs, dateMs, latencies, errors })
  }

  private boundaryAfter(startMs: number): number {
    if (startMs < 0) return (Math.floor(startMs / INTERVAL_MS) + 1) * INTERVAL_MS
    const endMs = startMs + INTERVAL_MS
    return startMs < this.durationMs ? Math.min(endMs, this.durationMs) : endMs
  }
}

/** Adds up the intervals of all workers, and reports the sums in order. */
export class IntervalMerger {
  private readonly workers: number
  private readonly onInterval: (interval: Interval) => void
  /** The intervals that some worker has yet to report, by start. */
  private readonly open = new Map<number, Interval[]>()

  constructor(workers: number, onInterval: (interval: Interval) => void) {
    this.workers = workers
    this.onInterval = onInterval
  }

  add(interval: Interval): void {
    const parts = [...(this.open.get(interval.startMs) ?? []), interval]
    this.open.set(interval.startMs, parts)
    if (parts.length === this.workers) this.report(parts)
  }

  /** Reports the last intervals, which only the workers that finished last have. */
  finish(): void {
    for (const parts of this.open.values()) this.report(parts)
  }

  private report(parts: readonly Interval[]): void {
    this.open.delete(parts[0]!.startMs)
    this.onInterval(parts.reduce(sumOf))
  }
}

function sumOf(sum: Interval, { latencies, lengthMs, errors }: Interval): Interval {
  sum.latencies.add(latencies)
  return { ...sum, lengthMs: Math.max(sum.lengthMs, lengthMs), errors: sum.errors + errors }
}
