/**
 * The split checker splits a shard that exceeds the split size (split-size.ts) at its median token
 * by size, and those that load-policy.ts selects. If a single token has all the data or load, a
 * split cannot help, and that is only reported. Splits for new nodes are part of rebalancing.
 */
import type { ShardId } from '../../base/ids.ts'
import type { ClusterView } from '../map/cluster-view.ts'
import { loadSplitText } from './load-causes.ts'
import type { LoadPolicy } from './load-policy.ts'
import type { Observations } from './observations.ts'
import type { Round } from './round.ts'
import { splitPoint } from './split-point.ts'
import { splitBytes } from './split-size.ts'

/** Shares are sums of fractions. A share this close to an integer is treated as that integer. */
const ROUNDING = 1e-6

export function proposeSplits(
  round: Round,
  view: ClusterView,
  { shards }: Observations,
  policy?: LoadPolicy,
): void {
  const { settings } = view
  const split = (shard: ShardId, token: number, cause: string): boolean => {
    if (!round.claim('size', shard)) return false
    round.propose('size', shard, { kind: 'split', token }, cause)
    return true
  }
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
    if (median !== undefined) split(shard, splitPoint(range, median), 'it exceeded the split size')
    else if (!round.claimed.has(shard)) round.wait('size', shard, 'HOT_TOKEN')
  }
  for (const [shard, verdict] of policy?.verdicts ?? []) {
    if (round.claimed.has(shard) || isOversized(shard, shards.get(shard)!.bytes)) continue
    if (verdict.is === 'hot-partition') round.wait('size', shard, 'HOT_TOKEN')
    if (verdict.is === 'transactions-cross') round.wait('size', shard, 'HOT_TOKEN', 'transactions')
    if (verdict.is !== 'due' || verdict.epoch !== view.shards.byShard(shard)?.epoch.range) continue
    if (replicasBeside(round, shard) >= settings.loadSplitReplicas)
      round.wait('size', shard, 'PAUSED', 'its nodes have reached loadSplitReplicas')
    else if (split(shard, verdict.token, loadSplitText(verdict.leader, verdict)))
      policy?.splitStarted(verdict)
  }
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
