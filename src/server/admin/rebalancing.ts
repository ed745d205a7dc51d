/**
 * The RPC behind `kvctl rebalance`: an administrator reviews a plan, then applies exactly that
 * plan. A plan's id is a hash of its moves (plan-id.ts), so any node can recompute the plan when it
 * is applied. A different id means that the cluster has changed.
 */
import type { wire } from '../../net/wire/protobuf.ts'
import { balanceMoves } from '../../placement/scheduler/balance-scheduler.ts'
import { planDifference, planId } from '../../placement/scheduler/plan-id.ts'
import { TASK_MOVES_MAX, type TaskMove } from '../../placement/state/task.ts'
import type { PlacementWork } from '../../placement/scheduler/placement-work.ts'
import type { Node } from '../node/node.ts'
import { estimateMoves, loadPlanningInput, silentText, type PlanningInput } from './preflight.ts'
import { proposeTask } from './propose.ts'
import { taskInfo } from './tasks.ts'
import { replicasOn } from '../../placement/scheduler/task-progress.ts'

/** Number of recent plans that are cached, only to show how a newer plan differs. */
const RECENT_PLANS_MAX = 16

export class Rebalancing {
  private readonly node: Node
  private readonly recentPlans = new Map<string, readonly TaskMove[]>()

  constructor(node: Node) {
    this.node = node
  }

  /** @throws RingKvError NO_QUORUM, CONFLICT */
  async handle({ apply, by }: wire.RebalanceRequest): Promise<wire.RebalanceResponse.$Properties> {
    const { node } = this
    const input = await loadPlanningInput(node)
    const work = await node.membership.placement.work()
    const earlier = work.tasks.findLast(({ task: { request } }) => {
      return apply !== '' && request.kind === 'move' && request.plan === apply
    })?.task
    if (earlier?.state === 'running') {
      return { planned: { task: taskInfo(earlier), existed: true, plan: apply } }
    }
    const moves = await this.plan(input, work)
    const plan = moves.length === 0 ? '' : planId(moves)
    const warnings = outageWarnings(input)
    const planned = { ...estimateMoves(moves, input, warnings), plan }
    if (apply === '') {
      this.remember(plan, moves)
      const why =
        warnings.length > 0 ? 'no replicas can be moved now' : 'replicas are already balanced'
      return { planned: { ...planned, nothing: plan === '' ? why : '' } }
    }
    if (plan !== apply) {
      if (earlier?.state === 'done') {
        return { planned: { nothing: `plan ${apply} has already been applied` } }
      }
      this.remember(plan, moves)
      const before = this.recentPlans.get(apply)
      const { gone, added } =
        before === undefined ? { gone: [], added: [] } : planDifference(before, moves)
      return { planned, changed: true, gone: [...gone], added: [...added] }
    }
    const at = node.clock.now()
    const request = { kind: 'move', plan, moves } as const
    const task = await proposeTask(node, { kind: 'task-add', at, by, request })
    return { planned: { ...planned, task: taskInfo(task), existed: task.createdAt !== at } }
  }

  /** Yields to the event loop between slices, because planning a large cluster takes seconds. */
  private async plan(
    { view, replicas, observations, hosts }: PlanningInput,
    { operators }: PlacementWork,
  ): Promise<readonly TaskMove[]> {
    const slices = balanceMoves({
      shards: view.shards,
      running: operators.filter(({ state }) => state === 'running'),
      hosts,
      replicas,
      observed: observations.shards,
      version: view.version,
      now: this.node.clock.peek(),
    })
    for (;;) {
      const step = slices.next()
      if (step.done === true) return step.value.slice(0, TASK_MOVES_MAX)
      await new Promise<void>((resolve) => this.node.environment.scheduler.after(0, resolve))
    }
  }

  private remember(plan: string, moves: readonly TaskMove[]): void {
    this.recentPlans.delete(plan)
    this.recentPlans.set(plan, moves)
    const [oldest] = this.recentPlans.keys()
    if (this.recentPlans.size > RECENT_PLANS_MAX) this.recentPlans.delete(oldest!)
  }
}

function outageWarnings({ view, hosts }: PlanningInput): string[] {
  const silent = view
    .nodes()
    .map(({ id }) => id)
    .filter((id) => {
      if (hosts.isLive(id) || hosts.isRemoved(id)) return false
      return !hosts.isDraining(id) || replicasOn(view.shards, id) > 0
    })
  if (silent.length === 0) return []
  return [
    `${silentText(silent)}, so moves that would have to wait are left out; plan again after the outage`,
  ]
}
