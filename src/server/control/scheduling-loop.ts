/**
 * Runs the placement scheduler on the placement leader: once a second, and when a task or an
 * operator has advanced. It assembles the scheduler's observations from the status reports, and
 * proposes the resulting commands, which the state machine validates again when it applies them.
 */
import type { Clock } from '../../base/clock.ts'
import type { HybridClock } from '../../base/hybrid-clock.ts'
import { token, type NodeId, type ShardId, type Token } from '../../base/ids.ts'
import type {
  ShardCauses,
  StatusReport,
  ShardReport as WireShardReport,
} from '../../net/peer/transport.ts'
import {
  PlacementScheduler,
  type ScheduleResult,
} from '../../placement/scheduler/placement-scheduler.ts'
import {
  brokenReplicas,
  freeBytesOf,
  replicasWithoutRoom,
  type NodeReport,
  type Observations,
  type ShardReport,
} from '../../placement/scheduler/observations.ts'
import { isShortOfCpu } from '../../placement/scheduler/cpu-load.ts'
import { leaderText, splitTexts, verdictText } from '../../placement/scheduler/load-causes.ts'
import { isGroupChanging } from '../../placement/scheduler/group-checker.ts'
import { endedTasks } from '../../placement/scheduler/task-progress.ts'
import type { PlacementMachine } from '../../placement/machine.ts'
import { isCopying, type Operator } from '../../placement/state/operator.ts'
import { snapshotBytes } from '../../shard/state/snapshot-size.ts'
import type { LeaderHint } from '../common/cluster/leader-table.ts'
import { isHealthy } from '../common/peers/peer-health.ts'
import { LeaderBalancer, type SendMembershipStep } from './leader-balancer.ts'
import type { PlacementReplica } from '../store/placement/placement-replica.ts'

/** Time budget for rebalance planning per tick. Planning blocks the event loop. */
const PLANNING_MS = 10
/**
 * Scheduling interval while the inputs are unchanged and no work is pending. Most clusters are idle
 * most of the time, and scanning many shards is expensive. Only time-based conditions need these
 * rounds.
 */
const IDLE_INTERVAL_MS = 10_000
/**
 * The least time between a round and its follow-up, in milliseconds. It grows with the cost of a
 * round, so that a very large cluster has only the round of each second.
 */
const FOLLOW_UP_MS = { perNode: 1, perShard: 0.1 }

/** The soft state that the placement leader has from status reports. */
export interface Reports {
  /** A counter that increases whenever a report about a shard arrives. */
  readonly version: () => number
  readonly nodes: ReadonlyMap<NodeId, StatusReport>
  readonly leaders: ReadonlyMap<ShardId, LeaderHint>
  /** Replica size of each shard, in bytes. */
  readonly bytes: ReadonlyMap<ShardId, number>
  readonly loads: ReadonlyMap<ShardId, ShardLoadReport>
}

/**
 * A shard leader's report of its usage, its load and its candidate split points: the tokens that
 * halve its bytes (`byteMiddle`) and its load (`loadMiddle`).
 */
export type ShardLoadReport = Pick<
  WireShardReport,
  'pinned' | 'electionCause' | 'byteMiddle' | 'load' | 'loadMiddle' | 'crossingCost' | 'usage'
>

export interface SchedulingLoopOptions {
  readonly clock: HybridClock
  readonly monotonic: Pick<Clock, 'monotonicMs'>
  readonly reports: Reports
  readonly sendMembershipStep: SendMembershipStep
}

export class SchedulingLoop {
  private readonly options: SchedulingLoopOptions
  private readonly scheduler = new PlacementScheduler()
  private readonly leaderBalancer: LeaderBalancer
  private last: ScheduleResult | undefined
  /** Fingerprint of the last round's inputs, and its monotonic time. */
  private lastFingerprint = ''
  private lastMs = -Infinity
  /** Cached, and rebuilt only after a new shard report, because there may be many shards. */
  private shards: ReadonlyMap<ShardId, ShardReport> = new Map()
  private versionOfShards = -1
  /** Number of proposals whose outcome is not known yet. */
  private inFlight = 0
  /** The log index and the state of the work that `followUp` saw last. */
  private followed = { index: -1, work: '' }

