/** Chooses where a shard splits. Balancing counts replicas, so it works best on equal ranges. */
import type { TokenRange } from '../../shard/descriptor.ts'

/** A range is evenly used if its median is this close to its middle, as a fraction of the range. */
const MIDDLE_WITHIN = 0.1

/**
 * The median, or for an evenly used range the token at which further splits can give `parts` equal
 * ranges. Halves alone would never divide evenly among three nodes.
 */
export function splitPoint({ start, end }: TokenRange, median: number, parts = 2): number {
  const width = end - start
  const isEven = Math.abs((median - start) / width - 0.5) <= MIDDLE_WITHIN
  return isEven ? start + Math.ceil((width * (parts >> 1)) / parts) : median
}
