/**
 * Raft log truncation. The local replica needs no entry at or below its durably applied index. Even
 * so, a leader retains the entries that its followers still lack, and a follower retains a fixed
 * number in case it becomes leader. When the node's shared log exceeds its size budget, the shards
 * that retain the most are truncated to their applied index, a few at a time. Their lagging
 * followers then need a snapshot.
 */
import type { ShardId } from '../../base/ids.ts'
import type { RawNode } from '../../raft/index.ts'
import type { RaftLog } from '../../storage/raft-log.ts'
import type { ShardLog } from '../../storage/shard-log.ts'

/** Number of entries that a follower retains below its durably applied index. */
const FOLLOWER_KEEPS = 4096
/** Maximum number of shards truncated per call of `enforceBudget`. */
const GIVEN_UP_PER_LOOK = 8

interface Kept {
  readonly shard: ShardId
  readonly node: RawNode
}

interface Sparing {
  readonly log: ShardLog | undefined
  /** Durably applied index. */
  readonly index: number
}

export class LogKeeper {
  private readonly raftLog: RaftLog
  /** Shards that retain entries for other replicas. */
  private readonly sparing = new Map<ShardId, Sparing>()

  constructor(raftLog: RaftLog) {
    this.raftLog = raftLog
  }

  durablyApplied({ shard, node }: Kept, index: number): void {
    const upTo = Math.min(index, this.spared(node, index))
    if (upTo < index) this.sparing.set(shard, { log: this.raftLog.findShard(shard), index })
    else this.sparing.delete(shard)
    if (upTo > 0) this.raftLog.compact(shard, upTo)
  }

  /**
   * Call once a second. Shards that pin the oldest log file come first, because files are deleted
   * in order.
   */
  enforceBudget(): void {
    const { raftLog, sparing } = this
    if (raftLog.bytesOverBudget === 0 || sparing.size === 0) return
    const laggards = raftLog
      .largestLogs(Infinity)
      .filter(({ shard }) => sparing.has(shard))
      .sort((a, b) => Number(b.pinsOldest) - Number(a.pinsOldest))
    for (const { shard } of laggards.slice(0, GIVEN_UP_PER_LOOK)) {
      const { log, index } = sparing.get(shard)!
      sparing.delete(shard)
      // Skip the shard if its replica has been replaced since.
      if (raftLog.findShard(shard) === log) raftLog.compact(shard, index)
    }
  }

  private spared(node: RawNode, index: number): number {
    if (!node.isLeader) return index - FOLLOWER_KEEPS
    let least = index
    for (const { match } of node.progress.values()) least = Math.min(least, match)
    return least
  }
}
