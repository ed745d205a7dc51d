/**
 * Reconciles the membership of the placement group itself. Its leader starts an operator on the
 * group when a member is lost or leaving, or when the group should change size. `groupChange`
 * selects the change.
 */
import type { HybridClock } from '../../base/hybrid-clock.ts'
import { PLACEMENT_SHARD } from '../../base/ids.ts'
import { Backoff } from '../../placement/scheduler/backoff.ts'
import { groupChange, blocksRepair } from '../../placement/scheduler/group-checker.ts'
import { emptiedNodes } from '../../placement/scheduler/task-progress.ts'
import type { Waiting } from '../../placement/scheduler/waiting.ts'
import { isMoreUrgent, mayCancel } from '../../placement/state/operator.ts'
import type { PlacementReplica } from '../store/placement/placement-replica.ts'

/**
 * Operator timeout. The placement state is small, so a slower operator is waiting for a failed
 * node.
 */
const TIMEOUT_MS = 60_000

export class GroupReconciler {
  private readonly clock: HybridClock
  private readonly backoff = new Backoff()
  private isProposing = false
  private blocked: Waiting | undefined

  constructor(clock: HybridClock) {
    this.clock = clock
  }

  /** Why the next change was blocked at the last tick; undefined if it was not. */
  get waiting(): Waiting | undefined {
    return this.blocked
  }

  /** Call once a second on the placement leader. */
  tick(replica: PlacementReplica): void {
    const { machine } = replica
    const { placement, shards } = machine.view
    const operators = machine.operators()
    this.backoff.observe(operators)
    // Until the initial shards exist, an initial member may not have registered yet.
    if (placement === undefined || shards.size === 0 || this.isProposing) return
    const departing = emptiedNodes(machine.tasks(), shards)
    const change = groupChange(machine.view, machine.cluster!.replicas, departing)
    const now = this.clock.now()
    this.blocked = change !== undefined && 'code' in change ? change : undefined
    if (change === undefined || 'code' in change) return
    const attempt = { shard: PLACEMENT_SHARD, reason: change.reason }
    const failure = this.backoff.blockingFailure(attempt, now)
    if (failure !== undefined) {
      this.blocked = { ...attempt, code: 'FAILED', detail: failure }
      return
    }
    const running = operators.find(({ shard, state }) => {
      return shard === PLACEMENT_SHARD && state === 'running'
    })
    if (running !== undefined && !isMoreUrgent(change.reason, running.reason)) {
      if (blocksRepair(running, change) && mayCancel(running, placement)) {
        const reason = 'a lost member must be replaced first'
        void replica.propose({ kind: 'operator-cancel', at: now, operator: running.id, reason })
      }
      return
    }
    this.isProposing = true
    const request = { ...change, shard: PLACEMENT_SHARD, timeoutMs: TIMEOUT_MS }
    void replica.propose({ kind: 'operator-add', at: now, ...request }).then((reply) => {
      this.isProposing = false
      if (reply?.kind === 'error') this.backoff.failed(attempt, now, reply.message)
    })
  }
}
