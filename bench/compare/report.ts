/** Formats the results of `bench:compare` as tables and charts. */
import { cpus } from 'node:os'
import type { Histogram } from 'hdr-histogram-js'
import MarkdownIt from 'markdown-it'
import { newHistogram } from '../../src/cli/kvbench/histogram.ts'
import { curveChart, type Curve } from '../chart.ts'
import { nodeText } from '../shipped-node.ts'
import { isContended, SLICE_MS, type Block, type Measure, type Slice } from './measure.ts'

/** All blocks of one workload, by system name. Blocks of the same round have the same index. */
export interface WorkloadResults {
  readonly measure: Measure
  readonly blocks: ReadonlyMap<string, readonly Block[]>
}

export interface Spread {
  readonly least: number
  readonly median: number
  readonly most: number
}

const OWN = 'RingKV'
const PERCENTILES = [0, 50, 75, 90, 95, 98, 99, 99.5, 99.8, 99.9, 99.95, 99.99]

export function titleOf({ workload, inFlight, keys, listLength, lock }: Measure): string {
  return [
    workload,
    ...(keys === undefined ? [] : [`${keys.toLocaleString('en')} keys`]),
    ...(listLength === undefined ? [] : [`list of ${listLength.toLocaleString('en')}`]),
    ...(lock === true ? ['lock'] : []),
    `${inFlight} in flight`,
  ].join(', ')
}

export function spreadOf(values: readonly number[]): Spread {
  const sorted = [...values].sort((a, b) => a - b)
  const middle = sorted.length >> 1
  const median =
    sorted.length % 2 === 1 ? sorted[middle]! : (sorted[middle - 1]! + sorted[middle]!) / 2
  return { least: sorted[0]!, median, most: sorted.at(-1)! }
}

/** RingKV's advantage in throughput or latency, as one ratio per round. */
export function advantage(
  { blocks }: WorkloadResults,
  other: string,
  of: 'rate' | 'p50' | 'p99',
  ownName = OWN,
): Spread | undefined {
  const [own, others] = [blocks.get(ownName), blocks.get(other)]
  if (own === undefined || others === undefined) return undefined
  return spreadOf(
    own.map((block, round) => {
      const peer = others[round]!
      if (of === 'rate') return block.rate / peer.rate
      const percentile = Number(of.slice(1))
      return (
        peer.latencies.getValueAtPercentile(percentile) /
        block.latencies.getValueAtPercentile(percentile)
      )
    }),
  )
}

/** Returns a Markdown table with a row for each workload and system. */
export function ratesTable(found: readonly WorkloadResults[]): string {
  const rows = found.flatMap(({ measure, blocks }) =>
    [...blocks].map(([name, all]) => {
      const latencies = latenciesOf(all)
      const at = (percentile: number): string =>
        (latencies.getValueAtPercentile(percentile) / 1000).toFixed(2)
      const middle = (of: 'rate' | 'serverMicros' | 'waitedMicros' | 'clientMicros'): string =>
        Math.round(spreadOf(all.map((block) => block[of])).median).toLocaleString('en')
      const mean = (latencies.mean / 1000).toFixed(2)
      const attempts = isContended(measure) ? attemptsPerCommit(all).toFixed(2) : ''
      const cells = [titleOf(measure), name, middle('rate'), mean, at(50), at(99), at(99.9)]
      return [
        ...cells,
        attempts,
        middle('serverMicros'),
        middle('waitedMicros'),
        middle('clientMicros'),
      ]
    }),
  )
  return table(
    [
      'workload',
      'store',
      'ops/s',
      'mean ms',
      'p50 ms',
      'p99 ms',
      'p99.9 ms',
      'attempts',
      'servers µs/op',
      'waited µs/op',
      'client µs/op',
    ],
    rows,
  )
}

/**
 * Returns a Markdown table, padded for a terminal. The first two columns are text, the rest
 * numbers.
 */
export function table(titles: readonly string[], rows: readonly (readonly string[])[]): string {
  const widths = titles.map((title, at) =>
    Math.max(3, title.length, ...rows.map((row) => row[at]!.length)),
  )
  const line = (cells: readonly string[]): string => {
    const padded = cells.map((cell, at) =>
      at < 2 ? cell.padEnd(widths[at]!) : cell.padStart(widths[at]!),
    )
    return `| ${padded.join(' | ')} |`
  }
  const rule = widths.map((width, at) => (at < 2 ? '-' : ':').padStart(width, '-'))
  return [line(titles), line(rule), ...rows.map(line)].join('\n')
}

export function shownSpread(spread: Spread | undefined): string {
  if (spread === undefined) return ''
  const { least, median, most } = spread
  return `${median.toFixed(2)} (${least.toFixed(2)}–${most.toFixed(2)})`
}

/** Plots latency by percentile, in the style of HdrHistogram. */
export function latencyFigure({ measure, blocks }: WorkloadResults): string {
  const curves = [...blocks].map(([name, all]): Curve => {
    const latencies = latenciesOf(all)
    return {
      name,
      points: PERCENTILES.map((percentile) => [
        1 / (1 - percentile / 100),
        latencies.getValueAtPercentile(percentile) / 1000,
      ]),
    }
  })
  return curveChart(`${titleOf(measure)}: latency by percentile`, 'ms', curves)
}

/** Plots tail latency over time, with the rounds concatenated, to reveal spikes. */
export function timeFigure({ measure, blocks }: WorkloadResults): string {
  const curves = [...blocks].map(([name, all]) => overTime(name, all, ({ p99 }) => p99 / 1000))
  return curveChart(`${titleOf(measure)}: p99 over time`, 'ms', curves, 's')
}

/** Plots throughput after a cold start. */
export function startFigure(cold: ReadonlyMap<string, Block>): string {
  const curves = [...cold].map(([name, block]) => overTime(name, [block], ({ rate }) => rate))
  return curveChart('puts after a cold start', 'puts/s', curves, 's')
}

/** Omits slices without a response, because the axis is logarithmic. */
function overTime(name: string, blocks: readonly Block[], figure: (of: Slice) => number): Curve {
  const slices = blocks.flatMap((block) => block.slices)
  const points = slices.map((slice, at) => [((at + 1) * SLICE_MS) / 1000, figure(slice)] as const)
  return { name, points: points.filter(([, y]) => y > 0) }
}

/** Renders a standalone HTML page. Links to other documents are replaced by their text. */
export function htmlPage(markdown: string, figures: readonly string[]): string {
  const renderer = new MarkdownIt()
  renderer.renderer.rules['link_open'] = renderer.renderer.rules['link_close'] = () => ''
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<title>RingKV beside others</title>
<style>
body { font: 15px/1.5 system-ui; margin: 2em auto; max-width: 60em }
table { border-collapse: collapse }
th, td { border-bottom: 1px solid #ddd; padding: 0.2em 0.7em; text-align: left }
</style>
${renderer.render(markdown)}
<h2>Plots</h2>
${figures.join('\n')}
</html>
`
}

export function machineText(): string {
  return `${cpus().length} processors (${cpus()[0]?.model ?? 'unknown'}), ${nodeText()}`
}

export function attemptsPerCommit(blocks: readonly Block[]): number {
  return blocks.reduce((sum, { attempts }) => sum + attempts, 0) / latenciesOf(blocks).totalCount
}

export function latenciesOf(blocks: readonly Block[]): Histogram {
  const sum = newHistogram()
  for (const { latencies } of blocks) sum.add(latencies)
  return sum
}
