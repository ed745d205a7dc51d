/**
 * The store subsystem: the replicas of this node and their lifecycle. It restores them at startup,
 * creates them for bootstrap, splits and moves, sends and installs their snapshots, and destroys
 * them. It also owns what they share: the cache budget and the truncation of the Raft log.
 */
import { rewriteBytesOf } from '../../../config/memory.ts'
import {
  PLACEMENT_SHARD,
  type NodeId,
  type ReplicaId,
  type Segment,
  type ShardId,
  type Timestamp,
} from '../../../base/ids.ts'
import { addTo } from '../../../base/maps.ts'
import { featuresAt } from '../../../base/release.ts'
import { silentTrace } from '../../../base/trace.ts'
import type { ReplicaAlarm } from '../../../net/peer/check-codec.ts'
import type { RaftEnvelope } from '../../../net/peer/transport.ts'
import type { PlacementCommand } from '../../../placement/commands/command.ts'
import type { MapDelta } from '../../../placement/map/cluster-view.ts'
import type { Message, Snapshot } from '../../../raft/index.ts'
import { rangeContains, replicaOn, type Descriptor } from '../../../shard/descriptor.ts'
import type { ShardMachine } from '../../../shard/machine.ts'
import { isStagedMetaKey, metaBounds } from '../../../shard/rows/keys.ts'
import { HeadCacheBudget } from '../../../shard/state/head-cache-budget.ts'
import { scanPages, type Row } from '../../../storage/engine.ts'
import { WriteBatch } from '../../../storage/write-batch.ts'
import {
  diskReserveOf,
  LOG_ALLOWANCE_FACTOR,
  type Resources,
} from '../../common/context/environment.ts'
import type { StoreContext } from '../store-context.ts'
import type { PlacementReplica } from '../placement/placement-replica.ts'
import { decodePlacementRow, PLACEMENT_ROW_KEY } from '../placement/placement-row.ts'
import type { KeyIndex } from '../indexes/key-index.ts'
import type { RowOwner } from '../indexes/sweeper.ts'
import { checkLogEnd } from '../multiraft/log-check.ts'
import { LogTruncator } from '../multiraft/log-truncator.ts'
import { CommitBacklog } from '../../common/calls/commit-backlog.ts'
import type { ReplicaOwner } from '../multiraft/replica-owner.ts'
import type { RaftDriver } from '../multiraft/raft-driver.ts'
import type { Replica } from '../multiraft/replica.ts'
import type { Peers } from '../../common/peers/peers.ts'
import type { NodeConditions } from '../replica/node-conditions.ts'
import { HeadLoads } from '../replica/read/head-loads.ts'
import { HotKeys } from '../replica/hot-keys.ts'
import { IntentMemory } from '../replica/limits/intent-memory.ts'
import { KvReplica } from '../replica/kv-replica.ts'
import type { ReplicaEvent } from '../replica/replica-event.ts'
import { OpenCounts } from '../../../shard/reads/known-positions.ts'
import { ExportSearches } from '../replica/read/export-searches.ts'
import { ReceivedHeadsBudget } from '../replica/received-heads.ts'
import { WatchedShards } from '../replica/watch/watched-shards.ts'
import { CatchUps } from '../snapshot/catch-ups.ts'
import { DiskRoom } from '../snapshot/disk-room.ts'
import { SnapshotReceiver } from '../snapshot/receiver.ts'
import { SnapshotSender } from '../snapshot/sender.ts'
import { TransferLog } from '../snapshot/transfer-log.ts'
import { DeletedRanges } from './deleted-ranges.ts'
import { ReplicaLifecycle, type ReplicaLifecycleOptions } from './replica-lifecycle.ts'
import { MapReconciler } from './map-reconciler.ts'
import { PlacementLifecycle, type PlacementLifecycleOptions } from './placement-lifecycle.ts'
import { ReplicaRemoval } from './replica-removal.ts'
import { Replicas } from './replicas.ts'
import type { CommandCall } from '../../common/calls/calls.ts'
import { LargeCommands } from '../replica/limits/large-commands.ts'

