/**
 * The control loop of the placement leader. It bootstraps the cluster, receives the nodes' status
 * reports, runs the failure detector, the scheduler and the reconcilers, and publishes leader
 * hints. Every decision goes through the Raft log. What it learns from status reports (timers,
 * sizes, loads, leader hints) is soft state, which each new leader rebuilds.
 */
import type { Clock } from '../../base/clock.ts'
import {
  nodeId,
  PLACEMENT_SHARD,
  type KeyspaceId,
  type NodeId,
  type ShardId,
} from '../../base/ids.ts'
import type {
  ClusterReports,
  StatusReportResponse,
  StatusReport,
  NodeRejection,
} from '../../net/peer/transport.ts'
import { isRegistered, type RegisterNode } from '../../placement/commands/apply-nodes.ts'
import { rangeProblem, type Release } from '../../base/release.ts'
import type { SuspendDetector } from '../../base/suspend-detector.ts'
import { PROTOCOL, protocolProblem } from '../../base/version.ts'
import { AddressClaims } from '../../placement/scheduler/address-claims.ts'
import { CopyHistory } from '../../placement/scheduler/copy-progress.ts'
import { commandProblem } from '../../placement/commands/command-check.ts'
import { fullBytesOf } from '../../placement/state/keyspaces.ts'
import type { Waiting } from '../../placement/scheduler/waiting.ts'
import { DEFAULT_LIVENESS, LivenessTracker } from '../../placement/scheduler/liveness-tracker.ts'
import {
  clampedReport,
  storedBytes,
  usesNothing,
  type ReportedUse,
} from '../../shard/state/usage.ts'
import type { LeaderHint } from '../common/cluster/leader-table.ts'
import { SchedulingLoop, type ShardLoadReport } from './scheduling-loop.ts'
import type { Secrets } from '../../security/secrets.ts'
import { AccessReconciler } from './access-reconciler.ts'
import { ClusterBootstrap, type ClusterBootstrapOptions } from './cluster-bootstrap.ts'
import { GroupReconciler } from './group-reconciler.ts'
import { GrowthMeter } from './growth-meter.ts'
import { Reachability, type ReachabilityOptions } from './reachability.ts'
import { RejectedNodes } from './rejected-nodes.ts'
import { ReplaceOperators, type ReplaceOperatorsOptions } from './replace-operators.ts'
import { SplitOperators, type SendSplit } from './split-operators.ts'
import { StepPacing } from './step-pacing.ts'
import type { Operator } from '../../placement/state/operator.ts'
import { isRemovable } from '../../placement/state/protected-timestamps.ts'
import type { PlacementReplica } from '../store/placement/placement-replica.ts'
import { IdCutoff, isMigrating, Migration } from '../../migrations/cluster.ts'
import { VersionReconciler } from './version-reconciler.ts'

const TICK_MS = 1_000
/** A tick that is late by more than this indicates that the leader's own process was paused. */
const STALL_MS_MIN = 500

interface ShardUsage {
  readonly term: number
  readonly usage: readonly ReportedUse[]
}

/** The placement leader's response to a status report. */
export type PlacementVerdict = Pick<
  StatusReportResponse,
  'notLeader' | 'leader' | 'wantFull' | 'rejection'
>

export interface PlacementControllerOptions
  extends
    Omit<ReachabilityOptions, 'clock'>,
    Omit<ClusterBootstrapOptions, 'mayCreateShards' | 'isRaisingVersion'> {
  /** The current replica. Installing a snapshot replaces the object. */
  readonly replica: () => PlacementReplica
  readonly monotonic: Pick<Clock, 'monotonicMs'>
  readonly suspends: Pick<SuspendDetector, 'lastStepMs'>
  /** Milliseconds without a status report after which a node is declared down. */
  readonly nodeDownAfterMs: number
  readonly release: Release
  /** Undefined = the cluster is insecure. */
  readonly secrets?: Secrets | undefined
  /** Sends a split command to the shard's leader. */
  readonly sendSplit: SendSplit
  /** Sends one step of a membership change to the shard's leader. */
  readonly sendMembershipStep: ReplaceOperatorsOptions['sendStep']
  /** Publishes new leaders to the nodes that watch this node's map. */
  readonly onLeaderHints: (hints: readonly LeaderHint[]) => void
}

