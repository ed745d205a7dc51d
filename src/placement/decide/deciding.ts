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
import type { PlacementCommand } from '../command.ts'
import { countsAsLive } from '../live-voters.ts'
import type { ShardMap } from '../map.ts'
import type { Operator, OperatorReason } from '../operator.ts'
import type { ReplicaMove } from '../plan.ts'
import type { Task } from '../task.ts'
import type { ClusterView } from '../view.ts'
import { Backoff } from './backoff.ts'
import { Balancing } from './balancing.ts'
import { Hosts } from './hosts.ts'
import type { Observations } from './observations.ts'
import type { PaceLimits } from './pace.ts'
import { DEFAULT_PACE, Pace } from './pace.ts'
import { Round } from './round.ts'
import type { SplitLimits } from './splitting.ts'
import { DEFAULT_SPLIT_LIMITS, Splitting } from './splitting.ts'
import { survey } from './survey.ts'
import { Targets } from './targets.ts'
import { askedWork } from './task-work.ts'
import { settleNeed } from './urgent.ts'
import type { Waiting } from './waiting.ts'
import { withdrawal } from './withdraw.ts'

export interface DecidingOptions {
  readonly pace: PaceLimits
  readonly splits: SplitLimits
}

export const DEFAULT_DECIDING: DecidingOptions = Object.freeze({
  pace: DEFAULT_PACE,
  splits: DEFAULT_SPLIT_LIMITS,
})

export interface DecidingInput {
  readonly view: ClusterView
  /** Replication factor. */
  readonly replicas: number
  /** Running operators and the history, sorted by id. */
  readonly operators: readonly Operator[]
  readonly observations: Observations
  readonly tasks: readonly Task[]
  readonly now: Timestamp
}

export interface Decision {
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

export class Deciding {
  private readonly options: DecidingOptions
  private readonly backoff = new Backoff()
  private readonly balancing = new Balancing()
  private readonly splitting = new Splitting()

  constructor(options: DecidingOptions = DEFAULT_DECIDING) {
    this.options = options
  }

  /** Records that the state machine rejected a proposed operator, so that the shard backs off. */
  refused(operator: Pick<Operator, 'shard' | 'reason'>, now: Timestamp, why: string): void {
    this.backoff.failed(operator, now, why)
  }

  /** Whether no rebalancing is pending; see `BalanceScheduler.isDone`. */
  get isBalanced(): boolean {
    return this.balancing.isDone
  }

  /** Continues computing the rebalancing plan; see `BalanceScheduler.plan`. */
  plan(): boolean {
    return this.balancing.plan()
  }

  decide(input: DecidingInput): Decision {
    const { view, replicas, operators, observations, now } = input
    const { shards } = view
    const nodes = view.nodes()
    const hosts = new Hosts(nodes, observations, replicas)
    const running = operators.filter(({ state }) => state === 'running')
    this.backoff.notice(operators)
    const { needs, loads } = survey(shards, hosts, replicas, observations.broken)
    const pace = new Pace(this.options.pace, running, observations.shards)
    const targets = new Targets(hosts, loads, shards.size, replicas, (node) => {
      return pace.mayReceive(node)
    })
    for (const operator of running) targets.foresee(operator, shards)
    const round = new Round({
      now,
      shards,
      running: new Map(running.map((operator) => [operator.shard, operator])),
      pace,
      targets,
      backoff: this.backoff,
    })
    const haveAllReported = nodes.every((node) => {
      return !countsAsLive(node) || observations.nodes.has(node.id)
    })
    const broken = haveAllReported ? observations.broken : undefined
    for (const operator of running) {
      const reason = withdrawal(operator, shards, hosts, broken)
      if (reason !== undefined) round.cancel(operator, reason)
    }
    const context = { round, hosts, nodes, replicas, observations }
    for (const reason of ['repair', 'vacate', 'domains'] as const) {
      for (const need of needs) {
        if (need.reason === reason) settleNeed(need, shards.byShard(need.shard)!, context)
      }
    }
    const isCalm = round.commands.length === 0 && running.every(({ reason }) => !isUrgent(reason))
    const asked = askedWork(input.tasks, shards)
    for (const { shard, from, to } of asked.moves) {
      round.move('asked', shards.byShard(shard)!, from, to)
    }
    for (const { shard, token } of asked.splits) {
      if (round.claim('asked', shard)) round.propose('asked', shard, { kind: 'split', token })
    }
    if (view.settings.balance === 1) {
      const version = view.version
      const observed = observations.shards
      this.balancing.look({ shards, running, hosts, replicas, observed, version, now }, isCalm)
      this.balancing.keep(this.balancing.moves.filter((move) => carryOut(round, move, shards)))
    }
    this.splitting.propose(round, observations, this.options.splits)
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
function carryOut(round: Round, { shard, from, to }: ReplicaMove, shards: ShardMap): boolean {
  const descriptor = shards.byShard(shard)
  if (descriptor === undefined) return false
  if (round.claimed.has(shard)) return true
  if (round.parts.running.has(shard)) {
    round.claim('balance', shard)
    return true
  }
  return round.move('balance', descriptor, from, to)
}