export interface StoreDependencies {
  readonly peers: Pick<Peers, 'clock' | 'isLive' | 'isUnresponsive'>
  readonly driver: RaftDriver
  readonly conditions: NodeConditions
  /** Called with the events of all local replicas. */
  readonly emit: (event: ReplicaEvent) => void
  /** Proposes a command to the placement group; rejects if the group is unreachable. */
  readonly propose: (command: PlacementCommand) => Promise<unknown>
}

export class Store extends Replicas implements ReplicaOwner {
  readonly commitBacklog = new CommitBacklog()
  readonly hotKeys = new HotKeys()
  readonly snapshots: SnapshotSender
  readonly reconciler: MapReconciler
  private readonly options: ReplicaLifecycleOptions & PlacementLifecycleOptions
  readonly keyIndex: KeyIndex
  private readonly largeCommands: LargeCommands
  private readonly caches: HeadCacheBudget
  private readonly logTruncator: LogTruncator
  private readonly transferLog: TransferLog
  private readonly deletedRanges: DeletedRanges
  private readonly receiver: SnapshotReceiver
  private readonly watched: WatchedShards
  private closed = false
  private readonly removal: ReplicaRemoval
  private readonly lifecycle: ReplicaLifecycle
  private readonly placementLifecycle: PlacementLifecycle
  private restored = false

  constructor(context: StoreContext, dependencies: StoreDependencies) {
    const { self, config, cluster, clock: monotonic, raftLog, release, resources } = context
    const { peers, driver, conditions, emit, propose } = dependencies
    super(driver)
    const options: Store['options'] = {
      ...context,
      driver,
      conditions,
      trace: silentTrace,
      placementChanged: (delta) => cluster.apply(delta),
      deleted: (ranges, bytes) => this.deletedRanges.add(ranges, bytes),
    }
    this.options = options
    this.keyIndex = context.keyIndex
    this.largeCommands = new LargeCommands({
      ...context,
      limit: context.meters.limits.largeCommands,
      backlog: this.commitBacklog,
      entriesInFlight: () => conditions.pipelining.entriesInFlightMax,
      isDiskShort: () => conditions.isAnyDiskShort,
      waitingBytesMax: config.raftMaxUncommitted,
    })
    this.watched = new WatchedShards(context.pools)
    this.caches = new HeadCacheBudget(config.cacheHeads)
    this.logTruncator = new LogTruncator(raftLog)
    const catchUps = new CatchUps(monotonic, (shard) => driver.replica(shard)?.raft)
    this.snapshots = this.createSender(context, peers, catchUps)
    this.transferLog = this.createTransferLog(context, catchUps)
    this.deletedRanges = new DeletedRanges({
      ...context,
      oldestTransferMs: () => this.snapshots.oldestTransferMs,
    })
    this.receiver = new SnapshotReceiver({
      ...context,
      room: new DiskRoom({
        freeBytes: () => freeBytesOf(resources()),
        reserveBytes: config.diskReserve,
        grownReserveBytes: () => resources().diskReserveBytes,
        isLearner: (shard) => {
          const descriptor = cluster.view.descriptorOf(shard)
          return descriptor !== undefined && replicaOn(descriptor, self)?.role === 'learner'
        },
      }),
      deleted: options.deleted,
      random: context.random.fork(),
      isUnresponsive: (node) => peers.isUnresponsive(node),
      newSegment: () => this.lifecycle.newSegment(),
      step: (shard, message) => driver.step(shard, message),
    })
    const environment = {
      ...context,
      engine: context.engines.page,
      monotonic,
      conditions,
      clock: peers.clock,
      emit,
      logTruncator: this.logTruncator,
      transferLog: this.transferLog,
      snapshots: this.snapshots,
      watched: this.watched,
      exportSearches: new ExportSearches(),
      openCounts: new OpenCounts(),
      receivedHeads: new ReceivedHeadsBudget(),
      commitBacklog: this.commitBacklog,
      headLoads: new HeadLoads(),
      intents: new IntentMemory(
        context.pools.intents,
        context.meters.limits.intents,
        context.scheduler,
        monotonic,
      ),
      hotKeys: this.hotKeys,
      readMode: config.reads,
      batchBytesMax: config.raftMaxMessage,
      rewriteBytes: rewriteBytesOf(config.memory),
      newestEvaluation: featuresAt(release, release.supported.newest).evaluation,
      wake: (shard: ShardId) => driver.touch(shard),
      splitOff: (...split: Parameters<ReplicaLifecycle['splitOff']>) =>
        this.lifecycle.splitOff(...split),
    }
    this.removal = new ReplicaRemoval(options, this)
    this.lifecycle = new ReplicaLifecycle(options, this, environment, this.caches, this.removal)
    this.placementLifecycle = new PlacementLifecycle(options, this, this.logTruncator, this.removal)
    const { clock } = peers
    this.reconciler = new MapReconciler(context, { store: this, driver, clock, propose })
  }

