/** Summarizes the results of a run, as text and as JSON. */
import type { Histogram } from 'hdr-histogram-js'
import { counted, formatCount } from '../../syntax/counted.ts'
import { describeCluster } from './cluster-facts.ts'
import {
  describeGenerator,
  GENERATOR_WARNING,
  summarizeGenerator,
  type GeneratorSummary,
} from './generator.ts'
import { latencyOf, mergeHistograms, type LatencyMs, type NamedHistogram } from './histogram.ts'
import { eventRows, summarizeEvents, type EventSummary } from './periods.ts'
import {
  ACCESSES,
  hasIntegers,
  hasOneKey,
  isTransactional,
  type Access,
  type BenchPlan,
  type BenchResult,
} from './plan.ts'
import { describeRange, rangesOf, type Ranges } from './ranges.ts'
import { describePart, type RunRecord, type Setup } from './saved-run.ts'
import { LIST_LENGTH_DEFAULT } from './sdk-workloads.ts'
import { describeSearch, searchWarnings } from './search-report.ts'
import { lineOf, type SummaryRow } from './summary-row.ts'

export const FAILED_RULE = 'A failed operation counts as the timeout, or as its own time if longer.'

interface AccessSummary {
  readonly operations: number
  readonly latencyMs: LatencyMs
}

export interface Summary extends Partial<EventSummary & Record<Access, AccessSummary>> {
  readonly operations: number
  readonly operationsPerSecond: number
  readonly measuredMs: number
  /** Of the operations that succeeded. */
  readonly latencyMs: LatencyMs
  readonly latencyWithFailedMs: LatencyMs
  readonly ranges?: Ranges
  /** A sentence that says what `latencyMs` leaves out. */
  readonly omits: string
  readonly generator: GeneratorSummary
  /** Reasons not to take the figures at face value. */
  readonly warnings: readonly string[]
  readonly abandoned: number
  readonly errors: Readonly<Record<string, number>>
  readonly retries: number
  /** All attempts divided by the operations that succeeded; 0 if none did. */
  readonly attemptsPerCommit: number
  readonly misses: number
}

export interface Report {
  readonly summary: Summary
  readonly histogram: Histogram
  readonly withFailed: Histogram
  readonly byPeriod?: readonly NamedHistogram[]
  /** The histograms of the reads and of the writes, if there were any. */
  readonly byAccess: readonly (readonly [Access, Histogram])[]
  /** The message of a worker's first error. */
  readonly firstError: string | undefined
}

export function reportOf(run: RunRecord): Report {
  const { plan, results, events, intervals, search, sources } = run
  const report = summarize(results)
  const { measuredMs, operationsPerSecond, latencyWithFailedMs } = report.summary
  const ranges = rangesOf(run, { operationsPerSecond, ...latencyWithFailedMs })
  const { byPeriod, ...periods } = summarizeEvents(events, intervals, measuredMs)
  const warnings = [...(search ? searchWarnings(search) : []), ...report.summary.warnings]
  if (measuredMs < plan.durationMs)
    warnings.push(`Interrupted after ${measuredMs / 1000} of ${plan.durationMs / 1000} s.`)
  const parts = sources[0]?.part?.of ?? 0
  if (sources.length > 1 && sources.length < parts)
    warnings.push(`This sum has only ${sources.length} of ${parts} parts.`)
  return { ...report, byPeriod, summary: { ...report.summary, ...periods, ranges, warnings } }
}

export function summarize(results: readonly BenchResult[]): Report {
  const histogram = mergeHistograms(results.map((result) => result.histogram))
  const operations = results.reduce((sum, result) => sum + result.operations, 0)
  const measuredMs = Math.max(...results.map((result) => result.measuredMs))
  const withFailed = mergeHistograms(results.map((result) => result.failed))
  withFailed.add(histogram)
  const abandoned = results.reduce((sum, result) => sum + result.abandoned, 0)
  const generator = summarizeGenerator(results.map((result) => result.generator))
  const errors: Record<string, number> = {}
  for (const result of results) {
    for (const [code, count] of Object.entries(result.errors)) {
      errors[code] = (errors[code] ?? 0) + count
    }
  }
  const byAccess = ACCESSES.map((access) => {
    const encoded = results.flatMap((result) => result.byAccess?.[access] ?? [])
    return [access, mergeHistograms(encoded)] as const
  }).filter(([, { totalCount }]) => totalCount > 0)
  const accesses: Partial<Record<Access, AccessSummary>> = {}
  for (const [access, part] of byAccess)
    accesses[access] = { operations: part.totalCount, latencyMs: latencyOf(part) }
  const retries = results.reduce((sum, result) => sum + result.retries, 0)
  const misses = results.reduce((sum, result) => sum + result.misses, 0)
  const attempts = results.reduce((sum, result) => sum + result.attempts, 0)
  const attemptsPerCommit = histogram.totalCount === 0 ? 0 : attempts / histogram.totalCount
  // An interrupt can reach the workers in different seconds.
  const scaled = results.map((result) => result.operations * (measuredMs / result.measuredMs))
  const operationsPerSecond = scaled.reduce((sum, count) => sum + count) / (measuredMs / 1000)
  return {
    summary: {
      operations,
      operationsPerSecond,
      measuredMs,
      latencyMs: latencyOf(histogram),
      latencyWithFailedMs: latencyOf(withFailed),
      omits: describeOmitted(withFailed.totalCount - histogram.totalCount, abandoned),
      generator,
      warnings: generator.isLimit ? [GENERATOR_WARNING] : [],
      abandoned,
      errors,
      retries,
      attemptsPerCommit,
      misses,
      ...accesses,
    },
    byAccess,
    histogram,
    withFailed,
    firstError: results.find(({ firstError }) => firstError !== undefined)?.firstError,
  }
}

