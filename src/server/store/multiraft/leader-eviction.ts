/**
 * Leader eviction: transfers this node's leaderships to other nodes, including that of the
 * placement group. node/leader-fitness.ts decides when.
 *
 * A transferee is a voter that is replicating normally, on a live and healthy node. The one with
 * the longest log is chosen; on a tie, the successor of the replica set, or else the one whose node
 * has been assigned the fewest transfers in this pass. A slow node is chosen only if there is no
 * other, and this node has a worse reason to leave.
 */
import type { NodeId, ReplicaId } from '../../../base/ids.ts'
import { NONE, type ProgressView } from '../../../raft/index.ts'
import type { Tolerated } from '../../common/peers/peer-health.ts'
import type { RaftDriver } from './raft-driver.ts'
import type { Replica } from './replica.ts'
import { commonSuccessors } from './successors.ts'

/** Maximum number of transfers in flight. Transfers that start together share their log writes. */
const IN_FLIGHT_MAX = 256

export interface LeaderEvictionOptions {
  readonly driver: Pick<RaftDriver, 'replicas' | 'touch'>
  readonly self: NodeId
  /** Whether the node is live and healthy enough to lead. */
  readonly mayLead: (node: NodeId, tolerated?: Tolerated) => boolean
  /** Whether the shards of a replica set should have one leader. */
  readonly gathersLeaders: () => boolean
}

export interface EvictionPass {
  /** What a transferee may have if no healthy one is available. */
  readonly lastResort?: Tolerated | undefined
  /** Whether an acknowledgment may take longer than a transfer is allowed to. */
  readonly hasLongRoundTrip?: boolean
  /** Selects the leaders that stay. */
  readonly stays?: ((replica: Replica) => boolean) | undefined
}

export class LeaderEviction {
  private readonly options: LeaderEvictionOptions

  constructor(options: LeaderEvictionOptions) {
    this.options = options
  }

  /** Starts transfers. Returns how many local leaders have a possible transferee. */
  evictLeaders({ lastResort, hasLongRoundTrip, stays }: EvictionPass): number {
    let remaining = 0
    let inFlight = 0
    const assigned = new Map<NodeId, number>()
    const { driver, mayLead, gathersLeaders } = this.options
    const leaders = [...driver.replicas()].filter(
      (each) => each.raft.isLeader && stays?.(each) !== true,
    )
    const successors = commonSuccessors(gathersLeaders() ? leaders : [], mayLead)
    for (const replica of leaders) {
      const { raft } = replica
      if (
        raft.leadTransferee !== NONE &&
        this.isEligible(replica, raft.leadTransferee, 'slowness')
      ) {
        remaining++
        inFlight++
        continue
      }
      const hasHealthyPeer = raft.confState.voters.some((id) => this.isEligible(replica, id))
      const tolerated = hasHealthyPeer ? undefined : lastResort
      const transferee = this.chooseTransferee(
        replica,
        assigned,
        successors.get(replica),
        tolerated,
      )
      if (transferee === undefined) {
        if (raft.leadTransferee !== NONE) this.abort(replica)
        continue
      }
      remaining++
      if (inFlight >= IN_FLIGHT_MAX) continue
      inFlight++
      const targetNode = replica.nodeOf(transferee.id)!
      assigned.set(targetNode, (assigned.get(targetNode) ?? 0) + 1)
      raft.transferLeader(transferee.id)
      if (hasLongRoundTrip === true) raft.hastenTransfer()
      driver.touch(replica.shard)
    }
    return remaining
  }

  /** Aborts the transfers to nodes that may no longer lead. */
  abortIneligibleTransfers(): void {
    for (const replica of this.options.driver.replicas()) {
      const { leadTransferee } = replica.raft
      if (leadTransferee !== NONE && !this.isEligible(replica, leadTransferee, 'slowness'))
        this.abort(replica)
    }
  }

  private abort(replica: Replica): void {
    replica.raft.abortTransfer()
    this.options.driver.touch(replica.shard)
  }

  private chooseTransferee(
    replica: Replica,
    assigned: ReadonlyMap<NodeId, number>,
    successor: ReplicaId | undefined,
    tolerated: Tolerated | undefined,
  ): ProgressView | undefined {
    const { raft } = replica
    let best: ProgressView | undefined
    let bestAssigned = 0
    for (const id of raft.confState.voters) {
      const peer = raft.progress.get(id)
      if (peer?.state !== 'replicate' || !this.isEligible(replica, id, tolerated)) continue
      const count = id === successor ? -1 : (assigned.get(replica.nodeOf(id)!) ?? 0)
      const isBetter =
        best === undefined ||
        peer.match > best.match ||
        (peer.match === best.match && count < bestAssigned)
      if (!isBetter) continue
      best = peer
      bestAssigned = count
    }
    return best
  }

  private isEligible(replica: Replica, id: ReplicaId, tolerated?: Tolerated): boolean {
    const targetNode = replica.nodeOf(id)
    return (
      targetNode !== undefined &&
      targetNode !== this.options.self &&
      this.options.mayLead(targetNode, tolerated)
    )
  }
}
