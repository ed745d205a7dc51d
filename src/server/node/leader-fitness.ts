/**
 * Decides which nodes should lead shards, and evicts this node's leaders when it should not: while
 * its disk is full or stalled, its clock is skewed, an administrator has asked for the eviction, or
 * it is shutting down. Peers learn the reason from this node's health flags, and then do not
 * transfer leaderships to it.
 */
import type { NodeId } from '../../base/ids.ts'
import { isEvictingLeaders } from '../../placement/nodes.ts'
import type { NodeContext } from '../context/node-context.ts'
import { LeaderHandover } from '../multiraft/leader-handover.ts'
import type { RaftDriver } from '../multiraft/raft-driver.ts'
import { isWell } from '../peers/peer-standings.ts'
import type { Peers } from '../peers/peers.ts'
import { DiskRoom } from '../replica/disk-room.ts'

export class LeaderFitness {
  /** Free space on this node's data disk. */
  readonly room: DiskRoom
  private readonly context: NodeContext
  private readonly peers: Peers
  private readonly driver: RaftDriver
  private readonly handover: LeaderHandover
  private stopping = false

  constructor(context: NodeContext, peers: Peers, driver: RaftDriver) {
    const { self, config } = context
    this.context = context
    this.peers = peers
    this.driver = driver
    this.room = new DiskRoom(config.diskReserve)
    this.handover = new LeaderHandover({ driver, self, mayLead: (node) => this.mayLead(node) })
  }

  /** Whether another node is live and healthy enough to lead. */
  mayLead(node: NodeId): boolean {
    const { peers } = this
    const isHealthy = isWell(peers.heartbeats.health.of(node))
    return peers.isLive(node) && !peers.time.isWrong(node) && isHealthy
  }

  /**
   * Updates this node's health flags, and evicts its leaders if needed. Call a few times a second.
   */
  look(): void {
    const { self, cluster, environment } = this.context
    const { heartbeats, time, clock } = this.peers
    this.room.look(environment.resources().diskFreeBytes)
    const { isShort } = this.room
    if (isShort !== heartbeats.localHealth.diskFull) this.logDiskSpace(isShort)
    const resting = isEvictingLeaders(cluster.view.node(self) ?? {}, clock.peek())
    this.driver.setHealth({ stopping: this.stopping, diskFull: isShort, resting })
    if (!isWell(heartbeats.localHealth) || time.wrong) this.giveAway()
  }

  /** This node is about to shut down. */
  stop(): void {
    this.stopping = true
    this.look()
  }

  /** Starts leadership transfers. Returns how many local leaders another node could replace. */
  giveAway(): number {
    return this.handover.giveAway()
  }

  /** A peer has sent its health flags. Aborts transfers to peers that have become unhealthy. */
  standingHeard(): void {
    if (this.peers.heartbeats.health.takeWorse()) this.handover.takeBack()
  }

  private logDiskSpace(isShort: boolean): void {
    const { resources, log } = this.context.environment
    const { diskReserve } = this.context.config
    const fields = { diskFreeBytes: resources().diskFreeBytes, diskReserve }
    if (isShort) {
      const message =
        'free space on the data disk is below the reserve: this node transfers its leaderships and rejects writes'
      log('warn', message, fields)
    } else log('info', 'free space on the data disk is above the reserve again', fields)
  }
}
