/** How many equal shards a set of nodes needs to hold even shares of the data. */
import type { DomainRule } from './domain-rule.ts'
import { FailureDomains, type PlacementNode } from './failure-domains.ts'

/** Allowed deviation of a node's data from its share, as a fraction. Nothing moves within it. */
export const EVEN_WITHIN = 0.1
/** Unequal capacities may not divide evenly. A new cluster has at most this many per node. */
const SHARDS_PER_NODE_MAX = 4
/** Shares are sums of fractions. A value this close to an integer is treated as that integer. */
const ROUNDING = 1e-6

/** The fraction of the ring that each node should hold, as far as the failure domains allow. */
export function ringShares(
  nodes: readonly PlacementNode[],
  replicas: number,
  rule: DomainRule | undefined,
): readonly number[] {
  return [...new FailureDomains(nodes, replicas, rule).targets(1, replicas)]
}

/** The most by which a node can miss its share, as a fraction, because it holds whole shards. */
export function roundingError(shares: readonly number[], shards: number): number {
  let most = 0
  for (const share of shares) {
    const target = share * shards
    const [below, above] = [Math.floor(target + ROUNDING), Math.ceil(target - ROUNDING)]
    most = Math.max(most, 1 - below / target, above / target - 1)
  }
  return most
}

/** The fewest shards that spread evenly or, if there is no such count, the closest one. */
export function fewestShards(shares: readonly number[]): number {
  let [best, least] = [1, Infinity]
  for (let shards = 1; shards <= SHARDS_PER_NODE_MAX * shares.length; shards++) {
    const error = roundingError(shares, shards)
    if (error <= EVEN_WITHIN) return shards
    if (error < least - ROUNDING) [best, least] = [shards, error]
  }
  return best
}
