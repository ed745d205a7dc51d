/**
 * Counts a gateway's guesses: the requests that it has sent to a replica of a shard whose leader it
 * does not know. One response tells the waiting requests of all classes the leader, so a few
 * guesses suffice, and more would only delay the election on nodes that are busy.
 */
import type { Clock } from '../../../base/clock.ts'
import type { ShardId } from '../../../base/ids.ts'

/**
 * Timeout for a node that is not known to be the leader, in milliseconds. Its process may be
 * paused, and no event would report that.
 */
export const GUESS_TIMEOUT_MS = 250

export interface GuessCount {
  unanswered: number
}

export class Guesses {
  private readonly clock: Pick<Clock, 'monotonicMs'>
  private readonly counts = new Map<ShardId, GuessCount>()
  private resetMs = 0

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.clock = clock
  }

  /** The shard's count. It is replaced after each timeout, since a node may never respond. */
  of(shard: ShardId): GuessCount {
    const nowMs = this.clock.monotonicMs()
    if (nowMs >= this.resetMs) {
      this.counts.clear()
      this.resetMs = nowMs + GUESS_TIMEOUT_MS
    }
    let count = this.counts.get(shard)
    if (count === undefined) this.counts.set(shard, (count = { unanswered: 0 }))
    return count
  }
}
