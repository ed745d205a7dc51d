/**
 * The series that the Admin service offers: how each is derived from a node's history, and how the
 * values of several nodes are merged. Percentiles are computed from merged histograms, because
 * percentiles themselves cannot be merged.
 */
import { LATENCY_BOUNDS_MS, type HistorySample } from '../../../metrics/history.ts'
import type { wire } from '../../../net/wire/protobuf.ts'

type Name = keyof HistorySample['values']

interface Series {
  readonly of: (sample: HistorySample) => number
  readonly merge: (a: number, b: number) => number
}

const sum = (a: number, b: number): number => a + b
const worst = (a: number, b: number): number => (Math.abs(b) > Math.abs(a) ? b : a)

const RATES: readonly Name[] = [
  ...(['requests', 'reads', 'writes', 'errors', 'failures', 'overloaded'] as const),
  ...(['slowRequests', 'bytesIn', 'bytesOut', 'logWrites', 'elections'] as const),
  ...(['lockWaits', 'conflicts'] as const),
]
const SUMMED_GAUGES: readonly Name[] = [
  ...(['memoryBytes', 'memoryLimitBytes', 'diskFreeBytes', 'diskTotalBytes'] as const),
  ...(['replicas', 'leaders', 'sessions', 'watches'] as const),
]
const WORST_GAUGES: readonly Name[] = [
  ...(['eventLoopDelayMs', 'applyLagEntries', 'clockOffsetMs', 'roundTripMs'] as const),
  ...(['watchLagMs', 'shardsWithoutLeader', 'shardsUnderReplicated', 'nodesNotUp'] as const),
]

const rate = (name: Name): [string, Series] => [
  name,
  { of: ({ values, intervalMs }) => (values[name] * 1000) / intervalMs, merge: sum },
]
const gauge = (name: Name, merge: Series['merge']): [string, Series] => [
  name,
  { of: ({ values }) => values[name], merge },
]

const SERIES = new Map<string, Series>([
  ...RATES.map(rate),
  ...SUMMED_GAUGES.map((name) => gauge(name, sum)),
  ...WORST_GAUGES.map((name) => gauge(name, worst)),
  ['cpu', { of: ({ values, intervalMs }) => values.cpuMs / intervalMs, merge: sum }],
  ['logWriteMs', { of: ({ values }) => values.logWriteMs / values.logWrites, merge: worst }],
])

type Access = 'reads' | 'writes'

const PERCENTILES = new Map<string, readonly [fraction: number, ...Access[]]>([
  ['p50Ms', [0.5, 'reads', 'writes']],
  ['p99Ms', [0.99, 'reads', 'writes']],
  ['readP50Ms', [0.5, 'reads']],
  ['readP99Ms', [0.99, 'reads']],
  ['writeP50Ms', [0.5, 'writes']],
  ['writeP99Ms', [0.99, 'writes']],
])

export const SERIES_NAMES: readonly string[] = [...SERIES.keys(), ...PERCENTILES.keys()]

/** The sample as a node sends it: one value for each name, and histograms if a name needs them. */
export function historyPoint(
  sample: HistorySample,
  names: readonly string[],
): wire.HistoryPoint.$Properties {
  const point = { at: sample.at, values: names.map((name) => SERIES.get(name)?.of(sample) ?? NaN) }
  if (!names.some((name) => PERCENTILES.has(name))) return point
  const { read, write } = sample.latencies
  return { ...point, reads: withoutTrailingZeros(read), writes: withoutTrailingZeros(write) }
}

function withoutTrailingZeros(counts: readonly number[]): number[] {
  return counts.slice(0, counts.findLastIndex((count) => count > 0) + 1)
}

/** The points that several nodes have for one moment. */
export class MergedPoint {
  private readonly names: readonly string[]
  private readonly merged: number[]
  private readonly buckets: Record<Access, number[]> = { reads: [], writes: [] }

  constructor(names: readonly string[]) {
    this.names = names
    this.merged = names.map(() => NaN)
  }

  add(point: wire.HistoryPoint.$Properties): this {
    const { merged, buckets } = this
    for (const [i, name] of this.names.entries()) {
      const value = point.values?.[i] ?? NaN
      if (Number.isNaN(value)) continue
      merged[i] = Number.isNaN(merged[i]) ? value : SERIES.get(name)!.merge(merged[i]!, value)
    }
    addCounts(buckets.reads, point.reads ?? [])
    addCounts(buckets.writes, point.writes ?? [])
    return this
  }

  /** One for each name; NaN = no value. */
  get values(): number[] {
    return this.names.map((name, i) => {
      const [fraction, ...accesses] = PERCENTILES.get(name) ?? []
      if (fraction === undefined) return this.merged[i]!
      const counts: number[] = []
      for (const access of accesses) addCounts(counts, this.buckets[access])
      return percentileMs(counts, fraction)
    })
  }
}

function addCounts(total: number[], counts: readonly number[]): void {
  for (const [bucket, count] of counts.entries()) total[bucket] = (total[bucket] ?? 0) + count
}

/** Interpolates within the bucket, as Prometheus does. */
function percentileMs(counts: readonly number[], fraction: number): number {
  let rank = fraction * counts.reduce(sum, 0)
  for (const [bucket, count] of counts.entries()) {
    if (count > 0 && rank <= count) {
      const lower = LATENCY_BOUNDS_MS[bucket - 1] ?? 0
      return lower + ((LATENCY_BOUNDS_MS[bucket] ?? lower) - lower) * (rank / count)
    }
    rank -= count
  }
  return NaN
}
