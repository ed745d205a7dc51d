/**
 * Builds the subsystems of a node, and routes the events that cross between them.
 *
 * Subsystems are built bottom-up: peers, multi-Raft, store, request path, maintenance, membership.
 * Each calls those before it directly, and reaches later ones only through callbacks that are wired
 * here. No constructor may invoke such a callback, because its target does not exist yet. The order
 * also decides which subsystem draws random numbers first, so simulator runs depend on it.
 */
import { unreachable } from '../../base/assert.ts'
import type { HybridClock } from '../../base/hybrid-clock.ts'
import { nodeId, timestamp, type NodeId, type ShardId } from '../../base/ids.ts'
import type { NodeConfig } from '../../config/config.ts'
import { scanCacheLimitsOf } from '../../config/memory.ts'
import { Meters } from '../../metrics/meters.ts'
import type { NodeHandlers, Transport } from '../../net/peer/transport.ts'
import { ClusterState } from '../common/cluster/cluster-state.ts'
import { diskReserveOf, type NodeEnvironment } from '../common/context/environment.ts'
import { joinedEngine } from '../store/engine/joined-engine.ts'
import type { StoreContext } from '../store/store-context.ts'
import { NodeLoad } from '../flow/signals/node-load.ts'
import { Pacer } from '../flow/scheduling/pacer.ts'
import { Ticker } from '../common/context/ticker.ts'
import { Diagnostics } from './diagnostics/diagnostics.ts'
import { APPLY_LIMITS } from '../../shard/evaluation/apply-limits.ts'
import { limitsWithin } from '../store/multiraft/apply-memory.ts'
import { createPools, type Pools } from '../flow/memory/pools.ts'
import { KeyIndex } from '../store/indexes/key-index.ts'
import { ScanCache } from '../store/scan-cache/scan-cache.ts'
import { indexBuilds } from '../store/maintenance/index-builds.ts'
import { Maintenance } from '../store/maintenance/maintenance.ts'
import { ClusterMembership } from '../control/membership/cluster-membership.ts'
import { createRaftDriver } from '../store/multiraft/multiraft.ts'
import type { RaftDriver } from '../store/multiraft/raft-driver.ts'
import { Peers } from '../common/peers/peers.ts'
import type { ReplicaEvent } from '../store/replica/replica-event.ts'
import { Pipelining } from '../store/replica/pipelining.ts'
import { Store } from '../store/lifecycle/store.ts'
import { logElection, logMembership, logShardChange } from './change-log.ts'
import { SubsystemConditions } from './subsystem-conditions.ts'
import { nodeHandlers, type Subsystems } from './handlers.ts'
import { LatencyMonitor } from './latency-monitor.ts'
import { LeaderFitness } from './leader-fitness.ts'
import { NodeStats } from './node-stats.ts'
import { RequestPath } from './request-path.ts'
import type { Engine } from '../../storage/engine.ts'
import { EngineThreads } from '../flow/scheduling/engine-threads.ts'
import { WorkScheduler } from '../flow/scheduling/work-scheduler.ts'
import { NodeSignals } from '../flow/signals/node-signals.ts'

/** Election timeouts for which a node stays overloaded after it has stopped refusing calls. */
const OVERLOAD_ELECTIONS = 4
const THREADS = 8

export class ComposedNode implements Subsystems {
  readonly self: NodeId
  readonly config: NodeConfig
  readonly environment: NodeEnvironment
  readonly cluster: ClusterState
  readonly handlers: NodeHandlers = nodeHandlers(this)
  readonly transport: Transport
  readonly signals: NodeSignals
  readonly load: NodeLoad
  readonly pools: Pools
  readonly pacer: Pacer
  readonly work: WorkScheduler
  readonly scanCache: ScanCache
  readonly peers: Peers
  readonly driver: RaftDriver
  readonly latency: LatencyMonitor
  readonly fitness: LeaderFitness
  readonly store: Store
  readonly requests: RequestPath
  readonly maintenance: Maintenance
  readonly membership: ClusterMembership
  readonly stats: NodeStats
  readonly diagnostics: Diagnostics
  readonly pipelining = new Pipelining()
  protected readonly ticker: Ticker

