/** What the soak test records at regular intervals, and its charts. */
import { join } from 'node:path'
import type { Chart } from '../../../src/cli/kvbench/chart.ts'
import type { Cluster } from '../../../test/e2e/harness/real-cluster.ts'
import { diskMib, pidsOf } from '../../lib/cluster.ts'
import type { Sample } from '../../lib/load.ts'
import { residentMib } from '../../lib/process-usage.ts'
import { percentileMs } from '../../lib/statistics.ts'
import type { Scrape } from './node-metrics.ts'

/** Sizes and the lag are those of the node with the greatest value. */
export interface Observation {
  /** Since the start of the load. */
  readonly minutes: number
  /** Operations per second. */
  readonly rate: number
  readonly p99Ms: number
  readonly memoryMib: number
  readonly engineMib: number
  /** The Raft log. */
  readonly logMib: number
  /** The engine and the Raft log. */
  readonly diskMib: number
  /** Of garbage collection. */
  readonly lagSeconds: number
}

export type Figure = Exclude<keyof Observation, 'minutes'>

export function observe(
  cluster: Cluster,
  minutes: number,
  { rate, latencies }: Sample,
  scrapes: readonly Scrape[],
): Observation {
  const sizesOf = (part: string): number[] =>
    cluster.nodes.map(({ data }) => diskMib(join(data, part)))
  const [engines, logs] = [sizesOf('kv'), sizesOf('raft')]
  const lags = scrapes.flatMap((samples) => samples.get('ringkv_gc_lag_seconds') ?? [])
  return {
    minutes,
    rate,
    p99Ms: percentileMs(latencies, 99),
    memoryMib: Math.max(...pidsOf(cluster).map(residentMib)),
    engineMib: Math.max(...engines),
    logMib: Math.max(...logs),
    diskMib: Math.max(...engines.map((engine, at) => engine + logs[at]!)),
    lagSeconds: Math.max(0, ...lags),
  }
}

export function chartsOf(observations: readonly Observation[]): Chart[] {
  const chart = (title: string, unit: string, ...lines: [string, Figure][]): Chart => ({
    title,
    x: { title: 'minutes' },
    y: { title: unit },
    series: lines.map(([name, figure]) => {
      return { name, points: observations.map((one) => [one.minutes, one[figure]] as const) }
    }),
  })
  return [
    chart('Rate', 'operations per second', ['rate', 'rate']),
    chart('Latency, p99', 'ms', ['p99', 'p99Ms']),
    chart('Resident memory', 'MiB', ['memory', 'memoryMib']),
    chart('Disk', 'MiB', ['engine and Raft log', 'diskMib'], ['engine', 'engineMib']),
    chart('Lag of garbage collection', 'seconds', ['lag', 'lagSeconds']),
  ]
}
