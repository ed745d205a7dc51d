/**
 * Sends a status report to the placement leader once a second, like TiKV's store heartbeat to PD. A
 * report shows that this node is alive, and carries the state of the shards that have changed since
 * the last one. After a failed report or a leader change, the next report covers all shards.
 *
 * An unanswered report does not delay the next one, because the RPC timeout is as long as the
 * silence that makes a node suspect.
 */
import type { Timer } from '../../../base/clock.ts'
import type { NodeId, ShardId } from '../../../base/ids.ts'
import { nextTurn } from '../../../base/sleep.ts'
import { SHARDS_PER_SLICE } from '../../../base/sliced.ts'
import { SuspendDetector } from '../../../base/suspend-detector.ts'
import {
  RejectedByPeer,
  type StatusReportResponse,
  type StatusReport,
  type NodeRejection,
  type ShardReport,
} from '../../../net/peer/transport.ts'
import type { NodeContext } from '../../common/context/node-context.ts'
import type { KvReplica } from '../../store/replica/kv-replica.ts'
import type { ShardLoads } from './shard-loads.ts'
import type { ShardSizes } from '../../store/maintenance/shard-sizes.ts'

const INTERVAL_MS = 1000
/** The shorter interval, used while no placement leader is known or an urgent update is pending. */
const SHORT_INTERVAL_MS = 200
/**
 * A node that last reported more shards than this reports none until it has found the placement
 * leader. Building a full report for every guess would take CPU time that elections need just then.
 */
const SHARDS_PER_GUESS_MAX = 256

const NO_USAGE = { usage: [], changesAt: Infinity }

export interface StatusReporterOptions extends Pick<
  NodeContext,
  'self' | 'clock' | 'scheduler' | 'transport'
> {
  /** The next node to try in the search for the placement leader; undefined if none is known. */
  readonly nextCandidate: () => NodeId | undefined
  /** The placement leader according to the local placement replica. */
  readonly knownLeader: () => NodeId | undefined
  /** Handles a report whose target is this node itself. */
  readonly handleLocally: (report: StatusReport) => StatusReportResponse
  readonly replicas: () => Iterable<KvReplica>
  /** The replicas that may have changed since the last call. */
  readonly changedReplicas: () => Iterable<KvReplica>
  /** Cluster time in microseconds, which decides whether values have expired. */
  readonly now: () => number
  readonly replicaOf: (shard: ShardId) => KvReplica | undefined
  /**
   * Whether the cluster has its first shards. Until then, placement is waiting for status reports.
   */
  readonly isBootstrapped: () => boolean
  readonly sizes: Pick<
    ShardSizes,
    'enqueue' | 'measureNext' | 'takeChanged' | 'bytesOf' | 'splitTokenOf'
  >
  readonly loads: Pick<ShardLoads, 'busy' | 'measure'>
  /** The node-level part of a status report. */
  readonly describe: () => Omit<StatusReport, 'shards' | 'full'>
  /** Called with the placement leader's response. */
  readonly onResponse: (response: StatusReportResponse, roundTripMs: number) => void
  /**
   * Called with the reason why the cluster rejects this node, or with undefined if it accepts it.
   */
  readonly onVerdict: (rejection: NodeRejection | undefined) => void
}

/** The destination of one report. */
interface ReportRoute {
  readonly target: NodeId
  /** Equals `target` if the local placement replica named it as the leader. */
  readonly trusted: NodeId | undefined
  /** The presumed leader does not respond, so this report only asks another node for the leader. */
  readonly isProbe: boolean
}

export class StatusReporter {
  private readonly options: StatusReporterOptions
  private timer: Timer | undefined
  /** Monotonic time at which the next report is due. */
  private dueMs = 0
  /** Whether the next report must be sent after the short interval. */
  private isUrgent = false
  private closed = false
  private leader: NodeId | 0 = 0
  private confirmedLeaderId: NodeId | 0 = 0
  /**
   * A node that the local placement replica considers the leader, but that did not respond as one.
   * A replica that was removed from the group during a partition never learns of later leaders.
   */
  private disproved: NodeId | undefined
  private needsFullReport = true
  /**
   * Sequence numbers of the latest report that was sent, that completed, and that a leader
   * accepted.
   */
  private sent = 0
  private completed = 0
  private accepted = 0
  /** Nodes to which a report with shards is in flight. */
  private readonly inFlight = new Set<NodeId>()
  private readonly suspends: SuspendDetector
  /** A summary of the last report on each shard, used to send only changes. */
  private readonly reported = new Map<ShardId, string>()
  /** For each shard, when TTL expiry next changes its usage. This happens on idle shards too. */
  private readonly expiries = new Map<ShardId, number>()

