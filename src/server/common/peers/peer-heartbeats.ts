/**
 * Sends and receives peer heartbeats: one message per peer and heartbeat interval, however many
 * shards the two nodes share. Each part of the message has its own consumer:
 *
 * - the boot id and the arrival itself feed the failure detector;
 * - the clock sample feeds clock synchronization and the round trips;
 * - the health flags say whether the sender should lead shards;
 * - the latencies let the receiver find out whether it is slower than its peers;
 * - the map version tells the receiver that its cluster map is old;
 * - leader announcements update the routing table;
 * - the coalesced Raft heartbeats go to the `RaftPayload`.
 *
 * Idle peers get a heartbeat only every few intervals, so that a large or idle cluster stays cheap.
 */
import type { NodeId } from '../../../base/ids.ts'
import type { PeerHeartbeat, HealthFlags } from '../../../net/peer/transport.ts'
import type { NodeContext } from '../context/node-context.ts'
import type { RoundTrips } from '../../flow/signals/round-trips.ts'
import type { ClusterClock } from './cluster-clock.ts'
import { HeartbeatOutbox, type HeartbeatOutboxOptions } from './heartbeat-outbox.ts'
import type { LeaderAnnouncer } from './leader-announcer.ts'
import { HeartbeatSchedule, IDLE_PERIOD_MIN } from './heartbeat-schedule.ts'
import { FailureDetector } from './failure-detector.ts'
import { PeerHealth } from './peer-health.ts'
import { PeerLatencies } from './peer-latencies.ts'

/** The Raft layer, whose coalesced heartbeats travel inside peer heartbeats. */
export interface RaftPayload {
  /** Whether no Raft group on this node needs a heartbeat at every interval. */
  readonly isIdle: boolean
  /** Whether this node leads the placement group, whose heartbeats set the pace of idle nodes. */
  readonly leadsPlacement: boolean
  /**
   * Nodes with a replica of a group that is active here.
   * @param peerCount the search may end once more nodes than this are found
   */
  activeNodes(peerCount: number): ReadonlySet<NodeId>
  /** Nodes with a replica of any group that has one here. */
  neighbors(): ReadonlySet<NodeId>
  /** Called at the start of each heartbeat interval. */
  beginInterval(): void
  /** Adds this interval's Raft heartbeats to the outbox. */
  addHeartbeats(): void
  /** @param hasRestarted whether the sender's boot id differs from that of its last heartbeat */
  receive(from: NodeId, heartbeat: PeerHeartbeat, hasRestarted: boolean): void
}

export interface PeerHeartbeatsOptions extends HeartbeatOutboxOptions, Pick<NodeContext, 'ticker'> {
  readonly roundTrips: RoundTrips
  readonly peers: ReadonlySet<NodeId>
  /** Ticks per heartbeat interval. */
  readonly heartbeatTicks: number
  /** Ticks of silence after which a peer counts as failed. */
  readonly electionTicks: number
  readonly clockSync: Pick<ClusterClock, 'sampleFor' | 'receiveSample'>
  readonly announcements: LeaderAnnouncer
}

export class PeerHeartbeats {
  readonly failureDetector: FailureDetector
  /** The health flags that peers have reported. */
  readonly health = new PeerHealth()
  readonly latencies: PeerLatencies
  readonly outbox: HeartbeatOutbox
  private readonly options: PeerHeartbeatsOptions
  private readonly schedule = new HeartbeatSchedule()
  private raft!: RaftPayload
  private ticksToInterval: number
  private ticksSinceAligned = Infinity
  private isStopped = false

  constructor(options: PeerHeartbeatsOptions) {
    this.options = options
    this.ticksToInterval = options.heartbeatTicks
    this.failureDetector = new FailureDetector(options.electionTicks)
    this.latencies = new PeerLatencies(options.roundTrips, this.failureDetector)
    this.outbox = new HeartbeatOutbox(options)
  }

  /** Registers the Raft layer. Must be called before the first tick or message. */
  attach(raft: RaftPayload): void {
    this.raft = raft
  }

  /**
   * How many ticks the ticker may coalesce: while the node is idle, those up to the next heartbeat.
   * Later ticks would count as silence of peers that have had no time to respond.
   */
  get ticksPerWakeup(): number {
    if (!this.isIdle) return 1
    return (this.schedule.intervalsToIdle - 1) * this.options.heartbeatTicks + this.ticksToInterval
  }

  /** Whether this is one of the intervals in which idle peers get their heartbeat. */
  get isIdleInterval(): boolean {
    return this.schedule.isIdleInterval
  }

  /** The health flags that this node reports. */
  get localHealth(): HealthFlags {
    return this.outbox.healthFlags
  }

  /** Changes this node's health flags, and sends them to all peers at once. */
  setLocalHealth(flags: HealthFlags): void {
    this.outbox.healthFlags = flags
    this.broadcast()
  }

