/**
 * Finds jobs below the cursor. Producers never write there, but a revert or a load does, and the
 * cursor passes the jobs that a worker skips (queue-obstacles.ts). If a sweep finds one, it resets
 * the cursor.
 *
 * A sweep passes the tombstones of all finished jobs, so its pause is a multiple of its duration.
 * A long pause is stored as a key with a TTL, and then applies to all workers, also to new ones.
 */
import type { Positions } from './queue-cursor.ts'
import type { QueueContext } from './queue-keys.ts'
import type { Obstacles } from './queue-obstacles.ts'

/** The pause between sweeps as a multiple of a sweep's duration, and its bounds in milliseconds. */
const PAUSE_FACTOR = 50
const PAUSE_MS_MIN = 5_000
const PAUSE_MS_MAX = 120_000
/** The least pause of a worker that has other jobs to do, in milliseconds. */
const BUSY_PAUSE_MS = 60_000

export class Sweeper {
  private readonly context: QueueContext
  private readonly obstacles: Obstacles
  private lastMs: number
  private pauseEndMs = 0
  private isRunning = false
  private isUrgent = false

  constructor(context: QueueContext, obstacles: Obstacles) {
    this.context = context
    this.obstacles = obstacles
    this.lastMs = context.runtime.nowMs()
  }

  /** Ends the pause, because a key was written below the cursor. */
  hurry(): void {
    this.isUrgent = true
  }

  /** When the next sweep may start, on the monotonic clock. */
  dueMs({ sweptUntil }: Positions, readAt: number, isIdle: boolean): number {
    const nowMs = this.context.runtime.nowMs()
    if (this.isRunning) return nowMs + PAUSE_MS_MIN
    if (this.isUrgent) return nowMs
    const sharedMs = nowMs + Math.min((sweptUntil - readAt) / 1000, PAUSE_MS_MAX)
    return Math.max(this.pauseEndMs, sharedMs, isIdle ? 0 : this.lastMs + BUSY_PAUSE_MS)
  }

  /** Returns whether it has reset the cursor. It never rejects: a later sweep repeats the work. */
  async sweep(cursor: string): Promise<boolean> {
    const { kv, keys, runtime } = this.context
    const startMs = runtime.nowMs()
    let pauseMs = PAUSE_MS_MIN
    this.isRunning = true
    this.isUrgent = false
    try {
      if (await this.hasJobBelow(cursor)) {
        await this.resetCursor()
        return true
      }
      pauseMs = Math.min(Math.ceil(PAUSE_FACTOR * (runtime.nowMs() - startMs)), PAUSE_MS_MAX)
      if (pauseMs > 2 * PAUSE_MS_MIN) await kv.put(keys.swept, 1, { ...keys.scope, ttlMs: pauseMs })
      return false
    } catch {
      return false
    } finally {
      this.isRunning = false
      this.lastMs = runtime.nowMs()
      this.pauseEndMs = this.lastMs + Math.max(pauseMs, PAUSE_MS_MIN)
    }
  }

  private async hasJobBelow(cursor: string): Promise<boolean> {
    const { kv, keys } = this.context
    if (cursor <= keys.ready) return false
    for await (const row of kv.scan({ ...keys.range(keys.ready), end: cursor, keysOnly: true })) {
      if (!this.obstacles.has(row)) return true
    }
    return false
  }

  private async resetCursor(): Promise<void> {
    const { kv, keys } = this.context
    const { scope } = keys
    await kv.transactOnce({
      then: [
        { op: 'delete', ...scope, key: keys.cursor },
        { op: 'delete', ...scope, key: keys.swept },
        // A new version of the floor fails the advances that are under way.
        { op: 'increment', ...scope, key: keys.floor, by: 0 },
      ],
    })
  }
}
