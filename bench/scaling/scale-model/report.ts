/** The tables and plots of `scale-model`. The first result is always that of `BASE`. */
import type { Chart } from '../../../src/cli/kvbench/chart.ts'
import { shown, table } from '../../lib/report.ts'
import { sum } from '../../lib/statistics.ts'
import { shardsText } from '../../publish/settings.ts'
import type { Measured } from './processes.ts'
import type { Counts } from './simulation.ts'
import { BASE, WORKLOADS, type Result, type Workload } from './workloads.ts'

/** The time of the busiest node for one operation of the cluster, in microseconds. */
export type Cost = Result<number>

export function costsOf<Figures>(
  results: readonly Result<Figures>[],
  microsOf: (figures: Figures) => number,
): Cost[] {
  return results.map(({ layout, shards, figures }) => {
    const costs = WORKLOADS.map((workload) => [workload, microsOf(figures[workload])])
    return { layout, shards, figures: Object.fromEntries(costs) as Cost['figures'] }
  })
}

/** The capacity of a cluster relative to the base, if its busiest node is the limit. */
export function gainOf(costs: readonly Cost[], cost: Cost, workload: Workload): number {
  return costs[0]!.figures[workload] / cost.figures[workload]
}

const CLUSTER_TITLES = ['nodes', 'shards']

function clusterCells({ layout, shards }: Result<unknown>): (string | number)[] {
  return [layout.nodes, layout.shards === 'default' ? `${shards} (default)` : shards]
}

export function modelTable(results: readonly Measured[]): string {
  const costs = costsOf(results, ({ loopMicros }) => loopMicros)
  const rows = costs.map((cost, at) => [
    ...clusterCells(cost),
    results[at]!.leaders,
    ...WORKLOADS.map(
      (name) => `${gainOf(costs, cost, name).toFixed(2)} (${shown(cost.figures[name])} µs)`,
    ),
  ])
  return table([...CLUSTER_TITLES, 'nodes that lead', ...WORKLOADS], rows)
}

export function simulatedTable(results: readonly Result<Counts>[]): string {
  const costs = costsOf(results, ({ micros }) => micros)
  const rows = results.map((result, at) => [
    ...clusterCells(result),
    ...WORKLOADS.map((name) => {
      const { steps, packets } = result.figures[name]
      return `${gainOf(costs, costs[at]!, name).toFixed(2)} (${shown(Math.round(steps))}; ${packets.toPrecision(2)})`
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
  const costs = costsOf(results, ({ loopMicros }) => loopMicros)
  const series = (name: string, workload: Workload, isDefault: boolean) => ({
    name,
    points: costs
      .filter(({ layout }) => (layout.shards === 'default') === isDefault)
      .map((cost) => [cost.layout.nodes, gainOf(costs, cost, workload)] as const),
  })
  const sizes = [...new Set(costs.map(({ layout }) => layout.nodes))].sort((a, b) => a - b)
  const gains = costs.flatMap((cost) => WORKLOADS.map((name) => gainOf(costs, cost, name)))
  const level = [BASE.nodes, sizes.at(-1)!].map((nodes) => [nodes, 1] as const)
  return {
    title: 'Capacity by the CPU model',
    x: { title: 'nodes, with a shard each unless stated', isLogarithmic: true, ticks: sizes },
    y: { title: 'relative capacity', isLogarithmic: true, ticks: powersOfTwo(gains) },
    series: [
      ...WORKLOADS.map((workload) => series(workload, workload, false)),
      series('random, default shards', 'random transfers', true),
      { name: 'base', points: level, isReference: true },
    ],
  }
}
