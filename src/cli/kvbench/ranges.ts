/**
 * How much the figures of a run vary. Neighboring seconds are not independent, since one pause
 * delays several, so the run is divided into a few consecutive parts.
 */
import { formatCount } from '../../syntax/counted.ts'
import { latencyOf, mergeHistograms } from './histogram.ts'
import { INTERVAL_MS } from './intervals.ts'
import { commonMs, type RunRecord } from './saved-run.ts'

type Range = readonly [low: number, high: number]
/** Keyed by `operationsPerSecond`, and by the latencies, which include failed operations. */
export type Ranges = Readonly<Record<string, Range>>

const PARTS_MAX = 5

/** Empty for a run of less than two seconds. @param whole the figures of the whole run */
export function rangesOf(run: RunRecord, whole: Readonly<Record<string, number>>): Ranges {
  const measuredMs = commonMs(run)
  const seconds = Math.floor(measuredMs / INTERVAL_MS)
  const length = Math.min(PARTS_MAX, seconds)
  if (length < 2) return {}
  const startOf = (part: number): number =>
    part === length ? measuredMs : Math.floor((part * seconds) / length) * INTERVAL_MS
  const allDue = run.intervals.flatMap(({ due }) => due)
  const parts = Array.from({ length }, (_, part): Record<string, number> => {
    const [fromMs, toMs] = [startOf(part), startOf(part + 1)]
    const isInPart = ({ startMs }: { startMs: number }): boolean =>
      startMs >= fromMs && startMs < toMs
    const completed = mergeHistograms(run.intervals.filter(isInPart).map((it) => it.latencies))
    const due = mergeHistograms(
      allDue.filter(isInPart).flatMap(({ latencies, failed }) => [latencies, failed ?? []].flat()),
    )
    return {
      operationsPerSecond: (completed.totalCount * 1000) / (toMs - fromMs),
      ...(due.totalCount > 0 && latencyOf(due)),
    }
  })
  return Object.fromEntries(
    Object.entries(whole).map(([key, figure]) => {
      const figures = [figure, ...parts.flatMap((part) => part[key] ?? [])]
      return [key, [Math.min(...figures), Math.max(...figures)]]
    }),
  )
}

/** Null if either range is unknown. */
export function overlap(a: Range | undefined, b: Range | undefined): boolean | null {
  return a && b ? a[0] <= b[1] && b[0] <= a[1] : null
}

/** Rates are whole numbers, and latencies have up to three significant digits. */
export function describeRange(ranges: Ranges, key: string): string {
  const format = (figure: number): string =>
    key === 'operationsPerSecond'
      ? formatCount(Math.round(figure))
      : figure.toLocaleString('en-US', { maximumSignificantDigits: 3 })
  return ranges[key]?.map(format).join(' to ') ?? '-'
}
