/**
 * The RPC behind `kvctl rebalance`: an administrator reviews a plan, then applies exactly that
 * plan. A plan's id is a hash of its moves (plan-id.ts), so any node can recompute the plan when it
 * is applied. A different id means that the cluster has changed. A plan that regroups shards also
 * depends on every shard's size, so the node that showed it accepts it while only sizes differ.
 */
import { RingKvError } from '../../../base/errors.ts'
import { sleep } from '../../../base/sleep.ts'
import type { Sliced } from '../../../base/sliced.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import {
  balancePlan,
  maySplitForBalance,
  scatterWidths,
} from '../../../placement/scheduler/balance-scheduler.ts'
import type { BalancePlan } from '../../../placement/balance/plan-splits.ts'
import { movesToAdopt } from '../../../placement/state/adopted-moves.ts'
import { isBeingReplaced } from '../../../placement/state/nodes.ts'
import { splitsLeft } from '../../../placement/state/planned-splits.ts'
import { scatterBound } from '../../../placement/state/scatter-width.ts'
import { planDifference, planId } from '../../../placement/scheduler/plan-id.ts'
import { TASK_MOVES_MAX } from '../../../placement/state/task.ts'
import type { PlacementWork } from '../../../placement/scheduler/placement-work.ts'
import type { Node } from '../../node/node.ts'
import { estimateMoves, loadPlanningInput, silentText, type PlanningInput } from './preflight.ts'
import { projectedData } from './node-data.ts'
import { proposeTask } from './propose.ts'
import { taskInfo } from './tasks.ts'
import { replicasOn } from '../../../placement/scheduler/task-progress.ts'

/** Number of recent plans that are cached. */
const RECENT_PLANS_MAX = 16

interface Plan extends BalancePlan {
  /** Undefined if the scatter width is not bounded. */
  readonly peers: Pick<wire.PlannedTask.$Properties, 'peersBefore' | 'peersAfter'> | undefined
  readonly warnings: readonly string[]
  /** The `layoutOf` from which it was computed. */
  readonly layout: string
}