export function describeOmitted(failed: number, abandoned: number): string {
  const omitted = ['the warm-up']
  if (failed > 0) omitted.push(counted(failed, 'failed operation'))
  if (abandoned > 0)
    omitted.push(`${counted(abandoned, 'transaction')} still in conflict at the end`)
  return `The latencies omit ${new Intl.ListFormat('en-US').format(omitted)}.`
}

/** What went wrong in a run, as a heading and its details. Empty if nothing did. */
export function describeFailure({ summary, histogram, firstError }: Report): string[] {
  const errors = Object.entries(summary.errors).sort(([, a], [, b]) => b - a)
  const failed = errors.reduce((sum, [, times]) => sum + times, 0)
  if (failed === 0) {
    return summary.operations === 0 ? ['No operation completed within the measured time'] : []
  }
  const all = failed + histogram.totalCount
  const share = (failed / all).toLocaleString('en-US', {
    style: 'percent',
    maximumSignificantDigits: 3,
  })
  return [
    `${formatCount(failed)} of ${formatCount(all)} operations failed (${share})`,
    errors.map(([code, times]) => `${code} ${formatCount(times)}`).join(', '),
    ...(firstError === undefined ? [] : [`First error: ${firstError}`]),
    `Only the figures marked "with failed" include them. ${FAILED_RULE}`,
  ]
}

/** Formats the summary as text. */
export function describeSummary(setup: Setup, summary: Summary): string {
  const warnings = summary.warnings.map((text) => ({ label: 'WARNING', text }))
  return [
    ...(setup.search ? [describeSearch(setup.search)] : []),
    describeRun(setup),
    ...[...summaryRows(setup, summary), ...warnings].map(lineOf),
  ].join('\n')
}

export function describeRun({ plan, workers, sources }: Setup): string {
  const parts = sources.flatMap(({ part }) => (part ? describePart(part) : []))
  const load =
    plan.rate > 0 ? `${formatCount(plan.rate)} ops/s offered` : `${plan.inFlight} in flight`
  return [
    plan.lock === true ? `${plan.workload} with lock` : plan.workload,
    ...describeData(plan),
    ...(parts.length > 0 ? [`part ${parts.join(' + ')}`] : []),
    load,
    ...(sources.length > 1 ? [counted(sources.length, 'generator')] : []),
    `${workers} ${workers === 1 ? 'worker' : 'workers'}`,
    `${plan.durationMs / 1000} s`,
  ].join(', ')
}

export function summaryRows({ plan, cluster }: Setup, summary: Summary): SummaryRow[] {
  const { latencyMs, reads, writes, retries, attemptsPerCommit, misses, ranges = {} } = summary
  const rate = formatCount(Math.round(summary.operationsPerSecond))
  const rows: SummaryRow[] = [{ label: 'ops/s', text: rate }]
  // Omit the latency if no operation succeeded, rather than print 0.
  if (latencyMs['max'] !== 0) rows.push({ label: 'latency ms', latencyMs })
  if (reads && writes) {
    rows.push({ label: '  reads', latencyMs: reads.latencyMs })
    rows.push({ label: '  writes', latencyMs: writes.latencyMs })
  }
  if (Object.keys(summary.errors).length > 0) {
    const text = '(each as at least the timeout)'
    rows.push({ label: 'with failed', latencyMs: summary.latencyWithFailedMs, text })
  }
  if (retries > 0) rows.push({ label: 'retries', text: formatCount(retries) })
  if (isTransactional(plan.workload) && attemptsPerCommit > 0)
    rows.push({ label: 'attempts', text: `${attemptsPerCommit.toFixed(2)} per commit` })
  if (misses > 0) rows.push({ label: 'not found', text: formatCount(misses) })
  const errors = Object.entries(summary.errors).map(([code, count]) => `${code} ${count}`)
  const [rates, p99] = ['operationsPerSecond', 'p99'].map((key) => describeRange(ranges, key))
  return [
    ...rows,
    { label: 'errors', text: errors.join(', ') || 'none' },
    ...('p99' in ranges ? [{ label: 'range', text: `${rates!} ops/s, p99 ${p99!} ms` }] : []),
    { label: 'cluster', text: describeCluster(cluster) },
    { label: 'generator', text: describeGenerator(summary.generator) },
    ...eventRows(summary),
  ]
}

/** The values and keys of the workload. */
function describeData(plan: BenchPlan): string[] {
  const { workload, valueBytes, listLength = LIST_LENGTH_DEFAULT } = plan
  const count = formatCount(plan.keys)
  if (workload === 'scan-deleted') return [`${count} deleted keys`]
  if (workload === 'append' || workload === 'queue') {
    return [`${valueBytes} B elements`, `list of ${formatCount(listLength)}`]
  }
  return [
    hasIntegers(workload) ? 'integers' : `${valueBytes} B values`,
    hasOneKey(plan) ? 'one hot key' : `${count} keys${plan.zipf > 0 ? `, zipf ${plan.zipf}` : ''}`,
  ]
}

/** Formats the summary as JSON. Omits the password and token, because results get shared. */
export function summaryJson(setup: Setup, summary: Summary): string {
  const { date, machine, cluster, workers, sources, search } = setup
  const plan = { ...setup.plan, login: undefined }
  const document = { date, machine, cluster, workers, sources, plan, ...summary, search }
  return JSON.stringify(document, undefined, 2)
}
