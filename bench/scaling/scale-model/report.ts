/** The tables and plots of `scale-model`. The first result is always that of `BASE`. */
import type { Chart } from '../../../src/cli/kvbench/chart.ts'
import { shown, table } from '../../lib/report.ts'
import { mean, sum } from '../../lib/statistics.ts'
import { shardsText } from '../../publish/settings.ts'
import type { Measured } from './processes.ts'
import type { Counts } from './simulation.ts'
import { BASE, WORKLOADS, type Result, type Workload } from './workloads.ts'

/** The capacity of a cluster relative to the base, if the busiest node of each is its limit. */
export type Gain = Result<number>

function gainsOf<Figures>(
  results: readonly Result<Figures>[],
  gainOf: (figures: Figures, workload: Workload) => number,
): Gain[] {
  return results.map(({ layout, shards, figures }) => {
    const gains = WORKLOADS.map((workload) => [workload, gainOf(figures[workload], workload)])
    return { layout, shards, figures: Object.fromEntries(gains) as Gain['figures'] }
  })
}

export function measuredGains(results: readonly Measured[]): Gain[] {
  return gainsOf(
    results,
    ({ base, loopMicros }) => mean(base.map((it) => it.loopMicros)) / loopMicros,
  )
}

export function simulatedGains(results: readonly Result<Counts>[]): Gain[] {
  return gainsOf(results, ({ micros }, workload) => results[0]!.figures[workload].micros / micros)
}

const CLUSTER_TITLES = ['nodes', 'shards']

function clusterCells({ layout, shards }: Result<unknown>): (string | number)[] {
  return [layout.nodes, layout.shards === 'default' ? `${shards} (default)` : shards]
}

export function modelTable(results: readonly Measured[]): string {
  const rows = measuredGains(results).map((gain, at) => [
    ...clusterCells(gain),
    results[at]!.leaders,
    ...WORKLOADS.map((name) => gain.figures[name].toFixed(2)),
  ])
  return table([...CLUSTER_TITLES, 'nodes that lead', ...WORKLOADS], rows)
}

export function simulatedTable(results: readonly Result<Counts>[]): string {
  const gains = simulatedGains(results)
  const rows = results.map((result, at) => [
    ...clusterCells(result),
    ...WORKLOADS.map((name) => {
      const { steps, packets } = result.figures[name]
      return `${gains[at]!.figures[name].toFixed(2)} (${shown(Math.round(steps))}; ${packets.toPrecision(2)})`
    }),
  ])
  const legend = 'relative capacity (steps; packets of the busiest node for one operation)'
  return `${table([...CLUSTER_TITLES, ...WORKLOADS], rows)}\n\nEach cell: ${legend}`
}

/** What shows whether the samples of one cluster can be trusted. */
export function samplesTable({ layout, shards, figures }: Measured): string {
  const rows = Object.entries(figures).map(([name, sample]) => [
    name,
    ...[sample.rate, sample.p50Ms, sample.loopMicros, sample.drift],
    ...[sum(sample.nodeMicros), sample.clientMicros, sample.entries, sample.elections],
    sample.base.map(({ loopMicros }) => shown(loopMicros)).join(', '),
    sum(sample.base.map(({ elections }) => elections)),
  ])
  const titles = [
    'ops/s',
    'p50 ms',
    'busiest loop µs',
    'first half / second',
    'all nodes µs',
    'client µs',
    'entries',
    'elections',
    'base: busiest loop µs',
    'base: elections',
  ]
  const cluster = `${layout.nodes} nodes, ${shardsText(shards)}`
  return table([cluster, ...titles], rows)
}

function powersOfTwo(values: readonly number[]): number[] {
  const low = Math.floor(Math.log2(Math.min(...values)))
  const high = Math.ceil(Math.log2(Math.max(...values)))
  return Array.from({ length: high - low + 1 }, (_, at) => 2 ** (low + at))
}

export function chartOf(results: readonly Measured[]): Chart {
  const gains = measuredGains(results)
  const series = (name: string, workload: Workload, isDefault: boolean) => ({
    name,
    points: gains
      .filter(({ layout }) => (layout.shards === 'default') === isDefault)
      .map(({ layout, figures }) => [layout.nodes, figures[workload]] as const),
  })
  const sizes = [...new Set(gains.map(({ layout }) => layout.nodes))].sort((a, b) => a - b)
  const values = gains.flatMap(({ figures }) => Object.values(figures))
  const level = [BASE.nodes, sizes.at(-1)!].map((nodes) => [nodes, 1] as const)
  return {
    title: 'Capacity by the CPU model',
    x: { title: 'nodes, with a shard each unless stated', isLogarithmic: true, ticks: sizes },
    y: { title: 'relative capacity', isLogarithmic: true, ticks: powersOfTwo(values) },
    series: [
      ...WORKLOADS.map((workload) => series(workload, workload, false)),
      series('random, default shards', 'random transfers', true),
      { name: 'base', points: level, isReference: true },
    ],
  }
}
