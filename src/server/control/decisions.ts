/**
 * Runs the placement scheduler once a second on the placement leader. It assembles the scheduler's
 * observations from the status reports, and proposes the resulting commands, which the state
 * machine validates again when it applies them.
 */
import type { Clock } from '../../base/clock.ts'
import type { HybridClock } from '../../base/hybrid-clock.ts'
import { token, type NodeId, type ShardId, type Token } from '../../base/ids.ts'
import type { StatusReport, ShardReport as WireShardReport } from '../../net/peer/transport.ts'
import { PlacementScheduler, type ScheduleResult } from '../../placement/decide/deciding.ts'
import {
  brokenReplicas,
  type NodeReport,
  type Observations,
  type ShardReport,
} from '../../placement/decide/observations.ts'
import { endedTasks } from '../../placement/decide/task-work.ts'
import type { PlacementMachine } from '../../placement/machine.ts'
import type { LeaderHint } from '../cluster/leader-table.ts'
import { isWell } from '../peers/peer-standings.ts'
import { LeaderSpread, type AskLeader } from './leader-spread.ts'
import type { PlacementReplica } from './placement-replica.ts'

/** Time budget for rebalance planning per tick. Planning blocks the event loop. */
const PLANNING_MS = 10
/**
 * Scheduling interval while the inputs are unchanged and no work is pending. Most clusters are idle
 * most of the time, and scanning many shards is expensive. Only time-based conditions need these
 * rounds.
 */
const CALM_MS = 10_000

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

/** A shard leader's report of its load and its candidate split points. */
export type ShardLoadReport = Pick<WireShardReport, 'byteMiddle' | 'load' | 'loadMiddle'>

export interface DecisionsOptions {
  readonly clock: HybridClock
  readonly monotonic: Pick<Clock, 'monotonicMs'>
  readonly reports: Reports
  readonly askLeader: AskLeader
}

export class Decisions {
  private readonly options: DecisionsOptions
  private readonly deciding = new PlacementScheduler()
  private readonly spread: LeaderSpread
  private last: ScheduleResult | undefined
  /** Fingerprint of the last round's inputs, and its monotonic time. */
  private lastNews = ''
  private lastMs = -Infinity
  /** Cached, and rebuilt only after a new shard report, because there may be many shards. */
  private shards: ReadonlyMap<ShardId, ShardReport> = new Map()
  private versionOfShards = -1
  /** Number of proposals whose outcome is not known yet. */
  private underWay = 0

  constructor(options: DecisionsOptions) {
    this.options = options
    this.spread = new LeaderSpread(options.askLeader)
  }

  /** The work that was blocked in the last round, with the reasons. */
  get waiting(): ScheduleResult['waiting'] {
    return this.last?.waiting ?? []
  }

  /** Call once a second on the placement leader. */
  tick(replica: PlacementReplica): void {
    const { machine } = replica
    const { cluster } = machine
    // Scheduling again before the last round's proposals are applied would propose everything
    // twice.
    if (cluster === undefined || machine.view.shards.size === 0 || this.underWay > 0) return
    const { deciding } = this
    const { clock, monotonic } = this.options
    const now = clock.peek()
    const observations = this.observations(machine)
    const nowMs = monotonic.monotonicMs()
    if (this.isCalm(this.newsOf(replica, observations), nowMs)) return
    this.last = deciding.schedule({
      view: machine.view,
      replicas: cluster.replicas,
      operators: machine.operators(),
      observations,
      tasks: machine.tasks(),
      now,
    })
    for (const command of this.last.commands) {
      this.propose(replica, command, (why) => {
        if (command.kind === 'operator-add') deciding.rejected(command, clock.peek(), why)
      })
    }
    for (const command of endedTasks(machine.tasks(), machine.view, machine.operators(), now)) {
      this.propose(replica, command, () => undefined)
    }
    this.spread.tick(machine, observations, nowMs)
    const untilMs = monotonic.monotonicMs() + PLANNING_MS
    while (deciding.plan() && monotonic.monotonicMs() < untilMs);
  }

  /** A string that changes whenever the scheduler's inputs may have changed. */
  private newsOf({ appliedIndex }: PlacementReplica, { nodes, broken }: Observations): string {
    const told = [...nodes].map(([node, { disk, shouldNotLead }]) => `${node} ${disk} ${shouldNotLead}`)
    return [appliedIndex, this.versionOfShards, ...told, 'broken', ...broken].join()
  }

  private isCalm(news: string, nowMs: number): boolean {
    const { last, deciding, spread } = this
    const isDone = last?.commands.length === 0 && last.waiting.length === 0
    const isEven = deciding.isBalanced && spread.isEven
    if (isDone && isEven && news === this.lastNews && nowMs - this.lastMs < CALM_MS) return true
    this.lastNews = news
    this.lastMs = nowMs
    return false
  }

  private propose(
    replica: PlacementReplica,
    command: Parameters<PlacementReplica['propose']>[0],
    refused: (why: string) => void,
  ): void {
    this.underWay++
    void replica.propose(command).then((reply) => {
      this.underWay--
      if (reply?.kind === 'error') refused(reply.message)
    })
  }

  private shardReports(): ReadonlyMap<ShardId, ShardReport> {
    const { reports } = this.options
    const version = reports.version()
    if (version === this.versionOfShards) return this.shards
    const shards = new Map<ShardId, ShardReport>()
    for (const [shard, { leader }] of reports.leaders) {
      const bytes = reports.bytes.get(shard) ?? 0
      const told = reports.loads.get(shard)
      shards.set(shard, {
        leader,
        bytes,
        load: told?.load ?? 0,
        byteMiddle: middleOf(told?.byteMiddle),
        loadMiddle: middleOf(told?.loadMiddle),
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
    for (const [node, { healthFlags }] of reports.nodes) {
      const disk = healthFlags.diskFull ? 'full' : 'good'
      nodes.set(node, { disk, shouldNotLead: !isWell(healthFlags) })
    }
    const alarms = [...reports.nodes].map(([node, told]) => [node, told.alarms] as const)
    const broken = brokenReplicas(machine.view, alarms)
    return { shards: this.shardReports(), nodes, broken, maintenance }
  }
}

/** Reports encode "no split point" as 0. */
function middleOf(at: number | undefined): Token | undefined {
  return at === undefined || at === 0 ? undefined : token(at)
}