  constructor(options: StatusReporterOptions) {
    this.options = options
    this.suspends = new SuspendDetector(options.clock)
  }

  start(): void {
    void this.sendReport()
  }

  /** The placement leader according to the last response. */
  get placementLeader(): NodeId | undefined {
    return this.leader === 0 ? undefined : this.leader
  }

  /**
   * The placement leader, if it has confirmed its leadership itself. Only this may be passed on to
   * other nodes: second-hand hints could form a redirect loop.
   */
  get confirmedLeader(): NodeId | undefined {
    return this.confirmedLeaderId === 0 ? undefined : this.confirmedLeaderId
  }

  close(): void {
    this.closed = true
    this.timer?.cancel()
  }

  /**
   * Sends the next report early, because placement and its clients are waiting for a local change.
   */
  expedite(): void {
    if (this.isUrgent || this.closed) return
    this.isUrgent = true
    const isDueLater = this.dueMs > this.options.clock.monotonicMs() + SHORT_INTERVAL_MS
    if (this.timer !== undefined && isDueLater && this.completed === this.sent)
      this.schedule(SHORT_INTERVAL_MS)
  }

  private schedule(delayMs: number): void {
    const { clock, scheduler } = this.options
    this.timer?.cancel()
    this.dueMs = clock.monotonicMs() + delayMs
    this.timer = scheduler.after(delayMs, () => void this.sendReport())
  }

  private async sendReport(): Promise<void> {
    const { options } = this
    const sequence = ++this.sent
    const { target, trusted, isProbe } = this.nextTarget()
    const isGuess = trusted === undefined && this.confirmedLeaderId === 0
    const omitsShards = isGuess && this.reported.size > SHARDS_PER_GUESS_MAX
    // Changes must arrive in order, so a report that could overtake another one carries none.
    const hasShards = !omitsShards && !isProbe && !this.inFlight.has(target)
    const full = this.needsFullReport && hasShards
    const due = hasShards ? this.dueReplicas() : []
    const shards = this.shardReports(due.slice(0, SHARDS_PER_SLICE), full)
    void options.sizes.measureNext()
    if (hasShards) {
      this.needsFullReport = this.isUrgent = false
      this.inFlight.add(target)
    }
    this.schedule(INTERVAL_MS)
    for (let from = SHARDS_PER_SLICE; from < due.length; from += SHARDS_PER_SLICE) {
      await nextTurn(options.scheduler)
      if (this.closed) return
      // A replica may have been removed or replaced since the last turn.
      const slice = due.slice(from, from + SHARDS_PER_SLICE)
      const current = slice.flatMap(({ shard }) => options.replicaOf(shard) ?? [])
      shards.push(...this.shardReports(current, full))
    }
    const report: StatusReport = { ...options.describe(), shards, full }
    const sentAtMs = this.elapsedMs()
    let response: StatusReportResponse | undefined
    try {
      response =
        target === options.self
          ? options.handleLocally(report)
          : await options.transport.call(target, 'statusReport', report)
    } catch (error) {
      // The reason omits the node id, because all nodes of a foreign cluster give the same one.
      if (error instanceof RejectedByPeer) {
        const { message: reason, isRevoked } = error
        const message = isRevoked ? reason : `a peer rejected the connection: ${reason}`
        options.onVerdict({ error: 'UNAUTHENTICATED', message })
      }
    }
    if (this.closed) return
    if (hasShards) this.inFlight.delete(target)
    if (response?.notLeader !== false) this.needsFullReport ||= hasShards
    else if (!this.inFlight.has(target)) this.needsFullReport ||= response.wantFull
    // Only the latest completed report updates the leader.
    if (sequence > this.completed) {
      this.completed = sequence
      this.updateLeader({ target, trusted, isProbe }, response)
    }
    if (response?.notLeader === false && sequence > this.accepted) {
      this.accepted = sequence
      options.onVerdict(response.rejection)
      options.onResponse(response, this.elapsedMs() - sentAtMs)
    }
    const needsShortInterval =
      this.confirmedLeaderId === 0 ||
      this.needsFullReport ||
      this.isUrgent ||
      !options.isBootstrapped()
    if (sequence === this.sent) this.schedule(needsShortInterval ? SHORT_INTERVAL_MS : INTERVAL_MS)
  }

