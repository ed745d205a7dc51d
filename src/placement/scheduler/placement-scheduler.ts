/**
 * The scheduler decides which operators to start. It runs once a second on the placement leader,
 * like PD's coordinator: the replica checker runs first, then administrators' tasks, the balance
 * scheduler and the split checker. These queues run in the priority order of `OPERATOR_REASONS`,
 * and a shard belongs to the first queue that claims it.
 *
 * All state here is soft. A new leader starts with the stored plan, if there is one, and reaches
 * the same decisions, except that it may retry a failed operator slightly sooner.
 */
import type { ShardId, Timestamp } from '../../base/ids.ts'
import { replicaOn } from '../../shard/descriptor.ts'
import type { Command } from '../commands/command.ts'
import type { StoredPlan } from '../state/planned-splits.ts'
import { enforcedRule } from '../state/enforced-rule.ts'
import { scatterBound } from '../state/scatter-width.ts'
import { countsAsLive } from '../state/live-voters.ts'
import { isBeingReplaced } from '../state/nodes.ts'
import type { ShardMap } from '../map/shard-map.ts'
import type { Operator, OperatorReason } from '../state/operator.ts'
import type { ReplicaMove } from '../balance/plan.ts'
import type { Task } from '../state/task.ts'
import type { ClusterView } from '../map/cluster-view.ts'
import { Backoff } from './backoff.ts'
import { BalanceScheduler, maySplitForBalance } from './balance-scheduler.ts'
import type { LoadPolicy } from './load-policy.ts'
import { ReplicaHosts } from './replica-hosts.ts'
import { copyBytesOf, type Observations } from './observations.ts'
import { DEFAULT_OPERATOR_LIMITS, OperatorLimiter } from './operator-limiter.ts'
import { isStoppedByPause, PAUSE_NOTE } from './pause.ts'
import { planId } from './plan-id.ts'
import { PlanProgress } from './plan-progress.ts'
import { Round, type Proposal } from './round.ts'
import { proposeSplits } from './split-checker.ts'
import { FixBacklog } from './fix-backlog.ts'
import { neededFixes, scanShards } from './scan-shards.ts'
import { TargetSelector } from './target-selector.ts'
import { requestedWork } from './task-progress.ts'
import { scheduleFix, type FixContext } from './schedule-fix.ts'
import type { Waiting } from './waiting.ts'
import { cancellationReason, retargetReason } from './cancellation.ts'

export interface SchedulerInput {
  readonly view: ClusterView
  /** Replication factor. */
  readonly replicas: number
  /** Running operators and the history, sorted by id. */
  readonly operators: readonly Operator[]
  readonly observations: Observations
  readonly tasks: readonly Task[]
  readonly storedPlan?: StoredPlan | undefined
  /** Without it, no shard splits for load. */
  readonly loadPolicy?: LoadPolicy
  readonly now: Timestamp
  /** An early round. A shard that has just split may not have reported its new size yet. */
  readonly isFollowUp?: boolean
}

export interface ScheduleResult {
  /** Commands to propose now. If an `operator-add` is rejected, the caller must call `rejected`. */
  readonly commands: readonly Proposal[]
  /** To be proposed before `commands`, so that no split precedes its plan in the log. */
  readonly planChange: Command<'store-plan'> | undefined
  /** Blocked work: the first hundred entries of each queue. */
  readonly waiting: readonly Waiting[]
  /** Total number of blocked shards in a queue. */
  readonly waitingCount: (reason: OperatorReason) => number
  /** Whether some shards were left for later rounds to examine. */
  readonly isPartial: boolean
}

export class PlacementScheduler {
  private readonly backoff = new Backoff()
  private readonly balancer = new BalanceScheduler()
  private readonly backlog = new FixBacklog()
  private readonly planProgress = new PlanProgress()

  /** Records that the state machine rejected a proposed operator, so that the shard backs off. */
  rejected(operator: Pick<Operator, 'shard' | 'reason'>, now: Timestamp, why: string): void {
    this.backoff.failed(operator, now, why)
  }

  /** Whether no rebalancing is pending; see `BalanceScheduler.isDone`. */
  get isBalanced(): boolean {
    return this.balancer.isDone
  }

  /** Continues computing the rebalancing plan; see `BalanceScheduler.plan`. */
  plan(): boolean {
    return this.balancer.plan()
  }