  constructor(options: SchedulingLoopOptions) {
    this.options = options
    this.leaderBalancer = new LeaderBalancer(options.sendMembershipStep)
  }

  /** The work that was blocked in the last round, with the reasons. */
  get waiting(): ScheduleResult['waiting'] {
    return this.last?.waiting ?? []
  }

  /** Returns a function that explains a shard's leader and splits. */
  causes(machine: PlacementMachine): (shard: ShardId) => ShardCauses {
    const { moved, policy } = this.leaderBalancer
    const { leaders, loads } = this.options.reports
    const splits = splitTexts(machine.operators())
    const waits = new Map(this.waiting.map((each) => [each.shard, each]))
    return (shard) => {
      const [move, verdict] = [moved.get(shard), policy.verdicts.get(shard)]
      const transfer = move?.to === leaders.get(shard)?.leader ? move : undefined
      return {
        leaderCause: leaderText(loads.get(shard) ?? {}, transfer),
        splitCause: splits.get(shard) ?? '',
        loadVerdict: verdict === undefined ? '' : verdictText(verdict, waits.get(shard)),
      }
    }
  }

  /** Call once a second on the placement leader. */
  tick(replica: PlacementReplica, isFollowUp = false): void {
    const { machine } = replica
    const { cluster } = machine
    // Scheduling again before the last round's proposals are applied would propose everything
    // twice.
    if (cluster === undefined || machine.view.shards.size === 0 || this.inFlight > 0) return
    const { scheduler } = this
    const { clock, monotonic } = this.options
    const now = clock.peek()
    const observations = this.observations(machine)
    const nowMs = monotonic.monotonicMs()
    if (this.canSkip(this.fingerprintOf(replica, observations), nowMs)) return
    // A follow-up does not do all that a round does, so the next one must not be skipped.
    if (isFollowUp) this.lastFingerprint = ''
    this.last = scheduler.schedule({
      isFollowUp,
      view: machine.view,
      replicas: cluster.replicas,
      operators: machine.operators(),
      observations,
      tasks: machine.tasks(),
      storedPlan: machine.balancePlan,
      loadPolicy: this.leaderBalancer.policy,
      now,
    })
    const { planChange } = this.last
    if (planChange !== undefined) this.propose(replica, planChange, () => undefined)
    for (const command of this.last.commands) {
      this.propose(replica, command, (reason) => {
        if (command.kind === 'operator-add') scheduler.rejected(command, clock.peek(), reason)
      })
    }
    const { view } = machine
    const isGroupBusy = isGroupChanging(view, cluster.replicas)
    for (const command of endedTasks(
      machine.tasks(),
      view,
      machine.operators(),
      now,
      isGroupBusy,
    )) {
      this.propose(replica, command, () => undefined)
    }
    this.leaderBalancer.tick(machine, observations, nowMs)
    const untilMs = monotonic.monotonicMs() + PLANNING_MS
    while (scheduler.plan() && monotonic.monotonicMs() < untilMs);
  }

  /** Runs a round early if a task has begun, or an operator has left room for another. */
  followUp(replica: PlacementReplica, running: readonly Operator[]): void {
    const { appliedIndex: index, machine } = replica
    // A new placement leader has no status reports before its first regular round.
    if (this.last === undefined || index === this.followed.index || this.inFlight > 0) return
    const { perNode, perShard } = FOLLOW_UP_MS
    const pauseMs = perNode * this.options.reports.nodes.size + perShard * machine.view.shards.size
    if (this.options.monotonic.monotonicMs() < this.lastMs + pauseMs) return
    const tasks = machine.tasks().filter(({ state }) => state === 'running')
    const operators = running.map((operator) => `${operator.id} ${isCopying(operator)}`)
    const work = [...tasks.map(({ id }) => id), ...operators].join()
    const hasChanged = work !== this.followed.work
    this.followed = { index, work }
    if (hasChanged) this.tick(replica, true)
  }

