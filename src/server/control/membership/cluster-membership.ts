/**
 * The membership subsystem: this node's relationship with the placement group. It bootstraps a new
 * cluster, admits joining nodes, registers this node through periodic status reports, follows the
 * cluster map, and gives the other subsystems a client for placement commands. On a node that holds
 * a placement replica, it also serves the placement RPCs.
 */
import { nodeId, PLACEMENT_SHARD, type NodeId } from '../../../base/ids.ts'
import type { StatusReportResponse } from '../../../net/peer/transport.ts'
import type { ReplicaAlarm } from '../../../net/peer/check-codec.ts'
import type { LeaderHint } from '../../common/cluster/leader-table.ts'
import { MapFeed } from '../../common/cluster/map-feed.ts'
import { MapPublisher } from '../../common/cluster/map-publisher.ts'
import { PeerMapFeed } from '../../common/cluster/peer-map-feed.ts'
import { PlacementSearch } from '../../common/cluster/placement-search.ts'
import type { NodeContext } from '../../common/context/node-context.ts'
import { buildNotices } from '../../store/maintenance/index-builds.ts'
import type { Maintenance } from '../../store/maintenance/maintenance.ts'
import type { RaftDriver } from '../../store/multiraft/raft-driver.ts'
import type { Peers } from '../../common/peers/peers.ts'
import type { ShardRouter } from '../../common/routing/shard-router.ts'
import { initialPlacementNodes } from '../../store/lifecycle/placement-lifecycle.ts'
import type { Store } from '../../store/lifecycle/store.ts'
import { Bootstrapper } from './bootstrapper.ts'
import { MapFreshness } from './map-freshness.ts'
import { JoinService } from './join-service.ts'
import { PlacementClient } from './placement-client.ts'
import { PlacementService } from './placement-service.ts'
import { dialAlarms } from '../../common/peers/dial-alarms.ts'
import { processAlarms } from './process-alarms.ts'
import { Registration } from './registration.ts'
import { StatusReporter } from './status-reporter.ts'
import { ShardLoads } from './shard-loads.ts'
import { VersionGuard } from './version-guard.ts'
import { catchUpAlarms } from './catch-up-alarms.ts'

export interface MembershipDependencies {
  readonly peers: Peers
  readonly driver: Pick<RaftDriver, 'setPassive'>
  readonly store: Store
  readonly router: ShardRouter
  readonly maintenance: Pick<Maintenance, 'sizes' | 'gc' | 'checks' | 'index'>
  readonly latency: { alarms(): readonly ReplicaAlarm[] }
}

export class ClusterMembership {
  /** Sends commands and queries to the placement leader, wherever it is. */
  readonly placement: PlacementClient
  /** Serves placement RPCs from the local placement replica. */
  readonly placementService: PlacementService
  readonly joinService: JoinService
  readonly registration: Registration
  readonly statusReporter: StatusReporter
  readonly mapFreshness: MapFreshness
  private readonly context: NodeContext
  private readonly dependencies: MembershipDependencies
  /** The initial members of the placement group; empty on a node that joined later. */
  private readonly initialMembers: readonly NodeId[]
  private readonly publisher: MapPublisher
  private readonly feed: MapFeed
  private readonly peerFeed: PeerMapFeed
  private readonly versionGuard: VersionGuard
  private readonly bootstrapper: Bootstrapper

