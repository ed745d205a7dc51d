/**
 * Histograms with exponential buckets. An observation computes its bucket from a logarithm, so it
 * needs no search and allocates nothing.
 */

/** Bucket `i` holds values up to `first * 2^(i / perDoubling)`; one more holds all larger ones. */
export interface BucketScale {
  readonly first: number
  readonly perDoubling: number
  /** The upper bound of each bucket but the last. */
  readonly bounds: readonly number[]
}

function scaleOf(first: number, doublings: number, perDoubling: number): BucketScale {
  const length = doublings * perDoubling + 1
  const bounds = Array.from({ length }, (_, i) => first * 2 ** (i / perDoubling))
  return { first, perDoubling, bounds }
}

/** Durations from 0.125 ms to 16 s, in milliseconds. */
export const LATENCY_SCALE = scaleOf(0.125, 17, 2)
/** Counts from 1 to 4,096. */
export const COUNT_SCALE = scaleOf(1, 12, 1)

export class Histogram {
  readonly scale: BucketScale
  /** Observations in each bucket; not cumulative. */
  readonly counts: Float64Array
  count = 0
  sum = 0

  constructor(scale: BucketScale = LATENCY_SCALE) {
    this.scale = scale
    this.counts = new Float64Array(scale.bounds.length + 1)
  }

  observe(value: number): void {
    const { first, perDoubling, bounds } = this.scale
    const bucket = value > first ? Math.ceil(Math.log2(value / first) * perDoubling) : 0
    this.counts[Math.min(bucket, bounds.length)]!++
    this.count++
    this.sum += value
  }
}
