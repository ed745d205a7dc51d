/**
 * The commands that a node's leaders have taken for their logs and not applied yet, as one line.
 * A node may read requests much faster than its followers or disks commit them. A client's probe
 * stands in this line, too, and so learns how long a write waits (docs/decisions/0053).
 *
 * Only numbers are kept. A waiter goes on when enough commands have left, whichever they are. So a
 * shard that is stuck delays nobody for long while others work.
 */
import { assert } from '../../base/assert.ts'

/**
 * So many commands are no line: they may share one round of consensus, which takes its time however
 * few there are, and long between distant nodes.
 */
const ONE_ROUND = 1024

interface Waiter {
  readonly behind: number
  readonly goOn: () => void
}

export class CommitLine {
  private entered = 0
  private left = 0
  /** In the order in which they came. */
  private readonly waiters = new Set<Waiter>()

  get length(): number {
    return this.entered - this.left
  }

  /** Whether a new command would wait for more than its own round. */
  get isLong(): boolean {
    return this.length > ONE_ROUND
  }

  enter(): void {
    this.entered++
  }

  /** So many commands were applied or refused. */
  leave(count: number): void {
    this.left += count
    assert(this.left <= this.entered, 'more commands have left the line than came')
    if (this.waiters.size === 0) return
    for (const waiter of this.waiters) {
      if (waiter.behind > this.left) return
      this.waiters.delete(waiter)
      waiter.goOn()
    }
  }

  /** Waits in a long line until one round is left before it. Returns how to step out. */
  wait(goOn: () => void): () => void {
    assert(this.isLong, 'nothing to wait for')
    const waiter = { behind: this.entered - ONE_ROUND, goOn }
    this.waiters.add(waiter)
    return () => void this.waiters.delete(waiter)
  }
}
