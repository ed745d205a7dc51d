/**
 * Decides which nodes should lead shards, and evicts this node's leaders when it should not: while
 * its disk is full or stalled, it is much slower than its peers, its clock is skewed, an
 * administrator has asked for the eviction, it lacks an index that its peers have, it waits for
 * a migration, or it is stopping. Peers learn that from its health flags, and then do not transfer
 * leaderships to it.
 */
import type { NodeId } from '../../base/ids.ts'
import { isEvictingLeaders } from '../../placement/state/nodes.ts'
import { gathersLeaders } from '../../placement/state/replica-sets.ts'
import { diskReserveOf } from '../common/context/environment.ts'
import type { NodeContext } from '../common/context/node-context.ts'
import { LeaderEviction } from '../store/multiraft/leader-eviction.ts'
import type { RaftDriver } from '../store/multiraft/raft-driver.ts'
import { isHealthy, type Tolerated } from '../common/peers/peer-health.ts'
import type { Peers } from '../common/peers/peers.ts'
import { DiskSpace } from '../store/replica/limits/disk-space.ts'
import type { LatencyMonitor } from './latency-monitor.ts'

/** A distant node keeps a new leadership this long, so that an administrator's pin can arrive. */
const PIN_WAIT_MS = 3_000

export class LeaderFitness {
  /** Free space on this node's data disk. */
  readonly diskSpace: DiskSpace
  private readonly context: NodeContext
  private readonly peers: Peers
  private readonly driver: RaftDriver
  private readonly eviction: LeaderEviction
  private readonly lacksIndex: () => boolean
  private readonly latency: LatencyMonitor
  private stopping = false
  /** When a local replica last won an election. */
  private electedMs = -Infinity

  constructor(
    context: NodeContext,
    peers: Peers,
    driver: RaftDriver,
    latency: LatencyMonitor,
    lacksIndex: () => boolean,
  ) {
    const { self, config } = context
    this.context = context
    this.peers = peers
    this.driver = driver
    this.latency = latency
    this.lacksIndex = lacksIndex
    this.diskSpace = new DiskSpace(config.diskReserve)
    this.eviction = new LeaderEviction({
      driver,
      self,
      mayLead: (node, tolerated) => this.mayLead(node, tolerated),
      gathersLeaders: () => gathersLeaders(context.cluster.view),
    })
    driver.onElection(() => (this.electedMs = context.clock.monotonicMs()))
  }

  /** Whether another node is live and healthy enough to lead. */
  mayLead(node: NodeId, tolerated?: Tolerated): boolean {
    const { peers } = this
    const hasNoFlags = isHealthy(peers.healthOf(node), tolerated)
    return peers.isLive(node) && !peers.time.isNodeSkewed(node) && hasNoFlags
  }

  /**
   * Updates this node's health flags, and evicts its leaders if needed. Call a few times a second.
   */
  update(): void {
    const { self, cluster } = this.context
    const { heartbeats, clock } = this.peers
    this.diskSpace.update(this.context.resources().diskFreeBytes, diskReserveOf(this.context))
    const { isShort } = this.diskSpace
    if (isShort !== heartbeats.localHealth.diskFull) this.logDiskSpace(isShort)
    const resting =
      cluster.isMigrating ||
      this.lacksIndex() ||
      isEvictingLeaders(cluster.view.node(self) ?? {}, clock.peek())
    const { cause: slow } = this.latency
    this.driver.setHealth({
      stopping: this.stopping,
      diskFull: isShort,
      resting,
      ...(slow && { slow }),
    })
    if (this.isUnfit()) this.evictLeaders()
  }

  /** Sets the `stopping` health flag, which starts the eviction of this node's leaders. */
  markStopping(): void {
    this.stopping = true
    this.update()
  }

  /** Starts leadership transfers. Returns how many local leaders another node could replace. */
  evictLeaders(): number {
    const { clock, config } = this.context
    const mayBePinned = clock.monotonicMs() < this.electedMs + PIN_WAIT_MS
    return this.eviction.evictLeaders({
      lastResort: this.isUnfit('slowness') ? 'slowness' : undefined,
      hasLongRoundTrip: this.latency.slowLinkMs > config.raftElection / 2,
      stays: this.isUnfit('distance')
        ? undefined
        : ({ isLeaderPinned }) => mayBePinned || isLeaderPinned === true,
    })
  }

  /** A peer has sent its health flags. Aborts transfers to peers that have become unhealthy. */
  healthFlagsReceived(): void {
    if (this.peers.heartbeats.health.takeDegraded()) this.eviction.abortIneligibleTransfers()
  }

  private isUnfit(tolerated?: Tolerated): boolean {
    const { heartbeats, time } = this.peers
    // After a forward step, the next samples may show that all clocks have made it.
    const isSkewed = time.isSkewed && time.possibleLagMicros() === 0
    return isSkewed || !isHealthy(heartbeats.localHealth, tolerated)
  }

  private logDiskSpace(isShort: boolean): void {
    const { resources, log } = this.context
    const diskReserve = diskReserveOf(this.context)
    const fields = { diskFreeBytes: resources().diskFreeBytes, diskReserve }
    if (isShort) {
      const message =
        'free space on the data disk is below the reserve: this node transfers its leaderships and rejects writes'
      log('warn', message, fields)
    } else log('info', 'free space on the data disk is above the reserve again', fields)
  }
}
