/** The comparison with etcd: its table, the plot of latencies, and the README's table. */
import { percentileChart } from '../../src/cli/kvbench/chart.ts'
import {
  isContended,
  runRounds,
  type Block,
  type Measure,
  type WorkloadResults,
} from '../compare/measure.ts'
import { attemptsPerCommit } from '../compare/report.ts'
import type { RingKvSystem } from '../compare/ringkv.ts'
import type { System } from '../compare/system.ts'
import { shown, shownSpread, table } from '../lib/report.ts'
import { latenciesOf, median, percentileMs, ratios } from '../lib/statistics.ts'
import type { Pages } from './pages.ts'
import { conditions, layoutOf, loadedKeys, uncountedMs, type Settings } from './settings.ts'

const PLOTTED_IN_FLIGHT = 256

interface Row {
  readonly title: string
  readonly own: readonly Block[]
  readonly etcd: readonly Block[]
}

interface Result extends Row {
  readonly measure: Measure
}

/** Not compared with etcd, whose rate of gets keeps falling while puts take turns with them. */
export const GETS: Measure = { workload: 'get', inFlight: 256 }

export function measuresOf(settings: Pick<Settings, 'keys'>): Record<string, Measure> {
  const keys = loadedKeys(settings)
  return {
    'Put, 1 in flight': { workload: 'put', inFlight: 1, ...keys },
    'Put, 16 in flight': { workload: 'put', inFlight: 16, ...keys },
    'Put, 256 in flight': { workload: 'put', inFlight: 256, ...keys },
    'Read-modify-write of one key, 64 callers': { workload: 'rmw', inFlight: 64 },
  }
}

/** Writes the results after each round. */
export async function publishComparison(
  ringKv: RingKvSystem,
  etcd: System,
  settings: Settings,
  pages: Pages,
): Promise<void> {
  const measures = Object.values(measuresOf(settings))
  const turns = { rounds: settings.rounds, seconds: settings.roundSeconds }
  await runRounds([ringKv, etcd], measures, turns, uncountedMs(settings), (found) =>
    write(found, ringKv, etcd, settings, pages),
  )
}

async function write(
  found: readonly WorkloadResults[],
  ringKv: RingKvSystem,
  etcd: System,
  settings: Settings,
  pages: Pages,
): Promise<void> {
  const results = Object.keys(measuresOf(settings)).map((title, at): Result => {
    const { measure, blocks } = found[at]!
    return { title, measure, own: blocks.get(ringKv.name)!, etcd: blocks.get(etcd.name)! }
  })
  const plotted = results.filter(({ measure }) => measure.inFlight === PLOTTED_IN_FLIGHT)
  const chart = percentileChart(
    `Latency by percentile with ${PLOTTED_IN_FLIGHT} in flight`,
    plotted.flatMap((result) => [
      [`${result.measure.workload}, RingKV`, latenciesOf(result.own)] as const,
      [`${result.measure.workload}, etcd`, latenciesOf(result.etcd)] as const,
    ]),
  )
  const rounds = `${results[0]!.own.length} × ${settings.roundSeconds} s`
  await pages.write(
    'comparison',
    conditions(`etcd ${etcd.version}`, await layoutOf(ringKv, settings), rounds),
    comparisonTable(results),
    costTable(results),
    pages.plot('latency', chart),
  )
  await pages.writeHeadline('comparison', results.map(headlineRow))
}

function both({ own, etcd }: Row, figure: (blocks: readonly Block[]) => number): string {
  return `${shown(figure(own))} / ${shown(figure(etcd))}`
}

function comparisonTable(results: readonly Result[]): string {
  const rows = results.map((result) => [
    result.title,
    both(result, rateOf),
    ratioOf(result),
    ...[50, 99].map((at) => both(result, (blocks) => percentileMs(latenciesOf(blocks), at))),
  ])
  return table(['RingKV / etcd', 'ops/s', 'ratio', 'p50 ms', 'p99 ms'], rows)
}

/** Shows where the time goes, and whether a client rather than its servers limits a rate. */
function costTable(results: readonly Result[]): string {
  const rows = results.map((result) => [
    result.title,
    ...(['serverMicros', 'clientMicros'] as const).map((cost) =>
      both(result, (blocks) => Math.round(median(blocks.map((block) => block[cost])))),
    ),
    isContended(result.measure)
      ? [result.own, result.etcd].map((blocks) => attemptsPerCommit(blocks).toFixed(1)).join(' / ')
      : '',
  ])
  const titles = ['server CPU µs/op', 'client CPU µs/op', 'attempts per commit']
  return table(['RingKV / etcd', ...titles], rows)
}

export function headlineRow(result: Row): string[] {
  return [
    result.title,
    shown(rateOf(result.own)),
    shown(rateOf(result.etcd)),
    ratioOf(result),
    both(result, (blocks) => percentileMs(latenciesOf(blocks), 99)),
  ]
}

function ratioOf({ own, etcd }: Row): string {
  return shownSpread(ratios(own, etcd, ({ rate }) => rate))
}

function rateOf(blocks: readonly Block[]): number {
  return Math.round(median(blocks.map(({ rate }) => rate)))
}