  constructor(context: NodeContext, dependencies: MembershipDependencies) {
    const { config, cluster } = context
    const { peers, store } = dependencies
    this.context = context
    this.dependencies = dependencies
    this.initialMembers = initialPlacementNodes(config)
    this.publisher = new MapPublisher({
      ...context,
      deltaSince: (version) => this.placementService.deltaSince(version),
      leaderHints: () => this.placementService.leaderHints(),
    })
    this.placementService = new PlacementService({
      ...context,
      ...dependencies,
      publisher: this.publisher,
      // Hints from another node are not passed on, because two nodes may watch each other.
      hinted: (hints) => {
        this.applyLeaderHints(hints)
        this.publisher.publishLeaderHints(hints)
      },
      lastLeader: () => this.statusReporter.confirmedLeader,
    })
    this.placement = new PlacementClient({
      ...context,
      store,
      peers,
      members: () => this.placementNodes,
      service: this.placementService,
      lastLeader: () => this.statusReporter.placementLeader,
    })
    this.versionGuard = new VersionGuard({
      ...context,
      currentVersion: () => (cluster.view.version === 0 ? undefined : cluster.view.clusterVersion),
      save: async (version) => {
        await context.saveVersion(version)
        // Software that would not maintain the key index now refuses the directory.
        if (version.number < context.release.oldestServed) return
        dependencies.store.keyIndex.enable()
        dependencies.maintenance.index.tick()
      },
    })
    this.joinService = new JoinService({
      ...context,
      peers,
      placement: this.placement,
    })
    this.mapFreshness = this.createMapFreshness()
    this.feed = this.createMapFeed()
    this.peerFeed = new PeerMapFeed({
      ...context,
      peers,
      isMember: (node) => this.placementNodes.includes(node),
    })
    this.registration = this.createRegistration()
    this.statusReporter = this.createStatusReporter()
    this.bootstrapper = this.createBootstrapper()
  }

  /** The nodes that hold the placement group, as far as this node knows. */
  get placementNodes(): readonly NodeId[] {
    const mapped = this.context.cluster.view.placementNodes
    const stored = this.dependencies.peers.addressBook.placementNodes
    return [mapped, stored, this.initialMembers].find((nodes) => nodes.length > 0) ?? []
  }

  /**
   * Bootstraps the cluster if needed, and starts following the cluster map and sending status
   * reports.
   */
  async start(): Promise<void> {
    const { peers, store } = this.dependencies
    if (!this.mustBootstrap) this.feed.tick()
    else if (this.context.config.members.length === 1) await store.bootstrapPlacement()
    else this.bootstrapper.start()
    // A node without peers is a majority by itself, and knows cluster time at once.
    peers.time.update()
    this.statusReporter.start()
  }

  /** Keeps the replicas out of elections after a long downtime. Call before they are restored. */
  checkDowntime(): void {
    const logs = [...this.context.raftLog.shardLogs()]
    if (logs.some(({ shard }) => shard !== PLACEMENT_SHARD)) this.mapFreshness.checkAtStartup()
  }

  /** Call at every Raft tick, before the groups tick: the process may have been paused. */
  tick(): void {
    this.mapFreshness.tick()
    this.placementService.advanceOperators()
  }

  /** Call with the map version in each peer heartbeat. */
  observePeerMap(peer: NodeId, version: number): void {
    if (this.dependencies.store.isRestored && !this.mustBootstrap)
      this.peerFeed.observe(peer, version)
  }

  everySecond(): void {
    this.placementService.tick()
    if (!this.mustBootstrap) this.feed.tick()
  }

  /**
   * Checks the changed map against this node. Reports a fatal error if this software does not
   * support the cluster version, or if another data directory is registered under this node's id.
   * @returns false if another data directory is registered; the caller must then ignore the change
   */
  mapChanged(): boolean {
    const { self, cluster } = this.context
    this.versionGuard.mapChanged()
    const registered = cluster.view.node(self)?.identity ?? ''
    if (registered === '' || registered === this.context.identity) return true
    this.context.fatal(this.registration.foreignDirectoryError())
    return false
  }

  stop(): void {
    this.statusReporter.close()
    this.bootstrapper.close()
    this.placement.close()
    this.publisher.close()
    this.feed.close()
    this.peerFeed.close()
  }

  /** An initial member that has already been in the placement group must not bootstrap again. */
  private get mustBootstrap(): boolean {
    const { store } = this.dependencies
    const isInitial = this.initialMembers.includes(this.context.self)
    return isInitial && store.placement === undefined && !store.hasLeftPlacement
  }

  /**
   * The placement leader reports which nodes lead which shards. This matters on a node that has
   * just started; later, the shard leaders' own announcements arrive first.
   */
  private applyLeaderHints(hints: readonly LeaderHint[]): void {
    const { router } = this.dependencies
    for (const { shard, leader, term } of hints) router.leaderFound(shard, leader, term)
  }

  private placementResponded(response: StatusReportResponse, ageMs: number): void {
    this.feed.observeLeaderVersion(response.mapVersion)
    const isCurrent = this.context.cluster.view.version >= response.mapVersion
    if (isCurrent)
      this.dependencies.maintenance.gc.protectedTimestampsReceived(ageMs, response.wallMicros)
    if (response.rejection === undefined) this.mapFreshness.recordResponse(isCurrent, ageMs)
  }

