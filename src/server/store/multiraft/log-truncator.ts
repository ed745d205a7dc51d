/**
 * Raft log truncation. The local replica needs no entry at or below its durably applied index. Even
 * so, a leader retains the entries that its followers still lack, and a follower retains a fixed
 * number in case it becomes leader. When the node's shared log exceeds its size budget, the shards
 * that retain the most are truncated to their applied index, a few at a time. Their lagging
 * followers then need a snapshot. The entries that follow a snapshot in transfer are kept
 * (snapshot/transfer-log.ts).
 */
import type { ShardId } from '../../../base/ids.ts'
import type { RawNode } from '../../../raft/index.ts'
import type { RaftLog } from '../../../storage/raft-log.ts'
import type { ShardLog } from '../../../storage/shard-log.ts'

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
   * in order. Returns the shards in `neededAfter` that pin that file while the budget is exceeded.
   * @param neededAfter by shard, an index after which the entries must be kept in any case
   */
  enforceBudget(neededAfter: ReadonlyMap<ShardId, number>): ShardId[] {
    const { raftLog, retaining } = this
    if (raftLog.bytesOverBudget === 0 || retaining.size === 0) return []
    for (const [shard, index] of neededAfter) this.truncate(shard, index)
    const logs = raftLog.largestLogs(Infinity)
    const pinning = logs.filter(({ shard, pinsOldest }) => pinsOldest && neededAfter.has(shard))
    // Truncating other shards would free no file, and only cost their followers a snapshot.
    if (pinning.length > 0) return pinning.map(({ shard }) => shard)
    const candidates = logs
      .filter(
        ({ shard, pinsOldest }) => retaining.has(shard) && (pinsOldest || neededAfter.size === 0),
      )
      .sort((a, b) => Number(b.pinsOldest) - Number(a.pinsOldest))
    for (const { shard } of candidates.slice(0, SHARDS_PER_CHECK)) this.truncate(shard, Infinity)
    return []
  }

  /** Truncates the entries that the shard retains for other replicas, up to `limit` at most. */
  private truncate(shard: ShardId, limit: number): void {
    const { raftLog, retaining } = this
    const retention = retaining.get(shard)
    if (retention === undefined) return
    const { log, index } = retention
    if (limit >= index) retaining.delete(shard)
    // Skip the shard if its replica has been replaced since.
    if (raftLog.findShard(shard) === log) raftLog.compact(shard, Math.min(index, limit))
  }

  private truncationLimit(raft: RawNode, index: number): number {
    if (!raft.isLeader) return index - FOLLOWER_RETAINED_ENTRIES
    let least = index
    for (const { match } of raft.progress.values()) least = Math.min(least, match)
    return least
  }
}
