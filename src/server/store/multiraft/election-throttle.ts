/**
 * Limits how many replicas of a node campaign at the same time. When a node fails, thousands of
 * shards may need a leader. If all campaigned at once, their vote messages would queue for longer
 * than the election timeout. Each candidate would then restart with a higher term, which
 * invalidates the votes in flight and keeps the queue full.
 *
 * Replicas therefore campaign in the order in which they timed out. One whose campaign times out
 * moves to the back of the queue; it remains a candidate, so late votes can still elect it.
 * Replicas without a live quorum have a separate queue, and may use only half of the slots.
 *
 * Delaying a campaign never affects Raft's safety.
 */
import type { RawNode } from '../../../raft/index.ts'

/**
 * Maximum number of concurrent campaigns. A node handles their messages in tens of milliseconds,
 * far below the election timeout.
 */
export const CAMPAIGNS_MAX = 512

interface Campaigner {
  readonly replica: { readonly raft: Pick<RawNode, 'isCampaigning' | 'isTimedOut'> }
}

export class ElectionThrottle<Group extends Campaigner> {
  private readonly running = new Set<Group>()
  /** The two queues, oldest first. */
  private readonly withQuorum = new Set<Group>()
  private readonly withoutQuorum = new Set<Group>()
  private readonly hasLiveQuorum: (group: Group) => boolean

  constructor(hasLiveQuorum: (group: Group) => boolean) {
    this.hasLiveQuorum = hasLiveQuorum
  }

  /**
   * Queues a group whose election timeout has elapsed. One that is already queued keeps its
   * position.
   */
  timedOut(group: Group): void {
    if (this.withQuorum.has(group)) return
    this.running.delete(group)
    if (this.hasLiveQuorum(group)) {
      this.withoutQuorum.delete(group)
      this.withQuorum.add(group)
    } else this.withoutQuorum.add(group)
  }

  remove(group: Group): void {
    for (const groups of [this.running, this.withQuorum, this.withoutQuorum]) groups.delete(group)
  }

  /** Returns the groups that get a slot. The caller must start their campaigns now. */
  admit(): Group[] {
    const { running } = this
    for (const group of running) if (!group.replica.raft.isCampaigning) running.delete(group)
    return [
      ...this.take(this.withQuorum, CAMPAIGNS_MAX),
      ...this.take(this.withoutQuorum, CAMPAIGNS_MAX / 2),
    ]
  }

  private *take(queue: Set<Group>, slots: number): Generator<Group> {
    for (const group of queue) {
      if (this.running.size >= slots) return
      queue.delete(group)
      // While it was queued, it may have voted or learned of a leader.
      if (!group.replica.raft.isTimedOut) continue
      this.running.add(group)
      yield group
    }
  }
}
