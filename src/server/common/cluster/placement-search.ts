/**
 * Chooses the next node to contact when looking for the placement leader: the known members in
 * round-robin order, plus one other node after each round. All known members may have been replaced
 * while this node was down, and any live node can name the current leader.
 */
import type { NodeId } from '../../../base/ids.ts'

export class PlacementSearch {
  private readonly members: () => readonly NodeId[]
  private readonly others: () => readonly NodeId[]
  private position = 0
  private rounds = 0

  /** @param others all other nodes; may overlap with `members` */
  constructor(members: () => readonly NodeId[], others: () => readonly NodeId[]) {
    this.members = members
    this.others = others
  }

  /** The next node to contact; undefined if none is known. */
  next(): NodeId | undefined {
    const members = this.members()
    const member = members[this.position++]
    if (member !== undefined) return member
    this.position = 0
    const others = this.others().filter((node) => !members.includes(node))
    if (others.length > 0) return others[this.rounds++ % others.length]
    return members[this.position++]
  }
}
