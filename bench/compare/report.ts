/** What `bench:compare` found, as tables and pictures. */
import { cpus } from 'node:os'
import type { Histogram } from 'hdr-histogram-js'
import MarkdownIt from 'markdown-it'
import { newHistogram } from '../../src/cli/kvbench/histogram.ts'
import { curveChart, type Curve } from '../chart.ts'
import { SLICE_MS, type Block, type Measure, type Slice } from './measure.ts'

/** All blocks of one workload, by the name of the store; those of one round have the same place. */
export interface Found {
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

export function titleOf({ workload, inFlight }: Measure): string {
  return `${workload}, ${inFlight} in flight`
}

export function spreadOf(values: readonly number[]): Spread {
  const sorted = [...values].sort((a, b) => a - b)
  const middle = sorted.length >> 1
  const median =
    sorted.length % 2 === 1 ? sorted[middle]! : (sorted[middle - 1]! + sorted[middle]!) / 2
  return { least: sorted[0]!, median, most: sorted.at(-1)! }
}

/** How many times better RingKV was, round by round: in rate, and in latency. */
export function advantage(
  { blocks }: Found,
  other: string,
  of: 'rate' | 'p50' | 'p99',
): Spread | undefined {
  const [own, others] = [blocks.get(OWN), blocks.get(other)]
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

/** One row for each workload and store, in Markdown. */
export function ratesTable(found: readonly Found[]): string {
  const rows = found.flatMap(({ measure, blocks }) =>
    [...blocks].map(([name, all]) => {
      const latencies = sumOf(all)
      const at = (percentile: number): string =>
        (latencies.getValueAtPercentile(percentile) / 1000).toFixed(2)
      const middle = (of: 'rate' | 'serverMicros' | 'waitedMicros' | 'clientMicros'): string =>
        Math.round(spreadOf(all.map((block) => block[of])).median).toLocaleString('en')
      const cells = [titleOf(measure), name, middle('rate'), at(50), at(99), at(99.9)]
      return [...cells, middle('serverMicros'), middle('waitedMicros'), middle('clientMicros')]
    }),
  )
  return table(
    [
      'workload',
      'store',
      'ops/s',
      'p50 ms',
      'p99 ms',
      'p99.9 ms',
      'servers µs/op',
      'waited µs/op',
      'client µs/op',
    ],
    rows,
  )
}

/** In Markdown, padded for a terminal. Two columns of words come first, then figures. */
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

/** Latency by percentile, as HdrHistogram plots it. */
export function latencyFigure({ measure, blocks }: Found): string {
  const curves = [...blocks].map(([name, all]): Curve => {
    const latencies = sumOf(all)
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

/** The greatest latencies over time, one round behind the other, so that a bad moment shows. */
export function timeFigure({ measure, blocks }: Found): string {
  const curves = [...blocks].map(([name, all]) => overTime(name, all, ({ p99 }) => p99 / 1000))
  return curveChart(`${titleOf(measure)}: p99 over time`, 'ms', curves, 's')
}

/** How stores that have just started reach their speed. */
export function startFigure(cold: ReadonlyMap<string, Block>): string {
  const curves = [...cold].map(([name, block]) => overTime(name, [block], ({ rate }) => rate))
  return curveChart('puts to a store that has just started', 'puts/s', curves, 's')
}

/** Leaves out slices in which nothing was answered: the axis is logarithmic. */
function overTime(name: string, blocks: readonly Block[], figure: (of: Slice) => number): Curve {
  const slices = blocks.flatMap((block) => block.slices)
  const points = slices.map((slice, at) => [((at + 1) * SLICE_MS) / 1000, figure(slice)] as const)
  return { name, points: points.filter(([, y]) => y > 0) }
}

/** A page that stands alone, so links to other documents become their words. */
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
  return `${cpus().length} processors (${cpus()[0]?.model ?? 'unknown'}), Node.js ${process.version}`
}

function sumOf(blocks: readonly Block[]): Histogram {
  const sum = newHistogram()
  for (const { latencies } of blocks) sum.add(latencies)
  return sum
}
