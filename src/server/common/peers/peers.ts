/**
 * The peers subsystem: what this node knows about the other nodes. It tracks their addresses,
 * detects their failures, synchronizes the clock with them, and exchanges health flags and leader
 * announcements. It depends on no other subsystem, so it works while no shard has a leader.
 */
import { HybridClock } from '../../../base/hybrid-clock.ts'
import { nodeId, type NodeId, type ShardId, type Timestamp } from '../../../base/ids.ts'
import { SuspendDetector } from '../../../base/suspend-detector.ts'
import type { ConnectionKind, HealthFlags } from '../../../net/peer/transport.ts'
import { recoveryEpochOf } from '../../../placement/state/recovery-epoch.ts'
import { placementNodesOf, type MapDelta } from '../../../placement/map/cluster-view.ts'
import type { NodeContext } from '../context/node-context.ts'
import { raftTicks } from '../context/raft-ticks.ts'
import { ClusterClock } from './cluster-clock.ts'
import { ClockMonitor } from './clock-monitor.ts'
import { AddressBook } from './address-book.ts'
import { DialMonitor } from './dial-monitor.ts'
import { LeaderAnnouncer } from './leader-announcer.ts'
import { LinkCheck } from './link-check.ts'
import { PeerDiscovery } from './peer-discovery.ts'
import { ownClockAfterMs } from './own-clock.ts'
import { PeerHeartbeats } from './peer-heartbeats.ts'

export interface PeersListener {
  /** Cluster time is known for the first time since the start. */
  timeKnown(): void
  /** Cluster time became known or jumped, or the local wall clock became skewed or correct. */
  timeChanged(): void
  /** `leader` has announced that it leads `shards` in the corresponding `terms`. */
  leadersAnnounced(leader: NodeId, shards: readonly ShardId[], terms: readonly number[]): void
  /** A peer that was reachable no longer is. */
  peerUnreachable(peer: NodeId): void
}

/**
 * An overloaded node multiplies its timeouts by this. Its peers' messages are probably late because
 * of that load, and an election would only add to it. Leases use the clock, and do not change.
 */
const OVERLOAD_TIMEOUT_FACTOR = 3

/** The least time between two comparisons of the clocks, in milliseconds for each peer. */
const COMPARISON_PAUSE_MS_PER_PEER = 1
/** Divides that time while cluster time is unknown, because the node cannot serve until then. */
const STARTUP_SPEEDUP = 5

export class Peers {
  readonly addressBook: AddressBook
  /** Cluster time: the wall clock time that a majority of nodes agrees on. */
  readonly time: ClusterClock
  /** The hybrid logical clock, driven by cluster time. */
  readonly clock: HybridClock
  readonly suspends: SuspendDetector
  readonly announcements: LeaderAnnouncer
  readonly heartbeats: PeerHeartbeats
  readonly linkCheck: LinkCheck
  readonly dials: DialMonitor
  private readonly context: NodeContext
  private readonly listener: PeersListener
  private readonly clockMonitor: ClockMonitor
  private readonly discovery: PeerDiscovery
  private readonly known = new Set<NodeId>()
  private ticks = 0
  private comparedMs = -Infinity

  constructor(context: NodeContext, listener: PeersListener) {
    const { self, config, cluster, bootId, bootCounter, contacts: stored, log } = context
    this.context = context
    this.listener = listener
    this.addressBook = new AddressBook({
      self: { node: self, address: config.advertise, bootCounter },
      stored,
      persist: context.saveContacts,
      onAddress: (node, address) => this.add(node, address),
      isRemoved: (node) => this.isRemoved(node),
    })
    this.discovery = new PeerDiscovery({
      ...context,
      address: config.advertise,
      seeds: config.join,
      stored,
      addressBook: this.addressBook,
      peers: this,
    })
    const time = new ClusterClock({
      ...context,
      others: () => this.known,
      maxOffsetMicros: () => cluster.limits.clockMaxAheadMicros,
      shiftMicros: () => cluster.view.settings.clockShiftMs * 1000,
      ownClockAfterMs: () => ownClockAfterMs(cluster.view, self, config.nodeDownAfter),
      changed: () => this.clockMonitor.changed(),
    })
    this.time = time
    this.clock = new HybridClock(time)
    this.suspends = new SuspendDetector(context.clock)
    this.clockMonitor = new ClockMonitor({ self, time, clock: this.clock, listener, log })
    this.announcements = new LeaderAnnouncer({
      bootId,
      onAnnouncement: (leader, shards, terms) => listener.leadersAnnounced(leader, shards, terms),
    })
    this.heartbeats = new PeerHeartbeats({
      ...context,
      ...raftTicks(config),
      peers: this.known,
      clockSync: time,
      roundTrips: context.signals.roundTrips,
      announcements: this.announcements,
      recoveryEpoch: () => recoveryEpochOf(cluster.view.placement),
      mapVersion: () => cluster.view.version,
    })
    this.linkCheck = new LinkCheck({
      clock: context.clock,
      latencies: this.heartbeats.latencies,
      send: (to, append) => context.transport.sendRaft(to, append),
    })
    this.dials = new DialMonitor({
      log,
      isReachable: (peer) => this.isReachable(peer),
      echoOf: (peer) => this.heartbeats.failureDetector.echoOf(peer),
      isStopping: (peer) => this.healthOf(peer).stopping,
      addressOf: (peer) => this.addressBook.addressOf(peer),
      probe: (peer, address) => context.transport.probe(peer, address),
    })
    context.signals.loop.onTick((lateMs) => {
      this.heartbeats.missTicks(Math.floor(lateMs / config.raftTick))
    })
  }