export class PlacementController {
  readonly copies = new CopyHistory()
  private readonly options: PlacementControllerOptions
  private liveness: LivenessTracker
  private reachability: Reachability
  private lastTickMs = Infinity
  private addresses = new AddressClaims()
  private term = 0
  /** Nodes from which this leader has received a full shard list. */
  private readonly fullyReported = new Set<NodeId>()
  private readonly reports = new Map<NodeId, StatusReport>()
  private shardReportCount = 0
  private readonly shardBytes = new Map<ShardId, number>()
  private readonly shardLoads = new Map<ShardId, ShardLoadReport>()
  /** Keyspace usage per shard, with the term of the shard leader that reported it. */
  private readonly usage = new Map<ShardId, ShardUsage>()
  private growth: GrowthMeter
  private readonly leaders = new Map<ShardId, LeaderHint>()
  private readonly registering = new Set<NodeId>()
  private bootstrap: ClusterBootstrap
  private isProposingQuota = false
  private readonly groupReconciler: GroupReconciler
  private readonly versions: VersionReconciler
  private migration: Migration
  private readonly idCutoff: IdCutoff
  private readonly access: AccessReconciler
  private pacing: StepPacing
  /** The running operators as of this log index. */
  private running = { index: -1, operators: [] as readonly Operator[] }
  private splits: SplitOperators
  private replacements: ReplaceOperators
  private scheduling: SchedulingLoop
  private readonly rejectedNodes = new RejectedNodes(({ node, address, reason }, isExpected) => {
    const message = `node ${node} at ${address} is rejected by the cluster: ${reason}`
    this.options.log(isExpected ? 'info' : 'warn', message, { peerNode: node, address })
  })

  constructor(options: PlacementControllerOptions) {
    this.options = options
    this.liveness = this.newLiveness()
    this.reachability = this.newReachability()
    this.growth = new GrowthMeter(options.monotonic.monotonicMs())
    this.groupReconciler = new GroupReconciler(options.clock)
    this.versions = new VersionReconciler(options.release)
    this.migration = new Migration(options)
    this.idCutoff = new IdCutoff(options.clock)
    this.access = new AccessReconciler(options.clock, options.secrets)
    this.pacing = new StepPacing(options.clock, options.monotonic)
    this.splits = new SplitOperators(options.clock, this.pacing, options.sendSplit)
    this.replacements = this.newReplacements()
    this.scheduling = this.newScheduling()
    this.bootstrap = this.newBootstrap()
  }

  /** The latest reports of nodes and shard leaders; empty if this replica is not the leader. */
  clusterReports(): ClusterReports {
    const replica = this.options.replica()
    if (!replica.serving) {
      const leader = replica.leaderNode ?? nodeId(0)
      const nothing = { nodes: [], shards: [], refused: [], growth: [] }
      return { notLeader: true, leader, replicasWanted: 0, ...nothing }
    }
    const nowMs = this.options.monotonic.monotonicMs()
    const nodes = [...this.reports.values()].map((report) => {
      const { node, bootCounter, speaks, diskFreeBytes, diskTotalBytes } = report
      const { diskReserveBytes, memoryBytes, memoryLimitBytes } = report
      const { uptimeSeconds, healthFlags, cpuLoad, snapshotRate } = report
      const alarms = [...report.alarms, ...this.reachability.alarmsOf(node)]
      return {
        node,
        bootCounter,
        speaks,
        uptimeSeconds,
        healthFlags,
        alarms,
        diskFreeBytes,
        diskTotalBytes,
        diskReserveBytes,
        memoryBytes,
        memoryLimitBytes,
        cpuLoad,
        snapshotRate,
      }
    })
    const causesOf = this.scheduling.causes(replica.machine)
    const shards = [...this.usage].map(([shard, { usage }]) => {
      // A shard that is small or not measured yet has at least the bytes of its versions.
      const measured = this.shardBytes.get(shard)
      const approximateBytes =
        measured ?? usage.reduce((sum, use) => sum + storedBytes(clampedReport(use)), 0)
      return { shard, approximateBytes, usage, ...causesOf(shard) }
    })
    const rejectedNodes = this.rejectedNodes.list(nowMs)
    const replicasWanted = replica.machine.cluster?.replicas ?? 0
    const growth = this.growth.growth(nowMs)
    return {
      notLeader: false,
      leader: nodeId(0),
      nodes,
      shards,
      refused: rejectedNodes,
      replicasWanted,
      growth,
    }
  }

  leaderHints(): readonly LeaderHint[] {
    return [...this.leaders.values()]
  }

  /** The work that was blocked at the last tick, with the reasons. */
  get waiting(): readonly Waiting[] {
    const { waiting } = this.groupReconciler
    return [...(waiting === undefined ? [] : [waiting]), ...this.scheduling.waiting]
  }

