/**
 * The replicas of this node, with what they share: caches, the log's budget, snapshots that come
 * in. How they begin is in births.ts and placement-host.ts.
 */
import type { HybridClock } from '../../base/hybrid-clock.ts'
import {
  PLACEMENT_SHARD,
  type NodeId,
  type Segment,
  type ShardId,
  type Timestamp,
} from '../../base/ids.ts'
import { stepAt } from '../../base/release.ts'
import type { ReplicaAlarm } from '../../net/peer/check-codec.ts'
import type { RaftEnvelope, Transport } from '../../net/peer/transport.ts'
import type { Message, Snapshot } from '../../raft/index.ts'
import type { Descriptor } from '../../shard/descriptor.ts'
import { metaBounds } from '../../shard/rows/keys.ts'
import { HeadCacheBudget } from '../../shard/state/head-cache-budget.ts'
import { scanPages, type Row } from '../../storage/engine.ts'
import type { PlacementReplica } from '../control/placement-replica.ts'
import { decodePlacementRow, PLACEMENT_ROW_KEY } from '../control/placement-row.ts'
import { checkLogEnd } from '../multiraft/log-check.ts'
import { LogKeeper } from '../multiraft/log-keeper.ts'
import { CommitLine } from '../calls/commit-line.ts'
import type { Replica } from '../multiraft/raft-group.ts'
import type { Conditions } from '../replica/conditions.ts'
import { KvReplica } from '../replica/kv-replica.ts'
import type { ReplicaNews } from '../replica/news.ts'
import { WatchedShards } from '../replica/watched-shards.ts'
import { SnapshotReceiver } from '../snapshot/receiver.ts'
import { Births, type BirthsOptions } from './births.ts'
import { PlacementHost, type PlacementHostOptions } from './placement-host.ts'
import { ReplicaRemoval } from './replica-removal.ts'
import { Replicas } from './replicas.ts'

export interface ReplicaHostOptions extends BirthsOptions, PlacementHostOptions {
  readonly clock: HybridClock
  readonly conditions: Conditions
  readonly transport: Transport
  readonly tell: (news: ReplicaNews) => void
}

export class ReplicaHost extends Replicas {
  readonly commits = new CommitLine()
  private readonly options: ReplicaHostOptions
  private readonly caches: HeadCacheBudget
  private readonly keeper: LogKeeper
  private readonly receiver: SnapshotReceiver
  private readonly watched = new WatchedShards()
  private closed = false
  private readonly removal: ReplicaRemoval
  private readonly births: Births
  private readonly placementHost: PlacementHost

  constructor(options: ReplicaHostOptions) {
    const { config, driver, engine, monotonic, raftLog } = options
    super(driver)
    this.options = options
    this.caches = new HeadCacheBudget(config.cacheHeads)
    this.keeper = new LogKeeper(raftLog)
    this.receiver = new SnapshotReceiver({
      engine,
      clock: monotonic,
      scheduler: options.scheduler,
      random: options.random.fork(),
      transport: options.transport,
      isUnresponsive: (node) => driver.misses(node),
      newSegment: () => this.births.newSegment(),
      step: (shard, message) => driver.step(shard, message),
      log: options.log,
    })
    const environment = {
      ...{ engine, monotonic, clock: options.clock, self: options.self },
      ...{ conditions: options.conditions, tell: options.tell, fatal: options.fatal },
      ...{ keeper: this.keeper, watched: this.watched, commits: this.commits },
      readMode: config.reads,
      batchBytesMax: config.raftMaxMessage,
      newestEvaluation: stepAt(options.release, options.release.speaks.newest).evaluation,
      wake: (shard: ShardId) => driver.touch(shard),
      splitOff: (...split: Parameters<Births['splitOff']>) => this.births.splitOff(...split),
    }
    this.removal = new ReplicaRemoval(options, this)
    this.births = new Births(options, this, environment, this.caches, this.removal)
    this.placementHost = new PlacementHost(options, this, this.keeper, this.removal)
  }

  /** Brings back every replica that the engine knows. Call once, before messages arrive. */
  async restore(): Promise<void> {
    const { engine, raftLog } = this.options
    await checkLogEnd(engine, raftLog)
    for (const log of raftLog.shardLogs()) await this.receiver.redo(log)
    const rows: Row[] = []
    for await (const page of scanPages(engine, { ...metaBounds(), limit: 1000 })) rows.push(...page)
    const placementRow = rows.find(({ key }) => key.equals(PLACEMENT_ROW_KEY))
    const metas = rows.filter((row) => row !== placementRow)
    await this.births.restore(metas.map(({ value }) => value))
    await this.placementHost.restore(placementRow?.value)
  }

