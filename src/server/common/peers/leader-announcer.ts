/**
 * Leader announcements: tells every peer which shards this node leads, so that a gateway without a
 * replica of a shard learns of a new leader as soon as the replicas do. Announcements carry the
 * leader's term and are piggybacked on peer heartbeats. They contain only changes, batched over all
 * shards of the node.
 *
 * Delivery is reliable. Announcements have sequence numbers, and each heartbeat repeats those that
 * the peer has not acknowledged. A peer with a new boot id has acknowledged nothing, so it receives
 * all of them.
 */
import type { NodeId, ShardId } from '../../../base/ids.ts'
import type { LeaderAnnouncements, PeerHeartbeat } from '../../../net/peer/transport.ts'

/** Maximum number of shards per heartbeat. The rest follows once these are acknowledged. */
const SHARDS_MAX = 4_096
/** After this many sends without a heartbeat in return, repeats wait for the peer's next one. */
const UNANSWERED_MAX = 2

interface Announcement {
  readonly term: number
  readonly sequence: number
}

/** The state for one process run of a peer. */
interface Peer {
  readonly bootId: string
  /** Sequence number of the last local announcement that the peer has acknowledged. */
  acknowledged: number
  /** Sequence number of the peer's announcement that this node has yet to acknowledge; 0 = none. */
  pendingAck: number
  /** Sends of announcements since the peer's last heartbeat. */
  unanswered: number
}

interface LeaderAnnouncerOptions {
  /** The boot id of this process. */
  readonly bootId: string
  /**
   * Called when `node` announces that it serves `shards` as leader, in the corresponding `terms`.
   */
  readonly onAnnouncement: (
    node: NodeId,
    shards: readonly ShardId[],
    terms: readonly number[],
  ) => void
}

export class LeaderAnnouncer {
  private readonly options: LeaderAnnouncerOptions
  /** The shards that this node leads, ordered by sequence number. */
  private readonly led = new Map<ShardId, Announcement>()
  private readonly peers = new Map<NodeId, Peer>()
  private readonly laggingPeers = new Set<NodeId>()
  private lastSequence = 0
  /** The value of `lastSequence` at the last call of `takeFresh`. */
  private lastBroadcast = 0

  constructor(options: LeaderAnnouncerOptions) {
    this.options = options
  }

  /** The peers that may lack an announcement, except those that have stopped responding. */
  get lagging(): ReadonlySet<NodeId> {
    return this.laggingPeers
  }

  /**
   * Records that the local replica serves as leader in `term`. 0 means that it no longer does,
   * which is not announced: its successor announces itself.
   */
  setLeading(shard: ShardId, term: number): void {
    if ((this.led.get(shard)?.term ?? 0) === term) return
    this.led.delete(shard)
    if (term !== 0) this.led.set(shard, { term, sequence: ++this.lastSequence })
  }

  /**
   * Whether announcements were added since the last call. Call once per tick, and if so send to all
   * peers.
   */
  takeFresh(): boolean {
    const isFresh = this.lastSequence > this.lastBroadcast
    this.lastBroadcast = this.lastSequence
    if (isFresh) for (const node of this.peers.keys()) this.laggingPeers.add(node)
    return isFresh
  }

  /** The announcements and the acknowledgment for the next heartbeat to `node`. */
  pendingFor(node: NodeId): LeaderAnnouncements | undefined {
    const peer = this.peers.get(node)
    if (peer === undefined) return undefined
    const { bootId, pendingAck } = peer
    const shards: ShardId[] = []
    const terms: number[] = []
    const upTo = this.collect(peer, shards, terms)
    if (upTo === 0 || ++peer.unanswered >= UNANSWERED_MAX) this.laggingPeers.delete(node)
    if (upTo === 0 && pendingAck === 0) return undefined
    peer.pendingAck = 0
    return { shards, terms, upTo, heard: pendingAck, heardOf: pendingAck === 0 ? '' : bootId }
  }

  /** Handles a peer heartbeat. Returns whether it needs an acknowledgment. */
  receive(
    from: NodeId,
    { bootId, announcements }: Pick<PeerHeartbeat, 'bootId' | 'announcements'>,
  ): boolean {
    let peer = this.peers.get(from)
    if (peer?.bootId !== bootId) {
      peer = { bootId, acknowledged: 0, pendingAck: 0, unanswered: 0 }
      this.peers.set(from, peer)
    }
    peer.unanswered = 0
    if (peer.acknowledged < this.lastSequence) this.laggingPeers.add(from)
    if (announcements === undefined) return false
    const { shards, terms, upTo, heard, heardOf } = announcements
    if (heardOf === this.options.bootId) peer.acknowledged = Math.max(peer.acknowledged, heard)
    if (upTo === 0) return false
    peer.pendingAck = Math.max(peer.pendingAck, upTo)
    this.options.onAnnouncement(from, shards, terms)
    return true
  }

  /**
   * Fills `shards` and `terms`. Returns the last sequence number covered, or 0 if there is nothing
   * to send.
   */
  private collect(peer: Peer, shards: ShardId[], terms: number[]): number {
    if (peer.acknowledged >= this.lastSequence) return 0
    for (const [shard, { term, sequence }] of this.led) {
      if (sequence <= peer.acknowledged) continue
      shards.push(shard)
      terms.push(term)
      if (shards.length === SHARDS_MAX) return sequence
    }
    // This node no longer leads any of the shards that the peer has not acknowledged.
    if (shards.length === 0) peer.acknowledged = this.lastSequence
    return shards.length === 0 ? 0 : this.lastSequence
  }
}