  private createMapFreshness(): MapFreshness {
    const { config } = this.context
    const { peers, driver } = this.dependencies
    return new MapFreshness({
      clock: this.context.clock,
      downAfterMs: config.nodeDownAfter,
      savedMs: this.context.contacts.currentAtMs,
      save: (atMs) => peers.addressBook.setMapCurrentAt(atMs),
      changed: (isCurrent) => {
        driver.setPassive(!isCurrent)
        const message = isCurrent
          ? 'the cluster map is current; local replicas take part in elections again'
          : 'this node was offline; local replicas stay out of elections until its cluster map is current'
        this.context.log('info', message, {})
      },
    })
  }

  private createMapFeed(): MapFeed {
    const { self, cluster } = this.context
    const { peers, store } = this.dependencies
    const sources = new PlacementSearch(
      // Each node starts with another member, so that they share the watchers.
      () => {
        const members = this.placementNodes.filter((node) => node !== self)
        const first = self % members.length
        return [...members.slice(first), ...members.slice(0, first)]
      },
      () => [...peers.nodes],
    )
    return new MapFeed({
      ...this.context,
      nextSource: () => sources.next(),
      isMember: (node) => this.placementNodes.includes(node),
      isOwnSource: () => (store.placement?.machine.version ?? -1) >= cluster.view.version,
      onLeaderHints: (hints) => this.applyLeaderHints(hints),
    })
  }

  private createRegistration(): Registration {
    const { self } = this.context
    const { peers, store, maintenance, latency } = this.dependencies
    return new Registration({
      ...this.context,
      peerHeartbeats: peers.heartbeats,
      alarms: () => [
        ...maintenance.checks.alarms(),
        ...maintenance.index.alarms(),
        ...buildNotices(this.context.self, this.context.cluster.view, maintenance.index),
        ...store.alarms(),
        ...catchUpAlarms(
          [...store.replicas(), ...(store.placement ? [store.placement] : [])],
          (shard) => this.context.raftLog.shard(shard).firstIndex(),
        ),
        ...dialAlarms(self, peers.dials.faults),
        ...latency.alarms(),
        ...processAlarms(this.context, self),
      ],
    })
  }

  private createStatusReporter(): StatusReporter {
    const { cluster, clock } = this.context
    const { peers, store, maintenance } = this.dependencies
    const candidates = new PlacementSearch(
      () => this.placementNodes,
      () => [...peers.nodes],
    )
    return new StatusReporter({
      ...this.context,
      nextCandidate: () => candidates.next(),
      knownLeader: () => store.placement?.leaderNode,
      handleLocally: (report) => this.placementService.handleStatusReport(report),
      replicas: () => store.replicas(),
      changedReplicas: () => store.takeChanged(),
      now: () => peers.clock.peek(),
      replicaOf: (shard) => store.replica(shard),
      isBootstrapped: () => cluster.view.shards.size > 0,
      sizes: maintenance.sizes,
      loads: new ShardLoads(clock),
      describe: () => this.registration.describe(),
      onResponse: (response, roundTripMs) => this.placementResponded(response, roundTripMs),
      onVerdict: (rejection) => this.registration.recordResponse(rejection),
    })
  }

  private createBootstrapper(): Bootstrapper {
    const { self, config, transport, log, fatal } = this.context
    const { initialMembers, registration } = this
    // If the placement group starts with one member, only the other nodes can detect that it has
    // lost its disk.
    const consulted =
      initialMembers.length > 1 ? initialMembers : config.members.map(({ node }) => nodeId(node))
    return new Bootstrapper({
      ...this.context,
      others: consulted.filter((node) => node !== self),
      query: (node) =>
        transport.call(node, 'statusReport', {
          ...registration.describe(),
          shards: [],
          full: false,
        }),
      onConfirmed: () => void this.dependencies.store.bootstrapPlacement().catch(fatal),
      onForeignDirectory: () => fatal(registration.foreignDirectoryError()),
      onWaiting: (missing) => {
        log('warn', 'waiting for all initial members to start before bootstrapping', { missing })
      },
    })
  }
}
