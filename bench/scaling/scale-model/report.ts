/** The tables and plots of `scale-model`. The first result is always that of `BASE`. */
import type { Chart } from '../../../src/cli/kvbench/chart.ts'
import { shown, table } from '../../lib/report.ts'
import { mean, sum } from '../../lib/statistics.ts'
import { shardsText } from '../../publish/settings.ts'
import type { Measured, Sample, Throttle } from './processes.ts'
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
  return table([...CLUSTER_TITLES, ...WORKLOADS], rows)
}

/**
 * Explains the throttled rate by the model's. The factors multiply to their quotient:
 * rate = (share / loopMicros) × the event loop's part × the change of cost × the use of the quota.
 */
export function throttledTable(results: readonly Measured[]): string {
  const base = results[0]!
  const rows = results.flatMap((result) => {
    const [throttled] = result.throttled
    if (throttled === undefined) return []
    const free = result.figures['random transfers']
    const busiest = ({ nodeMicros }: Sample): number => Math.max(...nodeMicros)
    const used = quotasUsed(throttled)
    const ratios = [
      throttled.rate / base.throttled[0]!.rate,
      base.figures['random transfers'].loopMicros / free.loopMicros,
      free.loopMicros / busiest(free),
      busiest(free) / busiest(throttled),
      Math.max(...used),
      mean(used),
    ]
    return [
      [
        ...clusterCells(result),
        Math.round(throttled.rate),
        ...ratios.map((ratio) => ratio.toFixed(2)),
      ],
    ]
  })
  const titles = ['throttled transfers/s', 'ratio', "model's ratio", 'event loop / process']
  const factors = ['cost, free / throttled', 'quota used: busiest', 'mean']
  return table([...CLUSTER_TITLES, ...titles, ...factors], rows)
}

/** The clusters that have a sample for every throttle. */
export function variantsTable(results: readonly Measured[]): string {
  const base = results[0]!.throttled
  const rows = results
    .filter(({ throttled }) => throttled.length === base.length)
    .map((result) => [
      ...clusterCells(result),
      ...result.throttled.map(
        ({ rate, p50Ms }, at) =>
          `${(rate / base[at]!.rate).toFixed(2)} (${shown(Math.round(rate))}/s; ${shown(Math.round(p50Ms))} ms)`,
      ),
    ])
  return table([...CLUSTER_TITLES, ...base.map(throttleText)], rows)
}

function throttleText({ share, callers }: Throttle): string {
  return `${share} cores, ${callers} callers`
}

function quotasUsed({ nodeMicros, rate, share }: Sample & Throttle): number[] {
  return nodeMicros.map((micros) => (micros * rate) / 1e6 / share)
}

/** What shows whether the samples of one cluster can be trusted. */
export function samplesTable({ layout, shards, figures, throttled }: Measured): string {
  const samples = [
    ...Object.entries(figures),
    ...throttled.map((sample) => [throttleText(sample), sample] as const),
  ]
  const rows = samples.map(([name, sample]) => [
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
  const quotas = throttled.map(
    (sample) => `quota used, ${throttleText(sample)}: ${quotasUsed(sample).map(shown).join(' ')}`,
  )
  const cluster = `${layout.nodes} nodes, ${shardsText(shards)}`
  return [table([cluster, ...titles], rows), ...quotas].join('\n')
}

function powersOfTwo(values: readonly number[]): number[] {
  const low = Math.floor(Math.log2(Math.min(...values)))
  const high = Math.ceil(Math.log2(Math.max(...values)))
  return Array.from({ length: high - low + 1 }, (_, at) => 2 ** (low + at))
}

export function chartOf(results: readonly Measured[]): Chart {
  const costs = costsOf(results, ({ loopMicros }) => loopMicros)
  const rates = results.flatMap(({ layout, throttled: [sample] }) =>
    layout.shards === 'default' && sample !== undefined
      ? [[layout.nodes, sample.rate / results[0]!.throttled[0]!.rate] as const]
      : [],
  )
  const series = (name: string, workload: Workload, isDefault: boolean) => ({
    name,
    points: costs
      .filter(({ layout }) => (layout.shards === 'default') === isDefault)
      .map((cost) => [cost.layout.nodes, gainOf(costs, cost, workload)] as const),
  })
  const sizes = [...new Set(costs.map(({ layout }) => layout.nodes))].sort((a, b) => a - b)
  const gains = costs.flatMap((cost) => WORKLOADS.map((name) => gainOf(costs, cost, name)))
  gains.push(...rates.map(([, gain]) => gain))
  const level = [BASE.nodes, sizes.at(-1)!].map((nodes) => [nodes, 1] as const)
  return {
    title: 'Capacity by the CPU model, and rates of throttled nodes',
    x: { title: 'nodes, with a shard each unless stated', isLogarithmic: true, ticks: sizes },
    y: { title: 'relative capacity', isLogarithmic: true, ticks: powersOfTwo(gains) },
    series: [
      ...WORKLOADS.map((workload) => series(workload, workload, false)),
      series('random, default shards', 'random transfers', true),
      { name: 'the same, throttled', points: rates },
      { name: 'base', points: level, isReference: true },
    ],
  }
}
