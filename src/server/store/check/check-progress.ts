/**
 * The progress of replica checks, as this node has learned it from shard leaders. A leader sends it
 * to all voters after each range, so that its successor can resume the check. It is kept in memory
 * only, and may be behind: the successor then compares some ranges again.
 */
import type { Clock } from '../../../base/clock.ts'
import type { ShardId } from '../../../base/ids.ts'
import type { CheckProgress } from '../../../net/peer/check-codec.ts'

/** How long progress is kept without an update, in milliseconds. */
const KEEP_MS = 600_000

export class CheckProgressTable {
  private readonly clock: Pick<Clock, 'monotonicMs'>
  private readonly latest = new Map<ShardId, { progress: CheckProgress; atMs: number }>()

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.clock = clock
  }

  /** Ignores progress that is older than what is known, since messages may be reordered. */
  record(progress: CheckProgress): void {
    const { shard } = progress.report
    const known = this.of(shard)
    if (known !== undefined && isOlder(progress, known)) return
    this.latest.set(shard, { progress, atMs: this.clock.monotonicMs() })
  }

  of(shard: ShardId): CheckProgress | undefined {
    return this.latest.get(shard)?.progress
  }

  /** Drops expired progress, and returns the shards whose check has not ended. */
  unfinished(): ShardId[] {
    const nowMs = this.clock.monotonicMs()
    const shards: ShardId[] = []
    for (const [shard, { progress, atMs }] of this.latest) {
      if (nowMs - atMs > KEEP_MS) this.latest.delete(shard)
      else if (progress.report.state === 'running') shards.push(shard)
    }
    return shards
  }
}

function isOlder(a: CheckProgress, b: CheckProgress): boolean {
  if (a.term !== b.term) return a.term < b.term
  if (a.report.check !== b.report.check) return a.report.check < b.report.check
  return b.report.state !== 'running' || a.report.ranges < b.report.ranges
}
