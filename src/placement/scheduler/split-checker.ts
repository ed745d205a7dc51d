/**
 * The split checker splits oversized shards at their median token by size, and shards that have
 * been hot for a minute at their median token by requests. If a single token has all the load, a
 * split cannot help, and the condition is only reported. Shards are also not split for load that
 * moving whole shards can spread, because more shards make each request more expensive.
 */
import type { ShardId, Timestamp } from '../../base/ids.ts'
import type { Observations } from './observations.ts'
import type { Round } from './round.ts'

export interface SplitLimits {
  readonly maxBytes: number
  /**
   * Requests per second above which a shard is hot. The effective limit is at least half of a
   * node's average load.
   */
  readonly maxLoad: number
}

export const DEFAULT_SPLIT_LIMITS: SplitLimits = Object.freeze({
  maxBytes: 256 * 1024 * 1024,
  maxLoad: 2000,
})

const HOT_FOR_US = 60_000_000

export class SplitChecker {
  /** When each hot shard first exceeded the load limit. */
  private hotSince = new Map<ShardId, Timestamp>()

  propose(round: Round, { shards, nodes }: Observations, limits: SplitLimits): void {
    const { now } = round.context
    const maxLoad = Math.max(limits.maxLoad, halfOfNode(shards, nodes.size))
    const hotSince = new Map<ShardId, Timestamp>()
    for (const [shard, { bytes, load, byteMiddle, loadMiddle }] of shards) {
      const since = load > maxLoad ? (this.hotSince.get(shard) ?? now) : undefined
      if (since !== undefined) hotSince.set(shard, since)
      const isHot = since !== undefined && now - since >= HOT_FOR_US
      if (bytes <= limits.maxBytes && !isHot) continue
      const middle = bytes > limits.maxBytes ? (byteMiddle ?? loadMiddle) : loadMiddle
      if (middle === undefined) {
        if (!round.claimed.has(shard)) round.wait('size', shard, 'HOT_TOKEN')
      } else if (round.claim('size', shard)) {
        round.propose('size', shard, { kind: 'split', token: middle })
      }
    }
    this.hotSince = hotSince
  }
}

/** Half of the average load per node, in requests per second. */
function halfOfNode(shards: Observations['shards'], nodes: number): number {
  let all = 0
  for (const { load } of shards.values()) all += load
  return all / Math.max(1, nodes) / 2
}
