/**
 * The leader cache: which node leads each shard, according to the announcements that this node has
 * received. Announcements are ordered by Raft term, since a shard has at most one leader per term.
 * A delayed announcement, or one from a lagging node, is recognized by its term, so requests are
 * never routed back to a leader with a known successor.
 */
import type { NodeId, ShardId } from '../../../base/ids.ts'

export interface KnownLeader {
  readonly node: NodeId
  /** The term in which it was elected; 0 = unknown, which is older than any term. */
  readonly term: number
}

/** A shard's leader, as reported to placement. */
export interface LeaderHint {
  readonly shard: ShardId
  readonly leader: NodeId
  readonly term: number
}

interface Entry extends KnownLeader {
  /** Whether the node has reported that it is no longer the leader. */
  readonly hasSteppedDown: boolean
}

export class LeaderTable {
  private readonly entries = new Map<ShardId, Entry>()

  /** Records a leader announcement. Returns false if it is already known or outdated. */
  update(shard: ShardId, node: NodeId, term: number): boolean {
    const known = this.entries.get(shard)
    if (known !== undefined) {
      if (known.term > term) return false
      if (known.term === term && known.node === node && !known.hasSteppedDown) return false
      // A term has one leader, so an announcement of another is wrong. Without a term, the latest
      // one wins.
      if (known.term === term && known.node !== node && term !== 0) return false
    }
    this.entries.set(shard, { node, term, hasSteppedDown: false })
    return true
  }

  /**
   * Records that the node is no longer the leader. Its term is kept, so that older announcements
   * are still ignored.
   */
  markSteppedDown(shard: ShardId, node: NodeId): boolean {
    const known = this.entries.get(shard)
    if (known?.node !== node || known.hasSteppedDown) return false
    this.entries.set(shard, { ...known, hasSteppedDown: true })
    return true
  }

  of(shard: ShardId): KnownLeader | undefined {
    const known = this.entries.get(shard)
    return known?.hasSteppedDown === true ? undefined : known
  }
}
