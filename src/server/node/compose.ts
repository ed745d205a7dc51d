/**
 * The parts of a node, and what each gets (docs/design/01-architecture.md "One binary, three
 * roles").
 *
 * They are made from top to bottom. A part can use at once what stands above it. What stands below
 * can only be named in a function that is called later, when the node runs; the compiler checks
 * that. The order also decides which part draws random numbers first, so simulated runs depend on
 * it.
 */
import { unreachable } from '../../base/assert.ts'
import { HybridClock } from '../../base/hybrid-clock.ts'
import { nodeId, PLACEMENT_SHARD, type NodeId, type ShardId } from '../../base/ids.ts'
import { SuspendDetector } from '../../base/suspend-detector.ts'
import { silentTrace } from '../../base/trace.ts'
import type { NodeConfig } from '../../config/config.ts'
import type { HeartbeatAnswer, NodeHandlers, Transport } from '../../net/peer/transport.ts'
import { eraOf } from '../../placement/era.ts'
import { isResting } from '../../placement/nodes.ts'
import type { MapDelta } from '../../placement/view.ts'
import { AccessControl } from '../access/access-control.ts'
import { ClusterState } from '../cluster/cluster-state.ts'
import type { LeaderHint } from '../cluster/leader-table.ts'
import { MapFeed, MapPublisher } from '../cluster/map-feed.ts'
import { PlacementSearch } from '../cluster/placement-search.ts'
import { RangeDigests } from '../check/range-digests.ts'
import { ReplicaChecks } from '../check/replica-checks.ts'
import { Gateway } from '../gateway/gateway.ts'
import { RouteFeed } from '../gateway/route-feed.ts'
import { TransactionRunner } from '../gateway/transaction-runner.ts'
import { LeaderNews } from '../multiraft/leader-news.ts'
import { outOfStep } from '../multiraft/out-of-step.ts'
import { RaftDriver } from '../multiraft/raft-driver.ts'
import { KvReplica } from '../replica/kv-replica.ts'
import type { ReplicaNews } from '../replica/news.ts'
import { ForwardAnswers } from '../routing/forward-answers.ts'
import { ShardRouter } from '../routing/shard-router.ts'
import { SnapshotSender } from '../snapshot/sender.ts'
import { AgreedClock } from './agreed-clock.ts'
import { ClockJudgement } from './clock-judgement.ts'
import { Compactions } from './compactions.ts'
import { NodeConditions } from './conditions.ts'
import { Departures } from './departures.ts'
import { ContactBook } from './contact-book.ts'
import { DescriptorNews } from './descriptor-news.ts'
import type { NodeEnvironment } from './environment.ts'
import { Founding } from './founding.ts'
import { GarbageKeeper } from './garbage-keeper.ts'
import { nodeHandlers } from './handlers.ts'
import { joinedEngine } from './joined-engine.ts'
import { KeyspacePurge } from './keyspace-purge.ts'
import { Lateness } from './lateness.ts'
import { LeaderFitness } from './leader-fitness.ts'
import { LostShards } from './lost-shards.ts'
import { MapTrust } from './map-trust.ts'
import { Measures } from './measures.ts'
import { Meetings } from './meetings.ts'
import { Newcomers } from './newcomers.ts'
import { ownClockAfterMs } from './own-clock.ts'
import { PlacementDoor } from './placement-door.ts'
import { PlacementMember } from './placement-member.ts'
import { processAlarms } from './process-alarms.ts'
import { Registration } from './registration.ts'
import { foundingNodes } from './placement-host.ts'
import { raftTicks } from './raft-core.ts'
import { ReplicaHost } from './replica-host.ts'
import { Heartbeats } from './reports.ts'
import { ShardLoads } from './shard-loads.ts'
import { ShardSizes } from './shard-sizes.ts'
import { SpokenVersion } from './spoken-version.ts'
import { Ticker } from './ticker.ts'

/** Apply pauses while so much has been applied and is not being written yet. */
const UNSEALED_BYTES_MAX = 24 * 2 ** 20
/** What is applied reaches the engine so much later (docs/decisions/0018). */
const ENGINE_WRITE_DELAY_MS = 2_000