  schedule(input: SchedulerInput): ScheduleResult {
    const { view, replicas, operators, observations, now } = input
    const { shards } = view
    const nodes = view.nodes()
    const hosts = new ReplicaHosts(nodes, observations, replicas, enforcedRule(view, replicas))
    const running = operators.filter(({ state }) => state === 'running')
    this.backoff.observe(operators)
    this.backoff.observeRefusals(running, now)
    const { irregular, loads } = scanShards(shards, hosts, observations.broken)
    const limiter = new OperatorLimiter(DEFAULT_OPERATOR_LIMITS, running, observations.shards)
    const targets = new TargetSelector(hosts, loads.slice(), shards.size, replicas, (node) => {
      return limiter.mayReceive(node)
    })
    const scatterWidth = scatterBound(view, hosts.list.length, replicas)
    if (scatterWidth > 0) targets.preferPeersIn(shards)
    const bytesOf = (shard: ShardId): number => copyBytesOf(observations.shards.get(shard))
    for (const operator of running) {
      targets.projectOperator(operator, shards, bytesOf(operator.shard))
    }
    const isPaused = view.settings.rebalancePaused === 1
    const round = new Round({
      now,
      shards,
      running: new Map(running.map((operator) => [operator.shard, operator])),
      limiter,
      targets,
      backoff: this.backoff,
      isSilent: (node) => !hosts.isLive(node),
      isPaused,
      bytesOf,
    })
    const haveAllReported = nodes.every((node) => {
      return !countsAsLive(node) || observations.nodes.has(node.id)
    })
    const broken = haveAllReported ? observations.broken : undefined
    for (const operator of running) {
      const reason =
        cancellationReason(operator, shards.byShard(operator.shard), hosts, replicas, broken) ??
        retargetReason(operator, round.context, hosts)
      if (reason !== undefined) round.cancel(operator, reason)
      else if (isPaused && isStoppedByPause(operator)) round.cancel(operator, PAUSE_NOTE)
    }
    const context = { round, hosts, nodes, replicas, observations }
    const requested = requestedWork(input.tasks, shards, running)
    const asked = new Set([...requested.moves, ...requested.splits].map(({ shard }) => shard))
    const isPartial = this.scheduleFixes(irregular, loads, asked, context)
    const isIdle = round.commands.length === 0 && running.every(({ reason }) => !isUrgent(reason))
    for (const { shard, from, to } of requested.moves) {
      round.move('asked', shards.byShard(shard)!, from, to)
    }
    for (const { shard, token } of requested.splits) {
      if (round.claim('asked', shard)) round.propose('asked', shard, { kind: 'split', token })
    }
    const planChange = this.balance(input, context, running, scatterWidth, isIdle)
    if (input.isFollowUp !== true && !hosts.hasSuccessors)
      proposeSplits(round, view, observations, input.loadPolicy)
    return {
      commands: round.commands,
      planChange,
      waiting: round.waiting,
      waitingCount: (reason) => round.waitingCount(reason),
      isPartial,
    }
  }

  /** Runs automatic balancing. Returns the command that updates the stored plan, if one is due. */
  private balance(
    { view, tasks, storedPlan, now }: SchedulerInput,
    { round, hosts, nodes, replicas, observations }: FixContext,
    running: readonly Operator[],
    scatterWidth: number,
    isIdle: boolean,
  ): ScheduleResult['planChange'] {
    const { balancer } = this
    const { shards, version } = view
    // A node that is only suspect, such as the last placement leader, may be back in a moment.
    const awaitsNode = storedPlan !== undefined && hosts.list.some(({ id }) => !hosts.isLive(id))
    if (round.context.isPaused || awaitsNode) {
      balancer.discard()
      this.planProgress.reset()
      return undefined
    }
    const yields =
      this.planProgress.isAdvancing(tasks, running, shards, now) || nodes.some(isBeingReplaced)
    if (yields) balancer.discard()
    else if (view.settings.balance === 1) {
      const observed = observations.shards
      const maySplit = maySplitForBalance(view, hosts)
      balancer.replanIfDue(
        { shards, running, hosts, replicas, observed, scatterWidth, maySplit, version, now },
        isIdle,
        storedPlan,
      )
      // Moves go first, or the splits of a large plan would take every operator slot.
      balancer.offerMoves(shards, (move) => scheduleMove(round, move, shards))
      for (const { shard, token } of balancer.dueSplits(shards, now)) {
        if (round.claim('balance', shard)) round.propose('balance', shard, { kind: 'split', token })
      }
    }
    const plan = balancer.planToStore
    return identityOf(plan) === identityOf(storedPlan)
      ? undefined
      : { kind: 'store-plan', ...(plan && { plan }) }
  }

  /** Runs the replica checker's queues. Returns whether some shards were not examined. */
  private scheduleFixes(
    irregular: readonly number[],
    loads: Int32Array,
    asked: ReadonlySet<ShardId>,
    context: FixContext,
  ): boolean {
    const { round, hosts, replicas, observations } = context
    const { shards } = round.context
    const input = { shards, hosts, broken: observations.broken }
    const slice = this.backlog.slice(irregular, input, asked)
    const descriptors = slice.examined.map((slot) => shards.descriptorAt(slot))
    const fixes = neededFixes(descriptors, hosts, replicas, observations.broken, loads)
    const waits = new Map<ShardId, Waiting | undefined>()
    for (const reason of ['repair', 'vacate', 'domains'] as const) {
      for (const fix of fixes) {
        if (fix.reason !== reason) continue
        scheduleFix(fix, shards.byShard(fix.shard)!, context)
        waits.set(fix.shard, round.lastWait?.shard === fix.shard ? round.lastWait : undefined)
      }
    }
    this.backlog.finish(slice, waits, round, input)
    return slice.deferred.length > 0
  }
}

function identityOf(plan: StoredPlan | undefined): string | undefined {
  return plan && `${plan.hosts} ${planId(plan.moves, plan.splits)}`
}

function isUrgent(reason: OperatorReason): boolean {
  return reason === 'repair' || reason === 'vacate' || reason === 'domains'
}

/**
 * Schedules a planned move if possible, and returns whether it stays in the plan. If a plan moves
 * several replicas of one shard, each move assumes that the earlier ones are done, so it is not
 * checked until then.
 */
function scheduleMove(round: Round, { shard, from, to }: ReplicaMove, shards: ShardMap): boolean {
  const descriptor = shards.byShard(shard)
  if (descriptor === undefined) return false
  if (round.claimed.has(shard)) return true
  if (round.context.running.has(shard)) {
    round.claim('balance', shard)
    return true
  }
  // The learner of a cancelled copy is about to be removed.
  if (replicaOn(descriptor, to)?.role === 'learner') return true
  return round.move('balance', descriptor, from, to)
}
