/**
 * Executes replica replacement operators on the placement leader. An operator, as in PD, is a
 * multi-step change to one shard. A replacement adds a learner, waits until it has caught up, swaps
 * it for the old voter by joint consensus, and waits until the new membership is finalized
 * (`settle`).
 *
 * When the shard map shows that a step is complete, the transition to the next step is first
 * committed to the placement log. Only then is that step requested from the shard's leader, until
 * it completes (step-pacing.ts). A new placement leader therefore knows how far an operator may
 * have progressed.
 */
import type { HybridClock } from '../../base/hybrid-clock.ts'
import { PLACEMENT_SHARD, type NodeId, type ShardId } from '../../base/ids.ts'
import type { MembersResponse, MembersRequest } from '../../net/peer/transport.ts'
import { mayHoldReplicas } from '../../placement/state/nodes.ts'
import { mayCancel, currentStep, type Operator } from '../../placement/state/operator.ts'
import type { ClusterView } from '../../placement/map/cluster-view.ts'
import { isJointMembership, replicaOn, type Descriptor } from '../../shard/descriptor.ts'
import type { PlacementReplica } from '../store/placement/placement-replica.ts'
import type { StepPacing } from './step-pacing.ts'
import { TransferProgress } from './transfer-progress.ts'

type ReplaceAction = Extract<Operator['action'], { kind: 'replace' }>

/** What to do for an operator's current step in this tick. `done` refers to that step only. */
type NextAction =
  | { readonly kind: 'done' }
  | { readonly kind: 'failed'; readonly note: string }
  | { readonly kind: 'send'; readonly step: MembersRequest['step'] }
  | { readonly kind: 'wait' }

export interface ReplaceOperatorsOptions {
  readonly clock: HybridClock
  readonly pacing: StepPacing
  readonly leaderOf: (shard: ShardId) => NodeId | undefined
  /** Sends a step to the shard's leader. Rejects if the node does not respond. */
  readonly sendStep: (node: NodeId, request: MembersRequest) => Promise<MembersResponse>
}

export class ReplaceOperators {
  private readonly options: ReplaceOperatorsOptions
  /** Shards with a request in flight. */
  private readonly inFlight = new Set<ShardId>()
  private readonly progress = new TransferProgress()

  constructor(options: ReplaceOperatorsOptions) {
    this.options = options
  }

  /** Call at every Raft tick on the placement leader, with the running operators. */
  advanceAll(replica: PlacementReplica, running: readonly Operator[]): void {
    this.progress.track(running, this.options.clock.peek())
    for (const operator of running) {
      const { action, shard } = operator
      if (action.kind !== 'replace' || this.options.pacing.isEnding(operator)) continue
      const descriptor = replica.machine.view.descriptorOf(shard)
      if (descriptor !== undefined) this.advance(replica, operator, action, descriptor)
    }
  }

  /** Call once a second on the placement leader, with the running operators. */
  removeOrphanedLearners(view: ClusterView, running: readonly Operator[]): void {
    const shardsWithOperator = new Set(running.map(({ shard }) => shard))
    const { placement, shards } = view
    if (placement !== undefined && !shardsWithOperator.has(PLACEMENT_SHARD))
      this.removeOrphanedLearner(placement)
    for (const slot of shards.slots()) {
      if (!shards.hasLearnerAt(slot) || shardsWithOperator.has(shards.shardAt(slot))) continue
      this.removeOrphanedLearner(shards.descriptorAt(slot))
    }
  }

  private advance(
    replica: PlacementReplica,
    operator: Operator,
    action: ReplaceAction,
    descriptor: Descriptor,
  ): void {
    const next = nextAction(operator, action, descriptor, replica.machine.view)
    const { note } = operator
    const isOverdue = this.progress.hasTimedOut(operator, this.options.clock.peek())
    if (isOverdue && next.kind !== 'done' && mayCancel(operator, descriptor)) {
      this.options.pacing.report(replica, operator, { result: 'timed-out', note })
    } else if (next.kind === 'done')
      this.options.pacing.report(replica, operator, { result: 'finished', note: '' })
    else if (next.kind === 'failed') {
      this.options.pacing.report(replica, operator, { result: 'failed', note: next.note })
    } else if (next.kind === 'send' && this.isDue(operator, descriptor)) {
      void this.sendStep(descriptor, next.step).then((response) => {
        if (response !== undefined) this.onResponse(replica, operator, response)
      })
    }
  }