  /** All other nodes that this one knows, including those that are down. */
  get nodes(): ReadonlySet<NodeId> {
    return this.known
  }

  /** The hybrid clock reading for outgoing frames; 0 while cluster time is unknown. */
  get clockReading(): Timestamp {
    return this.clockMonitor.reading
  }

  /**
   * Whether, at the last check, this node and its reachable peers did not form a majority of all
   * nodes.
   */
  get isInMinority(): boolean {
    return (this.heartbeats.failureDetector.reachableCount + 1) * 2 <= this.known.size + 1
  }

  /** Whether the peer's messages are arriving. The opposite direction may still be broken. */
  isLive(peer: NodeId): boolean {
    return this.heartbeats.failureDetector.isLive(peer)
  }

  /** Whether the link to the peer works in both directions. */
  isReachable(peer: NodeId): boolean {
    return this.heartbeats.failureDetector.isReachable(peer)
  }

  /** Whether the peer is reachable, and this connection to it is open or can be dialed. */
  canSend(peer: NodeId, kind: ConnectionKind): boolean {
    if (!this.isReachable(peer)) return false
    return !this.dials.isFailing(peer) || this.context.transport.isOpen(peer, kind)
  }

  /** Whether the peer has been silent for several election timeouts: long enough to report it. */
  isUnresponsive(peer: NodeId): boolean {
    return this.heartbeats.failureDetector.isUnresponsive(peer)
  }

  /** Whether the peer has been heard, and has not become unresponsive since. */
  isResponsive(peer: NodeId): boolean {
    return this.heartbeats.failureDetector.isKnown(peer) && !this.isUnresponsive(peer)
  }

  /** The time since the peer's last message, or since the start if it has sent none. */
  silentMs(peer: NodeId): number {
    return this.heartbeats.failureDetector.silentTicks(peer) * this.context.config.raftTick
  }

  /** The health flags that the peer has last reported. */
  healthOf(peer: NodeId): HealthFlags {
    return this.heartbeats.health.of(peer)
  }

  /** Connects to the stored and the configured addresses. */
  start(): void {
    for (const { node, address } of this.addressBook.contacts.nodes) this.add(node, address)
    // The configured addresses are added last and tried first: they are newer than the stored ones.
    for (const { node, address } of this.context.config.members) this.add(nodeId(node), address)
  }

  /**
   * Advances by `count` Raft ticks, and reports the peers that have become unreachable. The Raft
   * groups tick between failure detection and sending, so that their heartbeats leave in this tick.
   */
  tick(count: number, groups: { tick(failed: readonly NodeId[]): void }): void {
    const factor = this.context.load.isOverloaded ? OVERLOAD_TIMEOUT_FACTOR : 1
    for (let i = 0; i < count; i++) {
      if (++this.ticks % factor === 0) groups.tick(this.heartbeats.failureDetector.tick())
      this.heartbeats.tick()
    }
    this.linkCheck.tick()
    const unreachable = this.heartbeats.failureDetector.takeUnreachable()
    for (const peer of unreachable) this.listener.peerUnreachable(peer)
  }

  /** Updates cluster time. The comparison visits every peer, so a large cluster makes it rarer. */
  compareClocks(): void {
    const nowMs = this.context.clock.monotonicMs()
    const pauseMs = this.known.size * COMPARISON_PAUSE_MS_PER_PEER
    if (nowMs < this.comparedMs + (this.time.known ? pauseMs : pauseMs / STARTUP_SPEEDUP)) return
    this.comparedMs = nowMs
    this.time.update()
  }

  everySecond(): void {
    this.addressBook.everySecond()
    this.discovery.tick()
    this.dials.everySecond()
  }

  /** Learns new addresses from the cluster map, and forgets removed nodes. */
  mapChanged(delta: MapDelta): void {
    const { addressBook } = this
    if (delta.placement !== undefined)
      addressBook.setPlacementNodes(placementNodesOf(delta.placement))
    const nodes = delta.nodes.map(({ id, addresses, boot }) => {
      return { node: id, address: addresses.rpc, bootCounter: boot.counter }
    })
    addressBook.learn({ placement: [], nodes })
    for (const { id, intent } of delta.nodes) if (intent === 'removed') this.remove(id)
    // A node that misses the change must not tell clients that a new keyspace or index is unknown.
    const { self, cluster } = this.context
    if (!delta.full && delta.keyspaces.length > 0 && cluster.view.placementNodes.includes(self))
      this.heartbeats.broadcast()
  }

  stop(): void {
    this.heartbeats.stop()
  }

  private add(node: NodeId, address: string): void {
    // The list of initial members, which every start reads, still names removed nodes.
    if (node === this.context.self || this.isRemoved(node)) return
    this.known.add(node)
    this.context.transport.setPeer(node, address)
  }

  private remove(node: NodeId): void {
    this.known.delete(node)
    this.context.transport.peerRemoved?.(node)
    this.addressBook.forget(node)
  }

  private isRemoved(node: NodeId): boolean {
    return this.context.cluster.view.node(node)?.intent === 'removed'
  }
}
