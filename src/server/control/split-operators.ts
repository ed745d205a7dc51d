/**
 * Executes split operators on the placement leader. It resends the split command to the shard's
 * leader until the right-hand shard appears in the map. Every placement leader does this, so a
 * split survives a leader change. The command is idempotent, because it names the epoch that it
 * applies to.
 */
import type { HybridClock } from '../../base/hybrid-clock.ts'
import { operatorSteps, type Operator } from '../../placement/state/operator.ts'
import type { CommandOf } from '../../shard/messages/command.ts'
import type { PlacementReplica } from '../store/placement/placement-replica.ts'
import type { StepPacing } from './step-pacing.ts'

type SplitCommand = CommandOf<'split'>

/**
 * Sends the command to the leader of the shard that owns `token`. Resolves with the reason for a
 * rejection, or with an empty string on success.
 */
export type SendSplit = (command: SplitCommand, token: number) => Promise<string>

export class SplitOperators {
  private readonly clock: HybridClock
  private readonly pacing: StepPacing
  private readonly sendSplit: SendSplit
  /** Operators with a command in flight. */
  private readonly inFlight = new Set<number>()

  constructor(clock: HybridClock, pacing: StepPacing, sendSplit: SendSplit) {
    this.clock = clock
    this.pacing = pacing
    this.sendSplit = sendSplit
  }

  /** Call regularly on the placement leader, with running operators. */
  advanceAll(replica: PlacementReplica, running: readonly Operator[]): void {
    for (const operator of running) {
      if (operator.action.kind === 'split' && !this.pacing.isEnding(operator)) {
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
        this.pacing.report(replica, operator, { step, result: 'finished', note: '' })
      }
    } else if (operator.deadline !== 0 && this.clock.peek() >= operator.deadline) {
      this.pacing.report(replica, operator, { result: 'timed-out', note: operator.note })
    } else if (parent === undefined || token <= parent.range.start || token >= parent.range.end) {
      const note = `shard ${operator.shard} no longer owns token ${token}`
      this.pacing.report(replica, operator, { result: 'failed', note })
    } else if (!this.inFlight.has(operator.id) && this.pacing.take(operator, 'split')) {
      this.inFlight.add(operator.id)
      const { epoch, range } = parent
      const command: SplitCommand = { kind: 'split', child, token, epoch, shares: [] }
      void this.sendSplit(command, range.start).then((note) => {
        this.inFlight.delete(operator.id)
        if (note !== '' && note !== operator.note) {
          this.pacing.report(replica, operator, { result: 'working', note })
        }
      })
    }
  }
}
