/**
 * Divides a run into the periods before, during, between and after the cluster's events. An
 * operation belongs to the period in which it was due, so a backlog counts where it arose.
 */
import { addTo } from '../../base/maps.ts'
import type { ClusterEvent, ClusterEvents } from './cluster-events.ts'
import { latencyOf, mergeHistograms, type LatencyMs, type NamedHistogram } from './histogram.ts'
import type { EncodedInterval } from './intervals.ts'
import type { SummaryRow } from './summary-row.ts'

export interface TimelineEvent extends Pick<ClusterEvent, 'kind' | 'text'> {
  /** ISO 8601. An event that outlasts the run has no end. */
  readonly start: string
  readonly end: string | undefined
  /** The part within the run, in seconds after the warm-up. */
  readonly fromSecond: number
  readonly toSecond: number
}

interface Period {
  readonly period: 'before' | 'during' | 'between' | 'after'
  readonly seconds: number
  readonly operations: number
  readonly errors: number
  readonly latencyMs: LatencyMs
  readonly latencyWithFailedMs: LatencyMs
}

export interface EventSummary {
  readonly events: readonly TimelineEvent[]
  /** Why events may be missing. */
  readonly eventsProblem: string | undefined
  /** Empty without events. */
  readonly periods: readonly Period[]
}

/** @param intervals those after the warm-up, at least one */
export function summarizeEvents(
  { events: all, problem }: ClusterEvents,
  intervals: readonly EncodedInterval[],
  measuredMs: number,
): EventSummary & { readonly byPeriod: readonly NamedHistogram[] } {
  const startMs = intervals[0]!.dateMs
  const endMs = intervals.at(-1)!.dateMs + intervals.at(-1)!.lengthMs
  const events = all.filter(({ fromMs }) => fromMs < endMs)
  const parts = new Map<Period['period'], EncodedInterval[]>()
  const measured = intervals.filter((each) => each.startMs < measuredMs)
  if (events.length > 0) for (const each of measured) addTo(parts, periodOf(each, events), each)
  const periods = [...parts].map(([period, part]) => {
    const starts = new Set(part.map((each) => each.startMs))
    const due = intervals.flatMap((each) => each.due).filter((each) => starts.has(each.startMs))
    const succeeded = mergeHistograms(due.map(({ latencies }) => latencies))
    const withFailed = mergeHistograms(due.flatMap(({ failed }) => failed ?? []))
    withFailed.add(succeeded)
    const seconds = part.reduce((sum, { lengthMs }) => sum + lengthMs, 0) / 1000
    return { period, seconds, succeeded, withFailed }
  })
  return {
    events: events.map(({ kind, text, fromMs, toMs }) => ({
      kind,
      text,
      start: new Date(fromMs).toISOString(),
      end: toMs === Infinity ? undefined : new Date(toMs).toISOString(),
      fromSecond: Math.round(Math.max(fromMs, startMs) - startMs) / 1000,
      toSecond: Math.round(Math.min(toMs, endMs) - startMs) / 1000,
    })),
    eventsProblem: problem,
    periods: periods.map(({ period, seconds, succeeded, withFailed }) => ({
      period,
      seconds,
      operations: succeeded.totalCount,
      errors: withFailed.totalCount - succeeded.totalCount,
      latencyMs: latencyOf(succeeded),
      latencyWithFailedMs: latencyOf(withFailed),
    })),
    byPeriod: periods.map(({ period, withFailed }) => [period, withFailed]),
  }
}

function periodOf(
  { dateMs, lengthMs }: EncodedInterval,
  events: readonly ClusterEvent[],
): Period['period'] {
  const begun = events.filter(({ fromMs }) => fromMs < dateMs + lengthMs)
  if (begun.length === 0) return 'before'
  if (begun.some(({ toMs }) => toMs >= dateMs)) return 'during'
  return begun.length < events.length ? 'between' : 'after'
}

/** For example `14:05:09Z to 14:05:31Z rebalance of 9 replicas`. */
export function describeEvent({ start, end, text }: TimelineEvent, until = 'the end'): string {
  const clock = (date: string): string => `${date.slice(11, 19)}Z`
  return `${clock(start)} to ${end === undefined ? until : clock(end)} ${text}`
}

export function eventRows(summary: Partial<EventSummary>): SummaryRow[] {
  const { events = [], eventsProblem, periods = [] } = summary
  return [
    ...(eventsProblem === undefined ? [] : [{ label: 'events', text: eventsProblem }]),
    ...events.map((event) => ({ label: 'event', text: describeEvent(event) })),
    ...periods.flatMap((period): SummaryRow[] => {
      const { period: label, seconds, operations, errors, latencyMs } = period
      const text = `(${Math.round(seconds)} s, ${errors} failed)`
      if (operations === 0) return [{ label, text: `no operation succeeded  ${text}` }]
      const withFailed = { label: 'with failed', latencyMs: period.latencyWithFailedMs }
      return [{ label, latencyMs, text }, ...(errors > 0 ? [withFailed] : [])]
    }),
  ]
}