  /** Replicas here that cannot work, for placement. */
  alarms(): ReplicaAlarm[] {
    return this.births.alarms()
  }

  /** Makes the founding replicas that the map says belong here and that are missing. */
  createMissing(): Promise<void> {
    return this.births.createMissing()
  }

  /** Makes a founder's first replica of the placement group. */
  foundPlacement(): Promise<void> {
    return this.placementHost.found()
  }

  /** Whether a placement replica was here and is gone for good. */
  get hasLeftPlacement(): boolean {
    return this.placementHost.hasLeft
  }

  /** Another node knows this era of placement. */
  eraHeard(era: number): void {
    this.placementHost.eraHeard(era)
  }

  /** A message for a replica that is not here. */
  unknownReplica(envelope: RaftEnvelope): void {
    if (this.closed) return
    if (envelope.shard === PLACEMENT_SHARD) this.placementHost.unknownReplica(envelope)
    else this.births.unknownReplica(envelope)
  }

  /**
   * Destroys a replica that is gone from its shard. Returns false if something here still needs it:
   * a shard that was split off from it, or a snapshot that comes in for it.
   */
  remove(replica: KvReplica | PlacementReplica): boolean {
    if (this.closed || this.receiver.isBusy(replica.shard)) return false
    if (replica instanceof KvReplica) {
      if (replica.owesRows || replica.machine.garbage.isKept) return false
      // Its own lists of garbage are not copied any more.
      this.births.releaseLists(replica.machine)
    }
    const removed =
      replica instanceof KvReplica
        ? this.removal.remove(replica)
        : this.removal.removePlacement(replica)
    removed.catch((error: unknown) => {
      if (!this.closed) this.options.fatal(error)
    })
    return true
  }

  /**
   * The heir of a lost shard begins here with what the replica has. Returns false if that cannot be
   * yet: see `remove`.
   */
  inherit(replica: KvReplica, heir: Descriptor, at: Timestamp): boolean {
    const { machine, shard } = replica
    const isBusy = replica.owesRows || machine.garbage.isKept || machine.inherits.length > 0
    if (isBusy || this.receiver.isBusy(shard) || this.closed) return false
    this.births.inherit(replica, heir, at).catch((error: unknown) => {
      if (!this.closed) this.options.fatal(error)
    })
    return true
  }

  /** The node stops: nothing begins any more. */
  close(): void {
    this.closed = true
    this.births.close()
  }

  // ---- housekeeping

  /** Whether anybody watches a shard that is led here. */
  get hasWatchers(): boolean {
    return !this.watched.isEmpty
  }

  /** A few times a second: watchers of shards that are led here. */
  tickWatches(): void {
    this.watched.tick(this.options.monotonic.monotonicMs())
  }

  /** The heads caches may hold `share` of their budget; what is beyond goes at the next trim. */
  limitCachesTo(share: number): void {
    this.caches.limitTo(share)
  }

  /** What reads brought in beyond the bound goes again. */
  trimCaches(): void {
    this.caches.enforce()
  }

  /** Once a second: slow followers are spared within a bound. */
  enforceLogBudget(): void {
    this.keeper.enforceBudget()
  }

  // ---- snapshots

  /** A leader offers a snapshot to a replica here. */
  snapshotOffered(from: NodeId, replica: Replica, message: Message): void {
    this.receiver.offered(from, replica, message)
  }

  snapshotSegment(shard: ShardId, snapshot: Snapshot): Segment {
    return this.receiver.segmentOf(shard, snapshot)
  }

  /** The snapshot's mark is durable: returns the replica with its state. */
  async installSnapshot(replica: Replica, snapshot: Snapshot): Promise<Replica> {
    const { shard, node } = replica
    const before = replica instanceof KvReplica ? replica.machine : undefined
    const meta = await this.receiver.activate(shard, before?.garbage.isKept === true)
    if (before !== undefined) this.births.releaseLists(before)
    this.options.raftLog.forgetSnapshotMark(shard, snapshot.index)
    replica.close()
    if (before !== undefined) return this.births.install(node, meta)
    return this.placementHost.install(node, decodePlacementRow(meta))
  }
}