  /**
   * While reports get no response, every second one probes another node, which may know of a newer
   * leader.
   */
  private nextTarget(): ReportRoute {
    const { knownLeader, nextCandidate, self } = this.options
    const known = knownLeader()
    if (known !== this.disproved) this.disproved = undefined
    const trusted = this.disproved === undefined ? known : undefined
    const target = trusted ?? this.placementLeader ?? nextCandidate() ?? self
    const overdue = this.sent - 1 - this.completed
    let other = overdue > 0 && overdue % 2 === 0 && this.inFlight.has(target) && nextCandidate()
    if (other === target) other = nextCandidate()
    return other === false || other === undefined || other === target
      ? { target, trusted, isProbe: false }
      : { target: other, trusted: undefined, isProbe: true }
  }

  /** @param response undefined if the call failed */
  private updateLeader(
    { target, trusted, isProbe }: ReportRoute,
    response: StatusReportResponse | undefined,
  ): void {
    if (response?.notLeader === false) {
      this.leader = this.confirmedLeaderId = target
      return
    }
    if (isProbe && response === undefined) return
    this.disproved ??= trusted
    this.leader = response?.leader ?? 0
    this.confirmedLeaderId = 0
  }

  /** A monotonic clock that includes suspends: a response may have been buffered during one. */
  private elapsedMs(): number {
    return this.options.clock.monotonicMs() + this.suspends.missedMs
  }

  /** The replicas that may have changed, or all of them if a full report is due. */
  private dueReplicas(): KvReplica[] {
    const { replicas, replicaOf, changedReplicas, sizes, loads, now } = this.options
    const changed = changedReplicas()
    if (this.needsFullReport) this.reported.clear()
    const resized = sizes.takeChanged()
    const active = new Set(this.needsFullReport ? replicas() : changed)
    // A shard that had load is measured again, because its load may have stopped.
    for (const shard of loads.busy) {
      const replica = replicaOf(shard)
      if (replica !== undefined) active.add(replica)
    }
    for (const replica of active) if (replica.serving) sizes.enqueue(replica)
    return [...new Set([...active, ...resized, ...this.takeExpired(now())])]
  }

  /** Builds the reports on these replicas. Unless `full`, it omits those that are unchanged. */
  private shardReports(replicas: readonly KvReplica[], full: boolean): ShardReport[] {
    const { sizes, loads } = this.options
    const now = this.options.now()
    const shards: ShardReport[] = []
    for (const replica of replicas) {
      const { shard, descriptor, raft } = replica
      const { serving: leading, isLeaderPinned: pinned } = replica
      const { config, range } = descriptor.epoch
      const approximateBytes = leading ? sizes.bytesOf(shard) : 0
      const byteMiddle = leading ? sizes.splitTokenOf(shard) : 0
      const { load, loadMiddle, crossingCost } = loads.measure(replica)
      const { usage, changesAt } = leading ? replica.machine.liveUsage(now) : NO_USAGE
      if (changesAt < Infinity) this.expiries.set(shard, changesAt)
      const counts = usage.map(({ keyspace, keys, bytes, historyBytes, receiptBytes }) =>
        [keyspace, keys, bytes, historyBytes, receiptBytes].join('/'),
      )
      const size = `${approximateBytes} ${byteMiddle} ${load} ${loadMiddle} ${crossingCost}`
      const summary = `${leading} ${pinned} ${raft.term} ${config}.${range} ${size} ${counts.join(' ')}`
      if (!full && this.reported.get(shard) === summary) continue
      this.reported.set(shard, summary)
      shards.push({
        shard,
        leading,
        term: raft.term,
        approximateBytes,
        byteMiddle,
        load,
        loadMiddle,
        crossingCost,
        pinned,
        electionCause: leading ? raft.lastElection.cause : '',
        usage,
      })
    }
    return shards
  }

  private takeExpired(now: number): KvReplica[] {
    const replicas: KvReplica[] = []
    for (const [shard, at] of this.expiries) {
      if (at > now) continue
      this.expiries.delete(shard)
      const replica = this.options.replicaOf(shard)
      if (replica !== undefined) replicas.push(replica)
    }
    return replicas
  }
}