  /** Handles a node's status report, which arrives in the `Heartbeat` RPC. */
  heartbeat(report: StatusReport): PlacementVerdict {
    const { monotonic, suspends } = this.options
    const replica = this.options.replica()
    const noNode = nodeId(0)
    // Nodes treat the responder's map as the newest, so a leader that may have been deposed must
    // not respond.
    if (
      !replica.serving ||
      !replica.raft.hasRecentQuorum(monotonic.monotonicMs(), suspends.lastStepMs)
    ) {
      // Under load this can last for many seconds, in which the node is not silent.
      this.migration.reported(report)
      if (replica.serving && this.rejectionOf(report) === undefined) this.recordAlive(report)
      const leader = replica.leaderNode ?? noNode
      return { notLeader: true, leader, wantFull: false, rejection: undefined }
    }
    this.resetOnNewTerm()
    this.migration.reported(report)
    const { node, address } = report
    const rejection = this.rejectionOf(report)
    if (rejection !== undefined) {
      // Ignore the rest of a rejected node's report.
      const isRemoved = replica.machine.view.node(node)?.intent === 'removed'
      const rejectedNode = { node, address, reason: rejection.message }
      this.rejectedNodes.add(rejectedNode, monotonic.monotonicMs(), isRemoved)
      return { notLeader: false, leader: noNode, wantFull: false, rejection }
    }
    this.rejectedNodes.remove(node, address)
    this.recordAlive(report)
    if (report.full) this.fullyReported.add(node)
    this.reports.set(node, report)
    if (report.shards.length > 0) this.shardReportCount++
    this.recordSizes(report)
    this.recordLeaders(report)
    this.register(report)
    this.bootstrap.advance(replica)
    // No caller can authenticate until the initial user exists, so create it without waiting for a
    // tick.
    if (replica.machine.view.access === undefined) this.access.tick(replica)
    const wantFull = !this.fullyReported.has(node)
    return { notLeader: false, leader: noNode, wantFull, rejection: undefined }
  }

  /**
   * Why the cluster rejects the node; undefined if it is accepted, or if that cannot be decided
   * yet.
   */
  private rejectionOf(report: StatusReport): NodeRejection | undefined {
    const { machine } = this.options.replica()
    if (machine.cluster === undefined) return undefined
    const { node, address } = report
    const known = machine.view.node(node)
    if (report.protocol !== PROTOCOL) {
      return { error: 'UNIMPLEMENTED', message: protocolProblem(report.protocol) }
    }
    const unsupported = rangeProblem(report.speaks, machine.view.clusterVersion)
    if (unsupported !== undefined) return { error: 'UNIMPLEMENTED', message: unsupported }
    const command = this.registrationOf(report)
    if (known?.intent === 'removed' || !isRegistered(known, command)) {
      const problem = commandProblem(command)
      if (problem !== undefined) return { error: 'INVALID_ARGUMENT', message: problem }
      const rejection = machine.registrationRejection(command)
      if (rejection !== undefined) return rejection
    }
    this.addresses.record(node, address, this.options.monotonic.monotonicMs())
    const holder = this.holderOfAddress(report)
    if (holder?.isConfirmed !== true) return undefined
    const message = `node ${holder.node} already uses ${address}: give this node a different address`
    return { error: 'INVALID_ARGUMENT', message }
  }

  /** If the node reports a new address, returns another node that may still be using it. */
  private holderOfAddress({ node, address }: StatusReport) {
    const { view } = this.options.replica().machine
    if (view.node(node)?.addresses.rpc === address) return undefined
    const nowMs = this.options.monotonic.monotonicMs()
    const others = view.nodes().filter(({ id, intent }) => {
      return intent !== 'removed' && !this.liveness.isSilent(id, nowMs)
    })
    return this.addresses.holder(node, others)
  }

  private registrationOf(report: StatusReport): RegisterNode {
    const { node, identity, address, httpAddress, labels, capacity, version, speaks } = report
    const boot = { counter: report.bootCounter, id: report.bootId }
    const addresses = { rpc: address, http: httpAddress }
    const at = this.options.clock.now()
    const profile = { addresses, labels, capacity, version }
    return { kind: 'register-node', at, identity, node, boot, speaks, ...profile }
  }