  constructor(config: NodeConfig, environment: NodeEnvironment) {
    this.self = nodeId(config.nodeId)
    this.config = config
    this.environment = environment
    this.cluster = new ClusterState(environment.release)
    this.transport = environment.connect(this.handlers, () => this.peers.clockReading)
    const { clock, scheduler } = environment
    const meters = new Meters()
    const holdMs = OVERLOAD_ELECTIONS * config.raftElection
    this.signals = new NodeSignals({ ...environment, meters })
    this.load = new NodeLoad({ clock, meters, loop: this.signals.loop, holdMs })
    this.pools = createPools(config, { ...environment, limits: meters.limits })
    this.pacer = new Pacer(environment, this.load, config.snapshotRate)
    this.work = new WorkScheduler({ ...environment, meters })
    this.ticker = new Ticker({
      clock,
      scheduler,
      tickMs: config.raftTick,
      ticksPerWakeup: () => this.ticksPerWakeup,
      onLag: (lateMs) => this.signals.loop.recordTick(lateMs),
    })
    const { self, cluster, transport, ticker, load, pacer } = this
    const threads = new EngineThreads(this.work, environment.threads ?? THREADS)
    this.scanCache = scanCacheOf(config, environment, threads, meters)
    const rawEngine = this.scanCache.observe(environment.engine)
    const keyIndex = new KeyIndex(rawEngine, (id) => cluster.rules(id)?.partition)
    const context: StoreContext = {
      ...environment,
      self,
      config,
      cluster,
      transport,
      ticker,
      signals: this.signals,
      load,
      pacer,
      keyIndex,
      scanCache: this.scanCache,
      ...enginesOf(rawEngine, keyIndex, threads, pacer),
      work: this.work,
      meters,
      pools: this.pools,
      applyLimits: limitsWithin(environment.applyLimits ?? APPLY_LIMITS, this.pools.apply),
    }

    const peers = new Peers(context, {
      timeKnown: () => this.store.timeKnown(),
      timeChanged: () => this.requests.routes.timeChanged(),
      leadersAnnounced: (leader, shards, terms) => {
        this.requests.router.leadersFound(leader, shards, terms)
      },
      peerUnreachable: (peer) => this.requests.router.peerLost(peer),
    })
    const driver = createRaftDriver(context, peers, () => this.store)
    const latency = new LatencyMonitor(context, peers, () => this.store)
    const fitness = new LeaderFitness(
      context,
      peers,
      driver,
      latency,
      () => this.maintenance.indexLag.isLagging,
    )
    const conditions = new SubsystemConditions(context, {
      peers,
      fitness,
      isMapInDoubt: () => this.membership.mapFreshness.isInDoubt(),
      store: () => this.store,
      pipelining: this.pipelining,
    })
    const store = new Store(context, {
      peers,
      driver,
      conditions,
      emit: (event) => this.onReplicaEvent(event),
      propose: (command) => this.membership.placement.propose(command),
    })
    const requests = new RequestPath(context, peers, store)
    const { router } = requests
    const maintenance = new Maintenance(inBackground(context), { peers, driver, store, router })

    // A backup looks for a keyspace's versions only above its creation timestamp. That comes from
    // placement's log, so it is merged however far ahead it is.
    cluster.onChange(() => peers.clock.merge(timestamp(cluster.lastCreatedAt)))
    const snapshotRate = (): number => cluster.view.settings.snapshotRate || config.snapshotRate
    cluster.onChange(() => pacer.changeSnapshotRate(snapshotRate()))
    driver.onElection((election) => logElection(environment.log, election))
    logMembership(environment.log, cluster)

    this.peers = peers
    this.driver = driver
    this.latency = latency
    this.fitness = fitness
    this.store = store
    this.requests = requests
    this.maintenance = maintenance
    this.membership = new ClusterMembership(context, {
      peers,
      driver,
      store,
      router,
      maintenance,
      latency,
    })
    this.stats = new NodeStats(context, {
      peers,
      store,
      requests,
      maintenance,
      membership: this.membership,
    })
    this.diagnostics = new Diagnostics(context, {
      peers,
      store,
      history: this.stats.history,
      slow: requests.slow,
      indexBuilds: () => indexBuilds(context.cluster.view, maintenance.index),
      gcLag: () => maintenance.gc.lag,
      stalledWatches: () => requests.gateway.stalledWatches(),
    })
    driver.onElection(({ cause }) => context.meters.elections[cause]++)
  }

