/**
 * HdrHistogram of latencies in microseconds, with three significant digits, mergeable across
 * workers.
 */
import {
  build,
  decodeFromCompressedBase64,
  encodeIntoCompressedBase64,
  JsHistogram,
  type Histogram,
} from 'hdr-histogram-js'
import { assert } from '../../base/assert.ts'

/** Latencies are capped at ten minutes. */
const MICROS_MAX = 600_000_000
const PERCENTILES = [50, 90, 99, 99.9] as const

export function newHistogram(): Histogram {
  return build({
    bitBucketSize: 32,
    lowestDiscernibleValue: 1,
    highestTrackableValue: MICROS_MAX,
    numberOfSignificantValueDigits: 3,
    useWebAssembly: false,
  })
}

export function recordMicros(histogram: Histogram, micros: number): void {
  histogram.recordValue(Math.min(MICROS_MAX, Math.max(1, Math.round(micros))))
}

/** A copy of `micros` in nanoseconds, at the same relative precision. */
export function inNanoseconds(micros: Histogram): Histogram {
  const nanos = build({
    bitBucketSize: 32,
    lowestDiscernibleValue: 1000,
    highestTrackableValue: MICROS_MAX * 1000,
    numberOfSignificantValueDigits: 3,
    useWebAssembly: false,
  })
  assert(micros instanceof JsHistogram, 'a WebAssembly histogram has no access to its counts')
  for (let index = 0, left = micros.totalCount; left > 0; index++) {
    const count = micros.getCountAtIndex(index)
    if (count > 0) nanos.recordValueWithCount(micros.valueFromIndex(index) * 1000, count)
    left -= count
  }
  return nanos
}

export function encodeHistogram(histogram: Histogram): string {
  return encodeIntoCompressedBase64(histogram)
}

/** Merges encoded histograms. */
export function mergeHistograms(encoded: readonly string[]): Histogram {
  const sum = newHistogram()
  for (const text of encoded) sum.add(decodeFromCompressedBase64(text, 32, false))
  return sum
}

/** Comment lines for HdrHistogram's text formats. */
export function commentsOf(notes: readonly string[]): string {
  return notes.map((note) => `#[${note}]\n`).join('')
}

export type NamedHistogram = readonly [name: string, micros: Histogram]

/** Milliseconds, keyed by `p50`, `p90`, `p99`, `p99.9`, `max` and `mean`. */
export type LatencyMs = Readonly<Record<string, number>>

export function latencyOf(micros: Histogram): LatencyMs {
  const latencyMs: Record<string, number> = {}
  for (const percentile of PERCENTILES) {
    latencyMs[`p${percentile}`] = micros.getValueAtPercentile(percentile) / 1000
  }
  latencyMs['max'] = micros.totalCount === 0 ? 0 : micros.maxValue / 1000
  latencyMs['mean'] = micros.totalCount === 0 ? 0 : micros.mean / 1000
  return latencyMs
}