/** What a node is made from. A class, so that the fields of the next one can use it. */
class Given {
  readonly config: NodeConfig
  readonly environment: NodeEnvironment

  constructor(config: NodeConfig, environment: NodeEnvironment) {
    this.config = config
    this.environment = environment
  }
}

export class NodeParts extends Given {
  readonly self = nodeId(this.config.nodeId)
  /** The nodes that begin the placement group, if this one founds a cluster. */
  readonly founders = foundingNodes(this.config)
  /** All other nodes that this one knows. */
  readonly peers = new Set<NodeId>()
  readonly cluster = new ClusterState(this.environment.release)
  private readonly engine = joinedEngine(this.environment.engine)
  readonly book: ContactBook = new ContactBook({
    self: {
      node: this.self,
      address: this.config.advertise,
      bootCounter: this.environment.bootCounter,
    },
    stored: this.environment.contacts,
    keep: this.environment.keepContacts,
    found: (node, address) => this.meet(node, address),
    isRemoved: (node) => this.cluster.view.node(node)?.intent === 'removed',
  })
  /** Whether the replicas of earlier lives are back. */
  isRestored = false

  // ---- time

  /** The time that most nodes agree on: everything here goes by it. */
  readonly time: AgreedClock = new AgreedClock({
    clock: this.environment.clock,
    self: this.self,
    others: () => this.peers,
    boundMicros: () => this.cluster.limits.clockMaxAheadMicros,
    shiftMicros: () => this.cluster.view.settings.clockShiftMs * 1000,
    aloneAfterMs: () => ownClockAfterMs(this.cluster.view, this.self, this.config.nodeDownAfter),
    changed: () => {
      this.clockJudgement.changed()
      this.routes.timeChanged()
    },
  })
  readonly clock = new HybridClock(this.time)
  private readonly suspends = new SuspendDetector(this.environment.clock)
  readonly clockJudgement: ClockJudgement = new ClockJudgement({
    self: this.self,
    time: this.time,
    clock: this.clock,
    replicas: () => this.host.replicas(),
    log: this.environment.log,
  })

  // ---- consensus

  /** They look up the parts below when a message comes. */
  readonly handlers: NodeHandlers = nodeHandlers(this)
  readonly transport: Transport = this.environment.connect(
    this.handlers,
    () => this.clockJudgement.reading,
  )
  readonly leaderNews = new LeaderNews({
    bootId: this.environment.bootId,
    told: (leader, shards, terms) => this.router.leadersFound(leader, shards, terms),
  })
  readonly lateness = new Lateness()
  readonly ticker: Ticker = new Ticker({
    clock: this.environment.clock,
    scheduler: this.environment.scheduler,
    tickMs: this.config.raftTick,
    atOnce: () => (this.time.known && !this.host.hasWatchers ? this.driver.ticksAtOnce : 1),
    late: (lateMs) => this.lateness.note(lateMs),
  })
  readonly driver: RaftDriver = new RaftDriver({
    ticker: this.ticker,
    clock: this.environment.clock,
    scheduler: this.environment.scheduler,
    transport: this.transport,
    raftLog: this.environment.raftLog,
    engine: this.engine,
    self: this.self,
    bootId: this.environment.bootId,
    peers: () => this.peers,
    ...raftTicks(this.config),
    sleepAfterBeats: Math.ceil(this.config.raftHibernateAfter / this.config.raftHeartbeat),
    maxUnsealedBytes: UNSEALED_BYTES_MAX,
    engineWriteDelayMs: ENGINE_WRITE_DELAY_MS,
    checkpointBytes: outOfStep(this.config.checkpointBytes, this.config.nodeId),
    unknownReplica: (_from, envelope) => {
      if (this.isRestored) this.host.unknownReplica(envelope)
    },
    news: this.leaderNews,
    snapshotOffered: (from, replica, message) => this.host.snapshotOffered(from, replica, message),
    snapshotSegment: (shard, snapshot) => this.host.snapshotSegment(shard, snapshot),
    installSnapshot: (replica, snapshot) => this.host.installSnapshot(replica, snapshot),
    era: () => eraOf(this.cluster.view.placement),
    clockFor: (peer) => this.time.stampFor(peer),
    clockHeard: (peer, stamp) => this.time.heard(peer, stamp),
    snapshotSent: ({ shard }, to) => this.snapshots.offered(shard, to),
    fatal: this.environment.fatal,
  })
  readonly fitness = new LeaderFitness({
    self: this.self,
    driver: this.driver,
    time: this.time,
    diskReserve: this.config.diskReserve,
    resources: this.environment.resources,
    rests: () => isResting(this.cluster.view.node(this.self) ?? {}, this.clock.peek()),
    log: this.environment.log,
  })