  /** A string that changes whenever the scheduler's inputs may have changed. */
  private fingerprintOf(
    { appliedIndex }: PlacementReplica,
    { nodes, broken }: Observations,
  ): string {
    const reported = [...nodes].map(
      ([node, { disk, shouldNotLead, isDistant, cpuLoad }]) =>
        `${node} ${disk} ${shouldNotLead} ${isDistant} ${isShortOfCpu(cpuLoad)}`,
    )
    return [appliedIndex, this.versionOfShards, ...reported, 'broken', ...broken].join()
  }

  private canSkip(fingerprint: string, nowMs: number): boolean {
    const { last, scheduler, leaderBalancer } = this
    // Work that the failure-domain rule blocks can proceed only after the fingerprint has changed.
    const isDone =
      last?.commands.length === 0 &&
      !last.isPartial &&
      last.waiting.every(({ code }) => code === 'SHARED_DOMAIN')
    const isBalanced = scheduler.isBalanced && leaderBalancer.isBalanced
    if (
      isDone &&
      isBalanced &&
      fingerprint === this.lastFingerprint &&
      nowMs - this.lastMs < IDLE_INTERVAL_MS
    )
      return true
    this.lastFingerprint = fingerprint
    this.lastMs = nowMs
    return false
  }

  private propose(
    replica: PlacementReplica,
    command: Parameters<PlacementReplica['propose']>[0],
    onRejected: (reason: string) => void,
  ): void {
    this.inFlight++
    void replica.propose(command).then((reply) => {
      this.inFlight--
      if (reply?.kind === 'error') onRejected(reply.message)
    })
  }

  private shardReports(): ReadonlyMap<ShardId, ShardReport> {
    const { reports } = this.options
    const version = reports.version()
    if (version === this.versionOfShards) return this.shards
    const shards = new Map<ShardId, ShardReport>()
    for (const [shard, { leader }] of reports.leaders) {
      const bytes = reports.bytes.get(shard) ?? 0
      const reported = reports.loads.get(shard)
      shards.set(shard, {
        leader,
        isPinned: reported?.pinned === true,
        bytes,
        snapshotBytes: snapshotBytes(reported?.usage ?? []),
        load: reported?.load ?? 0,
        byteMiddle: splitTokenOf(reported?.byteMiddle),
        loadMiddle: splitTokenOf(reported?.loadMiddle),
        crossingCost: reported?.crossingCost ?? 0,
      })
    }
    this.versionOfShards = version
    this.shards = shards
    return shards
  }

  private observations(machine: PlacementMachine): Observations {
    const { reports } = this.options
    const maintenance = machine.maintenance(this.options.clock.peek())
    const nodes = new Map<NodeId, NodeReport>()
    for (const [node, report] of reports.nodes) {
      const { healthFlags } = report
      const disk = healthFlags.diskFull ? 'full' : 'good'
      nodes.set(node, {
        disk,
        shouldNotLead: !isHealthy(healthFlags),
        isDistant: healthFlags.slow === 'distance' && isHealthy(healthFlags, 'distance'),
        freeBytes: freeBytesOf(report),
        cpuLoad: report.cpuLoad,
      })
    }
    const alarms = [...reports.nodes].map(([node, reported]) => [node, reported.alarms] as const)
    const broken = brokenReplicas(machine.view, alarms)
    const withoutRoom = replicasWithoutRoom(machine.view, alarms)
    return { shards: this.shardReports(), nodes, broken, withoutRoom, maintenance }
  }
}

/** Reports encode "no split point" as 0. */
function splitTokenOf(at: number | undefined): Token | undefined {
  return at === undefined || at === 0 ? undefined : token(at)
}
