/** Shows saved runs side by side, with their ratios to the first. */
import { usageError } from '../../base/exit.ts'
import { printable } from '../../base/printable.ts'
import { drawChart, escapeMarkup, percentileChart, SERIES_MAX } from './chart.ts'
import { describeCluster } from './cluster-facts.ts'
import { htmlPage, htmlTable } from './html-page.ts'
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
    return { name, cluster, plan, figures, ratios, warnings: reports[at]!.summary.warnings, search }
  })
  const figureRows = base.map(([key]) => [
    COUNTS[key] ?? `${key} ms`,
    ...runs.flatMap(({ figures, ratios }, at) => {
      const figure =
        key in COUNTS ? Math.round(figures[key]!).toLocaleString('en-US') : figures[key]!.toFixed(2)
      return at === 0 ? [figure] : [figure, ratios[key]?.toFixed(2) ?? '-']
    }),
  ])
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
    `<p>${NOTE}</p>`,
    drawChart(percentileChart('Latency by percentile', histograms)),
  ]
  const lines = [...legend, ...tableLines(rows), NOTE, ...warnings.map((text) => `WARNING ${text}`)]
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

function letterOf(index: number): string {
  return String.fromCharCode('A'.charCodeAt(0) + index)
}