  // ---- replicas

  readonly host: ReplicaHost = new ReplicaHost({
    config: this.config,
    self: this.self,
    identity: this.environment.identity,
    clock: this.clock,
    monotonic: this.environment.clock,
    scheduler: this.environment.scheduler,
    random: this.environment.random,
    engine: this.engine,
    raftLog: this.environment.raftLog,
    driver: this.driver,
    cluster: this.cluster,
    trace: silentTrace,
    transport: this.transport,
    log: (message, fields) => this.environment.log('info', message, fields),
    fatal: this.environment.fatal,
    conditions: new NodeConditions({
      self: this.self,
      config: this.config,
      cluster: this.cluster,
      time: this.time,
      suspends: this.suspends,
      isMapInDoubt: () => this.mapTrust.isInDoubt(),
      room: this.fitness.room,
      standings: this.driver.standings,
      replicaCount: () => this.host.count,
      lives: (node) => this.driver.hears(node),
      mayLead: (node) => this.fitness.mayLead(node),
    }),
    tell: (news) => this.replicaTold(news),
    placementChanged: (delta) => this.placementChanged(delta),
    release: this.environment.release,
  })
  readonly sizes = new ShardSizes(this.engine, (shard) => this.host.replica(shard))
  readonly garbage = new GarbageKeeper({
    engine: this.engine,
    clock: this.clock,
    monotonic: this.time,
    scheduler: this.environment.scheduler,
    settings: () => this.cluster.shardSettings,
    holds: () => this.cluster.view.holds,
    replicaOf: (shard) => this.host.replica(shard),
    unsealed: (shard) => this.driver.unsealed(shard),
    fatal: this.environment.fatal,
  })
  readonly compactions = new Compactions({
    clock: this.environment.clock,
    engine: this.engine,
    replicas: () => this.host.replicas(),
    fatal: this.environment.fatal,
  })
  readonly snapshots = new SnapshotSender({
    // Rows travel as they are stored.
    engine: this.environment.engine,
    driver: this.driver,
    clock: this.environment.clock,
    scheduler: this.environment.scheduler,
    concurrentMax: this.config.snapshotConcurrent,
    bytesPerSecond: this.config.snapshotRate,
    self: this.self,
    lateMs: () => this.lateness.take(),
    replica: (shard) => this.host.replica(shard),
    firstIndexOf: (shard) => this.environment.raftLog.shard(shard).firstIndex(),
  })

  readonly digests = new RangeDigests({
    engine: this.engine,
    clock: this.environment.clock,
    scheduler: this.environment.scheduler,
    fatal: this.environment.fatal,
  })

  // ---- requests

