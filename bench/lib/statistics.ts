/** The statistics of all benchmarks. Histograms hold microseconds. */
import type { Histogram } from 'hdr-histogram-js'
import { newHistogram } from '../../src/cli/kvbench/histogram.ts'

export function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0)
}

export function mean(values: readonly number[]): number {
  return sum(values) / values.length
}

export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b)
  return (sorted[(sorted.length - 1) >> 1]! + sorted[sorted.length >> 1]!) / 2
}

/** The greatest value, divided by the mean. */
export function imbalance(values: readonly number[]): number {
  return Math.max(...values) / mean(values)
}

/** The ratio of a figure within each round, which cancels drift in the machine's speed. */
export function ratios<Run>(
  runs: readonly Run[],
  baseline: readonly Run[],
  figure: (run: Run) => number,
): number[] {
  return runs.map((run, round) => figure(run) / figure(baseline[round]!))
}

export function percentileMs(latencies: Histogram, percentile: number): number {
  return latencies.getValueAtPercentile(percentile) / 1000
}

/** The latencies of several runs together. */
export function latenciesOf(runs: readonly { readonly latencies: Histogram }[]): Histogram {
  const all = newHistogram()
  for (const { latencies } of runs) all.add(latencies)
  return all
}
