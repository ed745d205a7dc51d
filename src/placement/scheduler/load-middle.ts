/** Chooses the split point for a load-based split: the median token of sampled requests. */
import { token, type Token } from '../../base/ids.ts'

/**
 * Requests per second from which leaders compute a split point. It changes with every sample, so
 * reporting it for all shards would be wasteful.
 */
export const SPLIT_LOAD_MIN = 200
/** A split is useless if one half keeps more than this fraction of the requests. */
const GREATEST_SHARE = 0.8
/**
 * Nor does it pay if more than this fraction of the requests would then need a two-phase commit,
 * which costs as much CPU as dozens of gets.
 */
const CROSSING_SHARE_MAX = 0.05

/** The token of a sampled request, followed by the others of a single-shard transaction. */
export type LoadSample = readonly number[]

/**
 * The token that divides the sampled requests most evenly; undefined if a single token receives
 * nearly all, or if it would divide too many transactions.
 * @param samples randomly sampled requests, in any order
 */
export function loadMiddle(samples: readonly LoadSample[]): Token | undefined {
  const sorted = samples.map(([first]) => first!).sort((a, b) => a - b)
  const half = sorted.length / 2
  let best: number | undefined
  for (let below = 1; below < sorted.length; below++) {
    // A shard can be split only between two distinct tokens.
    if (sorted[below] === sorted[below - 1]) continue
    if (best === undefined || Math.abs(below - half) < Math.abs(best - half)) best = below
  }
  if (best === undefined) return undefined
  const greater = Math.max(best, sorted.length - best)
  if (greater > sorted.length * GREATEST_SHARE) return undefined
  const middle = token(sorted[best]!)
  const crossing = samples.filter(
    (each) => Math.min(...each) < middle && middle <= Math.max(...each),
  )
  return crossing.length > samples.length * CROSSING_SHARE_MAX ? undefined : middle
}