  readonly router: ShardRouter = new ShardRouter({
    clock: this.environment.clock,
    scheduler: this.environment.scheduler,
    random: this.environment.random,
    transport: this.transport,
    cluster: this.cluster,
    local: this.host,
    self: this.self,
    leaderChanged: (shard) => this.routes.leaderChanged(shard),
    reaches: (node) => this.driver.reaches(node),
  })
  readonly forwardAnswers = new ForwardAnswers({
    self: this.self,
    shards: this.host,
    clock: this.environment.clock,
    scheduler: this.environment.scheduler,
    leaderOf: (shard) => this.router.leaderOf(shard),
    reaches: (node) => this.driver.answers(node),
    transport: this.transport,
  })
  readonly transactions = new TransactionRunner({
    clock: this.environment.clock,
    scheduler: this.environment.scheduler,
    random: this.environment.random,
    router: this.router,
    contradiction: (message) => this.environment.log('error', message),
  })
  readonly access: AccessControl = new AccessControl({
    cluster: this.cluster,
    clusterId: this.config.clusterId,
    nowMs: () => this.environment.clock.wallMicros() / 1000,
    secrets: this.environment.secrets,
    certificates: this.environment.certificates,
    changed: (users) => this.gateway.rightsChanged(users),
  })
  readonly routes = new RouteFeed(this.cluster, this.router, this.environment.scheduler)
  readonly gateway = new Gateway(
    {
      cluster: this.cluster,
      access: this.access,
      router: this.router,
      transactions: this.transactions,
      commits: this.host.commits,
      clock: this.clock,
      possibleLagMicros: () => this.time.possibleLagMicros(),
      timeKnown: () => this.time.known,
      timeGuessed: () => this.time.guessed,
      monotonic: this.time,
      requestTimeoutMs: this.config.requestTimeout,
      requestsMax: this.config.requestsMax,
      clusterId: this.config.clusterId,
      clientId: this.environment.gatewayId,
      onBug: (error) => this.environment.log('error', 'a request failed by a bug', { error }),
    },
    this.routes,
  )

  readonly checks: ReplicaChecks = new ReplicaChecks({
    self: this.self,
    clock: this.environment.clock,
    scheduler: this.environment.scheduler,
    now: () => this.clock.peek(),
    everyMs: this.config.replicaCheckEvery,
    settings: () => this.cluster.shardSettings,
    transport: this.transport,
    digests: this.digests,
    replicas: () => this.host.replicas(),
    replicaOf: (shard) => this.host.replica(shard),
    leaderOf: (shard) => this.router.leaderOf(shard)?.node,
    alarm: (message, fields) => this.environment.log('error', message, fields),
    fatal: this.environment.fatal,
  })

  // ---- placement

