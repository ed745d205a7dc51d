/**
 * A replica set is the nodes that hold the replicas of a shard. Shards with the same replica set
 * are led by one node, so that their messages and log writes share batches. Placement and
 * elections follow the rules here. See docs/internals/placement.md "Leader balancing".
 */
import type { NodeId } from '../../base/ids.ts'
import type { Settings } from './settings.ts'

/**
 * A replica set with more shards than this keeps its leaders spread. A node runs only this many
 * campaigns at a time, so a single successor would lengthen a failover.
 */
export const GATHERED_SHARDS_MAX = 512

export function gathersLeaders(view: { readonly settings: Settings }): boolean {
  return view.settings.spreadLeaders === 0
}

/** A 48-bit hash of a replica set, independent of the order of its nodes. */
export function replicaSetKey(nodes: readonly NodeId[]): number {
  let [high, low] = [0, 0]
  for (const node of nodes) {
    high += mix(node)
    low += mix(~node)
  }
  return (high & 0xffffff) * 2 ** 24 + (low & 0xffffff)
}

/**
 * The candidate that takes over when the leader of a replica set fails or stops. Every node makes
 * the same choice for all shards of the set, and different sets choose differently.
 */
export function successorIn(key: number, candidates: readonly NodeId[]): NodeId | undefined {
  return candidates.toSorted((a, b) => a - b)[key % candidates.length]
}

/** The finalizer of MurmurHash3. */
function mix(value: number): number {
  const first = Math.imul(value ^ (value >>> 16), 0x85ebca6b)
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2ae35)
  return second ^ (second >>> 16)
}
