/**
 * The scheduler decides which operators to start. It runs once a second on the placement leader,
 * like PD's coordinator: the replica checker runs first, then administrators' tasks, the balance
 * scheduler and the split checker. These queues run in the priority order of `OPERATOR_REASONS`,
 * and a shard belongs to the first queue that claims it.
 *
 * All state here is soft. A new leader starts empty and reaches the same decisions, except that it
 * may retry a failed operator slightly sooner.
 */
import type { Timestamp } from '../../base/ids.ts'
import type { PlacementCommand } from '../commands/command.ts'
import { enforcedRule } from '../state/enforced-rule.ts'
import { countsAsLive } from '../state/live-voters.ts'
import type { ShardMap } from '../map/shard-map.ts'
import type { Operator, OperatorReason } from '../state/operator.ts'
import type { ReplicaMove } from '../balance/plan.ts'
import type { Task } from '../state/task.ts'
import type { ClusterView } from '../map/cluster-view.ts'
import { Backoff } from './backoff.ts'
import { BalanceScheduler } from './balance-scheduler.ts'
import { ReplicaHosts } from './replica-hosts.ts'
import type { Observations } from './observations.ts'
import type { OperatorLimits } from './operator-limiter.ts'
import { DEFAULT_OPERATOR_LIMITS, OperatorLimiter } from './operator-limiter.ts'
import { Round } from './round.ts'
import type { SplitLimits } from './split-checker.ts'
import { DEFAULT_SPLIT_LIMITS, SplitChecker } from './split-checker.ts'
import { scanShards } from './scan-shards.ts'
import { TargetSelector } from './target-selector.ts'
import { requestedWork } from './task-progress.ts'
import { scheduleFix } from './schedule-fix.ts'
import type { Waiting } from './waiting.ts'
import { cancellationReason } from './cancellation.ts'

export interface SchedulerOptions {
  readonly operatorLimits: OperatorLimits
  readonly splits: SplitLimits
}

export const DEFAULT_SCHEDULER_OPTIONS: SchedulerOptions = Object.freeze({
  operatorLimits: DEFAULT_OPERATOR_LIMITS,
  splits: DEFAULT_SPLIT_LIMITS,
})

export interface SchedulerInput {
  readonly view: ClusterView
  /** Replication factor. */
  readonly replicas: number
  /** Running operators and the history, sorted by id. */
  readonly operators: readonly Operator[]
  readonly observations: Observations
  readonly tasks: readonly Task[]
  readonly now: Timestamp
}

export interface ScheduleResult {
  /** Commands to propose now. If an `operator-add` is rejected, the caller must call `rejected`. */
  readonly commands: readonly Extract<
    PlacementCommand,
    { kind: 'operator-add' | 'operator-cancel' }
  >[]
  /** Blocked work: the first hundred entries of each queue. */
  readonly waiting: readonly Waiting[]
  /** Total number of blocked shards in a queue. */
  readonly waitingCount: (reason: OperatorReason) => number
}

export class PlacementScheduler {
  private readonly options: SchedulerOptions
  private readonly backoff = new Backoff()
  private readonly balancer = new BalanceScheduler()
  private readonly splitChecker = new SplitChecker()

  constructor(options: SchedulerOptions = DEFAULT_SCHEDULER_OPTIONS) {
    this.options = options
  }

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
    const { fixes, loads } = scanShards(shards, hosts, replicas, observations.broken)
    const limiter = new OperatorLimiter(this.options.operatorLimits, running, observations.shards)
    const targets = new TargetSelector(hosts, loads, shards.size, replicas, (node) => {
      return limiter.mayReceive(node)
    })
    for (const operator of running) targets.projectOperator(operator, shards)
    const round = new Round({
      now,
      shards,
      running: new Map(running.map((operator) => [operator.shard, operator])),
      limiter,
      targets,
      backoff: this.backoff,
    })
    const haveAllReported = nodes.every((node) => {
      return !countsAsLive(node) || observations.nodes.has(node.id)
    })
    const broken = haveAllReported ? observations.broken : undefined
    for (const operator of running) {
      const reason = cancellationReason(
        operator,
        shards.byShard(operator.shard),
        hosts,
        replicas,
        broken,
      )
      if (reason !== undefined) round.cancel(operator, reason)
    }
    const context = { round, hosts, nodes, replicas, observations }
    for (const reason of ['repair', 'vacate', 'domains'] as const) {
      for (const fix of fixes) {
        if (fix.reason === reason) scheduleFix(fix, shards.byShard(fix.shard)!, context)
      }
    }
    const isIdle = round.commands.length === 0 && running.every(({ reason }) => !isUrgent(reason))
    const requested = requestedWork(input.tasks, shards)
    for (const { shard, from, to } of requested.moves) {
      round.move('asked', shards.byShard(shard)!, from, to)
    }
    for (const { shard, token } of requested.splits) {
      if (round.claim('asked', shard)) round.propose('asked', shard, { kind: 'split', token })
    }
    if (view.settings.balance === 1) {
      const version = view.version
      const observed = observations.shards
      this.balancer.replanIfDue(
        { shards, running, hosts, replicas, observed, version, now },
        isIdle,
      )
      this.balancer.retain(this.balancer.moves.filter((move) => scheduleMove(round, move, shards)))
    }
    this.splitChecker.propose(round, observations, this.options.splits)
    return {
      commands: round.commands,
      waiting: round.waiting,
      waitingCount: (reason) => round.waitingCount(reason),
    }
  }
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
  return round.move('balance', descriptor, from, to)
}
