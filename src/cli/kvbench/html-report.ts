/** The report of a run as one HTML file, without scripts or references to other files. */
import type { Histogram } from 'hdr-histogram-js'
import {
  drawChart,
  escapeMarkup,
  percentileChart,
  roundTicks,
  type Chart,
  type Series,
} from './chart.ts'
import { describeEvent, type TimelineEvent } from './periods.ts'
import type { SummaryRow } from './summary-row.ts'
import { cellsOf, condense, LATENCIES, TIMELINE_TITLES, type TimelinePoint } from './timeline.ts'

/** Maximum number of points per line: about one per pixel. */
const POINTS_MAX = 720
const FAILURE_COLOR = '#b00020'
const REFERENCE_COLOR = '#555'

const STYLE = `
body { font: 15px/1.4 sans-serif; color: #222; background: #fff; max-width: 62rem; margin: 2rem auto; padding: 0 1rem }
h1 { font-size: 1.3rem } h2 { font-size: 1.15rem; margin-top: 2rem }
pre { background: #f4f4f4; padding: 0.8rem; white-space: pre-wrap; overflow-wrap: anywhere }
.failure { background: #fdecee; border-left: 0.4rem solid ${FAILURE_COLOR}; padding: 0.1rem 1rem; overflow-wrap: anywhere }
.failure h2 { color: ${FAILURE_COLOR}; margin-top: 0.8rem }
summary { cursor: pointer; margin: 0.5rem 0 }
th, td { text-align: right; padding: 0.1rem 0.8rem; font-variant-numeric: tabular-nums }
.summary { background: #f4f4f4; padding: 0.8rem 0; overflow-x: auto }
.summary th, .summary td { white-space: nowrap; vertical-align: top }
.summary th[scope=row] { text-align: left; white-space: pre }
.summary td[colspan] { text-align: left; white-space: normal; width: 100% }`

export interface HtmlReport {
  /** Describes the run. */
  readonly title: string
  readonly summary: readonly SummaryRow[]
  /** The parameters and results as JSON. */
  readonly json: string
  /** What went wrong: a heading and its paragraphs. Empty if nothing did. */
  readonly failure: readonly string[]
  /** Operations per second of an open loop; 0 for a closed loop. */
  readonly offeredRate: number
  readonly histogram: Histogram
  readonly byAccess?: readonly (readonly [name: string, Histogram])[]
  readonly events?: readonly TimelineEvent[]
  /** The intervals after the warm-up. */
  readonly timeline: readonly TimelinePoint[]
}

export function htmlReport(report: HtmlReport): string {
  const { summary, json, failure, offeredRate, histogram, timeline } = report
  const { byAccess = [], events = [] } = report
  const distributions = [['all', histogram] as const, ...(byAccess.length > 1 ? byAccess : [])]
  const bands = events.map((event) => {
    return { from: event.fromSecond, to: event.toSecond, label: describeEvent(event) }
  })
  const title = escapeMarkup(report.title)
  const points = condense(timeline, POINTS_MAX)
  const note =
    points.length < timeline.length
      ? ' Each point covers several seconds, and shows their lowest rate, their highest latencies and all their errors.'
      : ''
  const charts = timelineCharts(points, offeredRate).map((chart) => drawChart({ ...chart, bands }))
  const rows = points.map((point) => rowOf('td', cellsOf(point)))
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${failure.length > 0 ? 'FAILED: ' : ''}kvbench: ${title}</title>
<style>${STYLE}</style>
</head>
<body>
<main>
<h1>kvbench: ${title}</h1>
${failureNotice(failure)}${summaryTable(summary)}
<h2>Timeline</h2>
<p>An operation counts in the second in which it completed, so a stall shows as a drop in throughput followed by a peak in latency.${note}</p>
${charts.join('\n')}
<details>
<summary>Timeline as a table</summary>
<table>
${[rowOf('th', TIMELINE_TITLES), ...rows].join('\n')}
</table>
</details>
<h2>Distribution</h2>
${drawChart(percentileChart('Latency by percentile', distributions))}
<details>
<summary>Parameters and results as JSON</summary>
<pre>${escapeMarkup(json)}</pre>
</details>
</main>
</body>
</html>
`
}

function failureNotice(failure: readonly string[]): string {
  const [heading, ...details] = failure.map(escapeMarkup)
  if (heading === undefined) return ''
  const paragraphs = details.map((text) => `<p>${text}</p>`).join('')
  return `<section class="failure"><h2>${heading}</h2>${paragraphs}</section>\n`
}

/** Each latency has a column, with a heading above each group of rows that have latencies. */
function summaryTable(summary: readonly SummaryRow[]): string {
  const names = Object.keys(summary.find((row) => row.latencyMs)?.latencyMs ?? {})
  const headings = `<tr><td></td>${names.map((name) => `<th scope="col">${name}</th>`).join('')}</tr>\n`
  const rows = summary.map(({ label, latencyMs, text = '' }, at) => {
    const latencies = Object.values(latencyMs ?? {}).map((ms) => `<td>${ms.toFixed(2)}</td>`)
    const rest = `<td colspan="${names.length - latencies.length + 1}">${escapeMarkup(text)}</td>`
    const above = latencyMs && !summary[at - 1]?.latencyMs ? headings : ''
    return `${above}<tr><th scope="row">${escapeMarkup(label)}</th>${latencies.join('')}${rest}</tr>`
  })
  return `<div class="summary"><table>\n${rows.join('\n')}\n</table></div>`
}

function timelineCharts(points: readonly TimelinePoint[], offeredRate: number): Chart[] {
  const seconds = points.map(({ second }) => second)
  const x = { title: 'seconds after the warm-up', ticks: roundTicks(seconds) }
  const series = (name: string, valueOf: (point: TimelinePoint) => number | undefined) => ({
    name,
    points: points.map((point) => {
      const value = valueOf(point)
      return value === undefined ? undefined : ([point.second, value] as const)
    }),
  })
  const rate = series('succeeded', ({ phase, rate }) => (phase === 'measured' ? rate : undefined))
  const endSecond = points.findLast(({ phase }) => phase === 'measured')?.second ?? 0
  const offered: Series = {
    name: 'offered',
    points: [0, endSecond].map((second) => [second, offeredRate]),
    color: REFERENCE_COLOR,
    isReference: true,
  }
  const latencies = LATENCIES.map((name) => series(name, ({ latencyMs }) => latencyMs?.[name]))
  const charts: Chart[] = [
    {
      title: 'Throughput',
      x,
      y: { title: 'ops/s' },
      series: offeredRate > 0 ? [rate, offered] : [rate],
    },
    { title: 'Latency', x, y: { title: 'ms', isLogarithmic: true }, series: latencies },
  ]
  if (points.some(({ errors }) => errors > 0)) {
    const errors = { ...series('errors', ({ errors }) => errors), color: FAILURE_COLOR }
    charts.unshift({ title: 'Errors', x, y: { title: 'failed operations' }, series: [errors] })
  }
  return charts
}

function rowOf(tag: 'th' | 'td', cells: readonly string[]): string {
  return `<tr>${cells.map((cell) => `<${tag}>${cell}</${tag}>`).join('')}</tr>`
}