  private createSender(
    context: StoreContext,
    peers: StoreDependencies['peers'],
    catchUps: CatchUps,
  ): SnapshotSender {
    const { config, raftLog } = context
    return new SnapshotSender({
      ...context,
      // Rows are sent as they are stored.
      engine: context.rawBackgroundEngine,
      peers,
      catchUps,
      driver: this.options.driver,
      concurrentMax: config.snapshotConcurrent,
      shareMin: () => this.transferLog.pressure,
      replica: (shard) => this.replica(shard),
      firstIndexOf: (shard) => raftLog.shard(shard).firstIndex(),
    })
  }

  private createTransferLog(context: StoreContext, catchUps: CatchUps): TransferLog {
    const { config, resources, logAllowance } = context
    return new TransferLog({
      ...context,
      catchUps,
      truncator: this.logTruncator,
      allowanceBytes: logAllowance ?? LOG_ALLOWANCE_FACTOR * config.logMax,
      spareBytes: () => freeBytesOf(resources()) - diskReserveOf({ config, resources }),
      bytesPerSecond: () => context.pacer.snapshotRate,
      abort: (catchUp) => this.snapshots.abort(catchUp),
    })
  }

  override set(replica: KvReplica): void {
    super.set(replica)
    this.reconciler.replicaGc.replicaStarted(replica.shard)
  }

  override submit(shard: ShardId, call: CommandCall): void {
    if (!this.largeCommands.mayDelay(shard, call) || !this.leads(shard)) super.submit(shard, call)
    else this.largeCommands.admit(shard, call, () => super.submit(shard, call))
  }

  /** Whether `start` has restored all replicas. */
  get isRestored(): boolean {
    return this.restored
  }

  /** Restores every replica that the engine has. Call once. */
  async start(): Promise<void> {
    const { engine, raftLog, driver } = this.options
    raftLog.setOwner({
      snapshotOf: (shard) => this.snapshotOf(shard),
      entriesFetched: (shard) => {
        driver.replica(shard)?.raft.entriesFetched()
        driver.touch(shard)
      },
    })
    await checkLogEnd(engine, raftLog)
    await this.keyIndex.load()
    for (const log of raftLog.shardLogs()) await this.receiver.completeInterruptedInstall(log)
    const rows: Row[] = []
    for await (const page of scanPages(engine, { ...metaBounds(), limit: 1000 })) rows.push(...page)
    // A snapshot that is still staged now will never be installed.
    const abandoned = new WriteBatch()
    for (const { key } of rows) if (isStagedMetaKey(key)) abandoned.delete(key)
    if (abandoned.size > 0) await engine.write(abandoned)
    const placementRow = rows.find(({ key }) => key.equals(PLACEMENT_ROW_KEY))
    const metas = rows.filter((row) => row !== placementRow && !isStagedMetaKey(row.key))
    await this.lifecycle.restore(metas.map(({ value }) => value))
    await this.placementLifecycle.restore(placementRow?.value)
    this.restored = true
  }

