/** Formats benchmark results as text and as JSON, and writes the files of `--out`. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { cpus } from 'node:os'
import { dirname, sep } from 'node:path'
import type { Histogram } from 'hdr-histogram-js'
import { usageError } from '../../base/exit.ts'
import { formatCount } from '../../syntax/counted.ts'
import { describeCluster, type ClusterFacts } from './cluster-facts.ts'
import { latencyOf, mergeHistograms, type LatencyMs } from './histogram.ts'
import { htmlReport } from './html-report.ts'
import { eventRows, type EventSummary } from './periods.ts'
import { ACCESSES, isTransactional, type Access, type BenchPlan, type BenchResult } from './plan.ts'
import { LIST_LENGTH_DEFAULT } from './sdk-workloads.ts'
import { lineOf, type SummaryRow } from './summary-row.ts'
import type { TimelinePoint } from './timeline.ts'

const HGRM_TICKS = 5

interface AccessSummary {
  readonly operations: number
  readonly latencyMs: LatencyMs
}

export interface Summary extends Partial<EventSummary & Record<Access, AccessSummary>> {
  readonly operations: number
  readonly operationsPerSecond: number
  readonly latencyMs: LatencyMs
  readonly errors: Readonly<Record<string, number>>
  readonly retries: number
  /** All attempts divided by the operations that succeeded; 0 if none did. */
  readonly attemptsPerCommit: number
  readonly misses: number
}

/** The conditions of a run. */
export interface Setup {
  readonly plan: BenchPlan
  readonly workers: number
  /** As it was when the run started. */
  readonly cluster: ClusterFacts
}

export interface Report {
  readonly summary: Summary
  readonly histogram: Histogram
  /** The histograms of the reads and of the writes, if there were any. */
  readonly byAccess: readonly (readonly [Access, Histogram])[]
  /** The message of a worker's first error. */
  readonly firstError: string | undefined
}

export function summarize(results: readonly BenchResult[]): Report {
  const histogram = mergeHistograms(results.map((result) => result.histogram))
  const operations = results.reduce((sum, result) => sum + result.operations, 0)
  const seconds = Math.max(...results.map((result) => result.measuredMs)) / 1000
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
  const operationsPerSecond = operations / seconds
  return {
    summary: {
      operations,
      operationsPerSecond,
      latencyMs: latencyOf(histogram),
      errors,
      retries,
      attemptsPerCommit,
      misses,
      ...accesses,
    },
    byAccess,
    histogram,
    firstError: results.find(({ firstError }) => firstError !== undefined)?.firstError,
  }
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
    'The rates and latencies below cover only the operations that succeeded.',
  ]
}

/** Formats the summary as text. */
export function describeSummary(setup: Setup, summary: Summary): string {
  return [describeRun(setup), ...summaryRows(setup, summary).map(lineOf)].join('\n')
}

function describeRun({ plan, workers }: Setup): string {
  const load =
    plan.rate > 0 ? `${formatCount(plan.rate)} ops/s offered` : `${plan.inFlight} in flight`
  return [
    plan.lock === true ? `${plan.workload} with lock` : plan.workload,
    ...describeData(plan),
    load,
    `${workers} ${workers === 1 ? 'worker' : 'workers'}`,
    `${plan.durationMs / 1000} s`,
  ].join(', ')
}

function summaryRows({ plan, cluster }: Setup, summary: Summary): SummaryRow[] {
  const { latencyMs, reads, writes, retries, attemptsPerCommit, misses } = summary
  const rate = formatCount(Math.round(summary.operationsPerSecond))
  const rows: SummaryRow[] = [{ label: 'ops/s', text: rate }]
  // Omit the latency if no operation succeeded, rather than print 0.
  if (latencyMs['max'] !== 0) rows.push({ label: 'latency ms', latencyMs })
  if (reads && writes) {
    rows.push({ label: '  reads', latencyMs: reads.latencyMs })
    rows.push({ label: '  writes', latencyMs: writes.latencyMs })
  }
  if (retries > 0) rows.push({ label: 'retries', text: formatCount(retries) })
  if (isTransactional(plan.workload) && attemptsPerCommit > 0)
    rows.push({ label: 'attempts', text: `${attemptsPerCommit.toFixed(2)} per commit` })
  if (misses > 0) rows.push({ label: 'not found', text: formatCount(misses) })
  const errors = Object.entries(summary.errors).map(([code, count]) => `${code} ${count}`)
  return [
    ...rows,
    { label: 'errors', text: errors.join(', ') || 'none' },
    { label: 'cluster', text: describeCluster(cluster) },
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
  const hasIntegers = ['incr', 'merge', 'rmw', 'transfer', 'transfer-once', 'slow-txn']
  const isHot = plan.hot || ['merge', 'rmw', 'patch'].includes(workload)
  return [
    hasIntegers.includes(workload) ? 'integers' : `${valueBytes} B values`,
    isHot ? 'one hot key' : `${count} keys${plan.zipf > 0 ? `, zipf ${plan.zipf}` : ''}`,
  ]
}

/** Creates the directory for `writeReport`. Throws a usage error if it is not writable. */
export function prepareOut(path: string): void {
  if (path.endsWith(sep)) throw usageError(`--out needs a file name prefix, e.g. ${path}run`)
  const trial = `${path}.trial-${process.pid}`
  try {
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(trial, '')
    rmSync(trial)
  } catch (error) {
    const why = (error as NodeJS.ErrnoException).code
    throw usageError(`--out: cannot write to ${dirname(path)} (${why}); choose another path`)
  }
}

/** Writes the `.hgrm` files for HdrHistogram's plotters, `<path>.json` and `<path>.html`. */
export function writeReport(
  path: string,
  setup: Setup,
  report: Report & { readonly timeline: readonly TimelinePoint[] },
): void {
  const json = summaryJson(setup, report.summary)
  const failure = describeFailure(report)
  const { events = [] } = report.summary
  const html = htmlReport({
    ...report,
    events,
    title: describeRun(setup),
    summary: summaryRows(setup, report.summary),
    json,
    failure,
    offeredRate: setup.plan.rate,
  })
  const hgrm = (micros: Histogram): string => micros.outputPercentileDistribution(HGRM_TICKS, 1000)
  writeFileSync(`${path}.hgrm`, hgrm(report.histogram))
  for (const access of ACCESSES) rmSync(`${path}.${access}.hgrm`, { force: true })
  for (const [access, part] of report.byAccess) writeFileSync(`${path}.${access}.hgrm`, hgrm(part))
  writeFileSync(`${path}.json`, `${json}\n`)
  writeFileSync(`${path}.html`, html)
}

/** Formats the summary as JSON. Omits the password and token, because results get shared. */
export function summaryJson({ plan: whole, workers, cluster }: Setup, summary: Summary): string {
  const plan = { ...whole, login: undefined }
  const machine = { cpus: cpus().length, cpu: cpus()[0]?.model ?? '', node: process.version }
  const document = { date: new Date().toISOString(), machine, cluster, workers, plan, ...summary }
  return JSON.stringify(document, undefined, 2)
}