  private isDue(operator: Operator, { shard, epoch }: Descriptor): boolean {
    const { leaderOf, pacing } = this.options
    const request = [operator.step, epoch.config, epoch.range, leaderOf(shard)].join()
    const isPoll = currentStep(operator) === 'catch-up'
    return !this.inFlight.has(shard) && pacing.take(operator, request, isPoll)
  }

  /** Removes an orphaned learner: its operator has ended, or the shard inherited it in a split. */
  private removeOrphanedLearner(descriptor: Descriptor): void {
    const learner = descriptor.replicas.find(({ role }) => role === 'learner')
    if (learner === undefined) return
    void this.sendStep(descriptor, { kind: 'remove-learner', replica: learner.replica })
  }

  private onResponse(
    replica: PlacementReplica,
    operator: Operator,
    response: MembersResponse,
  ): void {
    const { done, note, entries, entriesTotal } = response
    const progress = { done: entries, total: entriesTotal }
    this.progress.record(operator, response, this.options.clock.peek())
    // A replica that installs its snapshot has no entries yet, which is no step back.
    const isInstalling = entries === 0 && entriesTotal > 0 && operator.progress.done > 0
    if (done) this.options.pacing.report(replica, operator, { result: 'finished', note: '' })
    else if (!isInstalling && (note !== operator.note || entries !== operator.progress.done)) {
      this.options.pacing.report(replica, operator, { result: 'working', note, progress })
    }
  }

  private async sendStep(
    { shard, epoch }: Descriptor,
    step: MembersRequest['step'],
  ): Promise<MembersResponse | undefined> {
    const leader = this.options.leaderOf(shard)
    if (leader === undefined || this.inFlight.has(shard)) return undefined
    this.inFlight.add(shard)
    try {
      const response = await this.options.sendStep(leader, { shard, epoch, step })
      return response.notLeader ? undefined : response
    } catch {
      // The step is sent again, possibly to a new leader.
      return undefined
    } finally {
      this.inFlight.delete(shard)
    }
  }
}

/** `add` is the node that gets the new replica, and `remove` the id of the old one; 0 = none. */
function nextAction(
  operator: Operator,
  { add, remove }: ReplaceAction,
  descriptor: Descriptor,
  view: ClusterView,
): NextAction {
  const newReplica = add === 0 ? undefined : replicaOn(descriptor, add)
  const step = currentStep(operator)
  if ((step === 'add-learner' || step === 'catch-up') && !acceptsReplicas(view, add)) {
    return { kind: 'failed', note: `node ${add} no longer accepts replicas` }
  }
  switch (step) {
    case 'add-learner':
      if (newReplica !== undefined) return { kind: 'done' }
      return add === 0
        ? { kind: 'done' }
        : { kind: 'send', step: { kind: 'add-learner', node: add } }
    case 'catch-up':
      return newReplica === undefined
        ? replicaMissing(add)
        : { kind: 'send', step: { kind: 'catch-up', replica: newReplica.replica } }
    case 'swap': {
      if (isJointMembership(descriptor)) return { kind: 'wait' }
      if (add !== 0 && newReplica === undefined) return replicaMissing(add)
      const isMember = (id: number): boolean =>
        descriptor.replicas.some((member) => member.replica === id)
      const joining = newReplica?.role === 'learner' ? newReplica.replica : 0
      const leaving = remove !== 0 && isMember(remove) ? remove : 0
      if (joining === 0 && leaving === 0) return { kind: 'done' }
      return { kind: 'send', step: { kind: 'swap', add: joining, remove: leaving } }
    }
    case 'settle':
      return { kind: descriptor.settled ? 'done' : 'wait' }
    default:
      return { kind: 'wait' }
  }
}

function replicaMissing(node: NodeId | 0): NextAction {
  return { kind: 'failed', note: `the new replica on node ${node} no longer exists` }
}

function acceptsReplicas(view: ClusterView, node: NodeId | 0): boolean {
  const record = node === 0 ? undefined : view.node(node)
  return record !== undefined && mayHoldReplicas(record)
}
