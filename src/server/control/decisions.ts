/**
 * Lets placement decide, once a second, which replicas move and which shards split
 * (docs/design/06-placement.md "Who decides"). What nodes and shard leaders have reported is put
 * together for it here. What it decides is proposed, and checked once more when it is applied.
 */
import type { Clock } from '../../base/clock.ts'
import type { HybridClock } from '../../base/hybrid-clock.ts'
import { token, type NodeId, type ShardId, type Token } from '../../base/ids.ts'
import type { NodeHeartbeat, ShardReport as WireShardReport } from '../../net/peer/transport.ts'
import { Deciding, type Decision } from '../../placement/decide/deciding.ts'
import {
  brokenReplicas,
  type NodeReport,
  type Observations,
  type ShardReport,
} from '../../placement/decide/observations.ts'
import { endedTasks } from '../../placement/decide/task-work.ts'
import type { PlacementMachine } from '../../placement/machine.ts'
import type { LeaderHint } from '../cluster/leader-table.ts'
import { isWell } from '../multiraft/peer-standings.ts'
import { LeaderSpread, type AskLeader } from './leader-spread.ts'
import type { PlacementReplica } from './placement-replica.ts'

/** How long a plan may be worked on in one tick: other work of the node waits meanwhile. */
const PLANNING_MS = 10
/**
 * How often it is decided while nothing is new and nothing is left to do. Most clusters rest most
 * of the time, and to look at many shards costs much. Only what waits for a time needs it.
 */
const CALM_MS = 10_000

/** What the placement leader has been told. */
export interface Reports {
  /** Rises when something about a shard is told. */
  readonly version: () => number
  readonly nodes: ReadonlyMap<NodeId, NodeHeartbeat>
  readonly leaders: ReadonlyMap<ShardId, LeaderHint>
  /** Size of one replica. */
  readonly bytes: ReadonlyMap<ShardId, number>
  readonly loads: ReadonlyMap<ShardId, ShardLoadReport>
}

/** What a shard's leader says of its load, and where the shard could be divided. */
export type ShardLoadReport = Pick<WireShardReport, 'byteMiddle' | 'load' | 'loadMiddle'>

export interface DecisionsOptions {
  readonly clock: HybridClock
  readonly monotonic: Pick<Clock, 'monotonicMs'>
  readonly reports: Reports
  readonly askLeader: AskLeader
}

export class Decisions {
  private readonly options: DecisionsOptions
  private readonly deciding = new Deciding()
  private readonly spread: LeaderSpread
  private last: Decision | undefined
  /** What the last decision went by, and when it was made. */
  private lastNews = ''
  private lastMs = -Infinity
  /** Put together again only when something new was told: there may be many shards. */
  private shards: ReadonlyMap<ShardId, ShardReport> = new Map()
  private versionOfShards = -1
  /** Proposals whose outcome is not known yet. */
  private underWay = 0

  constructor(options: DecisionsOptions) {
    this.options = options
    this.spread = new LeaderSpread(options.askLeader)
  }

  /** What waits, and why, as of the last decision. */
  get waiting(): Decision['waiting'] {
    return this.last?.waiting ?? []
  }

  /** Call once a second where placement is led. */
  tick(replica: PlacementReplica): void {
    const { machine } = replica
    const { cluster } = machine
    // Decided again before the last decision is applied, everything would be wanted twice.
    if (cluster === undefined || machine.view.shards.size === 0 || this.underWay > 0) return
    const { deciding } = this
    const { clock, monotonic } = this.options
    const now = clock.peek()
    const observations = this.observations(machine)
    const nowMs = monotonic.monotonicMs()
    if (this.isCalm(this.newsOf(replica, observations), nowMs)) return
    this.last = deciding.decide({
      view: machine.view,
      replicas: cluster.replicas,
      operators: machine.operators(),
      observations,
      tasks: machine.tasks(),
      now,
    })
    for (const command of this.last.commands) {
      this.propose(replica, command, (why) => {
        if (command.kind === 'operator-add') deciding.refused(command, clock.peek(), why)
      })
    }
    for (const command of endedTasks(machine.tasks(), machine.view, machine.operators(), now)) {
      this.propose(replica, command, () => undefined)
    }
    this.spread.tick(machine, observations, nowMs)
    const untilMs = monotonic.monotonicMs() + PLANNING_MS
    while (deciding.plan() && monotonic.monotonicMs() < untilMs);
  }

  /** Another text when there may be something to decide. */
  private newsOf({ appliedIndex }: PlacementReplica, { nodes, broken }: Observations): string {
    const told = [...nodes].map(([node, report]) => `${node} ${Object.values(report).join(' ')}`)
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
    for (const [node, { standing, processors }] of reports.nodes) {
      const disk = standing.diskFull ? 'full' : 'good'
      nodes.set(node, { disk, reluctant: !isWell(standing), processors })
    }
    const alarms = [...reports.nodes].map(([node, told]) => [node, told.alarms] as const)
    const broken = brokenReplicas(machine.view, alarms)
    return { shards: this.shardReports(), nodes, broken, maintenance }
  }
}

/** 0 = there is none. */
function middleOf(at: number | undefined): Token | undefined {
  return at === undefined || at === 0 ? undefined : token(at)
}
