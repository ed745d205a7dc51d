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
const FOLLOWER_RETAINED_ENTRIES = 4096
/** Maximum number of shards truncated per call of `enforceBudget`. */
const SHARDS_PER_CHECK = 8

interface TruncatedReplica {
  readonly shard: ShardId
  readonly raft: RawNode
}

interface Retention {
  readonly log: ShardLog | undefined
  /** Durably applied index. */
  readonly index: number
}

export class LogTruncator {
  private readonly raftLog: RaftLog
  /** Shards that retain entries for other replicas. */
  private readonly retaining = new Map<ShardId, Retention>()

  constructor(raftLog: RaftLog) {
    this.raftLog = raftLog
  }

  durablyApplied({ shard, raft }: TruncatedReplica, index: number): void {
    const upTo = Math.min(index, this.truncationLimit(raft, index))
    if (upTo < index) this.retaining.set(shard, { log: this.raftLog.findShard(shard), index })
    else this.retaining.delete(shard)
    if (upTo > 0) this.raftLog.compact(shard, upTo)
  }

  /**
   * Call once a second. Shards that pin the oldest log file come first, because files are deleted
   * in order.
   */
  enforceBudget(): void {
    const { raftLog, retaining } = this
    if (raftLog.bytesOverBudget === 0 || retaining.size === 0) return
    const candidates = raftLog
      .largestLogs(Infinity)
      .filter(({ shard }) => retaining.has(shard))
      .sort((a, b) => Number(b.pinsOldest) - Number(a.pinsOldest))
    for (const { shard } of candidates.slice(0, SHARDS_PER_CHECK)) {
      const { log, index } = retaining.get(shard)!
      retaining.delete(shard)
      // Skip the shard if its replica has been replaced since.
      if (raftLog.findShard(shard) === log) raftLog.compact(shard, index)
    }
  }

  private truncationLimit(raft: RawNode, index: number): number {
    if (!raft.isLeader) return index - FOLLOWER_RETAINED_ENTRIES
    let least = index
    for (const { match } of raft.progress.values()) least = Math.min(least, match)
    return least
  }
}