  /** The node's hybrid logical clock. */
  get clock(): HybridClock {
    return this.peers.clock
  }

  /** Ticks are coalesced only once the time is known, and while no watch needs them. */
  private get ticksPerWakeup(): number {
    const { peers, store } = this
    return peers.time.known && !store.hasWatchers ? peers.heartbeats.ticksPerWakeup : 1
  }

  private onReplicaEvent(event: ReplicaEvent): void {
    const { transactions } = this.requests
    const { descriptorReporter } = this.store.reconciler
    switch (event.kind) {
      case 'leader-changed':
        this.leaderChanged(event.shard)
        break
      case 'overdue':
        transactions.recoverOverdue(event.record.id, event.record.participants)
        break
      case 'unforgotten':
        transactions.redeliver(event.commit)
        break
      case 'split':
        logShardChange(this.environment.log, event)
        descriptorReporter.split([event.parent, event.child], event.isLeader)
        break
      case 'members-changed':
        logShardChange(this.environment.log, event)
        descriptorReporter.membersChanged(event.descriptor, event.isLeader)
        break
      case 'staged':
        this.maintenance.shardStaged(event.shard)
        break
      case 'garbage-due':
        this.maintenance.garbageDue(event.shard)
        break
      default:
        unreachable(event)
    }
  }

  private leaderChanged(shard: ShardId): void {
    const { router, routes } = this.requests
    const leader = this.store.leaderOf(shard)
    if (leader !== undefined) router.leaderFound(shard, leader.node, leader.term)
    else routes.leaderChanged(shard)
    const isServing = leader !== undefined && this.store.leads(shard)
    this.peers.announcements.setLeading(shard, isServing ? leader.term : 0)
    if (isServing) this.membership.statusReporter.expedite()
  }
}

function scanCacheOf(
  config: NodeConfig,
  { scanCacheLimits, openScratchFile, resources, clock, log }: NodeEnvironment,
  threads: EngineThreads,
  meters: Meters,
): ScanCache {
  return new ScanCache({
    limits: scanCacheLimits ?? scanCacheLimitsOf(config.memory),
    openFile: openScratchFile,
    disk: () => ({
      freeBytes: resources().diskFreeBytes,
      reserveBytes: diskReserveOf({ config, resources }),
    }),
    newSchedule: () => threads.cacheReads(),
    listed: meters.scanCacheRows,
    clock,
    log,
  })
}

/** The node's views of its engine, which share one thread pool and one pacer. */
function enginesOf(
  rawEngine: Engine,
  keyIndex: KeyIndex,
  threads: EngineThreads,
  pacer: Pacer,
): Pick<StoreContext, 'rawEngine' | 'rawBackgroundEngine' | 'engine' | 'engines'> {
  const compact: Engine['compact'] = (...range) =>
    pacer.paceCompaction(() => rawEngine.compact(...range))
  const engine: Engine = {
    ...joinedEngine(rawEngine),
    write: (batch) => keyIndex.write(batch),
    compact,
  }
  const rawBackgroundEngine = { ...threads.scheduled(rawEngine).background, compact }
  return { rawEngine, rawBackgroundEngine, engine, engines: threads.scheduled(engine) }
}

function inBackground(context: StoreContext): StoreContext {
  return { ...context, engine: context.engines.background, rawEngine: context.rawBackgroundEngine }
}
