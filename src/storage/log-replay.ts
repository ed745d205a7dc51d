/**
 * Rebuilds the shards' logs by replaying the records of all write-ahead log frames in order.
 *
 * Old files may have been freed, and with them a shard's first records; those that were still live
 * were rewritten later in the log. During replay a log may therefore pass through states that it
 * never had. Its entries may precede its start record, or the entries after a start record may be
 * missing because they were later compacted or replaced. Replay therefore tracks two things
 * separately: the newest start record, and one contiguous run of entries. At the end the run must
 * begin immediately after the start. A gap in the run, a start that moves backward, or a log
 * without a start means that records are missing.
 */
import { type ByteReader, MalformedBytes } from '../base/bytes.ts'
import type { ReplicaId, ShardId } from '../base/ids.ts'
import type { Entry, HardState } from '../raft/messages.ts'
import { EMPTY_HARD_STATE, ShardLog, type ShardLogContext } from './shard-log.ts'
import { NO_REPLICA, type RecoveredShard, ShardRecords } from './shard-records.ts'
import type { WalFile } from './wal-files.ts'
import {
  type LogPosition,
  readRecords,
  type RecordVisitor,
  type SnapshotMark,
} from './wal-records.ts'

/** Term at the beginning of a run whose start record has not been seen. */
const UNKNOWN_TERM = -1

class ReplayedShard {
  replica = NO_REPLICA
  minReplicaId = NO_REPLICA
  /** The newest start record. */
  start: LogPosition | undefined
  /** The contiguous run of entries, if any. This log's start is the index before the run. */
  run: ShardLog | undefined
  hardState: HardState | undefined
  mark: SnapshotMark | undefined
  startFile = 0
  removalFile = 0

  forgetReplica(): void {
    this.replica = NO_REPLICA
    this.start = undefined
    this.run = undefined
    this.hardState = undefined
    this.mark = undefined
  }
}

export class LogReplay implements RecordVisitor {
  private readonly context: ShardLogContext
  private readonly shards = new Map<ShardId, ReplayedShard>()
  private generation = 0
  private freed = 0

  constructor(context: ShardLogContext) {
    this.context = context
  }

  /** Files up to this generation have been recorded as free. */
  get freedThrough(): number {
    return this.freed
  }

  replay(records: ByteReader, file: WalFile): void {
    this.generation = file.generation
    readRecords(records, this)
  }

  /** Returns the final state of all shards. Throws `MalformedBytes` if records are missing. */
  finish(): Map<ShardId, ShardRecords> {
    const result = new Map<ShardId, ShardRecords>()
    for (const [shard, found] of this.shards) {
      const records = new ShardRecords(shard)
      const log = found.replica === NO_REPLICA ? undefined : this.finishLog(shard, found)
      records.restore({ ...recoveredFields(found), log })
      result.set(shard, records)
    }
    return result
  }

  entry(shard: ShardId, replica: ReplicaId, entry: Entry, offset: number): void {
    const found = this.replicaOf(shard, replica)
    if (entry.index <= (found.start?.index ?? 0)) {
      throw new MalformedBytes(
        `entry ${entry.index} of shard ${shard} precedes the start of its log`,
      )
    }
    found.run ??= this.makeLog(shard, found, { index: entry.index - 1, term: UNKNOWN_TERM })
    if (entry.index !== found.run.lastIndex() + 1) {
      throw new MalformedBytes(
        `entry ${entry.index} of shard ${shard} does not follow ${found.run.lastIndex()}`,
      )
    }
    found.run.recover(entry, this.generation, offset)
  }

  hardState(shard: ShardId, replica: ReplicaId, state: HardState): void {
    const found = this.replicaOf(shard, replica)
    found.hardState = state
  }

  logStart(shard: ShardId, replica: ReplicaId, position: LogPosition): void {
    const found = this.replicaOf(shard, replica)
    if (position.index < (found.start?.index ?? 0)) {
      throw new MalformedBytes(
        `the start of the log of shard ${shard} moves backward from ${found.start!.index} to ${position.index}`,
      )
    }
    found.start = position
    found.startFile = this.generation
    const { run } = found
    if (run === undefined) return
    if (position.index >= run.lastIndex()) found.run = undefined
    else if (position.index >= run.firstIndex()) run.startAfter(position)
  }

  truncate(shard: ShardId, replica: ReplicaId, lastKept: number): void {
    const found = this.replicaOf(shard, replica)
    const { run } = found
    if (run === undefined) return
    if (lastKept >= run.firstIndex()) run.truncateTo(lastKept)
    else found.run = undefined
  }

  snapshotMark(shard: ShardId, replica: ReplicaId, mark: SnapshotMark): void {
    const found = this.replicaOf(shard, replica)
    found.mark = mark
    // A rewritten mark may be older than the log start that another record has set. In that case,
    // ignore its position.
    if (found.start === undefined || mark.index > found.start.index) {
      this.logStart(shard, replica, { index: mark.index, term: mark.term })
    }
  }

  replicaRemoved(shard: ShardId, minReplicaId: ReplicaId): void {
    const found = this.shardOf(shard)
    found.removalFile = this.generation
    if (minReplicaId < found.minReplicaId) {
      throw new MalformedBytes(`the minimum replica id of shard ${shard} moves backward`)
    }
    found.minReplicaId = minReplicaId
    if (found.replica < minReplicaId) found.forgetReplica()
  }

  filesFreed(generation: number): void {
    this.freed = Math.max(this.freed, generation)
  }

  private finishLog(shard: ShardId, found: ReplayedShard): ShardLog {
    const { start, run, hardState, mark } = found
    if (start === undefined || (run !== undefined && run.firstIndex() !== start.index + 1)) {
      throw new MalformedBytes(`the start of the log of shard ${shard} is missing`)
    }
    const log = run ?? this.makeLog(shard, found, start)
    log.startAfter(start)
    const { commit } = hardState ?? EMPTY_HARD_STATE
    if (commit > log.lastIndex()) {
      throw new MalformedBytes(
        `the log of shard ${shard} ends at ${log.lastIndex()}, before its commit index ${commit}`,
      )
    }
    if (hardState !== undefined) log.setHardState(hardState)
    log.setMark(mark)
    return log
  }

  private makeLog(shard: ShardId, found: ReplayedShard, start: LogPosition): ShardLog {
    return new ShardLog(this.context, shard, found.replica, start)
  }

  private shardOf(shard: ShardId): ReplayedShard {
    let found = this.shards.get(shard)
    if (found === undefined) {
      found = new ReplayedShard()
      this.shards.set(shard, found)
    }
    return found
  }

  private replicaOf(shard: ShardId, replica: ReplicaId): ReplayedShard {
    const found = this.shardOf(shard)
    if (found.replica === NO_REPLICA && replica >= found.minReplicaId) found.replica = replica
    if (found.replica !== replica) {
      throw new MalformedBytes(
        `record of replica ${replica} of shard ${shard}, which has replica ${found.replica}`,
      )
    }
    return found
  }
}

function recoveredFields(found: ReplayedShard): Omit<RecoveredShard, 'log'> {
  const { replica, minReplicaId, start, startFile, removalFile } = found
  return { replica, minReplicaId, start, startFile, removalFile }
}
