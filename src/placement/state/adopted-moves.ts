/**
 * A rebalancing plan counts the moves that are running as done. Its task adopts them: it waits for
 * them, restarts one that is interrupted, and only then changes that shard further.
 */
import type { ShardMap } from '../map/shard-map.ts'
import type { Operator } from './operator.ts'
import { currentMoves } from './planned-splits.ts'
import { moveState, type TaskMove, type TaskRequest } from './task.ts'

type MoveRequest = Extract<TaskRequest, { kind: 'move' }>

/** The moves to adopt. A repair or drain is among them only if the plan builds on its result. */
export function movesToAdopt(
  running: readonly Operator[],
  planned: readonly TaskMove[],
  shards: ShardMap,
): TaskMove[] {
  const touched = new Set(planned.map(({ shard }) => shard))
  return running.flatMap(({ shard, action, reason }) => {
    if (action.kind !== 'replace' || action.add === 0) return []
    if (reason !== 'balance' && reason !== 'asked' && !touched.has(shard)) return []
    const from = shards.byShard(shard)?.replicas.find(({ replica }) => replica === action.remove)
    return from === undefined ? [] : [{ shard, from: from.node, to: action.add }]
  })
}

/** The adopted moves that have yet to finish. */
export function adoptedLeft(request: MoveRequest, shards: ShardMap): readonly TaskMove[] {
  return (request.adopted ?? []).filter((move) => {
    if (moveState(move, shards) !== 'left') return false
    // A later move may have brought a replica back to the source.
    return !sequelsOf(move, request, shards).some((next) => moveState(next, shards) === 'done')
  })
}

/** The plan's own moves that take the adopted replica further, or refill its source. */
export function sequelsOf(move: TaskMove, request: MoveRequest, shards: ShardMap): TaskMove[] {
  const moves = request.moves.filter(({ shard, from, to }) => {
    return shard === move.shard && (from === move.to || to === move.from)
  })
  return [...currentMoves({ moves }, shards)]
}
