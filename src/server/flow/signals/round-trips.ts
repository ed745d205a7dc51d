/** The round trips to the peers, from the echoes in their heartbeats. All are in milliseconds. */
import { lowerMedian } from '../../../base/median.ts'
import type { Clock } from '../../../base/clock.ts'
import type { NodeId } from '../../../base/ids.ts'
import type { ClockSample } from '../../../net/peer/transport.ts'

/** A peer's median is that of this many heartbeats. */
const HEARTBEATS_KEPT = 5
/** The seconds of which the recent least is taken, and after which a silent peer is left out. */
const SECONDS_KEPT = 8

interface Link {
  /** The round trips of the last heartbeats, newest last. */
  readonly heartbeats: number[]
  /** The latest round trip at each of the last seconds. */
  readonly seconds: number[]
  leastMs: number
  /** When this node sent the heartbeat that was echoed last. */
  sentMs: number
  silentSeconds: number
}

export class RoundTrips {
  /**
   * Of each peer's least round trip in the last seconds, in which queueing rarely has a part: the
   * lower median and the longest. Both are 0 without peers.
   */
  typicalMs = 0
  farthestMs = 0
  private readonly clock: Pick<Clock, 'monotonicMs'>
  private readonly links = new Map<NodeId, Link>()

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.clock = clock
  }

  record(peer: NodeId, sample: Pick<ClockSample, 'echoMicros' | 'heldMicros'>): void {
    if (sample.echoMicros === 0) return
    const sentMs = (sample.echoMicros - 1) / 1000
    const [elapsedMs, heldMs] = [this.clock.monotonicMs() - sentMs, sample.heldMicros / 1000]
    // More than drift explains: the echo is of an earlier process, or from before a suspend.
    if (heldMs > 2 * elapsedMs) return
    const ms = Math.max(0, elapsedMs - heldMs)
    const link = this.links.getOrInsertComputed(peer, () => ({
      heartbeats: [],
      seconds: [],
      leastMs: ms,
      sentMs,
      silentSeconds: 0,
    }))
    if (link.heartbeats.push(ms) > HEARTBEATS_KEPT) link.heartbeats.shift()
    link.leastMs = Math.min(link.leastMs, ms)
    link.sentMs = sentMs
    link.silentSeconds = 0
  }

  everySecond(): void {
    const leasts: number[] = []
    for (const link of this.links.values()) {
      const { heartbeats, seconds } = link
      if (++link.silentSeconds > SECONDS_KEPT) seconds.length = 0
      else if (seconds.push(heartbeats.at(-1)!) > SECONDS_KEPT) seconds.shift()
      if (seconds.length > 0) leasts.push(Math.min(...seconds))
    }
    this.typicalMs = lowerMedian(leasts) ?? 0
    this.farthestMs = Math.max(0, ...leasts)
  }

  /** Undefined if the peer is silent. */
  latestMs(peer: NodeId): number | undefined {
    const link = this.links.get(peer)
    return link && link.silentSeconds <= SECONDS_KEPT ? link.heartbeats.at(-1) : undefined
  }

  /** When this node sent the heartbeat of `latestMs`, on its monotonic clock. */
  latestSentMs(peer: NodeId): number {
    return this.links.get(peer)?.sentMs ?? -Infinity
  }

  /** What a message takes now, with queueing; Infinity if the peer has never responded. */
  medianMs(peer: NodeId): number {
    return lowerMedian(this.links.get(peer)?.heartbeats ?? []) ?? Infinity
  }

  /** The least since this node started, in which queueing has no part; 0 if there is none. */
  leastMs(peer: NodeId): number {
    return this.links.get(peer)?.leastMs ?? 0
  }
}
