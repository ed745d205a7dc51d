/**
 * Lets only some replicas of a node campaign at a time (docs/decisions/0046). When a node dies,
 * thousands of shards may need a leader. If all campaigned at once, their votes would stand in line
 * for longer than a candidate waits. Each would begin again with a higher term, which makes the
 * votes under way worthless and the line no shorter.
 *
 * So replicas take turns, in the order in which their timeouts ended. One whose campaign times out
 * goes to the end of the line. It stays a candidate there, and late votes still elect it. Replicas
 * that hear no quorum have a line of their own, and leave half of the places to the others.
 *
 * Raft is safe however late a replica campaigns.
 */
import type { RawNode } from '../../raft/index.ts'

/** Their messages take a node some tens of milliseconds: far less than a candidate waits. */
export const CAMPAIGNS_MAX = 512

interface Campaigner {
  readonly replica: { readonly node: Pick<RawNode, 'isCampaigning' | 'isTimedOut'> }
}

export class Campaigns<Group extends Campaigner> {
  private readonly running = new Set<Group>()
  /** Oldest first. */
  private readonly hopeful = new Set<Group>()
  private readonly hopeless = new Set<Group>()
  private readonly hearsQuorum: (group: Group) => boolean

  constructor(hearsQuorum: (group: Group) => boolean) {
    this.hearsQuorum = hearsQuorum
  }

  /** Its election timeout is over. One that waits already keeps its place. */
  timedOut(group: Group): void {
    if (this.hopeful.has(group)) return
    this.running.delete(group)
    if (this.hearsQuorum(group)) {
      this.hopeless.delete(group)
      this.hopeful.add(group)
    } else this.hopeless.add(group)
  }

  remove(group: Group): void {
    for (const groups of [this.running, this.hopeful, this.hopeless]) groups.delete(group)
  }

  /** Those whose turn has come. The caller must let them campaign now. */
  admit(): Group[] {
    const { running } = this
    for (const group of running) if (!group.replica.node.isCampaigning) running.delete(group)
    return [
      ...this.take(this.hopeful, CAMPAIGNS_MAX),
      ...this.take(this.hopeless, CAMPAIGNS_MAX / 2),
    ]
  }

  private *take(line: Set<Group>, places: number): Generator<Group> {
    for (const group of line) {
      if (this.running.size >= places) return
      line.delete(group)
      // It may have voted, or heard of a leader, while it waited.
      if (!group.replica.node.isTimedOut) continue
      this.running.add(group)
      yield group
    }
  }
}
