/**
 * The round trips to the nodes that share a replica set with this one, and the latencies that they
 * report of themselves. Other peers are ignored, so the cost does not grow with the cluster.
 */
import { lowerMedian } from '../../../base/median.ts'
import type { NodeId } from '../../../base/ids.ts'
import type { Latencies } from '../../../net/peer/transport.ts'
import type { RoundTrips } from '../../flow/signals/round-trips.ts'
import type { FailureDetector } from './failure-detector.ts'

export class PeerLatencies {
  private readonly roundTrips: RoundTrips
  private readonly detector: Pick<FailureDetector, 'isReachable'>
  /** What each neighbor has reported. */
  private neighbors = new Map<NodeId, Latencies | undefined>()
  private sets: readonly (readonly NodeId[])[] = []

  constructor(roundTrips: RoundTrips, detector: Pick<FailureDetector, 'isReachable'>) {
    this.roundTrips = roundTrips
    this.detector = detector
  }

  get hasNeighbors(): boolean {
    return this.neighbors.size > 0
  }

  /** @param sets the other voters of each replica set of this node */
  setReplicaSets(sets: readonly (readonly NodeId[])[]): void {
    const known = this.neighbors
    this.sets = sets
    this.neighbors = new Map(sets.flat().map((peer) => [peer, known.get(peer)]))
  }

  record(peer: NodeId, reported: Latencies | undefined): void {
    if (this.neighbors.has(peer)) this.neighbors.set(peer, reported)
  }

  /** The round trip to the farthest neighbor that has responded, without queueing. */
  farthestMs(): number {
    return Math.max(0, ...[...this.neighbors.keys()].map((peer) => this.roundTrips.leastMs(peer)))
  }

  /**
   * The round trip to a quorum, which a commit waits for, in the replica set where it is shortest.
   * A node that is near the others of some set may be the best leader of that one. In milliseconds;
   * 0 without a replica set, and Infinity if no quorum is reachable.
   */
  quorumRoundTripMs(): number {
    return this.sets.length === 0 ? 0 : this.leastOfQuorum((peer) => this.roundTrips.medianMs(peer))
  }

  /**
   * The latest round trip to a quorum, and when the latest heartbeat that a quorum has echoed was
   * sent. Undefined if no quorum is reachable.
   */
  latestOfQuorum(): { readonly roundTripMs: number; readonly sentMs: number } | undefined {
    const { roundTrips } = this
    const roundTripMs = this.leastOfQuorum((peer) => roundTrips.latestMs(peer) ?? Infinity)
    if (roundTripMs === Infinity) return undefined
    return { roundTripMs, sentMs: -this.leastOfQuorum((peer) => -roundTrips.latestSentMs(peer)) }
  }

  /** The latency that half of the neighbors stay within, in milliseconds; Infinity if unknown. */
  typicalMs(of: keyof Latencies): number {
    const reported = [...this.neighbors].map(([peer, reported]) => {
      return this.detector.isReachable(peer) ? (reported?.[of] ?? 0) / 1000 : 0
    })
    return lowerMedian(reported.filter((ms) => ms > 0)) ?? Infinity
  }

  /** The reachable neighbors with a round trip above `ms`, ascending. */
  fartherThan(ms: number): NodeId[] {
    const isFar = (peer: NodeId): boolean =>
      this.detector.isReachable(peer) && this.roundTrips.medianMs(peer) > ms
    return [...this.neighbors.keys()].filter(isFar).sort((a, b) => a - b)
  }

  /** The least value that a quorum of some replica set stays within; Infinity if there is none. */
  private leastOfQuorum(valueOf: (peer: NodeId) => number): number {
    const ofPeer = (peer: NodeId): number =>
      this.detector.isReachable(peer) ? valueOf(peer) : Infinity
    // Of the round trips to a set's followers, the lower median completes a quorum.
    return this.sets.reduce(
      (least, set) => Math.min(least, lowerMedian(set.map(ofPeer)) ?? Infinity),
      Infinity,
    )
  }
}
