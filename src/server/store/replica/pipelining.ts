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

export class Pipelining {
  /** With this many entries of a shard in flight, a batch that is not full has to wait. */
  entriesInFlightMax = 1
  /** The round trip to a typical peer, in microseconds; 0 unless the link is slow. */
  slowLinkMicros = 0

  /** @param roundTripMs to a typical peer, without queueing */
  everySecond(roundTripMs: number, idleShare: number): void {
    const micros = Math.round(1000 * roundTripMs)
    const isSlow = micros >= SLOW_LINK_MICROS
    this.slowLinkMicros = isSlow ? micros : 0
    this.entriesInFlightMax = isSlow && idleShare >= IDLE_SHARE_MIN ? PIPELINED_ENTRIES : 1
  }
}