  /** Call once a second. */
  tick(): void {
    const { monotonic } = this.options
    const replica = this.options.replica()
    if (!replica.serving) return
    this.resetOnNewTerm()
    this.bootstrap.advance(replica)
    if (replica.machine.cluster === undefined) return
    const now = monotonic.monotonicMs()
    const { view } = replica.machine
    if (isMigrating(view, this.options.release)) {
      this.migration.tick(replica)
      return
    }
    this.checkQuotas(replica)
    const reports = [...this.reports.values()]
    this.versions.tick(replica, reports)
    this.idCutoff.tick(replica, reports)
    this.groupReconciler.tick(replica)
    this.access.tick(replica)
    const running = this.runningOperators(replica)
    this.copies.record(running, view.settings, this.options.clock.peek())
    this.splits.advanceAll(replica, running)
    this.replacements.removeOrphanedLearners(view, running)
    this.scheduling.tick(replica)
    this.updateLiveness(replica, now)
    const at = this.options.clock.peek()
    if (view.protectedTimestamps.some((record) => isRemovable(record, at))) {
      void replica.propose({ kind: 'release-hold', at, hold: 0 })
    }
  }

  /** Call at every Raft tick, so that no step or move waits for the next second. */
  advanceOperators(): void {
    const replica = this.options.replica()
    if (!replica.serving || replica.machine.cluster === undefined) return
    if (isMigrating(replica.machine.view, this.options.release)) return
    this.resetOnNewTerm()
    const running = this.runningOperators(replica)
    // Until the halves of a split have reported their size and load, the next would be unfounded.
    const prompt = running.filter(({ reason }) => reason !== 'size')
    this.splits.advanceAll(replica, prompt)
    this.replacements.advanceAll(replica, running)
    this.scheduling.followUp(replica, prompt)
  }

  private runningOperators({ appliedIndex: index, machine }: PlacementReplica) {
    if (index !== this.running.index) {
      const operators = machine.operators().filter(({ state }) => state === 'running')
      this.running = { index, operators }
      this.pacing.retain(operators)
    }
    return this.running.operators
  }

  private recordAlive(report: StatusReport): void {
    if (report.node === this.options.replica().leaderNode) return
    const nowMs = this.options.monotonic.monotonicMs()
    this.reachability.reported(report, () => this.liveness.heartbeat(report.node, nowMs))
  }

  private updateLiveness(replica: PlacementReplica, nowMs: number): void {
    const lateMs = nowMs - this.lastTickMs - TICK_MS
    this.lastTickMs = nowMs
    if (lateMs > STALL_MS_MIN) this.liveness.stalled(lateMs, nowMs)
    for (const { id, liveness, intent } of replica.machine.view.nodes()) {
      if (intent === 'removed') {
        this.liveness.forget(id)
        this.reachability.forget(id)
        this.reports.delete(id)
      } else this.liveness.track(id, liveness, nowMs)
      // The leader knows that it is alive, even if its own status reports are lost.
      if (id === replica.leaderNode) this.liveness.heartbeat(id, nowMs)
    }
    for (const { node, from, to } of this.liveness.due(nowMs)) {
      this.options.log(to === 'up' ? 'info' : 'warn', `node ${node} is ${to}`, {
        peerNode: node,
        from,
        to,
      })
      void replica.propose({ kind: 'set-node-liveness', node, from, to })
    }
  }

  /**
   * Proposes a quota transition when the shard leaders' reports show that a keyspace has reached
   * its quota or dropped below it. It waits until every shard has reported, because a partial sum
   * would unblock a full keyspace.
   */
  private checkQuotas(replica: PlacementReplica): void {
    const { view } = replica.machine
    for (const { shard, isReplaced } of view.lostShards) if (isReplaced) this.usage.delete(shard)
    const limited = view.keyspaces().filter(({ quotaBytes }) => quotaBytes > 0)
    if (limited.length === 0 || this.isProposingQuota || this.usage.size < view.shards.size) return
    const used = new Map<KeyspaceId, number>()
    for (const { usage } of this.usage.values()) {
      for (const { keyspace, bytes } of usage) {
        used.set(keyspace, (used.get(keyspace) ?? 0) + bytes)
      }
    }
    for (const keyspace of limited) {
      const { id, name, fullBytes } = keyspace
      // The sum is exact only if all reports are current, and no shard was lost.
      const usedBytes = Math.max(0, used.get(id) ?? 0)
      if ((fullBytesOf(keyspace, usedBytes) === 0) === (fullBytes === 0)) continue
      this.isProposingQuota = true
      const state = fullBytes === 0 ? 'has reached its quota' : 'is below its quota again'
      this.options.log(fullBytes === 0 ? 'warn' : 'info', `keyspace ${name} ${state}`, {
        keyspace: name,
        usedBytes,
      })
      void replica.propose({ kind: 'judge-quota', keyspace: id, usedBytes }).then(() => {
        this.isProposingQuota = false
      })
      return
    }
  }

