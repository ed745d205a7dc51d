/** Chooses the split point for a load-based split: the median token of sampled requests. */
import { token, type Token } from '../../base/ids.ts'

/** A split is useless if one half keeps more than this fraction of the requests. */
const GREATEST_SHARE = 0.8
/** The work of one participant in a two-phase commit, in ordinary requests. */
const PARTICIPANT_COST = 5

/** A sampled request. A transaction has several tokens, and a scan across partitions none. */
export interface LoadSample {
  readonly tokens: readonly number[]
  readonly isPrepare?: boolean
}

/** The token that divides the requests most evenly; undefined if one token has nearly all. */
export function loadMiddle(samples: readonly LoadSample[]): Token | undefined {
  const sorted = samples.flatMap(({ tokens }) => tokens[0] ?? []).sort((a, b) => a - b)
  const half = sorted.length / 2
  let best: number | undefined
  for (let below = 1; below < sorted.length; below++) {
    // A shard can be split only between two distinct tokens.
    if (sorted[below] === sorted[below - 1]) continue
    if (best === undefined || Math.abs(below - half) < Math.abs(best - half)) best = below
  }
  if (best === undefined) return undefined
  const greater = samples.length - Math.min(best, sorted.length - best)
  return greater > samples.length * GREATEST_SHARE ? undefined : token(sorted[best]!)
}

/** The transactions that have keys on both sides of `middle`. */
function dividedAt(samples: readonly LoadSample[], middle: number): LoadSample[] {
  return samples.filter(
    ({ tokens }) => Math.min(...tokens) < middle && middle <= Math.max(...tokens),
  )
}

/** The work that a split at `middle` would add, as a fraction of the shard's present work. */
export function crossingCost(samples: readonly LoadSample[], middle: number): number {
  const added = dividedAt(samples, middle).reduce(
    (sum, { isPrepare }) => sum + (isPrepare ? 1 : 2),
    0,
  )
  const present = samples.filter(({ isPrepare }) => isPrepare).length
  return (added * PARTICIPANT_COST) / (samples.length + present * PARTICIPANT_COST)
}
