/**
 * The node-wide backlog of commands that local leaders have accepted but not applied yet. It is the
 * signal for backpressure: a node can read requests much faster than its followers and disks commit
 * them. A client's latency probe waits behind the backlog, and so measures the queueing delay of a
 * write.
 *
 * Only counters are stored. A waiter resumes when enough commands have completed, no matter which
 * ones, so one stuck shard does not delay it for long while other shards make progress.
 */
import { assert } from '../../../base/assert.ts'
import { LARGE_BYTES } from '../../../flow/work-class.ts'
import type { CommandCall } from './calls.ts'
import type { ShardId } from '../../../base/ids.ts'

/**
 * A backlog of up to this many commands does not count as queueing. They can share one Raft round,
 * whose latency does not depend on their number and is high between distant nodes.
 */
const COMMANDS_PER_ROUND = 1024

/** A probe that resumes when the count of completed commands reaches `resumeAt`. */
interface Waiter {
  readonly resumeAt: number
  readonly resume: () => void
}

type Sized = Pick<CommandCall, 'bytes'>

export function isLarge({ bytes }: Sized): boolean {
  return bytes.length > LARGE_BYTES
}

export class CommitBacklog {
  /** The size of its large commands. */
  largeBytes = 0
  private readonly largeByShard = new Map<ShardId, number>()
  private largeRemoved: (() => void) | undefined
  private added = 0
  private completed = 0
  /** In FIFO order. */
  private readonly waiters = new Set<Waiter>()

  get length(): number {
    return this.added - this.completed
  }

  /** Whether a new command would wait for more than its own Raft round. */
  get isQueueing(): boolean {
    return this.length > COMMANDS_PER_ROUND
  }

  add(shard: ShardId, call: Sized): void {
    this.added++
    if (isLarge(call)) this.countLarge(shard, call.bytes.length)
  }

  hasLarge(shard: ShardId): boolean {
    return this.largeByShard.has(shard)
  }

  /** Sets the one listener for a fall of `largeBytes`. */
  onLargeRemoved(listener: () => void): void {
    this.largeRemoved = listener
  }

  /** Records that the commands were applied or rejected. */
  remove(shard: ShardId, calls: readonly Sized[]): void {
    this.completed += calls.length
    for (const call of calls) {
      if (!isLarge(call)) continue
      this.countLarge(shard, -call.bytes.length)
      this.largeRemoved?.()
    }
    assert(
      this.completed <= this.added,
      'more commands were removed from the backlog than were added',
    )
    if (this.waiters.size === 0) return
    for (const waiter of this.waiters) {
      if (waiter.resumeAt > this.completed) return
      this.waiters.delete(waiter)
      waiter.resume()
    }
  }

  /**
   * Calls `resume` when at most one round of the current backlog remains. Requires `isQueueing`.
   * Returns a function that cancels the wait.
   */
  wait(resume: () => void): () => void {
    assert(this.isQueueing, 'waiting on a backlog that is not queueing')
    const waiter = { resumeAt: this.added - COMMANDS_PER_ROUND, resume }
    this.waiters.add(waiter)
    return () => void this.waiters.delete(waiter)
  }

  private countLarge(shard: ShardId, change: number): void {
    const bytes = (this.largeByShard.get(shard) ?? 0) + change
    if (bytes === 0) this.largeByShard.delete(shard)
    else this.largeByShard.set(shard, bytes)
    this.largeBytes += change
  }
}