  /** Discards the soft state when this replica leads in a new term. */
  private resetOnNewTerm(): void {
    const { term } = this.options.replica().raft
    if (term === this.term) return
    this.term = term
    this.liveness = this.newLiveness()
    this.reachability = this.newReachability()
    this.addresses = new AddressClaims()
    this.migration = new Migration(this.options)
    this.fullyReported.clear()
    this.reports.clear()
    this.usage.clear()
    this.growth = new GrowthMeter(this.options.monotonic.monotonicMs())
    this.registering.clear()
    this.bootstrap = this.newBootstrap()
    this.isProposingQuota = false
    const { clock, monotonic, sendSplit } = this.options
    this.pacing = new StepPacing(clock, monotonic)
    this.splits = new SplitOperators(clock, this.pacing, sendSplit)
    this.replacements = this.newReplacements()
    this.scheduling = this.newScheduling()
  }

  private newLiveness(): LivenessTracker {
    return new LivenessTracker({ ...DEFAULT_LIVENESS, downAfterMs: this.options.nodeDownAfterMs })
  }

  private newReachability(): Reachability {
    const { monotonic: clock, isConnected, probe } = this.options
    return new Reachability({ clock, isConnected, probe })
  }

  private newReplacements(): ReplaceOperators {
    const { clock, replica, sendMembershipStep } = this.options
    return new ReplaceOperators({
      clock,
      pacing: this.pacing,
      leaderOf: (shard) =>
        shard === PLACEMENT_SHARD ? replica().leaderNode : this.leaders.get(shard)?.leader,
      sendStep: sendMembershipStep,
    })
  }

  private newScheduling(): SchedulingLoop {
    const { clock, monotonic, sendMembershipStep } = this.options
    const { reports: nodes, leaders, shardBytes: bytes, shardLoads: loads } = this
    const reports = { nodes, leaders, bytes, loads, version: () => this.shardReportCount }
    return new SchedulingLoop({ clock, monotonic, reports, sendMembershipStep })
  }

  private newBootstrap(): ClusterBootstrap {
    const { versions } = this
    return new ClusterBootstrap({
      ...this.options,
      isRaisingVersion: () => versions.isRaising,
      mayCreateShards: (replica) => {
        const reports = [...this.reports.values()]
        // Let the version reconciler propose the newest version first.
        versions.tick(replica, reports)
        return versions.mayCreateShards(replica, reports)
      },
    })
  }

  private register(report: StatusReport): void {
    const replica = this.options.replica()
    const { node, address } = report
    if (replica.machine.cluster === undefined || this.registering.has(node)) return
    const known = replica.machine.view.node(node)
    const command = this.registrationOf(report)
    if (isRegistered(known, command)) return
    if (this.holderOfAddress(report) !== undefined) return
    this.registering.add(node)
    void replica.propose(command).then((reply) => {
      this.registering.delete(node)
      if (reply?.kind === 'error') {
        this.options.log(
          'warn',
          `the registration of node ${node} was rejected: ${reply.message}`,
          {
            peerNode: node,
            address,
          },
        )
      }
      this.bootstrap.advance(this.options.replica())
    })
  }

  private recordSizes({ shards }: StatusReport): void {
    const nowMs = this.options.monotonic.monotonicMs()
    for (const report of shards) {
      const { shard, leading, term, approximateBytes, usage } = report
      if (!leading) continue
      // Ignore reports from a deposed leader.
      const known = this.usage.get(shard)
      if (term < (known?.term ?? 0)) continue
      // Unless the shard is empty, a size of 0 comes from a new leader that has not measured it
      // yet.
      if (approximateBytes > 0) this.shardBytes.set(shard, approximateBytes)
      else if (usesNothing(usage.map(clampedReport))) this.shardBytes.delete(shard)
      this.shardLoads.set(shard, report)
      if (known !== undefined) this.growth.record(known.usage, usage, nowMs)
      this.usage.set(shard, { term, usage })
    }
  }

  private recordLeaders(report: StatusReport): void {
    const updates: LeaderHint[] = []
    for (const { shard, leading, term } of report.shards) {
      if (!leading) continue
      const known = this.leaders.get(shard)
      if (known !== undefined && known.term >= term) continue
      const hint = { shard, leader: report.node, term }
      this.leaders.set(shard, hint)
      updates.push(hint)
    }
    if (updates.length > 0) this.options.onLeaderHints(updates)
  }
}
