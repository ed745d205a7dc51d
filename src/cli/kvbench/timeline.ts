/** The rate, latencies and errors of each interval of a run, and their lines on the terminal. */
import { INTERVAL_MS, sumOfIntervals, type Interval } from './intervals.ts'

/** `finishing` follows the measured time, and lasts until the last operation has completed. */
export type Phase = 'warm-up' | 'measured' | 'finishing'

export interface TimelinePoint {
  readonly phase: Phase
  /** The end of the interval, in seconds from the start of the measured time. */
  readonly second: number
  /** Operations that succeeded, per second. */
  readonly rate: number
  /** Undefined if no operation succeeded. */
  readonly latencyMs: Readonly<Record<(typeof LATENCIES)[number], number>> | undefined
  readonly errors: number
}

export const LATENCIES = ['p50', 'p99', 'max'] as const
export const TIMELINE_TITLES = ['second', 'ops/s', 'p50 ms', 'p99 ms', 'max ms', 'errors']
const COLUMN_WIDTH = 10

export function pointOf(interval: Interval, durationMs: number): TimelinePoint {
  const { startMs, lengthMs, latencies, errors } = interval
  const latencyMs = {
    p50: latencies.getValueAtPercentile(50) / 1000,
    p99: latencies.getValueAtPercentile(99) / 1000,
    max: latencies.getValueAtPercentile(100) / 1000,
  }
  return {
    phase: startMs < 0 ? 'warm-up' : startMs < durationMs ? 'measured' : 'finishing',
    second: (startMs + lengthMs) / 1000,
    rate: (latencies.totalCount * 1000) / lengthMs,
    latencyMs: latencies.totalCount === 0 ? undefined : latencyMs,
    errors,
  }
}

/**
 * The points of a chart. An interval of less than a second has too few operations for figures of
 * its own, so it joins the point before it.
 */
export function timelineOf(intervals: Iterable<Interval>, durationMs: number): TimelinePoint[] {
  const points: TimelinePoint[] = []
  let last: Interval | undefined
  for (const interval of intervals) {
    if (last === undefined || interval.lengthMs >= INTERVAL_MS) {
      points.push(pointOf((last = interval), durationMs))
      continue
    }
    const lengthMs = last.lengthMs + interval.lengthMs
    last = { ...sumOfIntervals([last, interval]), lengthMs }
    const { phase, second, rate } = points.pop()!
    // No operations start after the measured time, so those that end then add nothing to its rate.
    const isLate = phase === 'measured' && interval.startMs >= durationMs
    points.push({ ...pointOf(last, durationMs), ...(isLate && { second, rate }) })
  }
  return points
}

/** The figures of a point, in the order of `TIMELINE_TITLES`. */
export function cellsOf({ phase, second, rate, latencyMs, errors }: TimelinePoint): string[] {
  const count = (value: number): string => Math.round(value).toLocaleString('en-US')
  return [
    phase === 'measured' ? String(second) : phase,
    // No operations start after the measured time, so a rate would be meaningless.
    phase === 'finishing' ? '-' : count(rate),
    ...LATENCIES.map((name) => latencyMs?.[name].toFixed(2) ?? '-'),
    count(errors),
  ]
}

export function timelineLine(cells: readonly string[]): string {
  return cells.map((cell) => cell.padStart(COLUMN_WIDTH)).join(' ')
}

/**
 * Reduces a timeline to at most `count` points. Each takes the worst figures of the points that it
 * replaces, because an average would hide a short outage in a long run.
 */
export function condense(points: readonly TimelinePoint[], count: number): TimelinePoint[] {
  const size = Math.ceil(points.length / count)
  const condensed: TimelinePoint[] = []
  for (let at = 0; at < points.length; at += size) {
    condensed.push(points.slice(at, at + size).reduce(worstOf))
  }
  return condensed
}

function worstOf(earlier: TimelinePoint, later: TimelinePoint): TimelinePoint {
  const [a, b] = [earlier.latencyMs, later.latencyMs]
  const both = a &&
    b && { p50: Math.max(a.p50, b.p50), p99: Math.max(a.p99, b.p99), max: Math.max(a.max, b.max) }
  return {
    phase: earlier.phase,
    second: later.second,
    rate: later.phase === 'finishing' ? earlier.rate : Math.min(earlier.rate, later.rate),
    latencyMs: both ?? a ?? b,
    errors: earlier.errors + later.errors,
  }
}
