/**
 * Schedules replica consistency checks and turns the differences that they find into alarms.
 *
 * Each shard is due once per period, at an offset derived from its id, so that checks are spread
 * over the period. The node that leads the shard at that time runs the check, one shard after
 * another. An administrator can request a check at any time. A new leader resumes the check that
 * its predecessor was running, under the same id.
 *
 * A difference raises an alarm until a later check finds none. Placement replaces a replica that an
 * alarm names, and the shard is then checked again. Alarms follow the leader: a node that has lost
 * leadership asks the new leader to run a check, and then clears its own alarm.
 */
import type { NodeId, ShardId } from '../../../base/ids.ts'
import { sleep } from '../../../base/sleep.ts'
import type {
  CheckProgress,
  CheckReport,
  CheckRequest,
  DigestResponse,
  ReplicaAlarm,
  ReplicaDifference,
} from '../../../net/peer/check-codec.ts'
import { replicaOn } from '../../../shard/descriptor.ts'
import type { DigestRequest } from '../../../shard/range-digest.ts'
import type { ShardSettings } from '../../common/cluster/shard-settings.ts'
import type { NodeContext } from '../../common/context/node-context.ts'
import type { KvReplica } from '../replica/kv-replica.ts'
import { CheckProgressTable } from './check-progress.ts'
import type { RangeDigests } from './range-digests.ts'
import { ShardCheck, type ShardCheckOptions } from './shard-check.ts'

/** Interval between polls of a check that runs on another node, in milliseconds. */
const POLL_INTERVAL_MS = 5_000
/** Interval between searches for due shards, in microseconds of cluster time. */
const SCHEDULE_INTERVAL_MICROS = 10_000_000
/** The fractional parts of multiples of the golden ratio are spread evenly over [0, 1). */
const GOLDEN_RATIO = 0.618_033_988_749_895

export interface ReplicaChecksOptions extends NodeContext {
  /** Cluster time in microseconds. */
  readonly now: () => number
  /** Interval between checks of one shard, in milliseconds; 0 = only on request. */
  readonly everyMs: number
  readonly settings: () => ShardSettings
  readonly digests: RangeDigests
  readonly replicas: () => Iterable<KvReplica>
  readonly replicaOf: (shard: ShardId) => KvReplica | undefined
  readonly leaderOf: (shard: ShardId) => NodeId | undefined
  readonly alarm: (message: string, fields: Record<string, unknown>) => void
}

export class ReplicaChecks {
  private readonly options: ReplicaChecksOptions
  /** The latest check that this node ran for each shard. */
  private readonly checks = new Map<ShardId, ShardCheck>()
  /** The latest completed check of each shard for which it found differences. */
  private readonly failedChecks = new Map<ShardId, ShardCheck>()
  /** Shards that are due for a check. */
  private readonly due = new Set<ShardId>()
  private readonly progress: CheckProgressTable
  private lastScheduledAt: number | undefined
  private lastId = 0
  private isChecking = false
  private isHandingOver = false

  constructor(options: ReplicaChecksOptions) {
    this.options = options
    this.progress = new CheckProgressTable(options.clock)
  }

  /** Call once a second. */
  tick(): void {
    for (const shard of this.progress.unfinished()) this.runningCheck(shard)
    for (const [shard, { replica, isRunning }] of this.checks) {
      // It would keep a closed replica in memory.
      if (!isRunning && this.options.replicaOf(shard) !== replica) this.checks.delete(shard)
    }
    this.findDue()
    for (const [shard, check] of this.failedChecks) if (this.isOutdated(check)) this.due.add(shard)
    if (!this.isChecking && this.due.size > 0) void this.checkDue()
    if (!this.isHandingOver && this.failedChecks.size > 0) void this.handOver()
  }

