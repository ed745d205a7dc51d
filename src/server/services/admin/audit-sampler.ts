/**
 * Limits the audit records of calls that a backup or restore repeats, which would otherwise rotate
 * all other records away. One call per user, action and keyspace or repository is recorded in each
 * interval.
 */
import type { Clock } from '../../../base/clock.ts'

const INTERVAL_MS = 60_000
/** No valid name is longer. The request has not been validated yet. */
const NAME_CHARS_MAX = 128

export class AuditSampler {
  private readonly clock: Clock
  /** When each kind of call was last recorded, oldest first. */
  private readonly recorded = new Map<string, number>()

  constructor(clock: Clock) {
    this.clock = clock
  }

  isDue(user: string, request: unknown): boolean {
    const nowMs = this.clock.monotonicMs()
    for (const [name, atMs] of this.recorded) {
      if (nowMs - atMs < INTERVAL_MS) break
      this.recorded.delete(name)
    }
    return !this.recorded.has(nameOf(user, request))
  }

  /** Call once the record is written. */
  markRecorded(user: string, request: unknown): void {
    this.recorded.set(nameOf(user, request), this.clock.monotonicMs())
  }
}

function nameOf(user: string, request: unknown): string {
  const { keyspace, name } = request as { keyspace?: number; name?: string }
  return `${keyspace ?? name?.slice(0, NAME_CHARS_MAX)} ${user}`
}
