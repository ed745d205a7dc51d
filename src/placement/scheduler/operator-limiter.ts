/**
 * Concurrency limits for operators, comparable to PD's store limit. A snapshot uses disk and
 * network bandwidth that clients also need, on both sender and receiver, so each node takes part in
 * only a few at a time.
 */
import type { NodeId, ShardId } from '../../base/ids.ts'
import { isCopying, isMoreUrgent, type Operator, type OperatorReason } from '../state/operator.ts'
import type { Observations } from './observations.ts'

export interface OperatorLimits {
  /** Maximum concurrent snapshots per node, in each direction. */
  readonly snapshotsPerNode: number
  /**
   * Maximum concurrent operators. Those less urgent than an administrator's request may use only
   * half.
   */
  readonly operators: number
}

export const DEFAULT_OPERATOR_LIMITS: OperatorLimits = Object.freeze({
  snapshotsPerNode: 2,
  operators: 128,
})

export class OperatorLimiter {
  private readonly limits: OperatorLimits
  private readonly shards: Observations['shards']
  private readonly incoming = new Map<NodeId, number>()
  private readonly outgoing = new Map<NodeId, number>()
  private running = 0

  constructor(
    limits: OperatorLimits,
    operators: Iterable<Operator>,
    shards: Observations['shards'],
  ) {
    this.limits = limits
    this.shards = shards
    for (const operator of operators) {
      if (operator.state !== 'running') continue
      const { action, shard } = operator
      this.reserve(shard, action.kind === 'replace' && isCopying(operator) ? action.add : 0)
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
    return sender === 0 || (this.outgoing.get(sender) ?? 0) < this.limits.snapshotsPerNode
  }

  mayReceive(node: NodeId): boolean {
    return (this.incoming.get(node) ?? 0) < this.limits.snapshotsPerNode
  }

  /**
   * Counts a starting operator.
   * @param receiver the node that receives a snapshot; 0 = none
   */
  reserve(shard: ShardId, receiver: NodeId | 0): void {
    this.running++
    if (receiver === 0) return
    const sender = this.senderOf(shard)
    this.incoming.set(receiver, (this.incoming.get(receiver) ?? 0) + 1)
    if (sender !== 0) this.outgoing.set(sender, (this.outgoing.get(sender) ?? 0) + 1)
  }

  private senderOf(shard: ShardId): NodeId | 0 {
    return this.shards.get(shard)?.leader ?? 0
  }
}
