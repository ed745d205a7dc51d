/**
 * The node-wide backlog of commands that local leaders have accepted but not applied yet. It is the
 * signal for backpressure: a node can read requests much faster than its followers and disks commit
 * them. A client's latency probe waits behind the backlog, and so measures the queueing delay of a
 * write.
 *
 * Only counters are stored. A waiter resumes when enough commands have completed, no matter which
 * ones, so one stuck shard does not delay it for long while other shards make progress.
 */
import { assert } from '../../base/assert.ts'

/**
 * A backlog of up to this many commands does not count as queueing. They can share one Raft round,
 * whose latency does not depend on their number and is high between distant nodes.
 */
const ONE_ROUND = 1024

/** A probe that resumes when the count of completed commands reaches `resumeAt`. */
interface Waiter {
  readonly behind: number
  readonly goOn: () => void
}

export class CommitLine {
  private entered = 0
  private left = 0
  /** In FIFO order. */
  private readonly waiters = new Set<Waiter>()

  get length(): number {
    return this.entered - this.left
  }

  /** Whether a new command would wait for more than its own Raft round. */
  get isLong(): boolean {
    return this.length > ONE_ROUND
  }

  enter(): void {
    this.entered++
  }

  /** Records that `count` commands were applied or rejected. */
  leave(count: number): void {
    this.left += count
    assert(this.left <= this.entered, 'more commands were removed from the backlog than were added')
    if (this.waiters.size === 0) return
    for (const waiter of this.waiters) {
      if (waiter.behind > this.left) return
      this.waiters.delete(waiter)
      waiter.goOn()
    }
  }

  /**
   * Calls `resume` when at most one round of the current backlog remains. Requires `isQueueing`.
   * Returns a function that cancels the wait.
   */
  wait(goOn: () => void): () => void {
    assert(this.isLong, 'waiting on a backlog that is not queueing')
    const waiter = { behind: this.entered - ONE_ROUND, goOn }
    this.waiters.add(waiter)
    return () => void this.waiters.delete(waiter)
  }
}
