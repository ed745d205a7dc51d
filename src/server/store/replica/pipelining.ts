/**
 * Decides how many entries the leaders of a node keep in flight. With one, the commands that arrive
 * during a Raft round share the next entry, which saves processor time, but they wait for that
 * round. More are worthwhile only if the round is spent in the network and the node has time.
 *
 * The duration of a round cannot show that, since a busy follower also lengthens it. The link's
 * delay is instead the least of several seconds' samples, in which queueing rarely has a part.
 */

/** Entries in flight per shard on a slow link. */
const PIPELINED_ENTRIES = 4
/** A link is slow from this round trip on, in microseconds. */
const SLOW_LINK_MICROS = 5_000
/** A node is short of processor time if its event loop is idle for less than this share. */
const IDLE_SHARE_MIN = 0.3
const SAMPLES = 8

export class Pipelining {
  /** With this many entries of a shard in flight, a batch that is not full has to wait. */
  entriesInFlightMax = 1
  /** The round trip to a typical peer, in microseconds; 0 unless the link is slow. */
  slowLinkMicros = 0
  /** The round trip to the farthest peer, in microseconds. */
  farthestLinkMicros = 0
  private readonly typical: number[] = []
  private readonly farthest: number[] = []

  /** @param roundTrips the latest round trip to each peer that has one, in microseconds */
  everySecond(roundTrips: readonly number[], idleShare: number): void {
    const sorted = roundTrips.toSorted((a, b) => a - b)
    this.farthestLinkMicros = leastWith(this.farthest, sorted.at(-1))
    // The lower median, because the nearer half of the followers completes a quorum.
    const least = leastWith(this.typical, sorted[(sorted.length - 1) >> 1])
    const isSlow = least >= SLOW_LINK_MICROS
    this.slowLinkMicros = isSlow ? Math.round(least) : 0
    this.entriesInFlightMax = isSlow && idleShare >= IDLE_SHARE_MIN ? PIPELINED_ENTRIES : 1
  }
}

/** Adds a sample, and returns the least of the recent ones; 0 without a sample. */
function leastWith(samples: number[], sample: number | undefined): number {
  if (sample === undefined) return 0
  if (samples.push(sample) > SAMPLES) samples.shift()
  return Math.min(...samples)
}
