/**
 * Concurrency limits for operators, comparable to PD's store limit. A snapshot uses disk and
 * network bandwidth that clients also need, on both sender and receiver, so each node takes part in
 * only a few at a time.
 */
import type { NodeId, ShardId } from '../../base/ids.ts'
import { isMoreUrgent, presentStep, type Operator, type OperatorReason } from '../operator.ts'
import type { Observations } from './observations.ts'

export interface PaceLimits {
  /** Maximum concurrent snapshots per node, in each direction. */
  readonly snapshotsPerNode: number
  /**
   * Maximum concurrent operators. Those less urgent than an administrator's request may use only
   * half.
   */
  readonly operators: number
}

export const DEFAULT_PACE: PaceLimits = Object.freeze({ snapshotsPerNode: 2, operators: 128 })

export class Pace {
  private readonly limits: PaceLimits
  private readonly shards: Observations['shards']
  private readonly into = new Map<NodeId, number>()
  private readonly outOf = new Map<NodeId, number>()
  private running = 0

  constructor(limits: PaceLimits, operators: Iterable<Operator>, shards: Observations['shards']) {
    this.limits = limits
    this.shards = shards
    for (const operator of operators) {
      if (operator.state !== 'running') continue
      const { action, shard } = operator
      const step = presentStep(operator)
      const isCopying = step === 'add-learner' || step === 'catch-up'
      this.take(shard, action.kind === 'replace' && isCopying ? action.add : 0)
    }
  }

  /** Whether another operator with this reason may start. */
  admits(reason: OperatorReason): boolean {
    const isUrgent = !isMoreUrgent('asked', reason)
    return this.running < (isUrgent ? this.limits.operators : Math.ceil(this.limits.operators / 2))
  }

  /** Whether the shard's leader may send another snapshot. */
  maySend(shard: ShardId): boolean {
    const sender = this.senderOf(shard)
    return sender === 0 || (this.outOf.get(sender) ?? 0) < this.limits.snapshotsPerNode
  }

  mayReceive(node: NodeId): boolean {
    return (this.into.get(node) ?? 0) < this.limits.snapshotsPerNode
  }

  /**
   * Counts a starting operator.
   * @param receiver the node that receives a snapshot; 0 = none
   */
  take(shard: ShardId, receiver: NodeId | 0): void {
    this.running++
    if (receiver === 0) return
    const sender = this.senderOf(shard)
    this.into.set(receiver, (this.into.get(receiver) ?? 0) + 1)
    if (sender !== 0) this.outOf.set(sender, (this.outOf.get(sender) ?? 0) + 1)
  }

  private senderOf(shard: ShardId): NodeId | 0 {
    return this.shards.get(shard)?.leader ?? 0
  }
}
