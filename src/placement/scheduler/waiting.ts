/** The reasons, shown to administrators, why scheduled work is not progressing. */
import type { NodeId, ShardId } from '../../base/ids.ts'
import { currentStep, isCopying, type Operator, type OperatorReason } from '../state/operator.ts'

export type WaitingCode =
  /** A new replica is receiving data. Detail: progress as `done/total`. */
  | 'CATCHING_UP'
  /** A concurrency limit has been reached. */
  | 'THROTTLED'
  /** No node can accept the replica. Detail: the failure domain that lacks one. */
  | 'NO_TARGET'
  /** The successor of a node has not joined yet. Detail: its address. */
  | 'NO_SUCCESSOR'
  /** The replica does not fit on the disk of its target. Detail: the node's id. */
  | 'NO_SPACE'
  /** The failure-domain rule forbids every free node. Detail: the label, such as `host`. */
  | 'SHARED_DOMAIN'
  /** Another operator is running on the shard. Detail: its id. */
  | 'SHARD_BUSY'
  /** Too few replicas are available to change the membership. */
  | 'NO_QUORUM'
  /** A required node is unavailable. Detail: its id. */
  | 'NODE_DOWN'
  /** A split is waiting for transaction locks. Detail: their number. */
  | 'LOCKS_HELD'
  /** The work is suspended. Detail: the reason. */
  | 'PAUSED'
  /** The last attempt failed and the shard is backing off. Detail: the error. */
  | 'FAILED'
  /** A split would not help: one token has all the load, or (detail) `transactions` would cross. */
  | 'HOT_TOKEN'

export interface Waiting {
  readonly reason: OperatorReason
  readonly shard: ShardId
  readonly code: WaitingCode
  /** Empty if the code needs no detail. */
  readonly detail: string
}

/** How the note of a shard's leader begins while a snapshot does not fit on the follower's disk. */
export const NO_ROOM_NOTE = 'the snapshot needs'

/** The operator's target, if its snapshot is being refused for lack of space. */
export function refusedTargetOf(operator: Operator): NodeId | undefined {
  const { action, note } = operator
  if (action.kind !== 'replace' || action.add === 0) return undefined
  return isCopying(operator) && note.startsWith(NO_ROOM_NOTE) ? action.add : undefined
}

/** What a running operator is waiting for. */
export function waitingFor(operator: Operator, isDown?: (node: NodeId) => boolean): Waiting {
  const { id, shard, action, reason, progress, note } = operator
  const target = action.kind === 'replace' && isCopying(operator) ? action.add : 0
  if (target !== 0 && isDown?.(target) === true)
    return { reason, shard, code: 'NODE_DOWN', detail: `${target}` }
  const { done, total } = progress
  const step = currentStep(operator)
  // The shard's leader reports a note without counts when the catch-up cannot proceed.
  if (step === 'catch-up' && total === 0 && note !== '')
    return { reason, shard, code: 'PAUSED', detail: note }
  switch (step) {
    case 'add-learner':
    case 'catch-up':
      return { reason, shard, code: 'CATCHING_UP', detail: `${done}/${total}` }
    case 'release-locks':
      return { reason, shard, code: 'LOCKS_HELD', detail: `${total - done}` }
    default:
      return note === ''
        ? { reason, shard, code: 'SHARD_BUSY', detail: `${id}` }
        : { reason, shard, code: 'PAUSED', detail: note }
  }
}
