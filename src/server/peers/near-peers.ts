/**
 * Decides how often this node sends a heartbeat to each peer. An _active_ peer gets one every
 * interval. An _idle_ peer gets them less often, so that an idle cluster costs little and a node
 * with a thousand peers does not spend all its time on heartbeats. A peer is active if
 *
 * - it has a replica of a shard that is awake on this node;
 * - a local request is waiting for it, so that its failure must be detected quickly; or
 * - it monitors this node, for one of these two reasons.
 *
 * Each heartbeat states when the next one is due, and whether the sender monitors the receiver.
 */
import type { NodeId } from '../../base/ids.ts'

/** Maximum number of heartbeats to idle peers per interval. */
export const FAR_BEATS = 32
/** Minimum number of intervals between heartbeats to an idle peer. */
export const FAR_PAUSE = 3
/** Number of intervals for which a peer is monitored after a request has waited for it. */
const ATTENDED = 50
/**
 * Number of intervals for which a peer's monitoring flag stays valid, in case a heartbeat is lost.
 */
const WATCHED = 3

export class NearPeers {
  private interval = 0
  private pauseOfFar = FAR_PAUSE
  private awake: ReadonlySet<NodeId> = new Set()
  /** Peers whose last heartbeat from this node promised the next one within one interval. */
  private readonly expectant = new Set<NodeId>()
  private nobodyIsNear = false
  /** For each peer that a request has waited for, the last interval in which it is monitored. */
  private readonly attended = new Map<NodeId, number>()
  /** For each peer that monitors this node, the last interval in which that applies. */
  private readonly watching = new Map<NodeId, number>()

  /** @param awake the nodes with a replica of a shard that is awake on this node */
  beginInterval(peers: number, awake: ReadonlySet<NodeId>): void {
    this.interval++
    this.pauseOfFar = Math.max(FAR_PAUSE, Math.ceil(peers / FAR_BEATS))
    this.awake = awake
    for (const untils of [this.attended, this.watching]) {
      for (const [peer, until] of untils) if (until < this.interval) untils.delete(peer)
    }
    this.nobodyIsNear = awake.size + this.attended.size + this.watching.size === 0
  }

  /** Monitors the peer for a while, because a request is waiting for it. */
  attend(peer: NodeId): void {
    this.attended.set(peer, this.interval + ATTENDED)
    this.nobodyIsNear = false
  }

  /** Records whether the peer monitors this node. */
  heard(peer: NodeId, isClosely: boolean): void {
    if (isClosely) {
      this.watching.set(peer, this.interval + WATCHED)
      this.nobodyIsNear = false
    } else this.watching.delete(peer)
  }

  /**
   * Whether idle peers get their heartbeat in this interval, if the period is `IDLE_PERIOD_MIN`.
   */
  get isFarInterval(): boolean {
    return this.interval % FAR_PAUSE === 0
  }

  /** Number of intervals until the next idle interval; at least 1. */
  get intervalsToFar(): number {
    return FAR_PAUSE - (this.interval % FAR_PAUSE)
  }

  /** Makes the next interval an idle interval. */
  skipToFar(): void {
    this.interval += this.intervalsToFar - 1
  }

  /** Whether all peers are idle and get their heartbeats in the same interval. */
  get isCalm(): boolean {
    return this.nobodyIsNear && this.pauseOfFar === FAR_PAUSE
  }

  /** Whether this node monitors the peer. */
  isClose(peer: NodeId): boolean {
    return this.awake.has(peer) || this.attended.has(peer)
  }

  /** Number of intervals between heartbeats to the peer. */
  pauseOf(peer: NodeId): number {
    return this.isClose(peer) || this.watching.has(peer) ? 1 : this.pauseOfFar
  }

  /**
   * Whether the peer gets a heartbeat in this interval. Call once per interval. A peer expects the
   * period that the last heartbeat stated, so one that has just become idle gets one more.
   */
  takeDue(peer: NodeId): boolean {
    const pause = this.pauseOf(peer)
    const isExpected = this.expectant.delete(peer)
    if (pause === 1) this.expectant.add(peer)
    // With many peers, the heartbeats are staggered by node id.
    const isTurn = pause === FAR_PAUSE ? this.isFarInterval : (peer + this.interval) % pause === 0
    return isExpected || isTurn
  }
}
