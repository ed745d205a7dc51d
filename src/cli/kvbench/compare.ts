/** Shows saved runs side by side, with their ratios to the first. */
import { usageError } from '../../base/exit.ts'
import { printable } from '../../base/printable.ts'
import { drawChart, escapeMarkup, percentileChart, SERIES_MAX } from './chart.ts'
import { describeCluster } from './cluster-facts.ts'
import { htmlPage, htmlTable } from './html-page.ts'
import { describeRange, overlap } from './ranges.ts'
import { describeRun, FAILED_RULE, reportOf, type Report } from './report.ts'
import { WORK_PARAMETERS, type SavedRun } from './saved-run.ts'
import { describeResult } from './search-report.ts'
import { tableLines } from './summary-row.ts'

const PARAMETERS = [
  ...WORK_PARAMETERS,
  ['connections', '--connections'],
  ['warmUpMs', '--warm-up (ms)'],
] as const
const NOTE = `The latencies omit the warm-up. ${FAILED_RULE}`
const RANGE_NOTE = 'A range spans the figures of a run and of up to five consecutive parts of it.'
/** The labels of the figures that are not latencies. */
const COUNTS: Readonly<Record<string, string>> = { operationsPerSecond: 'ops/s', failed: 'failed' }

export function compareRuns(saved: readonly SavedRun[]): Record<'table' | 'json' | 'html', string> {
  if (saved.length > SERIES_MAX) throw usageError(`compare takes at most ${SERIES_MAX} runs`)
  const reports = saved.map(reportOf)
  const base = Object.entries(figuresOf(reports[0]!))
  const runs = saved.map((run, at) => {
    const figures = figuresOf(reports[at]!)
    // There is no ratio to 0.
    const ratios = Object.fromEntries(
      base.map(([key, value]) => [key, value ? figures[key]! / value : null]),
    )
    const { name, cluster, plan, search } = run
    const { warnings, ranges = {} } = reports[at]!.summary
    const withinRange = Object.fromEntries(
      base.map(([key]) => [key, overlap(reports[0]!.summary.ranges?.[key], ranges[key])]),
    )
    return { name, cluster, plan, figures, ratios, ranges, withinRange, warnings, search }
  })
  const figureRows = base.map(([key]) => [
    labelOf(key),
    ...runs.flatMap(({ figures, ratios, withinRange }, at) => {
      const figure =
        key in COUNTS ? Math.round(figures[key]!).toLocaleString('en-US') : figures[key]!.toFixed(2)
      const ratio = ratios[key]?.toFixed(2).replace(/^/, withinRange[key] ? '~' : '')
      return at === 0 ? [figure] : [figure, ratio ?? '-']
    }),
  ])
  const varying = base.map(([key]) => key).filter((key) => key !== 'failed')
  const rangeRows = [
    ['range', ...runs.map((_, at) => letterOf(at))],
    ...varying.map((key) => [
      labelOf(key),
      ...runs.map(({ ranges }) => describeRange(ranges, key)),
    ]),
  ]
  const verdicts = runs.flatMap(({ ranges, withinRange }, at) => {
    if (!('p99' in ranges)) return `${letterOf(at)} is too short for a range.`
    const within = at === 0 ? [] : varying.filter((key) => withinRange[key])
    if (within.length === 0) return []
    const names = within.map((key) => COUNTS[key] ?? key).join(', ')
    return `~ The difference of ${letterOf(at)} from A is within their ranges, and may be noise: ${names}.`
  })
  const notes = [...verdicts, RANGE_NOTE, NOTE]
  const titles = runs.flatMap((_, at) => (at === 0 ? 'A' : [letterOf(at), `${letterOf(at)} / A`]))
  const rows = [['', ...titles], ...figureRows]
  const legend = saved.map(
    (run, at) =>
      `${letterOf(at)} = ${run.name}: ${describeRun(run)}; ${describeCluster(run.cluster)}`,
  )
  for (const [at, { search }] of saved.entries()) {
    if (search)
      legend.push(`${letterOf(at)} is the last run of a search. ${describeResult(search)}`)
  }
  for (const [key, flag] of PARAMETERS) {
    const values = saved.map(({ plan }) => String(plan[key] ?? '') || 'unset')
    if (new Set(values).size > 1) legend.push(`They differ in ${flag}: ${values.join(', ')}.`)
  }
  const warnings = runs.flatMap((run, at) => run.warnings.map((text) => `${letterOf(at)}: ${text}`))
  const json = JSON.stringify({ omits: NOTE, runs }, undefined, 2)
  const histograms = reports.map(({ withFailed }, at) => [letterOf(at), withFailed] as const)
  const body = [
    ...legend.map((line) => `<p>${escapeMarkup(line)}</p>`),
    htmlTable(rows),
    htmlTable(rangeRows),
    ...notes.map((note) => `<p>${note}</p>`),
    drawChart(percentileChart('Latency by percentile', histograms)),
  ]
  const lines = [
    ...legend,
    ...tableLines(rows),
    '',
    ...tableLines(rangeRows),
    ...notes,
    ...warnings.map((text) => `WARNING ${text}`),
  ]
  const page = { title: `comparison of ${runs.length} runs`, json, failure: [], warnings }
  return { table: lines.map(printable).join('\n'), json, html: htmlPage(page, body.join('\n')) }
}

function figuresOf({ summary, histogram, withFailed }: Report): Record<string, number> {
  const failed = withFailed.totalCount - histogram.totalCount
  return {
    operationsPerSecond: summary.operationsPerSecond,
    ...summary.latencyWithFailedMs,
    failed,
  }
}

function labelOf(key: string): string {
  return COUNTS[key] ?? `${key} ms`
}

function letterOf(index: number): string {
  return String.fromCharCode('A'.charCodeAt(0) + index)
}
