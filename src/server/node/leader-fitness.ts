/**
 * Decides which nodes should lead shards, and evicts this node's leaders when it should not: while
 * its disk is full or stalled, its clock is skewed, an administrator has asked for the eviction, it
 * lacks an index that its peers have, or it is shutting down. Peers learn that from this node's
 * health flags, and then do not transfer leaderships to it.
 */
import type { NodeId } from '../../base/ids.ts'
import { isEvictingLeaders } from '../../placement/state/nodes.ts'
import { gathersLeaders } from '../../placement/state/replica-sets.ts'
import type { NodeContext } from '../common/context/node-context.ts'
import { LeaderEviction } from '../store/multiraft/leader-eviction.ts'
import type { RaftDriver } from '../store/multiraft/raft-driver.ts'
import { isHealthy } from '../common/peers/peer-health.ts'
import type { Peers } from '../common/peers/peers.ts'
import { DiskSpace } from '../store/replica/disk-space.ts'

export class LeaderFitness {
  /** Free space on this node's data disk. */
  readonly diskSpace: DiskSpace
  private readonly context: NodeContext
  private readonly peers: Peers
  private readonly driver: RaftDriver
  private readonly eviction: LeaderEviction
  private readonly lacksIndex: () => boolean
  private stopping = false

  constructor(context: NodeContext, peers: Peers, driver: RaftDriver, lacksIndex: () => boolean) {
    const { self, config } = context
    this.context = context
    this.peers = peers
    this.driver = driver
    this.lacksIndex = lacksIndex
    this.diskSpace = new DiskSpace(config.diskReserve)
    this.eviction = new LeaderEviction({
      driver,
      self,
      mayLead: (node) => this.mayLead(node),
      gathersLeaders: () => gathersLeaders(context.cluster.view),
    })
  }

  /** Whether another node is live and healthy enough to lead. */
  mayLead(node: NodeId): boolean {
    const { peers } = this
    const hasNoFlags = isHealthy(peers.healthOf(node))
    return peers.isLive(node) && !peers.time.isNodeSkewed(node) && hasNoFlags
  }

  /**
   * Updates this node's health flags, and evicts its leaders if needed. Call a few times a second.
   */
  update(): void {
    const { self, cluster } = this.context
    const { heartbeats, time, clock } = this.peers
    this.diskSpace.update(this.context.resources().diskFreeBytes)
    const { isShort } = this.diskSpace
    if (isShort !== heartbeats.localHealth.diskFull) this.logDiskSpace(isShort)
    const resting =
      this.lacksIndex() || isEvictingLeaders(cluster.view.node(self) ?? {}, clock.peek())
    this.driver.setHealth({ stopping: this.stopping, diskFull: isShort, resting })
    // After a forward step, the next samples may show that all clocks have made it.
    const isSkewed = time.isSkewed && time.possibleLagMicros() === 0
    if (!isHealthy(heartbeats.localHealth) || isSkewed) this.evictLeaders()
  }

  /** Sets the `stopping` health flag, which starts the eviction of this node's leaders. */
  markStopping(): void {
    this.stopping = true
    this.update()
  }

  /** Starts leadership transfers. Returns how many local leaders another node could replace. */
  evictLeaders(): number {
    return this.eviction.evictLeaders()
  }

  /** A peer has sent its health flags. Aborts transfers to peers that have become unhealthy. */
  healthFlagsReceived(): void {
    if (this.peers.heartbeats.health.takeDegraded()) this.eviction.abortIneligibleTransfers()
  }

  private logDiskSpace(isShort: boolean): void {
    const { resources, log } = this.context
    const { diskReserve } = this.context.config
    const fields = { diskFreeBytes: resources().diskFreeBytes, diskReserve }
    if (isShort) {
      const message =
        'free space on the data disk is below the reserve: this node transfers its leaderships and rejects writes'
      log('warn', message, fields)
    } else log('info', 'free space on the data disk is above the reserve again', fields)
  }
}
