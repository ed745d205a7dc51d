/** Follows a rebalancing plan that splits shards and then moves some of their parts. */
import { token as toToken, type NodeId, type ShardId } from '../../base/ids.ts'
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

/**
 * The plan of automatic balancing, stored while it has splits. A plan that started from half of
 * them could cut the shards differently, and splits are permanent.
 */
export interface StoredPlan {
  /** Identifies the nodes for which the plan was made. */
  readonly hosts: string
  readonly splits: readonly number[]
  readonly moves: readonly (TaskMove & { readonly from: NodeId })[]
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

/** The number of parts into which each shard has yet to split. */
export function partsLeft(plan: Plan<unknown>, shards: ShardMap): Map<ShardId, number> {
  const parts = new Map<ShardId, number>()
  for (const { shard } of splitsLeft(plan, shards)) parts.set(shard, (parts.get(shard) ?? 1) + 1)
  return parts
}

/** The current moves whose part has become a shard of its own. */
export function readyMoves<Move extends TaskMove>(
  plan: Plan<Move>,
  shards: ShardMap,
): readonly Move[] {
  const splitting = partsLeft(plan, shards)
  return currentMoves(plan, shards).filter(({ shard }) => !splitting.has(shard))
}

/** The moves, each naming the shard that now holds its part. */
export function currentMoves<Move extends TaskMove>(
  plan: Plan<Move>,
  shards: ShardMap,
): readonly Move[] {
  return plan.moves.map((move) => {
    const slot = move.token === undefined ? -1 : shards.slotOf(toToken(move.token))
    return slot < 0 ? move : { ...move, shard: shards.shardAt(slot) }
  })
}
