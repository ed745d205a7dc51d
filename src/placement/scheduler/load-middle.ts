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
 * The token that divides the sampled requests most evenly; undefined if a single token receives
 * nearly all.
 * @param samples tokens of randomly sampled requests, in any order
 */
export function loadMiddle(samples: readonly number[]): Token | undefined {
  const sorted = [...samples].sort((a, b) => a - b)
  const half = sorted.length / 2
  let best: number | undefined
  for (let below = 1; below < sorted.length; below++) {
    // A shard can be split only between two distinct tokens.
    if (sorted[below] === sorted[below - 1]) continue
    if (best === undefined || Math.abs(below - half) < Math.abs(best - half)) best = below
  }
  if (best === undefined) return undefined
  const greater = Math.max(best, sorted.length - best)
  return greater > sorted.length * GREATEST_SHARE ? undefined : token(sorted[best]!)
}
