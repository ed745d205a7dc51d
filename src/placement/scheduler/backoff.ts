/**
 * Per-shard exponential backoff after failed operators: 5 s initially, doubling up to 5 min. Other
 * shards in the same queue are not delayed, and neither is an operator that is more urgent than the
 * one that failed. A new placement leader rebuilds this state from the operator history.
 *
 * A target that had no room for a shard's snapshot is also avoided for a while, because its status
 * report may still show enough space. A new placement leader may try such a target once more.
 */
import type { NodeId, ShardId, Timestamp } from '../../base/ids.ts'
import { isMoreUrgent, type Operator, type OperatorReason } from '../state/operator.ts'
import { refusedTargetOf } from './waiting.ts'

const INITIAL_DELAY_US = 5_000_000
const MAX_DELAY_US = 300_000_000
/** How long a target is avoided after its snapshot was last refused, in microseconds. */
const REFUSED_FOR_US = 180_000_000

interface Failures {
  count: number
  retryAt: number
  why: string
  /** Reason of the operator that failed last. */
  reason: OperatorReason
}

/** An operator that was attempted or is about to be. */
type Attempt = Pick<Operator, 'shard' | 'reason'>

export class Backoff {
  private readonly failures = new Map<ShardId, Failures>()
  /**
   * Ids of the finished operators already counted. An id is dropped when it leaves the operator
   * history.
   */
  private counted = new Set<number>()
  /** Until when each refused target of a shard is avoided. Expired entries are deleted. */
  private readonly refused = new Map<ShardId, Map<NodeId, number>>()

  /** @param operators running operators and the history, sorted by id */
  observe(operators: Iterable<Operator>): void {
    const counted = new Set<number>()
    for (const { id, shard, reason, state, note, changedAt } of operators) {
      if (state === 'running') continue
      counted.add(id)
      if (this.counted.has(id)) continue
      if (state === 'done') this.failures.delete(shard)
      else if (state !== 'cancelled') this.failed({ shard, reason }, changedAt, note)
    }
    this.counted = counted
  }

  /** Call in every round. Records the targets that are refused now, and forgets the old ones. */
  observeRefusals(running: readonly Operator[], now: Timestamp): void {
    for (const operator of running) {
      const node = refusedTargetOf(operator)
      if (node === undefined) continue
      const targets = this.refused.get(operator.shard) ?? new Map<NodeId, number>()
      this.refused.set(operator.shard, targets.set(node, now + REFUSED_FOR_US))
    }
    for (const [shard, targets] of this.refused) {
      for (const [node, until] of targets) if (until <= now) targets.delete(node)
      if (targets.size === 0) this.refused.delete(shard)
    }
  }

  /** The nodes that recently had no room for the shard's snapshot. */
  refusedTargets(shard: ShardId): NodeId[] {
    return [...(this.refused.get(shard)?.keys() ?? [])]
  }

  failed({ shard, reason }: Attempt, at: Timestamp, why: string): void {
    const count = (this.failures.get(shard)?.count ?? 0) + 1
    const wait = Math.min(MAX_DELAY_US, INITIAL_DELAY_US * 2 ** (count - 1))
    this.failures.set(shard, { count, retryAt: at + wait, why, reason })
  }

  /** The last failure's message while the shard is backing off; undefined if it may retry. */
  blockingFailure({ shard, reason }: Attempt, now: Timestamp): string | undefined {
    const known = this.failures.get(shard)
    if (known === undefined || known.retryAt <= now) return undefined
    return isMoreUrgent(reason, known.reason) ? undefined : known.why
  }
}
