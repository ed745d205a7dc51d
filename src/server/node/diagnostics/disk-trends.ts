/**
 * Reads the state of a node's disk from its metrics history: latency, and the time until it is
 * full.
 */
import { HISTORY_INTERVAL_MS, type HistorySample } from '../../../metrics/history.ts'

const INTERVAL_MICROS = HISTORY_INTERVAL_MS * 1000
/** The latency is that of the last two samples with writes, among this many. */
const LATENCY_SAMPLES = 6
/**
 * Free space must fall in each of three consecutive steps of one of these lengths, in samples. One
 * large file is thus no trend, and the longer steps see through the swings of compaction.
 */
const TREND_STEPS = [3, 10, 30]
const STEPS_PER_TREND = 3
const FULL_WITHIN_SECONDS = 3_600

export interface LogLatency {
  readonly ms: number
  /** Cluster time since which the latency has been at least half of `ms`. */
  readonly since: number
}

/** The log write latency that the disk has sustained recently; undefined without enough writes. */
export function logLatency(samples: readonly HistorySample[]): LogLatency | undefined {
  const recent = samples.slice(-LATENCY_SAMPLES).filter(hasWrites).slice(-2)
  if (recent.length < 2) return undefined
  const ms = Math.min(...recent.map(diskLatencyMs))
  const written = samples.filter(hasWrites)
  const first = written.findLastIndex((sample) => diskLatencyMs(sample) < ms / 2) + 1
  return { ms, since: written[first]!.at - INTERVAL_MICROS }
}

function hasWrites({ values }: HistorySample): boolean {
  return values.logWrites > 0
}

/** A busy event loop delays the completion of a write too, which is not the disk's fault. */
function diskLatencyMs({ values }: HistorySample): number {
  return Math.max(0, values.logWriteMs / values.logWrites - values.meanEventLoopDelayMs)
}

export interface DiskFilling {
  readonly secondsLeft: number
  readonly bytesPerSecond: number
  /** Cluster time since which free space has been falling. */
  readonly since: number
}

/** Undefined unless free space will reach the reserve, where writes stop, within an hour. */
export function diskFilling(
  samples: readonly HistorySample[],
  reserveBytes: number,
): DiskFilling | undefined {
  const leftBytes = Math.max(0, (samples.at(-1)?.values.diskFreeBytes ?? 0) - reserveBytes)
  for (const step of TREND_STEPS) {
    const points = samples.filter((_, i) => (samples.length - 1 - i) % step === 0).reverse()
    const rates = points.slice(1).map((older, i) => lossRate(older, points[i]!))
    const stop = rates.findIndex((rate) => rate <= 0 || rate * FULL_WITHIN_SECONDS < leftBytes)
    const steps = stop === -1 ? rates.length : stop
    if (steps < STEPS_PER_TREND) continue
    const bytesPerSecond = lossRate(points[STEPS_PER_TREND]!, points[0]!)
    return { secondsLeft: leftBytes / bytesPerSecond, bytesPerSecond, since: points[steps]!.at }
  }
  return undefined
}

/** Bytes per second. */
function lossRate(older: HistorySample, newer: HistorySample): number {
  return (older.values.diskFreeBytes - newer.values.diskFreeBytes) / ((newer.at - older.at) / 1e6)
}