  readonly publisher = new MapPublisher(this.cluster, () => this.member.leaderHints())
  readonly member: PlacementMember = new PlacementMember({
    self: this.self,
    config: this.config,
    clock: this.clock,
    time: this.time,
    host: this.host,
    router: this.router,
    transport: this.transport,
    cluster: this.cluster,
    publisher: this.publisher,
    suspends: this.suspends,
    isConnected: (node) => this.driver.hears(node),
    isRestored: () => this.isRestored,
    hinted: (hints) => this.hinted(hints),
    lastLeader: () => this.heartbeats.confirmedLeader,
    release: this.environment.release,
    secrets: this.environment.secrets,
    log: this.environment.log,
  })
  readonly placement: PlacementDoor = new PlacementDoor({
    self: this.self,
    members: () => this.placementNodes,
    host: this.host,
    member: this.member,
    cluster: this.cluster,
    transport: this.transport,
    clock: this.environment.clock,
    scheduler: this.environment.scheduler,
    lastLeader: () => this.heartbeats.placementLeader,
    answers: (node) => this.driver.answers(node),
  })
  readonly spokenVersion = new SpokenVersion({
    release: this.environment.release,
    present: () => {
      const { version, clusterVersion } = this.cluster.view
      return version === 0 ? undefined : clusterVersion
    },
    scheduler: this.environment.scheduler,
    keep: this.environment.keepVersion,
    fatal: this.environment.fatal,
  })
  readonly purge = new KeyspacePurge(this.cluster.view, () => this.host.replicas())
  readonly news = new DescriptorNews({
    self: this.self,
    cluster: this.cluster,
    propose: (command) => this.placement.propose(command),
    replicas: () => this.host.replicas(),
  })
  readonly departures = new Departures({
    self: this.self,
    cluster: this.cluster,
    replica: (shard) => {
      return shard === PLACEMENT_SHARD ? this.host.placement : this.host.replica(shard)
    },
    remove: (replica) => this.host.remove(replica),
  })
  private readonly sources = new PlacementSearch(
    () => this.placementNodes.filter((node) => node !== this.self),
    () => [...this.peers],
  )
  private readonly leaderSearch = new PlacementSearch(
    () => this.placementNodes,
    () => [...this.peers],
  )
  readonly lostShards = new LostShards({
    self: this.self,
    clock: this.clock,
    cluster: this.cluster,
    replica: (shard) => this.host.replica(shard),
    touch: (shard) => this.driver.touch(shard),
    propose: (command) => this.placement.propose(command),
    inherit: (replica, heir, at) => this.host.inherit(replica, heir, at),
    remove: (replica) => this.host.remove(replica),
  })
  readonly mapTrust: MapTrust = new MapTrust({
    clock: this.environment.clock,
    downAfterMs: this.config.nodeDownAfter,
    keptMs: this.environment.contacts.currentAtMs,
    keep: (atMs) => this.book.mapWasCurrent(atMs),
    changed: (trusted) => {
      this.driver.setPassive(!trusted)
      const what = trusted ? 'the map is current' : 'this node was away: it needs a current map'
      this.environment.log(
        'info',
        `${what}; replicas here elect ${trusted ? '' : 'no '}leaders`,
        {},
      )
    },
  })
  readonly feed = new MapFeed({
    cluster: this.cluster,
    transport: this.transport,
    clock: this.environment.clock,
    scheduler: this.environment.scheduler,
    nextSource: () => this.sources.next(),
    isMember: (node) => this.placementNodes.includes(node),
    isOwnSource: () => {
      const version = this.host.placement?.machine.version ?? -1
      return version >= this.cluster.view.version
    },
    hinted: (hints) => this.hinted(hints),
  })
  readonly registration = new Registration({
    self: this.self,
    config: this.config,
    identity: this.environment.identity,
    bootId: this.environment.bootId,
    bootCounter: this.environment.bootCounter,
    release: this.environment.release,
    clock: this.environment.clock,
    driver: this.driver,
    resources: this.environment.resources,
    mapVersion: () => this.cluster.view.version,
    alarms: () => [
      ...this.checks.alarms(),
      ...this.host.alarms(),
      ...processAlarms(this.environment, this.self),
    ],
    log: this.environment.log,
    fatal: this.environment.fatal,
  })
  readonly newcomers = new Newcomers({
    self: this.self,
    clusterId: this.config.clusterId,
    clock: this.clock,
    cluster: this.cluster,
    contacts: this.book,
    placement: this.placement,
    transport: this.transport,
    scheduler: this.environment.scheduler,
    reaches: (node) => this.driver.answers(node),
  })
  readonly meetings = new Meetings({
    address: this.config.advertise,
    hints: this.config.join,
    stored: this.environment.contacts,
    book: this.book,
    transport: this.transport,
    peers: () => this.peers,
    answers: (peer) => this.driver.answers(peer),
    fatal: this.environment.fatal,
  })
  readonly heartbeats: Heartbeats = new Heartbeats({
    self: this.self,
    clock: this.environment.clock,
    scheduler: this.environment.scheduler,
    transport: this.transport,
    nextCandidate: () => this.leaderSearch.next(),
    knownLeader: () => this.host.placement?.leaderNode,
    ownAnswer: (heartbeat) => this.member.heartbeat(heartbeat),
    replicas: () => this.host.replicas(),
    changedReplicas: () => changedReplicas(this.driver),
    now: () => this.clock.peek(),
    replicaOf: (shard) => this.host.replica(shard),
    isFounded: () => this.cluster.view.shards.size > 0,
    sizes: this.sizes,
    loads: new ShardLoads(this.environment.clock),
    describe: () => this.registration.describe(),
    heard: (answer, roundTripMs) => this.placementAnswered(answer, roundTripMs),
    refused: (refusal) => this.registration.answered(refusal),
  })
  readonly founding = new Founding({
    // A founder that is the only one is known by the other members.
    others: (this.founders.length > 1
      ? this.founders
      : this.config.members.map(({ node }) => nodeId(node))
    ).filter((node) => node !== this.self),
    identity: this.environment.identity,
    scheduler: this.environment.scheduler,
    ask: (founder) =>
      this.transport.heartbeat(founder, {
        ...this.registration.describe(),
        shards: [],
        full: false,
      }),
    free: () => void this.host.foundPlacement().catch(this.environment.fatal),
    foreign: () => this.environment.fatal(this.registration.foreignDirectory()),
    waitingFor: (missing) => {
      this.environment.log('warn', 'the cluster begins when all founders are up', { missing })
    },
  })