  /** Starts a check (id 0), reports on an existing one, or records a leader's progress. */
  startOrPoll({ shard, check: id, progress }: CheckRequest): CheckReport {
    if (progress !== undefined) {
      this.progress.record(progress)
      return progress.report
    }
    const running = this.runningCheck(shard)
    if (running !== undefined && (id === 0 || id === running.id)) return running.report
    if (id !== 0) {
      const ended = this.checks.get(shard)?.report
      const known = [
        this.progress.of(shard)?.report,
        ended?.state === 'running' ? undefined : ended,
      ]
      const report = known.find((candidate) => candidate?.check === id)
      return report ?? abortedReport(shard, id, "the shard's leader does not know the check")
    }
    const replica = this.options.replicaOf(shard)
    if (replica?.serving !== true) return abortedReport(shard, 0, 'the shard leader has changed')
    const check = this.createCheck(replica)
    void this.run(check)
    return check.report
  }

  /** The differences known to this node, for the placement group and administrators. */
  alarms(): ReplicaAlarm[] {
    return [...this.failedChecks.values()].flatMap((check) => {
      return alarmsOf(check.report).filter(
        ({ node }) => node === 0 || this.hasSameReplica(check, node),
      )
    })
  }

  /** Whether `node` still has the replica that was compared. */
  private hasSameReplica({ descriptor }: ShardCheck, node: NodeId): boolean {
    const now = this.options.replicaOf(descriptor.shard)?.descriptor
    return (
      now === undefined || replicaOn(now, node)?.replica === replicaOn(descriptor, node)?.replica
    )
  }

  /** Whether a diverged replica has been replaced since the check. */
  private isOutdated(check: ShardCheck): boolean {
    return check.report.differences.some(({ nodes }) => {
      return nodes.some((node) => !this.hasSameReplica(check, node))
    })
  }

  /** Marks the locally led shards whose scheduled time has passed since the last call. */
  private findDue(): void {
    const { everyMs, replicas, now } = this.options
    const before = this.lastScheduledAt
    const current = now()
    if (before !== undefined && current - before < SCHEDULE_INTERVAL_MICROS) return
    this.lastScheduledAt = current
    if (everyMs === 0 || before === undefined) return
    const periodOf = (shard: ShardId, at: number): number =>
      Math.floor(at / 1000 / everyMs + shard * GOLDEN_RATIO)
    for (const { shard, serving } of replicas()) {
      if (serving && periodOf(shard, current) > periodOf(shard, before)) this.due.add(shard)
    }
  }

  private async checkDue(): Promise<void> {
    this.isChecking = true
    for (const shard of this.due) {
      this.due.delete(shard)
      const replica = this.options.replicaOf(shard)
      if (replica?.serving === true && this.runningCheck(shard) === undefined)
        await this.run(this.createCheck(replica))
    }
    this.isChecking = false
  }

  /** The check that this node runs on the shard. Resumes an interrupted one if this node leads. */
  private runningCheck(shard: ShardId): ShardCheck | undefined {
    const existing = this.checks.get(shard)
    if (existing?.isRunning === true) return existing
    const progress = this.progress.of(shard)
    const replica = this.options.replicaOf(shard)
    if (progress?.report.state !== 'running' || replica?.serving !== true) return undefined
    // A deposed leader may not know yet that its successor is running the check.
    if (progress.term > replica.raft.term) return undefined
    const check = this.createCheck(replica, progress)
    void this.run(check)
    return check
  }

  private createCheck(replica: KvReplica, resumed?: CheckProgress): ShardCheck {
    const { clock, replicaOf } = this.options
    const { shard } = replica
    this.lastId = Math.max(this.lastId + 1, clock.wallMicros(), resumed?.report.check ?? 0)
    const options: ShardCheckOptions = {
      ...this.options,
      digest: (node, request) => this.digest(node, request),
      isLeader: (candidate) => candidate.serving && replicaOf(shard) === candidate,
      onProgress: (progress, nodes) => this.publish(progress, nodes),
      onDifference: (difference) => {
        const { nodes, keyspace } = difference
        this.options.alarm(describeDifference(shard, difference, 0), { shard, nodes, keyspace })
      },
    }
    const check = new ShardCheck(resumed?.report.check ?? this.lastId, replica, options)
    if (resumed !== undefined) check.resumeFrom(resumed)
    this.checks.set(shard, check)
    return check
  }

