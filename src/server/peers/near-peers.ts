/**
 * How often this node beats to which other one. To those that are _near_ it beats at every
 * heartbeat interval. To the others it beats more rarely: an idle cluster shall cost little, and a
 * node of a thousand would else do nothing but beat. Near is
 *
 * - who has a replica of a shard that is awake here;
 * - whom somebody here waits for: its death must be noticed soon;
 * - who watches this node closely itself, for one of these reasons.
 *
 * A beat says when the next one comes, and whether the receiver is watched closely.
 */
import type { NodeId } from '../../base/ids.ts'

/** Beats that leave at a time to nodes that are not near, at most. */
export const FAR_BEATS = 32
/** Who is not near gets no more than one beat in so many intervals. */
export const FAR_PAUSE = 3
/** A peer is watched for so many intervals after somebody has waited for it. */
const ATTENDED = 50
/** A peer's word that it watches this node counts for so many intervals, as one may be lost. */
const WATCHED = 3

export class NearPeers {
  private interval = 0
  private pauseOfFar = FAR_PAUSE
  private awake: ReadonlySet<NodeId> = new Set()
  /** Peers whose last beat said that the next one comes at once. */
  private readonly expectant = new Set<NodeId>()
  private nobodyIsNear = false
  /** Interval up to which somebody waits for the peer. */
  private readonly attended = new Map<NodeId, number>()
  /** Interval up to which the peer wants a beat each time. */
  private readonly watching = new Map<NodeId, number>()

  /** @param awake the nodes with a replica of a shard that is awake here */
  beginInterval(peers: number, awake: ReadonlySet<NodeId>): void {
    this.interval++
    this.pauseOfFar = Math.max(FAR_PAUSE, Math.ceil(peers / FAR_BEATS))
    this.awake = awake
    for (const untils of [this.attended, this.watching]) {
      for (const [peer, until] of untils) if (until < this.interval) untils.delete(peer)
    }
    this.nobodyIsNear = awake.size + this.attended.size + this.watching.size === 0
  }

  /** Somebody waits for the peer. */
  attend(peer: NodeId): void {
    this.attended.set(peer, this.interval + ATTENDED)
    this.nobodyIsNear = false
  }

  /** The peer says whether it watches this node closely. */
  heard(peer: NodeId, isClosely: boolean): void {
    if (isClosely) {
      this.watching.set(peer, this.interval + WATCHED)
      this.nobodyIsNear = false
    } else this.watching.delete(peer)
  }

  /** Whether this is the one interval of a few in which all beats leave while nobody is near. */
  get isFarInterval(): boolean {
    return this.interval % FAR_PAUSE === 0
  }

  /** How many intervals from now that one is; at least 1. */
  get intervalsToFar(): number {
    return FAR_PAUSE - (this.interval % FAR_PAUSE)
  }

  /** The next interval is such a one. */
  skipToFar(): void {
    this.interval += this.intervalsToFar - 1
  }

  /** Whether all beats leave at the same interval of a few. */
  get isCalm(): boolean {
    return this.nobodyIsNear && this.pauseOfFar === FAR_PAUSE
  }

  /** Whether this node watches the peer closely. */
  isClose(peer: NodeId): boolean {
    return this.awake.has(peer) || this.attended.has(peer)
  }

  /** The next beat to the peer comes after so many intervals. */
  pauseOf(peer: NodeId): number {
    return this.isClose(peer) || this.watching.has(peer) ? 1 : this.pauseOfFar
  }

  /**
   * Whether the peer gets a beat in this interval, with its `pauseOf`. Call once an interval. The
   * peer takes the last beat at its word, so who ceases to be near gets one more.
   */
  takeDue(peer: NodeId): boolean {
    const pause = this.pauseOf(peer)
    const isExpected = this.expectant.delete(peer)
    if (pause === 1) this.expectant.add(peer)
    // Many must not get theirs at the same time.
    const isTurn = pause === FAR_PAUSE ? this.isFarInterval : (peer + this.interval) % pause === 0
    return isExpected || isTurn
  }
}
