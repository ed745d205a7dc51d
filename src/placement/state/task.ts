/**
 * A task is a long-running request of an administrator, such as a drain, together with its outcome.
 * The scheduler executes it as a series of operators (task-progress.ts). Tasks are replicated, so
 * they survive both the client's disconnection and a change of placement leader.
 */
import type { NodeId, ShardId, Timestamp } from '../../base/ids.ts'
import { replicaOn, type Descriptor } from '../../shard/descriptor.ts'
import type { ShardMap } from '../map/shard-map.ts'

/** Moves a shard's replica between two nodes; `from` 0 only adds a replica. */
export interface TaskMove {
  readonly shard: ShardId
  readonly from: NodeId | 0
  readonly to: NodeId
  /** If the plan splits the shard first: a token of the part that moves. */
  readonly token?: number
}

export type NodeOrShardRequest =
  /** Moves all replicas off the node, which stays in the cluster. */
  | { readonly kind: 'drain'; readonly node: NodeId }
  /**
   * Drains the node, then removes it permanently. With `successor`, all its replicas go to the node
   * that has or joins with this address (successors.ts).
   */
  | { readonly kind: 'remove'; readonly node: NodeId; readonly successor?: string }
  /**
   * Executes exactly these moves. `plan` is the id of the plan shown to the administrator
   * (plan-id.ts), or empty. Shards are first split at the tokens `splits` (planned-splits.ts).
   * The plan starts from the result of the `adopted` moves, which were running when it was made.
   */
  | {
      readonly kind: 'move'
      readonly plan: string
      readonly splits?: readonly number[]
      readonly moves: readonly TaskMove[]
      readonly adopted?: readonly TaskMove[]
    }
  | { readonly kind: 'split'; readonly shard: ShardId; readonly token: number }

export type TaskRequest =
  | NodeOrShardRequest
  /** Brings every shard to the replication factor `to`. Only `set-replicas` starts such a task. */
  | { readonly kind: 'replicas'; readonly from: number; readonly to: number }

export type TaskState = 'running' | 'done' | 'failed' | 'cancelled'

export interface Task {
  /** Positive, increasing, never reused. */
  readonly id: number
  readonly request: TaskRequest
  /**
   * The requester: the authenticated user in a secure cluster, otherwise a name that the client
   * supplies.
   */
  readonly by: string
  readonly state: TaskState
  /** For display: how the task ended. */
  readonly note: string
  readonly createdAt: Timestamp
  /** 0 while the task is running. */
  readonly endedAt: Timestamp
}

/** The address of the successor; undefined unless the request replaces a node. */
export function successorAddress(request: TaskRequest): string | undefined {
  return request.kind === 'remove' ? request.successor : undefined
}

/** Maximum number of moves per task. */
export const TASK_MOVES_MAX = 10_000

export type MoveState = 'done' | 'left' | 'void'

/** Whether a move is done, still pending (`left`), or no longer applicable (`void`). */
export function moveState({ shard, from, to }: TaskMove, shards: ShardMap): MoveState {
  const descriptor = shards.byShard(shard)
  if (descriptor === undefined) return 'void'
  const hasLeft = from === 0 || replicaOn(descriptor, from) === undefined
  const hasArrived = replicaOn(descriptor, to)?.role === 'voter'
  if (hasArrived) return hasLeft ? 'done' : 'void'
  return from !== 0 && hasLeft ? 'void' : 'left'
}

/** Why the move is not applicable now; undefined if it is. */
export function moveProblem(
  { shard, from, to }: TaskMove,
  descriptor: Descriptor | undefined,
): string | undefined {
  if (descriptor === undefined) return `there is no shard ${shard}`
  if (replicaOn(descriptor, to) !== undefined)
    return `node ${to} already has a replica of shard ${shard}`
  const leaving = from === 0 ? undefined : replicaOn(descriptor, from)
  return from !== 0 && leaving?.role !== 'voter'
    ? `node ${from} has no voting replica of shard ${shard}`
    : undefined
}