  /** Sends this node's current health flags and map version to all peers. */
  broadcast(): void {
    this.outbox.flush()
    for (const peer of this.options.peers) this.outbox.to(peer)
    this.outbox.flush()
  }

  /** Exchanges heartbeats with the peer at the full rate for a while, to detect a failure early. */
  monitor(peer: NodeId): void {
    this.schedule.monitor(peer)
    this.options.ticker.expedite()
  }

  /**
   * Counts ticks that the node was too busy to run toward the next heartbeat. Its peers have not
   * missed them, and would take a node whose turns last half an election timeout for dead.
   */
  missTicks(count: number): void {
    this.ticksToInterval = Math.max(1, this.ticksToInterval - count)
  }

  /** Sends what is due. Call once per tick, after the Raft groups have ticked. */
  tick(): void {
    if (this.isStopped) return
    this.ticksSinceAligned++
    const isDue = --this.ticksToInterval === 0
    if (isDue) {
      this.ticksToInterval = this.options.heartbeatTicks
      this.raft.beginInterval()
      this.addPeerHeartbeats()
      this.raft.addHeartbeats()
    }
    if (this.options.announcements.takeFresh() || isDue) this.addAnnouncements()
    this.outbox.flush()
  }

  receive(from: NodeId, heartbeat: PeerHeartbeat): void {
    if (this.isStopped) return
    const { ticker, clockSync, roundTrips, announcements } = this.options
    const { failureDetector, raft } = this
    const { clock, pause, close } = heartbeat
    ticker.catchUp()
    if (clock !== undefined) {
      clockSync.receiveSample(from, clock)
      roundTrips.record(from, clock)
    }
    this.health.record(from, heartbeat.healthFlags, heartbeat.latencies)
    this.latencies.record(from, heartbeat.latencies)
    const hasRestarted = failureDetector.recordHeartbeat(from, heartbeat.bootId)
    if (clock !== undefined) failureDetector.recordEcho(from, clock.echoMicros)
    if (pause > 0) {
      failureDetector.allowSilence(from, this.extraTicks(pause))
      this.schedule.setMonitoredBy(from, close)
      // From now on the peer counts each interval without a heartbeat as silence.
      if (close) ticker.expedite()
    }
    raft.receive(from, heartbeat, hasRestarted)
    if (announcements.receive(from, heartbeat))
      this.outbox.to(from).announcements = announcements.pendingFor(from)
    const hasRaftHeartbeats = heartbeat.heartbeats.shards.length > 0
    if (hasRaftHeartbeats && this.isIdle && !raft.leadsPlacement) this.alignWithPlacement()
    this.outbox.flush()
  }

  stop(): void {
    this.isStopped = true
  }

  private get isIdle(): boolean {
    return this.raft.isIdle && this.schedule.isIdle && this.failureDetector.areAllRecent
  }

  /**
   * An idle node sends its heartbeats when those of the placement leader arrive, which saves a
   * process wakeup. Its own timer is set one tick later than the leader's, as a fallback.
   */
  private alignWithPlacement(): void {
    // A busy leader sends in every interval.
    if (this.ticksSinceAligned <= (IDLE_PERIOD_MIN - 1) * this.options.heartbeatTicks) return
    this.ticksSinceAligned = 0
    this.schedule.skipToIdleInterval()
    this.addPeerHeartbeats()
    this.ticksToInterval = this.options.heartbeatTicks + 1
    this.options.ticker.extendWait()
  }

  private addPeerHeartbeats(): void {
    const { peers, clockSync } = this.options
    const { schedule, failureDetector, outbox } = this
    schedule.beginInterval(peers.size, this.raft.activeNodes(peers.size), () =>
      this.raft.neighbors(),
    )
    for (const peer of peers) {
      // A peer that becomes active or idle is due at once, so the detector misses no change.
      if (!schedule.takeDue(peer)) continue
      const isMonitored = schedule.isMonitored(peer)
      const intervals = schedule.periodOf(peer)
      failureDetector.setMonitored(peer, isMonitored, this.extraTicks(intervals))
      const heartbeat = outbox.to(peer)
      heartbeat.clock = clockSync.sampleFor(peer)
      heartbeat.pause = intervals
      heartbeat.close = isMonitored
    }
  }

  private addAnnouncements(): void {
    const { announcements, peers } = this.options
    for (const peer of announcements.lagging) {
      if (!peers.has(peer) || !this.failureDetector.isLive(peer)) continue
      const pending = announcements.pendingFor(peer)
      if (pending !== undefined) this.outbox.to(peer).announcements = pending
    }
  }

  /** Additional ticks of silence allowed to a node that sends a heartbeat every `intervals`. */
  private extraTicks(intervals: number): number {
    return 2 * (intervals - 1) * this.options.heartbeatTicks
  }
}
