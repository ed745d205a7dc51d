/**
 * The events that replicas emit to their node, which handles them all in one place. Command results
 * are not events; they go directly to the caller.
 *
 * Events are delivered synchronously, not at the end of the turn. The requests that a split rejects
 * are rerouted with the shard map that the split event has just updated.
 */
import type { ShardId } from '../../../base/ids.ts'
import type { Descriptor } from '../../../shard/descriptor.ts'
import type { UnforgottenCommit } from '../../../shard/state/outcomes.ts'
import type { PrepareRecord } from '../../../txn/types.ts'

export type ReplicaEvent =
  /** The leader has changed, or this replica has started or stopped serving. */
  | { readonly kind: 'leader-changed'; readonly shard: ShardId }
  /** A prepared transaction is overdue and must be recovered. */
  | { readonly kind: 'overdue'; readonly record: PrepareRecord }
  /**
   * The `forget` command of a multi-shard commit never arrived. The commit must be redelivered to
   * all participants before they may delete its record.
   */
  | { readonly kind: 'unforgotten'; readonly commit: UnforgottenCommit }
  /** A shard has split. `isLeader`: the local replica leads the parent. */
  | {
      readonly kind: 'split'
      readonly parent: Descriptor
      readonly child: Descriptor
      readonly isLeader: boolean
    }
  /** A shard's membership has changed or was finalized. `isLeader`: the local replica leads it. */
  | {
      readonly kind: 'members-changed'
      readonly descriptor: Descriptor
      readonly isLeader: boolean
    }
  /**
   * A replica's changes were staged in an engine write batch, or the replica is new on this node.
   */
  | { readonly kind: 'staged'; readonly shard: ShardId }
  /** The engine has written a batch of the replica, and the GC point has passed more garbage. */
  | { readonly kind: 'garbage-due'; readonly shard: ShardId }
