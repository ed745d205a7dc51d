/**
 * Chooses the keys of active jobs. Slots are reused, so their tombstones are bounded by the number
 * of jobs that were active at once. The choice is random, since workers do not coordinate, and a
 * claim verifies that its slot is free.
 */
import type { QueueContext } from './queue-keys.ts'

/** There are this many slots for each one that is known to be in use, so collisions are rare. */
const SLOTS_PER_JOB = 4

export class Slots {
  private readonly context: QueueContext
  private used = new Set<string>()
  private scanned = 0

  constructor(context: QueueContext) {
    this.context = context
  }

  /** Replaces what is known by the result of a scan. */
  reset(used: readonly string[]): void {
    this.used = new Set(used)
    this.scanned = used.length
  }

  /** Only a scan shows that the slots of other workers are free again. */
  get needsScan(): boolean {
    return this.used.size > 2 * this.scanned + SLOTS_PER_JOB
  }

  take(): string {
    const { keys, runtime, visibilityMs } = this.context
    const count = SLOTS_PER_JOB * (this.used.size + 1)
    for (;;) {
      const key = keys.slotKey(visibilityMs, runtime.random.integer(0, count - 1))
      if (this.used.has(key)) continue
      this.used.add(key)
      return key
    }
  }

  free(key: string): void {
    this.used.delete(key)
  }
}
