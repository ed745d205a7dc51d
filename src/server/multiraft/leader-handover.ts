/**
 * Leader eviction: transfers this node's leaderships to other nodes, including that of the
 * placement group. node/leader-fitness.ts decides when.
 *
 * A transferee is a voter that is replicating normally, on a live and healthy node. The one with
 * the longest log is chosen; on a tie, the one whose node has been assigned the fewest transfers in
 * this pass.
 */
import type { NodeId } from '../../base/ids.ts'
import { NONE, type ProgressView } from '../../raft/index.ts'
import type { RaftDriver } from './raft-driver.ts'
import type { Replica } from './raft-group.ts'

/** Maximum number of transfers in flight. Transfers that start together share their log writes. */
const UNDER_WAY_MAX = 256

export interface LeaderHandoverOptions {
  readonly driver: Pick<RaftDriver, 'replicas' | 'touch'>
  readonly self: NodeId
  /** Whether the node is live and healthy enough to lead. */
  readonly mayLead: (node: NodeId) => boolean
}

export class LeaderHandover {
  private readonly options: LeaderHandoverOptions

  constructor(options: LeaderHandoverOptions) {
    this.options = options
  }

  /** Starts transfers. Returns how many local leaders have a possible transferee. */
  giveAway(): number {
    let left = 0
    let underWay = 0
    const given = new Map<NodeId, number>()
    for (const replica of this.options.driver.replicas()) {
      const { node } = replica
      if (!node.isLeader) continue
      if (node.leadTransferee !== NONE && this.isFit(replica, node.leadTransferee)) {
        left++
        underWay++
        continue
      }
      const heir = this.heirOf(replica, given)
      if (heir === undefined) {
        if (node.leadTransferee !== NONE) this.abort(replica)
        continue
      }
      left++
      if (underWay >= UNDER_WAY_MAX) continue
      underWay++
      const place = replica.nodeOf(heir.id)!
      given.set(place, (given.get(place) ?? 0) + 1)
      node.transferLeader(heir.id)
      this.options.driver.touch(replica.shard)
    }
    return left
  }

  /** Aborts the transfers to nodes that may no longer lead. */
  takeBack(): void {
    for (const replica of this.options.driver.replicas()) {
      const { leadTransferee } = replica.node
      if (leadTransferee !== NONE && !this.isFit(replica, leadTransferee)) this.abort(replica)
    }
  }

  private abort(replica: Replica): void {
    replica.node.abortTransfer()
    this.options.driver.touch(replica.shard)
  }

  private heirOf(replica: Replica, given: ReadonlyMap<NodeId, number>): ProgressView | undefined {
    const { node } = replica
    let best: ProgressView | undefined
    let bestGiven = 0
    for (const id of node.confState.voters) {
      const peer = node.progress.get(id)
      if (peer?.state !== 'replicate' || !this.isFit(replica, id)) continue
      const count = given.get(replica.nodeOf(id)!) ?? 0
      const isBetter =
        best === undefined ||
        peer.match > best.match ||
        (peer.match === best.match && count < bestGiven)
      if (!isBetter) continue
      best = peer
      bestGiven = count
    }
    return best
  }

  private isFit(replica: Replica, id: Replica['replica']): boolean {
    const place = replica.nodeOf(id)
    return place !== undefined && place !== this.options.self && this.options.mayLead(place)
  }
}
