/**
 * Tracks the followers that this node is bringing up to date with a snapshot. A catch-up lasts from
 * the start of the transfer until the follower has also received the entries written meanwhile.
 * The leader must keep those entries, or the follower would need another snapshot.
 */
import type { Clock } from '../../../base/clock.ts'
import type { ReplicaId, ShardId } from '../../../base/ids.ts'
import type { RawNode } from '../../../raft/index.ts'
import type { SnapshotProgress } from '../replica/environment.ts'

/** A catch-up is dropped when it has made no progress for this long, in milliseconds. */
const STALL_TIMEOUT_MS = 60_000

export interface CatchUp extends SnapshotProgress {
  readonly shard: ShardId
  readonly to: ReplicaId
  /** The follower needs the entries after this index. */
  readonly index: number
}

interface Tracked extends CatchUp {
  index: number
  sentBytes: number
  totalBytes: number
  readonly term: number | undefined
  /** Monotonic time of the last progress, in milliseconds. */
  progressMs: number
  /** The leader's last index at the previous tick. */
  lastIndex: number
}

type LeaderView = Pick<RawNode, 'isLeader' | 'term' | 'lastIndex' | 'progress'>

export class CatchUps {
  private readonly clock: Pick<Clock, 'monotonicMs'>
  private readonly raftOf: (shard: ShardId) => LeaderView | undefined
  private readonly tracked = new Map<string, Tracked>()

  constructor(
    clock: Pick<Clock, 'monotonicMs'>,
    raftOf: (shard: ShardId) => LeaderView | undefined,
  ) {
    this.clock = clock
    this.raftOf = raftOf
  }

  get all(): CatchUp[] {
    return [...this.tracked.values()]
  }

  /**
   * Starts a catch-up, in place of an earlier one of the same follower. Returns a function that
   * records how many bytes of the snapshot have been sent.
   */
  begin(start: Omit<CatchUp, 'sentBytes'>): (sentBytes: number) => void {
    const { shard, to } = start
    const catchUp: Tracked = {
      ...start,
      sentBytes: 0,
      term: this.raftOf(shard)?.term,
      lastIndex: Infinity,
      progressMs: this.clock.monotonicMs(),
    }
    this.tracked.set(followerKey(shard, to), catchUp)
    return (sentBytes) => {
      catchUp.sentBytes = sentBytes
      catchUp.totalBytes = Math.max(catchUp.totalBytes, sentBytes)
      catchUp.progressMs = this.clock.monotonicMs()
    }
  }

  end({ shard, to }: Pick<CatchUp, 'shard' | 'to'>): void {
    this.tracked.delete(followerKey(shard, to))
  }

  /** Call once a second. */
  tick(): void {
    for (const catchUp of this.tracked.values()) if (!this.continues(catchUp)) this.end(catchUp)
  }

  private continues(catchUp: Tracked): boolean {
    const raft = this.raftOf(catchUp.shard)
    if (raft?.isLeader !== true || raft.term !== catchUp.term) return false
    const match = raft.progress.get(catchUp.to)?.match
    if (match === undefined || match >= catchUp.lastIndex) return false
    const nowMs = this.clock.monotonicMs()
    catchUp.lastIndex = raft.lastIndex
    if (match > catchUp.index) {
      catchUp.index = match
      catchUp.totalBytes = catchUp.sentBytes
      catchUp.progressMs = nowMs
    }
    return nowMs - catchUp.progressMs <= STALL_TIMEOUT_MS
  }
}

export function followerKey(shard: ShardId, to: ReplicaId): string {
  return `${shard}/${to}`
}