export class Rebalancing {
  private readonly node: Node
  private readonly recentPlans = new Map<string, Plan>()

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
    const replaced = input.view.nodes().find(isBeingReplaced)
    if (replaced !== undefined) {
      const message = `node ${replaced.id} is being replaced: wait for that task, or cancel it`
      throw new RingKvError('CONFLICT', message)
    }
    const shown = this.recentPlans.get(apply)
    const isCurrent = shown?.peers !== undefined && shown.layout === layoutOf(input, work)
    const current = isCurrent ? shown : await this.plan(input, work)
    const { moves, splits, peers, warnings } = current
    const running = work.operators.filter(({ state }) => state === 'running')
    const adopted = movesToAdopt(running, moves, input.view.shards).filter(({ to }) => {
      return input.hosts.acceptsReplicas(to)
    })
    // A plan stays the same when a move that it counts on finishes.
    const named = moves.length > 0 ? moves : adopted
    const plan = named.length === 0 ? '' : planId(named, splits)
    const listed = [...adopted.map((move) => ({ ...move, running: true })), ...moves]
    const outages = outageWarnings(input)
    const cuts = splitsLeft(current, input.view.shards)
    const planned = {
      ...estimateMoves(listed, input, [...outages, ...warnings, ...runningPlanWarnings(work)]),
      nodes: projectedData([...adopted, ...moves], input),
      ...peers,
      plan,
      splits: cuts,
      shardsAfter: input.view.shards.size + cuts.length,
    }
    const why =
      outages.length > 0 ? 'no replicas can be moved now' : 'replicas are already balanced'
    if (apply === '') {
      this.remember(plan, current)
      return { planned: { ...planned, nothing: plan === '' ? why : '' } }
    }
    if (plan !== apply && earlier?.state === 'done') {
      return { planned: { nothing: `plan ${apply} has already been applied` } }
    }
    // A plan without moves of its own is named after the adopted ones, which finish meanwhile.
    const isAsShown =
      shown !== undefined && planId(shown.moves, shown.splits) === planId(moves, splits)
    if (plan !== apply && !isAsShown) {
      this.remember(plan, current)
      const { gone, added } =
        shown === undefined ? { gone: [], added: [] } : planDifference(shown.moves, moves)
      return { planned, changed: true, gone: [...gone], added: [...added] }
    }
    if (plan === '') return { planned: { ...planned, nothing: why } }
    const at = node.clock.now()
    const request = {
      kind: 'move',
      plan: apply,
      moves,
      splits,
      ...(adopted.length > 0 && { adopted }),
    } as const
    const task = await proposeTask(node, { kind: 'task-add', at, by, request })
    const existed = task.createdAt !== at
    return { planned: { ...planned, plan: apply, task: taskInfo(task), existed } }
  }

  private async plan(planning: PlanningInput, work: PlacementWork): Promise<Plan> {
    const { view, replicas, observations, hosts } = planning
    const layout = layoutOf(planning, work)
    const scatterWidth = scatterBound(view, hosts.list.length, replicas)
    const input = {
      shards: view.shards,
      running: work.operators.filter(({ state }) => state === 'running'),
      hosts,
      replicas,
      observed: observations.shards,
      scatterWidth,
      regroupingMoves: TASK_MOVES_MAX,
      maySplit: maySplitForBalance(view, hosts),
      version: view.version,
      now: this.node.clock.peek(),
    }
    const { splits, moves: all } = await this.resultOf(balancePlan(input))
    const moves = all.slice(0, TASK_MOVES_MAX)
    const left = all.length - moves.length
    const warnings = left > 0 ? [`${left} more moves do not fit in one plan; plan again later`] : []
    if (scatterWidth === 0) return { moves, splits, peers: undefined, warnings, layout }
    const { before, after } = await this.resultOf(scatterWidths(input, moves))
    if (after > scatterWidth) {
      const why = whyTooManyPeers(scatterWidth, replicas, moves.length > 0)
      warnings.push(`the peers per node stay above scatterWidth, which is ${scatterWidth}: ${why}`)
    }
    return { moves, splits, peers: { peersBefore: before, peersAfter: after }, warnings, layout }
  }

  /** Yields to the event loop between slices, because planning a large cluster takes seconds. */
  private async resultOf<Result>(slices: Sliced<Result>): Promise<Result> {
    for (;;) {
      const step = slices.next()
      if (step.done === true) return step.value
      await sleep(this.node.environment.scheduler, 0)
    }
  }

  private remember(id: string, plan: Plan): void {
    if (id === '') return
    this.recentPlans.delete(id)
    this.recentPlans.set(id, plan)
    const [oldest] = this.recentPlans.keys()
    if (this.recentPlans.size > RECENT_PLANS_MAX) this.recentPlans.delete(oldest!)
  }
}

function whyTooManyPeers(scatterWidth: number, replicas: number, hasMoves: boolean): string {
  if (scatterWidth < replicas - 1) {
    return `with ${replicas} replicas of each shard, a node has at least ${replicas - 1} peers`
  }
  return hasMoves
    ? 'plan again after this plan is done'
    : 'lowering it needs all nodes up and free disk space, and failure domains and balance come first'
}

/** A string that changes with every input of a plan other than sizes and free space. */
function layoutOf({ view, hosts }: PlanningInput, { operators }: PlacementWork): string {
  const { shards, settings } = view
  // Epochs only grow.
  let epochs = 0
  for (const { epoch } of shards.descriptors()) epochs += epoch.config + epoch.range
  const running = operators.filter(({ state }) => state === 'running').map(({ id }) => id)
  const labels = JSON.stringify(hosts.list.map((host) => host.labels))
  return [epochs, settings.scatterWidth, hosts.fingerprint(), labels, ...running].join(' ')
}

function runningPlanWarnings({ tasks }: PlacementWork): string[] {
  return tasks
    .map(({ task }) => task)
    .filter(({ state, request }) => state === 'running' && request.kind === 'move' && request.plan)
    .map(
      ({ id }) => `task ${id} is still applying an earlier plan, whose moves this one may repeat`,
    )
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
