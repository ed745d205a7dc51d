/**
 * Aggregates the log lines about shards. When a node fails, thousands of shards elect a leader or
 * receive a snapshot at once. Of the lines with the same message, the first few of an interval are
 * written at once, and one more line counts the rest. Errors are never held back.
 */
import type { Scheduler, Timer } from '../../base/clock.ts'
import type { NodeLog } from '../../base/node-log.ts'

export const INTERVAL_MS = 5_000
/** Lines with one message that are written individually in an interval. */
export const LINES_MAX = 5
/** Shard ids that a summary lists. */
const SHARDS_MAX = 20

interface Burst {
  readonly level: 'info' | 'warn'
  count: number
  readonly shards: Set<number>
}

export class LogAggregator {
  private readonly scheduler: Scheduler
  private readonly write: NodeLog
  /** By message. */
  private readonly bursts = new Map<string, Burst>()
  private timer: Timer | undefined

  constructor(scheduler: Scheduler, write: NodeLog) {
    this.scheduler = scheduler
    this.write = write
  }

  readonly log: NodeLog = (level, message, fields) => {
    const shard = fields?.shard
    if (typeof shard !== 'number' || (level !== 'info' && level !== 'warn')) {
      this.write(level, message, fields)
      return
    }
    const burst = this.bursts.getOrInsertComputed(message, () => ({
      level,
      count: 0,
      shards: new Set(),
    }))
    this.timer ??= this.scheduler.after(INTERVAL_MS, () => this.flush())
    if (++burst.count <= LINES_MAX) this.write(level, message, fields)
    else if (burst.shards.size < SHARDS_MAX) burst.shards.add(shard)
  }

  /** Ends the interval, and writes its summaries. */
  flush(): void {
    this.timer?.cancel()
    this.timer = undefined
    for (const [message, { level, count, shards }] of this.bursts) {
      if (count <= LINES_MAX) continue
      this.write(level, message, { repeated: count - LINES_MAX, shards: [...shards] })
    }
    this.bursts.clear()
  }
}
