/**
 * The split checker splits a shard that exceeds the split size (split-size.ts) at its median token
 * by size, and those that load-splits.ts selects. If a single token has all the data or load, a
 * split cannot help, and that is only reported. Splits for new nodes are part of rebalancing.
 */
import type { ShardId } from '../../base/ids.ts'
import type { ClusterView } from '../map/cluster-view.ts'
import { LoadSplits } from './load-splits.ts'
import type { Observations } from './observations.ts'
import type { Round } from './round.ts'
import { splitPoint } from './split-point.ts'
import { splitBytes, splitSettings } from './split-size.ts'

/** Shares are sums of fractions. A share this close to an integer is treated as that integer. */
const ROUNDING = 1e-6

export class SplitChecker {
  private readonly loadSplits = new LoadSplits()

  propose(round: Round, view: ClusterView, observations: Observations): void {
    const settings = splitSettings(view)
    const { shards } = observations
    const { now } = round.context
    const isOversized = (shard: ShardId, bytes: number): boolean =>
      bytes > settings.splitMinBytes && bytes > splitBytes(settings, replicasBeside(round, shard))
    const oversized: [ShardId, number][] = []
    shards.forEach(({ bytes }, shard) => {
      if (isOversized(shard, bytes)) oversized.push([shard, bytes])
    })
    // Each split may raise the split size of the next, so the largest shards go first.
    for (const [shard, bytes] of oversized.sort(([, a], [, b]) => b - a)) {
      const { byteMiddle, loadMiddle } = shards.get(shard)!
      const [median, range] = [byteMiddle ?? loadMiddle, view.shards.byShard(shard)?.range]
      if (range === undefined || !isOversized(shard, bytes)) continue
      split(round, shard, median && splitPoint(range, median))
    }
    for (const { shard, token } of this.loadSplits.due(view.shards, observations, now)) {
      const { bytes, leader } = shards.get(shard)!
      if (round.claimed.has(shard) || isOversized(shard, bytes)) continue
      if (token !== undefined && replicasBeside(round, shard) >= settings.loadSplitReplicas) {
        round.wait('size', shard, 'PAUSED', 'its nodes have reached loadSplitReplicas')
      } else if (split(round, shard, token)) this.loadSplits.started(leader, now)
    }
  }
}

/** Returns whether the split was proposed. */
function split(round: Round, shard: ShardId, token: number | undefined): boolean {
  if (token === undefined) {
    if (!round.claimed.has(shard)) round.wait('size', shard, 'HOT_TOKEN')
    return false
  }
  if (!round.claim('size', shard)) return false
  round.propose('size', shard, { kind: 'split', token })
  return true
}

/**
 * The replicas on the shard's fullest node, including those that running operators add, or on an
 * average node if that has more. With the average alone, some replica sets would use up all splits
 * and replicas would have to move. Without it, new nodes would cut up the first shards they get.
 */
function replicasBeside({ context: { shards, targets } }: Round, shard: ShardId): number {
  const slot = shards.slotOfShardId(shard)
  let most = Math.floor(targets.meanShare + ROUNDING)
  for (let position = 0; slot >= 0 && position < shards.replicaCountAt(slot); position++) {
    most = Math.max(most, targets.scaledLoad(shards.nodeAt(slot, position)))
  }
  return most
}
