/**
 * Builds a layout with few distinct replica sets, or _copysets_ (Cidon et al., 2013), by
 * McNaughton's wrap-around rule. The nodes are laid end to end, each as long as its replica count,
 * and this line is cut into one row per replica. Each column is then the replica set of one shard:
 *
 *     shard   0 1 2 3 4 5 6 7
 *     row 0   a a a a b b b b
 *     row 1   c c c d d d e e
 *     row 2   e f f f g g g g
 *
 * The nodes of a failure domain are adjacent, so a domain that is at most `limit` rows long appears
 * at most `limit` times in a column. A node overlaps two nodes of each other row on average, so
 * with R rows it has at most 2(R − 1) peers on average, and R − 1 if the rows line up.
 *
 * Apply uses this for the initial shards, so its result must never change.
 */
import type { FailureDomains } from './failure-domains.ts'

export interface Copyset {
  readonly nodes: readonly number[]
  /** The number of shards on these nodes. */
  readonly shards: number
}

/**
 * Rounding threshold for positions on the line. Sums of simple fractions are never close to it, so
 * floating-point errors cannot make a domain longer than its limit.
 */
const ROUNDING = 0.4987

/**
 * @param counts replicas of each node, possibly fractional. They must sum to a multiple of `shards`
 *   and respect the limits of the domains.
 */
export function copysetsOf(
  domains: FailureDomains,
  counts: ArrayLike<number>,
  shards: number,
): Copyset[] {
  const line: number[] = []
  let position = 0
  for (const node of domains.inDomainOrder()) {
    position += counts[node]!
    while (line.length < Math.floor(position + ROUNDING)) line.push(node)
  }
  const sets: { readonly nodes: readonly number[]; shards: number }[] = []
  for (let column = 0; column < shards; column++) {
    const nodes: number[] = []
    for (let at = column; at < line.length; at += shards) nodes.push(line[at]!)
    const last = sets.at(-1)
    if (last?.nodes.every((node, row) => node === nodes[row]) === true) last.shards++
    else sets.push({ nodes, shards: 1 })
  }
  return sets
}
