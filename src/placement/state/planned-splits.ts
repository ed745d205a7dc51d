/** Follows a rebalancing plan that splits shards and then moves some of their parts. */
import { token as toToken, type ShardId } from '../../base/ids.ts'
import { addTo } from '../../base/maps.ts'
import type { ShardMap } from '../map/shard-map.ts'
import type { TaskMove } from './task.ts'

/**
 * A boundary within this many tokens counts as the planned one. A plan that continues the splits of
 * an earlier one rounds differently, and would otherwise cut off a shard of a single token.
 */
const TOKENS_APART = 16

export interface ShardSplit {
  readonly shard: ShardId
  readonly token: number
}

interface Plan<Move> {
  readonly splits?: readonly number[]
  readonly moves: readonly Move[]
}

/** The splits that have not happened yet. */
export function splitsLeft({ splits = [] }: Plan<unknown>, shards: ShardMap): ShardSplit[] {
  return splits.flatMap((token) => {
    const slot = shards.slotOf(toToken(token))
    const distance = Math.min(token - shards.startAt(slot), shards.endAt(slot) - token)
    return slot >= 0 && distance > TOKENS_APART ? { shard: shards.shardAt(slot), token } : []
  })
}

/** The middle one of each shard's remaining splits, so that both halves can continue at once. */
export function nextSplits(plan: Plan<unknown>, shards: ShardMap): ShardSplit[] {
  const byShard = new Map<ShardId, ShardSplit[]>()
  for (const split of splitsLeft(plan, shards)) addTo(byShard, split.shard, split)
  return [...byShard.values()].map((splits) => splits[splits.length >> 1]!)
}

/** The moves, each naming the shard that now holds its part. None while splits remain. */
export function readyMoves<Move extends TaskMove>(
  plan: Plan<Move>,
  shards: ShardMap,
): readonly Move[] {
  if (splitsLeft(plan, shards).length > 0) return []
  return plan.moves.map((move) => {
    const slot = move.token === undefined ? -1 : shards.slotOf(toToken(move.token))
    return slot < 0 ? move : { ...move, shard: shards.shardAt(slot) }
  })
}
