/**
 * The round trips to the nodes that share a replica set with this one, and the latencies that they
 * report of themselves. Other peers are ignored, so the cost does not grow with the cluster.
 */
import type { Clock } from '../../../base/clock.ts'
import type { NodeId } from '../../../base/ids.ts'
import type { Latencies, PeerHeartbeat } from '../../../net/peer/transport.ts'
import type { FailureDetector } from './failure-detector.ts'

/** The round trip to a peer is the median of this many heartbeats. */
const ROUND_TRIPS_KEPT = 5

interface Neighbor {
  /** In milliseconds, newest last. */
  readonly roundTrips: number[]
  /** The shortest of all round trips, in which queueing has no part. */
  leastMs?: number
  reported: Latencies | undefined
}

export class PeerLatencies {
  private readonly clock: Pick<Clock, 'monotonicMs'>
  private readonly detector: Pick<FailureDetector, 'isReachable'>
  private neighbors = new Map<NodeId, Neighbor>()
  private sets: readonly (readonly NodeId[])[] = []

  constructor(clock: Pick<Clock, 'monotonicMs'>, detector: Pick<FailureDetector, 'isReachable'>) {
    this.clock = clock
    this.detector = detector
  }

  get hasNeighbors(): boolean {
    return this.neighbors.size > 0
  }

  /** @param sets the other voters of each replica set of this node */
  setReplicaSets(sets: readonly (readonly NodeId[])[]): void {
    const known = this.neighbors
    this.sets = sets
    this.neighbors = new Map(
      sets.flat().map((peer) => [peer, known.get(peer) ?? { roundTrips: [], reported: undefined }]),
    )
  }

  /** Unlike cluster time, this needs the long round trips too. */
  record(peer: NodeId, { clock, latencies }: PeerHeartbeat): void {
    const neighbor = this.neighbors.get(peer)
    if (neighbor === undefined) return
    neighbor.reported = latencies
    if (clock === undefined || clock.echoMicros === 0) return
    const { roundTrips } = neighbor
    const ms = Math.max(0, this.clock.monotonicMs() - (clock.echoMicros + clock.heldMicros) / 1000)
    if (roundTrips.push(ms) > ROUND_TRIPS_KEPT) roundTrips.shift()
    neighbor.leastMs = Math.min(neighbor.leastMs ?? ms, ms)
  }

  /** The round trip to the farthest neighbor that has responded, without queueing. */
  farthestMs(): number {
    return Math.max(0, ...[...this.neighbors.values()].map(({ leastMs = 0 }) => leastMs))
  }

  /**
   * The round trip to a quorum, which a commit waits for, in the replica set where it is shortest.
   * A node that is near the others of some set may be the best leader of that one. In milliseconds;
   * 0 without a replica set, and Infinity if no quorum is reachable.
   */
  quorumRoundTripMs(): number {
    const ofSets = this.sets.map((set) => lowerMedian(set.map((peer) => this.roundTripMs(peer))))
    return ofSets.length === 0 ? 0 : ofSets.reduce((least, ms) => Math.min(least, ms))
  }

  /** The latency that half of the neighbors stay within, in milliseconds; Infinity if unknown. */
  typicalMs(of: keyof Latencies): number {
    const reported = [...this.neighbors].map(([peer, { reported }]) => {
      return this.detector.isReachable(peer) ? (reported?.[of] ?? 0) / 1000 : 0
    })
    return lowerMedian(reported.filter((ms) => ms > 0))
  }

  /** The reachable neighbors with a round trip above `ms`, ascending. */
  fartherThan(ms: number): NodeId[] {
    const isFar = (peer: NodeId): boolean =>
      this.detector.isReachable(peer) && this.roundTripMs(peer) > ms
    return [...this.neighbors.keys()].filter(isFar).sort((a, b) => a - b)
  }

  private roundTripMs(peer: NodeId): number {
    return this.detector.isReachable(peer)
      ? lowerMedian(this.neighbors.get(peer)!.roundTrips)
      : Infinity
  }
}

function lowerMedian(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[(values.length - 1) >> 1] ?? Infinity
}