  private async run(check: ShardCheck): Promise<void> {
    try {
      await check.run()
    } catch (error) {
      this.options.fatal(error)
    }
    const { report } = check
    if (report.state !== 'done') return
    if (report.differences.length > 0) this.failedChecks.set(report.shard, check)
    else this.failedChecks.delete(report.shard)
  }

  private publish(progress: CheckProgress, nodes: readonly NodeId[]): void {
    const { self, transport } = this.options
    const { shard, check } = progress.report
    this.progress.record(progress)
    for (const node of nodes) {
      // A voter that misses this would resume from an earlier range.
      if (node !== self)
        transport.call(node, 'checkReplicas', { shard, check, progress }).catch(() => undefined)
    }
  }

  private async digest(node: NodeId, request: DigestRequest): Promise<DigestResponse> {
    const { self, digests, transport } = this.options
    return node === self ? digests.poll(request) : transport.call(node, 'digest', request)
  }

  /** For each shard with an alarm that another node now leads, asks that node to run a check. */
  private async handOver(): Promise<void> {
    this.isHandingOver = true
    for (const shard of this.failedChecks.keys()) {
      const leader = this.options.leaderOf(shard)
      if (leader === undefined || leader === this.options.self) continue
      if (await this.isCheckedBy(leader, shard)) this.failedChecks.delete(shard)
    }
    this.isHandingOver = false
  }

  private async isCheckedBy(leader: NodeId, shard: ShardId): Promise<boolean> {
    const { transport, scheduler } = this.options
    try {
      for (let check = 0; ;) {
        const report = await transport.call(leader, 'checkReplicas', { shard, check })
        if (report.state === 'done') return true
        await sleep(scheduler, POLL_INTERVAL_MS)
        if (report.state === 'given-up') return false
        check = report.check
      }
    } catch {
      // The leader is unreachable. The next tick retries, possibly with another leader.
      return false
    }
  }
}

function abortedReport(shard: ShardId, check: number, reason: string): CheckReport {
  const counts = { ranges: 0, versions: 0, bytes: 0 }
  return { shard, check, state: 'given-up', reason, ...counts, replicas: [], differences: [] }
}

/** One alarm per diverged replica, plus one for all ranges without a majority. */
function alarmsOf({ shard, differences }: CheckReport): ReplicaAlarm[] {
  const alarms: ReplicaAlarm[] = []
  for (const node of new Set(differences.flatMap(({ nodes }) => nodes))) {
    const [first, ...others] = differences.filter(({ nodes }) => nodes.includes(node))
    alarms.push({
      shard,
      node,
      text: describeDifference(shard, { ...first!, nodes: [node] }, others.length),
    })
  }
  const [first, ...others] = differences.filter(({ nodes }) => nodes.length === 0)
  if (first !== undefined)
    alarms.push({ shard, node: 0, text: describeDifference(shard, first, others.length) })
  return alarms
}

/**
 * Names no keys, because logs and the cluster's status reach users who may not read them.
 * @param others the number of additional ranges that differ in the same way
 */
function describeDifference(shard: ShardId, difference: ReplicaDifference, others: number): string {
  const { nodes, keyspace } = difference
  const more = others === 0 ? '' : ` and in ${others} more ${others === 1 ? 'range' : 'ranges'}`
  const where = `in a range of keyspace ${keyspace}${more}`
  return nodes.length === 0
    ? `the replicas of shard ${shard} differ ${where}, and no majority agrees on the data`
    : `the replica of shard ${shard} on node ${nodes.join(' and ')} differs from the others ${where}`
}