  /** Call once a second. */
  everySecond(): void {
    this.snapshots.tick()
    this.reconciler.tick()
    this.transferLog.tick()
    this.deletedRanges.tick()
    this.largeCommands.recheck()
  }

  /** Cluster time has become known, so replicas may serve. */
  timeKnown(): void {
    for (const replica of this.replicas()) replica.onTimeKnown()
  }

  /** The key-value replicas that have changed since this was last iterated. */
  *takeChanged(): Generator<KvReplica> {
    for (const replica of this.options.driver.takeChanged()) {
      if (replica instanceof KvReplica) yield replica
    }
    // Reads under a lease change a shard's load, but do not involve Raft.
    for (const shard of this.hotKeys.sampledShards) {
      this.hotKeys.sampledShards.delete(shard)
      const replica = this.replica(shard)
      if (replica !== undefined) yield replica
    }
  }

  /** Alarms for local replicas that have lost their state, and followers that cannot catch up. */
  alarms(): ReplicaAlarm[] {
    return [...this.lifecycle.alarms(), ...this.snapshots.alarms()]
  }

  /** Reports local changes that the map lacks, and removes the replicas that it no longer lists. */
  mapChanged(delta: MapDelta): void {
    this.reconciler.mapChanged(delta)
  }

  /** Creates the missing replicas of initial shards that the map assigns to this node. */
  createMissing(): void {
    this.lifecycle.createMissing().catch(this.options.fatal)
  }

  /** Creates an initial member's first replica of the placement group. */
  bootstrapPlacement(): Promise<void> {
    return this.placementLifecycle.bootstrap()
  }

  /** Whether this node had a placement replica that was destroyed. */
  get hasLeftPlacement(): boolean {
    return this.placementLifecycle.hasLeft
  }

  /** Handles the placement group's recovery epoch, as a peer reports it. */
  observeRecoveryEpoch(recoveryEpoch: number): void {
    this.placementLifecycle.observeRecoveryEpoch(recoveryEpoch)
  }

  /** Handles a message for a replica that this node does not have. */
  unknownReplica(envelope: RaftEnvelope): void {
    if (!this.restored || this.closed) return
    if (envelope.shard === PLACEMENT_SHARD) this.placementLifecycle.unknownReplica(envelope)
    else this.lifecycle.unknownReplica(envelope)
  }

  /**
   * Destroys a replica that was removed from its shard. Returns false, and does nothing, while a
   * right-hand shard or an incoming snapshot still needs it.
   */
  remove(replica: KvReplica | PlacementReplica): boolean {
    if (this.closed || this.receiver.isBusy(replica.shard)) return false
    if (replica instanceof KvReplica) {
      if (replica.hasChildRows || replica.machine.garbage.isRetainedForSplit) return false
      // It will never copy its parents' garbage lists now.
      this.lifecycle.releaseLists(replica.machine)
    }
    const removed =
      replica instanceof KvReplica
        ? this.removal.remove(replica)
        : this.removal.removePlacement(replica)
    if (replica instanceof KvReplica)
      this.deleteOrphanedLists(replica.machine.segment, replica.machine.inherits)
    removed.catch((error: unknown) => {
      if (!this.closed) this.options.fatal(error)
    })
    return true
  }

  isBeingCreated(shard: ShardId): boolean {
    return this.lifecycle.isBeingCreated(shard)
  }

  /**
   * Creates the replacement of a lost shard from the replica's state. Returns false while the
   * replica is still needed, as in `remove`.
   */
  createReplacement(replica: KvReplica, replacement: Descriptor, at: Timestamp): boolean {
    const { machine, shard } = replica
    const isBusy =
      replica.hasChildRows || machine.garbage.isRetainedForSplit || machine.inherits.length > 0
    if (isBusy || this.receiver.isBusy(shard) || this.closed) return false
    this.lifecycle.createReplacement(replica, replacement, at).catch((error: unknown) => {
      if (!this.closed) this.options.fatal(error)
    })
    return true
  }