  // ---- what operators see

  readonly measures = new Measures({
    self: this.self,
    time: this.time,
    cluster: this.cluster,
    driver: this.driver,
    host: this.host,
    router: this.router,
    raftLog: this.environment.raftLog,
    resources: this.environment.resources,
  })

  /** The nodes that hold the placement group, as far as this one knows. */
  get placementNodes(): readonly NodeId[] {
    const known = [this.cluster.view.placementNodes, this.book.contacts.placement, this.founders]
    return known.find((nodes) => nodes.length > 0) ?? []
  }

  /** Another node is at this address now. */
  meet(node: NodeId, address: string): void {
    // The list of initial members, which every start reads, still names removed nodes.
    if (node === this.self || this.cluster.view.node(node)?.intent === 'removed') return
    this.peers.add(node)
    this.transport.setPeer(node, address)
  }

  /** The node was removed for good: it does not count any more. */
  part(node: NodeId): void {
    this.peers.delete(node)
    this.transport.peerRemoved?.(node)
    this.book.forget(node)
  }

  // ---- news that concerns several parts

  private replicaTold(news: ReplicaNews): void {
    switch (news.kind) {
      case 'leader-changed':
        this.leaderChanged(news.shard)
        break
      case 'overdue':
        this.transactions.recoverOverdue(news.record.id, news.record.participants)
        break
      case 'unforgotten':
        this.transactions.deliverAgain(news.commit)
        break
      case 'split':
        this.news.split([news.parent, news.child], news.isLed)
        break
      case 'members-changed':
        this.news.membersChanged(news.descriptor, news.isLed)
        break
      case 'sealed':
        this.engineChanged(news.shard)
        break
      default:
        unreachable(news)
    }
  }

  private leaderChanged(shard: ShardId): void {
    const leader = this.host.leaderOf(shard)
    if (leader !== undefined) this.router.leaderFound(shard, leader.node, leader.term)
    else this.routes.leaderChanged(shard)
    const serves = leader !== undefined && this.host.leads(shard)
    this.leaderNews.serves(shard, serves ? leader.term : 0)
    if (serves) this.heartbeats.hurry()
  }

  private placementChanged(delta: MapDelta): void {
    this.cluster.apply(delta)
  }

  /** The engine has what this shard applied: it may have something to forget, and another size. */
  private engineChanged(shard: ShardId): void {
    const replica = this.host.replica(shard)
    if (replica === undefined) return
    this.garbage.note(replica)
    if (replica.serving) this.sizes.note(replica)
  }

  /**
   * The placement leader tells which nodes lead which shards. This matters while it is new; later
   * changes come sooner from the leaders of the shards themselves.
   */
  private hinted(hints: readonly LeaderHint[]): void {
    for (const { shard, leader, term } of hints) this.router.leaderFound(shard, leader, term)
    this.publisher.hinted(hints)
  }

  private placementAnswered(answer: HeartbeatAnswer, ageMs: number): void {
    this.feed.leaderHas(answer.mapVersion)
    const isCurrent = this.cluster.view.version >= answer.mapVersion
    if (isCurrent) this.garbage.holdsKnown(ageMs, answer.wallMicros)
    if (answer.refusal === undefined) this.mapTrust.heard(isCurrent, ageMs)
  }
}

/** Key-value replicas that have changed since the last time that this was iterated. */
function* changedReplicas(driver: RaftDriver): Generator<KvReplica> {
  for (const replica of driver.takeChanged()) if (replica instanceof KvReplica) yield replica
}
