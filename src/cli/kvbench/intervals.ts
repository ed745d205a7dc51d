/**
 * Divides a worker's run into intervals of one second. An operation belongs to the interval in
 * which it completes. The start and the end of the measured time are always interval boundaries,
 * and a second in which nothing completes has its interval too.
 */
import type { Histogram } from 'hdr-histogram-js'
import { addTo } from '../../base/maps.ts'
import { encodeHistogram, mergeHistograms, newHistogram, recordMicros } from './histogram.ts'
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
  /** Completed operations by when they were due. Each is here or in the next interval. */
  readonly due: readonly DuePart[]
}

/** Some of the operations that were due in one second of the measured time. */
export interface DuePart {
  /** The start of that second's interval. */
  readonly startMs: number
  /** Encoded histograms, as in `BenchResult`. */
  readonly latencies: string
  readonly failed?: string | undefined
}

/** An interval in the compact form in which it is sent between processes and kept. */
export type EncodedInterval = Omit<Interval, 'latencies'> & { readonly latencies: string }

export function encodeInterval(interval: Interval): EncodedInterval {
  return { ...interval, latencies: encodeHistogram(interval.latencies) }
}

export function decodeInterval(interval: EncodedInterval): Interval {
  return { ...interval, latencies: mergeHistograms([interval.latencies]) }
}

/** All times are milliseconds from the start of the measured time. */
export class IntervalRecorder {
  private durationMs: number
  private readonly originDateMs: number
  private readonly onInterval: (interval: Interval) => void
  private startMs: number
  private endMs: number
  private latencies = newHistogram()
  private errors = 0
  private readonly due = new Map<number, { latencies: Histogram; failed?: Histogram }>()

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

  succeeded(atMs: number, micros: number, dueMs: number): void {
    this.advance(atMs)
    recordMicros(this.latencies, micros)
    if (dueMs >= 0) recordMicros(this.dueAt(dueMs).latencies, micros)
  }

  failed(atMs: number, micros: number, dueMs: number): void {
    this.advance(atMs)
    this.errors++
    if (dueMs >= 0) recordMicros((this.dueAt(dueMs).failed ??= newHistogram()), micros)
  }

  /**
   * Ends the run with the current interval, so that the workers keep common boundaries.
   * @returns the new end of the measured time
   */
  endEarly(atMs: number): number {
    this.advance(atMs)
    return (this.durationMs = Math.min(this.durationMs, this.endMs))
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

  private dueAt(dueMs: number) {
    const startMs = Math.floor(dueMs / INTERVAL_MS) * INTERVAL_MS
    return this.due.getOrInsertComputed(startMs, () => ({ latencies: newHistogram() }))
  }

  private takeDue(beforeMs: number): DuePart[] {
    return [...this.due]
      .filter(([startMs]) => startMs < beforeMs)
      .map(([startMs, { latencies, failed }]) => {
        this.due.delete(startMs)
        return {
          startMs,
          latencies: encodeHistogram(latencies),
          failed: failed && encodeHistogram(failed),
        }
      })
  }

  private report(endMs: number): void {
    const { startMs, latencies, errors } = this
    // The current second waits for its last operations, so that most seconds are encoded once.
    const due = this.takeDue(endMs < this.durationMs ? startMs : Infinity)
    this.startMs = endMs
    this.endMs = this.boundaryAfter(endMs)
    this.latencies = newHistogram()
    this.errors = 0
    const dateMs = this.originDateMs + startMs
    this.onInterval({ startMs, lengthMs: endMs - startMs, dateMs, latencies, errors, due })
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
    this.onInterval(sumOfIntervals(parts))
  }
}

/** Adds up intervals that have the same start. */
export function sumOfIntervals(parts: readonly Interval[]): Interval {
  const latencies = newHistogram()
  for (const part of parts) latencies.add(part.latencies)
  const due = new Map<number, DuePart[]>()
  for (const part of parts.flatMap((each) => each.due)) addTo(due, part.startMs, part)
  const merged = (encoded: string[]): string => encodeHistogram(mergeHistograms(encoded))
  return {
    ...parts[0]!,
    lengthMs: Math.max(...parts.map(({ lengthMs }) => lengthMs)),
    latencies,
    errors: parts.reduce((sum, { errors }) => sum + errors, 0),
    due: [...due].map(([startMs, same]) => {
      const failed = same.flatMap((part) => part.failed ?? [])
      return {
        startMs,
        latencies: merged(same.map((part) => part.latencies)),
        failed: failed.length > 0 ? merged(failed) : undefined,
      }
    }),
  }
}