  /** Stops creating and destroying replicas, because the node is shutting down. */
  stop(): void {
    this.closed = true
    this.lifecycle.close()
  }

  // ---- housekeeping

  /** Whether any shard that this node leads has a watch. */
  get hasWatchers(): boolean {
    return !this.watched.isEmpty
  }

  /** Advances the watches of the shards that this node leads. Call at every tick of the node. */
  tickWatches(): void {
    this.watched.tick(this.options.clock.monotonicMs())
  }

  /**
   * Limits the caches of the keys' latest versions to `share` of their budget. The next
   * `trimCaches` evicts the excess.
   */
  limitCachesTo(share: number): void {
    this.caches.limitTo(share)
  }

  /** Estimated memory of those caches. */
  get cacheBytes(): number {
    return this.caches.usedBytes
  }

  /** Evicts the cache entries that exceed the budget. */
  trimCaches(): void {
    this.caches.enforce()
  }

  /** Call when a state machine no longer needs the garbage lists of `parents`. */
  deleteOrphanedLists(segment: Segment, parents: readonly ShardId[]): void {
    if (parents.length > 0) this.lifecycle.deleteOrphanedLists(segment, parents)
  }

  // ---- the key index

  /** Who may write heads in a segment and at a token, as of this turn. */
  rowOwners(): RowOwner {
    const inCreation = this.lifecycle.rangesInCreation
    const machines = new Map<Segment, ShardMachine[]>()
    for (const { machine, isClosed } of this.replicas()) {
      if (isClosed) continue
      addTo(machines, machine.segment, machine)
    }
    return ({ segment, token }) => {
      if (this.receiver.holds(segment)) return 'busy'
      if (inCreation.some((range) => rangeContains(range, token))) return 'busy'
      return machines.get(segment)?.find(({ descriptor }) => rangeContains(descriptor.range, token))
    }
  }

  retireSegment(segment: Segment): void {
    this.lifecycle.retireSegment(segment)
  }

  // ---- snapshots

  /** Handles a leader's offer of a snapshot to a local replica. */
  snapshotOffered(from: NodeId, replica: Replica, message: Message): void {
    this.receiver.offered(from, replica, message)
  }

  snapshotSent({ shard }: Replica, to: ReplicaId): void {
    this.snapshots.offered(shard, to)
  }

  snapshotSegment(shard: ShardId, snapshot: Snapshot): Segment {
    return this.receiver.segmentOf(shard, snapshot)
  }

  /** Activates a snapshot whose mark is durable, and returns a replica with its state. */
  async installSnapshot(replica: Replica, snapshot: Snapshot): Promise<Replica> {
    const { shard, raft } = replica
    const before = replica instanceof KvReplica ? replica.machine : undefined
    const wasRetained = before?.garbage.isRetainedForSplit === true
    // Activation deletes the old rows, so reads must end first, including those in flight.
    replica.close()
    const meta = await this.receiver.activate(shard, wasRetained)
    if (before !== undefined) this.lifecycle.releaseLists(before)
    this.options.raftLog.clearSnapshotMark(shard, snapshot.index)
    if (before === undefined) return this.placementLifecycle.install(raft, decodePlacementRow(meta))
    const installed = await this.lifecycle.install(raft, meta)
    this.receiver.release(installed.machine.segment)
    // Its right-hand shards may have copied its lists, or gone away, during the installation.
    this.deleteOrphanedLists(before.segment, [...(wasRetained ? [shard] : []), ...before.inherits])
    return installed
  }

  /** The snapshot for a follower whose next entry has been truncated from the log. */
  private snapshotOf(shard: ShardId): Snapshot | 'fetching' {
    if (shard === PLACEMENT_SHARD) return this.placement?.snapshot() ?? 'fetching'
    return this.snapshots.snapshotOf(shard)
  }
}

/** A file system that reports no size is assumed to have room. */
function freeBytesOf({ diskFreeBytes, diskTotalBytes }: Resources): number {
  return diskTotalBytes === 0 ? Number.MAX_SAFE_INTEGER : diskFreeBytes
}
