/**
 * Executes split operators on the placement leader. It resends the split command to the shard's
 * leader until the right-hand shard appears in the map. Every placement leader does this, so a
 * split survives a leader change. The command is idempotent, because it names the epoch that it
 * applies to.
 */
import type { HybridClock } from '../../base/hybrid-clock.ts'
import {
  operatorSteps,
  type Operator,
  type OperatorReport,
} from '../../placement/state/operator.ts'
import type { CommandOf } from '../../shard/messages/command.ts'
import type { PlacementReplica } from '../store/placement/placement-replica.ts'

type SplitCommand = CommandOf<'split'>

/**
 * Sends the command to the leader of the shard that owns `token`. Resolves with the reason for a
 * rejection, or with an empty string on success.
 */
export type SendSplit = (command: SplitCommand, token: number) => Promise<string>

export class SplitOperators {
  private readonly clock: HybridClock
  private readonly sendSplit: SendSplit
  /** Operators with a command in flight. */
  private readonly inFlight = new Set<number>()

  constructor(clock: HybridClock, sendSplit: SendSplit) {
    this.clock = clock
    this.sendSplit = sendSplit
  }

  /** Call once a second on the placement leader. */
  tick(replica: PlacementReplica): void {
    for (const operator of replica.machine.operators()) {
      if (operator.state === 'running' && operator.action.kind === 'split') {
        this.advance(replica, operator, operator.action)
      }
    }
  }

  private advance(
    replica: PlacementReplica,
    operator: Operator,
    { child, token }: Extract<Operator['action'], { kind: 'split' }>,
  ): void {
    const { shards } = replica.machine.view
    const parent = shards.byShard(operator.shard)
    if (shards.byShard(child) !== undefined) {
      const last = operatorSteps(operator.action).length - 1
      for (let step = operator.step; step <= last; step++) {
        this.report(replica, operator, { step, result: 'finished', note: '' })
      }
    } else if (operator.deadline !== 0 && this.clock.peek() >= operator.deadline) {
      this.report(replica, operator, { result: 'timed-out', note: operator.note })
    } else if (parent === undefined || token <= parent.range.start || token >= parent.range.end) {
      const note = `shard ${operator.shard} no longer owns token ${token}`
      this.report(replica, operator, { result: 'failed', note })
    } else if (!this.inFlight.has(operator.id)) {
      this.inFlight.add(operator.id)
      const { epoch, range } = parent
      const command: SplitCommand = { kind: 'split', child, token, epoch, shares: [] }
      void this.sendSplit(command, range.start).then((note) => {
        this.inFlight.delete(operator.id)
        if (note !== '' && note !== operator.note) {
          this.report(replica, operator, { result: 'working', note })
        }
      })
    }
  }

  private report(
    replica: PlacementReplica,
    { id, step }: Operator,
    report: Omit<OperatorReport, 'progress' | 'step'> & { readonly step?: number },
  ): void {
    const progress = { done: 0, total: 0 }
    void replica.propose({
      kind: 'operator-advance',
      at: this.clock.now(),
      operator: id,
      report: { step, progress, ...report },
    })
  }
}
