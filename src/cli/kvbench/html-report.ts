/** The report of a run as one HTML file. */
import type { Histogram } from 'hdr-histogram-js'
import {
  drawChart,
  escapeMarkup,
  percentileChart,
  roundTicks,
  type Chart,
  type Series,
} from './chart.ts'
import type { NamedHistogram } from './histogram.ts'
import { FAILURE_COLOR, htmlPage, htmlTable, REFERENCE_COLOR, type Page } from './html-page.ts'
import { describeEvent, type TimelineEvent } from './periods.ts'
import { searchSection } from './search-report.ts'
import type { Search } from './search.ts'
import type { SummaryRow } from './summary-row.ts'
import { cellsOf, condense, LATENCIES, TIMELINE_TITLES, type TimelinePoint } from './timeline.ts'

/** Maximum number of points per line: about one per pixel. */
const POINTS_MAX = 720

export interface HtmlReport extends Page {
  readonly summary: readonly SummaryRow[]
  /** What the latencies leave out. */
  readonly omits?: string
  readonly search?: Search | undefined
  /** Operations per second of an open loop; 0 for a closed loop. */
  readonly offeredRate: number
  readonly histogram: Histogram
  readonly withFailed?: Histogram
  readonly byAccess?: readonly NamedHistogram[]
  readonly byPeriod?: readonly NamedHistogram[]
  readonly events?: readonly TimelineEvent[]
  /** The intervals after the warm-up. */
  readonly timeline: readonly TimelinePoint[]
}

export function htmlReport(report: HtmlReport): string {
  const { summary, offeredRate, histogram, timeline, search, omits = '' } = report
  const { withFailed = histogram, byAccess = [], byPeriod = [], events = [] } = report
  const distributions: NamedHistogram[] = [['succeeded', histogram]]
  if (byAccess.length > 1) distributions.push(...byAccess)
  if (withFailed.totalCount > histogram.totalCount) distributions.push(['with failed', withFailed])
  const percentiles = [percentileChart('Latency by percentile', distributions)]
  if (byPeriod.length > 1)
    percentiles.push(
      percentileChart('By the period in which operations were due, with failed ones', byPeriod),
    )
  const bands = events.map((event) => {
    return { from: event.fromSecond, to: event.toSecond, label: describeEvent(event) }
  })
  const points = condense(timeline, POINTS_MAX)
  const note =
    points.length < timeline.length
      ? ' Each point covers several seconds, and shows their lowest rate, their highest latencies and all their errors.'
      : ''
  const charts = timelineCharts(points, offeredRate).map((chart) => drawChart({ ...chart, bands }))
  const body = `${search ? searchSection(search) : ''}${summaryTable(summary)}
<p>${escapeMarkup(omits)}</p>
<h2>Timeline</h2>
<p>An operation counts in the second in which it completed, so a stall shows as a drop in throughput followed by a peak in latency.${note}</p>
${charts.join('\n')}
<details>
<summary>Timeline as a table</summary>
${htmlTable([TIMELINE_TITLES, ...points.map(cellsOf)])}
</details>
<h2>Distribution</h2>
${percentiles.map(drawChart).join('\n')}`
  return htmlPage(report, body)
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
